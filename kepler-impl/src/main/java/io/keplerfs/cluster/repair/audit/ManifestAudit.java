package io.keplerfs.cluster.repair.audit;

import com.google.common.collect.Lists;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.context.RegisterPage;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Walks over the manifests on this node. A {@link VersionAudit} renews the references of each, and has missing copies added. The
 * references that no walk renews grow old, and {@link OldReferenceCheck} examines them. It also hashes small files, whose
 * readers check only a CRC. Confined to the loop.
 *
 * <p>A round begins once in {@link io.keplerfs.cluster.repair.context.RetentionTimes#audit}. It deletes nothing, and reports chunks that no node has any more. The owners
 * of a register take turns, one in each round, so that the work is done once and every owner's tables are compared in time.
 * A round survives a restart. It waits while ownership is moving and while the replication queue is long, and pauses after every
 * batch. Versions younger than {@link io.keplerfs.cluster.repair.context.RetentionTimes#unreferenced} are skipped, because their upload may still be running.
 */
public final class ManifestAudit extends PeriodicWalk<RegisterKey> {

    /** Registers read at a time, about 4 MB if each has many versions. */
    private static final int PAGE = 50;
    /** Versions that are audited at the same time. Their renewals share messages. */
    private static final int BATCH = 32;

    /** Between two batches, so that requests come first. A week is still enough for 100 million files in chunks. */
    private static final Duration PAUSE = Duration.ofMillis(100);
    /** Retry interval while ownership is moving or the queue is long. */
    private static final Duration WAIT = Duration.ofSeconds(5);
    /** The audit waits for a longer queue, which may hold the very copies that it would find missing. */
    private static final long LONG_QUEUE = 10_000;

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.ManifestAudit");

    private final RepairContext node;

    private final VersionChunks versionChunks;
    private final AuditRpc rpc;
    /** Chunks of this round, since the start of this node, about which an owner has not answered. */
    private long unchecked;

    public ManifestAudit(RepairContext node, VersionChunks versionChunks) {
        super(
                RepairJob.AUDIT,
                node.loop(),
                node.store(),
                node.retention().audit(),
                node.retention().checkEvery());
        this.node = node;
        this.versionChunks = versionChunks;
        this.rpc = new AuditRpc(node);
        rpc.serve();
    }

    @Override
    public void start() {
        super.start();
        new OldReferenceCheck(node).start();
    }

    @Override
    CompletableFuture<Duration> step(Round round) {
        View view = node.settledView().orElse(null);
        if (view == null || node.queue().counts().waiting() > loop.thresholds().longQueue(LONG_QUEUE)) {
            return CompletableFuture.completedFuture(WAIT);
        }
        RegisterKey cursor = round.cursor;
        long week = round.startedMillis / roundEvery.toMillis();
        return loop.onLoop(store.read(tables ->
                        RegisterPage.read(tables, cursor, loop.thresholds().pageRows(PAGE))))
                .thenCompose(page -> audit(nextBatch(page, view, week), view, round))
                .thenApply(done -> PAUSE);
    }

    /** @param last the last register that the batch covers, null at the end of the round */
    private record Batch(
            List<RegisterRow> rows,
            List<VersionChunks.Version> versions,
            @Nullable RegisterKey last) {}

    private Batch nextBatch(RegisterPage page, View view, long week) {
        long youngest = loop.time().millis() - node.retention().unreferenced().toMillis();
        List<VersionChunks.Version> versions = new ArrayList<>();
        List<RegisterRow> own = new ArrayList<>();
        for (RegisterRow row : page.rows()) {
            if (row.live() && isOwnTurn(row.key(), view, week)) {
                own.add(row);
                versionChunks.of(row).stream()
                        .filter(version -> version.writtenMillis() <= youngest)
                        .forEach(versions::add);
            }
            // A file with index chunks ends its batch, because it alone may need a hint for each of very many chunks.
            if (versions.size() >= BATCH || versions.stream().anyMatch(version -> version.parts() > 1)) {
                return new Batch(own, versions, row.key());
            }
        }
        return new Batch(own, versions, page.last());
    }

    private boolean isOwnTurn(RegisterKey key, View view, long week) {
        List<NodeId> owners = view.ring().owners(view.ring().partitionOf(key.bucket(), key.shard()));

        return owners.get((int) (week % owners.size())).equals(node.self());
    }

    private CompletableFuture<Void> audit(Batch batch, View view, Round round) {
        Tally tally = new Tally();
        CompletableFuture<Void> audited = loop.onLoop(versionChunks.countDamagedInline(batch.rows()))
                .thenCompose(damaged -> {
                    tally.found += damaged;
                    return auditAll(batch.versions(), view, tally);
                });
        return loop.onLoop(audited).thenRun(() -> {
            unchecked = (round.cursor == null ? 0 : unchecked) + tally.unchecked;
            round.passed(batch.last(), tally.versions, tally.bytes, tally.found);
            if (batch.last() == null) {
                round.end();
                log.info(
                        "audit: finished {} versions with {} bytes; {} chunks lacked a reference or a copy, or small files were damaged",
                        round.items,
                        round.bytes,
                        round.found);
                if (unchecked > 0) {
                    log.warn(
                            "audit: {} chunks could not be checked on every owner, because one did not answer. "
                                    + "When all nodes run, repeat it with 'kepler repair start audit' (without a gateway, use the action "
                                    + "'start' of /actuator/kepler/repair in Spring Boot, or cluster.admin().repair() in Java)",
                            unchecked);
                }
            } else if (tally.bytes > 0) {
                save();
            }
        });
    }

    /** What one batch has covered. */
    private static final class Tally {
        int versions;
        long bytes;
        int found;
        long unchecked;
    }

    /** One key can have any number of versions. So they are audited some at a time, and one page after the other. */
    private CompletableFuture<Void> auditAll(List<VersionChunks.Version> versions, View view, Tally tally) {
        return loop.forEach(
                Lists.partition(versions, BATCH),
                some -> loop.elapsed(tally.versions == 0 ? Duration.ZERO : PAUSE)
                        .thenCompose(paused -> Futures.all(some, version -> auditOne(version, view, tally)))
                        .thenCompose(audited -> loop.forEach(
                                some,
                                version -> within(version, tally).thenCompose(older -> auditAll(older, view, tally)))));
    }

    private CompletableFuture<Void> auditOne(VersionChunks.Version version, View view, Tally tally) {
        VersionAudit audit = new VersionAudit(node, rpc, version, view);
        return loop.onLoop(audit.run()).thenAccept(found -> {
            tally.unchecked += audit.unchecked();
            tally.versions++;
            tally.bytes += version.sizeBytes();
            tally.found += found;
        });
    }

    private CompletableFuture<List<VersionChunks.Version>> within(VersionChunks.Version page, Tally tally) {
        return loop.onLoop(page.within().get()).exceptionally(failure -> {
            log.warn(
                    "audit: older versions of {}/{} cannot be read now; they are checked in the next round: {}",
                    BucketNames.bucketOf(page.pin().bucket()),
                    Escapes.visible(page.pin().key()),
                    failure.toString());
            tally.found++;
            return List.of();
        });
    }

    @Override
    Size expected(Round round) {
        return new Size(round.itemsBefore, round.bytesBefore);
    }

    /** Spreads the first rounds of the nodes of a new cluster. */
    @Override
    long firstStartMillis() {
        return loop.time().millis() - loop.random().nextLong(roundEvery.toMillis());
    }

    @Override
    RegisterKey readCursor(WireReader in) {
        return in.register();
    }

    @Override
    void writeCursor(WireWriter out, RegisterKey cursor) {
        out.register(cursor);
    }
}
