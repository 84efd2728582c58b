package io.keplerfs.cluster.monitor;

import io.keplerfs.FileInfo;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Where one version of a file is stored.
 *
 * @param file the version
 * @param owners the nodes that keep its manifest, and with it the content of a small file
 * @param holders the owners that have answered that they have this version
 * @param chunks some of its chunks, in their order
 */
public record FileCopies(FileInfo file, List<NodeId> owners, List<NodeId> holders, List<Chunk> chunks) {
    /**
     * One chunk.
     *
     * @param id hash of its bytes
     * @param copies answer of each owner
     */
    public record Chunk(ChunkId id, List<Copy> copies) {
        /** Empty if no owner has a copy. */
        public OptionalInt sizeBytes() {
            return copies.stream()
                    .mapToInt(Copy::sizeBytes)
                    .filter(size -> size > 0)
                    .findFirst();
        }
    }

    /**
     * What one owner has of a chunk.
     *
     * @param node the owner
     * @param state state of its copy
     * @param sizeBytes 0 without a copy
     * @param verifiedAt when a live copy was written, or its hash was last found to be right
     */
    public record Copy(NodeId node, ChunkReport.Copy.State state, int sizeBytes, Optional<Instant> verifiedAt) {}
}
