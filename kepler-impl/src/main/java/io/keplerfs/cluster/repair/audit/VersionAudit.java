package io.keplerfs.cluster.repair.audit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Lists;
import com.google.common.collect.Table;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.repair.audit.AuditRpc.Holding;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.Pin;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Audits one version: queues the copies and references that the owners of its chunks lack, and renews the references that they
 * have. Each step waits for the one before.
 *
 * <p>It only adds. The version may be replaced before a missing reference arrives at an owner. That reference is an intent, so
 * the {@link OldReferenceCheck} of the owner releases it a day later.
 */
public final class VersionAudit {
    /** Between two requests about the chunks of a large file, so that clients come first. */
    private static final Duration PAUSE = Duration.ofMillis(100);

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.VersionAudit");

    private final RepairContext node;
    private final AuditRpc rpc;
    private final VersionChunks.Version version;
    private final Pin pin;
    private final View view;
    private final Set<NodeId> answered = new TreeSet<>();
    private int found;
    private int unchecked;

    public VersionAudit(RepairContext node, AuditRpc rpc, VersionChunks.Version version, View view) {
        this.node = node;
        this.rpc = rpc;
        this.version = version;
        this.pin = version.pin();
        this.view = view;
    }

    /** Completes with the number of chunks that lacked a copy or a reference. Fails if their hints could not be queued. */
    public CompletableFuture<Integer> run() {
        return node.loop()
                .forEach(IntStream.range(0, version.parts()).boxed().toList(), this::checkPart)
                // This node's row may be old, or may never have been committed.
                .thenCompose(checked -> version.isCurrent().get().exceptionally(unknown -> false))
                .thenCompose(
                        current -> node.handoff().references().confirm(pin.upload(), current ? answered : Set.of()))
                .thenApply(renewed -> found);
    }

    /** The number of chunks about which an owner has not answered. Known when the audit has ended. */
    int unchecked() {
        return unchecked;
    }

    private CompletableFuture<Void> checkPart(int part) {
        return version.part()
                .apply(part)
                .exceptionally(this::unreadable)
                .thenCompose(chunks -> node.loop().forEach(Lists.partition(chunks, AuditRpc.MOST_CHUNKS), this::check));
    }

    private List<ChunkRef> unreadable(Throwable failure) {
        log.warn(
                "audit: a part of the chunk list of {}/{} cannot be read now; its chunks are checked in the next round: {}",
                BucketNames.bucketOf(pin.bucket()),
                Escapes.visible(pin.key()),
                failure.toString());
        found++;
        return List.of();
    }

    private CompletableFuture<Void> check(List<ChunkRef> chunks) {
        return node.loop()
                .elapsed(chunks.size() == AuditRpc.MOST_CHUNKS ? PAUSE : Duration.ZERO)
                .thenCompose(paused -> rpc.ask(pin.upload(), chunks, this::owners))
                .thenCompose(gaps -> {
                    answered.addAll(gaps.columnKeySet());
                    unchecked += (int) chunks.stream()
                            .filter(chunk ->
                                    gaps.row(chunk).size() < owners(chunk).size())
                            .count();
                    gaps.values().removeIf(Holding.COMPLETE::equals);
                    if (gaps.isEmpty()) {
                        return completedFuture(null);
                    }
                    // In doubt the gaps are filled, because an extra reference does no harm.
                    return version.isCurrent()
                            .get()
                            .exceptionally(unknown -> true)
                            .thenCompose(current -> current ? fill(gaps) : completedFuture(null));
                });
    }

    private CompletableFuture<Void> fill(Table<ChunkRef, NodeId, Holding> gaps) {
        found += gaps.rowKeySet().size();
        List<ChunkRef> released = gaps.rowKeySet().stream()
                .filter(chunk -> gaps.row(chunk).containsValue(Holding.RELEASED))
                .toList();
        warn(
                released,
                "count as dropped on their owners although the file needs them",
                "Read the file and put it again soon, and report this");
        gaps.values().removeIf(Holding.RELEASED::equals);
        return rpc.ask(pin.upload(), withoutCopy(gaps, this::owners), chunk -> view.ids())
                .thenCompose(everywhere -> {
                    List<ChunkRef> lost = withoutCopy(everywhere, chunk -> view.ids());
                    warn(
                            lost,
                            "are on no node",
                            "The file is incomplete. Put it again, or bring back a node that had it");
                    if (!lost.isEmpty()) {
                        node.handoff().reportLostChunk();
                    }
                    lost.forEach(gaps.rowKeySet()::remove);
                    return hint(gaps);
                });
    }

    private CompletableFuture<Void> hint(Table<ChunkRef, NodeId, Holding> gaps) {
        if (!gaps.isEmpty()) {
            log.info(
                    "audit: owners lacked {} chunks of {}/{} or their references; copies are queued",
                    gaps.rowKeySet().size(),
                    BucketNames.bucketOf(pin.bucket()),
                    Escapes.visible(pin.key()));
        }
        return Futures.all(
                gaps.rowKeySet(),
                chunk -> node.handoff().hint(chunk, pin, gaps.row(chunk).keySet(), "audit"));
    }

    /** The chunks of which all these nodes say that they have no copy. A node that does not answer may have one. */
    private static List<ChunkRef> withoutCopy(
            Table<ChunkRef, NodeId, Holding> answers, Function<ChunkRef, List<NodeId>> nodes) {
        return answers.rowKeySet().stream()
                .filter(chunk ->
                        nodes.apply(chunk).stream().allMatch(one -> answers.get(chunk, one) == Holding.NO_COPY))
                .toList();
    }

    private List<NodeId> owners(ChunkRef chunk) {
        return RepairContext.owners(view, chunk.id());
    }

    private void warn(List<ChunkRef> chunks, String problem, String advice) {
        if (!chunks.isEmpty()) {
            log.warn(
                    "{} chunks of {}/{} (upload {}) {}, the first is {}. {}",
                    chunks.size(),
                    BucketNames.bucketOf(pin.bucket()),
                    Escapes.visible(pin.key()),
                    pin.upload(),
                    problem,
                    chunks.get(0).id(),
                    advice);
        }
    }
}
