package io.keplerfs.backup.restore;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.recovery.ClientDeletes;
import io.keplerfs.backup.recovery.ProgressMeter;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.backup.site.BytesContent;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.RestorePlan;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Holds the copy that a mirror makes of one file, and restores it with the code of {@code kepler mirror restore}. It needs no target
 * and no thread. The copy is dated before every file, so no clock decides whether a restore may replace one.
 */
public final class FileBackup {
    private final Site.Entry entry;
    private final Site.Content content;

    /** @param file a snapshot with the stored bytes */
    public FileBackup(FileSnapshot file) throws IOException {
        FileInfo info = file.info();
        StoredContent stored = StoredContent.of(file);
        try (InputStream bytes = stored.stream(0, stored.sizeBytes())) {
            content = new BytesContent(bytes.readAllBytes(), stored.description());
        }
        Origin origin = new Origin(
                Fingerprint.of(info), CheckedStream.sha256(content), Instant.EPOCH, new MirrorMark("0".repeat(16), 1));
        entry = new Site.Entry(info.key(), info.sizeBytes(), info.etag(), Optional.empty(), Optional.of(origin));
    }

    /** Makes one attempt, and leaves the settings of the bucket alone. */
    @SuppressWarnings("NullAway") // A proof that loads no index needs no walk.
    public MirrorCopy.Finding restore(Bucket bucket, boolean overwrites, Instant now, long clusterMillis)
            throws IOException {
        Site site = answering(Site.class, Map.of("open", content, "statPinned", Optional.of(entry)));
        RestorePlan.Backup backup =
                new RestorePlan.Backup(RestorePlan.Tool.MIRROR_RESTORE, bucket.name(), Optional.empty(), false, true);
        RestorePlan plan = new RestorePlan(backup, bucket.name(), BucketSettings.DEFAULTS, true, false);
        MirrorCopy.RestoreOptions options = MirrorCopy.RestoreOptions.defaults().withOverwrite(overwrites);
        FollowClock clock =
                answering(FollowClock.class, Map.of("wall", now, "clusterMillis", clusterMillis, "nanoTime", 0L));
        try (BackupProof proof = new BackupProof(site, null, Optional.empty())) {
            return new FileRestore(
                            bucket,
                            site,
                            proof,
                            plan,
                            new RestoredGrants(plan, Optional.empty()),
                            new RestoredHolds(false, false, false),
                            RecoveryMarks.Stage.NEW,
                            new ClientDeletes(bucket, now, clock),
                            false,
                            new ProgressMeter(bucket.name(), BackupProgress.Step.RESTORE, unheard -> {}, new Object()),
                            clock,
                            true,
                            false,
                            Instant.EPOCH,
                            options)
                    .run(entry.key(), entry, Instant.EPOCH);
        }
    }

    private static <T> T answering(Class<T> type, Map<String, Object> answers) {
        return Reflection.newProxy(type, (self, method, arguments) -> {
            if (!answers.containsKey(method.getName())) {
                throw new UnsupportedOperationException("the backup of one file cannot answer " + method);
            }
            return answers.get(method.getName());
        });
    }
}
