package io.keplerfs.repair;

import io.keplerfs.loop.Loop;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.view.View;
import io.keplerfs.wire.MalformedMessageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Walks over the manifests on this node. A {@link VersionAudit} renews the references of each, and has missing copies added. The
 * references that no walk renews grow old, and {@link OldReferenceCheck} examines them. Confined to the loop.
 *
 * <p>A round begins once in {@link RetentionTimes#audit}. It deletes nothing, and reports chunks that no node has any more. The owners
 * of a register take turns, one in each round, so that the work is done once and every owner's tables are compared in time.
 * A round survives a restart. It waits while ownership is moving and while the replication queue is long, and pauses after every
 * batch. Versions younger than {@link RetentionTimes#unreferenced} are skipped, because their upload may still be running.
 */
public final class ManifestAudit implements PausableJob {
    private static final String SETTING = "audit";
    /** Registers read at a time, about 10 MB with the largest inline files. */
    private static final int PAGE = 200;
    /** Versions that are audited at the same time. Their renewals share messages. */
    private static final int BATCH = 32;

    /** Between two batches, so that requests come first. A week is still enough for 100 million files in chunks. */
    private static final Duration PAUSE = Duration.ofMillis(100);
    /** Retry interval while ownership is moving, the disk fails or the queue is long. */
    private static final Duration WAIT = Duration.ofSeconds(5);
    /** The audit waits for a longer queue, which may hold the very copies that it would find missing. */
    private static final long LONG_QUEUE = 10_000;

    private static final Logger log = LoggerFactory.getLogger(ManifestAudit.class);

    private final RepairContext node;
    private final Loop loop;
    private final Store store;
    private final VersionChunks versionChunks;
    private final RetentionTimes retention;
    private final LongSupplier queued;
    private final AuditRpc rpc;
    private final OldReferenceCheck oldReferences;

    private AuditProgress round = AuditProgress.never(0);
    private boolean loaded;
    private boolean paused;
    /** Whether a step is running or scheduled. */
    private boolean stepping;

    private long rateSinceNanos;
    private long rateFromBytes;

    /** @param queued number of tasks in the replication queue */
    public ManifestAudit(
            RepairContext node,
            VersionChunks versionChunks,
            UploadNeedCheck needCheck,
            RetentionTimes retention,
            LongSupplier queued) {
        this.node = node;
        this.loop = node.loop();
        this.store = node.store();
        this.versionChunks = versionChunks;
        this.retention = retention;
        this.queued = queued;
        this.oldReferences = new OldReferenceCheck(node, needCheck, retention);
        this.rpc = new AuditRpc(node.rpc(), store);
        rpc.serve();
    }

    /** Resumes the round of an earlier run, and begins new rounds when they are due. Call once, on the loop. */
    public void start() {
        loop.when(store.read(tables -> tables.setting(SETTING)), (setting, failure) -> {
            if (setting == null) {
                loop.schedule(WAIT, this::start);
                return;
            }
            AuditProgress stored = setting.flatMap(ManifestAudit::read).orElse(null);
            // Spreads the first rounds of the nodes of a new cluster.
            round = stored != null
                    ? stored
                    : AuditProgress.never(loop.time().millis()
                            - loop.random()
                                    .nextLong(Math.max(1, retention.audit().toMillis())));
            loaded = true;
            oldReferences.start();
            resetRate();
            if (stored == null) {
                save();
            }
            beginIfDue();
        });
    }

    private static Optional<AuditProgress> read(byte[] setting) {
        try {
            return Optional.of(AuditProgress.fromBytes(setting));
        } catch (MalformedMessageException damaged) {
            log.warn("audit progress is unreadable; restarting the audit from the beginning: {}", damaged.getMessage());
            return Optional.empty();
        }
    }

    private void beginIfDue() {
        if (!round.running() && !paused && isDue()) {
            startNow();
        }
        stepNow();
        loop.schedule(retention.checkEvery(), this::beginIfDue);
    }

    /** A clock that was ahead when a round began must not delay the next one. */
    private boolean isDue() {
        long since = loop.time().millis() - round.startedMillis();
        return since < 0 || since >= retention.audit().toMillis();
    }

    @Override
    public JobProgress progress() {
        JobProgress.State state = paused
                ? JobProgress.State.PAUSED
                : round.running() ? JobProgress.State.RUNNING : JobProgress.State.WAITING;
        double seconds = (loop.nanoTime() - rateSinceNanos) / 1e9;
        long rate = state == JobProgress.State.RUNNING && seconds > 0
                ? (long) ((round.bytes() - rateFromBytes) / seconds)
                : 0;
        boolean running = round.running();
        return new JobProgress(
                RepairJob.AUDIT,
                state,
                round.versions(),
                running ? Math.max(round.versions(), round.versionsBefore()) : round.versions(),
                round.bytes(),
                running ? Math.max(round.bytes(), round.bytesBefore()) : round.bytes(),
                rate,
                round.found(),
                round.finishedMillis() == 0 ? Optional.empty() : Optional.of(loop.dateOf(round.finishedMillis())));
    }

    @Override
    public void startNow() {
        paused = false;
        if (loaded && !round.running()) {
            round = round.begin(loop.time().millis());
            save();
        }
        resetRate();
        stepNow();
    }

    @Override
    public void pause() {
        paused = true;
    }

    @Override
    public void resume() {
        paused = false;
        resetRate();
        stepNow();
    }

    private void resetRate() {
        rateSinceNanos = loop.nanoTime();
        rateFromBytes = round.bytes();
    }

    private void stepNow() {
        if (!stepping) {
            stepping = true;
            step();
        }
    }

    private void stepAfter(Duration pause) {
        loop.schedule(pause, this::step);
    }

    private void step() {
        if (paused || !round.running()) {
            stepping = false;
            return;
        }
        View view = node.settledView().orElse(null);
        if (view == null || queued.getAsLong() > LONG_QUEUE) {
            stepAfter(WAIT);
        } else {
            readPage(view);
        }
    }

    private void readPage(View view) {
        RegisterKey cursor = round.cursor();
        loop.when(store.read(tables -> tables.registersAfter(cursor, PAGE)), (rows, failure) -> {
            if (rows == null || paused) {
                stepAfter(WAIT);
            } else {
                audit(nextBatch(rows, view), view);
            }
        });
    }

    /** @param last the last register that the batch covers, null at the end of the round */
    private record Batch(
            List<VersionChunks.Version> versions, @Nullable RegisterKey last) {}

    private Batch nextBatch(List<RegisterRow> rows, View view) {
        long youngest = loop.time().millis() - retention.unreferenced().toMillis();
        List<VersionChunks.Version> versions = new ArrayList<>();
        for (RegisterRow row : rows) {
            if (row.live() && isOwnTurn(row.key(), view)) {
                versionChunks
                        .of(row)
                        .filter(version -> version.writtenMillis() <= youngest)
                        .ifPresent(versions::add);
            }
            // A file with index chunks ends its batch, because it alone may need a hint for each of very many chunks.
            if (versions.size() == BATCH || versions.stream().anyMatch(version -> version.parts() > 1)) {
                return new Batch(versions, row.key());
            }
        }
        return new Batch(
                versions, rows.size() < PAGE ? null : rows.get(rows.size() - 1).key());
    }

    private boolean isOwnTurn(RegisterKey key, View view) {
        List<NodeId> owners = view.ring().owners(view.ring().partitionOf(key.bucket(), key.shard()));
        long week = round.startedMillis() / Math.max(1, retention.audit().toMillis());
        return owners.get((int) (week % owners.size())).equals(node.self());
    }

    private void audit(Batch batch, View view) {
        CompletableFuture<Integer> all = batch.versions().stream()
                .map(version -> new VersionAudit(node, rpc, version, view).run())
                .reduce(CompletableFuture.completedFuture(0), (one, other) -> one.thenCombine(other, Integer::sum));
        loop.when(all, (found, failure) -> {
            if (found == null) {
                log.debug("audit: missing copies could not be queued, retrying: {}", String.valueOf(failure));
                stepAfter(WAIT);
            } else {
                endBatch(batch, found);
            }
        });
    }

    private void endBatch(Batch batch, int found) {
        long bytes = batch.versions().stream()
                .mapToLong(VersionChunks.Version::sizeBytes)
                .sum();
        round = round.page(
                batch.last(), batch.versions().size(), bytes, found, loop.time().millis());
        save();
        if (!round.running()) {
            log.info(
                    "audit: finished {} versions with {} bytes; {} chunks lacked a reference or a copy",
                    round.versions(),
                    round.bytes(),
                    round.found());
        }
        stepAfter(PAUSE);
    }

    /** If this fails, a restart repeats some work. */
    private void save() {
        byte[] now = round.toBytes();
        loop.when(
                store.write(tables -> {
                    tables.putSetting(SETTING, now);
                    return true;
                }),
                (saved, failure) -> {
                    if (failure != null) {
                        log.debug("audit: progress was not saved: {}", failure.toString());
                    }
                });
    }
}
