package io.keplerfs.follow.feed;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes the requests of writers who wait until one target has their key. A node has one for each target, and serves the requests while it
 * holds the lease of that target. So one node sends all copies, and it can keep those of one key in their order. Thread-safe.
 */
public final class AwaitedWrites {

    /** What has become of a request. The order is that of the wire. */
    public enum Status {
        /** The target has the state that the key had at the request, or a later one. Without a key, the mirror takes requests. */
        DONE,
        /** The delivery has not ended yet. */
        SENDING,
        /** The same, and large files move. So the time is spent on bytes, and not on a target that hangs. */
        MOVING,
        /** The mirror is starting, or tries again after a failure. */
        WAITING,
        /** Waiting does not help. */
        STOPPED,
        /** The rule was paused at the last step of the follower. */
        PAUSED,
        /** No mirror of this bucket runs. */
        UNFOLLOWED,
        /** This node does not hold the lease. */
        ELSEWHERE
    }

    /** @param reason for people. Empty if there is no trouble */
    public record Answer(Status status, String reason) {
        static final Answer DONE = new Answer(Status.DONE, "");
        static final Answer ELSEWHERE = new Answer(Status.ELSEWHERE, "another node takes the mirror over");
    }

    /**
     * One delivery of one key, which all requests share that arrive before it begins.
     *
     * @param number lets a writer ask again for the same delivery. 0 for none
     */
    public record Round(long number, CompletableFuture<Answer> answer) {
        static Round of(Answer answer) {
            return new Round(0, completedFuture(answer));
        }
    }

    /** The time for which this node holds the lease. */
    private record Term(Executor threads, BooleanSupplier isHeld, Map<String, AwaitedKeys> buckets) {}

    private final boolean expectsWriters;
    private final Supplier<Optional<Answer>> obstacle;
    private final ByteBudget budget = new ByteBudget();
    private final AtomicLong rounds = new AtomicLong();
    private volatile @Nullable Term term;

    /**
     * @param expectsWriters whether the mirrors prepare for requests at once. Otherwise the first request makes them do that
     * @param obstacle says why no write may be acknowledged, whatever the target answers. It does not block
     */
    public AwaitedWrites(boolean expectsWriters, Supplier<Optional<Answer>> obstacle) {
        this.expectsWriters = expectsWriters;
        this.obstacle = obstacle;
    }

    /** For a target that is no backup of temporary disks. */
    public AwaitedWrites() {
        this(false, Optional::empty);
    }

    /** Call it with the lease, before the first follower is made. */
    public void beginTerm(Executor threads, BooleanSupplier isHeld) {
        term = new Term(threads, isHeld, new ConcurrentHashMap<>());
    }

    /** Sends new requests elsewhere. The deliveries that have begun go on. */
    public void endTerm() {
        Term ended = term;
        term = null;
        if (ended != null) {
            ended.buckets.values().forEach(keys -> keys.close(Answer.ELSEWHERE));
        }
    }

    public boolean holdsLease() {
        Term now = term;
        return now != null && now.isHeld.getAsBoolean();
    }

    /**
     * @param key empty to ask only whether the mirror takes requests
     * @param number of the round that an earlier request of this writer has got, or 0
     */
    public Round ask(String bucket, String key, long number) {
        Term now = term;
        if (now == null || !now.isHeld.getAsBoolean()) {
            return Round.of(Answer.ELSEWHERE);
        }

        AwaitedKeys keys = now.buckets.get(bucket);
        return obstacleIn(now)
                .map(Round::of)
                .orElseGet(() -> keys == null
                        ? Round.of(new Answer(Status.UNFOLLOWED, "no mirror of the bucket runs yet"))
                        : keys.ask(key, number));
    }

    private Optional<Answer> obstacleIn(Term own) {
        return own.isHeld.getAsBoolean() ? obstacle.get() : Optional.of(Answer.ELSEWHERE);
    }

    /** See {@link ByteBudget#moves}. */
    public long moves() {
        return budget.moves();
    }

    ByteBudget budget() {
        return budget;
    }

    /** Returns the requests for a new follower of this bucket. Outside a term, none arrives. */
    AwaitedKeys follow(String bucket) {
        Term now = term;
        if (now == null) {
            return new AwaitedKeys(Runnable::run, Optional::empty, rounds, false);
        }

        AwaitedKeys keys = new AwaitedKeys(now.threads, () -> obstacleIn(now), rounds, expectsWriters);
        now.buckets.put(bucket, keys);
        return keys;
    }

    void forget(String bucket, AwaitedKeys keys) {
        Term now = term;
        if (now != null) {
            now.buckets.remove(bucket, keys);
        }
    }
}
