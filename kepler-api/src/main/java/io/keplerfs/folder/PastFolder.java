package io.keplerfs.folder;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.restore.RestorePlan;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * The files of a folder as they were at one time, in a bucket that keeps versions. A handle: making one does no I/O. Thread-safe. Calls
 * run, fail and report as those of a {@link Folder}. See docs/java/versions.md.
 *
 * <pre>{@code
 * PastFolder past = PastFolder.of(cluster, "reports", "2026/", time);
 * past.restoreInto("earlier-reports", FolderOptions.defaults());
 * past.restore(FolderOptions.defaults());
 * }</pre>
 *
 * <p>For each key, the newest version or marker counts whose date is not after the time. Dates come from the wall clocks of the nodes,
 * so this is no atomic snapshot of several files. A version or marker that a caller has removed by its id counts as never written.
 */
public final class PastFolder {
    /** A restore sends no content, so its speed depends on how many keys share a round trip and an fsync. */
    private static final int PARALLELISM = 256;

    /** The files on their way are spread over so many requests. */
    private static final int MOST_BATCHES = 8;

    private final KeplerCluster cluster;
    private final Folder folder;
    private final String path;
    private final Instant time;

    private PastFolder(KeplerCluster cluster, String bucket, String path, Instant time) {
        this.cluster = cluster;
        this.folder = Folder.of(cluster.bucket(bucket), path);
        this.path = path;
        this.time = Objects.requireNonNull(time, "time");
    }

    /**
     * The files below a path, or one file.
     *
     * @param path empty for the whole bucket. Without a slash at its end it means the file with this key and the folder with this
     *     name, so {@code log} never means {@code logo.png}
     */
    public static PastFolder of(KeplerCluster cluster, String bucket, String path, Instant time) {
        return new PastFolder(cluster, bucket, path, time);
    }

    /**
     * Makes the files of that time the current ones. It copies each older version with its content type, metadata and notes, but
     * with the default retention of the bucket in place of its hold. No byte moves. A file that was deleted at that time gets a marker. No version is removed, so a restore to the
     * time before this call takes it back.
     *
     * <p>A file gets no grant that the replaced one lacks, but see {@link FolderOptions#withApplySettings}. It fails, also in a dry run,
     * if the cluster cannot decrypt its older version.
     *
     * <p>A file fails if somebody writes it between the listing and its restore. A repetition leaves the restored files {@linkplain
     * FileResult.Action#UNCHANGED unchanged}.
     *
     * <p>A file also fails, and stays as it is, if the version that it had at that time may be gone because of
     * lifecycle rules, or because versioning was off or suspended. If whole files may be gone without a trace, one more failure with the name {@code *} says so.
     *
     * @param options with {@link FolderOptions#withDelete()}, a file that was created after that time is deleted. Otherwise it is
     *     {@linkplain FileResult.Action#SKIPPED skipped}
     * @throws InvalidRequestException unless the versioning of the bucket is on
     * @throws NotFoundException if the path has no version and no marker
     */
    public FolderReport restore(FolderOptions options) throws IOException {
        return restoreInto(folder.bucket().name(), options);
    }

    /**
     * As {@link #restore}, but writes the same keys in another bucket of the cluster. A bucket that is missing, or has no files and no
     * settings, gets versioning, the encryption of the source, and each {@code Deny} of its policy. Another bucket gets those denials
     * only with {@link FolderOptions#withApplySettings}. In one that keeps no versions, a file fails that would be replaced or
     * deleted. Keys that the source never had are left alone. A restored file has only the grants that count for its original, and
     * that the latest version of the original has too.
     *
     * @throws io.keplerfs.PreconditionFailedException if the bucket would lack a {@code Deny} of reads that the source has
     */
    public FolderReport restoreInto(String bucket, FolderOptions options) throws IOException {
        Folder target = Folder.of(cluster.bucket(bucket), path);
        boolean inPlace = bucket.equals(folder.bucket().name());
        int files = options.withDefaultParallelism(PARALLELISM).parallelism();
        int batches = Math.min(files, MOST_BATCHES);
        return FolderRun.execute(
                "restore " + this + (inPlace ? "" : " into " + bucket),
                target.forTransfer(options.withParallelism(batches)),
                run -> {
                    BucketInfo source = cluster.bucketInfo(folder.bucket().name());
                    requireVersions(source, inPlace);
                    HistoryGaps gaps = HistoryGaps.read(source, folder.bucket().versions(), path, time);
                    FolderRestore.requireHistory(folder, path, gaps);
                    RestoreDestination destination = new RestoreDestination(cluster, bucket);
                    boolean exists = inPlace || destination.find().isPresent();
                    RestorePlan.Backup backup = new RestorePlan.Backup(
                            RestorePlan.Tool.RESTORE, source.name(), Optional.of(source.settings()), true, true);
                    RestorePlan plan =
                            destination.prepareWithDenials(backup, options.appliesSettings(), options.dryRun());
                    RestoreWrites writes =
                            new RestoreWrites(run, folder.bucket(), target.bucket(), plan, files / batches);
                    FolderRestore restore = new FolderRestore(run, folder, path, time, plan, gaps, writes);
                    if (inPlace) {
                        restore.inPlace();
                    } else if (exists) {
                        restore.into(target, plan.present().versioning() == Versioning.ON);
                    } else {
                        restore.intoEmpty();
                    }
                    if (!inPlace && !options.dryRun()) {
                        run.awaitIdle();
                        destination.change(plan::afterSelection);
                    }
                });
    }

    private static void requireVersions(BucketInfo source, boolean inPlace) throws KeplerException {
        String bucket = source.name();
        Versioning versioning = source.settings().versioning();
        if (versioning == Versioning.OFF) {
            throw new InvalidRequestException(
                    "the bucket " + bucket + " keeps no versions, so it has no past to restore."
                            + " 'kepler buckets --keep-versions " + bucket + "' keeps them from now on");
        } else if (versioning == Versioning.SUSPENDED && inPlace) {
            throw new InvalidRequestException(
                    "the versioning of the bucket " + bucket + " is suspended, so a restore would"
                            + " replace files for good. Turn it on, or restore into another bucket");
        }
    }

    /** Such as {@code reports/2026/ as of 2026-03-01T12:00:00Z}. */
    @Override
    public String toString() {
        return folder.bucket().name() + "/" + path + " as of " + time;
    }
}
