package io.keplerfs.sim.pool;

import io.keplerfs.UnavailableException;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.pool.Connection.Repeatable;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Makes the calls in a row that random meetings rarely make. {@link FileModel} judges them like all others. Its methods block. */
final class Sequences {
    /** The owners of a file keep so many of its writes on disk. */
    private static final int REMEMBERED_WRITES = 64;

    private static final int FAST_WRITES = 8;
    private static final int OLD_WRITES = 4;

    /** Among faults, a sequence takes about half of this time, so that it meets some of them. */
    private static final long SPREAD_MILLIS = 40_000;

    /** The result of these depends on the current version. */
    private static final List<Kind> DEPENDENT = List.of(
            Kind.APPEND,
            Kind.CONDITIONAL_APPEND,
            Kind.CONDITIONAL_PUT,
            Kind.PATCH,
            Kind.TRUNCATE,
            Kind.MOVE,
            Kind.NOTES);

    private static final List<Kind> WITH_ID =
            List.of(Kind.PUT, Kind.FAST_PUT, Kind.CONDITIONAL_PUT, Kind.APPEND, Kind.DELETE, Kind.JOIN);

    private final Pool pool;
    private final World world;
    private final FilePair pair;

    Sequences(Pool pool, FilePair pair) {
        this.pool = pool;
        this.world = pool.world;
        this.pair = pair;
    }

    /** Follows each fast write at once with a change that depends on it, mostly through the same node. */
    void overtakeFastWrites() throws IOException {
        for (int left = FAST_WRITES; left > 0 && goesOn(); left--) {
            pause(FAST_WRITES);
            BucketCaller writer = newCaller();
            writer.readPresent(0);
            writer.change(world.oneIn(4) ? Kind.FAST_DELETE : Kind.FAST_PUT, 0);
            Kind kind = draw(DEPENDENT);
            Way way = world.anyOf(
                    Stream.of(Way.values()).filter(any -> any.offers(kind)).toList());
            Caller.of(pool, pair, way, (world.oneIn(4) ? newCaller() : writer).connection)
                    .change(kind, 0);
            awaitFastWrites();
            newCaller().read(0);
        }
    }

    /**
     * Sends some writes again after the owners have dropped them from their rows. Among faults they are retries, because an owner
     * recognizes so late a duplicate only until it restarts.
     */
    void repeatOldWrites() throws IOException {
        List<Repeatable> old = new ArrayList<>();
        for (int left = OLD_WRITES; left > 0; left--) {
            old.addAll(writeAndKeep(draw(WITH_ID)));
        }
        String age = writeMany() > REMEMBERED_WRITES ? "after more than 64 writes" : "after up to 64 writes";
        for (Repeatable write : old) {
            boolean asRetry = !pool.isHealthy() || world.oneIn(3);
            world.count((asRetry ? "retry " : "duplicate ") + age);
            write.sendAgain(asRetry);
            awaitFastWrites();
            newCaller().read(0);
        }
    }

    /** L30 lets a fast write happen again if it has never been current, or if its id has no time. Those of the pool have one. */
    private List<Repeatable> writeAndKeep(Kind kind) throws IOException {
        BucketCaller caller = newCaller();
        List<Repeatable> kept = caller.connection.keepWrites();
        caller.change(kind, 0);
        VersionId written = pair.calls.get(pair.calls.size() - 1).version;
        Optional<VersionId> current = caller.read(0).map(Seen::version);
        return !kind.isFast() || current.filter(id -> id.equals(written)).isPresent() ? kept : List.of();
    }

    /** Returns how many writes have succeeded. Several in a row go through one node, which then uses its cached promise. */
    private long writeMany() throws UnavailableException {
        int before = pair.calls.size();
        boolean appends = pool.has(Kind.APPEND) && !world.oneIn(3);
        BucketCaller caller = newCaller();
        for (int left = REMEMBERED_WRITES + world.random.nextInt(1, 24); left > 0 && goesOn(); left--) {
            pause(REMEMBERED_WRITES);
            caller = caller.connection.isDead() || world.oneIn(16) ? newCaller() : caller;
            if (appends) {
                caller.appendLine(0);
            } else {
                caller.putLine(0);
            }
        }
        return pair.calls(call -> call.number > before && call.outcome == Call.Outcome.DONE)
                .count();
    }

    /** Until its delivery, the model cannot demand that a fast write has taken effect. */
    private void awaitFastWrites() {
        do {
            world.threads.sleep(Duration.ofMillis(100));
        } while (goesOn() && pair.calls(call -> call.kind.isFast()).anyMatch(this::isPending));
    }

    private boolean isPending(Call write) {
        return pool.plan.nodesOf(pair.home).stream()
                .anyMatch(node -> pool.plan.isPending(node, Objects.requireNonNull(write.version)));
    }

    private boolean goesOn() {
        return !pair.isFull() && (pool.isHealthy() || !pool.plan.isOver());
    }

    private void pause(int steps) {
        if (!pool.isHealthy()) {
            world.threads.sleep(world.upTo(SPREAD_MILLIS / steps));
        }
    }

    private Kind draw(List<Kind> kinds) {
        return world.anyOf(kinds.stream().filter(pool::has).toList());
    }

    private BucketCaller newCaller() throws UnavailableException {
        return new BucketCaller(pool, pair, Way.BUCKET, pool.connect(pair.home, Duration.ZERO));
    }
}
