package io.keplerfs.admin;

import io.keplerfs.KeplerException;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * Says how far the work on the files of one bucket and its backup is. No count of done files or bytes falls within one step.
 *
 * @param bucket the bucket of this cluster
 * @param step what is being done with its files
 * @param doneFiles files that have ended, also those that were in place or have failed
 * @param totalFiles empty while it is unknown. It is an estimate until the step ends, and is never below {@code doneFiles}
 * @param movedBytes bytes that were copied so far, also those of unfinished files. A comparison counts none
 */
@NullMarked
public record BackupProgress(String bucket, Step step, long doneFiles, OptionalLong totalFiles, long movedBytes) {

    /** The kinds of long work. */
    public enum Step {
        /** A mirror sends the files that the bucket had when the mirror was added or restarted. */
        FIRST_PASS,
        /** The copies are written into the bucket, or checked by a dry run. */
        RESTORE,
        /** The files are compared with their copies, as before an adoption. */
        COMPARISON
    }

    public BackupProgress {
        totalFiles = totalFiles.isPresent() ? OptionalLong.of(Math.max(doneFiles, totalFiles.getAsLong())) : totalFiles;
    }

    /**
     * Tells how far a mirror is with its first pass. The total is the last {@linkplain Quotas#usage count} of the bucket, for which the
     * call waits up to a second. It is unknown if the node refuses or fails to count.
     *
     * @return empty for a webhook, and for a mirror whose first pass has ended or whose bucket is gone
     */
    public static Optional<BackupProgress> ofFirstPass(ClusterAdmin admin, FollowerStatus mirror) {
        if (mirror.options().isEmpty() || mirror.lag().isPresent()) {
            return Optional.empty();
        }
        OptionalLong total;
        try {
            total = admin.quotas().usage(mirror.bucket()).count().stream()
                    .mapToLong(count -> count.files() - count.olderVersions())
                    .findAny();
        } catch (KeplerException uncounted) {
            total = OptionalLong.empty();
        }
        return Optional.of(
                new BackupProgress(mirror.bucket(), Step.FIRST_PASS, mirror.changes(), total, mirror.bytes()));
    }

    /** Such as {@code restore of photos}. */
    public String task() {
        return step.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " of " + bucket;
    }

    /** Such as {@code 1,200 of 6,362 files}, or {@code 1,200 files} while the total is unknown. */
    public String files() {
        return totalFiles.isPresent()
                ? String.format(Locale.ROOT, "%,d of %,d files", doneFiles, totalFiles.getAsLong())
                : String.format(Locale.ROOT, "%,d files", doneFiles);
    }

    /** One line for a log. */
    @Override
    public String toString() {
        return task() + ": " + files();
    }
}
