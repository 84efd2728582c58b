package io.keplerfs.follow.backup;

import io.keplerfs.KeplerCluster;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.lock.LeaseOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Watches the files that the restore of a cluster has left out, and tells the node when they are back. Confined to one thread. */
final class LeftOutFiles {
    private static final Duration LOOK_FOR_FILES_EVERY = Duration.ofSeconds(30);
    private static final Logger log = LoggerFactory.getLogger(LeftOutFiles.class);

    private final BackupEnvironment environment;
    private final BackupSetup.Host host;

    /** The record as it was last read. */
    private RestoreRecord stored;

    LeftOutFiles(BackupEnvironment environment, BackupSetup.Host host, RestoreRecord ended) {
        this.environment = environment;
        this.host = host;
        this.stored = ended;
    }

    /** Returns when no file is missing, or when the node has left its cluster. */
    void awaitReturn() throws InterruptedException {
        FollowClock clock = environment.clock();
        long lookAtNanos = clock.nanoTime();
        while (!host.hasLeftCluster() && !stored.kept().isEmpty()) {
            if (clock.isDue(lookAtNanos)) {
                try {
                    forgetReturnedFiles();
                } catch (IOException | RuntimeException failure) {
                    BackupSetup.requireRunning(failure);
                    log.debug("the files that the restore has left out are unknown", failure);
                }
                lookAtNanos = clock.after(LOOK_FOR_FILES_EVERY);
            }
            clock.pause(BackupSetup.LOOK_EVERY);
        }
    }

    /** The record changes too, so that a later delete of such a file does not count as a gap again. */
    private void forgetReturnedFiles() throws IOException {
        KeplerCluster cluster = environment.cluster();
        RestoreRecord read = RestoreRecord.read(cluster).orElseThrow();
        RestoreRecord now = read.withoutReturnedFiles(cluster);
        stored = read;
        host.update(now);
        if (read.isDone() && !now.equals(read)) {
            LeaseOptions options = LeaseOptions.of(environment.node(), BackupSetup.TTL);
            environment.leases().hold(cluster.bucket(SystemBucket.NAME), BackupSetup.LEASE, options, lease -> {
                if (RestoreRecord.read(cluster).equals(Optional.of(read))) {
                    now.write(cluster, lease.token());
                }
            });
        }
    }
}
