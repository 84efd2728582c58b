package io.keplerfs.sim.pool;

import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.history.Operation;
import io.keplerfs.nio.Intercepted.Killed;
import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.pool.Connection.Trouble;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Makes calls about the files of one pair, through one node and in one way, and records them. Its methods block. */
abstract class Caller {
    /** The timeout of a call that names none, and a second. */
    private static final Duration ENDS_WITHIN = PutOptions.DEFAULT_TIMEOUT.plusSeconds(1);

    final Pool pool;
    final World world;
    final FilePair pair;
    final Way way;
    final Connection connection;

    /** Whether its changes meet interrupts, deaths, proxies and short timeouts. */
    boolean hasTroubles;
    /** Runs when the caller has read what its next change needs. */
    Runnable beforeChange = () -> {};

    /** The body of a call, which fills in what it asks for and what it learns. */
    interface Body {
        void run(Call call) throws IOException;
    }

    Caller(Pool pool, FilePair pair, Way way, Connection connection) {
        this.pool = pool;
        this.world = pool.world;
        this.pair = pair;
        this.way = way;
        this.connection = connection;
    }

    static Caller of(Pool pool, FilePair pair, Way way, Connection connection) {
        return way == Way.PATH ? new PathCaller(pool, pair, connection) : new BucketCaller(pool, pair, way, connection);
    }

    /** Makes one change, after the reads that it needs. It throws only if one of those fails, and leaves the change out if it has no subject. */
    abstract void change(Kind kind, int file) throws IOException;

    /** Appends one short record. */
    abstract void appendLine(int file);

    /** Empty if the read has failed. */
    abstract Optional<Seen> read(int file);

    /** What a failure other than a lost or unavailable call means. Empty if this call must not end so. */
    abstract Optional<Outcome> outcomeOf(Call call, IOException failure);

    /** Reads a file, and first writes one if there is none. Empty if the caller has found none. */
    final Optional<Seen> readPresent(int file) throws IOException {
        Optional<Seen> found = read(file);
        if (found.isPresent() && !found.get().exists()) {
            prepare(Kind.PUT, file);
            found = read(file);
        }
        return found.filter(Seen::exists);
    }

    /** Makes a change without waiting for the other callers of the meeting. */
    final void prepare(Kind kind, int file) throws IOException {
        Runnable later = beforeChange;
        beforeChange = () -> {};
        change(kind, file);
        beforeChange = later;
    }

    /** Most records are short. Some fill several chunks, and some of those share all but the first with other files. */
    final List<Integer> newRecord(boolean mayShare) {
        if (mayShare && world.oneIn(3)) {
            return List.of(pool.records.add(WholeNode.CHUNK, pool.plan.commonBytes()));
        }
        int most = world.anyOf(List.of(WholeNode.INLINE, WholeNode.INLINE, WholeNode.INLINE, 400, 3 * WholeNode.CHUNK));
        return List.of(pool.records.add(world.random.nextInt(Records.SHORTEST, most), new byte[0]));
    }

    final List<Integer> newLine() {
        return List.of(pool.records.add(Records.SHORTEST, new byte[0]));
    }

    final Call record(Kind kind, int file, Body body) {
        if (kind != Kind.READ) {
            beforeChange.run();
        }
        Call call = new Call(pair.calls.size() + 1, kind, way, file, connection.node, connection.nanoTime());
        pair.calls.add(call);
        CompletableFuture<Call> end = new CompletableFuture<>();
        pool.plan.began(kind, end);
        if (pool.isHealthy()) {
            world.loop.after(ENDS_WITHIN, () -> requireEnded(call));
        }
        Trouble trouble = hasTroubles && (kind != Kind.READ || world.oneIn(4)) ? drawTrouble() : Trouble.NONE;
        boolean beginsAtEase = trouble == Trouble.NONE && isUnharmed(call);
        call.hasLedger = pool.plan.hasLedger(connection.node);
        connection.beginCall(this, call, trouble);
        Outcome outcome = Outcome.DONE;
        try {
            body.run(call);
        } catch (IOException failure) {
            call.remarks += " (" + failure + ")";
            outcome = judge(call, failure);
        } catch (Killed killed) {
            call.remarks += " (died)";
            world.count("death of a caller");
            connection.runningPathChange().ifPresent(change -> followAbandoned(call, change));
            outcome = connection.hasWritten() ? Outcome.MAYBE : Outcome.NOTHING;
        }
        // A read during a merge may have asked the other cluster.
        boolean tellsNothing = kind == Kind.READ && (outcome != Outcome.DONE || call.seen == null || hasEnded());
        end(call, tellsNothing ? Outcome.NOTHING : outcome);
        if (beginsAtEase && hasTimedOut() && isUnharmed(call)) {
            world.violation("a call does not end in a healthy cluster, except by its timeout: " + pair + " " + call
                    + pair.history());
        }
        end.complete(call);
        return call;
    }

