package io.keplerfs.cluster.repair.audit;

import com.google.common.base.Throwables;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.audit.CopyRecovery.Outcome;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.RepairJob;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes every chunk of this disk again within {@link io.keplerfs.cluster.repair.context.RetentionTimes#scrub} and recovers damaged copies. Confined to the loop.
 *
 * <p>It reads one chunk at a time in the order of their ids, with pauses, so that requests hardly notice it. The store moves a
 * damaged copy to quarantine, and {@link CopyRecovery} has it fetched from another node. It does the same for a copy that
 * gives a read error or has a wrong hash. Such a copy stays until a good one has arrived.
 *
 * <p>A round begins after half of that time and is paced to end before the next one. So no chunk waits longer than the whole time,
 * wherever it was in the order. Progress survives a restart. Each round also checks the tables.
 *
 * <p>A chunk without a good copy on any node stays in quarantine and is reported in every round.
 */
public final class Scrub extends PeriodicWalk<ChunkId> {
    /** Keeps a round over a few files from lasting two weeks. */
    static final long MIN_BYTES_PER_SECOND = 256 * 1024;
    /** Limit for rounds that begin by themselves, even if the operator allows more. */
    static final long MAX_BYTES_PER_SECOND = 20_000_000;
    /** Between two chunks of any size. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(5);

    /** Retry interval after the store refused, and interval between checks whether a round is due. */
    private static final Duration CHECK_EVERY = Duration.ofMinutes(1);

    /** Lets the queue make progress while too many copies are queued for this node. */
    private static final Duration QUEUE_PAUSE = Duration.ofSeconds(10);
    /** After this wait for a queue that makes no progress, the scrub continues with the rest of the disk. */
    private static final Duration MAX_QUEUE_WAIT = Duration.ofDays(1);

    /** Limits the memory for {@link #wrongHashes}. The log names all files. */
    private static final int MOST_WRONG_HASHES = 100;

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.Scrub");

    private final Function<ChunkRow, CompletableFuture<Outcome>> recovery;
    private final LongSupplier bytesPerSecond;

    /** The file of each chunk whose id no replica matches, until the next round passes that id. Read by other threads. */
    private final NavigableMap<ChunkId, String> wrongHashes = new ConcurrentSkipListMap<>();

    private long lostEverywhere;
    /** How often in a row one chunk has waited for the queue. */
    private long queueWaits;

    public Scrub(RepairContext node) {
        this(
                node.loop(),
                node.store(),
                new CopyRecovery(node)::recover,
                node.retention().scrub(),
                node.bandwidth()::bytesPerSecond);
    }

    Scrub(
            Loop loop,
            Store store,
            Function<ChunkRow, CompletableFuture<Outcome>> recovery,
            Duration within,
            LongSupplier bytesPerSecond) {
        super(RepairJob.SCRUB, loop, store, within.dividedBy(2), CHECK_EVERY);
        this.recovery = recovery;

        this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    CompletableFuture<Duration> step(Round round) {
        ChunkId cursor = round.cursor;
        long beganNanos = loop.nanoTime();
        return loop.onLoop(store.read(tables -> tables.chunksAfter(cursor, 1)))
                .thenCompose(next -> {
                    forgetWrongHashes(cursor, next);
                    return next.isEmpty() ? checkTables(round) : check(next.get(0), round);
                })
                .thenApply(cost -> Times.max(MIN_PAUSE, cost.minusNanos(loop.nanoTime() - beganNanos)));
    }

    /** Forgets the chunks up to the next one. They are gone, or are checked now. */
    private void forgetWrongHashes(@Nullable ChunkId cursor, List<ChunkRow> next) {
        NavigableMap<ChunkId, String> ahead = cursor == null ? wrongHashes : wrongHashes.tailMap(cursor, false);
        (next.isEmpty() ? ahead : ahead.headMap(next.get(0).id(), true)).clear();
    }

    /** Names a file with a miscalculated hash, if the scrub has found one since the node's start. Thread-safe. */
    public Optional<String> warning() {
        return Optional.ofNullable(wrongHashes.firstEntry()).map(first -> warningOf(first.getValue()));
    }

    private static String warningOf(String file) {
        return file
                + " is stored under a wrong hash, but can be read. Test the memory of the node that wrote it, put the"
                + " file again, and run 'kepler scrub start'";
    }

    private CompletableFuture<Outcome> noteWrongHash(ChunkId chunk) {
        return loop.onLoop(store.read(tables -> tables.pins(chunk))).thenApply(pins -> {
            for (Pin pin : pins) {
                String file = BucketNames.bucketOf(pin.bucket()) + "/" + Escapes.visible(pin.key());
                log.warn("chunk {} of {}", chunk, warningOf(file));
                if (wrongHashes.size() < MOST_WRONG_HASHES) {
                    wrongHashes.put(chunk, file);
                }
            }
            return Outcome.WRONG_HASH_EVERYWHERE;
        });
    }

    /** Completes with the time that this chunk may take at the pace of the round. */
    private CompletableFuture<Duration> check(ChunkRow row, Round round) {
        return switch (row.state()) {
            case TRASH -> CompletableFuture.completedFuture(hashed(row, 0, round));
            case QUARANTINE -> recover(row, round, true);
            case LIVE ->
                loop.onLoop(store.readChunk(row.id(), 0, ByteBuffer.allocate(0), true))
                        .thenApply(whole -> hashed(row, row.sizeBytes(), round))
                        .exceptionallyCompose(failure -> isAboutTheStore(failure)
                                ? CompletableFuture.failedFuture(failure)
                                : recover(
                                        row,
                                        round,
                                        Throwables.getCausalChain(failure).stream()
                                                .anyMatch(MissingChunkException.class::isInstance)));
        };
    }

    private boolean isAboutTheStore(Throwable failure) {
        return store.failed().isPresent() || Throwables.getRootCause(failure) instanceof RejectedExecutionException;
    }

    private Duration hashed(ChunkRow row, long bytes, Round round) {
        round.passed(row.id(), 1, bytes, 0);
        return Duration.ofSeconds(bytes).dividedBy(rate(round));
    }

    /** @param wasMissing false if the read has failed in another way. Then an intact row does not show that the copy is good */
    private CompletableFuture<Duration> recover(ChunkRow row, Round round, boolean wasMissing) {
        return loop.onLoop(recovery.apply(row).exceptionally(failure -> Outcome.RETRY_LATER))
                .thenCompose(outcome -> outcome == Outcome.WRONG_HASH_EVERYWHERE
                        ? noteWrongHash(row.id())
                        : CompletableFuture.completedFuture(outcome))
                .thenApply(outcome -> {
                    if (outcome != Outcome.RETRY_LATER) {
                        queueWaits = 0;
                    } else if (queueWaits++ < MAX_QUEUE_WAIT.dividedBy(QUEUE_PAUSE)) {
                        return QUEUE_PAUSE;
                    }
                    boolean countedBefore = row.state() == ChunkRow.State.QUARANTINE && outcome == Outcome.NOT_NEEDED;
                    if ((outcome == Outcome.NOT_LOST && wasMissing) || countedBefore) {
                        return hashed(row, 0, round);
                    }
                    lostEverywhere =
                            (round.found == 0 ? 0 : lostEverywhere) + (outcome == Outcome.LOST_EVERYWHERE ? 1 : 0);
                    round.passed(row.id(), 1, 0, 1);
                    // Another node may have hashed its copy for this one.
                    return Duration.ofSeconds(row.sizeBytes()).dividedBy(maxRate(round));
                });
    }

    /** Bytes per second that end the round in time. */
    private long rate(Round round) {
        if (round.urgent) {
            return maxRate(round);
        }
        long leftMillis = Math.max(
                1, round.startedMillis + roundEvery.toMillis() - loop.time().millis());
        long leftBytes = Math.max(0, store.usage().chunkBytes() - round.bytes);
        // Rounds down below one byte per millisecond, where the minimum is higher anyway.
        long needed = leftBytes / leftMillis * 1000;
        return Math.min(maxRate(round), Math.max(MIN_BYTES_PER_SECOND, needed));
    }

    /** Lost copies are recovered at this rate too, because they must not wait for the end of the round. */
    private long maxRate(Round round) {
        return round.urgent ? bytesPerSecond.getAsLong() : Math.min(MAX_BYTES_PER_SECOND, bytesPerSecond.getAsLong());
    }

    private CompletableFuture<Duration> checkTables(Round round) {
        return loop.onLoop(store.checkTables()).handle((damage, failure) -> {
            if (damage != null && damage.isEmpty()) {
                endRound(round);
                return Duration.ZERO;
            }
            log.error(
                    "scrub: {} of {} chunks were damaged, missing or unreadable, and the tables of this node {}",
                    round.found,
                    round.items,
                    damage == null ? "could not be checked: " + failure : "are damaged: " + damage.get());
            round.passed(round.cursor, 0, 0, 1);
            round.end();
            queueWaits = 0;
            return Duration.ZERO;
        });
    }

    private void endRound(Round round) {
        round.end();
        queueWaits = 0;
        if (round.items == 0) {
            log.debug("scrub: no chunks");
        } else if (round.found == 0) {
            log.info("scrub: {} chunks, {} bytes hashed, no damage found", round.items, round.bytes);
        } else {
            log.warn(
                    "scrub: of {} chunks {} were damaged, missing or unreadable here, {} of them on every node; check this"
                            + " node's disk",
                    round.items,
                    round.found,
                    lostEverywhere);
        }
    }

    @Override
    Size expected(Round round) {
        return new Size(store.usage().chunks(), store.usage().chunkBytes());
    }

    @Override
    long firstStartMillis() {
        return -roundEvery.toMillis();
    }

    @Override
    ChunkId readCursor(WireReader in) {
        return in.chunk();
    }

    @Override
    void writeCursor(WireWriter out, ChunkId cursor) {
        out.chunk(cursor);
    }
}
