package io.keplerfs.files.admission;

/** Counts the large buffers that streams hold. A stream that gets none goes on with a small one, so none waits for another. Thread-safe. */
public final class BufferBudget {
    public static final int LARGE_BYTES = 64 << 10;

    /** About what the stack of the calling thread takes anyway. */
    public static final int SMALL_BYTES = 4 << 10;

    private final AsyncSemaphore large;

    BufferBudget(AsyncSemaphore large) {
        this.large = large;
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
