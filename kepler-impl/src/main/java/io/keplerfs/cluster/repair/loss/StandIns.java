package io.keplerfs.cluster.repair.loss;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.RegisterKey;
import java.util.concurrent.CompletableFuture;

/** Makes the value that takes the place of a lost one. The layer that knows what registers hold implements it. Thread-safe. */
public interface StandIns {
    /**
     * Makes the stand-in of a register. Every release can read it.
     *
     * @param older the newest value that an owner can read, which the lost one may have replaced
     * @param write the id and the ballot time that the stand-in must have
     * @param writtenMillis the latest time of the cluster at which the lost value can have been written
     */
    CompletableFuture<RegisterValue> make(
            RegisterKey key, RegisterValue older, RegisterValue.PastWrite write, long writtenMillis);

    /** Whether the value still has the stand-in of a file, perhaps behind later versions. */
    boolean isIn(RegisterKey key, RegisterValue value);
}
