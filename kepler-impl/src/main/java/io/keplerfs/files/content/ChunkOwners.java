package io.keplerfs.files.content;

import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.files.format.ChunkPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds the nodes that have the references of a version, without reading a chunk. */
public final class ChunkOwners {
    private ChunkOwners() {}

    /**
     * The partitions of the chunks. Empty, which stands for all, if index chunks list them: such a file has hundreds of chunks
     * at least, so a message to every member costs little beside its upload.
     */
    public static List<Integer> partitionsOf(Manifest manifest) {
        return ChunkPage.of(manifest).stream()
                .filter(page -> page.index().isEmpty())
                .flatMap(page -> page.chunksInManifest().stream())
                .map(chunk -> DigestCell.of(chunk.id()).partition())
                .distinct()
                .toList();
    }

    /** The owners of these partitions, both old and new ones while ownership moves. */
    public static Set<NodeId> of(List<Integer> partitions, Ownership ownership) {
        Set<NodeId> owners = new TreeSet<>(partitions.isEmpty() ? ownership.allMembers() : Set.of());
        partitions.forEach(partition -> ownership.ownerSets(partition).forEach(owners::addAll));
        return owners;
    }
}
