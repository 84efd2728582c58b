package io.keplerfs.base.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.UnavailableException;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.RecurringJob;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SchedulerTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimLoop world = new SimLoop(1);
    private final Loop loop = new SimProcess(world, 0);
    private final Scheduler jobs = new Scheduler(loop);
    private final List<Long> startSeconds = new ArrayList<>();
    private boolean failing;

    private CompletableFuture<Void> work(int seconds) {
        startSeconds.add(world.nowNanos() / SECOND.toNanos());
        return failing
                ? CompletableFuture.failedFuture(new IOException("no disk"))
                : loop.elapsed(Duration.ofSeconds(seconds));
    }

    private void pass(int seconds) {
        CompletableFuture<Void> over = loop.elapsed(Duration.ofSeconds(seconds).plusMillis(1));
        world.runUntil(over::isDone, Duration.ofDays(1));
    }

    @Test
    void aPauseCountsFromTheEndOfARun() {
        jobs.withPause("a", Duration.ofSeconds(3), () -> work(2)).startAfter(SECOND);
        pass(11);

        assertThat(startSeconds).containsExactly(1L, 6L, 11L);
    }

    @Test
    void aRateCountsFromTheStartOfARunButRunsNeverOverlap() {
        jobs.atRate("a", () -> Duration.ofSeconds(3), () -> work(startSeconds.size() == 1 ? 10 : 2))
                .start();
        pass(16);

        assertThat(startSeconds).containsExactly(0L, 3L, 13L, 16L);
    }

    @Test
    void aJobThatThrowsGoesOnAndTheLoopHearsOfItOnce() {
        jobs.withPause("a", SECOND, () -> {
                    throw new IllegalStateException("a bug");
                })
                .start();

        assertThatThrownBy(() -> pass(0)).hasStackTraceContaining("a bug");
        pass(4);

        assertThat(jobs.status()).containsExactly(new RecurringJob("a", Optional.empty(), 5, 5));
    }

    @Test
    void failuresBackOffUntilASuccess() {
        long beganMillis = loop.wallMillis();
        failing = true;
        jobs.selfPaced("a", Duration::ofSeconds, () -> work(0).thenApply(done -> Duration.ofHours(1)))
                .start();
        pass(5);
        failing = false;
        pass(60);

        assertThat(startSeconds).containsExactly(0L, 1L, 3L, 6L);
        assertThat(jobs.status())
                .containsExactly(new RecurringJob("a", Optional.of(Instant.ofEpochMilli(beganMillis + 6000)), 3, 0));
    }

    @Test
    void stopAndStartAreNotLostDuringARun() {
        Scheduler.Job job = jobs.withPause("a", Duration.ofSeconds(10), () -> work(2));
        job.start();
        job.start();
        pass(3);
        job.stop();
        pass(60);
        job.start();
        pass(12);

        assertThat(startSeconds).containsExactly(0L, 2L, 63L, 75L);
    }

    @Test
    void onlyLastingFailuresWarnAndOnlyOnceAnHour() {
        Logger log = (Logger) LoggerFactory.getLogger(Scheduler.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        try {
            failing = true;
            jobs.withPause("doomed", Duration.ofSeconds(10), () -> work(0)).start();
            pass(4000);
        } finally {
            log.detachAppender(lines);
        }

        assertThat(List.copyOf(lines.list))
                .filteredOn(line -> line.getLevel().equals(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("doomed"))
                .satisfiesExactly(
                        first -> assertThat(first).contains("failed 7 times", "no disk"),
                        second -> assertThat(second).contains("failed 367 times"));
    }

    @Test
    void aJobThatFindsTheClusterUnavailableWarnsOnlyAfterAnHour() {
        Logger log = (Logger) LoggerFactory.getLogger(Scheduler.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        try {
            jobs.withPause(
                            "cut-off",
                            Duration.ofSeconds(10),
                            () -> CompletableFuture.failedFuture(new UnavailableException("no majority")))
                    .start();
            pass(4000);
        } finally {
            log.detachAppender(lines);
        }

        assertThat(List.copyOf(lines.list))
                .filteredOn(line -> line.getLevel().equals(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("cut-off"))
                .singleElement()
                .asString()
                .contains("failed 367 times", "no majority");
    }

    @Test
    void alignedJobsShareTwoWakeUpsASecondAndNoneComesLate() {
        Scheduler aligned = Scheduler.aligned(loop, loop.nanoTime());
        List<List<Long>> runs = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            List<Long> nanos = new ArrayList<>();
            runs.add(nanos);
            aligned.every("job-" + i, SECOND, () -> nanos.add(world.nowNanos()))
                    .startAfter(Duration.ofMillis(7 + 80L * i));
        }

        pass(10);

        assertThat(runs.stream().flatMap(nanos -> nanos.stream().skip(1)).distinct())
                .hasSize(19);
        for (List<Long> nanos : runs) {
            assertThat(nanos.get(1) - nanos.get(0)).isLessThanOrEqualTo(SECOND.toNanos());
            assertThat(nanos.get(9) - nanos.get(1)).isEqualTo(8 * SECOND.toNanos());
        }
    }

    @Test
    void anAlignedSchedulerKeepsOtherPausesExact() {
        Scheduler.aligned(loop, loop.nanoTime())
                .withPause("a", Duration.ofMillis(900), () -> work(0))
                .start();

        pass(9);

        assertThat(startSeconds).hasSize(11);
    }
}
