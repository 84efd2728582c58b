package io.keplerfs.sim.pool;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.ids.SlotId;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the calls in a row that random meetings rarely make. {@link FileModel} judges them like all others. Its methods block. */
final class Sequences {
    /** The ledger of a file has so many entries for slots, and as many for other ids. */
    private static final int REMEMBERED_WRITES = 128;

    /** How far the clock of a client is ahead. */
    private static final List<Long> SKEWS_MILLIS = List.of(0L, 0L, 25_000L, -3_000L);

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

    /** The node of the latest caller, which tells the time for its ids. */
    private @Nullable WholeNode entrance;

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

    /** Sends some writes of one client again, after many other clients have pushed them out of the ledger, or one has written as often. */
    void repeatOldWrites() throws IOException {
        boolean hasSlots = !world.oneIn(3);
        Supplier<VersionId> ids = hasSlots ? ofOneSlot() : () -> withoutSlot(skewedMillis());
        List<Request> old = new ArrayList<>();
        for (int left = OLD_WRITES; left > 0; left--) {
            old.addAll(writeAndKeep(draw(WITH_ID), ids));
        }
        Supplier<VersionId> others =
                () -> hasSlots ? SlotId.first(world.random.nextLong()).at(nowMillis()) : withoutSlot(nowMillis());
        long written = writeMany(world.oneIn(4) ? Optional.empty() : Optional.of(others));
        sendAgain(old, written > REMEMBERED_WRITES ? "after more than 128 writes" : "after up to 128 writes");
    }

    /**
     * Sends the first writes of a file again, after puts under ids of nodes. An owner that has missed the former accepts such a put as the
     * first value of the file, which must not hide what the others have.
     */
    void repeatFirstWrites() throws IOException {
        Supplier<VersionId> ids = () -> SlotId.first(world.random.nextLong()).at(nowMillis());
        List<Request> old = new ArrayList<>(writeAndKeep(draw(WITH_ID), ids));
        if (pool.has(Kind.CONDITIONAL_PUT) && world.oneIn(3)) {
            BucketCaller creator = newCaller();
            List<Request> refused = creator.connection.keepWrites(ids);
            creator.create(0);
            old.addAll(refused);
        }
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (int left = world.random.nextInt(1, 5); left > 0; left--) {
            BucketCaller writer = newCaller();
            boolean deletes = !puts.isEmpty() && world.oneIn(2);
            puts.add(pool.startCaller(() -> {
                if (deletes) {
                    // It builds on the own promise of its node, which may have just accepted a first value.
                    world.threads.sleep(world.upTo(5));
                    writer.change(Kind.DELETE, 0);
                } else {
                    writer.putUnderIdOfNode(0);
                }
                return true;
            }));
        }
        world.threads.await(CompletableFuture.allOf(puts.toArray(CompletableFuture<?>[]::new)));
        if (world.oneIn(3)) {
            newCaller().change(Kind.DELETE, 0);
        }
        sendAgain(old, "on a new file");
    }

    private void sendAgain(List<Request> old, String when) throws UnavailableException {
        for (Request write : old) {
            if (!write.hasLedger) {
                world.threads.sleep(Connection.NEW_FOR);
            }
            boolean asRetry = world.oneIn(3);
            world.count((asRetry ? "retry " : "duplicate ") + when);
            world.threads.await(pool.proxy.send(write, asRetry));
            awaitFastWrites();
            newCaller().read(0);
            if (write.hasLedger) {
                pool.proxy.sendLater(write, Duration.ZERO);
            }
        }
    }

    /** The ids of a client whose clock jumps. */
    private Supplier<VersionId> ofOneSlot() {
        Iterator<SlotId> slot = Stream.iterate(
                        SlotId.first(world.random.nextLong()),
                        last -> last.next().orElseThrow())
                .iterator();
        return () -> slot.next().at(skewedMillis());
    }

    private VersionId withoutSlot(long millis) {
        long bits = world.random.nextLong() >>> 16;
        return world.oneIn(3) ? new VersionId(new UUID(1, bits)) : VersionId.notBefore(millis, bits);
    }

    private long skewedMillis() {
        return nowMillis() + (pool.plan.hasLedger(Objects.requireNonNull(entrance)) ? world.anyOf(SKEWS_MILLIS) : 0);
    }

    private long nowMillis() {
        return Objects.requireNonNull(entrance).clusterMillis();
    }

    /** At level 6, a fast write can happen again if it has never been current. */
    private List<Request> writeAndKeep(Kind kind, Supplier<VersionId> ids) throws IOException {
        BucketCaller caller = newCaller();
        List<Request> kept = caller.connection.keepWrites(ids);
        caller.change(kind, 0);
        Call write = pair.calls.get(pair.calls.size() - 1);
        boolean mayRepeat = !kind.isFast()
                || write.hasLedger
                || caller.read(0)
                        .map(Seen::version)
                        .filter(id -> id.equals(write.version))
                        .isPresent();
        return mayRepeat ? kept : List.of();
    }

    /**
     * Returns how many writes have succeeded. Several in a row go through one node, which then uses its cached promise.
     *
     * @param ids empty for embedded calls
     */
    private long writeMany(Optional<Supplier<VersionId>> ids) throws UnavailableException {
        int before = pair.calls.size();
        boolean appends = pool.has(Kind.APPEND) && !world.oneIn(3);
        BucketCaller caller = newCaller();
        for (int left = REMEMBERED_WRITES + world.random.nextInt(1, 16); left > 0 && goesOn(); left--) {
            pause(2 * REMEMBERED_WRITES);
            caller = caller.connection.isDead() || world.oneIn(16) ? newCaller() : caller;
            ids.ifPresent(caller.connection::keepWrites);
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
        Connection connection = pool.connect(pair.home, Duration.ZERO);
        entrance = connection.node;
        return new BucketCaller(pool, pair, Way.BUCKET, connection);
    }
}
