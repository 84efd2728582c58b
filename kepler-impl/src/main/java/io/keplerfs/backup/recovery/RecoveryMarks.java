package io.keplerfs.backup.recovery;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.StateDate;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Tells how far the recovery of a bucket has come.
 *
 * <pre>
 *                  NEW                     RESTORING                      LIVE
 * mirror restore   sets the settings once  continues, with ACLs           keeps the settings, and names what it brings back
 * apply --restore  the same                continues                      writes no file, and compares
 * other apply      waits if it is empty    waits, unless --without-files  adds no setting
 * </pre>
 *
 * <p>A stored mark is the empty file {@code applied/buckets/NAME/MARK/CREATED} of the system bucket. It has the mark in lower case, and
 * the creation of the bucket in milliseconds since 1970. No stored mark is ever removed.
 */
public record RecoveryMarks(Set<Mark> marks) {
    /** Those of a missing bucket. */
    public static final RecoveryMarks NONE = new RecoveryMarks(Set.of());

    /** The columns of the table above. */
    public enum Stage {
        NEW,
        RESTORING,
        LIVE
    }

    /** The traces of a recovery. */
    public enum Mark {
        /** A restore has begun. It is stored, or a note of the bucket tells it. */
        BEGUN,
        /** A restore has ended without a failure or was to a time, or the bucket has adopted a backup. It is stored. */
        RESTORED,
        /** An apply has admitted the clients. It is stored. */
        OPENED,
        /** A note of the bucket tells it. */
        PROMOTED,
        /** The id of a file tells it. That is the only trace of an earlier release, and of a caller who may not store marks. */
        RESTORED_FILE,
        /** Likewise, for a restore to a time. */
        FILE_OF_A_TIME
    }

    public Stage stage() {
        if (has(Mark.RESTORED) || has(Mark.OPENED) || has(Mark.PROMOTED) || has(Mark.FILE_OF_A_TIME)) {
            return Stage.LIVE;
        } else if (has(Mark.BEGUN)) {
            return Stage.RESTORING;
        }
        return has(Mark.RESTORED_FILE) ? Stage.LIVE : Stage.NEW;
    }

    public boolean has(Mark mark) {
        return marks.contains(mark);
    }

    /** Reads all marks but those of files, with one request. */
    public static RecoveryMarks read(KeplerCluster cluster, BucketInfo bucket) throws KeplerException {
        try {
            return of(bucket, keysBelow(cluster, prefixOf(bucket)));
        } catch (ForbiddenException noOperator) {
            return of(bucket, Set.of());
        }
    }

    /** As {@link #read}, for a caller that has listed the system bucket. */
    public static RecoveryMarks of(BucketInfo bucket, Set<String> stored) {
        Set<Mark> found = EnumSet.allOf(Mark.class);
        found.removeIf(mark -> !stored.contains(keyOf(bucket, mark)));
        if (bucket.settings().notes().containsKey(RestorePlan.RESTORING)) {
            found.add(Mark.BEGUN);
        }
        if (bucket.settings().notes().containsKey(RestorePlan.PROMOTED)) {
            found.add(Mark.PROMOTED);
        }
        return new RecoveryMarks(found);
    }

    /** Adds the marks of files. It lists the whole bucket. */
    public RecoveryMarks withFilesOf(Bucket bucket) throws KeplerException {
        Set<Mark> found = new HashSet<>(marks);
        list(bucket, "", file -> {
            switch (StateDate.of(file, Instant.EPOCH).writer()) {
                case MIRROR_RESTORE -> found.add(Mark.RESTORED_FILE);
                case MIRROR_RESTORE_TO_A_TIME -> found.add(Mark.FILE_OF_A_TIME);
                default -> {}
            }
        });
        return new RecoveryMarks(found);
    }

    /** Returns false if the caller may not, or if the cluster cannot have a system bucket. */
    public static boolean store(KeplerCluster cluster, BucketInfo bucket, Mark mark) throws KeplerException {
        try {
            SystemBucket.create(cluster).put(keyOf(bucket, mark), new byte[0]);
            return true;
        } catch (ForbiddenException | PreconditionFailedException refused) {
            return false;
        }
    }

    /** Lists the system bucket, which may be missing. */
    public static Set<String> keysBelow(KeplerCluster cluster, String prefix) throws KeplerException {
        Set<String> keys = new HashSet<>();
        try {
            list(cluster.bucket(SystemBucket.NAME), prefix, file -> keys.add(file.key()));
            return keys;
        } catch (NotFoundException missing) {
            return Set.of();
        }
    }

    private static void list(Bucket bucket, String prefix, Consumer<FileInfo> visitor) throws KeplerException {
        for (Optional<ListOptions> next = Optional.of(ListOptions.prefix(prefix)); next.isPresent(); ) {
            ListPage page = bucket.listPage(next.get());
            page.files().forEach(visitor);
            next = page.next().map(next.get()::withAfter);
        }
    }

    private static String prefixOf(BucketInfo bucket) {
        return "applied/buckets/" + bucket.name() + "/";
    }

    private static String keyOf(BucketInfo bucket, Mark mark) {
        return prefixOf(bucket) + mark.name().toLowerCase(Locale.ROOT) + "/"
                + bucket.createdAt().toEpochMilli();
    }
}
