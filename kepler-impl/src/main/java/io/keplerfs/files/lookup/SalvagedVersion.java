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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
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

    private static final int COMPARED_BYTES = 64 << 10;

    public FileInfo info() {
        return version.info(key);
    }

    public boolean hasChunks() {
        return version.manifest().hasChunks();
    }

    public boolean isMarker() {
        return version.isMarker();
    }

    /** The content. Needs memory for one chunk. Throws {@link CorruptFileException} for a chunk without a good copy. */
    public InputStream open() {
        return openFrom(0);
    }

    /** The content from this byte on. It reads no data chunk before that byte. */
    public InputStream openFrom(long offset) {
        return version.manifest().content() instanceof Manifest.Inline inline
                ? inline.withoutCrc().stream(info(), (int) offset, inline.sizeBytes() - (int) offset)
                : new Content(offset);
    }

    /** Whether its stored bytes begin with all those of the other version. It reads from the first chunk on that the two do not share. */
    public boolean beginsWith(SalvagedVersion other) throws IOException {
        long size = other.version.manifest().sizeBytes();
        if (size > version.manifest().sizeBytes()) {
            return false;
        }
        long shared = sharedBytes(other);
        try (InputStream own = openFrom(shared);
                InputStream others = other.openFrom(shared)) {
            for (long left = size - shared; left > 0; left -= COMPARED_BYTES) {
                int count = (int) Math.min(left, COMPARED_BYTES);
                if (!Arrays.equals(own.readNBytes(count), others.readNBytes(count))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** The size of the first chunks that both versions have. */
    public long sharedBytes(SalvagedVersion other) throws CorruptFileException {
        Content own = new Content(0);
        Content others = other.new Content(0);
        long shared = 0;
        for (Optional<ChunkRef> next = own.nextChunk();
                next.isPresent() && next.equals(others.nextChunk());
                next = own.nextChunk()) {
            shared += next.get().sizeBytes();
        }
        return shared;
    }

    /** Empty unless the version was uploaded in parts. */
    public List<PartInfo> parts() throws CorruptFileException {
        Manifest.Content content = version.manifest().withoutTail().content();
        List<Segment> segments =
                new ArrayList<>(content instanceof Manifest.Joined joined ? joined.segments() : List.of());
        if (content instanceof Manifest.JoinedTree tree) {
            for (Manifest.JoinedTree.Index index : tree.indexes()) {
                segments.addAll(Segment.readAll(new WireReader(load(index.chunk()))));
            }
        }
        Instant modifiedAt = info().modifiedAt();
        return version.manifest().tail().partsAfter(Segment.partsOf(segments, modifiedAt), modifiedAt);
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

        private boolean hasReadTail;
        private long toSkip;
        private long left;

        Content(long offset) {
            this.toSkip = offset;
            this.left = version.manifest().sizeBytes() - offset;
        }

        Optional<ChunkRef> nextChunk() throws CorruptFileException {
            while (!page.hasNext() && pages.hasNext()) {
                page = chunksOf(pages.next()).iterator();
            }
            return page.hasNext() ? Optional.of(page.next()) : Optional.empty();
        }

        private void continueWith(ByteBuffer bytes) {
            int skipped = (int) Math.min(toSkip, bytes.remaining());
            data = bytes.slice().position(skipped);
            toSkip -= skipped;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            while (!data.hasRemaining()) {
                Optional<ChunkRef> next = nextChunk();
                if (next.isPresent() && next.get().sizeBytes() <= toSkip) {
                    toSkip -= next.get().sizeBytes();
                } else if (next.isPresent()) {
                    continueWith(load(next.get()));
                } else if (!hasReadTail) {
                    continueWith(ByteBuffer.wrap(version.manifest().tail().verified(key.bucket(), key.key())));
                    hasReadTail = true;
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
