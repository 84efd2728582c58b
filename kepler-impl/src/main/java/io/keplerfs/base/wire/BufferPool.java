package io.keplerfs.base.wire;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lends large buffers off the heap, which sockets and disks use without a copy. Thread-safe.
 *
 * <p>The pool never waits. Its callers have budgets of their own. Beyond its limit, and for a few bytes, it allocates on the heap.
 *
 * <p>Only the garbage collector frees memory. So it is always safe to drop a buffer without a release: nobody else gets it, and
 * it counts for the limit until it is collected.
 */
public final class BufferPool {
    /** Buffers off the heap begin at a multiple of this, as direct I/O demands. */
    public static final int ALIGNMENT = 4096;

    /** Smaller buffers are cheaper to allocate than to keep. */
    public static final int MIN_POOLED_BYTES = 128 << 10;

    /** The JVM limits the memory off the heap for the whole process. Half of it stays for Netty and the application. */
    public static final BufferPool SHARED = new BufferPool(maxDirectBytes() / 2);

    private static final int MEBIBYTE = 1 << 20;
    private static final Logger log = LoggerFactory.getLogger(BufferPool.class);

    @GuardedBy("this")
    private long limitBytes;

    @GuardedBy("this")
    private final List<Block> blocks = new ArrayList<>();

    /** Keeps the garbage collector away from blocks that wait for their next use. */
    @GuardedBy("this")
    private final Map<Block, ByteBuffer> kept = new HashMap<>();

    /** Refers to the buffer that owns the memory. Every slice keeps that buffer alive. */
    private static final class Block extends WeakReference<ByteBuffer> {
        private final int sizeBytes;
        private boolean lent;

        Block(ByteBuffer memory, int sizeBytes) {
            super(memory);
            this.sizeBytes = sizeBytes;
        }
    }

    /** @param limitBytes most memory off the heap */
    public BufferPool(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    private static long maxDirectBytes() {
        try {
            HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            long chosen = jvm == null
                    ? 0
                    : Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
            return chosen > 0 ? chosen : Runtime.getRuntime().maxMemory();
        } catch (IllegalArgumentException | LinkageError otherJvm) {
            return Runtime.getRuntime().maxMemory();
        }
    }

    /** Lends a buffer with exactly this capacity. It may contain the bytes of an earlier use. */
    public LentBuffer take(int length) {
        LentBuffer pooled = length < MIN_POOLED_BYTES ? null : takePooled(length);
        return pooled != null ? pooled : lend(ByteBuffer.allocate(length), () -> {});
    }

    private synchronized @Nullable LentBuffer takePooled(int length) {
        blocks.removeIf(block -> block.refersTo(null));
        Block best = null;
        long totalBytes = 0;
        for (Block block : blocks) {
            totalBytes += block.sizeBytes;
            if (!block.lent && block.sizeBytes >= length && (best == null || block.sizeBytes < best.sizeBytes)) {
                best = block;
            }
        }
        ByteBuffer memory = best == null ? null : best.get();
        return best != null && memory != null ? lend(best, memory, length) : allocate(length, limitBytes - totalBytes);
    }

    @GuardedBy("this")
    private @Nullable LentBuffer allocate(int length, long roomBytes) {
        int step = Math.min(MEBIBYTE, Integer.highestOneBit(length));
        int size = (length + step - 1) / step * step;
        if (size > roomBytes) {
            trim(); // the free blocks are too small, so they make room
            return null;
        }
        ByteBuffer memory;
        try {
            memory = ByteBuffer.allocateDirect(size + ALIGNMENT);
        } catch (OutOfMemoryError usedByApplication) {
            limitBytes -= roomBytes; // each failed attempt costs a full garbage collection
            log.warn(
                    "chunk buffers beyond {} bytes are on the heap from now on: {}",
                    limitBytes,
                    usedByApplication.getMessage());
            return null;
        }
        Block block = new Block(memory, size);
        blocks.add(block);
        return lend(block, memory, length);
    }

    @GuardedBy("this")
    private LentBuffer lend(Block block, ByteBuffer memory, int length) {
        block.lent = true;
        kept.remove(block);
        return lend(memory.alignedSlice(ALIGNMENT).slice(0, length), () -> giveBack(block, memory));
    }

    private static LentBuffer lend(ByteBuffer bytes, Runnable giveBack) {
        AtomicBoolean released = new AtomicBoolean();
        return new LentBuffer(bytes, () -> {
            if (released.compareAndSet(false, true)) {
                assert spoil(bytes.duplicate().clear());
                giveBack.run();
            }
        });
    }

    /** Changes bytes all over the buffer, so that a use after the release fails its test. */
    private static boolean spoil(ByteBuffer bytes) {
        for (int at = 0; at < bytes.limit(); at += ALIGNMENT) {
            bytes.put(at, (byte) ~bytes.get(at));
        }
        return true;
    }

    private synchronized void giveBack(Block block, ByteBuffer memory) {
        block.lent = false;
        kept.put(block, memory);
    }

    /** Lets the garbage collector free the blocks that are not lent, unless they are needed again before. */
    public synchronized void trim() {
        kept.clear();
    }
}
