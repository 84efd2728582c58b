package io.keplerfs.sim;

import com.google.common.reflect.Reflection;
import io.keplerfs.backend.memory.DiskTables;
import io.keplerfs.backend.memory.DiskTables.Changes;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.lang.reflect.InvocationHandler;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Stores the registers and settings of one simulated node. Transactions are applied in the order of their calls and
 * become durable together, one virtual fsync after the other. A crash loses what was not durable. Reads see only
 * durable data.
 */
public final class SimStore implements Store {
    /** Bugs of a disk that tests plant to prove that the simulation finds them. */
    public enum DiskBug {
        /** Reports a commit as durable at once. */
        ACK_BEFORE_DURABLE,
        /** Keeps a promise without an accept only in memory. */
        PROMISE_NOT_SYNCED,
        /** Does not keep a promise without an accept at all. */
        PROMISE_DROPPED,
        /** Does not keep the writes that an owner remembers. */
        MEMORY_DROPPED,
        /** Loses in a crash the promise that came with an accept. */
        CARRY_NOT_SYNCED
    }

    /** The value of a damaged row. No other row has this very array. */
    private static final byte[] DAMAGED = {-1};

    private record Commit(Changes changes, Runnable acknowledge, Runnable fail) {}

    private final SimLoop world;
    private final NodeId node;
    private final long maxSyncNanos;
    private final Set<DiskBug> bugs;
    private final Consumer<RegisterRow> observer;
    private final SplittableRandom random;
    private final DiskTables disk;
    private final List<Commit> waiting = new ArrayList<>();
    private final List<Commit> syncing = new ArrayList<>();
    private boolean crashed;
    private boolean starting;
    private long stallNanos;
    private long readDelayNanos;
    private boolean breaks;
    private boolean broken;
    private boolean wasDamaged;

    /** @param observer sees every register row that is put, to check invariants */
    public SimStore(SimLoop world, NodeId node, long maxSyncNanos, Set<DiskBug> bugs, Consumer<RegisterRow> observer) {
        this(world, node, maxSyncNanos, bugs, observer, new DiskTables());
    }

    private SimStore(
            SimLoop world,
            NodeId node,
            long maxSyncNanos,
            Set<DiskBug> bugs,
            Consumer<RegisterRow> observer,
            DiskTables disk) {
        this.world = world;
        this.node = node;
        this.maxSyncNanos = maxSyncNanos;
        this.bugs = bugs;
        this.observer = observer;
        this.random = world.fork();
        this.disk = disk;
    }

    /**
     * Simulates a power cut. A random first part of the running commit is durable. Returns the store for the next
     * start.
     */
    public SimStore crash() {
        crashed = true;
        int survived = syncing.isEmpty() ? 0 : random.nextInt(syncing.size() + 1);
        syncing.subList(0, survived).forEach(commit -> disk.persist(commit.changes()));
        SimStore next = new SimStore(world, node, maxSyncNanos, bugs, observer, disk.afterPowerCut());
        next.wasDamaged = wasDamaged;
        return next;
    }

    /** Makes the next fsync take this much longer. */
    void stall(Duration time) {
        stallNanos = time.toNanos();
    }

    /** Makes each read take this much longer. */
    void delayReads(Duration time) {
        readDelayNanos = time.toNanos();
    }

    /** Makes the next commit fail, and all writes after it. A random part of the commit reaches the disk. */
    void failNextCommit() {
        breaks = true;
    }

    boolean breaks() {
        return breaks;
    }

    boolean isBroken() {
        return broken;
    }

    private void breakDown() {
        broken = true;
        List<Commit> lost = new ArrayList<>(syncing);
        lost.addAll(waiting);
        int survived = random.nextInt(syncing.size() + 1);
        syncing.subList(0, survived).forEach(commit -> disk.persist(commit.changes()));
        syncing.clear();
        waiting.clear();
        lost.forEach(commit -> commit.fail().run());
    }

