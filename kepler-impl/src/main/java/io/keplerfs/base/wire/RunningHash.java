package io.keplerfs.base.wire;

import com.google.common.primitives.Ints;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A hash or CRC that is being computed. For one thread at a time. */
public interface RunningHash {
    /** Adds the bytes of a buffer. A CRC64NVME or XXHASH needs one with an array. It may change the position and byte order of the buffer. */
    void update(ByteBuffer bytes);

    /** Returns the value, big-endian. Call it once. */
    byte[] finish();

    /** A hash that every JDK has. */
    static RunningHash named(String algorithm) {
        try {
            MessageDigest hash = MessageDigest.getInstance(algorithm);
            return of(hash::update, hash::digest);
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this JVM has no " + algorithm + ", which checksums need", missing);
        }
    }

    static RunningHash of32Bits(java.util.zip.Checksum crc) {
        return of(crc::update, () -> Ints.toByteArray((int) crc.getValue()));
    }

    static RunningHash of(Consumer<ByteBuffer> update, Supplier<byte[]> finish) {
        return new RunningHash() {
            @Override
            public void update(ByteBuffer bytes) {
                update.accept(bytes);
            }

            @Override
            public byte[] finish() {
                return finish.get();
            }
        };
    }
}
