package io.keplerfs.sim.whole;

import io.keplerfs.backend.memory.DiskTables.Changes;
import io.keplerfs.backend.memory.DiskTables.ChunkTransaction;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a {@link Store} on a failing disk, from the start of a node to its crash.
 *
 * <p>Like the real store it runs transactions in the order of their calls, and several share one fsync. A chunk exists once its row
 * does, and every read checks its hash.
 */
public final class SimDisk implements Store {
    /** The current faults of the disk, which the {@code FaultInjector} changes. */
    public static final class DiskFaults {
        public long maxSyncNanos = 2_000_000;
        public boolean full;
        /** Whether no call ends until this is over. */
        public boolean hangs;
        /** Probability that a commit fails, which ends the store. */
        public double commitError;
        /** Probability that a read or write of a chunk fails. */
        public double ioError;
        /** Probability that a read returns bytes from another place. */
        public double misdirected;

        void stopFaults() {
            maxSyncNanos = 2_000_000;
            full = false;
            hangs = false;
            commitError = 0;
            ioError = 0;
            misdirected = 0;
        }
    }

    private record Commit(Changes changes, Runnable acknowledge, Runnable refuse) {}

    private final World world;
    private final SimProcess process;
    private final NodeId node;
    private final DiskContent diskContent;
    private final DiskFaults diskFaults;
    private final PlantedNodeBug bug;
    private final SplittableRandom random;
    private final List<Commit> waiting = new ArrayList<>();
    private final List<Commit> syncing = new ArrayList<>();
    private final Map<ChunkId, byte[]> writing = new TreeMap<>();
    private final Queue<Runnable> stuck = new ArrayDeque<>();
    private @Nullable String failed;
    private boolean crashed;
    private boolean starting = true;
    private long quarantinedChunks;

    SimDisk(World world, SimProcess process, NodeId node, DiskContent diskContent, DiskFaults diskFaults) {
        this.world = world;
        this.process = process;
        this.node = node;
        this.diskContent = diskContent;
        this.diskFaults = diskFaults;
        this.bug = world.bug;
        this.random = world.loop.fork();
    }

    /** Cuts the power. Any number of the transactions being synced may have reached the disk. */
    void crash() {
        crashed = true;
        int survived = syncing.isEmpty() ? 0 : random.nextInt(syncing.size() + 1);
        syncing.subList(0, survived).forEach(commit -> diskContent.tables.persist(commit.changes()));
        diskContent.cutPower();
        writing.forEach((id, bytes) -> {
            if (random.nextInt(3) == 0) {
                world.count("torn writes");
                diskContent.tear(id, bytes, random.nextInt(bytes.length + 1));
            }
        });
    }

    /** Ends the start of the node. Reads take time from now on. */
    void started() {
        starting = false;
    }

    @Override
    public NodeId nodeId() {
        return node;
    }

    /** Runs the task after this time, unless the node has crashed by then. */
    private void later(long nanos, Runnable task) {
        world.loop.after(
                nanos,
                () -> process.execute(() -> {
                    if (diskFaults.hangs || !stuck.isEmpty()) {
                        stuck.add(task);
                        if (stuck.size() == 1) {
                            awaitDisk();
                        }
                    } else if (!crashed) {
                        task.run();
                    }
                }));
    }

    private void awaitDisk() {
        world.loop.after(Duration.ofMillis(10), () -> {
            if (diskFaults.hangs) {
                awaitDisk();
                return;
            }
            process.execute(() -> {
                while (!stuck.isEmpty() && !crashed) {
                    stuck.remove().run();
                }
            });
        });
    }

