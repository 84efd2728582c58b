package io.keplerfs.follow.mirror;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Works through many files, some at a time, and counts what becomes of them. It goes on past a file that fails. One thread submits
 * the files, and waits while all workers are busy. So memory does not grow with their number.
 */
final class FileWalk implements AutoCloseable {
    private static final int WORKERS = 8;

    /** A busy server refuses a request now and then, and takes it a moment later. */
    private static final int ATTEMPTS = 3;

    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** So many outages without a success between them mean that the other files would fail too. */
    private static final int MOST_OUTAGES_IN_A_ROW = 16;

    private final FollowClock clock;
    private final Consumer<MirrorCopy.Finding> listener;
    private final ExecutorService workers;
    private final Semaphore idle = new Semaphore(WORKERS);

    @GuardedBy("this")
    private final Map<MirrorCopy.Outcome, Long> counts = new EnumMap<>(MirrorCopy.Outcome.class);

    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private int outagesInARow;

    @GuardedBy("this")
    private @Nullable Throwable stopReason;

    /** Does the work for one file. It may run again after a failure. */
    interface Job {
        /** Empty if there is nothing to tell. */
        Optional<MirrorCopy.Finding> run() throws IOException;
    }

    /** A call that may run again after a failure. */
    interface Attempt<T> {
        T run() throws IOException;
    }

    FileWalk(TargetLink link, Consumer<MirrorCopy.Finding> listener) {
        this.clock = link.clock();
        this.listener = listener;
        this.workers = new ThreadPoolExecutor(
                WORKERS, WORKERS, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), link.threads());
    }

    /** Submits a job for each current copy at the site. */
    void eachCopy(Site site, BiFunction<String, Site.Listed, Job> jobs) throws IOException {
        Optional<String> next = Optional.empty();
        do {
            Optional<String> from = next;
            Site.Page page = insist(() -> site.list(from));
            for (Site.Listed copy : page.files()) {
                submit(copy, jobs);
            }
            next = page.next();
        } while (next.isPresent());
    }

    /** Passes over the claim and the site's own objects. */
    void submit(Site.Listed copy, BiFunction<String, Site.Listed, Job> jobs) throws IOException {
        Optional<String> key = SiteKeys.ofFile(copy.key());
        if (key.isPresent()) {
            submit(key.get(), jobs.apply(key.get(), copy));
        }
    }

    void submit(String key, Job job) throws IOException {
        acquire(1);
        workers.execute(() -> {
            try {
                perform(key, job);
            } catch (RuntimeException | Error failure) {
                stop(failure);
            } finally {
                idle.release();
            }
        });
    }

    private void perform(String key, Job job) {
        try {
            insist(job::run).ifPresent(this::record);
            noteSuccess();
        } catch (IOException failure) {
            record(new MirrorCopy.Finding(
                    key, MirrorCopy.Outcome.FAILED, 0, Objects.toString(failure.getMessage(), failure.toString())));
            if (!isOfOneFile(failure)) {
                noteOutage(failure);
            }
        }
    }

    /** Repeats a call that fails, unless that is of no use. */
    <T> T insist(Attempt<T> call) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return call.run();
            } catch (IOException failure) {
                if (attempt == ATTEMPTS
                        || isOfOneFile(failure)
                        || failure instanceof ForbiddenException
                        || failure instanceof NotFoundException) {
                    throw failure;
                }
            }
            pause(PAUSE.multipliedBy(attempt));
        }
    }

    private static boolean isOfOneFile(IOException failure) {
        return failure instanceof CorruptFileException || failure instanceof InvalidRequestException;
    }

    void pause(Duration time) throws InterruptedIOException {
        try {
            clock.pause(time);
        } catch (InterruptedException interrupt) {
            throw interrupted();
        }
    }

    synchronized void record(MirrorCopy.Finding finding) {
        if (stopReason == null) {
            counts.merge(finding.outcome(), 1L, Long::sum);
            bytes += finding.sizeBytes();
            listener.accept(finding);
        }
    }

    private synchronized void noteSuccess() {
        outagesInARow = 0;
    }

    private synchronized void noteOutage(IOException failure) {
        if (++outagesInARow >= MOST_OUTAGES_IN_A_ROW) {
            stop(failure);
        }
    }

    private synchronized void stop(Throwable reason) {
        if (stopReason == null) {
            stopReason = reason;
        }
    }

    /** Waits for all jobs. */
    void await() throws IOException {
        acquire(WORKERS);
        idle.release(WORKERS);
    }

    /** Waits for all jobs, and sums them up. */
    MirrorCopy.Report report(Optional<Instant> completeAt) throws IOException {
        await();
        synchronized (this) {
            return new MirrorCopy.Report(counts, bytes, completeAt);
        }
    }

    private void acquire(int count) throws IOException {
        try {
            idle.acquire(count);
        } catch (InterruptedException interrupt) {
            throw interrupted();
        }
        synchronized (this) {
            if (stopReason != null) {
                Throwables.throwIfUnchecked(stopReason);
                throw new IOException(
                        "stopped after " + MOST_OUTAGES_IN_A_ROW
                                + " files in a row have failed. It is safe to repeat the call. "
                                + stopReason.getMessage(),
                        stopReason);
            }
        }
    }

    private static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("the call was interrupted");
    }

    /** Breaks off the jobs that still run. The listener hears no more of them. */
    @Override
    public void close() {
        stop(new InterruptedIOException("the call has ended"));
        workers.shutdownNow();
    }
}
