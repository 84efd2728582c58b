package io.keplerfs.sim.workloads;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Writes one file in parts. Every step goes to a random node, and is repeated elsewhere if that fails or dies. Completions race with
 * each other and with aborts, and some uploads are left to expire. The whole must behave like one put.
 */
final class RandomPartUpload {
    private static final int TRIES = 3;

    private final Simulation run;
    private final World world;
    private final UUID home;
    private final SplittableRandom random;
    private final String key;
    private final byte[] content;
    private final PutOptions options;
    private final Map<VersionId, FileInfo> answers = new TreeMap<>();
    private Throwable failure = new UnavailableException("the upload was given up");
    private long begunMillis = Long.MAX_VALUE;
    private long latestMillis;
    private boolean inDoubt;
    private boolean aborted;
    private String id = "";

    RandomPartUpload(Simulation run, KeyHistory.Call call, PutOptions options) {
        this.run = run;
        this.world = run.world;
        this.home = call.file.home;
        this.random = world.random;
        this.key = call.file.key;
        this.content = call.content;
        this.options = options;
    }

    CompletableFuture<FileInfo> run() {
        return repeat(TRIES, false, bucket -> bucket.beginPartsAsync(key, options))
                .thenCompose(upload -> {
                    id = upload.id();
                    return sendParts();
                })
                .thenCompose(sent -> switch (random.nextInt(8)) {
                    case 0 -> completedFuture(null);
                    case 1, 2 -> CompletableFuture.allOf(complete(), abort());
                    case 3, 4 -> CompletableFuture.allOf(complete(), complete());
                    default -> complete();
                })
                .handle((ended, noted) -> outcome())
                .thenCompose(outcome -> outcome);
    }

    /** Parts end where chunks end, so that the file has the chunks of a plain put. */
    private CompletableFuture<Void> sendParts() {
        int size = WholeNode.CHUNK * random.nextInt(1, 3);
        return CompletableFuture.allOf(IntStream.rangeClosed(0, (content.length - 1) / size)
                .mapToObj(at -> repeat(
                        TRIES,
                        false,
                        bucket -> upload(bucket)
                                .putAsync(at + 1, new ByteArrayInputStream(content, at * size, size), options)))
                .toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<Void> complete() {
        return repeat(TRIES, true, bucket -> upload(bucket).completeAsync(options))
                .thenAccept(file -> answers.put(file.version(), file));
    }

    private CompletableFuture<Void> abort() {
        aborted = true;
        CompletableFuture<Void> due = new CompletableFuture<>();
        world.loop.after(Duration.ofMillis(random.nextInt(100)), () -> due.complete(null));
        return due.thenCompose(now -> onSomeNode(bucket -> upload(bucket).abortAsync()));
    }

    private PartUpload upload(Bucket bucket) {
        return bucket.partUploads().get(key, id);
    }

    private CompletableFuture<FileInfo> outcome() {
        world.count(answers.isEmpty() ? "PARTS FAILED" : inDoubt ? "PARTS DONE AFTER DOUBT" : "PARTS DONE");
        if (answers.size() > 1) {
            world.violation("one upload has written two versions: " + answers.values());
        }
        return answers.values().stream()
                .findFirst()
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> failedFuture(inDoubt ? unknown() : failure));
    }

    private <T> CompletableFuture<T> repeat(
            int tries, boolean writesFile, Function<Bucket, CompletableFuture<T>> step) {
        return onSomeNode(step).exceptionallyCompose(thrown -> {
            Throwable cause = Objects.requireNonNull(CompletionFailures.unwrap(thrown));
            boolean mayPass = cause instanceof IndeterminateException || cause instanceof UnavailableException;
            inDoubt |= writesFile && (cause instanceof IndeterminateException || mayBeGone());
            if (!mayPass && !((aborted || mayBeGone()) && cause instanceof NotFoundException)) {
                failure = cause;
            }
            return mayPass && tries > 1 ? repeat(tries - 1, writesFile, step) : failedFuture(cause);
        });
    }

    /** An upload ends with its cluster. A node that restarts with a wrong clock moves the cluster's time by hours, which are months here. */
    private boolean mayBeGone() {
        return latestMillis - begunMillis >= World.AGES.upload().toMillis()
                || run.invariants.hasEnded(home)
                || run.losses.any();
    }

    private <T> CompletableFuture<T> onSomeNode(Function<Bucket, CompletableFuture<T>> step) {
        List<WholeNode> nodes = world.running(node -> Simulation.clusterOf(node).equals(Optional.of(home)));
        if (nodes.isEmpty() || run.isOver()) {
            return failedFuture(new UnavailableException("no node takes the call"));
        }
        WholeNode node = world.anyOf(nodes);
        ClusterTime time = node.life().time();
        begunMillis = Math.min(begunMillis, time.millis());
        return world.call(node, cluster -> step.apply(cluster.bucket(World.BUCKET)))
                .whenComplete((answer, failed) -> latestMillis = Math.max(latestMillis, time.millis()));
    }

    private static IndeterminateException unknown() {
        return new IndeterminateException("the answer was lost", VersionId.NONE);
    }
}
