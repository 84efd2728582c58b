package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.autopilot.StopDuty;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.follow.backup.BackupFlush;
import io.keplerfs.follow.backup.BackupFlush.Progress;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.node.backup.LastWrites.Answer;
import io.keplerfs.node.backup.LastWrites.Request;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the stop of an owner with a temporary disk until the backup has every acknowledged write, if that stop ends the cluster. Confined
 * to the loop, except for the two announcements.
 *
 * <p>It ends the writes of all nodes, asks each mirror to catch up, and checks that no node has written meanwhile.
 */
public final class FinalBackup implements StopDuty {
    /** The platform kills the process without a warning, so the log must tell before then how far the backup reaches. */
    private static final Duration WARN_EVERY = Duration.ofSeconds(5);

    /** A node that stays silent for so long is dead, or has no backup in its settings. */
    private static final Duration ANSWERS_WITHIN = Duration.ofSeconds(3);

    private static final Duration REQUEST_AGAIN_AFTER = Duration.ofSeconds(2);
    private static final int MOST_NAMED = 10;
    private static final Logger log = LoggerFactory.getLogger(FinalBackup.class);

    private final Loop loop;
    private final Rpc rpc;
    private final NodeBackup backup;
    private final BackupFlush flush;
    private final MirrorHealth mirrors;
    private final LastWrites lastWrites;
    private final Supplier<List<MemberInfo>> members;

    private boolean isAdvancing;
    private boolean isDone;

    /** Whether this node is about to close, and takes the majority with it. Until then, the others may write. */
    private boolean endsCluster;

    /** Since when some node has not answered. */
    private OptionalLong silentSinceNanos = OptionalLong.empty();

    private OptionalLong warnAtNanos = OptionalLong.empty();

    /** The writes of each node when the mirrors were asked, and the requests to them. Empty until all nodes are quiet. */
    private Map<NodeId, Answer> flushed = Map.of();

    private List<BucketInfo> requests = List.of();
    private long requestedNanos;

    /** Must be called before any message can arrive. */
    public FinalBackup(
            NodeContext node,
            NodeBackup backup,
            BackupFlush flush,
            MirrorHealth mirrors,
            Supplier<List<MemberInfo>> members) {
        this.loop = node.loop();
        this.rpc = node.rpc();
        this.backup = backup;
        this.flush = flush;
        this.mirrors = mirrors;
        this.members = members;
        this.lastWrites = new LastWrites(rpc, node.store(), backup.gate());
    }

    /** Is told that this node has been asked to stop. Thread-safe. */
    public void stopBegins() {
        lastWrites.stopBegins();
    }

    /** Is told that the application begins no further call. Thread-safe. */
    public void applicationHasEnded() {
        lastWrites.applicationHasEnded();
    }

    @Override
    public boolean isDone() {
        return isDone || lastWrites.isSaved();
    }

    @Override
    public void advance(Ownership now) {
        warnIfLate();
        if (!isAdvancing) {
            isAdvancing = true;
            List<NodeId> running = running();
            loop.when(
                    loop.onLoop(lastWrites.ask(running, endsCluster ? Request.END_WRITES : Request.TELL))
                            .thenCompose(answers -> step(now, running, answers)),
                    (stepped, failure) -> {
                        isAdvancing = false;
                        log.debug("the wait for the backup has taken a step", failure);
                    });
        }
    }

    private List<NodeId> running() {
        return members.get().stream()
                .map(MemberInfo::id)
                .filter(id -> id.equals(rpc.self()) || rpc.reachable(id))
                .sorted()
                .toList();
    }

    private CompletableFuture<?> step(Ownership now, List<NodeId> running, Map<NodeId, Answer> answers) {
        if (!endsCluster) {
            Set<NodeId> staying = answers.entrySet().stream()
                    .filter(answer -> !answer.getValue().isStopping())
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
            isDone = !now.lacksMajority(staying);
            endsCluster = !isDone && lastWrites.hasApplicationEnded();
            return completedFuture(true);
        } else if (!areQuiet(running, answers)) {
            flushed = Map.of();
            return completedFuture(true);
        } else if (flushed.isEmpty() || !flushed.entrySet().containsAll(answers.entrySet())) {
            return loop.onLoop(requestAll()).thenAccept(made -> {
                requests = made;
                flushed = answers;
            });
        }
        Set<Progress> found = ConcurrentHashMap.newKeySet();
        return loop.onLoop(Futures.all(
                        requests, request -> flush.progressOf(request).thenAccept(found::add)))
                .thenCompose(read -> conclude(found, running));
    }

