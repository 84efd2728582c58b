package io.keplerfs.backup;

import static io.keplerfs.backup.StatusReader.unlessMissing;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ChangePage;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.FailedKey;
import io.keplerfs.admin.FollowerStatus.Kind;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.notes.WebhookOptions;
import io.keplerfs.follow.feed.FailedChanges;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.values.Target;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Changes the rules of buckets for operators. It reaches followers only through stored state, so any node can serve it. Thread-safe, and never blocks.
 *
 * @param followed finds the buckets that have rules
 * @param newest reads a bucket, never from a cache
 * @param targets those of this node, by name
 */
public record MirrorAdmin(
        KeplerCluster cluster,
        Supplier<CompletableFuture<Set<String>>> followed,
        Function<String, CompletableFuture<BucketInfo>> newest,
        Map<String, Target> targets,
        Trials trials,
        LongSupplier clusterMillis,
        Loop loop)
        implements Mirrors, WebhookOptions.Replacement {

    /** Tries targets, and never blocks. */
    public interface Trials {
        /** For a node that sends to no target. */
        Trials NONE = (target, source, options) -> completedFuture(Optional.empty());

        /** Completes with nothing if the target would take the mirror. */
        CompletableFuture<Optional<FollowerProblem>> run(Target target, BucketInfo source, MirrorOptions options);

        /** See {@link Mirrors#keyWarning}. */
        default CompletableFuture<Optional<String>> keyWarning(Target target, String bucket) {
            return completedFuture(Optional.empty());
        }
    }

    /** A cluster that has never had a target lacks the system bucket, and so answers after one read. */
    @Override
    public CompletableFuture<List<FollowerStatus>> listAsync() {
        return unlessMissing(cluster.bucketInfoAsync(SystemBucket.NAME))
                .thenCompose(system -> system.isEmpty()
                        ? completedFuture(List.of())
                        : followed.get().thenCompose(buckets -> reader().all(buckets, system.get())));
    }

    @Override
    public CompletableFuture<FollowerStatus> addAsync(String bucket, String target, MirrorOptions options) {
        return checked(target, () -> {
            FollowRule wanted = FollowRule.mirror(target, clusterMillis.getAsLong(), options);
            return cluster.bucketInfoAsync(bucket)
                    .thenCompose(source -> checkAllowed(source, wanted))
                    .thenCompose(allowed -> change(bucket, settings -> add(settings, wanted)))
                    .thenCompose(source -> tried(source, wanted))
                    .thenCompose(problem -> status(bucket, target).thenApply(status -> with(status, problem)));
        });
    }

    /** The rule is stored by then, so a target that is down delays the mirror and does not prevent it. */
    private CompletableFuture<Optional<FollowerProblem>> tried(BucketInfo source, FollowRule wanted) {
        Target own = targets.get(wanted.target());
        if (FollowRule.in(source.settings(), wanted.target())
                .filter(FollowRule::paused)
                .isPresent()) {
            return completedFuture(Optional.empty());
        } else if (own == null) {
            return completedFuture(Optional.of(new FollowerProblem(
                    State.STARTING,
                    "the target was not tried, because this node lacks it. See 'kepler mirror list', and name '"
                            + wanted.target() + "' in TARGETS_FILE (targetsFile) of every node")));
        }
        // The catalog has tried the target for a bucket that it has given a folder.
        return new StoredPlace(cluster, own, source.name())
                .readAsync()
                .thenCompose(place -> place.isRoot()
                        ? trials.run(own, source, wanted.mirrorOptions())
                        : completedFuture(Optional.empty()));
    }

    @Override
    public CompletableFuture<Optional<String>> keyWarningAsync(String bucket, String target) {
        Target own = targets.get(target);
        return checked(
                target,
                () -> status(bucket, target)
                        .thenCompose(
                                status -> own == null || status.kind() != Kind.MIRROR || status.state() == State.PAUSED
                                        ? completedFuture(Optional.empty())
                                        : trials.keyWarning(own, bucket)));
    }

    /** That a target was not tried matters only while no follower has anything to say. */
    private static FollowerStatus with(FollowerStatus status, Optional<FollowerProblem> problem) {
        return problem.filter(found -> found.state() != State.STARTING || status.state() == State.STARTING)
                .map(found -> new FollowerStatus(
                        status.bucket(),
                        status.target(),
                        status.kind(),
                        found.state(),
                        status.lag(),
                        status.failedKeys(),
                        status.changes(),
                        status.bytes(),
                        status.node(),
                        found.text(),
                        status.options(),
                        status.filters(),
                        List.of()))
                .orElse(status);
    }

    private CompletableFuture<?> checkAllowed(BucketInfo source, FollowRule wanted) {
        Optional<Target> own = Optional.ofNullable(targets.get(wanted.target()));
        Optional<FollowRule> present = FollowRule.in(source.settings(), wanted.target());
        Optional<String> refusal = own.flatMap(target -> wanted.whyUnfit(source.name(), target));
        if (ReservedNotes.isSystem(source)) {
            return refuse(SystemBucket.NAME + " has the state of this cluster, which is of no use to another one");
        } else if (refusal.isPresent()) {
            return refuse(refusal.get());
        } else if (present.filter(rule -> rule.kind() != wanted.kind()).isPresent()) {
            return refuse("bucket " + source.name() + " has a "
                    + present.get().kind().word() + " to target '" + wanted.target() + "'");
        } else if (own.isPresent()) {
            return SystemBucket.createAsync(cluster);
        }
        return system().findAsync(SystemBucket.lease(wanted.target()))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, Optional.empty()))
                .thenCompose(lease -> lease.isPresent()
                        ? SystemBucket.createAsync(cluster)
                        : failedFuture(new NotFoundException(SystemBucket.withoutLease(wanted.target())
                                + (targets.isEmpty()
                                        ? ""
                                        : ". This node has " + String.join(", ", targets.keySet())))));
    }

    /** Other options need another pass, for example for the deletes that were left out. */
    private static BucketSettings add(BucketSettings settings, FollowRule wanted) {
        Optional<FollowRule> present = FollowRule.in(settings, wanted.target());
        if (present.isEmpty()) {
            return wanted.addTo(settings);
        } else if (present.get().kind() != Kind.MIRROR
                || present.get().mirrorOptions().equals(wanted.mirrorOptions())) {
            return settings;
        }
        FollowRule anew = present.get().withOptions(wanted.options()).restart(wanted.startMillis(), Optional.empty());
        return (present.get().paused() ? anew.pause() : anew).addTo(settings);
    }

    @Override
    public CompletableFuture<FollowerStatus> addWebhookAsync(String bucket, String target, List<EventFilter> filters) {
        WebhookOptions options;
        try {
            options = WebhookOptions.of(filters);
        } catch (IllegalArgumentException invalid) {
            return refuse(String.valueOf(invalid.getMessage()));
        }
        return checked(
                target,
                () -> cursorOfNow(cluster.bucket(bucket), Optional.empty())
                        .thenCompose(cursor -> allowedWebhook(bucket, target, cursor, options))
                        .thenCompose(wanted -> replaceFilters(bucket, wanted)));
    }

    /** The last run of an edit is on the settings that it has replaced. */
    private CompletableFuture<FollowerStatus> replaceFilters(String bucket, FollowRule wanted) {
        List<EventFilter> kept = wanted.webhookOptions().filters();
        AtomicReference<List<EventFilter>> lost = new AtomicReference<>(List.of());
        return change(bucket, settings -> {
                    lost.set(FollowRule.in(settings, wanted.target()).stream()
                            .filter(rule -> rule.kind() == Kind.WEBHOOK)
                            .flatMap(rule -> rule.webhookOptions().filters().stream())
                            .filter(filter -> !kept.contains(filter))
                            .toList());
                    return setWebhook(settings, wanted);
                })
                .thenCompose(changed -> status(bucket, wanted.target()))
                .thenApply(status -> status.withReplacedFilters(Objects.requireNonNull(lost.get())));
    }

    /** The callers of S3 are no operators, so a refusal does not list the targets. */
    @Override
    public CompletableFuture<UnaryOperator<BucketSettings>> prepare(
            String bucket, Map<String, WebhookOptions> byTarget) {
        Queue<FollowRule> wanted = new ConcurrentLinkedQueue<>();
        return cursorOfNow(cluster.bucket(bucket), Optional.empty())
                .thenCompose(cursor -> Futures.all(
                        byTarget.entrySet(),
                        one -> allowedWebhook(bucket, one.getKey(), cursor, one.getValue())
                                .thenAccept(wanted::add)
                                .exceptionallyCompose(Futures.translate(
                                        NotFoundException.class,
                                        unknown -> new InvalidRequestException(
                                                "no node has the target '" + one.getKey() + "' in its TARGETS_FILE",
                                                unknown)))))
                .thenApply(allowed -> settings -> {
                    BucketSettings changed = settings;
                    for (FollowRule rule : FollowRule.allIn(settings)) {
                        if (rule.kind() == Kind.WEBHOOK && !byTarget.containsKey(rule.target())) {
                            changed = FollowRule.removeFrom(changed, rule.target());
                        }
                    }
                    for (FollowRule rule : wanted) {
                        changed = setWebhook(changed, rule);
                    }
                    return changed;
                });
    }

    private CompletableFuture<FollowRule> allowedWebhook(
            String bucket, String target, String cursor, WebhookOptions options) {
        FollowRule wanted = FollowRule.webhook(target, clusterMillis.getAsLong(), cursor, options.toPairs());
        return cluster.bucketInfoAsync(bucket)
                .thenCompose(source -> checkAllowed(source, wanted))
                .thenApply(allowed -> wanted);
    }

    /** A webhook that exists keeps its position and its pause. A mirror is never replaced. */
    private static BucketSettings setWebhook(BucketSettings settings, FollowRule wanted) {
        return FollowRule.in(settings, wanted.target())
                .map(rule -> rule.kind() == Kind.WEBHOOK ? rule.withOptions(wanted.options()) : rule)
                .orElse(wanted)
                .addTo(settings);
    }

    @Override
    public CompletableFuture<FollowerStatus> importRuleAsync(String bucket, String target, Rule rule) {
        return checked(target, () -> {
            CompletableFuture<Optional<String>> start = rule.kind() == Kind.WEBHOOK
                    ? cursorOfNow(cluster.bucket(bucket), Optional.empty()).thenApply(Optional::of)
                    : completedFuture(Optional.empty());
            return start.thenCompose(from -> addIfMissing(bucket, target, rule, from));
        });
    }

    private CompletableFuture<FollowerStatus> addIfMissing(
            String bucket, String target, Rule rule, Optional<String> from) {
        FollowRule wanted;
        try {
            wanted = new FollowRule(
                    target, rule.kind(), clusterMillis.getAsLong(), from, rule.paused(), 0, rule.options());
        } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
            return refuse("the options of the webhook are malformed: " + malformed.getMessage());
        }
        return cluster.bucketInfoAsync(bucket)
                .thenCompose(source -> checkAllowed(source, wanted))
                .thenCompose(allowed -> change(
                        bucket,
                        settings -> FollowRule.in(settings, target).isPresent() ? settings : wanted.addTo(settings)))
                .thenCompose(source -> rule.kind() == Kind.MIRROR
                        ? tried(source, wanted)
                        : completedFuture(Optional.<FollowerProblem>empty()))
                .thenCompose(problem -> status(bucket, target).thenApply(status -> with(status, problem)));
    }

    @Override
    public CompletableFuture<FollowerStatus> pauseAsync(String bucket, String target) {
        return changeRule(bucket, target, FollowRule::pause)
                .thenCompose(stored -> awaitStop(bucket, target))
                .thenCompose(stopped -> status(bucket, target));
    }

    private CompletableFuture<Boolean> awaitStop(String bucket, String target) {
        return new StopConfirmation(cluster, loop, bucket, target).await();
    }

    /** It minds the targets of this node too, because a repeated request no longer finds the rule that it has removed. */
    @Override
    public CompletableFuture<?> awaitRemoved(BucketInfo before, Set<String> kept) {
        List<String> removed = Stream.concat(
                        FollowRule.allIn(before.settings()).stream()
                                .filter(rule -> rule.kind() == Kind.WEBHOOK)
                                .map(FollowRule::target),
                        targets.values().stream()
                                .filter(target -> target.kind() == Target.Kind.WEBHOOK && target.allows(before.name()))
                                .map(Target::name))
                .filter(target -> !kept.contains(target))
                .distinct()
                .toList();
        return Futures.all(removed, target -> awaitStop(before.name(), target));
    }

    @Override
    public CompletableFuture<FollowerStatus> resumeAsync(String bucket, String target) {
        return changeRule(bucket, target, FollowRule::resume);
    }

    @Override
    public CompletableFuture<FollowerStatus> restartAsync(String bucket, String target, Start from) {
        return checked(
                target,
                () -> status(bucket, target).thenCompose(present -> {
                    if (from == Start.NOW && present.kind() == Kind.MIRROR) {
                        return refuse("a mirror begins with all files, because its copy would otherwise lack some");
                    }
                    CompletableFuture<Optional<String>> cursor = from == Start.NOW
                            ? cursorOfNow(cluster.bucket(bucket), Optional.empty())
                                    .thenApply(Optional::of)
                            : completedFuture(Optional.empty());
                    return cursor.thenCompose(start ->
                            changeRule(bucket, target, rule -> rule.restart(clusterMillis.getAsLong(), start)));
                }));
    }

    /** As {@link io.keplerfs.folder.PrefixWatch#cursorOfNow}, which blocks. */
    private static CompletableFuture<String> cursorOfNow(Bucket bucket, Optional<ChangePage> before) {
        return bucket.changePageAsync(before.map(page -> ChangePage.SKIP + page.cursor()))
                .thenCompose(
                        page -> page.more() ? cursorOfNow(bucket, Optional.of(page)) : completedFuture(page.cursor()));
    }

    @Override
    public CompletableFuture<List<FailedKey>> failedKeysAsync(String bucket, String target) {
        return checked(
                target,
                () -> status(bucket, target)
                        .thenCompose(present -> present.failedKeys() == 0
                                ? completedFuture(List.of())
                                : StatusReader.contentOf(system(), SystemBucket.failed(target, bucket))
                                        .thenApply(content -> content.flatMap(FailedChanges::fromBytes)
                                                .map(FailedChanges::keys)
                                                .orElse(List.of()))));
    }

    @Override
    public CompletableFuture<Boolean> removeAsync(String bucket, String target) {
        return checked(
                target,
                () -> unlessMissing(newest.apply(bucket))
                        .thenCompose(refreshed -> find(bucket, target))
                        .thenCompose(present -> present.isEmpty()
                                ? hasState(bucket, target)
                                : unlessMissing(change(bucket, settings -> FollowRule.removeFrom(settings, target)))
                                        .thenApply(removed -> true))
                        .thenCompose(wasThere -> wasThere
                                ? awaitStop(bucket, target)
                                        .thenCompose(stopped -> deleteState(bucket, target))
                                        .thenApply(deleted -> true)
                                : completedFuture(false)));
    }

    /** A removal that was not confirmed has left the state, so that its repetition waits too. */
    private CompletableFuture<Boolean> hasState(String bucket, String target) {
        return isSystemOurs()
                .thenCompose(isOurs -> isOurs
                        ? reader().state(bucket, target).thenApply(Optional::isPresent)
                        : completedFuture(false));
    }

    private CompletableFuture<?> deleteState(String bucket, String target) {
        return isSystemOurs()
                .thenCompose(isOurs -> isOurs
                        ? CompletableFuture.allOf(
                                system().deleteAsync(SystemBucket.state(target, bucket)),
                                system().deleteAsync(SystemBucket.failed(target, bucket)))
                        : completedFuture(null));
    }

    private CompletableFuture<FollowerStatus> changeRule(String bucket, String target, UnaryOperator<FollowRule> edit) {
        UnaryOperator<BucketSettings> inSettings = settings -> FollowRule.in(settings, target)
                .map(rule -> edit.apply(rule).addTo(settings))
                .orElse(settings);
        return checked(
                target,
                () -> change(bucket, inSettings)
                        .thenCompose(source ->
                                FollowRule.in(source.settings(), target).isPresent()
                                        ? status(bucket, target)
                                        : failedFuture(missing(bucket, target))));
    }

    /** It writes nothing if nothing changes, because that would wait for silent members in a bucket with versions. */
    private CompletableFuture<BucketInfo> change(String bucket, UnaryOperator<BucketSettings> edit) {
        return newest.apply(bucket)
                .thenCompose(seen -> edit.apply(seen.settings()).equals(seen.settings())
                        ? completedFuture(seen)
                        : cluster.changeBucketAsync(bucket, edit));
    }

    private CompletableFuture<FollowerStatus> status(String bucket, String target) {
        return find(bucket, target)
                .thenCompose(found -> found.map(CompletableFuture::completedFuture)
                        .orElseGet(() -> failedFuture(missing(bucket, target))));
    }

    /** Empty if the bucket has no follower for this target. */
    public CompletableFuture<Optional<FollowerStatus>> find(String bucket, String target) {
        return isSystemOurs().thenCompose(isOurs -> reader().of(bucket, target, isOurs));
    }

    private CompletableFuture<Boolean> isSystemOurs() {
        return unlessMissing(cluster.bucketInfoAsync(SystemBucket.NAME))
                .thenApply(system -> system.filter(ReservedNotes::isSystem).isPresent());
    }

    private StatusReader reader() {
        return new StatusReader(cluster, clusterMillis, targets.keySet());
    }

    private Bucket system() {
        return cluster.bucket(SystemBucket.NAME);
    }

    private static NotFoundException missing(String bucket, String target) {
        return new NotFoundException("bucket " + bucket + " has no mirror and no webhook to target '" + target
                + "'. See 'kepler mirror list'");
    }

    private static <T> CompletableFuture<T> checked(String target, Supplier<CompletableFuture<T>> call) {
        try {
            Target.checkName(target);
        } catch (IllegalArgumentException invalid) {
            return refuse(String.valueOf(invalid.getMessage()));
        }
        return call.get();
    }

    private static <T> CompletableFuture<T> refuse(String why) {
        return failedFuture(new InvalidRequestException(why));
    }
}
