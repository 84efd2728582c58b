package io.keplerfs.follow.backup;

import io.keplerfs.KeplerException;
import io.keplerfs.follow.backup.WholeRestore.Layer;
import io.keplerfs.follow.mirror.SiteCopy;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.lock.Lease;
import io.keplerfs.restore.InnerCopy;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Restores and adopts the buckets that a {@link RestoreRecord} has left, while this node holds the lease. For one attempt. */
final class ClusterRestore {
    private static final Duration STORE_EVERY = Duration.ofSeconds(2);
    private static final Duration LOG_EVERY = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(ClusterRestore.class);

    private final BackupPlan plan;
    private final BackupEnvironment environment;
    private final FollowClock clock;
    private final Lease lease;
    private final BackupSetup.Host host;

    /** The listener of a restore runs on one thread at a time, and never beside the caller. */
    private volatile RestoreRecord record;

    private volatile long storeAtNanos;
    private volatile long logAtNanos;

    ClusterRestore(
            BackupPlan plan, BackupEnvironment environment, Lease lease, BackupSetup.Host host, RestoreRecord record) {
        this.plan = plan;
        this.environment = environment;
        this.clock = environment.clock();
        this.lease = lease;
        this.host = host;
        this.record = record;
    }

    void run(Map<String, Target> sources) throws IOException {
        List<IncompleteRestoreException> incomplete = new ArrayList<>();
        for (String bucket : record.left()) {
            Target source = Optional.ofNullable(sources.get(bucket)).orElseThrow();
            try {
                logAtNanos = clock.nanoTime();
                restore(bucket, source);
            } catch (IncompleteRestoreException gaps) {
                incomplete.add(gaps);
            } catch (IOException | UncheckedIOException failure) {
                String problem = Excerpt.ofMessage(String.valueOf(failure.getMessage()));
                if (!Thread.currentThread().isInterrupted()) {
                    store(record.withProblem(problem));
                }
                throw new IOException(
                        "the restore of " + subjectOf(bucket, source) + " has stopped, and is tried again: " + problem,
                        failure);
            }
        }
        if (!incomplete.isEmpty()) {
            store(record.withProblem(IncompleteRestoreException.describe(incomplete, plan.restoreWithout())));
            throw new OperatorNeededException("the restore has not ended: " + record.problem());
        }
    }

    private void restore(String bucket, Target source) throws IOException {
        var unused = environment.findOrCreate(bucket);
        Optional<Target> base = new RestoreSources(plan, environment).baseOf(source, bucket);
        if (base.isPresent()) {
            restore(bucket, base.get(), Layer.BASE);
        }
        restore(bucket, source, base.isPresent() ? Layer.OVER_BASE : Layer.ONLY);
        store(record.after(bucket));
    }

    private void restore(String bucket, Target source, Layer layer) throws IOException {
        long beganNanos = clock.nanoTime();
        String subject = subjectOf(bucket, source);
        tell("restoring " + subject);
        try (TargetLink link = environment.links().apply(source);
                SiteCopy copy = new SiteCopy(
                        environment.cluster(), bucket, environment.sites().open(link, bucket), link)) {
            boolean isOwn = plan.backup().equals(Optional.of(source));
            RestorePass pass = new WholeRestore(
                            copy, subject, layer, isOwn, plan.restoreWithout(), record.problem(), this::report)
                    .run();
            if (isOwn) {
                adopt(copy, source, bucket);
            }
            log.info(
                    "restored {} in {} ms: {}{}",
                    subject,
                    (clock.nanoTime() - beganNanos) / 1_000_000,
                    pass.progress(),
                    pass.completeAt()
                            .map(time -> ". The backup is as of " + time)
                            .orElse(""));
        }
    }

    private static String subjectOf(String bucket, Target source) {
        return "bucket " + bucket + " from " + source.name();
    }

    /** The restore has just compared each file, and another cluster may have taken the backup since it began. */
    private void adopt(SiteCopy copy, Target target, String bucket) throws IOException {
        if (!new RestoreSources(plan, environment).holdsOwnBackup(target, bucket)) {
            throw new OperatorNeededException("the backup has vanished from the target");
        }
        Optional<String> predecessor = host.returnedPredecessor();
        if (predecessor.isPresent()) {
            throw new OperatorNeededException(predecessor.get());
        }
        requireLease();
        copy.ownedBy(plan.ownerTags()).adopt(InnerCopy.Adoption.COMPARED, finding -> {}, report -> {});
    }

    /** A former restorer must stop, or it could bring back a file that the application has deleted since. */
    private void report(Supplier<String> progress) {
        try {
            requireLease();
            if (clock.isDue(storeAtNanos)) {
                tell(progress.get());
            }
        } catch (IOException lost) {
            throw new UncheckedIOException(lost.getMessage(), lost);
        }
    }

    private void requireLease() throws IOException {
        if (!lease.isHeld()) {
            throw new IOException("this node has lost its lease");
        }
    }

    private void tell(String progress) throws KeplerException {
        host.waitsBecause(record.withProgress(progress).describe());
        if (clock.isDue(logAtNanos)) {
            logAtNanos = clock.after(LOG_EVERY);
            log.info("{}", progress);
        }
        store(record.withProgress(progress));
    }

    private void store(RestoreRecord next) throws KeplerException {
        // A write that fails may still appear. No later one may take back that the restore has ended.
        record = next;
        next.write(environment.cluster(), lease.token());
        storeAtNanos = clock.after(STORE_EVERY);
    }
}
