package io.keplerfs.cluster.repair.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.repair.audit.CopyRecovery.Outcome;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the pace of the scrub and its progress across restarts, under virtual time. ScrubIT tests it on real disks. */
class ScrubTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration WITHIN = Duration.ofDays(30);
    private static final int CHUNKS = 600;
    private static final int SIZE = 1_000;
    private static final long THROTTLE = 50_000_000;

    private final SimLoop world = new SimLoop(1);
    private final Map<ChunkId, List<Long>> hashedAtMillis = new HashMap<>();
    private final Set<ChunkId> missing = new HashSet<>();
    private final Set<ChunkId> unreadable = new HashSet<>();
    private final List<ChunkId> recovered = new ArrayList<>();
    private final Set<ChunkId> quarantined = new HashSet<>();
    private boolean overloaded;
    private boolean tablesAreUnreadable;
    private long rateLimit = THROTTLE;
    private Outcome outcome = Outcome.QUEUED;
    private int underWay;
    private int mostUnderWay;
    private SimProcess life = new SimProcess(world, 0);
    private Store store;
    private Scrub scrub;

    @BeforeEach
    void storeChunks() {
        MemoryStore memory = new MemoryStore(
                new NodeId(new UUID(0, 1)),
                task -> world.after(50_000, task),
                () -> life.time().millis());
        for (int i = 0; i < CHUNKS; i++) {
            ByteBuffer bytes = ByteBuffer.allocate(SIZE).putInt(0, i);
            memory.writeChunk(ChunkId.of(bytes), bytes);
        }
        world.runUntil(() -> memory.usage().chunks() == CHUNKS, DAY);
        store = CopyRecoveryTest.quarantining(watched(memory), quarantined);
        boot();
    }

    private void boot() {
        scrub = new Scrub(life, store, this::recover, WITHIN, () -> rateLimit);
        life.execute(scrub::start);
    }

    private CompletableFuture<Outcome> recover(ChunkRow row) {
        recovered.add(row.id());
        return CompletableFuture.completedFuture(outcome);
    }

    private Store watched(MemoryStore memory) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, given) -> {
                    if (method.getName().equals("readChunk")) {
                        return hash((ChunkId) given[0]);
                    } else if (method.getName().equals("checkTables") && tablesAreUnreadable) {
                        return CompletableFuture.failedFuture(new IOException("too many open files"));
                    }
                    try {
                        return method.invoke(memory, given);
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                });
    }

    private CompletableFuture<ByteBuffer> hash(ChunkId chunk) {
        CompletableFuture<ByteBuffer> hashed = new CompletableFuture<>();
        mostUnderWay = Math.max(mostUnderWay, ++underWay);
        world.after(1_000_000, () -> {
            underWay--;
            if (missing.contains(chunk)) {
                hashed.completeExceptionally(new MissingChunkException(chunk, "quarantined"));
            } else if (overloaded) {
                hashed.completeExceptionally(new IOException("10000 tasks wait", new RejectedExecutionException()));
            } else if (unreadable.contains(chunk)) {
                hashed.completeExceptionally(
                        new UnreadableChunkException(chunk, new IOException("input/output error")));
            } else {
                hashedAtMillis.computeIfAbsent(chunk, id -> new ArrayList<>()).add(life.wallMillis());
                hashed.complete(ByteBuffer.allocate(0));
            }
        });
        return hashed;
    }

    private void pass(Duration time) {
        world.runUntil(() -> false, time);
    }

    private boolean ended() {
        return scrub.progress().state() == JobProgress.State.WAITING
                && scrub.progress().lastFinished().isPresent();
    }

    private List<ChunkId> some(int count) {
        List<ChunkId> ids = new ArrayList<>();
        CompletableFuture<List<ChunkRow>> rows = store.read(tables -> tables.chunksAfter(null, count));
        world.runUntil(rows::isDone, DAY);
        rows.join().forEach(row -> ids.add(row.id()));
        return ids;
    }

    @Test
    void hashesEveryChunkWithinTheTimeInEveryRoundOneAtATime() {
        pass(WITHIN.multipliedBy(3));

        assertThat(hashedAtMillis).hasSize(CHUNKS);
        hashedAtMillis.values().forEach(times -> {
            assertThat(times).hasSizeGreaterThanOrEqualTo(5);
            for (int i = 1; i < times.size(); i++) {
                assertThat(times.get(i) - times.get(i - 1)).isLessThanOrEqualTo(WITHIN.toMillis());
            }
        });
        assertThat(mostUnderWay).isEqualTo(1);
    }

    @Test
    void readsNoFasterThanNecessaryAndReportsItsProgress() {
        pass(Duration.ofSeconds(1));

        JobProgress early = scrub.progress();
        assertThat(early.job()).isEqualTo(RepairJob.SCRUB);
        assertThat(early.state()).isEqualTo(JobProgress.State.RUNNING);
        assertThat(early.doneBytes()).isBetween(1L, 2 * Scrub.MIN_BYTES_PER_SECOND);
        assertThat(early.total()).isEqualTo(CHUNKS);
        assertThat(early.totalBytes()).isEqualTo((long) CHUNKS * SIZE);
        assertThat(early.bytesPerSecond()).isBetween(1L, 2 * Scrub.MIN_BYTES_PER_SECOND);

        world.runUntil(this::ended, DAY);
        assertThat(scrub.progress().done()).isEqualTo(CHUNKS);
        assertThat(scrub.progress().doneBytes()).isEqualTo((long) CHUNKS * SIZE);
        assertThat(scrub.progress().found()).isZero();
    }

    @Test
    void continuesTheRoundAfterARestart() {
        world.runUntil(() -> scrub.progress().done() == CHUNKS / 4, DAY);
        scrub.pause();
        pass(Duration.ofSeconds(1));
        Set<ChunkId> before = Set.copyOf(hashedAtMillis.keySet());
        life.kill();
        life = new SimProcess(world, 0);
        hashedAtMillis.clear();
        boot();

        world.runUntil(this::ended, DAY);

        assertThat(scrub.progress().done()).isEqualTo(CHUNKS);
        Set<ChunkId> twice = new HashSet<>(hashedAtMillis.keySet());
        twice.retainAll(before);
        assertThat(twice).as("hashed by both lives").hasSizeLessThanOrEqualTo(1);
    }

    @Test
    void recoversDamagedMissingAndUnreadableCopies() {
        List<ChunkId> ids = some(20);
        missing.addAll(ids.subList(0, 5));
        unreadable.addAll(ids.subList(10, 13));

        world.runUntil(this::ended, DAY);

        assertThat(recovered).hasSize(8).containsAll(missing).containsAll(unreadable);
        assertThat(scrub.progress().found()).isEqualTo(8);
        assertThat(hashedAtMillis).hasSize(CHUNKS - 8);
    }

    @Test
    void retriesAnUnreadableCopyUntilItIsQueuedAndCountsItOnce() {
        unreadable.addAll(some(20).subList(10, 13));
        outcome = Outcome.RETRY_LATER;
        pass(Duration.ofMinutes(10));
        recovered.clear();

        outcome = Outcome.QUEUED;
        pass(Duration.ofHours(2));

        assertThat(recovered).containsExactlyInAnyOrderElementsOf(unreadable);
        assertThat(scrub.progress().found()).isEqualTo(3);
    }

    @Test
    void aPauseDelaysTheRetriesOfUnreadableChunks() {
        unreadable.addAll(some(1));
        outcome = Outcome.RETRY_LATER;
        pass(Duration.ofSeconds(1));
        recovered.clear();
        outcome = Outcome.QUEUED;
        life.execute(scrub::pause);
        pass(Duration.ofMinutes(30));
        assertThat(recovered).isEmpty();

        life.execute(scrub::resume);
        pass(Duration.ofMinutes(30));

        assertThat(recovered).hasSize(1);
    }

    @Test
    void aChunkThatCouldNotBeReadDoesNotPassAsHashed() {
        outcome = Outcome.NOT_LOST;
        unreadable.addAll(some(3));

        world.runUntil(this::ended, DAY);

        assertThat(scrub.progress().found()).isEqualTo(3);
    }

    @Test
    void tablesThatCouldNotBeCheckedAreAFinding() {
        tablesAreUnreadable = true;

        world.runUntil(this::ended, DAY);

        assertThat(scrub.progress().found()).isEqualTo(1);
    }

    @Test
    void aChunkThatWasCollectedInTheMeantimeIsNoDamage() {
        outcome = Outcome.NOT_LOST;
        missing.addAll(some(3));

        world.runUntil(this::ended, DAY);

        assertThat(recovered).hasSize(3);
        assertThat(scrub.progress().found()).isZero();
    }

    @Test
    void reportsAChunkWithoutAnyGoodCopyInEveryRoundAndContinues() {
        outcome = Outcome.LOST_EVERYWHERE;
        missing.addAll(some(3));

        pass(WITHIN);

        assertThat(recovered).hasSizeGreaterThanOrEqualTo(6);
        assertThat(scrub.progress().found()).isEqualTo(3);
    }

    @Test
    void theRoundOfAnOperatorRestartsAndRunsAtTheFullRate() {
        world.runUntil(() -> scrub.progress().done() == CHUNKS / 2, DAY);
        hashedAtMillis.clear();
        life.execute(scrub::startNow);

        pass(Duration.ofMillis(CHUNKS * 7));

        assertThat(hashedAtMillis).hasSize(CHUNKS);
        assertThat(ended()).isTrue();
    }

    @Test
    void pausesUntilItIsResumed() {
        pass(Duration.ofSeconds(1));
        life.execute(scrub::pause);
        pass(Duration.ofSeconds(1));
        long done = scrub.progress().done();
        assertThat(scrub.progress().state()).isEqualTo(JobProgress.State.PAUSED);
        pass(DAY);
        assertThat(scrub.progress().done()).isEqualTo(done);

        life.execute(scrub::resume);
        world.runUntil(this::ended, DAY);

        assertThat(scrub.progress().done()).isEqualTo(CHUNKS);
        assertThat(mostUnderWay).isEqualTo(1);
    }

    @Test
    void aRoundThatBeganInTheFutureDoesNotDelayTheNextOne() {
        world.runUntil(this::ended, DAY);
        life.kill();
        life = new SimProcess(world, Duration.ofDays(-1_000).toMillis());
        hashedAtMillis.clear();
        boot();

        pass(DAY);

        assertThat(hashedAtMillis).hasSize(CHUNKS);
    }

    @Test
    void retriesAChunkThatCannotBeQueuedBeforeAnyOther() {
        List<ChunkId> ids = some(20);
        missing.add(ids.get(4));
        outcome = Outcome.RETRY_LATER;
        pass(Duration.ofHours(1));
        assertThat(scrub.progress().done()).isEqualTo(4);
        assertThat(scrub.progress().found()).isZero();
        assertThat(recovered).hasSizeBetween(300, 400).containsOnly(ids.get(4));

        outcome = Outcome.QUEUED;
        world.runUntil(this::ended, Duration.ofHours(1));

        assertThat(hashedAtMillis).hasSize(CHUNKS - 1);
        assertThat(scrub.progress().found()).isEqualTo(1);
    }

    @Test
    void hashesTheRestOfTheDiskAlthoughTheQueueMakesNoProgress() {
        missing.addAll(some(20).subList(5, 10));
        outcome = Outcome.RETRY_LATER;

        world.runUntil(this::ended, Duration.ofDays(2));

        assertThat(hashedAtMillis).hasSize(CHUNKS - 5);
        assertThat(scrub.progress().found()).isEqualTo(5);
    }

    @Test
    void countsTheBytesThatOtherNodesHashForALostCopy() {
        quarantined.addAll(some(CHUNKS));
        rateLimit = 10_000;

        pass(Duration.ofSeconds(30));

        assertThat(recovered).as("of 1,000 bytes each").hasSizeBetween(290, 310);
    }

    @Test
    void doesNotCountAnOldUnneededCopyAsDamageAgain() {
        quarantined.addAll(some(3));
        missing.addAll(some(5).subList(3, 5));
        outcome = Outcome.NOT_NEEDED;

        world.runUntil(this::ended, DAY);

        assertThat(scrub.progress().found()).as("found damaged in this round").isEqualTo(2);
    }

    @Test
    void doesNotTakeABusyStoreForABadDisk() {
        pass(Duration.ofMillis(100));
        overloaded = true;
        pass(Duration.ofMinutes(10));
        assertThat(scrub.progress().state()).isEqualTo(JobProgress.State.RUNNING);
        overloaded = false;

        world.runUntil(this::ended, DAY);

        assertThat(scrub.progress().found()).isZero();
        assertThat(hashedAtMillis).hasSize(CHUNKS);
    }
}
