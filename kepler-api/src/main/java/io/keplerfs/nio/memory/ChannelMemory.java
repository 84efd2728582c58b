package io.keplerfs.nio.memory;

import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Spool;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The memory budget that all channels of a process share. Thread-safe.
 *
 * <p>A channel that needs memory beyond the budget first drops cached blocks, and then moves blocks to an encrypted temporary file. It takes them from the channel that
 * has waited longest since it last needed memory, so idle channels cost the others nothing. What a channel holds is given back when it is
 * closed, or some time after it was garbage collected.
 */
public final class ChannelMemory {
    /** The budget is an eighth of the heap, as that of a node for its uploads. */
    static final int HEAP_PER_BUDGET_BYTE = 8;

    /** More than one part, so that a single writer never needs a disk. */
    static final int LEAST_BUDGET_BYTES = 10 << 20;

    /** Without a temporary file, for example in a container that is read-only, channels may fill half of the heap. */
    static final int HEAP_PER_BYTE_WITHOUT_DISK = 2;

    /** A channel without its blocks takes about a quarter of this. */
    static final int HEAP_PER_CHANNEL = 8 << 10;

    /** The rest of the budget stays with the blocks that cannot be fetched again. */
    static final int BUDGET_PER_CACHED_BYTE = 2;

    /** Each spool serves one thread at a time. */
    private static final int SPOOLS = 4;

    /** That of this process. */
    public static final ChannelMemory PROCESS =
            new ChannelMemory(Runtime.getRuntime().maxMemory(), null);

    private final long budgetBytes;
    private final long mostBytes;
    private final long mostChannels;
    private final List<Spool> spools;
    private final BlockCache cache;

    /** A permit for each block that may be lent. The other half of the budget stays with the channels that write meanwhile. */
    private final Semaphore loans;

    private final int mostLentBlocks;
    private final ReferenceQueue<Object> forgotten = new ReferenceQueue<>();

    /** A reference is queued only while something refers to it. */
    private final Set<Holding<?>> holdings = new HashSet<>();

    /** Those that have blocks in memory, in the order in which they last needed more. */
    private final Set<Account> spillable = new LinkedHashSet<>();

    private long usedBytes;
    private long channels;
    private int nextSpool;

    /** Something that is given back to the budget. A second close does nothing. */
    public interface Share extends AutoCloseable {
        @Override
        void close();
    }

    /** @param directory of the temporary files. Null for that of the JVM */
    public ChannelMemory(long heapBytes, @Nullable Path directory) {
        this.budgetBytes = Math.max(LEAST_BUDGET_BYTES, heapBytes / HEAP_PER_BUDGET_BYTE);
        this.mostBytes = Math.max(budgetBytes, heapBytes / HEAP_PER_BYTE_WITHOUT_DISK);
        this.mostChannels = heapBytes / HEAP_PER_CHANNEL;
        this.spools = Stream.generate(() -> new Spool(directory)).limit(SPOOLS).toList();
        this.mostLentBlocks = (int) Math.min(Integer.MAX_VALUE, budgetBytes / 2 / LocalBlocks.BLOCK_BYTES);
        this.loans = new Semaphore(mostLentBlocks, true);
        this.cache = new BlockCache(this, budgetBytes / BUDGET_PER_CACHED_BYTE);
    }

    public BlockCache cache() {
        return cache;
    }

    /** The bytes that count against the budget now. */
    public long usedBytes() {
        releaseForgotten();
        synchronized (this) {
            return usedBytes;
        }
    }

    /** Whether so many further bytes fit, without moving any to a temporary file. */
    public boolean hasRoomFor(long bytes) {
        return fits(bytes - cache.cachedBytes());
    }

    private boolean fits(long bytes) {
        return usedBytes() + bytes <= budgetBytes;
    }

    /** Refuses to open this file if the process has too many channels. */
    public void requireRoomForChannel(Object file) throws FileSystemException {
        if (isFullOfChannels()) {
            System.gc(); // Channels that nobody has closed count until they are collected.
            forgetCollected();
            if (isFullOfChannels()) {
                throw new FileSystemException(
                        file.toString(),
                        null,
                        "this process has reached its limit of " + mostChannels + " open channels, one for each "
                                + (HEAP_PER_CHANNEL >> 10) + " KiB of heap. Close some, or raise -Xmx");
            }
        }
    }

    private boolean isFullOfChannels() {
        releaseForgotten();
        synchronized (this) {
            return channels >= mostChannels;
        }
    }

    /** Counts a channel as open. */
    public synchronized Share count(Object channel) {
        channels++;
        return new Holding<>(channel) {
            @Override
            void giveBack() {
                synchronized (ChannelMemory.this) {
                    channels--;
                }
            }
        };
    }

