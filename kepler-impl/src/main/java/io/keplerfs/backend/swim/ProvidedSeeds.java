package io.keplerfs.backend.swim;

import io.keplerfs.SeedProvider;
import io.keplerfs.base.net.SeedHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a {@link SeedProvider} again and again, and keeps its last good answer. Each call has a thread of its own, because it is
 * code of the application and may never return. {@link #tick} is confined to the thread of the protocol.
 */
final class ProvidedSeeds {
    private static final Duration ASK_ALONE = Duration.ofSeconds(1);

    /** Among members, seeds only serve to find a second cluster. A registry should not pay much for that. */
    private static final Duration ASK_AMONG_MEMBERS = Duration.ofSeconds(30);

    private static final Duration INTERRUPT_AFTER = Duration.ofSeconds(10);
    private static final Logger log = LoggerFactory.getLogger(ProvidedSeeds.class);

    private final SeedHistory history;
    private final boolean isRegistry;
    private final ThreadFactory threads;
    private final Runnable changed;
    private volatile List<GossipAddress> last = List.of();
    private volatile @Nullable Thread call;
    private volatile boolean failing;
    private volatile String problem = "has not answered yet";
    private long askedNanos;

    ProvidedSeeds(SeedProvider provider, ThreadFactory threads) {
        this(new SeedHistory(provider), threads, () -> {});
    }

    /** @param changed runs on the thread of a call, when {@link #last} has changed */
    ProvidedSeeds(SeedHistory history, ThreadFactory threads, Runnable changed) {
        this.changed = changed;
        this.history = history;
        this.isRegistry = history.provider().registersNodes();
        this.threads = threads;
    }

    /** The last good answer. Empty before the first one. */
    List<GossipAddress> last() {
        return last;
    }

    /** The last good answer, and the further addresses of a registry that a node without a cluster calls. */
    List<GossipAddress> toGreet() {
        return Stream.concat(last.stream(), history.seedsToTry().stream().flatMap(ProvidedSeeds::ifValid))
                .distinct()
                .toList();
    }

    private static Stream<GossipAddress> ifValid(String address) {
        try {
            return Stream.of(GossipAddress.parse(address));
        } catch (IllegalArgumentException malformed) {
            log.debug("skipping an address in the history of the seed provider", malformed);
            return Stream.empty();
        }
    }

    /** Says why the provider has given no current answer. Empty if it has given one. */
    String problem() {
        String what = problem;
        return what.isEmpty() ? "" : "the seed provider " + what;
    }

    /** Starts a call if one is due, or interrupts one that takes too long. Never waits. */
    void tick(boolean alone, long nowNanos) {
        Thread latest = call;
        Duration age = Duration.ofNanos(nowNanos - askedNanos);
        if (latest != null && latest.isAlive()) {
            if (age.compareTo(INTERRUPT_AFTER) >= 0) {
                problem = "has not answered for " + age.toSeconds() + " s";
                warnOnce(problem, null);
                latest.interrupt();
            }
        } else if (latest == null || history.hasNews() || age.compareTo(pause(alone)) >= 0) {
            askedNanos = nowNanos;
            Thread next = threads.newThread(this::ask);
            call = next;
            next.start();
        }
    }

    /** The entry of a member expires while a registry is down. It must be back before new nodes conclude that there is no cluster. */
    private Duration pause(boolean alone) {
        return alone || (failing && isRegistry) ? ASK_ALONE : ASK_AMONG_MEMBERS;
    }

    private void ask() {
        try {
            List<GossipAddress> answer =
                    history.ask().stream().map(GossipAddress::parse).toList();
            boolean isNew = !answer.equals(last);
            last = answer;
            if (isNew) {
                changed.run();
            }
            history.update();
            if (failing || isNew) {
                log.info("the seed provider names {}", answer);
            }
            failing = false;
            problem = "";
        } catch (Throwable failure) { // An error of the application must not fail the node.
            problem = "failed: " + (failure instanceof IOException ? failure.getMessage() : "see the log");
            warnOnce("failed", failure);
        }
    }

    private void warnOnce(String what, @Nullable Throwable cause) {
        if (!failing) {
            failing = true;
            log.warn("the seed provider {}. This node asks again, and uses the seeds {} meanwhile", what, last, cause);
        }
    }

    /** Interrupts a running call, and does not wait for it. Call it after the last {@link #tick}. */
    void close() {
        failing = true; // The interrupt deserves no warning.
        Thread latest = call;
        if (latest != null) {
            latest.interrupt();
        }
    }
}
