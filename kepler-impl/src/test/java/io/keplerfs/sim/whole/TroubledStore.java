package io.keplerfs.sim.whole;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.reflect.Reflection;
import io.keplerfs.base.async.Futures;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives the disk of a whole node a size, and registers whose values are damaged. Damage shows only when a row is read. */
public final class TroubledStore extends ForwardingStore {
    /** What one stored byte takes of the disk, so that a few tiny files fill it. */
    public static final long BYTE = 10_000;

    private final WholeNode node;
    private final Map<RegisterKey, RegisterRow> damaged = new TreeMap<>();
    private final Set<RegisterKey> noticed = new TreeSet<>();

    public long totalBytes = 100_000_000_000L;
    /** What another program has taken. */
    public long foreignBytes;
    /** Whether a scan of the registers fails, as with a damaged page of their table. */
    public boolean failsScans;
    /** Whether no copy of another node fits a damaged row. */
    public boolean isBeyondRepair;

    public TroubledStore(WholeNode node, Store disk) {
        super(disk);
        this.node = node;
    }

    /** Starts a stopped node. The store ends with this life of the node. */
    public static TroubledStore start(ClustersApart world, WholeNode node) {
        TroubledStore[] made = new TroubledStore[1];
        node.storeWrapper = disk -> made[0] = new TroubledStore(node, disk);
        node.start();
        world.until(node::isServing);
        return made[0];
    }

    /** The same disk after a restart of its node. */
    public TroubledStore reopen(Store disk) {
        TroubledStore next = new TroubledStore(node, disk);
        next.totalBytes = totalBytes;
        next.damaged.putAll(damaged);
        return next;
    }

    /** Damages the value of a file. */
    public void damage(String key) {
        RegisterRow row = rows().stream()
                .filter(stored -> stored.key().key().equals(key))
                .findFirst()
                .orElseThrow();
        damaged.put(row.key(), row);
    }

    public boolean isDamaged() {
        return !damaged.isEmpty();
    }

    public boolean isDamaged(RegisterKey key) {
        return damaged.containsKey(key);
    }

    /** Lets another program take all but so many bytes. */
    public void fillUpTo(long freeBytes) {
        foreignBytes += usage().freeBytes() - freeBytes;
    }

    private List<RegisterRow> rows() {
        return node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE));
    }

    @Override
    public Usage usage() {
        long chunks = BYTE
                * node.diskContent.files.values().stream()
                        .mapToLong(bytes -> bytes.length)
                        .sum();
        long registers = BYTE * node.diskContent.tables.valueBytes();
        long free = Math.max(0, totalBytes - foreignBytes - chunks - registers);
        return new Usage(node.diskContent.files.size(), chunks, free, totalBytes, registers, 0);
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        return usage().hasRoomForCopy(BYTE * bytes.remaining())
                ? super.writeChunk(id, bytes)
                : CompletableFuture.failedFuture(new DiskFullException("disk full"));
    }

    @Override
    public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
        return usage().hasRoomForCopy(BYTE * bytes.remaining())
                ? super.writeHashedChunk(id, bytes)
                : CompletableFuture.failedFuture(new DiskFullException("disk full"));
    }

    @Override
    public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
        return asOnDisk(super.write(tables -> transaction.apply(checking(Transaction.class, tables))));
    }

    @Override
    public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
        return asOnDisk(super.read(tables -> query.apply(checking(Snapshot.class, tables))));
    }

    /** The store on disk reports damage as an IOException. */
    private static <T> CompletableFuture<T> asOnDisk(CompletableFuture<T> call) {
        return call.exceptionallyCompose(Futures.translate(UncheckedIOException.class, UncheckedIOException::getCause));
    }

    @Override
    public <T> CompletableFuture<T> readRegister(RegisterKey key, boolean withValue, Function<Snapshot, T> query) {
        return read(query);
    }

    @Override
    public <T> CompletableFuture<T> readSummary(RegisterKey key, Function<Snapshot, T> query) {
        return read(query);
    }

    private <T> T checking(Class<T> type, T tables) {
        if (damaged.isEmpty() && !failsScans) {
            return tables;
        }
        return Reflection.newProxy(type, (proxy, method, arguments) -> {
            if (failsScans && Set.of("registersAfter", "outlinesAfter").contains(method.getName())) {
                throw new UncheckedIOException(new IOException("meta.db cannot be read"));
            }
            try {
                Object found = method.invoke(tables, arguments);
                check(found);
                return found;
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        });
    }

    private void check(@Nullable Object found) {
        if (found instanceof List<?> all) {
            all.forEach(this::check);
        } else if (found instanceof RegisterOutline outline) {
            // The store on disk does not notice damage in the part of a value that it leaves out.
            if (outline.valueBytes() - outline.cut().value().length < 8 << 10) {
                check(outline.cut());
            }
        } else if (found instanceof RegisterRow row && damaged.containsKey(row.key())) {
            noticed.add(row.key());
            throw new UncheckedIOException(new IOException("the row of " + row.key() + " does not match its checksum"));
        }
    }

    @Override
    public boolean awaitsRepair() {
        return !noticed.isEmpty();
    }

    @Override
    public CompletableFuture<List<RegisterRow>> damagedRegisters() {
        return completedFuture(damaged.values().stream()
                .filter(row -> noticed.contains(row.key()))
                .map(row -> new RegisterRow(row.key(), row.promised(), Ballot.ZERO, new byte[0], new byte[0]))
                .toList());
    }

    @Override
    public CompletableFuture<Boolean> replaceDamaged(RegisterRow row) {
        if (isBeyondRepair || !damaged.containsKey(row.key())) {
            return completedFuture(false);
        }
        return super.write(tables -> {
                    tables.putRegister(row);
                    return true;
                })
                .thenApply(replaced -> {
                    noticed.remove(row.key());
                    return damaged.remove(row.key()) != null;
                });
    }

    @Override
    public CompletableFuture<Boolean> restoreDamaged(RegisterKey key, Ballot accepted, byte[] value) {
        RegisterRow was = damaged.get(key);
        boolean fits = !isBeyondRepair && was != null && Arrays.equals(was.value(), value);
        if (fits) {
            damaged.remove(key);
            noticed.remove(key);
        }
        return completedFuture(fits);
    }
}
