package io.keplerfs.lock;

import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Renews a lease three times per ttl, and tells the holder once if the lease is lost. Thread-safe. */
final class LeaseRenewals {
    /** Two renewals may fail before the lease is in danger. */
    private static final int PER_TTL = 3;

    private final Lease lease;
    private final ScheduledExecutorService executor;
    private final Consumer<KeplerException> lost;
    private final Future<?> renewals;
    private @Nullable Future<?> nextLook;
    private boolean ended;

    LeaseRenewals(Lease lease, Duration ttl, ScheduledExecutorService executor, Consumer<KeplerException> lost) {
        this.lease = lease;
        this.executor = executor;
        this.lost = lost;
        long period = ttl.toNanos() / PER_TTL;
        this.renewals = executor.scheduleWithFixedDelay(this::renew, period, period, TimeUnit.NANOSECONDS);
        executor.execute(this::watch);
    }

    private void renew() {
        try {
            lease.renew();
        } catch (KeplerException failure) {
            tellIfLost(failure);
        }
    }

    /** Looks again whenever the lease would end without a further renewal, because a renewal can hang for longer. */
    private void watch() {
        Duration left = lease.remaining();
        if (left.isZero()) {
            tellIfLost(new UnavailableException(lease + " has not been renewed for its ttl"));
        } else {
            lookAgainIn(left);
        }
    }

    private synchronized void lookAgainIn(Duration delay) {
        if (!ended) {
            nextLook = executor.schedule(this::watch, delay.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void tellIfLost(KeplerException reason) {
        if (!lease.isHeld() && end()) {
            lost.accept(reason);
        }
    }

    /**
     * Cancels all tasks before it returns, because an executor waits even for a task that is cancelled after its shutdown.
     *
     * @return false if they had ended before
     */
    synchronized boolean end() {
        boolean first = !ended;
        ended = true;
        renewals.cancel(false);
        if (nextLook != null) {
            nextLook.cancel(false);
        }
        return first;
    }
}
