package io.keplerfs.files;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.PutOptions;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.replication.ChunkRef;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.wire.MalformedMessageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Reads one version from the data of a stopped node: its description, and its content as far as its chunks are found. */
public record SalvagedVersionReader(RegisterKey key, RegisterValue value, Optional<Manifest> manifest) {

    /** Throws {@link MalformedMessageException} if this release cannot read the value. */
    public static SalvagedVersionReader of(RegisterKey key, byte[] encoded) {
        RegisterValue value = RegisterValue.decode(encoded);
        return new SalvagedVersionReader(
                key, value, StoredVersion.current(value).map(StoredVersion::manifest));
    }

    /** Whether the register holds the record of a bucket. */
    public static boolean isBucket(RegisterKey key) {
        return key.bucket().equals(BucketRecord.BUCKETS);
    }

    /** The register that holds the record of a bucket. */
    public static RegisterKey bucket(String name) {
        return BucketRecord.registerOf(name);
    }

    public static boolean isConflict(RegisterKey key) {
        return key.bucket().equals(ConflictRecord.CONFLICTS);
    }

    /** Whether the register holds a file, which may be deleted. */
    public static boolean isFile(RegisterKey key) {
        return !key.bucket().startsWith("$");
    }

    /** Whether the value of any register is something else than a tombstone. */
    public static boolean isLive(byte[] encoded) {
        return !RegisterValue.decode(encoded).absent();
    }

    /** Whether this version is a tombstone. */
    public boolean isDeleted() {
        return manifest.isEmpty();
    }

    /** Whether this fast write counts as later than the version in the register. */
    public boolean follows(SalvagedVersionReader other) {
        return !value.id().equals(other.value.id()) && Manifest.follows(value, other.value);
    }

    /** Whether this version is the other one, or was built on it. */
    public boolean contains(SalvagedVersionReader other) {
        return value.id().equals(other.value.id()) || value.descendsFrom(other.value.id());
    }

    public FileInfo info() {
        return StoredVersion.newest(value).orElseThrow().info(key);
    }

    /** Options to write the file again with its type, metadata, version and fencing token. */
    public PutOptions options() {
        PutOptions options = PutOptions.ifAbsent()
                .withContentType(live().contentType())
                .withMetadata(live().metadata())
                .withNotes(live().notes().withHold(Hold.NONE))
                .retryOf(info().version());
        OptionalLong token = Manifest.tokenOf(value);
        return token.isPresent() ? options.withFencingToken(token.getAsLong()) : options;
    }

    private Manifest live() {
        return manifest.orElseThrow(() -> new IllegalStateException(key + " is deleted"));
    }

    /** The content. Needs memory for one chunk. Throws {@link CorruptFileException} for a chunk without a good copy. */
    public InputStream open(Function<ChunkId, Optional<ByteBuffer>> chunks) {
        return live().content() instanceof Manifest.Inline inline
                ? inline.stream(info(), 0, inline.unchecked().length)
                : new Content(chunks);
    }

    /** Reads the content chunk by chunk. */
    private final class Content extends InputStream {
        private final Function<ChunkId, Optional<ByteBuffer>> chunks;
        private final Iterator<ChunkPage> pages = ChunkPage.of(live()).iterator();
        private Iterator<ChunkRef> page = Collections.emptyIterator();
        private ByteBuffer data = ByteBuffer.allocate(0);

        private long left = live().sizeBytes();

        Content(Function<ChunkId, Optional<ByteBuffer>> chunks) {
            this.chunks = chunks;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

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
                throw new CorruptFileException(key.bucket() + "/" + key.key() + ": its chunks have "
                        + (live().sizeBytes() - left) + " bytes together, its manifest says "
                        + live().sizeBytes());
            }
            return -1;
        }

        private List<ChunkRef> chunksOf(ChunkPage next) throws CorruptFileException {
            return next.index().isPresent()
                    ? next.decoder().apply(load(next.index().get()))
                    : next.chunksInManifest();
        }

        private ByteBuffer load(ChunkRef chunk) throws CorruptFileException {
            ChunkId id = chunk.id();
            return chunks.apply(id)
                    .orElseThrow(() -> new CorruptFileException(
                            key.bucket() + "/" + key.key() + ": no source has a good copy of chunk " + id));
        }
    }
}
