package io.keplerfs.base.async;

import io.keplerfs.UnavailableException;
import io.keplerfs.text.Escapes;
import io.keplerfs.values.RecurringJob;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the recurring work of a node on its loop. A job survives its failures, warns when they repeat, and never overlaps with
 * itself. It does nothing until it is started. Thread-safe.
 */
public final class Scheduler {
    /** A warning needs so many failures in a row, over so much time. The restart of another node causes less. */
    private static final int WARN_AFTER_FAILURES = 3;

    private static final Duration WARN_AFTER = Duration.ofMinutes(1);
    private static final Duration WARN_EVERY = Duration.ofHours(1);

    private static final Duration BEAT = Duration.ofMillis(500);

    /** Other delays are rare, or limit the rate of a job, and stay exact. */
    private static final Set<Duration> ALIGNED_DELAYS = Set.of(BEAT, BEAT.multipliedBy(2));

    private static final Logger log = LoggerFactory.getLogger(Scheduler.class);

    private final Loop loop;
    private final Map<String, Job> jobs = new ConcurrentSkipListMap<>();

    /** When the first beat was. Empty if each job keeps its own time. */
    private final OptionalLong firstBeatNanos;

    public Scheduler(Loop loop) {
        this(loop, OptionalLong.empty());
    }

    private Scheduler(Loop loop, OptionalLong firstBeatNanos) {
        this.loop = loop;
        this.firstBeatNanos = firstBeatNanos;
    }

    /**
     * A scheduler whose frequent jobs share the wake-ups of the loop. A delay of half a second or a second ends at the last beat within it. So
     * a job comes early once, then keeps its period, and never comes later than it would by itself.
     */
    public static Scheduler aligned(Loop loop, long nowNanos) {
        return new Scheduler(loop, OptionalLong.of(nowNanos));
    }

    private Duration align(Duration delay) {
        if (firstBeatNanos.isEmpty() || !ALIGNED_DELAYS.contains(delay)) {
            return delay;
        }
        return delay.minusNanos(Math.floorMod(loop.nanoTime() - firstBeatNanos.getAsLong(), BEAT.toNanos()));
    }

    /** A job whose runs are over when the task returns. */
    public Job every(String name, Duration period, Runnable task) {
        return atRate(name, () -> period, () -> {
            task.run();
            return CompletableFuture.completedFuture(null);
        });
    }

    /** A job with a period from the start of one run to the start of the next. */
    public Job atRate(String name, Supplier<Duration> period, Supplier<CompletableFuture<?>> work) {
        return add(name, failures -> period.get(), job -> {
            job.startAfter(period.get());
            return work.get().thenApply(done -> Duration.ZERO);
        });
    }

    /** A job with a pause from the end of one run to the start of the next. */
    public Job withPause(String name, Duration pause, Supplier<CompletableFuture<?>> work) {
        return selfPaced(name, failures -> pause, () -> work.get().thenApply(done -> pause));
    }

    /**
     * A job whose runs complete with the pause before the next one.
     *
     * @param backoff the pause after so many failures in a row
     */
    public Job selfPaced(String name, LongFunction<Duration> backoff, Supplier<CompletableFuture<Duration>> work) {
        return add(name, backoff, job -> work.get());
    }

    private Job add(String name, LongFunction<Duration> backoff, Function<Job, CompletableFuture<Duration>> work) {
        Job job = new Job(name, backoff, work);
        jobs.put(name, job);
        return job;
    }

    /** A thread to which a job hands work that blocks. Its shutdown ends the job, because it drops the next run. */
    public static ThreadPoolExecutor threadForBlockingJob(ThreadFactory threads) {
        return new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy());
    }

    /** All jobs, by name. */
    public List<RecurringJob> status() {
        return jobs.values().stream().map(job -> job.status).toList();
    }

    /** One recurring job. Confined to the loop. */
    public final class Job {
        private final String name;
        private final LongFunction<Duration> backoff;
        private final Function<Job, CompletableFuture<Duration>> work;
        private volatile RecurringJob status;
        private Loop.@Nullable Timer next;
        private boolean running;
        /** Whether the next run has become due during this one. */
        private boolean overdue;

        private boolean stopped;
        private boolean warned;
        private long warnAtNanos;

        private Job(String name, LongFunction<Duration> backoff, Function<Job, CompletableFuture<Duration>> work) {
            this.name = name;
            this.backoff = backoff;
            this.work = work;
            this.status = new RecurringJob(name, Optional.empty(), 0, 0);
        }

        /** Begins a run within this call, or as soon as the current one has ended. */
        public void start() {
            forgetNext();
            overdue = running;
            if (!running) {
                run();
            }
        }

        /** Moves the next run to this time. */
        public void startAfter(Duration delay) {
            forgetNext();
            next = loop.schedule(align(delay), this::start);
        }

        /** Begins no run until it is started again. The current one goes on. */
        public void stop() {
            forgetNext();
            stopped = true;
        }

        private void forgetNext() {
            if (next != null) {
                next.cancel();
            }
            next = null;
            stopped = false;
        }

        private void run() {
            running = true;
            try {
                CompletableFuture<Duration> run = work.apply(this);
                if (next != null && run.isDone() && !run.isCompletedExceptionally()) {
                    ended(run.join(), null); // spares each tick a second task
                } else {
                    loop.when(run, this::ended);
                }
            } catch (RuntimeException | Error bug) {
                ended(null, CompletionFailures.unwrap(bug));
                if (status.consecutiveFailures() == 1) {
                    // The loop reports bugs. A task of its own lets the caller go on to start other jobs.
                    loop.execute(() -> {
                        throw bug;
                    });
                }
            }
        }

        private void ended(@Nullable Duration pause, @Nullable Throwable failure) {
            running = false;
            if (next == null && !stopped) {
                Duration wanted = pause == null ? backoff.apply(status.consecutiveFailures() + 1) : pause;
                startAfter(overdue ? Duration.ZERO : wanted);
            }
            if (failure == null) {
                succeeded();
            } else {
                failed(failure);
            }
        }

        private void succeeded() {
            if (warned) {
                log.info("job {} works again, after {} failures", name, status.consecutiveFailures());
            }
            warned = false;
            status = new RecurringJob(name, Optional.of(Instant.ofEpochMilli(loop.wallMillis())), status.failures(), 0);
        }

        private void failed(Throwable failure) {
            RecurringJob before = status;
            long inARow = before.consecutiveFailures() + 1;
            status = new RecurringJob(name, before.lastSuccess(), before.failures() + 1, inARow);
            if (inARow == 1) {
                warnAtNanos = loop.nanoTime() + WARN_AFTER.toNanos();
            }
            // The node logs an outage itself. A job that finds the cluster unavailable for so long may have another
            // cause.
            boolean mayBeOutage = !warned && CompletionFailures.unwrap(failure) instanceof UnavailableException;
            long patienceNanos = mayBeOutage ? WARN_EVERY.toNanos() : 0;
            if (inARow >= WARN_AFTER_FAILURES && loop.nanoTime() - warnAtNanos >= patienceNanos) {
                warned = true;
                warnAtNanos = loop.nanoTime() + WARN_EVERY.toNanos();
                log.warn(
                        "job {} has failed {} times in a row, and keeps trying: {}",
                        name,
                        inARow,
                        Escapes.visible(failure.toString()));
            } else {
                log.debug("job {} failed and will be retried", name, failure);
            }
        }
    }
}
