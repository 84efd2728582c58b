package io.keplerfs.sim.workloads;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.ids.FirstOutcomes;
import io.keplerfs.base.ids.IdSlots;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Changes a bucket, its quota, its uploads and an access key, and gives commands, as a remote client does. Between those changes it sends
 * copies of any earlier requests through any node. A copy must change nothing, and each definite answer must be the first one.
 *
 * <p>A request without a definite answer may run at any time, so the workload then turns to a new bucket and a new key.
 */
public final class RepeatedRecordsWorkload implements Workload {
    private static final Duration OLDEST_COMMAND = Duration.ofSeconds(65);
    private static final int CHANGES_OF_A_STEP = 2;
    private static final int LAST_COPIES = 8;
    private static final String FILE = "begun";

    private final Simulation run;
    private final World world;
    private final IdSlots slots = new IdSlots();
    private final List<Request> sent = new ArrayList<>();
    /** The cluster that gets all requests, until it joins another one. */
    private UUID home;

    private int serial;
    private Subject subject = new Subject("repeats0");

    private enum Kind {
        CREATE,
        DELETE,
        SETTINGS,
        QUOTA,
        UPLOAD,
        ADD_KEY,
        CHANGE_KEY,
        REMOVE_KEY,
        COMMAND
    }

    /** A bucket and an access key with one name. */
    private static final class Subject {
        final String name;
        final Set<UUID> clusters = new HashSet<>();
        /** As the latest answer has shown it. Null before the first creation. */
        @Nullable
        BucketInfo seen;

        boolean isInDoubt;

        Subject(String name) {
            this.name = name;
        }
    }

    private final class Request {
        final Subject of = subject;
        final @Nullable BucketInfo seen = subject.seen;
        final int number = ++serial;
        final long sentNanos = run.now();
        final Kind kind;
        final VersionId id;
        final boolean hasLedger;

        @Nullable
        String answer;

        int checkedRuns;

        Request(Kind kind, WholeNode origin) {
            this.kind = kind;
            id = slots.take(origin.clusterMillis(), world.random::nextLong);
            hasLedger = run.pool.hasLedger(origin);
        }

        @Override
        public String toString() {
            return "%s #%d of %s as %s".formatted(kind, number, of.name, id);
        }
    }

    public RepeatedRecordsWorkload(Simulation run) {
        this.run = run;
        world = run.world;
        home = run.pool.clusters().get(0);
    }

    @Override
    public CompletableFuture<?> step() {
        return world.threads.start(world.outside(), () -> {
            for (int left = CHANGES_OF_A_STEP; left > 0 && !run.isOver(); left--) {
                change();
                if (!sent.isEmpty()) {
                    repeat(world.anyOf(sent));
                }
            }
            return true;
        });
    }

    @Override
    public void check() {
        world.failureOf(world.threads.start(world.outside(), () -> {
                    for (int left = Math.min(LAST_COPIES, sent.size()); left > 0; left--) {
                        repeat(sent.remove(world.random.nextInt(sent.size())));
                    }
                    return true;
                }))
                .ifPresent(bug -> world.violation("a copy has ended with " + bug));
    }

    private void change() {
        WholeNode node = anyNode(any -> true).orElse(null);
        if (node == null || run.pool.isMerging()) {
            return;
        }
        subject = subject.isInDoubt ? new Subject("repeats" + serial) : subject;
        Request request = new Request(subject.seen == null ? Kind.CREATE : world.anyOf(List.of(Kind.values())), node);
        subject.clusters.add(home);
        CompletableFuture<?> first = send(request, node, false);
        if (request.hasLedger && world.oneIn(4)) {
            failureOf(send(request, nodeFor(request).orElse(node), false));
        }
        Throwable failure = failureOf(first);
        slots.ended(request.id, failure);
        subject.isInDoubt |= request.answer == null;
        if (failure == null && first.join() instanceof BucketInfo bucket) {
            subject.seen = bucket;
        }
        // At level 6, the owners remember only the requests that have written.
        boolean hasWritten = failure == null
                && !List.of(Kind.CREATE, Kind.UPLOAD, Kind.COMMAND).contains(request.kind);
        if (request.hasLedger || hasWritten) {
            sent.add(request);
        }
    }

    /** A node that has yet to hear of the rise answers as at level 6. */
    private Optional<WholeNode> nodeFor(Request request) {
        return anyNode(node -> !request.hasLedger || run.pool.hasLedger(node));
    }

    private Optional<WholeNode> anyNode(Predicate<WholeNode> which) {
        List<UUID> lasting = run.pool.clusters();
        home = lasting.isEmpty() || lasting.contains(home) ? home : lasting.get(0);
        List<WholeNode> nodes = run.pool.nodesOf(home).stream()
                .filter(WholeNode::isServing)
                .filter(which)
                .toList();
        return nodes.isEmpty() ? Optional.empty() : Optional.of(world.anyOf(nodes));
    }