    /**
     * Makes room for an array that the caller holds during one call to the cluster. An array above one block waits until earlier ones
     * leave room for it, so the caller must not hold a second loan.
     */
    public Share borrow(int bytes) throws IOException {
        int permits = bytes <= LocalBlocks.BLOCK_BYTES ? 0 : Math.min(mostLentBlocks, bytes / LocalBlocks.BLOCK_BYTES);
        try {
            if (permits > 0) {
                Interrupts.await(() -> {
                    loans.acquire(permits);
                    return true;
                });
            }
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the calling thread was interrupted while it waited for memory");
        }
        try {
            makeRoom(null, bytes);
        } catch (IOException | RuntimeException | Error failure) {
            loans.release(permits);
            throw failure;
        }
        charge(bytes);
        return new Holding<Object>(this) {
            @Override
            void giveBack() {
                charge(-bytes);
                loans.release(permits);
            }
        };
    }

    /**
     * Moves blocks to a temporary file until so many further bytes fit. The caller must not hold the monitor of any {@link LocalBlocks}.
     *
     * @param needy gives up its own blocks first, if it has as many in memory as it may
     */
    void makeRoom(@Nullable LocalBlocks needy, int bytes) throws IOException {
        IOException noFile = null;
        try {
            while (needy != null && needy.isFull()) {
                needy.spillOldest();
            }
            while (!fits(bytes) && (cache.dropOldest() || spillSomething())) {
                // Each round has dropped or moved one block.
            }
        } catch (IOException failure) {
            noFile = failure;
        }
        if (usedBytes() + bytes > mostBytes) {
            throw new IOException(
                    "the channels of this process have reached their limit of " + (mostBytes >> 20)
                            + " MiB, half of the heap"
                            + (noFile == null ? "" : ", because they cannot write a temporary file (" + noFile + ")")
                            + ". Close some, give java.io.tmpdir a directory with free space, or raise -Xmx",
                    noFile);
        }
    }

    /** As {@link #makeRoom}, but idle channels give way before cached blocks. Returns false if the budget stays too full. */
    boolean tryMakeRoomToCache(int bytes) {
        try {
            while (!fits(bytes) && spillSomething()) {
                // Each round has moved one block.
            }
        } catch (IOException noFile) {
            // The cache then has only the room that it has now.
        }
        while (!fits(bytes) && cache.dropOldest()) {
            // Each round has dropped one block.
        }
        return fits(bytes);
    }

    private boolean spillSomething() throws IOException {
        Account idlest;
        synchronized (this) {
            if (spillable.isEmpty()) {
                return false;
            }
            idlest = spillable.iterator().next();
        }
        LocalBlocks blocks = idlest.get();
        if (blocks == null) {
            idlest.close();
        } else {
            blocks.spillOldest();
        }
        return true;
    }

    /** Counts bytes that cannot be moved to a temporary file. Negative to give them back. */
    synchronized void charge(long bytes) {
        usedBytes += bytes;
    }

    synchronized Account accountOf(LocalBlocks blocks) {
        nextSpool = (nextSpool + 1) % SPOOLS;
        return new Account(blocks, new SpooledBlocks(spools.get(nextSpool), this));
    }

    private void releaseForgotten() {
        for (Reference<?> next = forgotten.poll(); next != null; next = forgotten.poll()) {
            ((Share) next).close();
        }
    }

    /** The JVM queues references only some time after it has cleared them. */
    private void forgetCollected() {
        List<Holding<?>> collected;
        synchronized (this) {
            collected =
                    holdings.stream().filter(holding -> holding.refersTo(null)).toList();
        }
        collected.forEach(Holding::close);
    }

    /** A share that also ends when its owner has been garbage collected. */
    abstract class Holding<T> extends WeakReference<T> implements Share {
        Holding(T owner) {
            super(owner, forgotten);
            synchronized (ChannelMemory.this) {
                holdings.add(this);
            }
        }

        abstract void giveBack();

        @Override
        public final void close() {
            boolean isFirst;
            synchronized (ChannelMemory.this) {
                isFirst = holdings.remove(this);
            }
            if (isFirst) {
                giveBack();
            }
        }
    }

    /** What one {@link LocalBlocks} has in memory and in a spool. */
    final class Account extends Holding<LocalBlocks> {
        final SpooledBlocks spooled;
        private long bytes;

        private Account(LocalBlocks owner, SpooledBlocks spooled) {
            super(owner);
            this.spooled = spooled;
        }

        /** Counts blocks in memory. Negative to give them back. */
        void add(long more) {
            synchronized (ChannelMemory.this) {
                usedBytes += more;
                bytes += more;
                if (more > 0 || bytes == 0) {
                    spillable.remove(this);
                }
                if (bytes > 0) {
                    spillable.add(this);
                }
            }
        }

        @Override
        void giveBack() {
            synchronized (ChannelMemory.this) {
                add(-bytes);
            }
            spooled.remove(0, Long.MAX_VALUE);
        }
    }
}
