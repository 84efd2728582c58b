package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Subscription;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.text.ReservedKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Takes the {@link Lease} that stands for all locks of one file, and removes its lock file afterwards. Thread-safe.
 *
 * <p>It remembers since when the lock file has not changed. So attempts that do not wait take over from a dead holder too.
 */
final class LockFile {
    /** Longer than a pause of the garbage collector and short enough to wait for after a crash. */
    static final Duration TTL = Duration.ofSeconds(15);

    /** A tenth more, as for any lease, because two machines do not count time equally fast. */
    private static final Duration TAKE_OVER_AFTER = TTL.plus(TTL.dividedBy(10));

    private static final LeaseOptions ONE_ATTEMPT =
            LeaseOptions.of("process " + ProcessHandle.current().pid(), TTL).withPatience(Duration.ZERO);

    /** The metadata of a lock file has this name while somebody holds it. */
    private static final String HOLDER = "lease-holder";

    private final Bucket bucket;
    private final String key;
    private final Repeats repeats;
    private final Environment environment;
    private @Nullable FileInfo watched;
    private long watchedSinceNanos;
    private @Nullable Holding holding;

    LockFile(Bucket bucket, String lockedKey, Repeats repeats) {
        this.bucket = bucket;
        this.key = ReservedKeys.lockOf(lockedKey);
        this.repeats = repeats;
        this.environment = repeats.environment();
    }

    /** Returns the lease, which the caller must {@linkplain #leave leave}. Empty if another process holds it. */
    synchronized Optional<Holding> tryEnter() throws IOException {
        Holding present = holding;
        if (present == null || !present.isValid()) {
            Optional<Holding> taken = repeats.untilWon(key, this::tryTake);
            if (taken.isEmpty()) {
                return taken;
            }
            present = taken.get();
            holding = present;
        }
        present.users++;
        return Optional.of(present);
    }

    /** The outer result is empty after a lost race, which does not prove that the winner still holds the lease. */
    private Optional<Optional<Holding>> tryTake() throws KeplerException {
        Optional<FileInfo> held = bucket.find(key).filter(LockFile::isHeld);
        if (held.isPresent() && !isAbandoned(held.get())) {
            return Optional.of(Optional.empty());
        }
        try {
            if (held.isPresent()) {
                bucket.delete(key, DeleteOptions.ifMatch(held.get().etag()));
            }
            long sentNanos = environment.nanoTime();
            return Optional.of(Optional.of(new Holding(Lease.acquire(bucket, key, ONE_ATTEMPT), sentNanos)));
        } catch (PreconditionFailedException otherWasFaster) {
            return Optional.empty();
        }
    }

    private static boolean isHeld(FileInfo file) {
        return file.metadata().containsKey(HOLDER);
    }

    private boolean isAbandoned(FileInfo held) {
        if (watched == null || !watched.version().equals(held.version())) {
            watched = held;
            watchedSinceNanos = environment.nanoTime();
        }
        return environment.nanoTime() - watchedSinceNanos >= TAKE_OVER_AFTER.toNanos();
    }

    /** Whether the wall clock says that the holder of the last attempt is dead. That is a reason to wait, and no proof. */
    synchronized boolean seemsAbandoned() {
        return watched != null && watched.modifiedAt().plus(TTL).isBefore(environment.now());
    }

    /** The last user releases the lease. If the cluster does not answer, it ends by itself. */
    synchronized void leave(Holding left) {
        if (--left.users > 0) {
            return;
        }
        holding = holding == left ? null : holding;
        left.renewals.close();
        // An interrupt is a common reason to release a lock, and must not keep the others waiting.
        boolean interrupted = Thread.interrupted();
        try {
            left.lease.release();
            Optional<FileInfo> free = bucket.find(key).filter(file -> !isHeld(file));
            if (free.isPresent()) {
                bucket.delete(key, DeleteOptions.ifMatch(free.get().etag()));
                removeOldVersions(free.get());
            }
        } catch (KeplerException endsByItself) {
            // The next holder removes the file.
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** A bucket with versions would keep each renewal, until the key is full. */
    private void removeOldVersions(FileInfo seen) throws KeplerException {
        if (seen.versioned()) {
            List<FileVersion> newestFirst = bucket.versions()
                    .listPage(ListOptions.prefix(key), Optional.empty())
                    .versions();
            // From the oldest on, so that no old version becomes the current one.
            for (int at = newestFirst.size() - 1; at >= 0; at--) {
                FileVersion version = newestFirst.get(at);
                if (at > 0 || version.marker()) {
                    bucket.versions().delete(key, version.file().version(), DeleteOptions.defaults());
                }
            }
        }
    }

    /** One lease, which is renewed in the background. */
    final class Holding {
        private final Lease lease;
        private final Subscription renewals;

        /** When the last successful renewal was sent. */
        private volatile long confirmedNanos;

        private volatile boolean lost;

        /** Guarded by the lock file. */
        private int users;

        private Holding(Lease lease, long sentNanos) {
            this.lease = lease;
            this.confirmedNanos = sentNanos;
            this.renewals = environment.repeat(TTL.dividedBy(3), this::renew);
        }

        private void renew() {
            if (lost) {
                return;
            }
            long sentNanos = environment.nanoTime();
            try {
                lease.renew();
                confirmedNanos = sentNanos;
                Optional<FileInfo> renewed = bucket.find(key);
                if (renewed.isPresent()) {
                    removeOldVersions(renewed.get());
                }
            } catch (KeplerException failure) {
                // After other failures, the next renewal may still be in time.
                if (failure instanceof PreconditionFailedException && !lease.isHeld()) {
                    lost = true;
                }
            }
        }

        /** Once it has said no, it stays so. A late renewal can revive only a lease that nobody has asked about meanwhile. */
        boolean isValid() {
            if (environment.nanoTime() - confirmedNanos >= TTL.toNanos()) {
                lost = true;
            }
            return !lost;
        }
    }
}
