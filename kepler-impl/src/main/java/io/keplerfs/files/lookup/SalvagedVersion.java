package io.keplerfs.files.lookup;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.PartInfo;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.format.ChunkPage;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.Segment;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * One version or marker in the data of a stopped node: its description, and its content as far as its chunks are found.
 *
 * @param token the fencing token to write it with
 * @param chunks finds a good copy of a chunk
 */
public record SalvagedVersion(
        RegisterKey key, StoredVersion version, OptionalLong token, Function<ChunkId, Optional<ByteBuffer>> chunks) {

    public FileInfo info() {
        return version.info(key);
    }

    public boolean isMarker() {
        return version.isMarker();
    }

    /** The content. Needs memory for one chunk. Throws {@link CorruptFileException} for a chunk without a good copy. */
    public InputStream open() {
        return version.manifest().content() instanceof Manifest.Inline inline
                ? inline.withoutCrc().stream(info(), 0, inline.sizeBytes())
                : new Content();
    }

    /** Empty unless the version was uploaded in parts. */
    public List<PartInfo> parts() throws CorruptFileException {
        Manifest.Content content = version.manifest().content();
        List<Segment> segments =
                new ArrayList<>(content instanceof Manifest.Joined joined ? joined.segments() : List.of());
        if (content instanceof Manifest.JoinedTree tree) {
            for (Manifest.JoinedTree.Index index : tree.indexes()) {
                segments.addAll(Segment.readAll(new WireReader(load(index.chunk()))));
            }
        }
        return Segment.partsOf(segments, info().modifiedAt());
    }

    private ByteBuffer load(ChunkRef chunk) throws CorruptFileException {
        return chunks.apply(chunk.id())
                .orElseThrow(() -> new CorruptFileException(BucketNames.bucketOf(key.bucket()) + "/" + key.key()
                        + ": no source has a good copy of chunk " + chunk.id()));
    }

    /** Reads the content chunk by chunk. */
    private final class Content extends BlockStream {

        private final Iterator<ChunkPage> pages =
                ChunkPage.of(version.manifest()).iterator();
        private Iterator<ChunkRef> page = Collections.emptyIterator();
        private ByteBuffer data = ByteBuffer.allocate(0);

        private long left = version.manifest().sizeBytes();

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            while (!data.hasRemaining()) {
                if (page.hasNext()) {
                    data = load(page.next());
                } else if (pages.hasNext()) {
                    page = chunksOf(pages.next()).iterator();
                } else {
                    return end();
                }
            }
            int count = Math.min(length, data.remaining());
            data.get(into, offset, count);
            left -= count;
            return count;
        }

        /** A length that does not fit the chunks is damage that no hash can show. */
        private int end() throws CorruptFileException {
            if (left != 0) {
                throw new CorruptFileException(
                        BucketNames.bucketOf(key.bucket()) + "/" + key.key() + ": its chunks have "
                                + (version.manifest().sizeBytes() - left) + " bytes together, its manifest says "
                                + version.manifest().sizeBytes());
            }
            return -1;
        }

        private List<ChunkRef> chunksOf(ChunkPage next) throws CorruptFileException {
            return next.index().isPresent()
                    ? next.decoder().apply(load(next.index().get()))
                    : next.chunksInManifest();
        }
    }
}
