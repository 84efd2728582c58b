package io.keplerfs.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.Kind;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.follow.feed.BucketFollower;
import io.keplerfs.follow.feed.FollowerState;
import io.keplerfs.follow.feed.SystemBucket;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Makes the status of followers from their rules, states and leases, for one call. Every node can do that, so a lag grows also when no
 * follower runs. It never blocks.
 */
final class StatusReader {
    /** Longer than it takes another node to take over. */
    private static final Duration UNATTENDED_AFTER = Duration.ofSeconds(30);

    private static final int READS_AT_ONCE = 32;

    private record Name(String bucket, String target) {}

    private final KeplerCluster cluster;
    private final Bucket system;
    private final LongSupplier clusterMillis;
    private final Set<String> ownTargets;

    /** When the lease of each target was last written. */
    private final Map<String, CompletableFuture<Long>> renewed = new ConcurrentHashMap<>();

    /** @param ownTargets the names of the targets that this node has */
    StatusReader(KeplerCluster cluster, LongSupplier clusterMillis, Set<String> ownTargets) {
        this.ownTargets = ownTargets;
        this.cluster = cluster;
        this.system = cluster.bucket(SystemBucket.NAME);
        this.clusterMillis = clusterMillis;
    }

    static <T> CompletableFuture<Optional<T>> unlessMissing(CompletableFuture<T> read) {
        return read.thenApply(Optional::of)
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, Optional.empty()));
    }

    /** Empty if the file is missing or has no good copy. Its follower writes it anew in both cases. */
    static CompletableFuture<Optional<byte[]>> contentOf(Bucket system, String key) {
        return unlessMissing(system.getAsync(key))
                .exceptionallyCompose(Futures.fallback(CorruptFileException.class, Optional.empty()));
    }

    /** @param followed the buckets that have rules */
    CompletableFuture<List<FollowerStatus>> all(Set<String> followed, BucketInfo systemBucket) {
        Set<Name> names = ConcurrentHashMap.newKeySet();
        Queue<FollowerStatus> found = new ConcurrentLinkedQueue<>();
        boolean isOurs = ReservedNotes.isSystem(systemBucket);
        return inTurns(followed, bucket -> addNamesOfRules(bucket, names))
                .thenCompose(all -> isOurs
                        ? addNamesOfStates(ListOptions.prefix(SystemBucket.STATES), names)
                        : completedFuture(null))
                .thenCompose(all -> inTurns(
                        names,
                        name -> of(name.bucket, name.target, isOurs).thenAccept(one -> one.ifPresent(found::add))))
                .thenApply(all -> found.stream()
                        .sorted(Comparator.comparing(FollowerStatus::bucket).thenComparing(FollowerStatus::target))
                        .toList());
    }

    private static <T> CompletableFuture<Void> inTurns(Collection<T> items, Function<T, CompletableFuture<?>> read) {
        CompletableFuture<Void> all = completedFuture(null);
        for (List<T> some : Lists.partition(List.copyOf(items), READS_AT_ONCE)) {
            all = all.thenCompose(before -> Futures.all(some, read));
        }
        return all;
    }

    private CompletableFuture<Void> addNamesOfRules(String bucket, Set<Name> names) {
        return unlessMissing(cluster.bucketInfoAsync(bucket))
                .thenAccept(source -> source.map(BucketInfo::settings)
                        .map(FollowRule::allIn)
                        .orElse(List.of())
                        .forEach(rule -> names.add(new Name(bucket, rule.target()))));
    }

    private CompletableFuture<Void> addNamesOfStates(ListOptions options, Set<Name> names) {
        return system.listPageAsync(options).thenCompose(page -> {
            for (FileInfo file : page.files()) {
                String[] parts = file.key().split("/", -1);
                if (parts.length == 3 && BucketNames.isValid(parts[2])) {
                    names.add(new Name(parts[2], parts[1]));
                }
            }
            return page.next()
                    .map(after -> addNamesOfStates(options.withAfter(after), names))
                    .orElseGet(() -> completedFuture(null));
        });
    }

    /**
     * Empty if there is neither a rule nor the state of a mirror whose bucket is gone.
     *
     * @param isOurs false if a user has the name of the system bucket
     */
    CompletableFuture<Optional<FollowerStatus>> of(String bucket, String target, boolean isOurs) {
        CompletableFuture<Optional<BucketInfo>> source = unlessMissing(cluster.bucketInfoAsync(bucket));
        CompletableFuture<Optional<FollowerState>> stored =
                isOurs ? state(bucket, target) : completedFuture(Optional.empty());
        CompletableFuture<Long> lease = isOurs ? renewed.computeIfAbsent(target, this::readLease) : completedFuture(0L);
        return CompletableFuture.allOf(source, stored, lease).thenApply(all -> {
            Optional<FollowRule> rule = source.join().flatMap(info -> FollowRule.in(info.settings(), target));
            if (rule.isEmpty()) {
                return stored.join().flatMap(state -> orphan(bucket, target, source.join(), state));
            }
            Optional<FollowerState> state =
                    stored.join().filter(found -> found.isOf(source.join().orElseThrow(), rule.get()));
            return Optional.of(status(bucket, rule.get(), state, obstacle(rule.get(), lease.join(), isOurs)));
        });
    }

    CompletableFuture<Optional<FollowerState>> state(String bucket, String target) {
        return contentOf(system, SystemBucket.state(target, bucket))
                .thenApply(content -> content.flatMap(FollowerState::fromBytes));
    }

    /** The id of a version has the time of the cluster, which no wrong wall clock changes. */
    private CompletableFuture<Long> readLease(String target) {
        return system.findAsync(SystemBucket.lease(target))
                .thenApply(lease -> lease.map(
                                file -> file.version().notBeforeMillis().orElse(0))
                        .orElse(0L));
    }

    /** Says why no node works for the target. After a restart, a node first waits until the old lease must have ended. */
    private Optional<FollowerProblem> obstacle(FollowRule rule, long renewedMillis, boolean isOurs) {
        if (!isOurs) {
            return Optional.of(new FollowerProblem(State.UNATTENDED, SystemBucket.TAKEN));
        }
        boolean hasTarget = ownTargets.contains(rule.target());
        long signOfLife = renewedMillis > 0 ? renewedMillis : rule.startMillis();
        if (isRecent(signOfLife) || (hasTarget && isRecent(rule.startMillis()))) {
            return Optional.empty();
        }
        return Optional.of(
                hasTarget
                        ? new FollowerProblem(
                                State.RETRYING,
                                "no node has taken over yet. This node has the target, and does so within 20 s of a start or an"
                                        + " outage. If it takes longer, see its log")
                        : new FollowerProblem(
                                State.UNATTENDED,
                                "no running node has the target '" + rule.target()
                                        + "', unless one has just started. Name it in TARGETS_FILE (targetsFile) of every node"));
    }

    private boolean isRecent(long millis) {
        return Math.abs(clusterMillis.getAsLong() - millis) <= UNATTENDED_AFTER.toMillis();
    }

    private FollowerStatus status(
            String bucket, FollowRule rule, Optional<FollowerState> stored, Optional<FollowerProblem> obstacle) {
        Optional<Long> complete = stored.isPresent()
                ? stored.get().completeMillis()
                : rule.from().flatMap(cursor -> BucketFollower.completeMillis(bucket, cursor));
        String problem = stored.map(FollowerState::problem).orElse("");
        State state;
        if (rule.paused()) {
            state = State.PAUSED;
            problem = "";
        } else if (obstacle.isPresent() && (obstacle.get().state() == State.UNATTENDED || problem.isEmpty())) {
            state = obstacle.get().state();
            problem = obstacle.get().text();
        } else if (!problem.isEmpty()) {
            state = stored.orElseThrow().isStopped() ? State.STOPPED : State.RETRYING;
        } else {
            state = complete.isPresent() ? State.FOLLOWING : State.STARTING;
        }
        return new FollowerStatus(
                bucket,
                rule.target(),
                rule.kind(),
                state,
                complete.map(this::lag),
                stored.map(FollowerState::failedKeys).orElse(0),
                stored.map(FollowerState::changes).orElse(0L),
                stored.map(FollowerState::bytes).orElse(0L),
                stored.map(FollowerState::node).orElse(""),
                problem,
                rule.kind() == Kind.MIRROR ? Optional.of(rule.mirrorOptions()) : Optional.empty(),
                rule.kind() == Kind.MIRROR ? List.of() : rule.webhookOptions().filters(),
                List.of());
    }

    private Optional<FollowerStatus> orphan(
            String bucket, String target, Optional<BucketInfo> namesake, FollowerState state) {
        if (state.kind() != Kind.MIRROR || namesake.filter(state::isOf).isPresent()) {
            return Optional.empty();
        }
        String problem = (namesake.isPresent()
                        ? "the bucket was made anew, and the new one has no mirror. Add one, or run"
                        : "the bucket was deleted. Its copy stays at the target, without the files whose deletes were sent."
                                + " 'kepler mirror restore " + target + " " + bucket
                                + " --to TIME' brings those back too, if the target keeps versions. To end this warning, run")
                + " 'kepler mirror remove " + bucket + " " + target + "'";
        return Optional.of(new FollowerStatus(
                bucket,
                target,
                Kind.MIRROR,
                State.STOPPED,
                state.completeMillis().map(this::lag),
                0,
                state.changes(),
                state.bytes(),
                state.node(),
                problem,
                Optional.empty(),
                List.of(),
                List.of()));
    }

    private Duration lag(long completeMillis) {
        return Duration.ofMillis(Math.max(0, clusterMillis.getAsLong() - completeMillis));
    }
}
