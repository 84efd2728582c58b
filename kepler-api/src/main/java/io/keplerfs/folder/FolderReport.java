package io.keplerfs.folder;

import io.keplerfs.text.Description;
import java.util.List;

/**
 * Counts the {@linkplain FileResult.Action results} of one call of a {@link Folder}.
 *
 * @param transferred files that were uploaded, downloaded, copied, moved or restored
 * @param transferredBytes their size together
 * @param unchanged files whose target was already as it should be
 * @param deleted files that were deleted, without the sources of a move
 * @param skipped links, special files and whatever else was left out on purpose
 * @param failed files that have failed
 * @param failures the first {@value #MAX_FAILURES} of them. {@link FolderOptions#withResults} hears of all
 */
public record FolderReport(
        long transferred,
        long transferredBytes,
        long unchanged,
        long deleted,
        long skipped,
        long failed,
        List<FileResult> failures) {
    /** Each failure holds an exception with its stack, so all failures of a large folder would fill the heap. */
    public static final int MAX_FAILURES = 1000;

    public FolderReport {
        failures = List.copyOf(failures);
    }

    @Override
    public String toString() {
        return new Description("FolderReport")
                .with("transferred", transferred)
                .with("transferredBytes", transferredBytes)
                .with("unchanged", unchanged)
                .with("deleted", deleted)
                .with("skipped", skipped)
                .with("failed", failed)
                .toString();
    }
}
