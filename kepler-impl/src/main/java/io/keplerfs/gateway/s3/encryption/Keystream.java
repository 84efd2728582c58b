package io.keplerfs.gateway.s3.encryption;

import static com.google.common.base.Preconditions.checkState;

import io.keplerfs.base.wire.PushedStream;
import io.keplerfs.gateway.s3.checksum.TappedStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import javax.crypto.Cipher;
import javax.crypto.ShortBufferException;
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
    private long endOfPart;
    private @Nullable Cipher cipher;

    /** @param salts by the offset at which their part begins */
    public Keystream(DataKey key, NavigableMap<Long, String> salts, long offset) {
        this.key = key;
        this.salts = salts;
        this.offset = offset;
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

    private void apply(byte[] source, int from, int length, byte[] target, int to) {
        for (int done = 0; done < length; ) {
            Cipher ofPart = cipher();
            int count = (int) Math.min(length - done, endOfPart - offset);
            try {
                int written = ofPart.update(source, from + done, count, target, to + done);
                checkState(written == count, "the AES of %s keeps bytes back in counter mode", ofPart.getProvider());
            } catch (ShortBufferException impossible) {
                throw new IllegalStateException("counter mode does not change the length", impossible);
            }
            done += count;
            offset += count;
        }
    }

    private Cipher cipher() {
        if (cipher == null || offset == endOfPart) {
            Map.Entry<Long, String> part = Objects.requireNonNull(salts.floorEntry(offset));
            cipher = key.cipher("content " + part.getValue(), offset - part.getKey());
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

    private final class Blocking extends TappedStream {
        Blocking(InputStream source) {
            super(source);
        }

        @Override
        public void tap(byte[] bytes, int from, int length) {
            apply(bytes, from, length, bytes, from);
        }
    }
}