    private void repeat(Request request) {
        world.threads.sleep(request.hasLedger ? Duration.ZERO : Duration.ofSeconds(2));
        WholeNode node = nodeFor(request).orElse(null);
        if (node == null || run.pool.isMerging()) {
            return;
        }
        Optional<String> before = stateOf(request, node);
        boolean hasMerged = request.of.clusters.stream().anyMatch(run.invariants::hasEnded);
        boolean isMergeKnown = run.owners().stream().noneMatch(WholeNode::isAnnouncingMerge);
        if (before.isEmpty() || (hasMerged && !(request.hasLedger && isMergeKnown))) {
            return;
        }
        world.count(hasMerged ? "copy of a record after a merge" : "copy of a record");
        Throwable failure = failureOf(send(request, node, world.oneIn(3)));
        Optional<String> after = stateOf(request, node);
        if (after.isPresent() && !after.equals(before) && !request.of.isInDoubt && isJudged()) {
            world.violation("a change has happened twice: %s turns %s into %s through %s (%s)"
                    .formatted(request, before.get(), after.get(), node.name(), failure));
        }
    }

    private boolean isJudged() {
        return !run.losses.any() && !run.pool.isMerging();
    }

    private CompletableFuture<?> send(Request request, WholeNode node, boolean asRetry) {
        Patience caller = Patience.ENDLESS.withRequest(
                Optional.of(new ClientRequest(Optional.of(request.id), asRetry, OptionalLong.empty())));
        return world.call(
                        node,
                        cluster -> start(request, node, caller.bind(cluster)).thenApply(Optional::<Object>ofNullable))
                .whenComplete((value, failure) -> compare(
                        request, node, failure == null ? value.orElse(null) : null, CompletionFailures.unwrap(failure)))
                .thenApply(value -> value.orElse(true));
    }

    private CompletableFuture<?> start(Request request, WholeNode node, KeplerCluster cluster) {
        String name = request.of.name;
        BucketSettings settings = BucketSettings.DEFAULTS.withNote("change", Integer.toString(request.number));
        AccessKeyOptions key = AccessKeyOptions.named("change " + request.number);
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        long arrivedNanos = run.now();
        return switch (request.kind) {
            case CREATE -> cluster.createBucketAsync(name, settings);
            case DELETE -> cluster.deleteBucketAsync(name);
            case SETTINGS -> cluster.replaceSettingsAsync(Objects.requireNonNull(request.seen), settings);
            case QUOTA -> admin.quotas().setAsync(name, Quota.NONE.withFiles(request.number));
            case UPLOAD -> cluster.bucket(name).beginPartsAsync(FILE, PutOptions.defaults());
            case ADD_KEY -> admin.accessKeys().importKeyAsync(name, "the-secret-of-" + name, key);
            case CHANGE_KEY -> admin.accessKeys().changeAsync(name, key);
            case REMOVE_KEY -> admin.accessKeys().removeAsync(name);
            case COMMAND ->
                FirstOutcomes.of(cluster)
                        .runOnceAsync(() -> obey(request, node, arrivedNanos), () -> completedFuture(true));
        };
    }

    /** Every other command is refused. */
    private CompletableFuture<Boolean> obey(Request command, WholeNode node, long arrivedNanos) {
        boolean isExcused = !command.hasLedger && arrivedNanos - command.sentNanos < OLDEST_COMMAND.toNanos();
        if (!isExcused && ++command.checkedRuns > 1 && isJudged()) {
            world.violation("a change has happened twice: " + command + " through " + node.name());
        }
        return command.number % 2 == 0
                ? completedFuture(true)
                : failedFuture(new PreconditionFailedException("not now"));
    }

    private void compare(Request request, WholeNode node, @Nullable Object value, @Nullable Throwable failure) {
        // No owner can store that the bucket of an upload is missing.
        boolean isDefinite = failure == null
                || failure instanceof PreconditionFailedException
                || (failure instanceof NotFoundException && request.kind != Kind.UPLOAD);
        if (!isDefinite) {
            return;
        }
        boolean hasDetails = request.kind == Kind.SETTINGS || request.kind == Kind.UPLOAD;
        String told =
                failure != null ? failure.getClass().getSimpleName() : hasDetails ? String.valueOf(value) : "done";
        if (request.answer == null) {
            request.answer = told;
        } else if (request.hasLedger && !request.answer.equals(told) && isJudged()) {
            world.violation("a request has two answers: %s got '%s', and through %s '%s' (%s)"
                    .formatted(request, request.answer, node.name(), told, failure));
        }
    }

    /** What the request may change. Empty if the read has failed. */
    private Optional<String> stateOf(Request request, WholeNode node) {
        String name = request.of.name;
        CompletableFuture<String> read = world.call(node, cluster -> {
            CompletableFuture<?> state = switch (request.kind) {
                case CREATE, DELETE, SETTINGS -> ((EmbeddedCluster) cluster).newestBucketInfo(name);
                case QUOTA -> ((EmbeddedCluster) cluster).quotasOfBuckets().thenApply(all -> all.get(name));
                case UPLOAD ->
                    cluster.bucket(name)
                            .partUploads()
                            .listPageAsync(ListOptions.prefix(FILE))
                            .thenApply(page -> page.uploads().size());
                case ADD_KEY, CHANGE_KEY, REMOVE_KEY ->
                    ClusterAdmin.of(cluster).accessKeys().getAsync(name);
                case COMMAND -> completedFuture(true);
            };
            return state.thenApply(found -> Objects.toString(found, "none"));
        });
        Throwable failure = failureOf(read);
        return failure == null
                ? Optional.of(read.join())
                : Optional.of("none").filter(any -> failure instanceof NotFoundException);
    }

    private @Nullable Throwable failureOf(CompletableFuture<?> call) {
        if (!call.isDone()) {
            world.threads.await(call);
        }
        return call.handle((result, failure) -> CompletionFailures.unwrap(failure))
                .join();
    }
}
