package io.keplerfs.inner;

import io.keplerfs.BucketSettings;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.text.S3Notes;

/** Sets up the private bucket that has the trash of another bucket, the states of its sweeps, and its {@link Variants}. */
public final class TrashBucket {
    /** A copy keeps its S3 grants for its return. This ownership takes their effect away meanwhile. */
    private static final String IGNORES_GRANTS =
            "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>";

    private TrashBucket() {}

    /** Creates the trash unless it exists, and gives it the encryption that its bucket has now. */
    public static void prepare(KeplerCluster cluster, UploadPath path) throws KeplerException {
        String encryption = cluster.bucketInfo(path.bucket()).settings().notes().getOrDefault(S3Notes.ENCRYPTION, "");
        try {
            BucketSettings present = settingsOfTrash(cluster, path, encryption);
            if (!path.bucket().equals(present.notes().get(UploadPath.TRASH_MARK))) {
                throw new PreconditionFailedException("the bucket " + path.trash()
                        + " was not made by a sweep, so others may read it. Move its files elsewhere, and delete it");
            } else if (!present.equals(withGuards(present, encryption))) {
                cluster.changeBucket(path.trash(), settings -> withGuards(settings, encryption));
            }
        } catch (ForbiddenException refused) {
            throw new ForbiddenException(
                    "the trash cannot be set up. An access key needs read, write and buckets for " + path.trash() + ": "
                            + refused.getMessage(),
                    refused);
        }
    }

    private static BucketSettings settingsOfTrash(KeplerCluster cluster, UploadPath path, String encryption)
            throws KeplerException {
        try {
            return cluster.bucketInfo(path.trash()).settings();
        } catch (NotFoundException first) {
            BucketSettings marked = BucketSettings.DEFAULTS.withNote(UploadPath.TRASH_MARK, path.bucket());
            return cluster.createBucket(path.trash(), withGuards(marked, encryption))
                    .settings();
        }
    }

    /** A trash stays encrypted, also if its bucket does not. */
    private static BucketSettings withGuards(BucketSettings settings, String encryption) {
        BucketSettings closed = settings.withNote(S3Notes.OWNERSHIP, IGNORES_GRANTS);
        return encryption.isEmpty() ? closed : closed.withNote(S3Notes.ENCRYPTION, encryption);
    }
}
