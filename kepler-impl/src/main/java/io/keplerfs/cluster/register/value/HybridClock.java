package io.keplerfs.cluster.register.value;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the ballots of this node and never makes one twice, even after a crash. It is a hybrid logical clock (Kulkarni et al.,
 * 2014): the milliseconds of {@link io.keplerfs.base.async.ClusterTime} in the upper 48 bits, but above every ballot made or seen before.
 *
 * <p>The store keeps a mark ahead of the time, and no ballot is made above it. After a restart, ballots begin at the mark. Setting
 * {@value #SETTING} has the mark and its date on the wall clock, both as a long. Confined to the loop, except where a method says
 * otherwise. See docs/internals/protocol.md#clocks.
 */
public final class HybridClock {
    static final String SETTING = "clock";
    /**
     * How far ahead time is reserved, and so how far a crash sets the ballots ahead. A node that has just started reserves only as
     * much as it has run, so that a node that crashes again and again does not run away from the others.
     */
    private static final Duration MOST_RESERVED = Duration.ofMinutes(1);

    private static final Duration LEAST_RESERVED = Duration.ofSeconds(1);
    /**
     * How much of the time that a node was down counts after its restart. Its wall clock tells, and may be wrong. Uploads of other
     * nodes would fail if the time of the cluster jumped by more than they may take.
     */
    private static final Duration LONGEST_DOWNTIME = Duration.ofHours(6);

    /** A disk that needs longer for a small write hangs. */
    private static final Duration LONGEST_WRITE = Duration.ofSeconds(10);

    private static final int COUNTER_BITS = 16;
    private static final Logger log = LoggerFactory.getLogger(HybridClock.class);

    private final Loop loop;
    private final Store store;
    private final NodeId node;
    private final long openedNanos;
    private long last;
    private long reserved;
    private @Nullable CompletableFuture<Void> reservation;
    private volatile boolean failing;
    private boolean closed;
    private final Scheduler.Job renewal;

    private HybridClock(Loop loop, Store store, NodeId node) {
        this.loop = loop;
        this.store = store;
        this.renewal = loop.jobs().atRate("clock-reservation", () -> ahead().dividedBy(3), this::reserve);
        this.node = node;
        this.openedNanos = loop.nanoTime();
    }

    /**
     * Opens the clock. A node that was in a cluster before goes on with that cluster's time. Completes on the loop. Fails if the
     * store cannot write.
     */
    public static CompletableFuture<HybridClock> open(Loop loop, Store store, NodeId node) {
        CompletableFuture<Optional<byte[]>> mark = store.read(tables -> tables.setting(SETTING));
        return loop.onLoop(mark).thenCompose(found -> {
            HybridClock clock = new HybridClock(loop, store, node);
            found.ifPresent(clock::resume);
            return clock.reserve().thenApply(reserved -> {
                clock.renewal.start();
                return clock;
            });
        });
    }

    /** Stores the time of the cluster together with this node's first view, because a restart must know both or none. */
    public static void begin(Store.Transaction tables, Loop loop) {
        if (tables.setting(SETTING).isEmpty()) {
            tables.putSetting(SETTING, setting(stamp(loop.time().millis()), loop));
        }
    }

    /** The ballot time that a store has reached. Empty if its node was never in a cluster. */
    public static Optional<Long> storedTime(Function<String, Optional<byte[]>> settings) {
        return settings.apply(SETTING).map(bytes -> new WireReader(bytes).int64());
    }

    private static byte[] setting(long mark, Loop loop) {
        long date = loop.dateOf(millis(mark)).toEpochMilli();
        return new WireWriter().int64(mark).int64(date).toBytes();
    }

    private void resume(byte[] setting) {
        WireReader in = new WireReader(setting);
        long mark = in.int64();
        // Earlier versions stored no date.
        long date = in.remaining() > 0 ? in.int64() : millis(mark);
        last = mark;
        long passed = loop.wallMillis() - date;
        // Most nodes are back before their mark. So the time goes on without a jump, while ballots begin at the mark.
        boolean possible = passed >= -MOST_RESERVED.toMillis();
        long counted = possible ? Math.min(passed, LONGEST_DOWNTIME.toMillis()) : 0;
        loop.time().advanceTo(millis(mark) + counted);
    }

    /**
     * Returns a ballot above every ballot made or seen here. Empty while the store has not confirmed a reservation. Try
     * again a little later.
     */
    public Optional<Ballot> next() {
        long time = Math.max(last + 1, Math.min(stamp(loop.time().millis()), reserved));
        if (closed || !loop.time().isKnown()) {
            return Optional.empty();
        }
        if (time > reserved) {
            reserve();
            return Optional.empty();
        }
        last = time;
        return Optional.of(new Ballot(time, node));
    }

    /** Returns a ballot like {@link #next}, as soon as the store has reserved time for it. Fails as unavailable. Thread-safe. */
    public CompletableFuture<Ballot> nextReserved() {
        CompletableFuture<Ballot> ballot = new CompletableFuture<>();
        loop.execute(() -> complete(ballot));
        return ballot;
    }

    private void complete(CompletableFuture<Ballot> waiting) {
        Optional<Ballot> made = next();
        // After the last reserved ballot, the write that follows would wait for the store until its own timeout.
        if (made.isPresent() && last < reserved) {
            waiting.complete(made.get());
        } else if (closed || !loop.time().isKnown()) {
            waiting.completeExceptionally(new UnavailableException(
                    closed ? "this node is closed" : "this node has not joined a cluster yet"));
        } else {
            String hangs = "this node's store has not answered for " + LONGEST_WRITE.toSeconds() + " s, check its disk";
            loop.schedule(LONGEST_WRITE, () -> waiting.completeExceptionally(new UnavailableException(hangs)));
            loop.when(reserve(), (stored, failure) -> {
                if (failure == null) {
                    complete(waiting);
                } else {
                    waiting.completeExceptionally(new UnavailableException(
                            "this node's store cannot write, check its disk: " + failure.getMessage()));
                }
            });
        }
    }

    /**
     * Whether the store has refused the last reservation, for example because its disk has no room at all. The ballots soon run
     * out then, and this node can write nothing. It tries again at least every 20 s. Thread-safe.
     */
    public boolean isFailing() {
        return failing;
    }

    /** The highest time of all ballots that were made or seen here. */
    public long latestTime() {
        return last;
    }

    /** Whether the highest of those ballots is from the current millisecond. */
    public boolean hasUsedThisMillisecond() {
        return millis(last) == loop.time().millis();
    }

    /** Makes later ballots higher than this ballot time of a peer. */
    public void observe(long time) {
        last = Math.max(last, time);
    }

    /** Makes later ballots higher than those of a run whose mark the store has lost, as after a crash. */
    public void skipLostBallots() {
        observe(stamp(loop.time().millis() + MOST_RESERVED.toMillis()));
    }

    /**
     * Stops making ballots and gives back the reserved time that was not used, so that a restart does not run ahead.
     * Call it on the loop. The future completes on a thread of the store.
     */
    public CompletableFuture<Void> close() {
        closed = true;
        renewal.stop();
        return loop.time().isKnown() ? store(now()) : CompletableFuture.completedFuture(null);
    }

    private Duration ahead() {
        Duration running = Duration.ofNanos(loop.nanoTime() - openedNanos);
        Duration most = running.compareTo(MOST_RESERVED) < 0 ? running : MOST_RESERVED;
        return most.compareTo(LEAST_RESERVED) > 0 ? most : LEAST_RESERVED;
    }

    /** Reserves time for further ballots. Done at once if this node knows no time. */
    private CompletableFuture<Void> reserve() {
        if (reservation != null) {
            return reservation;
        } else if (closed || !loop.time().isKnown()) {
            return CompletableFuture.completedFuture(null);
        }
        long mark = Math.max(reserved, now() + stamp(ahead().toMillis()));
        CompletableFuture<Void> stored = new CompletableFuture<>();
        reservation = stored;
        loop.when(store(mark), (done, failure) -> {
            reservation = null;
            boolean failedBefore = failing;
            failing = failure != null;
            if (failure == null) {
                reserved = mark;
                stored.complete(null);
            } else {
                if (!failedBefore) {
                    log.warn("this node cannot store its clock, and cannot write files until it can", failure);
                }
                stored.completeExceptionally(failure);
            }
        });
        return stored;
    }

    private CompletableFuture<Void> store(long mark) {
        byte[] setting = setting(mark, loop);
        return store.write(tables -> {
            tables.putSetting(SETTING, setting);
            return null;
        });
    }

    private long now() {
        return Math.max(last, stamp(loop.time().millis()));
    }

    /**
     * A time of the cluster, in milliseconds since 1970, by which the ballot with this time had been made. It is not the time of a write,
     * which {@link RegisterValue#writtenMillis} has: after a crash it is up to a minute ahead, and a cached promise is used up to two
     * seconds later. Use it only where a value that is too high makes something wait or stay in doubt, or where no time was stored.
     */
    public static long upperBoundMillis(long ballotTime) {
        return millis(ballotTime);
    }

    /** As {@link #upperBoundMillis(long)}, for the higher of two ballots. */
    public static long upperBoundMillis(Ballot one, Ballot other) {
        return millis(Math.max(one.time(), other.time()));
    }

    private static long millis(long time) {
        return time >>> COUNTER_BITS;
    }

    /** The lowest ballot time within this millisecond. */
    public static long stamp(long millis) {
        return millis << COUNTER_BITS;
    }
}