    private static IllegalStateException inputOutputError() {
        return new IllegalStateException("input/output error");
    }

    @Override
    public NodeId nodeId() {
        return node;
    }

    @Override
    public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
        return commit(tables -> transaction.apply(checking(Transaction.class, tables)));
    }

    /** The transaction can read damaged rows. */
    private <T> CompletableFuture<T> commit(Function<Transaction, T> transaction) {
        CompletableFuture<T> done = new CompletableFuture<>();
        world.after(0, () -> {
            if (!crashed) {
                apply(transaction, done);
            }
        });
        return done;
    }

    private <T> void apply(Function<Transaction, T> transaction, CompletableFuture<T> done) {
        if (broken) {
            done.completeExceptionally(inputOutputError());
            return;
        }
        Changes changes = new Changes(0);
        RowsOfTransaction rows = new RowsOfTransaction();
        T result;
        try {
            result = disk.change(tables -> transaction.apply(tables.with(rows)), changes);
        } catch (RuntimeException thrown) {
            done.completeExceptionally(thrown);
            return;
        }
        rows.put.forEach(observer);
        waiting.add(
                new Commit(changes, () -> done.complete(result), () -> done.completeExceptionally(inputOutputError())));
        if (bugs.contains(DiskBug.ACK_BEFORE_DURABLE)) {
            done.complete(result);
        }
        sync();
    }

    private void sync() {
        if (!syncing.isEmpty() || waiting.isEmpty()) {
            return;
        }
        syncing.addAll(waiting);
        waiting.clear();
        long nanos = random.nextLong(10_000, maxSyncNanos + 10_001) + stallNanos;
        stallNanos = 0;
        world.after(nanos, () -> {
            if (crashed) {
                return;
            } else if (breaks) {
                breakDown();
                return;
            }
            List<Commit> committed = List.copyOf(syncing);
            syncing.clear();
            committed.forEach(commit -> disk.persist(commit.changes()));
            committed.forEach(commit -> commit.acknowledge().run());
            sync();
        });
    }

    /** Collects the rows that one transaction puts, and applies the planted bugs to them. */
    private final class RowsOfTransaction implements DiskTables.Slip {
        final List<RegisterRow> put = new ArrayList<>();

        @Override
        public RegisterRow written(RegisterRow before, RegisterRow row) {
            put.add(row);
            if (bugs.contains(DiskBug.PROMISE_DROPPED) && isPromiseAlone(before, row)) {
                return before;
            }
            return bugs.contains(DiskBug.MEMORY_DROPPED)
                    ? new RegisterRow(row.key(), row.promised(), row.accepted(), row.value(), new byte[0])
                    : row;
        }

        @Override
        public RegisterRow synced(RegisterRow before, RegisterRow row) {
            if (isPromiseAlone(before, row)) {
                return bugs.contains(DiskBug.PROMISE_NOT_SYNCED) ? before : row;
            }
            return bugs.contains(DiskBug.CARRY_NOT_SYNCED)
                    ? new RegisterRow(row.key(), row.accepted(), row.accepted(), row.value(), row.memory())
                    : row;
        }
    }

    private static boolean isPromiseAlone(RegisterRow before, RegisterRow row) {
        return before.accepted().equals(row.accepted());
    }

    @Override
    public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
        CompletableFuture<T> done = new CompletableFuture<>();
        if (starting) {
            done.complete(disk.read(tables -> query.apply(checking(Snapshot.class, tables))));
            return done;
        }
        world.after(random.nextLong(10_000, 100_000) + readDelayNanos, () -> {
            if (crashed) {
                return;
            }
            T result;
            try {
                result = disk.read(tables -> query.apply(checking(Snapshot.class, tables)));
            } catch (RuntimeException thrown) {
                done.completeExceptionally(thrown);
                return;
            }
            done.complete(result);
        });
        return done;
    }

    /** Damages the row of a register. */
    void damage(RegisterKey key) {
        wasDamaged = true;
        disk.damage(key, row -> new RegisterRow(key, row.promised(), row.accepted(), DAMAGED, row.memory()));
    }

    @SuppressWarnings("ArrayEquality") // the mark is this one array
    private static boolean isDamaged(RegisterRow row) {
        return row.value() == DAMAGED;
    }

    /** Returns a view of the tables in which the read of a damaged register fails. */
    private <T> T checking(Class<T> type, T tables) {
        if (!wasDamaged) {
            return tables;
        }
        return Reflection.newProxy(type, (view, method, arguments) -> {
            Object found = method.isDefault()
                    ? InvocationHandler.invokeDefault(view, method, arguments)
                    : method.invoke(tables, arguments);
            if (found instanceof RegisterRow row && isDamaged(row)) {
                throw new IllegalStateException("the row of " + row.key() + " is damaged");
            }
            return found;
        });
    }

    @Override
    public CompletableFuture<List<RegisterRow>> damagedRegisters() {
        List<RegisterRow> rows = disk.change(tables -> tables.registersAfter(null, Integer.MAX_VALUE), new Changes(0));
        return CompletableFuture.completedFuture(rows.stream()
                .filter(SimStore::isDamaged)
                .map(SimStore::replacement)
                .toList());
    }

    private static RegisterRow replacement(RegisterRow damaged) {
        long highest = Math.max(damaged.promised().time(), damaged.accepted().time());
        Ballot above = new Ballot(highest + 1, Ballot.ZERO.node());
        return new RegisterRow(damaged.key(), above, Ballot.ZERO, new byte[0], new byte[0]);
    }

    /** The ballot stands for the checksum. In every other row more than the value is damaged, so no copy fits. */
    @Override
    public CompletableFuture<Boolean> restoreDamaged(RegisterKey key, Ballot accepted, byte[] value) {
        return commit(tables -> {
            RegisterRow row = tables.register(key);
            boolean fits = isDamaged(row)
                    && row.accepted().equals(accepted)
                    && HybridClock.upperBoundMillis(accepted.time()) % 2 == 0;
            if (fits) {
                tables.putRegister(new RegisterRow(key, row.promised(), accepted, value, row.memory()));
            }
            return fits;
        });
    }

    @Override
    public CompletableFuture<Boolean> replaceDamaged(RegisterRow row) {
        return commit(tables -> {
            boolean damaged = isDamaged(tables.register(row.key()));
            if (damaged) {
                tables.putRegister(row);
            }
            return damaged;
        });
    }

    /** Reads in here take no time, because a node waits for them when it starts. */
    void whileStarting(Runnable load) {
        starting = true;
        load.run();
        starting = false;
    }

    /** Returns the durable row. */
    public RegisterRow onDisk(RegisterKey key) {
        return disk.read(tables -> tables.register(key));
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        throw new UnsupportedOperationException("no chunks here");
    }

    @Override
    public CompletableFuture<ByteBuffer> readChunk(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) {
        throw new UnsupportedOperationException("no chunks here");
    }

    @Override
    public CompletableFuture<Integer> collect(List<ChunkId> chunks) {
        throw new UnsupportedOperationException("no chunks here");
    }

    @Override
    public CompletableFuture<Boolean> restore(ChunkId chunk) {
        throw new UnsupportedOperationException("no chunks here");
    }

    @Override
    public CompletableFuture<Integer> purge(long trashedUntilMillis) {
        throw new UnsupportedOperationException("no chunks here");
    }

    @Override
    public CompletableFuture<Integer> reconcile(int slice) {
        throw new UnsupportedOperationException("no chunks here");
    }

    @Override
    public Usage usage() {
        return new Usage(0, 0, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    @Override
    public Optional<String> failed() {
        return Optional.empty();
    }

    @Override
    public void close() {
        crashed = true;
    }
}
