package io.keplerfs.follow.backup;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the cluster of a node must restore, and then declares the mirrors. Each node runs it on one thread, at its start and
 * for each other cluster that it enters. A lease chooses the node that restores.
 *
 * <pre>
 * the cluster                  its target                         the node
 * has files or its mirrors     is not asked                       serves at once
 * has begun to restore         is asked by the holder of a lease  waits, and continues if that holder dies
 * is empty                     holds its own backup               restores when no predecessor can run
 * is empty                     is empty too                       serves, unless discovery remembers files
 * is empty                     is down, or holds something else   waits, and writes nothing there
 * </pre>
 */
public final class BackupSetup {
    static final String LEASE = "restore/lease";
    static final Duration TTL = Duration.ofSeconds(10);

    /** A holder renews its lease three times in each ttl. */
    private static final Duration SILENT_AFTER = TTL.dividedBy(2);

    private static final Duration OWNERS_JOIN_WITHIN = Duration.ofSeconds(5);

    /** An application creates its buckets as it starts. One that is missing for longer may be mistyped. */
    private static final Duration CREATED_WITHIN = Duration.ofSeconds(10);

    static final Duration LOOK_EVERY = Duration.ofMillis(500);
    private static final Duration RETRY_AFTER = Duration.ofSeconds(3);
    private static final Logger log = LoggerFactory.getLogger(BackupSetup.class);

    /** The node for which the setup runs. */
    public interface Host {
        /** Says why the node serves no calls yet. */
        void waitsBecause(String reason);

        /** Lets the node serve calls. The record is empty if the cluster has never restored. */
        void open(Optional<RestoreRecord> restore);

        /** Says why the mirrors are not declared. Empty once they are. */
        void lacksMirrors(String reason);

        /** Why nodes of a former cluster may still run. Empty if none can. */
        Optional<String> predecessor();

        /** Says which nodes of a former cluster run, although they had seemed dead. Empty if none is known to. */
        Optional<String> returnedPredecessor();

        /** Whether the node has left the cluster for which the setup began. Its findings then count no more. */
        boolean hasLeftCluster();

        /** Whether new owners are about to share the files, or this node is the founder that they still depend on. */
        boolean isClusterForming();

        /** The other clusters with files that discovery remembers. */
        List<UUID> formerClusters();

        /** How an operator makes discovery forget those. */
        String wayToForget();
    }

    private final BackupPlan plan;
    private final BackupEnvironment environment;
    private final KeplerCluster cluster;
    private final FollowClock clock;
    private final Host host;

    /** The lease as it was last seen. Empty if no node has ever taken it. */
    private Optional<String> leaseEtag = Optional.empty();

    private long silentAtNanos;
    private OptionalLong beginsAtNanos = OptionalLong.empty();
    private String logged = "";

    public BackupSetup(BackupPlan plan, BackupEnvironment environment, Host host) {
        this.plan = plan;
        this.environment = environment;
        this.cluster = environment.cluster();
        this.clock = environment.clock();
        this.host = host;
    }

    /**
     * Returns when the node serves and the mirrors are declared, or when the node has left its cluster.
     *
     * @param hasServed whether an earlier run on this disk has served calls, so that no restore can be due
     */
    public void run(boolean hasServed) throws InterruptedException {
        while (!host.hasLeftCluster()) {
            try {
                if (tryToOpen(hasServed)) {
                    break;
                }
                clock.pause(LOOK_EVERY);
            } catch (IOException | RuntimeException failure) {
                host.waitsBecause(explain(failure));
                clock.pause(isOfCluster(failure) ? LOOK_EVERY : RETRY_AFTER);
            }
        }
        long createdAtNanos = clock.after(CREATED_WITHIN);
        while (plan.backup().isPresent() && !host.hasLeftCluster()) {
            try {
                List<String> missing = declareMirrors(plan.backup().get());
                host.lacksMirrors(missing.isEmpty() || !clock.isDue(createdAtNanos) ? "" : warnOfMissing(missing));
                if (missing.isEmpty()) {
                    break;
                }
                clock.pause(LOOK_EVERY);
            } catch (KeplerException failure) {
                host.lacksMirrors("the backup has not begun: " + explain(failure));
                clock.pause(RETRY_AFTER);
            }
        }
    }

    private String warnOfMissing(List<String> buckets) {
        String text = "the backup names the buckets " + String.join(", ", buckets)
                + ", which do not exist. Create them, or correct their names";
        if (!text.equals(logged)) {
            logged = text;
            log.warn("{}", text);
        }
        return text;
    }

    static void requireRunning(Exception failure) throws InterruptedException {
        if (Thread.interrupted() || (failure instanceof UnavailableException refused && refused.isClosed())) {
            throw new InterruptedException();
        }
    }

    /** The failures of a target are wrapped. */
    private static boolean isOfCluster(Exception failure) {
        return failure instanceof UnavailableException;
    }

    /** Logs each new problem once. Health reports an outage of the cluster by itself. */
    private String explain(Exception failure) throws InterruptedException {
        requireRunning(failure);
        String text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        if (isOfCluster(failure)) {
            return "this node has yet to learn whether its cluster must restore the backup: " + Excerpt.ofMessage(text);
        } else if (!text.equals(logged)) {
            logged = text;
            log.warn("{}", text, failure instanceof RuntimeException ? failure : null);
        }
        return text;
    }

