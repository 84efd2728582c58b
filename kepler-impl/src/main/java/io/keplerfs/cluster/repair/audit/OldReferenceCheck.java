package io.keplerfs.cluster.repair.audit;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.context.UploadNeedCheck;
import io.keplerfs.cluster.replication.UploadReferences;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Examines the references of this node that nobody has renewed: intents older than a day, and others that two walks of the
 * {@link ManifestAudit} have not renewed. It asks their registers, and drops those of dead uploads. Confined to the loop.
 *
 * <p>So a lost message leaks no chunk: the coordinator may have died before it committed, or this node may have missed a commit or
 * a release. A reference is dropped only after the register has ruled the upload out for good ({@link UploadNeedCheck}).
 */
final class OldReferenceCheck {
    /** Uploads checked at a time. A dead one takes three rounds with the owners of its register, and a read of its conflict. */
    private static final int BATCH = 32;

    /** Between two batches while more references are due. */
    private static final Duration PAUSE = Duration.ofMillis(200);

    /** Dropped references that are removed in one transaction of some milliseconds. */
    private static final int REMOVED_TOGETHER = 1000;
    /** An undecided upload is skipped for this long, so that the next ones get their turn. But no longer than a needed one is. */
    private static final Duration POSTPONE = Duration.ofMinutes(10);

    private static final int MAX_POSTPONED = 1000;
    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.OldReferenceCheck");

    private final RepairContext node;
    private final Loop loop;
    private final Store store;
    private final RetentionTimes retention;
    private final Map<VersionId, Long> postponedUntilNanos = new HashMap<>();
    private List<Pin> lastBatch = List.of();

    OldReferenceCheck(RepairContext node) {
        this.node = node;
        this.loop = node.loop();
        this.store = node.store();
        this.retention = node.retention();
    }

    /** Call once, on the loop. */
    void start() {
        node.repeat("old-reference-check", () -> pass().thenApply(goOn -> goOn ? PAUSE : retention.checkEvery()));
        node.repeat("dropped-reference-sweep", this::removeDropped);
    }

    private CompletableFuture<Boolean> pass() {
        if (node.views().ownership().isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        long now = loop.time().millis();
        postponedUntilNanos.values().removeIf(until -> until - loop.nanoTime() <= 0);
        Set<VersionId> postponed = new HashSet<>(postponedUntilNanos.keySet());
        return store.read(tables -> due(tables, now, postponed)).thenComposeAsync(this::checkAll, loop::execute);
    }

    /** Completes with whether the next batch should follow soon. The same uploads again mean that the last one changed nothing. */
    private CompletableFuture<Boolean> checkAll(List<Pin> pins) {
        boolean isNew = Collections.disjoint(pins, lastBatch);
        lastBatch = pins;
        List<CompletableFuture<Boolean>> decided =
                pins.stream().map(this::check).toList();
        return Futures.all(decided, each -> each)
                .thenApply(all -> isNew && decided.stream().anyMatch(CompletableFuture::join));
    }

    /** Forgets references that were dropped so long ago that no late pin can come. Other writes get at least half of the time. */
    private CompletableFuture<Duration> removeDropped() {
        long began = loop.nanoTime();
        long until = loop.time().millis() - retention.droppedUpload().toMillis();
        return store.write(tables -> tables.removeDroppedReferences(until, REMOVED_TOGETHER) == REMOVED_TOGETHER)
                .thenApply(more -> more ? Duration.ofNanos(loop.nanoTime() - began) : retention.checkEvery());
    }

    private List<Pin> due(Store.Snapshot tables, long now, Set<VersionId> postponed) {
        List<Pin> due = new ArrayList<>();
        int enough = BATCH + postponed.size();
        due.addAll(tables.uploadsIn(
                Reference.State.INTENT, now - retention.upload().toMillis(), enough));
        due.addAll(tables.uploadsIn(
                Reference.State.REF, now - 2 * retention.audit().toMillis(), enough));
        due.removeIf(pin -> postponed.contains(pin.upload()));
        return due.subList(0, Math.min(BATCH, due.size()));
    }

    /** Completes with whether the upload is decided. Never fails. */
    private CompletableFuture<Boolean> check(Pin pin) {
        CompletableFuture<Boolean> judged =
                node.needCheck().get().judge(pin).thenCompose(verdict -> apply(verdict, pin));
        return loop.onLoop(judged).handle((decided, failure) -> {
            if (!Boolean.TRUE.equals(decided) && postponedUntilNanos.size() < MAX_POSTPONED) {
                Duration pause = Times.min(POSTPONE, retention.audit().multipliedBy(2));
                postponedUntilNanos.put(pin.upload(), loop.nanoTime() + pause.toNanos());
            }
            return Boolean.TRUE.equals(decided);
        });
    }

    /** Returns whether the upload is decided. */
    private CompletableFuture<Boolean> apply(UploadNeedCheck.Verdict verdict, Pin pin) {
        return switch (verdict) {
            case NEEDED ->
                UploadReferences.confirm(store, List.of(pin.upload())).thenApply(done -> true);
            case NOT_NEEDED -> {
                log.info(
                        "dropping the references of upload {} of {}/{}: it was never committed, or it was replaced",
                        pin.upload(),
                        BucketNames.bucketOf(pin.bucket()),
                        Escapes.visible(pin.key()));
                // Every other node with such references finds them by itself.
                yield node.handoff()
                        .references()
                        .release(pin.upload(), node.self())
                        .thenApply(done -> true);
            }
            case UNKNOWN -> CompletableFuture.completedFuture(false);
        };
    }
}