    private boolean areQuiet(List<NodeId> running, Map<NodeId, Answer> answers) {
        boolean allAnswer = answers.keySet().containsAll(running);
        silentSinceNanos = allAnswer ? OptionalLong.empty() : OptionalLong.of(silentSinceNanos.orElse(loop.nanoTime()));
        return answers.containsKey(rpc.self())
                && answers.values().stream().allMatch(Answer::isQuiet)
                && (allAnswer || loop.nanoTime() - silentSinceNanos.getAsLong() >= ANSWERS_WITHIN.toNanos());
    }

    private CompletableFuture<List<BucketInfo>> requestAll() {
        requestedNanos = loop.nanoTime();
        boolean hasServed = backup.gate().obstacle().isEmpty();
        Map<String, BucketInfo> made = new ConcurrentHashMap<>();
        return Futures.all(
                        backup.plan().buckets(),
                        bucket -> flush.request(bucket, hasServed)
                                .thenAccept(request -> request.ifPresent(one -> made.put(bucket, one))))
                .thenApply(all -> List.copyOf(new TreeMap<>(made).values()));
    }

    private CompletableFuture<?> conclude(Set<Progress> found, List<NodeId> running) {
        if (EnumSet.of(Progress.DONE).containsAll(found)) {
            return end(running);
        } else if (EnumSet.of(Progress.DONE, Progress.STUCK).containsAll(found) && hasRequested(WARN_EVERY)) {
            return loop.onLoop(mirrors.refresh()).thenRun(() -> {
                abandon();
                isDone = true;
            });
        }
        return found.contains(Progress.RETRYING) && hasRequested(REQUEST_AGAIN_AFTER)
                ? requestAll()
                : completedFuture(true);
    }

    private boolean hasRequested(Duration ago) {
        return loop.nanoTime() - requestedNanos >= ago.toNanos();
    }

    private CompletableFuture<?> end(List<NodeId> running) {
        if (!requests.isEmpty()) {
            log.info("the cluster ends, and its backup has every write");
        }
        return loop.onLoop(warnOfOtherBuckets().thenCompose(warned -> lastWrites.ask(running, Request.SAVED)))
                .thenRun(() -> isDone = true);
    }

    private CompletableFuture<?> warnOfOtherBuckets() {
        Set<String> lost = new ConcurrentSkipListSet<>();
        return flush.cluster()
                .bucketsAsync()
                .thenCompose(all -> Futures.all(
                        all.stream()
                                .map(BucketInfo::name)
                                .filter(name -> !backup.plan().buckets().contains(name))
                                .limit(MOST_NAMED)
                                .toList(),
                        name -> isWorthAWarning(name).thenApply(isWorth -> isWorth && lost.add(name))))
                .handle((asked, unknown) -> {
                    if (!lost.isEmpty()) {
                        log.warn(
                                "the buckets {} end with this cluster, because kepler.buckets (INITIAL_BUCKETS, buckets) does not name them."
                                        + " Start the next cluster with the present settings, and then follow docs/operating/backup.md#several-buckets",
                                lost);
                    }
                    return true;
                });
    }

    /** The first sweep creates a trash, which may never get a file. */
    private CompletableFuture<Boolean> isWorthAWarning(String bucket) {
        return UploadPath.isTrash(bucket)
                ? flush.cluster()
                        .bucket(bucket)
                        .listPageAsync(ListOptions.prefix("").withPageSize(1))
                        .handle((page, unknown) -> page == null
                                || !page.files().isEmpty()
                                || page.next().isPresent())
                : completedFuture(true);
    }

    private void warnIfLate() {
        var unused = mirrors.refresh();
        if (warnAtNanos.isEmpty()) {
            warnAtNanos = OptionalLong.of(loop.nanoTime() + WARN_EVERY.toNanos());
        } else if (loop.nanoTime() - warnAtNanos.getAsLong() >= 0) {
            warnAtNanos = OptionalLong.empty();
            if (flushed.isEmpty()) {
                log.info("the last owner waits until all instances have ended their writes. So far, {}", reach());
            } else {
                log.warn("the last owner waits for the backup, and a kill now loses the later writes: {}", reach());
            }
        }
    }

    @Override
    public void abandon() {
        if (!isDone() && backup.gate().obstacle().isEmpty()) {
            log.error("this owner stops, and the backup may lack the last writes: {}", reach());
        }
    }

    private String reach() {
        return backup.plan().buckets().stream()
                .map(bucket -> mirrors.reachOf(bucket, flush.target()))
                .collect(Collectors.joining("; "));
    }
}
