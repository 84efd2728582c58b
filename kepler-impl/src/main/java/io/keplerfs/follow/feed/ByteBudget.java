package io.keplerfs.follow.feed;

import io.keplerfs.follow.targets.FollowClock;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the memory of the files that are on their way to one target, and tells whether those files move. Thread-safe. */
public final class ByteBudget {
    private static final int BUDGET_BYTES = 16 << 20;

    /** A larger file is streamed, and holds about so much at a time. */
    private static final int STREAM_BYTES = 2 << 20;

    /** The number of threads limits such files well enough, and they must not wait behind large ones. */
    private static final int FREE_BYTES = 64 << 10;

    /** Threads wait by the clock of the follower, so that a simulation can run them. */
    private static final Duration LOOK_EVERY = Duration.ofMillis(20);

    private final Semaphore freeBytes = new Semaphore(BUDGET_BYTES);
    private final AtomicLong moves = new AtomicLong();

    /** Returns a share that is empty at first. */
    public Share newShare(FollowClock clock) {
        return new Share(clock);
    }

    /** Rises while a streamed file is being read. */
    long moves() {
        return moves.get();
    }

    /** What one thread holds. */
    public final class Share implements AutoCloseable {
        private final FollowClock clock;
        private volatile int heldBytes;

        private Share(FollowClock clock) {
            this.clock = clock;
        }

        /** Gives up what it holds, and waits until there is room for a file of this size. */
        public void makeRoomFor(long sizeBytes) throws InterruptedIOException {
            close();
            int wantedBytes = sizeBytes <= FREE_BYTES ? 0 : (int) Math.min(sizeBytes, STREAM_BYTES);
            while (!freeBytes.tryAcquire(wantedBytes)) {
                clock.pauseCall(LOOK_EVERY);
            }
            heldBytes = wantedBytes;
        }

        /** Any thread may tell that it has read bytes of the file. */
        public void moved() {
            if (heldBytes == STREAM_BYTES) {
                moves.incrementAndGet();
            }
        }

        @Override
        public void close() {
            freeBytes.release(heldBytes);
            heldBytes = 0;
        }
    }
}
