package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Subscription;
import io.keplerfs.lock.file.LeaseRecord;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LockFile} that this process has taken. It is renewed in the background, and its release removes the file. Each write names the
 * version that it replaces, so a renewal and a release may overlap. Thread-safe.
 */
final class HeldLease {
    /** Only a client that deletes the file again and again makes a write fail more than twice. */
    private static final int MOST_ATTEMPTS = 8;

    private final LockFile file;
    private final Environment environment;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    private volatile Written written;
    private volatile boolean isLost;
    private volatile @Nullable Subscription renewals;

    /** @param sentNanos when the write was sent. No waiter began to measure before */
    record Written(FileInfo version, LeaseRecord record, long sentNanos) {}

    HeldLease(LockFile file, Written taken) {
        this.file = file;
        this.environment = file.repeats().environment();
        this.written = taken;
    }

    /** @param isWanted false once nobody can release the lease any more */
    void keepRenewing(BooleanSupplier isWanted) {
        Subscription renewing = repeat("renewals", () -> {
            if (isLost || !isWanted.getAsBoolean()) {
                release();
            } else {
                renew();
            }
        });
        // The removal can wait long for a silent gateway, so it must not share its threads with the renewals.
        Subscription removing = repeat("removals", this::removeOldVersions);
        renewals = () -> {
            renewing.close();
            removing.close();
        };
    }

    private interface Chore {
        void run() throws IOException;
    }

    private Subscription repeat(String kind, Chore chore) {
        // Buckets of one name may be in different clusters.
        String group = kind + " of " + System.identityHashCode(file.bucket());
        return environment.repeat(group, LockFile.TTL.dividedBy(3), () -> {
            try {
                chore.run();
            } catch (IOException failure) {
                // The next run may still be in time.
            }
        });
    }

    /** Once it has said no, it stays so. A late renewal can revive only a lease that nobody has asked about meanwhile. */
    boolean isValid() {
        if (!isWithinTtl()) {
            isLost = true;
        }
        return !isLost;
    }

    private boolean isWithinTtl() {
        return environment.nanoTime() - written.sentNanos < LockFile.TTL.toNanos();
    }

    /** Asks the cluster whether the lease still belongs to this process, and for long enough to act on it. */
    boolean confirm() throws IOException {
        if (environment.nanoTime() - written.sentNanos < LockFile.TTL.toNanos() / 2) {
            return !isLost && recover(file::find).isPresent();
        }
        renew();
        return !isLost;
    }

    private void renew() throws IOException {
        onOwnVersion(last -> {
            if (!isLost) {
                written = file.write(Optional.of(last.version), file.renewed(last.record));
            }
        });
    }

    private interface Step {
        void run(Written last) throws IOException;
    }

    /** Runs a conditional write, unless the lease turns out to be lost. A refusal may stem from an earlier write whose answer was lost. */
    private void onOwnVersion(Step step) throws IOException {
        Optional<Written> last = Optional.of(written);
        for (int attempt = 1; last.isPresent(); attempt++) {
            try {
                step.run(last.get());
                return;
            } catch (PreconditionFailedException changed) {
                if (attempt == MOST_ATTEMPTS) {
                    throw changed;
                }
                last = recover(file::findInTime);
            }
        }
    }

    /** Finds the version of this holder, or writes it again if a client or a node has deleted it. Empty if the lease is lost. */
    private Optional<Written> recover(Retry.Call<Optional<FileInfo>> find) throws IOException {
        Written last = written;
        Optional<FileInfo> found = find.run();
        Optional<LeaseRecord> held = found.flatMap(LockFile::heldIn);
        if (held.isPresent() && held.get().holder().equals(last.record.holder())) {
            LeaseRecord newer = held.get().token() > last.record.token() ? held.get() : last.record;
            return Optional.of(new Written(found.orElseThrow(), newer, last.sentNanos));
        }
        boolean mayBeSwept = environment.nanoTime() - last.sentNanos >= ReservedKeys.LEASE_REMOVED_AFTER.toNanos();
        if (held.isEmpty() && (file.outlivesDelete() || mayBeSwept)) {
            try {
                // The token of a lock is refused if anybody has held the lease since.
                return Optional.of(file.write(found, last.record));
            } catch (PreconditionFailedException taken) {
                // The lease is lost.
            }
        }
        isLost = true;
        return Optional.empty();
    }

    /** Returns false if the file may be left, because the cluster has not answered. The lease then ends by itself. */
    boolean release() {
        if (isReleased.getAndSet(true)) {
            return true;
        }
        Subscription running = renewals;
        if (running != null) {
            running.close();
        }
        // An interrupt is a common reason to release a lock, and must not keep the others waiting.
        try {
            Interrupts.runDeferred(() -> {
                onOwnVersion(this::delete);
                removeOldVersions();
            });
            return true;
        } catch (IOException endsByItself) {
            return false;
        } finally {
            isLost = true;
        }
    }

    private void delete(Written last) throws IOException {
        DeleteOptions options =
                DeleteOptions.ifMatch(last.version.etag()).withFencingToken(file.tokenAfter(last.record));
        file.repeats().untilKnown(() -> file.bucket().delete(file.key(), options));
    }

    private void removeOldVersions() throws IOException {
        if (written.version.versioned()) {
            removeOldVersions(file.bucket(), file.key());
        }
    }

    /** A bucket with versions would keep each renewal, until the key is full. */
    static void removeOldVersions(Bucket bucket, String key) throws IOException {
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
