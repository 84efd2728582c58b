package io.keplerfs.base.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ElasticPoolTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final List<Throwable> uncaught = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();
    private volatile boolean refusesThreads;
    private ElasticPool pool = new ElasticPool(1, 2, Duration.ofDays(1), this::newThread);

    private Thread newThread(Runnable work) {
        Thread thread = new Thread(work) {
            @Override
            public synchronized void start() {
                if (refusesThreads) {
                    throw new OutOfMemoryError("unable to create native thread");
                }
                threads.add(this);
                super.start();
            }
        };
        thread.setUncaughtExceptionHandler((ended, failure) -> uncaught.add(failure));
        return thread;
    }

    @AfterEach
    void finish() {
        gate.complete(true);
        pool.shutdown();
        assertThat(Termination.await(pool, PATIENCE)).isTrue();
    }

    private void awaitAll(Thread.State state) {
        await().pollInterval(1, TimeUnit.MILLISECONDS)
                .until(() -> threads.stream().allMatch(thread -> thread.getState() == state));
    }

    @Test
    void afterABurstOneThreadGetsAllSingleTasks() throws Exception {
        pool.setMaxThreads(4);
        IntStream.range(0, 6).forEach(i -> pool.execute(gate::join));
        gate.complete(true);
        awaitAll(Thread.State.TIMED_WAITING);
        Thread first = pool.submit(Thread::currentThread).get();

        for (int i = 0; i < 8; i++) {
            awaitAll(Thread.State.TIMED_WAITING);
            assertThat(pool.submit(Thread::currentThread).get()).isSameAs(first);
        }
        assertThat(threads).hasSize(4);
    }

    @Test
    void idleThreadsEndAndLoseNoTask() {
        pool = new ElasticPool(2, 1_000, Duration.ofNanos(50_000), this::newThread);
        AtomicInteger ran = new AtomicInteger();

        IntStream.range(0, 300)
                .parallel()
                .forEach(i -> assertThat(pool.submit(ran::incrementAndGet)).succeedsWithin(PATIENCE));

        awaitAll(Thread.State.TERMINATED);
        assertThat(pool.submit(ran::get)).succeedsWithin(PATIENCE).isEqualTo(300);
    }

    @Test
    void theQueueIsBoundedAndRunsInOrderAfterAShutdown() {
        List<Integer> ran = new CopyOnWriteArrayList<>();
        pool.execute(gate::join);
        pool.execute(() -> ran.add(1));
        pool.execute(() -> ran.add(2));
        assertThatThrownBy(() -> pool.execute(() -> ran.add(3))).isInstanceOf(RejectedExecutionException.class);

        pool.shutdown();
        assertThat(pool.isTerminated()).isFalse();
        finish();

        assertThatThrownBy(() -> pool.execute(() -> ran.add(4))).isInstanceOf(RejectedExecutionException.class);
        assertThat(ran).containsExactly(1, 2);
    }

    @Test
    void aHigherLimitStartsWaitingTasks() {
        pool.execute(gate::join);
        Future<Boolean> waiting = pool.submit(() -> true);

        pool.setMaxThreads(2);

        assertThat(waiting).succeedsWithin(PATIENCE);
    }

    @Test
    void neitherAFailureNorAnInterruptReachesTheNextTask() {
        pool.execute(() -> {
            gate.join();
            throw new IllegalStateException("a bug");
        });
        pool.execute(() -> Thread.currentThread().interrupt());
        Future<Boolean> interrupted = pool.submit(Thread::interrupted);

        gate.complete(true);

        assertThat(interrupted).succeedsWithin(PATIENCE).isEqualTo(false);
        await().until(() -> uncaught.size() == 1);
    }

    @Test
    void shutdownNowInterruptsRunningTasksAndDropsTheOthers() {
        Future<Boolean> running = pool.submit(() -> gate.get());
        await().until(() -> gate.getNumberOfDependents() > 0);
        pool.execute(gate::join);

        assertThat(pool.shutdownNow()).hasSize(1);

        assertThatThrownBy(running::get).hasCauseInstanceOf(InterruptedException.class);
    }

    @Test
    void withoutANewThreadATaskWaitsForABusyOneOrIsRejected() {
        pool.setMaxThreads(2);
        refusesThreads = true;
        assertThatThrownBy(() -> pool.execute(gate::join)).isInstanceOf(RejectedExecutionException.class);
        refusesThreads = false;
        pool.execute(gate::join);
        refusesThreads = true;

        Future<Boolean> waiting = pool.submit(() -> true);
        gate.complete(true);

        assertThat(waiting).succeedsWithin(PATIENCE);
    }
}
