package io.keplerfs.follow.feed;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.notes.ReservedNotes;
import java.util.concurrent.CompletableFuture;

/**
 * Creates the cluster's own bucket, and names its files.
 *
 * <pre>
 * leases/TARGET            held by the node that sends to the target. It also proves that a node has the target
 * states/TARGET/BUCKET     a {@link FollowerState}
 * failed/TARGET/BUCKET     {@link FailedChanges}
 * applied/...              empty files that record restores, removed access keys, and what a backup of the configuration has set up
 * </pre>
 */
public final class SystemBucket {
    public static final String NAME = ReservedNotes.SYSTEM_BUCKET;
    public static final String STATES = "states/";

    /** Why a user's bucket from an older release keeps followers from working. */
    public static final String TAKEN = "mirrors and webhooks keep their state in the bucket " + NAME
            + ", and a user has made a bucket with this name. Move its files to another bucket, and delete it";

    private SystemBucket() {}

    /** @throws PreconditionFailedException if a user has the name */
    public static Bucket create(KeplerCluster cluster) throws KeplerException {
        BucketInfo found;
        try {
            found = cluster.bucketInfo(NAME);
        } catch (NotFoundException missing) {
            found = cluster.createBucket(NAME, ReservedNotes.SYSTEM_SETTINGS);
        }
        if (!ReservedNotes.isSystem(found)) {
            throw new PreconditionFailedException(TAKEN);
        }
        return cluster.bucket(NAME);
    }

    /** Async twin of {@link #create}. */
    public static CompletableFuture<Bucket> createAsync(KeplerCluster cluster) {
        return cluster.bucketInfoAsync(NAME)
                .exceptionallyCompose(Futures.recover(
                        NotFoundException.class,
                        missing -> cluster.createBucketAsync(NAME, ReservedNotes.SYSTEM_SETTINGS)))
                .thenCompose(found -> ReservedNotes.isSystem(found)
                        ? completedFuture(cluster.bucket(NAME))
                        : failedFuture(new PreconditionFailedException(TAKEN)));
    }

    public static String lease(String target) {
        return "leases/" + target;
    }

    /** Says what it means that a target has no lease. */
    public static String withoutLease(String target) {
        return "no node has the target '" + target
                + "'. Name it in TARGETS_FILE (targetsFile) of every node, and restart them";
    }

    public static String state(String target, String bucket) {
        return STATES + target + "/" + bucket;
    }

    public static String failed(String target, String bucket) {
        return "failed/" + target + "/" + bucket;
    }
}