    private void followAbandoned(Call call, CompletableFuture<?> change) {
        call.abandonedUntilNanos = Operation.NEVER;
        change.whenComplete((result, failure) -> {
            call.abandonedUntilNanos = connection.nanoTime();
            call.remarks += " (its node %s at %.4f)"
                    .formatted(failure == null ? "succeeds" : "fails", call.abandonedUntilNanos / 1e9);
        });
    }

    /** An earlier doubt is allowed, because the owners of a busy file may be unable to tell whether a write has happened. */
    private boolean hasTimedOut() {
        Duration timeout = pair.isWrapped(way) ? Tenant.LIMIT : PutOptions.DEFAULT_TIMEOUT;
        return connection.longestDoubt().compareTo(timeout.minus(timeout.dividedBy(20))) >= 0;
    }

    private boolean isUnharmed(Call call) {
        return pool.isHealthy()
                && pool.plan.isUnharmed(pair::needs, call.isListing || way == Way.PATH)
                && !pair.isDestroyed(pool.plan);
    }

    private Trouble drawTrouble() {
        return switch (world.random.nextInt(16)) {
            case 0, 1, 2 -> Trouble.REPEATS;
            case 3 -> Trouble.INTERRUPT;
            case 4 -> Trouble.DEATH;
            default -> Trouble.NONE;
        };
    }

    private void requireEnded(Call call) {
        if (call.outcome == Outcome.OPEN) {
            call.remarks += connection.story();
            world.violation("a call does not end in a healthy cluster: " + pair + " " + call + pair.history());
        }
    }

    private Outcome judge(Call call, IOException failure) {
        if (failure instanceof UnavailableException) {
            if (isUnharmed(call) && !Thread.currentThread().isInterrupted()) {
                world.violation("a call is unavailable in a healthy cluster: " + pair + " " + call + pair.history());
            }
            return Outcome.NOTHING;
        } else if (failure instanceof IndeterminateException) {
            return Outcome.MAYBE;
        }
        Optional<Outcome> outcome = outcomeOf(call, failure);
        if (outcome.isEmpty() && !isExplained(failure)) {
            world.violation("an undocumented outcome: " + pair + " " + call + pair.history());
        }
        return outcome.orElse(Outcome.MAYBE);
    }

    /** A file system also reads the keys beside its file. */
    private boolean isExplained(IOException failure) {
        Surroundings plan = pool.plan;
        boolean mayMeetDamage = plan.mayBeAway() || (way == Way.PATH && plan.isUnreadable(pair.bucket, "/"));
        return (failure instanceof CorruptFileException && mayMeetDamage)
                || (failure instanceof KeplerException && (pair.isDestroyed(plan) || hasEnded()));
    }

    /** Whether the cluster of the pair has agreed to join another one. */
    final boolean hasEnded() {
        return !pool.isHealthy() && !pool.plan.clusters().contains(pair.home);
    }

    private void end(Call call, Outcome outcome) {
        boolean wasInterrupted = connection.endCall();
        call.outcome = outcome;
        call.returnedNanos = connection.nanoTime();
        call.hasWritten = connection.hasWritten();

        call.isTroubled = connection.hasFailed();
        call.remarks += (wasInterrupted ? " (interrupted)" : "") + connection.story();
        pair.hasRivals |= (call.kind != Kind.READ || call.hasWritten) && hasEnded();
        call.isKept |= call.isStoreOfPath() && keepsVersions(call);
        world.count("pool " + call.kind + " " + outcome);
        world.trace(pair + " #" + call.number + " " + call.kind + " " + outcome);
        boolean worksOnDisk = way == Way.PATH
                && Stream.of(Kind.DELETE, Kind.MOVE, Kind.APPEND, Kind.PUT, Kind.CONDITIONAL_PUT, Kind.COPY, Kind.NOTES)
                        .anyMatch(call.kind::equals);
        boolean hasFailed = outcome != Outcome.DONE && call.isTroubled && !connection.isDead();
        if (wasInterrupted && worksOnDisk && pool.isHealthy() && hasFailed) {
            world.violation("an interrupt fails a call that works on a disk: " + call);
        }
        if (call.kind.isFast() && call.mayHaveChanged()) {
            awaitDelivery(call, Objects.requireNonNull(call.version));
        }
        if (outcome == Outcome.DONE && call.kind != Kind.READ) {
            pool.plan.acknowledged(call.through);
        }
    }

    private boolean keepsVersions(Call call) {
        return pair.bucket.equals(Pool.BUCKET)
                ? pool.plan.settings().versioning() == BucketSettings.Versioning.ON
                : pool.plan.mustKeepVersion(pair.bucket, call.through, call.calledNanos);
    }

    private void awaitDelivery(Call call, VersionId id) {
        if (pool.plan.isPending(call.through, id)) {
            Duration waited = Duration.ofNanos(connection.nanoTime() - call.returnedNanos);
            world.loop.after(Duration.ofMillis(2).plus(waited.dividedBy(4)), () -> awaitDelivery(call, id));
        } else {
            call.deliveredNanos = connection.nanoTime();
            pair.hasRivals |= hasEnded();
        }
    }
}