    private boolean tryToOpen(boolean hasServed) throws IOException {
        Stage stage = hasServed ? new Stage(RestoreRecord.read(cluster), true) : stage();
        if (stage.isOpen) {
            host.open(stage.restore);
            return true;
        } else if (isLeaseInUse()) {
            host.waitsBecause(stage.restore.map(RestoreRecord::describe).orElse("another node restores the backup"));
            return false;
        }
        Map<String, Target> sources = new RestoreSources(plan, environment).find(stage.restore, host);
        if (sources.isEmpty()) {
            declareMirrors(plan.backup().orElseThrow());
            host.open(Optional.empty());
            return true;
        }
        boolean adopts = plan.backup().filter(sources::containsValue).isPresent();
        Optional<String> predecessor = stage.restore.isEmpty() ? host.predecessor() : host.returnedPredecessor();
        if (adopts && predecessor.isPresent()) {
            host.waitsBecause("the restore of the backup waits, because " + predecessor.get());
        } else if (stage.restore.isPresent() || !awaitsOwners()) {
            restoreInTurn(sources);
        }
        return false;
    }

    /** If the founder restored alone and died, the others would wait for its disk. Instances that start together spare them that. */
    private boolean awaitsOwners() {
        beginsAtNanos = OptionalLong.of(beginsAtNanos.orElse(clock.after(OWNERS_JOIN_WITHIN)));
        return !clock.isDue(beginsAtNanos.getAsLong()) && host.isClusterForming();
    }

    private record Stage(Optional<RestoreRecord> restore, boolean isOpen) {}

    /** A restore writes its record before its first file. So files only count if there is still no record after they were seen. */
    private Stage stage() throws KeplerException {
        Optional<RestoreRecord> restore = RestoreRecord.read(cluster);
        if (restore.isEmpty() && isInUse()) {
            restore = RestoreRecord.read(cluster);
            return new Stage(restore, restore.map(RestoreRecord::isDone).orElse(true));
        }
        return new Stage(restore, restore.filter(RestoreRecord::isDone).isPresent());
    }

    private boolean isInUse() throws KeplerException {
        for (String bucket : plan.buckets()) {
            Optional<BucketInfo> found = environment.find(bucket);
            if (found.isPresent() && (hasMirror(found.get().settings()) || hasFiles(bucket))) {
                return true;
            }
        }
        for (BucketInfo other : cluster.buckets()) {
            if (hasFiles(other.name())) {
                return true;
            }
        }
        return false;
    }

    private boolean hasMirror(BucketSettings settings) {
        return plan.backup()
                .flatMap(target -> FollowRule.in(settings, target.name()))
                .isPresent();
    }

    private boolean hasFiles(String bucket) throws KeplerException {
        return new RestoreDestination(cluster, bucket).hasFiles("");
    }

    /** A node that waits for the lease cannot report the progress. So it asks for the lease only when its holder has fallen silent. */
    private boolean isLeaseInUse() throws KeplerException {
        Optional<String> etag;
        try {
            etag = cluster.bucket(SystemBucket.NAME).find(LEASE).map(FileInfo::etag);
        } catch (NotFoundException noSystemBucket) {
            etag = Optional.empty();
        }
        if (!etag.equals(leaseEtag)) {
            leaseEtag = etag;
            silentAtNanos = clock.after(SILENT_AFTER);
        }
        return etag.isPresent() && !clock.isDue(silentAtNanos);
    }

    private void restoreInTurn(Map<String, Target> sources) throws IOException {
        LeaseOptions options = LeaseOptions.of(environment.node(), TTL);
        try {
            environment
                    .leases()
                    .hold(
                            SystemBucket.create(cluster),
                            LEASE,
                            leaseEtag.isPresent() ? options : options.withPatience(Duration.ZERO),
                            lease -> restore(sources, lease));
        } catch (KeplerException notHeld) {
            if (!isLeaseInUse()) {
                throw notHeld;
            }
        }
    }

    private void restore(Map<String, Target> sources, Lease lease) throws IOException {
        Stage stage = stage();
        if (stage.isOpen) {
            return;
        }
        RestoreRecord record = stage.restore.orElseGet(
                () -> RestoreRecord.beginning(List.copyOf(sources.keySet()), host.formerClusters()));
        if (!sources.keySet().containsAll(record.left())) {
            throw new OperatorNeededException("another node has begun to restore the buckets " + record.left()
                    + ", and this one finds backups only of " + sources.keySet()
                    + ". Give all nodes the same settings");
        }
        new ClusterRestore(plan, environment, lease, host, record).run(sources);
    }

    /**
     * A mirror that exists keeps its options and its pause. Returns the buckets that do not exist yet. Their creator chooses their
     * settings, so the backup waits for them.
     */
    private List<String> declareMirrors(Target target) throws KeplerException {
        List<String> missing = new ArrayList<>();
        for (String bucket : plan.buckets()) {
            Optional<BucketInfo> found = environment.find(bucket);
            if (found.isEmpty()) {
                missing.add(bucket);
                continue;
            }
            BucketSettings present = found.get().settings();
            if (!hasMirror(present)) {
                SystemBucket.create(cluster);
                BucketSettings marked = markIfTrash(bucket, present);
                FollowRule mirror = FollowRule.mirror(target.name(), clock.clusterMillis(), MirrorOptions.defaults());
                cluster.changeBucket(
                        bucket, now -> hasMirror(now) ? now : mirror.addTo(now.equals(present) ? marked : now));
                log.info("bucket {} is backed up to {}", bucket, target.name());
            }
        }
        return missing;
    }

    /** A sweep uses no trash without its mark, and the settings may create the trash before the first sweep does. */
    private BucketSettings markIfTrash(String bucket, BucketSettings settings) throws KeplerException {
        Optional<String> swept = plan.buckets().stream()
                .filter(other -> new UploadPath(other, "").trash().equals(bucket))
                .findAny();
        return swept.isPresent() && settings.equals(BucketSettings.DEFAULTS) && !hasFiles(bucket)
                ? settings.withNote(UploadPath.TRASH_MARK, swept.get())
                : settings;
    }
}
