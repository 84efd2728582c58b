package io.keplerfs.repair;

import io.keplerfs.loop.Loop;
import io.keplerfs.repair.CopyRecovery.Outcome;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RepairJob;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes every chunk of this disk again within {@link RetentionTimes#scrub} and recovers damaged copies. Confined to the loop.
 *
 * <p>It reads one chunk at a time in the order of their ids, with pauses, so that requests hardly notice it. The store moves a
 * damaged copy to quarantine, and {@link CopyRecovery} has it fetched from another node. It does the same for a copy that
 * gives a read error.
 *
 * <p>A round begins after half of that time and is paced to end before the next one. So no chunk waits longer than the whole time,
 * wherever it was in the order. Progress survives a restart. Each round also checks the tables.
 *
 * <p>A chunk without a good copy on any node stays in quarantine and is reported in every round.
 */
public final class Scrub implements PausableJob {
    /** Keeps a round over a few files from lasting two weeks. */
    static final long MIN_BYTES_PER_SECOND = 256 * 1024;
    /** Limit for rounds that begin by themselves, even if the operator allows more. */
    static final long MAX_BYTES_PER_SECOND = 20_000_000;
    /** Between two chunks of any size. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(5);

    private static final Duration SAVE_EVERY = Duration.ofSeconds(10);
    /** Retry interval after the store refused, and interval between checks whether a round is due. */
    private static final Duration CHECK_EVERY = Duration.ofMinutes(1);

    /** Lets the queue make progress while too many copies are queued for this node. */
    private static final Duration QUEUE_PAUSE = Duration.ofSeconds(10);
    /** After this wait for a queue that makes no progress, the scrub continues with the rest of the disk. */
    private static final Duration MAX_QUEUE_WAIT = Duration.ofDays(1);

    private static final int PAGE = 256;
    private static final Logger log = LoggerFactory.getLogger(Scrub.class);

    private final Loop loop;
    private final Store store;
    private final Function<ChunkRow, CompletableFuture<Outcome>> recovery;

    private final Duration roundEvery;
    private final LongSupplier bytesPerSecond;
    private final Deque<ChunkRow> page = new ArrayDeque<>();

    private @Nullable ScrubProgress round;
    private @Nullable Instant lastFinished;
    private long lostEverywhere;
    /** How often in a row one chunk has waited for the queue. */
    private long queueWaits;

    private boolean started;
    private boolean paused;
    /** Whether a step is running or scheduled. */
    private boolean busy;

    private Loop.@Nullable Timer next;
    private long savedNanos;
    /** Start of the measurement behind the reported rate. */
    private long measuredFromNanos;

    private long measuredBytes;

    /** @param bytesPerSecond limit for repair traffic, which an operator can change */
    public Scrub(RepairContext node, RetentionTimes retention, LongSupplier bytesPerSecond) {
        this(node.loop(), node.store(), new CopyRecovery(node)::recover, retention.scrub(), bytesPerSecond);
    }

    Scrub(
            Loop loop,
            Store store,
            Function<ChunkRow, CompletableFuture<Outcome>> recovery,
            Duration within,
            LongSupplier bytesPerSecond) {
        this.loop = loop;
        this.store = store;
        this.recovery = recovery;
        this.roundEvery = within.dividedBy(2);
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Resumes the round of an earlier run, if there was one. Call once, on the loop. */
    public void start() {
        loop.when(store.read(tables -> tables.setting(ScrubProgress.SETTING)), (setting, failure) -> {
            if (setting == null) {
                log.debug("scrub: cannot read its progress, retrying: {}", String.valueOf(failure));
                loop.schedule(CHECK_EVERY, this::start);
                return;
            }
            if (round == null) {
                round = setting.map(ScrubProgress::of).orElse(null);
                savedNanos = loop.nanoTime();
                resetMeasurement();
            }
            started = true;
            scheduleStep(Duration.ZERO);
        });
    }

    @Override
    public JobProgress progress() {
        ScrubProgress now = round;
        Store.Usage usage = store.usage();
        boolean running = now != null && !now.ended();
        JobProgress.State state =
                paused ? JobProgress.State.PAUSED : running ? JobProgress.State.RUNNING : JobProgress.State.WAITING;
        long chunks = now == null ? 0 : now.chunks();
        long bytes = now == null ? 0 : now.bytes();
        return new JobProgress(
                RepairJob.SCRUB,
                state,
                chunks,
                running ? Math.max(chunks, usage.chunks()) : chunks,
                bytes,
                running ? Math.max(bytes, usage.chunkBytes()) : bytes,
                running && !paused ? measuredRate() : 0,
                now == null ? 0 : now.found(),
                Optional.ofNullable(lastFinished));
    }

    private long measuredRate() {
        long nanos = loop.nanoTime() - measuredFromNanos;
        return nanos <= 0 ? 0 : (long) (measuredBytes * 1e9 / nanos);
    }

    /** Begins a full round as fast as the operator allows. It replaces a round that began by itself. */
    @Override
    public void startNow() {
        ScrubProgress now = round;
        if (now == null || now.ended() || !now.urgent()) {
            beginRound(true);
        }
        resume();
    }

    @Override
    public void pause() {
        paused = true;
        save();
    }

    @Override
    public void resume() {
        if (paused) {
            paused = false;
            resetMeasurement();
        }
        stepNow();
    }

    private void resetMeasurement() {
        measuredFromNanos = loop.nanoTime();
        measuredBytes = 0;
    }

    /** Runs the next step now if it is only waiting for its time. */
    private void stepNow() {
        if (next != null) {
            next.cancel();
            next = null;
            busy = false;
        }
        if (started) {
            scheduleStep(Duration.ZERO);
        }
    }

    private void scheduleStep(Duration delay) {
        if (!busy) {
            busy = true;
            next = loop.schedule(delay, () -> {
                next = null;
                step();
            });
        }
    }

    private void endStep(Duration delay) {
        busy = false;
        if (!paused) {
            scheduleStep(delay);
        }
    }

    private void step() {
        if (paused) {
            busy = false;
            return;
        }
        ScrubProgress now = round;
        if (now == null || (now.ended() && isDue(now))) {
            beginRound(false);
            endStep(Duration.ZERO);
        } else if (now.ended()) {
            endStep(CHECK_EVERY.compareTo(roundEvery) < 0 ? CHECK_EVERY : roundEvery);
        } else if (page.isEmpty()) {
            readPage(now);
        } else {
            check(page.remove(), now);
        }
    }

    /** A clock that was set back must not delay the next round. */
    private boolean isDue(ScrubProgress ended) {
        long since = loop.time().millis() - ended.startedMillis();
        return since < 0 || since >= roundEvery.toMillis();
    }

    private void beginRound(boolean urgent) {
        round = ScrubProgress.begin(loop.time().millis(), urgent);
        page.clear();
        lostEverywhere = 0;
        queueWaits = 0;
        resetMeasurement();
        save();
    }

    private void readPage(ScrubProgress now) {
        loop.when(store.read(tables -> tables.chunksAfter(now.cursor(), PAGE)), (rows, failure) -> {
            if (rows == null) {
                log.debug("scrub: cannot read the tables, retrying: {}", String.valueOf(failure));
                endStep(CHECK_EVERY);
            } else if (isReplaced(now)) {
                endStep(Duration.ZERO);
            } else if (rows.isEmpty()) {
                checkTables(now);
            } else {
                page.addAll(rows);
                endStep(Duration.ZERO);
            }
        });
    }

    /** Whether the operator has begun a new round since this step started. */
    private boolean isReplaced(ScrubProgress before) {
        return !before.equals(round);
    }

    private void check(ChunkRow row, ScrubProgress now) {
        long beganNanos = loop.nanoTime();
        switch (row.state()) {
            case TRASH -> finishChunk(row, now, Cost.NOTHING, 0, beganNanos);
            case QUARANTINE -> recover(row, now, beganNanos);
            case LIVE ->
                loop.when(store.readChunk(row.id(), 0, ByteBuffer.allocate(0), true), (whole, failure) -> {
                    if (failure == null) {
                        finishChunk(row, now, Cost.hashed(row), 0, beganNanos);
                    } else if (store.failed().isPresent() || failure.getCause() instanceof RejectedExecutionException) {
                        putBack(row, now, CHECK_EVERY); // says nothing about this chunk
                    } else {
                        recover(row, now, beganNanos);
                    }
                });
        }
    }

    private void recover(ChunkRow row, ScrubProgress now, long beganNanos) {
        loop.when(recovery.apply(row), (outcome, failure) -> {
            if (outcome == null || outcome == Outcome.RETRY_LATER) {
                waitForQueue(row, now, beganNanos);
                return;
            }
            queueWaits = 0;
            if (outcome == Outcome.LOST_EVERYWHERE) {
                lostEverywhere++;
            }
            if (outcome == Outcome.NOT_LOST || isKnownAndNotNeeded(row, outcome)) {
                finishChunk(row, now, Cost.NOTHING, 0, beganNanos);
            } else {
                finishChunk(row, now, Cost.elsewhere(row), 1, beganNanos);
            }
        });
    }

    /** An earlier round has counted this damage. */
    private static boolean isKnownAndNotNeeded(ChunkRow row, Outcome outcome) {
        return row.state() == ChunkRow.State.QUARANTINE && outcome == Outcome.NOT_NEEDED;
    }

    private void waitForQueue(ChunkRow row, ScrubProgress now, long beganNanos) {
        if (queueWaits * QUEUE_PAUSE.toNanos() < MAX_QUEUE_WAIT.toNanos()) {
            queueWaits++;
            putBack(row, now, QUEUE_PAUSE);
        } else {
            finishChunk(row, now, Cost.elsewhere(row), 1, beganNanos);
        }
    }

    private void putBack(ChunkRow row, ScrubProgress before, Duration pause) {
        if (isReplaced(before)) {
            endStep(Duration.ZERO);
        } else {
            page.addFirst(row);
            endStep(pause);
        }
    }

    /**
     * What checking one chunk cost.
     *
     * @param hashed bytes read from this disk
     * @param elsewhere bytes that another node may have read for it
     */
    private record Cost(long hashed, long elsewhere) {
        static final Cost NOTHING = new Cost(0, 0);

        static Cost hashed(ChunkRow row) {
            return new Cost(row.sizeBytes(), 0);
        }

        static Cost elsewhere(ChunkRow row) {
            return new Cost(0, row.sizeBytes());
        }
    }

    private void finishChunk(ChunkRow row, ScrubProgress before, Cost cost, int damages, long beganNanos) {
        if (isReplaced(before)) {
            endStep(Duration.ZERO);
            return;
        }
        ScrubProgress now = before.passed(row.id(), cost.hashed(), damages);
        round = now;
        measuredBytes += cost.hashed();
        if (loop.nanoTime() - savedNanos >= SAVE_EVERY.toNanos()) {
            save();
        }
        long costNanos = (long) (cost.hashed() * 1e9 / rate(now) + cost.elsewhere() * 1e9 / maxRate(now));
        long left = Math.max(MIN_PAUSE.toNanos(), costNanos - (loop.nanoTime() - beganNanos));
        endStep(Duration.ofNanos(left));
    }

    /** Bytes per second that end the round in time. */
    private long rate(ScrubProgress now) {
        if (now.urgent()) {
            return maxRate(now);
        }
        long leftMillis = Math.max(
                1, now.startedMillis() + roundEvery.toMillis() - loop.time().millis());
        long leftBytes = Math.max(0, store.usage().chunkBytes() - now.bytes());
        // Rounds down below one byte per millisecond, where the minimum is higher anyway.
        long needed = leftBytes / leftMillis * 1000;
        return Math.min(maxRate(now), Math.max(MIN_BYTES_PER_SECOND, needed));
    }

    /** Lost copies are recovered at this rate too, because they must not wait for the end of the round. */
    private long maxRate(ScrubProgress now) {
        return now.urgent() ? bytesPerSecond.getAsLong() : Math.min(MAX_BYTES_PER_SECOND, bytesPerSecond.getAsLong());
    }

    private void checkTables(ScrubProgress now) {
        loop.when(store.checkTables(), (damage, failure) -> {
            if (damage != null && damage.isPresent()) {
                log.error("the tables of this node are damaged: {}", damage.get());
            } else if (failure != null) {
                log.warn("the tables of this node could not be checked: {}", failure.toString());
            }
            if (!isReplaced(now)) {
                endRound(now);
            }
            endStep(Duration.ZERO);
        });
    }

    private void endRound(ScrubProgress now) {
        round = now.end();
        lastFinished = Instant.ofEpochMilli(loop.wallMillis());
        save();
        if (now.chunks() == 0) {
            log.debug("scrub: no chunks");
        } else if (now.found() == 0) {
            log.info("scrub: {} chunks, {} bytes hashed, no damage found", now.chunks(), now.bytes());
        } else {
            log.warn(
                    "scrub: of {} chunks {} were damaged, missing or unreadable here, {} of them on every node; check this"
                            + " node's disk",
                    now.chunks(),
                    now.found(),
                    lostEverywhere);
        }
    }

    private void save() {
        ScrubProgress now = round;
        savedNanos = loop.nanoTime();
        if (now == null) {
            return;
        }
        store.write(tables -> {
                    tables.putSetting(ScrubProgress.SETTING, now.toBytes());
                    return true;
                })
                .whenComplete((saved, failure) -> {
                    if (failure != null) {
                        log.debug("scrub: progress was not saved: {}", failure.toString());
                    }
                });
    }
}
