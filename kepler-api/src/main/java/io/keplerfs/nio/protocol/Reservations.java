package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.lock.file.LeaseRecord;
import io.keplerfs.lock.file.Takeover;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.work.Backoff;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.FileAlreadyExistsException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Makes {@code CREATE_NEW} exclusive from the open, although the file may appear only at the close. The caller reserves the name with a
 * lease, checks that the file does not exist, creates it, and releases the lease. Thread-safe.
 */
public final class Reservations {
    /** A caller that is refused often reads the file next. So it gives a small file the time to appear. */
    private static final Duration PATIENCE = Duration.ofMillis(250);

    private static final Backoff BETWEEN_LOOKS = new Backoff(Duration.ofMillis(10), Duration.ofMillis(100));

    /** The holder name of a caller that creates its file at once. Others wait for the outcome. */
    private static final String BRIEF = "creator";

    /** The holder name of a caller that creates its file when it has written it. */
    private static final String UNTIL_CLOSE = "writer";

    /** The holder name of a copy that replaces. Released nodes recognize a lease only by the two names above, or by that of a process. */
    private static final String COPY = "process 0";

    /** Forgetting one only makes a takeover later. */
    private static final int MOST_REMEMBERED = 4096;

    private final Bucket bucket;
    private final Repeats repeats;

    /** By key, the reservations of others that a caller has met. Guarded by this object. */
    private final Map<String, Takeover> watches = newestOnly();

    /** The holders of this file system that have ended, and whose lease files may be left. Guarded by this object. */
    private final Set<String> ended = Collections.newSetFromMap(newestOnly());

    public Reservations(Bucket bucket, Repeats repeats) {
        this.bucket = bucket;
        this.repeats = repeats;
    }

