package io.keplerfs.files.context;

import java.util.concurrent.Semaphore;

/** Counts the large buffers that streams hold. A stream that gets none goes on with a small one, so none waits for another. Thread-safe. */
public final class BufferBudget {
    public static final int LARGE_BYTES = 64 << 10;

    /** About what the stack of the calling thread takes anyway. */
    public static final int SMALL_BYTES = 4 << 10;

    private final Semaphore large;

    BufferBudget(long budgetBytes) {
        large = new Semaphore((int) Math.min(Integer.MAX_VALUE, budgetBytes / LARGE_BYTES));
    }

    /** Returns how many bytes the caller may hold, until it passes that number to {@link #release}. */
    public int reserve() {
        return large.tryAcquire() ? LARGE_BYTES : SMALL_BYTES;
    }

    public void release(int reservedBytes) {
        if (reservedBytes == LARGE_BYTES) {
            large.release();
        }
    }
}
