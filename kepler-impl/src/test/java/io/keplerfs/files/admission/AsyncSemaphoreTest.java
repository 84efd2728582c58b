package io.keplerfs.files.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Patience;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class AsyncSemaphoreTest {
    private final SimLoop time = new SimLoop(1);
    private final SimProcess loop = new SimProcess(time, 0);
    private final AsyncSemaphore permits = new AsyncSemaphore(2, 3, "none free");

    private CompletableFuture<Void> acquire(int seconds) {
        return permits.acquire(loop, Duration.ofSeconds(seconds));
    }

    @Test
    void callersWithoutAPermitWaitInTurn() {
        assertThat(acquire(1)).isCompleted();
        assertThat(acquire(1)).isCompleted();
        CompletableFuture<Void> first = acquire(10);
        CompletableFuture<Void> second = acquire(10);
        assertThat(first).isNotDone();

        permits.release();
        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
        permits.release();
        assertThat(second).isCompleted();

        permits.release();
        permits.release();
        assertThat(acquire(1)).isCompleted();
        assertThat(acquire(1)).isCompleted();
        assertThat(acquire(1)).isNotDone();
    }

    private CompletableFuture<Void> upload(AsyncSemaphore line, Patience patience) {
        return line.acquire(loop, new UploadWait(Duration.ofSeconds(30), loop.nanoTime(), patience));
    }

    private Patience clientThatWaits(int seconds) {
        long endNanos = loop.nanoTime() + Duration.ofSeconds(seconds).toNanos();
        return new Patience() {
            @Override
            public boolean isOver() {
                return nanosLeft() <= 0;
            }

            @Override
            public long nanosLeft() {
                return endNanos - loop.nanoTime();
            }
        };
    }

    private void progressFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            permits.noteProgress(loop);
            time.runUntil(() -> false, Duration.ofSeconds(1));
        }
    }

    @Test
    void anUploadWaitsWhileOthersProgressUnlessItCameLateOrItsClientHasLeft() {
        List.of(1, 1).forEach(this::acquire);
        CompletableFuture<Void> early = upload(permits, Patience.ENDLESS);
        CompletableFuture<Void> left = upload(permits, clientThatWaits(45));
        progressFor(31);
        CompletableFuture<Void> late = upload(permits, Patience.ENDLESS);
        progressFor(31);

        assertThat(early).isNotDone();
        assertThat(left).isCompletedExceptionally();
        assertThat(late).isCompletedExceptionally();
        time.runUntil(() -> false, Duration.ofSeconds(30));
        assertThat(early).isCompletedExceptionally();
    }

    @Test
    void anUploadWithAShortenedTimeoutLeavesALineThatMoves() {
        List.of(1, 1).forEach(this::acquire);
        var hurried = permits.acquire(loop, new UploadWait(Duration.ofSeconds(5), loop.nanoTime(), Patience.ENDLESS));
        progressFor(6);

        assertThat(hurried).isCompletedExceptionally();
    }

    @Test
    void uploadsWhoseRequestHasEndedGoFirstAndStarveNobody() {
        AsyncSemaphore line = new AsyncSemaphore(1, 100, "none free");
        assertThat(line.tryAcquire()).isTrue();
        StringBuilder order = new StringBuilder();
        for (char kind : "ppuuuuuuuuuu".toCharArray()) {
            upload(line, kind == 'u' ? clientThatWaits(24) : Patience.ENDLESS).thenRun(() -> {
                order.append(kind);
                line.release();
            });
        }

        line.release();

        assertThat(order).hasToString("uuuuuuuupuup");
    }

    @Test
    void theLoadTellsWhoWaitsAndWhoWasRefused() {
        acquire(1);
        assertThat(permits.load()).isEqualTo(new NodeBudget.Load(0.5, 0, 0));
        List.of(1, 1, 60, 60).forEach(this::acquire);
        assertThat(acquire(60)).as("beyond the most that may wait").isCompletedExceptionally();
        assertThat(permits.tryAcquire()).isFalse();
        assertThat(permits.load()).isEqualTo(new NodeBudget.Load(1, 3, 2));

        time.runUntil(() -> false, Duration.ofSeconds(2));
        assertThat(permits.load()).isEqualTo(new NodeBudget.Load(1, 2, 3));
    }

    @Test
    void aCallerThatTimesOutLosesNoPermit() {
        assertThat(acquire(1)).isCompleted();
        assertThat(acquire(1)).isCompleted();
        CompletableFuture<Void> impatient = acquire(1);
        CompletableFuture<Void> patient = acquire(60);
        time.runUntil(() -> false, Duration.ofSeconds(2));
        assertThat(impatient)
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(UnavailableException.class)
                .withMessageContaining("none free");

        permits.release();
        assertThat(patient).isCompleted();
    }

    @Test
    void workThatNeedsSeveralPermitsIsNotOvertakenAndRunsAloneIfItNeedsTooMany() {
        CompletableFuture<Void> large = new CompletableFuture<>();
        List<String> started = new ArrayList<>();
        acquire(1);
        permits.inTurn(loop, 5, Duration.ofSeconds(10), () -> {
            started.add("large");
            return large;
        });
        CompletableFuture<Void> small = acquire(10);
        assertThat(started).isEmpty();

        permits.release();
        assertThat(started).containsExactly("large");
        assertThat(small).isNotDone();

        large.complete(null);
        assertThat(time.runUntil(small::isDone, Duration.ofSeconds(1))).isTrue();
        assertThat(acquire(1)).isCompleted();
        assertThat(acquire(1)).isNotDone();
    }

    @Test
    void aLargeCallerThatTimesOutLetsTheNextOneIn() {
        acquire(1);
        permits.inTurn(loop, 2, Duration.ofSeconds(1), CompletableFuture::new);
        CompletableFuture<Void> small = acquire(60);

        time.runUntil(small::isDone, Duration.ofSeconds(2));
        assertThat(small).isCompleted();
    }
}
