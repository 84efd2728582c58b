package io.keplerfs.backend.swim;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.net.SeedHistory;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Membership} with SWIM and Lifeguard: UDP for probes and gossip, TCP on the same port number for hellos and
 * full states.
 *
 * <p>An instance is used once: {@link #bind}, {@link #start}, {@link #close}. Any other order throws IllegalStateException.
 */
public final class SwimMembership implements Membership {
    private static final Logger log = LoggerFactory.getLogger(SwimMembership.class);

    private final LongSupplier nanoClock;
    private final SecureRandom random;
    private final Optional<SeedHistory> seedProvider;
    private final TrafficCounters counters = new TrafficCounters();

    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable GossipSockets sockets;

    @GuardedBy("lock")
    private boolean closed;

    private volatile @Nullable SwimRunner runner;

    /**
     * @param nanoClock monotonic clock in nanoseconds, for all periods and ages
     * @param random source of the key material of this run
     * @param seedProvider is asked instead of {@link Local#seeds}
     */
    public SwimMembership(LongSupplier nanoClock, SecureRandom random, Optional<SeedHistory> seedProvider) {
        this.seedProvider = seedProvider;
        this.nanoClock = nanoClock;
        this.random = random;
    }

    @Override
    public int bind(String host, int portNumber) throws IOException {
        synchronized (lock) {
            if (closed || sockets != null) {
                throw new IllegalStateException("bind is called once, before start");
            }
            GossipSockets bound = GossipSockets.bind(host, portNumber);
            sockets = bound;
            return bound.port();
        }
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if a value of {@code local} is one that no peer would accept; it is named
     */
    @Override
    public void start(Local local, Host host) {
        GossipCodec.check(local.self());
        synchronized (lock) {
            GossipSockets bound = sockets;
            if (closed || bound == null || runner != null) {
                throw new IllegalStateException("start is called once, after bind and before close");
            }
            SwimRunner started = new SwimRunner(
                    bound, local, seedProvider, host, nanoClock, new Seal(local.keys(), random), counters);
            runner = started;
            started.start();
        }
    }

    @Override
    public List<MemberInfo> members() {
        SwimRunner current = runner;
        return current == null ? List.of() : current.members();
    }

    @Override
    public List<Seed> seeds() {
        SwimRunner current = runner;
        return current == null ? List.of() : current.seeds();
    }

    /** Says why a provider that registers nodes gives no seeds. Empty if it gives some, or if this node knows a living member. */
    public String registryProblem() {
        SwimRunner current = runner;
        return current == null ? "" : current.registryProblem();
    }

    @Override
    public Report report() {
        SwimRunner current = runner;
        return current == null ? Report.NONE : current.report();
    }

    @Override
    public Optional<Duration> longestSuspicion() {
        return Optional.ofNullable(runner).map(SwimRunner::longestSuspicion);
    }

    @Override
    public void cardChanged() {
        SwimRunner current = runner;
        if (current != null) {
            current.cardChanged();
        }
    }

    @Override
    public void use(Keyring keys) {
        SwimRunner current = runner;
        if (current == null) {
            throw new IllegalStateException("start the membership before it uses keys " + keys);
        }
        current.use(keys);
    }

    @Override
    public void leave(Duration timeout) {
        SwimRunner current = runner;
        if (current == null) {
            return;
        }
        try {
            current.leave().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException timedOut) {
            log.info(
                    "left. No member has answered within {} ms, so any that still run may list this node as dead",
                    timeout.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException impossible) {
            throw new IllegalStateException("leaving cannot fail", impossible);
        }
    }

    TrafficCounters counters() {
        return counters;
    }

    @Override
    public void close() {
        GossipSockets bound;
        synchronized (lock) {
            if (closed) {
                return;
            }
            closed = true;
            bound = sockets;
        }
        SwimRunner current = runner;
        if (current != null) {
            current.close();
        } else if (bound != null) {
            bound.close();
        }
    }
}
