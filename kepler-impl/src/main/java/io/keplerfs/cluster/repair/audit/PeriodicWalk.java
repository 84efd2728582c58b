package io.keplerfs.cluster.repair.audit;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.context.PausableJob;
import io.keplerfs.spi.Store;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Walks over a table of this node in rounds, one step at a time. Its progress survives a restart in a setting with the name of
 * the job. Confined to the loop.
 *
 * <pre>
 * long started | long finished | bool running | bool has cursor | [ cursor ]
 * long items | long bytes | long found | long items before | long bytes before | [ bool urgent ]
 * </pre>
 *
 * <p>The cursor of {@code audit} is a register, and that of {@code scrub} is a chunk. If the setting of the scrub is
 * empty or has an older format, a new round begins.
 *
 * @param <C> the key of the table
 */
public abstract class PeriodicWalk<C> implements PausableJob {
    private static final Duration SAVE_EVERY = Duration.ofSeconds(10);

    final Loop loop;
    final Store store;
    final Duration roundEvery;
    private final RepairJob job;
    private final Duration checkEvery;
    private final Scheduler.Job steps;

    private Round round = new Round();
    private boolean paused;
    private boolean loaded;
    private long savedNanos;
    private long rateSinceNanos;
    private long rateFromBytes;

    /** How far a round has come. Times are those of the cluster. */
    final class Round {
        long startedMillis;
        /** The end of the last complete round, 0 for never. */
        long finishedMillis;

        boolean running;
        /** Whether an operator has started it. */
        boolean urgent;

        @Nullable
        C cursor;

        long items;
        long bytes;
        long found;
        long itemsBefore;
        long bytesBefore;

        void passed(@Nullable C last, int moreItems, long moreBytes, int moreFound) {
            cursor = last;
            items += moreItems;
            bytes += moreBytes;
            found += moreFound;
        }

        void end() {
            running = false;
            finishedMillis = loop.time().millis();
            save();
        }
    }

    /** @param checkEvery the pause after a step that failed, and between two looks whether a round is due */
    PeriodicWalk(RepairJob job, Loop loop, Store store, Duration roundEvery, Duration checkEvery) {
        this.job = job;
        this.loop = loop;
        this.store = store;
        this.roundEvery = roundEvery;
        this.checkEvery = Times.min(checkEvery, roundEvery);
        this.steps =
                loop.jobs().selfPaced(job.word(), failures -> this.checkEvery, () -> loaded ? stepIfDue() : load());
    }

    /** Works on what follows the cursor, and notes that in the round, on the loop. Completes with the pause before the next step. */
    abstract CompletableFuture<Duration> step(Round round);

    /** An estimate of the items and bytes of a whole round. */
    abstract Size expected(Round round);

    record Size(long items, long bytes) {}

    /** The first round is due as if one had begun at this time. */
    abstract long firstStartMillis();

    abstract C readCursor(WireReader in);

    abstract void writeCursor(WireWriter out, C cursor);

    /** Resumes the round of an earlier run, and begins new rounds when they are due. Call once, on the loop. */
    public void start() {
        if (!paused) {
            steps.start();
        }
    }

    private CompletableFuture<Duration> load() {
        return loop.onLoop(store.read(tables -> tables.setting(job.word()))).thenApply(setting -> {
            if (!round.running) {
                restore(setting.orElse(new byte[0]));
            }
            loaded = true;
            resetRate();
            return Duration.ZERO;
        });
    }

    private void restore(byte[] setting) {
        try {
            round = read(new WireReader(setting));
        } catch (MalformedMessageException emptyOrUnknown) {
            round.startedMillis = firstStartMillis();
            save();
        }
    }

    @Override
    public JobProgress progress() {
        JobProgress.State active = round.running ? JobProgress.State.RUNNING : JobProgress.State.WAITING;
        Size expected = round.running ? expected(round) : new Size(0, 0);
        long nanos = loop.nanoTime() - rateSinceNanos;
        return new JobProgress(
                job,
                paused ? JobProgress.State.PAUSED : active,
                round.items,
                Math.max(round.items, expected.items()),
                round.bytes,
                Math.max(round.bytes, expected.bytes()),
                round.running && !paused && nanos > 0 ? (long) ((round.bytes - rateFromBytes) * 1e9 / nanos) : 0,
                round.found,
                Optional.of(round.finishedMillis).filter(millis -> millis != 0).map(loop::dateOf));
    }

    /** Begins a full round. It replaces one that began by itself, which may have passed what the operator wants checked. */
    @Override
    public void startNow() {
        if (!round.running || !round.urgent) {
            begin(true);
        }
        resume();
    }

    @Override
    public void pause() {
        paused = true;
        steps.stop();
        if (round.running) {
            save();
        }
    }

    @Override
    public void resume() {
        paused = false;
        resetRate();
        steps.startAfter(Duration.ZERO);
    }

    private void resetRate() {
        rateSinceNanos = loop.nanoTime();
        rateFromBytes = round.bytes;
    }

    private CompletableFuture<Duration> stepIfDue() {
        if (!round.running) {
            long since = loop.time().millis() - round.startedMillis;
            // A clock that was ahead when a round began must not delay the next one.
            if (since >= 0 && since < roundEvery.toMillis()) {
                return CompletableFuture.completedFuture(checkEvery);
            }
            begin(false);
        }
        return loop.onLoop(step(round)).thenApply(pause -> {
            if (loop.nanoTime() - savedNanos >= SAVE_EVERY.toNanos()) {
                save();
            }
            return pause;
        });
    }

    private void begin(boolean urgent) {
        Round before = round;
        round = new Round();
        round.startedMillis = loop.time().millis();
        round.finishedMillis = before.finishedMillis;
        round.running = true;
        round.urgent = urgent;
        round.itemsBefore = before.items;
        round.bytesBefore = before.bytes;
        resetRate();
        save();
    }

    /** If this fails, a restart repeats some work. */
    final void save() {
        savedNanos = loop.nanoTime();
        WireWriter out = new WireWriter().int64(round.startedMillis).int64(round.finishedMillis);
        out.bool(round.running).optional(Optional.ofNullable(round.cursor), this::writeCursor);
        out.int64(round.items).int64(round.bytes).int64(round.found);
        out.int64(round.itemsBefore).int64(round.bytesBefore).bool(round.urgent);
        store.write(tables -> {
            tables.putSetting(job.word(), out.toBytes());
            return true;
        });
    }

    private Round read(WireReader in) {
        Round stored = new Round();
        stored.startedMillis = in.int64();
        stored.finishedMillis = in.int64();
        stored.running = in.bool();
        stored.cursor = in.bool() ? readCursor(in) : null;
        stored.items = in.int64();
        stored.bytes = in.int64();
        stored.found = in.int64();
        stored.itemsBefore = in.int64();
        stored.bytesBefore = in.int64();
        stored.urgent = in.remaining() > 0 && in.bool();
        in.end();
        return stored;
    }
}
