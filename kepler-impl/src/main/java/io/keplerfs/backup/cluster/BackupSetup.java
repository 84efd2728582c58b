package io.keplerfs.backup.cluster;

import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.inner.BucketSearch;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.restore.RestoreDestination;
import io.keplerfs.text.Excerpt;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the cluster of a node must restore. Each node runs it on one thread, at its start and
 * for each other cluster that it enters. A lease chooses the node that restores.
 *
 * <pre>
 * the cluster                  its target                         the node
 * has files or its mirrors     is tried by a new instance         serves, unless the target refuses the backup
 * has begun to restore         is asked by the holder of a lease  waits, and continues if that holder dies
 * is empty                     holds its own backup               adopts and restores it, once its lease has ended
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

    private static final Duration LOOK_EVERY = Duration.ofMillis(500);
    private static final Duration RETRY_AFTER = Duration.ofSeconds(3);
    private static final Logger log = LoggerFactory.getLogger(BackupSetup.class);

    /** The node for which the setup runs. */
    public interface Host {
        /** Says why the node serves no calls yet. */
        void waitsBecause(String reason);

        /** Lets the node serve calls. The record is empty if the cluster has never restored. */
        void open(Optional<RestoreRecord> restore);

        /** False if an earlier run on this disk has served calls with the same settings of the target. */
        boolean isNewToTarget();

        /** Whether the node has left the cluster for which the setup began. Its findings then count no more. */
        boolean hasLeftCluster();

        /** Whether new owners are about to share the files, or this node is the founder that they still depend on. */
        boolean isClusterForming();

        /** Tells the members that earlier requests may have run in the lost cluster. The result tells whether enough of them know it. */
        BooleanSupplier announceRestore();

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
    private final OwnCluster own;
    private final BackupKeeper keeper;

    /** The lease as it was last seen. Empty if no node has ever taken it. */
    private Optional<String> leaseEtag = Optional.empty();

    private long silentAtNanos;
    private OptionalLong beginsAtNanos = OptionalLong.empty();
    private String logged = "";

    public BackupSetup(BackupPlan plan, BackupEnvironment environment, Host host, OwnCluster own, BackupKeeper keeper) {
        this.own = own;
        this.keeper = keeper;
        this.plan = plan;
        this.environment = environment;
        this.cluster = environment.cluster();
        this.clock = environment.clock();
        this.host = host;
    }

    /**
     * Returns when the node serves, or has left its cluster.
     *
     * @param hasServed whether an earlier run on this disk has served calls, so that no restore can be due
     */
    public void run(boolean hasServed) throws InterruptedException {
        while (!host.hasLeftCluster()) {
            try {
                Outcome outcome = tryToOpen(hasServed);
                if (outcome == Outcome.OPENED) {
                    keeper.leaseWatch().forget();
                    break;
                } else if (outcome == Outcome.WAITS) {
                    clock.pause(LOOK_EVERY);
                }
            } catch (IOException | RuntimeException failure) {
                host.waitsBecause(explain(failure));
                clock.pause(isOfCluster(failure) ? LOOK_EVERY : RETRY_AFTER);
            }
        }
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

    private enum Outcome {
        OPENED,
        /** The restore has ended, so the next attempt opens. */
        RESTORED,
        WAITS
    }

    private Outcome tryToOpen(boolean hasServed) throws IOException {
        Stage stage = hasServed ? new Stage(RestoreRecord.read(cluster), true) : stage();
        if (stage.isOpen) {
            if (plan.backup().isPresent() && host.isNewToTarget()) {
                new TargetAdmission(plan, environment, plan.backup().get()).require();
            }
            learnState();
            host.open(stage.restore);
            return Outcome.OPENED;
        } else if (isLeaseInUse()) {
            host.waitsBecause(stage.restore.map(RestoreRecord::describe).orElse("another node restores the backup"));
            return Outcome.WAITS;
        }
        Optional<RestoreSources.Found> sources =
                new RestoreSources(plan, environment, own, keeper.leaseWatch()).find(host, stage.restore.isPresent());
        if (sources.isEmpty()) {
            // The backup has its lineage before the cluster has its first file.
            BackupState first = CatalogUpdate.of(plan, environment, own).run(/* isAwaited= */ false);
            if (!first.refusal().isEmpty()) {
                throw new OperatorNeededException(first.refusal());
            }
            learnState();
            host.open(Optional.empty());
            return Outcome.OPENED;
        } else if (stage.restore.isPresent() || !awaitsOwners()) {
            return restoreInTurn(sources.get());
        }
        return Outcome.WAITS;
    }

    /** The first call of the application may already ask how old the lease is. */
    private void learnState() throws KeplerException {
        Optional<UUID> self = own.id();
        if (plan.backup().isPresent() && self.isPresent()) {
            keeper.learn(self.get(), BackupState.read(cluster, plan.backup().get()));
        }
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
        for (String name : BucketSearch.names(cluster, any -> true)) {
            if (environment
                            .find(name)
                            .filter(found -> hasMirror(found.settings()))
                            .isPresent()
                    || hasFiles(name)) {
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

    private Outcome restoreInTurn(RestoreSources.Found sources) throws IOException {
        LeaseOptions options = LeaseOptions.of(environment.node(), TTL);
        try {
            environment
                    .leases()
                    .hold(
                            SystemBucket.create(cluster),
                            LEASE,
                            leaseEtag.isPresent() ? options : options.withPatience(Duration.ZERO),
                            lease -> restore(sources, lease));
            return Outcome.RESTORED;
        } catch (KeplerException notHeld) {
            if (!isLeaseInUse()) {
                throw notHeld;
            }
            return Outcome.WAITS;
        }
    }

    private void restore(RestoreSources.Found sources, Lease lease) throws IOException {
        Stage stage = stage();
        if (stage.isOpen) {
            return;
        }
        RestoreRecord record = stage.restore.orElseGet(
                () -> RestoreRecord.beginning(List.copyOf(sources.buckets().keySet()), host.formerClusters()));
        if (!sources.buckets().keySet().containsAll(record.left())) {
            throw new OperatorNeededException("another node has begun to restore the buckets " + record.left()
                    + ", and this one finds backups only of "
                    + sources.buckets().keySet()
                    + ". Give all nodes the same settings");
        }
        new ClusterRestore(plan, environment, lease, host, own, record).run(sources);
    }
}