    @Override
    public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
        return commit(transaction::apply);
    }

    @Override
    public CompletableFuture<Void> markFormatLevel(int level) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        later(random.nextLong(1 + diskFaults.maxSyncNanos), () -> {
            if (diskFaults.full && level != diskContent.formatLevel) {
                done.completeExceptionally(new IOException("no space left on device"));
            } else {
                diskContent.formatLevel = level;
                done.complete(null);
            }
        });
        return done;
    }

    private <T> CompletableFuture<T> commit(Function<ChunkTransaction, T> transaction) {
        CompletableFuture<T> done = new CompletableFuture<>();
        later(0, () -> apply(transaction, done));
        return done;
    }

    private <T> void apply(Function<ChunkTransaction, T> transaction, CompletableFuture<T> done) {
        if (failed != null) {
            done.completeExceptionally(new IOException(failed));
            return;
        }
        Changes changes = new Changes(process.time().millis());
        T result;
        try {
            result = diskContent.tables.change(withBug(transaction), changes);
        } catch (RuntimeException thrown) {
            done.completeExceptionally(thrown);
            return;
        }
        waiting.add(new Commit(
                changes,
                () -> done.complete(result),
                () -> done.completeExceptionally(new IOException("commit failed: input/output error"))));
        if (bug == PlantedNodeBug.COMMIT_ACKED_BEFORE_FSYNC) {
            done.complete(result);
        }
        sync();
    }

    private <T> Function<ChunkTransaction, T> withBug(Function<ChunkTransaction, T> transaction) {
        return bug == PlantedNodeBug.NONE ? transaction : tables -> transaction.apply(tables.with(BuggyTables.of(bug)));
    }

    private void sync() {
        if (!syncing.isEmpty() || waiting.isEmpty()) {
            return;
        }
        syncing.addAll(waiting);
        waiting.clear();
        world.loop.after(random.nextLong(20_000, diskFaults.maxSyncNanos + 20_001), () -> {
            if (!crashed) {
                synced();
            }
        });
    }

    private void synced() {
        List<Commit> committed = List.copyOf(syncing);
        syncing.clear();
        if (random.nextDouble() < diskFaults.commitError) {
            fail(committed);
            return;
        }
        committed.forEach(commit -> diskContent.tables.persist(commit.changes()));
        later(0, () -> committed.forEach(commit -> commit.acknowledge().run()));
        sync();
    }

    /** Fails the store. The transactions being synced may or may not be there after the restart. */
    private void fail(List<Commit> committed) {
        world.count("commit errors");
        failed = "the disk failed: input/output error at a commit";
        if (random.nextBoolean()) {
            committed.forEach(commit -> diskContent.tables.persist(commit.changes()));
        }
        List<Commit> lost = new ArrayList<>(committed);
        lost.addAll(waiting);
        waiting.clear();
        later(0, () -> lost.forEach(commit -> commit.refuse().run()));
    }

    @Override
    public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
        if (starting) {
            return CompletableFuture.completedFuture(diskContent.tables.read(query));
        }
        CompletableFuture<T> done = new CompletableFuture<>();
        later(random.nextLong(10_000, 100_000), () -> {
            if (failed != null) {
                done.completeExceptionally(new IOException(failed));
                return;
            }
            T result;
            try {
                result = diskContent.tables.read(query);
            } catch (RuntimeException thrown) {
                done.completeExceptionally(thrown);
                return;
            }
            if (!world.taskDelay.isZero() && areTasks(result) && random.nextBoolean()) {
                world.count("late tasks");
                later(random.nextLong(world.taskDelay.toNanos()), () -> done.complete(result));
            } else {
                done.complete(result);
            }
        });
        return done;
    }

    private static boolean areTasks(@Nullable Object result) {
        return result instanceof List<?> rows && !rows.isEmpty() && rows.get(0) instanceof QueueRow;
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        return writeChunk(id, bytes, true);
    }

    /** Trusts the id, as the store on disk does. */
    @Override
    public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
        return writeChunk(id, bytes, false);
    }

    private CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes, boolean verifyHash) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        writing.put(id, copy(bytes));
        later(random.nextLong(20_000, diskFaults.maxSyncNanos + 20_001), () -> {
            writing.remove(id);
            store(id, copy(bytes), verifyHash, done);
        });
        return done;
    }

    private static byte[] copy(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        return copy;
    }

    private void store(ChunkId id, byte[] bytes, boolean verifyHash, CompletableFuture<Void> done) {
        ChunkId hash = ChunkId.of(ByteBuffer.wrap(bytes));
        if (verifyHash && !hash.equals(id) && bug != PlantedNodeBug.READS_NOT_VERIFIED) {
            done.completeExceptionally(new IllegalArgumentException("chunk " + id + ": the bytes hash to another"));
        } else if (failed != null) {
            done.completeExceptionally(new IOException(failed));
        } else if (diskFaults.full) {
            world.count("writes on a full disk");
            done.completeExceptionally(new DiskFullException("disk full"));
        } else if (random.nextDouble() < diskFaults.ioError) {
            world.count("write errors");
            done.completeExceptionally(new IOException("input/output error while writing chunk " + id));
        } else if (isLive(id) && diskContent.files.containsKey(id)) {
            done.complete(null);
        } else if (bug == PlantedNodeBug.CHUNK_LOST_AFTER_ACK && random.nextInt(4) == 0) {
            done.complete(null);
        } else {
            diskContent.trueHashes.compute(id, (same, before) -> verifyHash || hash.equals(id) ? null : hash);
            boolean early = bug == PlantedNodeBug.CHUNK_ACKED_BEFORE_FSYNC;
            if (early) {
                done.complete(null);
            } else {
                // The file is durable now. It counts once its row is durable.
                diskContent.files.put(id, bytes);
            }
            this.<Boolean>commit(tables -> {
                        tables.putChunk(id, bytes);
                        return true;
                    })
                    .whenComplete((stored, failure) -> {
                        if (early && failure == null) {
                            diskContent.files.put(id, bytes);
                        }
                        if (failure == null) {
                            done.complete(null);
                        } else {
                            done.completeExceptionally(failure);
                        }
                    });
        }
    }

    @Override
    public CompletableFuture<ByteBuffer> readChunk(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) {
        CompletableFuture<ByteBuffer> done = new CompletableFuture<>();
        later(random.nextLong(20_000, 500_000), () -> {
            byte[] bytes = diskContent.files.get(id);
            if (failed != null || random.nextDouble() < diskFaults.ioError) {
                world.count("read errors");
                done.completeExceptionally(new UnreadableChunkException(id, new IOException("input/output error")));
            } else if (!isLive(id)) {
                done.completeExceptionally(new MissingChunkException(id, "not stored here"));
            } else if (bytes == null || isDamaged(id, bytes)) {
                quarantine(id, done);
            } else if (verifyHash && diskContent.trueHashes.containsKey(id)) {
                world.count("wrong hashes found");
                done.completeExceptionally(new WrongHashException(id));
            } else if (offset < 0 || offset > bytes.length - into.remaining()) {
                done.completeExceptionally(new IllegalArgumentException("chunk " + id + " has " + bytes.length
                        + " bytes, asked for " + into.remaining() + " from " + offset));
            } else {
                into.duplicate().put(bytes, offset, into.remaining());
                done.complete(into);
            }
        });
        return done;
    }

    @Override
    public CompletableFuture<Boolean> isWhole(ChunkId id) {
        return bug == PlantedNodeBug.PIN_ANSWERS_HAVE
                ? CompletableFuture.completedFuture(true)
                : Store.super.isWhole(id);
    }

    /** Whether the copy is damaged for good. The real store reads twice before it decides. */
    private boolean isDamaged(ChunkId id, byte[] bytes) {
        if (bug == PlantedNodeBug.READS_NOT_VERIFIED) {
            return false;
        }
        boolean misdirected = random.nextDouble() < diskFaults.misdirected && world.mayDamage.test(node, id);
        if (misdirected) {
            world.count("misdirected reads");
            // The quarantine comes a moment later. Until then, no other disk may count on this copy.
            diskContent.files.put(id, new byte[0]);
        }
        return misdirected || !ChunkId.of(ByteBuffer.wrap(bytes)).equals(diskContent.trueHashes.getOrDefault(id, id));
    }

    private boolean isLive(ChunkId id) {
        return diskContent
                .tables
                .read(snapshot -> snapshot.chunk(id))
                .filter(row -> row.state() == ChunkRow.State.LIVE)
                .isPresent();
    }

    private void quarantine(ChunkId id, CompletableFuture<ByteBuffer> done) {
        world.count("quarantined chunks");
        this.<Boolean>commit(tables -> {
                    tables.become(id, ChunkRow.State.QUARANTINE);
                    return true;
                })
                .whenComplete((moved, failure) -> {
                    quarantinedChunks++;
                    dropFiles(List.of(id));
                    done.completeExceptionally(new MissingChunkException(id, "its copy here was quarantined"));
                });
    }

    @Override
    public long quarantinedChunks() {
        return quarantinedChunks;
    }

    /** Removes these files, except those that are live again. */
    private void dropFiles(List<ChunkId> ids) {
        diskContent.tables.change(
                tables -> {
                    ids.stream()
                            .filter(id -> !tables.isIn(ChunkRow.State.LIVE, id))
                            .forEach(diskContent.files::remove);
                    return true;
                },
                new Changes(0));
    }

    @Override
    public CompletableFuture<Integer> collect(List<ChunkId> chunks) {
        return commit(tables -> {
            int collected = 0;
            for (ChunkId id : chunks) {
                boolean needed = !tables.pins(id).isEmpty();
                if (!needed && tables.isIn(ChunkRow.State.LIVE, id)) {
                    tables.become(id, ChunkRow.State.TRASH);
                    diskContent.collectedNanos.put(id, world.loop.nowNanos());
                    collected++;
                } else if (!needed && tables.isIn(ChunkRow.State.QUARANTINE, id)) {
                    tables.removeChunk(id);
                    collected++;
                }
            }
            return collected;
        });
    }

    @Override
    public CompletableFuture<Boolean> restore(ChunkId chunk) {
        return commit(tables -> {
            boolean there = tables.isIn(ChunkRow.State.TRASH, chunk) && diskContent.files.containsKey(chunk);
            if (there) {
                tables.become(chunk, ChunkRow.State.LIVE);
            }
            return there;
        });
    }

    @Override
    public CompletableFuture<Integer> purge(long trashedUntilMillis) {
        return this.commit(tables -> {
                    List<ChunkId> old = tables.trashed(trashedUntilMillis);
                    old.forEach(tables::removeChunk);
                    return old;
                })
                .thenApply(old -> {
                    dropFiles(old);
                    return old.size();
                });
    }

    /** Like the real store it adopts an undamaged file without a row, and removes a damaged one. */
    @Override
    public CompletableFuture<Integer> reconcile(int slice) {
        return commit(tables -> {
            int different = 0;
            for (Map.Entry<ChunkId, byte[]> file : List.copyOf(diskContent.files.entrySet())) {
                ChunkId id = file.getKey();
                if (id.bytes()[0] == (byte) slice && tables.chunk(id).isEmpty()) {
                    different++;
                    if (ChunkId.of(ByteBuffer.wrap(file.getValue())).equals(id)) {
                        tables.putChunk(id, file.getValue());
                    } else {
                        diskContent.files.remove(id);
                    }
                }
            }
            return different;
        });
    }

    @Override
    public Optional<Compression> compression() {
        return Optional.of(new Compression(diskContent.compressed.size(), 0, 0, 0, 0));
    }

    /** Every chunk is old enough, because a run has seconds where a real node has hours. */
    @Override
    public CompletableFuture<List<ChunkId>> chunksToCompress(long storedUntilMillis, int limit) {
        return read(tables -> diskContent.files.keySet().stream()
                .filter(id -> tables.isLive(id) && !diskContent.compressed.contains(id))
                .limit(limit)
                .toList());
    }

    /** Like the real store it reads the chunk, and so finds damage. */
    @Override
    public CompletableFuture<Integer> compress(ChunkId chunk) {
        int size = diskContent.files.getOrDefault(chunk, new byte[0]).length;
        return diskFaults.full
                ? CompletableFuture.failedFuture(new DiskFullException("disk full"))
                : readChunk(chunk, 0, ByteBuffer.allocate(size), true)
                        .thenApply(read -> diskContent.compressed.add(chunk) ? size : 0);
    }

    @Override
    public Usage usage() {
        return diskContent.tables.usage();
    }

    @Override
    public Optional<String> failed() {
        return Optional.ofNullable(failed);
    }

    @Override
    public void close() {
        crashed = true;
    }
}
