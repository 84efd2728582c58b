package io.keplerfs.cluster.repair.space;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.JobProgress.State;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests when the job compresses and how much it rests, under virtual time. */
class CompressionJobTest {
    private static final Duration WORK = Duration.ofMillis(100);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final int SIZE = 1_000;

    private final SimLoop world = new SimLoop(1);
    private final SimProcess loop = new SimProcess(world, 0);
    private final Store memory = new MemoryStore(new NodeId(new UUID(0, 1)), Runnable::run, loop.time()::millis);
    private final Map<ChunkId, Long> pendingSince = new LinkedHashMap<>();
    private final List<ChunkId> tried = new ArrayList<>();
    private final Set<ChunkId> unreadable = new HashSet<>();
    private int stored;
    private boolean full;

    private final Store store = new ForwardingStore(memory) {
        @Override
        public Optional<Compression> compression() {
            long done = (long) stored - pendingSince.size();
            return Optional.of(new Compression(done, done * SIZE, done, done * SIZE, done));
        }

        @Override
        public Usage usage() {
            return new Usage(stored, (long) stored * SIZE, Long.MAX_VALUE, Long.MAX_VALUE);
        }

        @Override
        public CompletableFuture<List<ChunkId>> chunksToCompress(long untilMillis, int limit) {
            return completedFuture(pendingSince.entrySet().stream()
                    .filter(chunk -> chunk.getValue() <= untilMillis)
                    .map(Map.Entry::getKey)
                    .limit(limit)
                    .toList());
        }

        @Override
        public CompletableFuture<Integer> compress(ChunkId chunk) {
            tried.add(chunk);
            if (full || unreadable.contains(chunk)) {
                return CompletableFuture.failedFuture(full ? new DiskFullException("full") : new IOException("bad"));
            }
            return loop.elapsed(WORK).thenApply(done -> pendingSince.remove(chunk) == null ? 0 : SIZE);
        }
    };

    private CompressionJob started(Store on, boolean enabled) {
        CompressionJob job = new CompressionJob(loop, on, enabled);
        loop.execute(job::start);
        return job;
    }

    private List<ChunkId> put(int chunks) {
        List<ChunkId> ids = IntStream.range(stored, stored + chunks)
                .mapToObj(number -> ChunkId.of(ByteBuffer.allocate(4).putInt(0, number)))
                .toList();
        ids.forEach(id -> pendingSince.put(id, loop.time().millis()));
        stored += chunks;
        return ids;
    }

    private void pass(Duration time) {
        loop.schedule(time, () -> {});
        long end = world.nowNanos() + time.toNanos();
        world.runUntil(() -> world.nowNanos() >= end, time.plus(MINUTE));
    }

    @Test
    void chunksWaitForAnHourAndThenGetAQuarterOfTheTime() {
        List<ChunkId> chunks = put(600);
        CompressionJob job = started(store, true);
        pass(CompressionJob.MIN_AGE.minus(MINUTE));
        assertThat(tried).isEmpty();
        assertThat(job.status().pendingBytes()).isEqualTo(600 * SIZE);

        world.runUntil(() -> !tried.isEmpty(), Duration.ofMinutes(2));
        pass(WORK.multipliedBy(400));
        assertThat(job.progress().state()).isEqualTo(State.RUNNING);
        assertThat(job.progress().done()).isBetween(99L, 101L);
        assertThat(job.progress().total()).isEqualTo(600);

        pass(CompressionJob.MIN_AGE);
        assertThat(tried).isEqualTo(chunks);
        assertThat(job.progress().state()).isEqualTo(State.WAITING);
        assertThat(job.progress().lastFinished()).isPresent();
    }

    @Test
    void anOperatorsPassTakesYoungChunksWithoutRestAndEndsUnderFurtherPuts() {
        CompressionJob job = started(store, true);
        List<ChunkId> chunks = put(100);
        job.startNow();
        assertThat(job.progress().state()).isEqualTo(State.RUNNING);
        pass(WORK);
        put(5);

        pass(WORK.multipliedBy(101));

        assertThat(tried).isEqualTo(chunks);
        assertThat(job.progress().state()).isEqualTo(State.WAITING);
        assertThat(job.status().pendingChunks()).isEqualTo(5);
    }

    @Test
    void copiesFromRepairDoNotWaitHoweverManyTheyAre() {
        CompressionJob job = started(store, true);
        put(1);
        pass(WORK);
        List<ChunkId> copies = put(3);
        copies.forEach(job::copied);
        pass(WORK.multipliedBy(20));
        assertThat(tried).isEqualTo(copies);

        job.pause();
        List<ChunkId> many = put(CompressionJob.MAX_COPIES + 1);
        many.forEach(job::copied);
        pass(MINUTE);
        job.resume();
        world.runUntil(() -> tried.size() > CompressionJob.MAX_COPIES + 3, Duration.ofHours(2));
        pass(MINUTE);
        assertThat(pendingSince).isEmpty();
    }

    @Test
    void aNodeWithoutTheSettingOrWithAnotherStoreSaysWhyItDoesNothing() {
        CompressionJob off = started(store, false);
        CompressionJob other = started(memory, true);
        off.copied(put(1).get(0));
        off.startNow();
        other.startNow();
        pass(Duration.ofHours(2));

        assertThat(tried).isEmpty();
        assertThat(off.status().obstacle()).contains("COMPRESS");
        assertThat(other.status().obstacle()).contains("store");
        assertThat(List.of(off, other)).allMatch(job -> job.progress().state() == State.WAITING);
    }

    @Test
    void aFullDiskIsAskedRarelyAndLosesNoChunk() {
        full = true;
        CompressionJob job = started(store, true);
        put(10).forEach(job::copied);
        pass(Duration.ofMinutes(10));
        assertThat(tried).hasSizeBetween(1, 21);
        assertThat(job.status().obstacle()).contains("full");

        full = false;
        pass(MINUTE);
        assertThat(pendingSince).isEmpty();
        assertThat(job.status().obstacle()).isEmpty();
    }

    @Test
    void anUnreadableChunkHoldsUpNoOtherAndIsTriedAgainLater() {
        CompressionJob job = started(store, true);
        ChunkId bad = put(300).get(0);
        unreadable.add(bad);
        job.startNow();
        pass(Duration.ofMinutes(2));
        assertThat(pendingSince).containsOnlyKeys(bad);

        unreadable.clear();
        pass(Duration.ofMinutes(2));
        assertThat(pendingSince).isEmpty();
    }

    @Test
    void aPauseLastsUntilItIsResumed() {
        CompressionJob job = started(store, true);
        put(50);
        job.startNow();
        pass(WORK.multipliedBy(10).plusMillis(50));
        job.pause();
        pass(Duration.ofHours(2));
        assertThat(tried).hasSize(11);
        assertThat(job.progress().state()).isEqualTo(State.PAUSED);

        job.resume();
        pass(MINUTE);
        assertThat(tried).hasSize(50);
    }
}
