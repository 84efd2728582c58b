package io.keplerfs.restore;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.text.S3Notes;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Reads and changes the bucket that a restore writes to, as its {@link RestorePlan} says. Each call can be repeated. */
public record RestoreDestination(KeplerCluster cluster, String name) {
    /** Empty if the bucket is missing. */
    public Optional<BucketInfo> find() throws KeplerException {
        try {
            return Optional.of(cluster.bucketInfo(name));
        } catch (NotFoundException missing) {
            return Optional.empty();
        }
    }

    /** Whether the bucket exists, and has a file with this prefix. */
    public boolean hasFiles(String prefix) throws KeplerException {
        // A page may be empty and still have a next one.
        for (Optional<ListOptions> next = find().map(any -> ListOptions.prefix(prefix)); next.isPresent(); ) {
            ListPage page = cluster.bucket(name).listPage(next.get());
            if (!page.files().isEmpty()) {
                return true;
            }
            next = page.next().map(next.get()::withAfter);
        }
        return false;
    }

    /** Changes nothing. */
    public RestorePlan plan(RestorePlan.Backup backup, boolean appliesSettings) throws KeplerException {
        BucketSettings found = find().map(BucketInfo::settings).orElse(BucketSettings.DEFAULTS);
        // Only a bucket without versioning can count as new, and another one may have many delete markers to list.
        // Nor does one with a policy, which may deny the listing.
        boolean hasFiles = found.versioning() != BucketSettings.Versioning.OFF
                || found.notes().containsKey(S3Notes.POLICY)
                || hasFiles("");
        return new RestorePlan(backup, name, found, hasFiles, appliesSettings);
    }

    /** Creates the bucket if it is missing, and gives it the settings that come before the files. */
    public RestorePlan prepare(RestorePlan.Backup backup, boolean appliesSettings) throws KeplerException {
        if (find().isEmpty()) {
            cluster.createBucket(name, new RestorePlan(backup, name, BucketSettings.DEFAULTS, false, false).present());
        }
        RestorePlan plan = plan(backup, appliesSettings);
        try {
            change(plan::beforeFiles);
        } catch (ForbiddenException mayNotChangeSettings) {
            // An access key that may only write files still restores them, and the report names the settings.
            plan = new RestorePlan(backup, name, cluster.bucketInfo(name).settings(), true, appliesSettings);
            change(plan::beforeFiles);
        }
        return plan;
    }

    /** As {@link #prepare}, or as {@link #plan} in a dry run. It refuses a bucket that would lack a Deny of reads of the backup. */
    public RestorePlan prepareWithDenials(RestorePlan.Backup backup, boolean appliesSettings, boolean isDryRun)
            throws KeplerException {
        RestorePlan intended = plan(backup, appliesSettings);
        intended.requireDenials();
        if (isDryRun) {
            return intended;
        }
        RestorePlan plan = prepare(backup, appliesSettings);
        plan.requireDenials(); // The caller may have lacked the right to set the policy.
        return plan;
    }

    /** Returns the settings afterwards. It writes nothing if nothing changes. */
    public BucketSettings change(UnaryOperator<BucketSettings> edit) throws KeplerException {
        BucketSettings present = cluster.bucketInfo(name).settings();
        return edit.apply(present).equals(present)
                ? present
                : cluster.changeBucket(name, edit).settings();
    }
}
