package io.keplerfs.node.host;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * Supplies the random bits of a client's version ids, without reading a device as {@link SecureRandom} does. Thread-safe.
 *
 * <p>Each number is a keyed hash of a counter and both clocks. The clocks keep processes apart that were restored from one memory snapshot.
 */
public final class IdRandom implements RandomGenerator {
    private final HashFunction hash;
    private final AtomicLong counter = new AtomicLong();

    /** Reads the key at once. */
    public IdRandom(SecureRandom seed) {
        this.hash = Hashing.sipHash24(seed.nextLong(), seed.nextLong());
    }

    @Override
    public long nextLong() {
        return hash.newHasher()
                .putLong(counter.incrementAndGet())
                .putLong(System.nanoTime())
                .putLong(System.currentTimeMillis())
                .hash()
                .asLong();
    }
}
