package io.keplerfs.work;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.CipherInputStream;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import org.jspecify.annotations.Nullable;

/** A temporary file that only this object can read. Each has a key of its own, so its counter may begin at zero. Not thread-safe. */
final class EncryptedSpool implements Closeable {
    private static final int STEP_BYTES = 64 << 10;
    private static final int COUNTER_BYTES = 16;

    private final SecretKey key;
    private final Cipher encryption;
    private final FileChannel file;

    EncryptedSpool() throws IOException {
        this(FileChannel.open(Files.createTempFile("kepler-", ".part"), READ, WRITE, DELETE_ON_CLOSE));
    }

    EncryptedSpool(FileChannel file) {
        this.file = file;
        try {
            key = KeyGenerator.getInstance("AES").generateKey();
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JVM has no AES", missing);
        }
        encryption = cipher(Cipher.ENCRYPT_MODE);
    }

    private Cipher cipher(int mode) {
        try {
            Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
            cipher.init(mode, key, new IvParameterSpec(new byte[COUNTER_BYTES]));
            return cipher;
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this JVM has no AES in counter mode", missing);
        }
    }

    /** Takes some bytes, and returns how many. */
    int append(ByteBuffer source, long mostBytes) throws IOException {
        byte[] plain = new byte[(int) Math.min(Math.min(source.remaining(), STEP_BYTES), mostBytes)];
        source.get(plain);
        write(encryption.update(plain));
        return plain.length;
    }

    private void write(byte @Nullable [] encrypted) throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(encrypted == null ? new byte[0] : encrypted);
        while (rest.hasRemaining()) {
            file.write(rest);
        }
    }

    /** Reads from the start. Nothing may be appended afterwards. Closing the stream leaves the file open. */
    InputStream content() throws IOException {
        try {
            // Some providers hold back an incomplete block.
            write(encryption.doFinal());
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("counter mode has no padding that could be wrong", impossible);
        }
        return new CipherInputStream(new StoredBytes(), cipher(Cipher.DECRYPT_MODE));
    }

    /** Has a position of its own, because a put that has timed out may still read while its retry does. */
    private final class StoredBytes extends InputStream {
        private final ByteBuffer step = ByteBuffer.allocate(STEP_BYTES).flip();
        private long position;

        @Override
        public int read() throws IOException {
            return hasMore() ? Byte.toUnsignedInt(step.get()) : -1;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (!hasMore()) {
                return -1;
            }
            int count = Math.min(length, step.remaining());
            step.get(into, offset, count);
            return count;
        }

        private boolean hasMore() throws IOException {
            if (!step.hasRemaining()) {
                file.read(step.clear(), position);
                position += step.flip().remaining();
            }
            return step.hasRemaining();
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
