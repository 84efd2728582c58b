package io.keplerfs.base.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallbackExecutorTest {
    /** An idle thread ends by itself after this time. */
    private static final Duration IDLE = Duration.ofSeconds(10);

    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final CountDownLatch release = new CountDownLatch(1);

    @AfterEach
    void endThreads() {
        release.countDown();
        await().atMost(IDLE).until(() -> threads.stream().noneMatch(Thread::isAlive));
    }

    private CallbackExecutor executor(Executor chosen) {
        return new CallbackExecutor(this::thread, Optional.ofNullable(chosen), Duration.ofMillis(200));
    }

    private Thread thread(Runnable task) {
        Thread thread = new Thread(task, "callback-" + threads.size());
        threads.add(thread);
        return thread;
    }

    private static Thread runnerOf(Executor executor) {
        CompletableFuture<Thread> runner = new CompletableFuture<>();
        executor.execute(() -> runner.complete(Thread.currentThread()));
        return runner.join();
    }

    private void block() {
        try {
            release.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void anIdleThreadIsUsedAgain() {
        try (CallbackExecutor executor = executor(null)) {
            Thread first = runnerOf(executor);
            await().until(() -> first.getState() == Thread.State.TIMED_WAITING);

            assertThat(runnerOf(executor)).isSameAs(first);
        }
    }

    @Test
    void theChosenExecutorRunsCallbacks() {
        ExecutorService chosen = Executors.newSingleThreadExecutor(task -> new Thread(task, "chosen"));
        try (CallbackExecutor executor = executor(chosen)) {
            assertThat(runnerOf(executor).getName()).isEqualTo("chosen");
        }
        assertThat(chosen.isShutdown()).isFalse();
        chosen.shutdown();
    }

    @Test
    void anExecutorThatRefusesOrRunsTasksAtOnceDoesNotHarmTheCaller() {
        ExecutorService shutDown = Executors.newCachedThreadPool();
        shutDown.shutdown();
        Executor broken = task -> {
            throw new StackOverflowError("in the application");
        };
        for (Executor chosen : List.of(shutDown, broken, (Executor) Runnable::run)) {
            try (CallbackExecutor executor = executor(chosen)) {
                assertThat(threads).contains(runnerOf(executor));
            }
        }
    }

    @Test
    void anExecutorThatBlocksDoesNotBlockTheCaller() {
        try (CallbackExecutor executor = executor(task -> block())) {
            executor.execute(() -> {});
        }
    }

    @Test
    void closingRunsWhatTheChosenExecutorHasDropped() {
        CompletableFuture<Boolean> dropped = new CompletableFuture<>();
        try (CallbackExecutor executor = executor(task -> {})) {
            executor.execute(() -> dropped.complete(true));
        }

        assertThat(dropped).succeedsWithin(Duration.ofSeconds(60));
    }

    @Test
    void closingInterruptsCallbacksThatDoNotEndButNotItsCaller() {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Boolean> closing = new CompletableFuture<>();
        CallbackExecutor executor = executor(null);
        executor.execute(() -> {
            block();
            blocked.complete(Thread.interrupted());
        });

        executor.execute(() -> {
            executor.close();
            closing.complete(Thread.interrupted());
        });

        assertThat(closing).succeedsWithin(Duration.ofSeconds(60)).isEqualTo(false);
        assertThat(blocked).succeedsWithin(Duration.ofSeconds(60)).isEqualTo(true);
    }

    @Test
    void aCallbackThatComesAfterTheCloseStillRuns() {
        CallbackExecutor executor = executor(null);
        executor.close();

        assertThat(threads).contains(runnerOf(executor));
    }

    @Test
    void callbacksMayAllWaitForALaterOne() {
        try (CallbackExecutor executor = executor(null)) {
            for (int i = 0; i < CallbackExecutor.MAX_THREADS; i++) {
                executor.execute(this::block);
            }
            CompletableFuture<Void> later = new CompletableFuture<>();
            executor.execute(() -> later.complete(null));

            assertThat(later).succeedsWithin(Duration.ofSeconds(60));
            assertThat(threads).hasSizeLessThan(CallbackExecutor.MAX_THREADS + 10);
            release.countDown();
        }
    }
}
