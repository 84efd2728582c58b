package io.keplerfs.restore;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.MirrorCopy;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/** Tells the commands more about a backup than the released report can hold. Each result of {@link MirrorCopy#open} implements it. */
public interface InnerCopy extends MirrorCopy {

    /**
     * The end of a restore.
     *
     * @param canApplySettings whether {@link RestoreOptions#withApplySettings} would remove one of the differences in the report
     * @param role what the bucket is to the backup
     * @param original the bucket whose copies were read
     */
    record Restored(Report report, boolean canApplySettings, Role role, String original) {}

    /** What a restored bucket is to its backup. */
    enum Role {
        /** The backup is its own. */
        OWNER,
        /** It has the name of the owner, and may replace it. */
        SUCCESSOR,
        /** It tests the backup. */
        DRILL
    }

    @Override
    InnerCopy withProgress(Consumer<BackupProgress> listener);

    /** Whether the setting {@code backup} has left a catalog at the target, which tells the place of each bucket. */
    default boolean hasCatalog() throws IOException {
        return false;
    }

    /** Whether these are the copies of an earlier mirror, and the setting {@code backup} keeps the bucket elsewhere at the target. */
    default boolean isSuperseded() throws IOException {
        return false;
    }

    /** Reads the copies of this bucket of the backup. Call it before any request, and close only the result. */
    default InnerCopy ofOriginal(String bucket) {
        throw new UnsupportedOperationException("the place of this copy is chosen already");
    }

    /** Logs its warnings. */
    Restored restoreWithAdvice(RestoreOptions options, Consumer<Finding> listener) throws IOException;

    /**
     * Passes its warnings on.
     *
     * @param warnings hears of risks, those of grants before the first file is written. They say nothing against a file or the backup
     */
    Restored restoreWithAdvice(RestoreOptions options, Consumer<Finding> listener, Consumer<String> warnings)
            throws IOException;

    @Override
    default Report restore(RestoreOptions options, Consumer<Finding> listener) throws IOException {
        return restoreWithAdvice(options, listener).report();
    }

    /** What an adoption may give up at the target. */
    enum Adoption {
        /** Nothing. */
        CHECKED,
        /** Nothing, as the caller has just found by {@link InnerCopy#compare} and by the settings. */
        COMPARED,
        /** ACLs and settings that protect nothing, because the bucket has those of another backup. */
        FURTHER,
        /** As {@link #FURTHER}. The files that only the target has stay there, because the mirror will send no deletes. */
        FURTHER_WITHOUT_DELETES,
        /** Everything. */
        FORCED,
        /** Everything, without the comparison and its requests for each file. */
        UNCOMPARED
    }

    /**
     * Compares the bucket with its backup, and then adopts that.
     *
     * @param compared gets the result before anything is changed or refused
     */
    void adopt(Adoption how, Consumer<Finding> listener, Consumer<Report> compared) throws IOException;

    /** Fails if {@link #adopt(Adoption, Consumer, Consumer)} would refuse, and changes nothing. */
    void checkAdoption(Adoption how, Consumer<Finding> listener, Consumer<Report> compared) throws IOException;

    /** Makes the comparison of an adoption, and also names the files that are newer than their copies. It changes nothing. */
    Report compare(Consumer<Finding> listener) throws IOException;

    /**
     * What a backup says about itself.
     *
     * @param owner see {@link InnerCopy#owner()}
     * @param settingsAt the last time at which the owner is known to have had these settings
     * @param completeAt see {@link Report#completeAt()}
     * @param isCurrent whether the bucket is the owner, and has lost nothing that it has sent
     */
    record Summary(BucketInfo owner, Instant settingsAt, Optional<Instant> completeAt, boolean isCurrent) {}

    /** Empty if the target has no readable claim. */
    Optional<Summary> summary() throws IOException;

    /**
     * The view of an apply, which shares the connection of this object. It takes these for the settings of the backup, and its restore is
     * incomplete while a file is kept.
     */
    InnerCopy withSettings(BucketSettings settings);

    /** A view that takes these settings for those of the claim, because the catalog has later ones. {@link #withSettings} overrules it. */
    InnerCopy withSettingsOfCatalog(BucketSettings settings);

    /** The bucket whose copies the target holds, with the settings of its backup. Empty if the target has no readable claim. */
    Optional<BucketInfo> owner() throws IOException;
}
