package io.keplerfs.follow.feed;

import io.keplerfs.follow.targets.FollowClock;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Keeps the threads of the feed and those of waiting writers apart. A thread takes turns only in this order: that of a key, at the index,
 * at the claim. Threads wait by the clock of the follower, so that a simulation can run them. Thread-safe.
 */
public final class DeliveryTurns {
    private static final Duration LOOK_EVERY = Duration.ofMillis(5);

    /** More than the threads of a target. */
    private static final int ANNOUNCERS = 1024;

    public interface Work {
        void run() throws IOException;
    }

    public interface Copying {
        long sentBytes() throws IOException;
    }

    private final FollowClock clock;
    private final Set<String> keysUnderWay = ConcurrentHashMap.newKeySet();
    private final Semaphore atIndex = new Semaphore(ANNOUNCERS);
    private final ReentrantLock atClaim = new ReentrantLock();
    private volatile boolean isKeeperWaiting;

    public DeliveryTurns(FollowClock clock) {
        this.clock = clock;
    }

    /** One thread at a time reads a key and sends it. So an older state never overtakes a newer one, even at a target without conditions. */
    public long ofKey(String key, Copying copying) throws IOException {
        while (!keysUnderWay.add(key)) {
            clock.pauseCall(LOOK_EVERY);
        }
        try {
            return copying.sentBytes();
        } finally {
            keysUnderWay.remove(key);
        }
    }

    /** One thread at a time reads or writes the claim. It may take this turn again while it has it. */
    public void atClaim(Work work) throws IOException {
        while (!atClaim.tryLock()) {
            clock.pauseCall(LOOK_EVERY);
        }
        try {
            work.run();
        } finally {
            atClaim.unlock();
        }
    }

    /** Any number of threads may announce deletes at once. */
    public void toAnnounce(Work work) throws IOException {
        while (isKeeperWaiting || !atIndex.tryAcquire()) {
            clock.pauseCall(LOOK_EVERY);
        }
        try {
            work.run();
        } finally {
            atIndex.release();
        }
    }

    /** For the one thread that keeps the index up. No further announcement begins while it waits. */
    public void toKeepIndex(Work work) throws IOException {
        isKeeperWaiting = true;
        try {
            while (!atIndex.tryAcquire(ANNOUNCERS)) {
                clock.pauseCall(LOOK_EVERY);
            }
        } finally {
            isKeeperWaiting = false;
        }
        try {
            work.run();
        } finally {
            atIndex.release(ANNOUNCERS);
        }
    }
}
