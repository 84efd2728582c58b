package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.control.RepairControlClient;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the date by which files expire and retentions end: this node's wall clock, as far as those of a majority of the members have come too.
 * Thread-safe.
 *
 * <p>The time of the cluster is not enough to hold a wrong clock back. It tells ages but no dates, and the restart of a node whose clock is ahead
 * moves it by hours.
 */
public final class AgreedDate {
    /** A member tells what its clock showed up to a second ago, and its answer takes a while. */
    private static final Duration TOLERANCE = Duration.ofSeconds(5);

    /** How long an agreement counts while this node's clock keeps to it. */
    private static final Duration VALID_FOR = Duration.ofMinutes(10);

    /** Bounds the questions of a node whose clock is ahead. */
    private static final Duration LEAST_PAUSE = Duration.ofSeconds(1);

    private static final Duration WARN_FROM = Duration.ofMinutes(1);
    private static final Logger log = LoggerFactory.getLogger(AgreedDate.class);

    private final Loop loop;
    private final Rpc rpc;
    private final Views views;

    /** Null unless a majority has answered the last question. */
    private volatile @Nullable Agreement agreement;

    private volatile boolean isAhead;

    @GuardedBy("this")
    private CompletableFuture<?> asking = completedFuture(true);

    private record Agreement(long dateMillis, long atNanos) {}

    public AgreedDate(Loop loop, Rpc rpc, Views views) {
        this.loop = loop;
        this.rpc = rpc;
        this.views = views;
    }

    /** In milliseconds since 1970, as of the last {@link #refresh}. Without a majority, the time of the cluster is the only other witness. */
    public long millis() {
        Agreement known = agreement;
        long others = known == null ? loop.time().millis() : millisOf(known);
        return Math.min(loop.wallMillis(), others + TOLERANCE.toMillis());
    }

    /** Asks the members, unless this node's clock keeps to what they have said recently. Never fails. */
    public synchronized CompletableFuture<?> refresh() {
        if (asking.isDone() && isOutdated()) {
            asking = ask();
        }
        return asking.copy();
    }

    /** Asks the members, and completes with the date that a majority has reached, also if this node's clock is behind it. */
    public synchronized CompletableFuture<Instant> ofMajority() {
        if (asking.isDone()) {
            asking = ask();
        }
        return asking.thenCompose(asked -> {
            Agreement known = agreement;
            return known == null
                    ? failedFuture(new UnavailableException("no majority of the members has told its clock"))
                    : completedFuture(Instant.ofEpochMilli(millisOf(known)));
        });
    }

    private long millisOf(Agreement known) {
        return known.dateMillis + TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - known.atNanos);
    }

    private boolean isOutdated() {
        Agreement known = agreement;
        boolean keepsToIt = loop.wallMillis() <= millis();
        return known == null || loop.nanoTime() - known.atNanos >= (keepsToIt ? VALID_FOR : LEAST_PAUSE).toNanos();
    }

    private CompletableFuture<?> ask() {
        Set<NodeId> members = views.ownership().map(Ownership::allMembers).orElse(Set.of());
        Queue<Agreement> clocks = new ConcurrentLinkedQueue<>();
        if (members.contains(rpc.self())) {
            clocks.add(new Agreement(loop.wallMillis(), loop.nanoTime()));
        }
        List<NodeId> others = members.stream()
                .filter(member -> !member.equals(rpc.self()) && rpc.reachable(member))
                .sorted()
                .toList();
        return Futures.all(
                        others,
                        member -> RepairControlClient.wallClockOf(rpc, member)
                                .thenAccept(told -> told.ifPresent(
                                        date -> clocks.add(new Agreement(date.toEpochMilli(), loop.nanoTime())))))
                .thenRun(() -> agree(List.copyOf(clocks), members.size() / 2 + 1));
    }

    private void agree(List<Agreement> clocks, int majority) {
        Comparator<Agreement> earliestFirst =
                Comparator.comparingLong(clock -> clock.dateMillis - TimeUnit.NANOSECONDS.toMillis(clock.atNanos));
        agreement = clocks.stream()
                .sorted(earliestFirst.reversed())
                .skip(majority - 1L)
                .findFirst()
                .orElse(null);
        boolean wasAhead = isAhead;
        isAhead = clocks.size() >= majority && loop.wallMillis() - millis() > WARN_FROM.toMillis();
        if (isAhead && !wasAhead) {
            log.warn(
                    "the clock of this node shows {}, but no majority of the members is beyond {}. Files expire and retentions end by"
                            + " the earlier date. Correct the clocks",
                    Instant.ofEpochMilli(loop.wallMillis()),
                    Instant.ofEpochMilli(millis()));
        }
    }
}
