package io.keplerfs.base.encryption;

import io.keplerfs.PartInfo;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.base.wire.PushedStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts or decrypts consecutive bytes of an object, which is the same in counter mode. For one thread at a time.
 *
 * <p>Each part has its own salt and counts from zero. So a part can be encrypted before its place in the object is known, and a part
 * that is sent again never repeats a keystream.
 */
public final class Keystream {
    private final DataKey key;
    private final NavigableMap<Long, String> salts;
    private long offset;
    private long startOfPart;
    private long endOfPart;
    private @Nullable CounterMode cipher;

    /** @param salts by the offset at which their part begins */
    private Keystream(DataKey key, NavigableMap<Long, String> salts, long offset) {
        this.key = key;
        this.salts = salts;
        this.offset = offset;
    }

    /** For one part from its start. The salt of a file without parts is empty. */
    public static Keystream of(DataKey key, String salt) {
        return new Keystream(key, new TreeMap<>(Map.of(0L, salt)), 0);
    }

    /** For a range of a stored file with these parts, or with none. It holds only the salts of that range. */
    public static Keystream of(DataKey key, List<PartInfo> parts, long offset, long length) {
        NavigableMap<Long, String> salts = new TreeMap<>(Map.of(0L, ""));
        long start = 0;
        for (PartInfo part : parts) {
            if (start + part.sizeBytes() > offset && start < offset + length) {
                salts.put(start, SaltedTag.parse(part.tag()).salt());
            }
            start += part.sizeBytes();
        }
        return new Keystream(key, salts, offset);
    }

    /** Returns what the next bytes become. */
    public byte[] apply(byte[] bytes) {
        byte[] result = new byte[bytes.length];
        apply(bytes, 0, bytes.length, result, 0);
        return result;
    }

    /** Returns what the bytes of a stream become. A {@link PushedStream} stays one. */
    public InputStream apply(InputStream source) {
        return source instanceof PushedStream pushed ? new Pushed(pushed) : new Blocking(source);
    }

    /** Source and target may be the same range. */
    public void apply(byte[] source, int from, int length, byte[] target, int to) {
        for (int done = 0; done < length; ) {
            CounterMode ofPart = cipher();
            int count = (int) Math.min(length - done, endOfPart - offset);
            ofPart.apply(offset - startOfPart, source, from + done, count, target, to + done);
            done += count;
            offset += count;
        }
    }

    private CounterMode cipher() {
        if (cipher == null || offset == endOfPart) {
            Map.Entry<Long, String> part = Objects.requireNonNull(salts.floorEntry(offset));
            cipher = key.cipher("content " + part.getValue());
            startOfPart = part.getKey();
            endOfPart = Objects.requireNonNullElse(salts.higherKey(offset), Long.MAX_VALUE);
        }
        return cipher;
    }

    private final class Pushed extends PushedStream {
        private final PushedStream source;

        Pushed(PushedStream source) {
            this.source = source;
        }

        @Override
        public @Nullable ByteBuffer poll(int mostBytes) throws IOException {
            ByteBuffer bytes = source.poll(mostBytes);
            if (bytes == null) {
                return null;
            }
            byte[] result = new byte[bytes.remaining()];
            apply(bytes.array(), bytes.arrayOffset() + bytes.position(), result.length, result, 0);
            return ByteBuffer.wrap(result);
        }

        @Override
        public void whenReadable(Runnable reader) {
            source.whenReadable(reader);
        }
    }

    /** Passes the bytes through a small array, because a cipher that works in place allocates a copy of its input. */
    private final class Blocking extends BlockStream implements ReadableByteChannel {
        private static final int TRANSFER_BYTES = 64 << 10;

        private final InputStream source;
        private final byte[] stored = new byte[2 * CounterMode.SLICE_BYTES];
        private byte @Nullable [] result;
        private boolean open = true;

        Blocking(InputStream source) {
            this.source = source;
        }

        @Override
        public int read(byte[] target, int from, int most) throws IOException {
            Objects.checkFromIndexSize(from, most, target.length);
            int done = 0;
            do {
                int count = source.read(stored, 0, Math.min(stored.length, most - done));
                if (count <= 0) {
                    return done == 0 ? count : done;
                }
                apply(stored, 0, count, target, from + done);
                done += count;
            } while (done < most && source.available() > 0);
            return done;
        }

        /** Lets the gateway fill the buffer of a socket without an array of that size. */
        @Override
        public int read(ByteBuffer target) throws IOException {
            if (result == null) {
                result = new byte[stored.length];
            }
            int count = read(result, 0, Math.min(result.length, target.remaining()));
            target.put(result, 0, Math.max(0, count));
            return count;
        }

        @Override
        public boolean isOpen() {
            return open;
        }

        @Override
        public long skip(long count) throws IOException {
            long skipped = source.skip(count);
            offset += skipped;
            cipher = null;
            return skipped;
        }

        @Override
        public long transferTo(OutputStream target) throws IOException {
            byte[] piece = new byte[TRANSFER_BYTES];
            long copied = 0;
            for (int count = read(piece); count >= 0; count = read(piece)) {
                target.write(piece, 0, count);
                copied += count;
            }
            return copied;
        }

        @Override
        public int available() throws IOException {
            return source.available();
        }

        @Override
        public void close() throws IOException {
            open = false;
            source.close();
        }
    }
}
