package io.keplerfs.backend.memory;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Queues the requests of one peer on one lane for their handler. Its size is limited, so a slow node never fills the heap. */
final class Inbox {
    /** Far more than the open calls of one node to another. */
    private static final int MAX_CALLS = 1024;
    /** Room for one of the largest messages while another one is handled. */
    private static final long MAX_BYTES = 128 << 20;

    private final SerialExecutor executor;
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    Inbox(SerialExecutor executor) {
        this.executor = executor;
    }

    /** Queues a delivery. False if there is no room, or if the executor has ended. */
    boolean offer(long size, Runnable delivery) {
        int callsThen = calls.incrementAndGet();
        long bytesThen = bytes.addAndGet(size);
        boolean room = callsThen <= MAX_CALLS && bytesThen <= MAX_BYTES;
        if (room
                && executor.execute(() -> {
                    removed(size);
                    delivery.run();
                })) {
            return true;
        }
        removed(size);
        return false;
    }

    private void removed(long size) {
        calls.decrementAndGet();
        bytes.addAndGet(-size);
    }

    /** Ends the thread behind this inbox. */
    void end() {
        executor.end();
    }
}
