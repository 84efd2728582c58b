package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.FileLockInterruptionException;
import java.nio.channels.OverlappingFileLockException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the locks of one file system, which counts as one process does on a disk. Its locks of one file must not overlap, and share one
 * lease. So towards other file systems, each is exclusive and covers the whole file. Thread-safe.
 */
public final class FileLocks {
    /** The files without a lock of which it remembers how long another holder has been silent. */
    private static final int MOST_IDLE_FILES = 4096;

    private static final Backoff WHILE_HELD = new Backoff(Duration.ofMillis(10), Duration.ofMillis(250));

    private final Bucket bucket;
    private final Repeats repeats;

    /** By key, in the order of their use. Guarded by this object, as are the lists of regions. */
    private final Map<String, LockedFile> files = new LinkedHashMap<>(16, 0.75f, true);

    private record LockedFile(SharedLease lease, List<Region> regions) {}

    public FileLocks(Bucket bucket, Repeats repeats) {
        this.bucket = bucket;
        this.repeats = repeats;
    }

    /**
     * Keeps other threads from locking a region, until it is released.
     *
     * @throws OverlappingFileLockException if one has reserved or locked a part of it
     */
    public synchronized Region reserve(String key, long position, long size) {
        LockedFile file = files.computeIfAbsent(
                key, absent -> new LockedFile(new SharedLease(bucket, key, repeats), new ArrayList<>()));
        if (file.regions.stream().anyMatch(other -> other.excludes(position, size))) {
            throw new OverlappingFileLockException();
        }
        Region region = new Region(file, position, size);
        file.regions.add(region);
        for (Iterator<LockedFile> oldest = files.values().iterator();
                files.size() > MOST_IDLE_FILES && oldest.hasNext(); ) {
            if (oldest.next().regions.isEmpty()) {
                oldest.remove();
            }
        }
        return region;
    }

    /** A region that is locked, or that a thread is about to lock. */
    public final class Region {
        private final LockedFile file;
        private final long position;
        private final long size;
        private volatile @Nullable HeldLease holding;
        private volatile boolean released;

        private Region(LockedFile file, long position, long size) {
            this.file = file;
            this.position = position;
            this.size = size;
        }

        private boolean excludes(long otherPosition, long otherSize) {
            return otherPosition < position + size
                    && position < otherPosition + otherSize
                    && (holding == null || isValid());
        }

        /**
         * Keeps other processes out too. Returns false if one of them has a lock. After an exception, the caller releases the region.
         *
         * @param waits whether to wait for a living holder. Any call waits for one that seems dead, until that is certain
         * @param isWanted false once the channel is closed
         */
        public boolean lock(boolean waits, BooleanSupplier isWanted) throws IOException {
            for (int attempt = 1; isWanted.getAsBoolean(); attempt++) {
                // An abandoned write would still land, and leave a lease that nobody releases.
                holding = Interrupts.deferred(file.lease::tryEnter).orElse(null);
                if (Interrupts.mustStop()) {
                    throw new FileLockInterruptionException();
                } else if (holding != null || (!waits && !file.lease.seemsAbandoned())) {
                    return holding != null;
                }
                try {
                    repeats.environment().pause(WHILE_HELD.after(attempt));
                } catch (InterruptedException interrupt) {
                    Thread.currentThread().interrupt();
                    throw new FileLockInterruptionException();
                }
            }
            throw new AsynchronousCloseException();
        }

        /** False once the lock is released or lost. */
        public boolean isValid() {
            HeldLease lease = holding;
            return !released && lease != null && lease.isValid();
        }

        /** Does nothing the second time. */
        public void release() {
            synchronized (FileLocks.this) {
                released = true;
                if (!file.regions.remove(this)) {
                    return;
                }
            }
            HeldLease lease = holding;
            if (lease != null) {
                Interrupts.deferred(() -> {
                    file.lease.leave(lease);
                    return true;
                });
            }
        }
    }
}
