package io.keplerfs.files.format;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * One stretch of a file's list of chunks. Readers see every kind of content as such pages.
 *
 * @param offset first byte of the file that the page covers
 * @param end first byte after it
 * @param firstChunk number of chunks in the pages before it
 * @param chunkSize size of every chunk but the last. 0 in a joined file, where the sizes differ
 * @param index the chunk that holds the page. Empty if the manifest does
 * @param decoder makes the list from the bytes of the index chunk
 */
public record ChunkPage(
        long offset,
        long end,
        long firstChunk,
        int chunkSize,
        Optional<ChunkRef> index,
        Function<ByteBuffer, List<ChunkRef>> decoder) {
    /** The pages in their order. An inline file has none, and no page covers an {@link InlineTail}. */
    public static List<ChunkPage> of(Manifest manifest) {
        long size = manifest.sizeBytes();
        if (manifest.content() instanceof Manifest.Chunks direct) {
            return inManifest(size, direct.chunkSize(), even(ByteBuffer.wrap(direct.ids()), direct.chunkSize(), size));
        } else if (manifest.content() instanceof Manifest.Joined joined) {
            return inManifest(size, 0, Segment.chunksOf(joined.segments()));
        } else if (manifest.content() instanceof Manifest.Tree tree) {
            return of(tree, size);
        } else if (manifest.content() instanceof Manifest.Tailed) {
            return of(manifest.withoutTail());
        }
        return manifest.content() instanceof Manifest.JoinedTree tree ? of(tree) : List.of();
    }

    private static List<ChunkPage> inManifest(long size, int chunkSize, List<ChunkRef> chunks) {
        return List.of(new ChunkPage(0, size, 0, chunkSize, Optional.empty(), nothing -> chunks));
    }

    private static List<ChunkPage> of(Manifest.Tree tree, long size) {
        long chunks = (size + tree.chunkSize() - 1) / tree.chunkSize();
        List<ChunkPage> pages = new ArrayList<>();
        for (ChunkRef index :
                even(ByteBuffer.wrap(tree.indexIds()), tree.idsPerIndex() * ChunkId.BYTES, chunks * ChunkId.BYTES)) {
            long first = (long) pages.size() * tree.idsPerIndex();
            long offset = first * tree.chunkSize();
            long end = Math.min(size, (first + tree.idsPerIndex()) * tree.chunkSize());
            Function<ByteBuffer, List<ChunkRef>> decoder = ids -> even(ids, tree.chunkSize(), end - offset);
            pages.add(new ChunkPage(offset, end, first, tree.chunkSize(), Optional.of(index), decoder));
        }
        return pages;
    }

    private static List<ChunkPage> of(Manifest.JoinedTree tree) {
        List<ChunkPage> pages = new ArrayList<>();
        Function<ByteBuffer, List<ChunkRef>> decoder = list -> Segment.chunksOf(Segment.readAll(new WireReader(list)));
        long offset = 0;
        long first = 0;
        for (Manifest.JoinedTree.Index index : tree.indexes()) {
            pages.add(new ChunkPage(offset, offset + index.dataBytes(), first, 0, Optional.of(index.chunk()), decoder));
            offset += index.dataBytes();
            first += index.dataChunks();
        }
        return pages;
    }

    /** Chunks that all have the same size but the last. The list is a view, because each open stream holds one. */
    private static List<ChunkRef> even(ByteBuffer ids, int chunkSize, long totalBytes) {
        return new AbstractList<>() {
            @Override
            public ChunkRef get(int at) {
                byte[] hash = new byte[ChunkId.BYTES];
                ids.get(ids.position() + at * ChunkId.BYTES, hash);
                return new ChunkRef(
                        ChunkId.ofHash(hash), (int) Math.min(chunkSize, totalBytes - (long) at * chunkSize));
            }

            @Override
            public int size() {
                return ids.remaining() / ChunkId.BYTES;
            }
        };
    }

    /** The chunks of a page without an index chunk. */
    public List<ChunkRef> chunksInManifest() {
        return decoder.apply(ByteBuffer.allocate(0));
    }
}
