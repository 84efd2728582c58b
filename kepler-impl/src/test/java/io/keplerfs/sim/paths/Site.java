package io.keplerfs.sim.paths;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.Quotas;
import io.keplerfs.files.expiry.WriteTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** The cluster and the virtual time in which the callers of a {@link Round} run. Only one of them runs at a time. */
public interface Site {
    /**
     * @param cluster its calls block
     * @param isAlive false once its node has died
     * @param quotas its futures are complete when they are returned
     * @param times likewise. Empty if no expiry can run here
     */
    record Connection(KeplerCluster cluster, BooleanSupplier isAlive, Quotas quotas, Optional<WriteTimes> times) {}

    Connection connect(int caller) throws KeplerException;

    /** Whether nodes fail or change, so that any call may fail or take long. */
    boolean isFaulty();

    /** Runs blocking work on a thread of its own. */
    CompletableFuture<?> start(Callable<?> work);

    void sleep(Duration time);

    long nanoTime();

    Instant now();

    /** Adds a line to the story of the run. */
    void note(String event, Object details);
}
