package io.keplerfs.jdbc;

import io.keplerfs.Bucket;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Waiting;
import io.keplerfs.inner.BucketSearch;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OutboxNote;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Aborts the uploads of one table whose transactions have ended without a row. The cluster cannot do that, because it cannot tell them
 * from committed ones that wait for an outbox. Any number of instances may do this at once.
 *
 * @param mark see {@link OutboxTable#mark}
 * @param minimumAge spares an upload whose put has yet to lock its key
 */
@NullMarked
record OutboxCleanup(OutboxTable table, String mark, KeplerCluster cluster, Duration minimumAge) {
    private static final System.Logger log = System.getLogger(KeplerOutbox.class.getName());

    /** Limits the log of one run, for each bucket. */
    private static final int MOST_NAMED = 100;

    /** What fails stays for the next run. */
    void run(BooleanSupplier stop) {
        RunDate date = new RunDate();
        try {
            for (String name : BucketSearch.names(cluster, any -> true)) {
                clean(cluster.bucket(name), date, stop);
            }
        } catch (KeplerException | RuntimeException failure) {
            report(failure, stop);
        }
    }

    private void clean(Bucket bucket, RunDate date, BooleanSupplier stop) {
        Optional<ListOptions> next = Optional.of(ListOptions.prefix(""));
        int named = 0;
        try {
            while (next.isPresent() && !stop.getAsBoolean()) {
                PartUploadPage page = bucket.partUploads().listPage(next.get());
                for (PartUploadInfo upload : page.uploads()) {
                    Optional<String> owner = OutboxNote.tableOf(upload).filter(any -> !stop.getAsBoolean());
                    if (owner.equals(Optional.of(mark))) {
                        abortIfRolledBack(bucket, upload, date.get(bucket), stop);
                    } else if (owner.isPresent() && named < MOST_NAMED && nameIfLeftOver(bucket, upload)) {
                        named++;
                    }
                }
                next = page.next().map(next.get()::withAfter);
            }
        } catch (ForbiddenException | NotFoundException ofOthersOrGone) {
            log.log(Level.DEBUG, "the outbox cannot list the uploads of " + bucket.name(), ofOthersOrGone);
        } catch (KeplerException failure) {
            report(failure, stop);
        }
    }

    private void abortIfRolledBack(Bucket bucket, PartUploadInfo upload, Instant now, BooleanSupplier stop)
            throws KeplerException {
        try {
            if (upload.begunAt().plus(minimumAge).isBefore(now)
                    && !table.hasRowOnceUnlocked(bucket.name(), upload.key(), upload.id())) {
                bucket.partUploads().get(upload.key(), upload.id()).abort();
            }
        } catch (PreconditionFailedException complete) {
            // Its row has come and gone since the listing.
        } catch (SQLException failure) {
            report(failure, stop);
        }
    }

    /** Only its own table tells whether the upload is needed. An outbox of that table would have ended it long before. */
    private boolean nameIfLeftOver(Bucket bucket, PartUploadInfo upload) {
        boolean isLeftOver = upload.begunAt().plus(minimumAge.multipliedBy(2)).isBefore(Instant.now());
        if (isLeftOver) {
            log.log(
                    Level.WARNING,
                    oneLine(
                            "upload " + upload.id() + " of " + bucket.name() + "/" + upload.key() + " has waited since "
                                    + upload.begunAt()
                                    + " for the outbox of another or a former database. If no table kepler_outbox"
                                    + " has a row with this upload_id, remove it with bucket.partUploads().get(key, id).abort()"));
        }
        return isLeftOver;
    }

    /** A key may have line breaks. */
    private static String oneLine(String text) {
        return text.replaceAll("\\R|\\p{Cc}", " ");
    }

    /** The date of one run, which the first own upload asks for. One wrong clock must not make an upload old. */
    private static final class RunDate {
        private Optional<Instant> agreed = Optional.empty();

        Instant get(Bucket bucket) throws KeplerException {
            if (agreed.isEmpty()) {
                Optional<InnerBucket> inner = InnerBucket.of(bucket);
                agreed = Optional.of(
                        inner.isPresent() ? Waiting.forResult(inner.get().agreedDateAsync()) : Instant.now());
            }
            return agreed.get();
        }
    }

    private static void report(Exception failure, BooleanSupplier stop) {
        log.log(
                stop.getAsBoolean() ? Level.DEBUG : Level.WARNING,
                "uploads of transactions that were rolled back may stay for another day: "
                        + oneLine(failure.toString()));
    }
}
