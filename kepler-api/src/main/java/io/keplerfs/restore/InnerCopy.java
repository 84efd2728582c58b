package io.keplerfs.restore;

import io.keplerfs.BucketInfo;
import io.keplerfs.admin.MirrorCopy;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/** Tells the command line more about a restore than the released report can hold. Each result of {@link MirrorCopy#open} implements it. */
public interface InnerCopy extends MirrorCopy {

    /**
     * The end of a restore.
     *
     * @param canApplySettings whether {@link RestoreOptions#withApplySettings} would remove one of the differences in the report
     */
    record Restored(Report report, boolean canApplySettings) {}

    /** Logs its warnings. */
    Restored restoreWithAdvice(RestoreOptions options, Consumer<Finding> listener) throws IOException;

    /**
     * Passes its warnings on. The default leaves them in the log.
     *
     * @param warnings hears of risks before the first file is written. They say nothing against a file or the backup
     */
    default Restored restoreWithAdvice(RestoreOptions options, Consumer<Finding> listener, Consumer<String> warnings)
            throws IOException {
        return restoreWithAdvice(options, listener);
    }

    @Override
    default Report restore(RestoreOptions options, Consumer<Finding> listener) throws IOException {
        return restoreWithAdvice(options, listener).report();
    }

    /** Adopts without force, for a mirror that will send no deletes. Returns the number of files that only the target has. */
    default long adoptWithoutDeletes() throws IOException {
        adopt(false, counted -> {});
        return 0;
    }

    /** The bucket whose copies the target holds, with the settings of its backup. Empty if the target has no readable claim. */
    Optional<BucketInfo> owner() throws IOException;
}