    private static <V> Map<String, V> newestOnly() {
        return new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, V> eldest) {
                return size() > MOST_REMEMBERED;
            }
        };
    }

    /**
     * Makes one attempt to reserve a name.
     *
     * @param path for messages
     * @param isBrief whether the caller creates the file at once
     * @param beganNanos when the caller made its first attempt
     * @return empty if the caller should look for the file again, and make another attempt
     * @throws FileAlreadyExistsException if a living writer has the name
     */
    public Optional<Reservation> tryReserve(String key, String path, boolean isBrief, long beganNanos)
            throws IOException {
        LockFile file = fileOf(key);
        Optional<Reservation> taken = tryTake(file, Optional.empty(), isBrief ? BRIEF : UNTIL_CLOSE);
        Optional<FileInfo> found = taken.isPresent() ? Optional.empty() : file.find();
        if (found.isEmpty()) {
            return taken;
        }
        Optional<LeaseRecord> held = otherHolderIn(found.get());
        Takeover watch = watchOf(key);
        if (held.isEmpty() || file.isAbandoned(found.get(), watch)) {
            return tryTake(file, found, isBrief ? BRIEF : UNTIL_CLOSE);
        } else if (held.get().holderName().equals(BRIEF)
                || file.seemsAbandoned(found.get(), watch)
                || endsSoon(file, held.get(), beganNanos)) {
            return Optional.empty();
        }
        throw taken(path);
    }

    /** Makes one attempt to reserve a name for a copy that replaces. If somebody has the name, it cancels that reservation and is empty. */
    public Optional<Reservation> tryReserveForCopy(String key) throws IOException {
        Optional<Reservation> taken = tryTake(fileOf(key), Optional.empty(), COPY);
        if (taken.isEmpty()) {
            cancel(key);
        }
        return taken;
    }

    /** Waits for the rest of the caller's patience, with one read for each look. */
    private boolean endsSoon(LockFile file, LeaseRecord held, long beganNanos) throws IOException {
        Environment environment = repeats.environment();
        for (int look = 1; environment.nanoTime() - beganNanos < PATIENCE.toNanos(); look++) {
            try {
                environment.pause(BETWEEN_LOOKS.after(look));
            } catch (InterruptedException interrupt) {
                Thread.currentThread().interrupt();
                return false;
            }
            if (!file.find().flatMap(LockFile::heldIn).equals(Optional.of(held))) {
                return true;
            }
        }
        return false;
    }

    private Optional<Reservation> tryTake(LockFile file, Optional<FileInfo> found, String holderName)
            throws IOException {
        String holder = LockFile.newHolder(repeats.environment());
        try {
            HeldLease lease = file.take(found, 0, holderName, holder);
            Reservation reservation = new Reservation(lease, holder);
            // A writer that nobody closes must not keep its name for ever.
            WeakReference<Reservation> wanted = new WeakReference<>(reservation);
            lease.keepRenewing(() -> wanted.get() != null);
            return Optional.of(reservation);
        } catch (PreconditionFailedException taken) {
            return Optional.empty();
        } catch (IOException failure) {
            end(holder);
            throw failure;
        }
    }

    /** Refuses a name that a living writer has reserved. This only looks, so the writer may come just afterwards. */
    public void requireFree(String key, String path) throws IOException {
        LockFile file = fileOf(key);
        Optional<FileInfo> held =
                file.find().filter(found -> otherHolderIn(found).isPresent());
        if (held.isPresent()) {
            Takeover watch = watchOf(key);
            if (!file.isAbandoned(held.get(), watch) && !file.seemsAbandoned(held.get(), watch)) {
                throw taken(path);
            }
        }
    }

    /** Ends the reservation of a name, as a delete ends a file that is being written. Returns whether a writer had it. */
    public boolean cancel(String key) throws IOException {
        LockFile file = fileOf(key);
        Optional<FileInfo> found = file.find();
        while (found.isPresent()) {
            Optional<LeaseRecord> held = otherHolderIn(found.get());
            if (held.filter(record -> record.holderName().equals(BRIEF)).isPresent()
                    && !file.seemsAbandoned(found.get(), new Takeover())) {
                // Its file does not exist yet, and the delete comes before it.
                return false;
            }
            try {
                bucket.delete(file.key(), DeleteOptions.ifMatch(found.get().etag()));
                removeOldVersions(found.get());
                return held.isPresent() && !file.seemsAbandoned(found.get(), new Takeover());
            } catch (PreconditionFailedException renewed) {
                found = file.find().filter(now -> otherHolderIn(now).equals(held));
            }
        }
        return false;
    }

    private void removeOldVersions(FileInfo deleted) {
        try {
            if (deleted.versioned()) {
                HeldLease.removeOldVersions(bucket, deleted.key());
            }
        } catch (IOException left) {
            // The next holder removes them.
        }
    }

    private LockFile fileOf(String key) {
        return new LockFile(bucket, ReservedKeys.reservationOf(key), repeats, false);
    }

    private synchronized Optional<LeaseRecord> otherHolderIn(FileInfo found) {
        return LockFile.heldIn(found)
                .filter(record -> !ended.contains(record.holder().orElseThrow()));
    }

    private synchronized Takeover watchOf(String key) {
        return watches.computeIfAbsent(key, first -> new Takeover());
    }

    private synchronized void end(String holder) {
        ended.add(holder);
    }

    private static FileAlreadyExistsException taken(String path) {
        return new FileAlreadyExistsException(path, null, "another writer has opened it with CREATE_NEW");
    }

    /** A name that this file system has reserved. */
    public final class Reservation implements AutoCloseable {
        private final HeldLease lease;
        private final String holder;

        private Reservation(HeldLease lease, String holder) {
            this.lease = lease;
            this.holder = holder;
        }

        /** False if somebody has deleted the name, or has taken it over after a long pause of this process. */
        public boolean isStillHeld() throws IOException {
            return lease.confirm();
        }

        /** Never fails. If the cluster does not answer, the reservation ends by itself, and for this file system at once. */
        @Override
        public void close() {
            if (!lease.release()) {
                end(holder);
            }
        }
    }
}
