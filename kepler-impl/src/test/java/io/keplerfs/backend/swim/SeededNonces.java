package io.keplerfs.backend.swim;

import java.io.Serial;
import java.security.SecureRandom;
import java.util.SplittableRandom;

/** Generates the nonces of a simulated node from its seed, so that sealed bytes are repeatable too. */
final class SeededNonces extends SecureRandom {
    @Serial
    private static final long serialVersionUID = 1L;

    private final transient SplittableRandom random;

    SeededNonces(SplittableRandom random) {
        this.random = random;
    }

    @Override
    public void nextBytes(byte[] bytes) {
        random.nextBytes(bytes);
    }
}
