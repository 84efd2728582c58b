package io.keplerfs.folder;

import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.folder.FileResult.Action;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the files of one call on threads of its own, counts their results, and decides when the call stops. The caller's thread submits
 * the files. This object guards all state, and listeners run under its lock.
 */
final class FolderRun {
    /** So many refusals without a success between them mean that the cluster will refuse the other files too. */
    static final int MOST_REFUSALS_IN_A_ROW = 16;

    /** A busy node refuses a file now and then, and takes it a moment later. */
    private static final int ATTEMPTS = 3;

    private static final long LONGEST_PAUSE_MILLIS = 5000;

    private final String what;
    private final FolderOptions options;
    private final FolderGuards guards;
    private final ExecutorService workers;

    private final Map<Action, Long> counts = new EnumMap<>(Action.class);
    private final List<FileResult> failures = new ArrayList<>();
    private long transferredBytes;
    private FolderProgress progress = new FolderProgress(0, -1, 0, -1);
    private int unfinished;
    private int refusalsInARow;
    private boolean deletesLeftOut;
    private @Nullable Throwable stopReason;

    /** Finds the files of a call, and submits them. */
    interface Plan {
        void submitTo(FolderRun run) throws IOException;
    }

    /** Does the work for one file. It may run again after an {@link UnavailableException}. */
    interface Task {
        /** @param sent takes the number of bytes of this file that were sent so far */
        FileResult run(LongConsumer sent) throws IOException;
    }

    /** Tells the size of each file of a source. */
    interface Census {
        void count(LongConsumer sizes) throws IOException;
    }

    private FolderRun(String what, FolderOptions options, Plan plan) {
        this.what = what;
        this.options = options.unmatchedGlobs().isPresent()
                ? options.withFilter(options.filter().tracked())
                : options;
        this.guards = new FolderGuards(what, options, plan);
        this.workers = Executors.newFixedThreadPool(options.parallelism(), work -> {
            Thread thread = new Thread(work, "kepler-folder");
            thread.setDaemon(true);
            return thread;
        });
    }

    static FolderReport execute(String what, FolderOptions options, Plan plan) throws IOException {
        FolderRun run = new FolderRun(what, options, plan);
        try {
            run.guards.checkLimitAhead();
            plan.submitTo(run);
            run.awaitIdle();
            run.tellUnmatchedGlobs();
        } catch (UncheckedIOException failure) {
            run.stop(Thread.currentThread().isInterrupted() ? interrupted() : causeOf(failure));
        } catch (IOException failure) {
            run.stop(Thread.currentThread().isInterrupted() ? interrupted() : failure);
        } catch (RuntimeException | Error failure) {
            run.stop(failure);
        }
        run.endWorkers();
        FolderReport report = run.outcome();
        run.guards.checkLimit(report.deleted()); // only a dry run can be above it
        return report;
    }

    private synchronized void tellUnmatchedGlobs() {
        options.unmatchedGlobs().ifPresent(options.filter().unmatched()::forEach);
    }

    FolderGuards guards() {
        return guards;
    }

    FolderOptions options() {
        return options;
    }

    /** Learns the totals of the progress, if anybody listens. */
    void count(Census source) throws IOException {
        if (options.progress().isPresent()) {
            long[] filesAndBytes = new long[2];
            source.count(sizeBytes -> {
                requireRunning();
                filesAndBytes[0]++;
                filesAndBytes[1] += sizeBytes;
            });
            tell(new FolderProgress(0, filesAndBytes[0], 0, filesAndBytes[1]));
        }
    }

    /** Hands a file of the source to a worker. Waits while enough files are on their way. */
    void submit(String name, long sizeBytes, Task task) throws IOException {
        start(() -> perform(name, sizeBytes, task));
    }

    /** As {@link #submit}, for a file that only the target has. It is no part of the progress. */
    void submitExtra(String name, Task task) throws IOException {
        start(() -> record(attempt(name, task, sent -> {})));
    }

    /** Hands work to a worker, which calls {@link #perform} for each of its files. */
    synchronized void start(Runnable work) throws IOException {
        // With a second file for each worker, none waits while the caller reads a directory.
        awaitAtMost(2 * options.parallelism() - 1);
        unfinished++;
        workers.execute(() -> {
            try {
                work.run();
            } catch (RuntimeException | Error failure) {
                stop(failure);
            } finally {
                finished();
            }
        });
    }

    private synchronized void finished() {
        unfinished--;
        notifyAll();
    }

    /** Does a file of the source on this thread. */
    FileResult perform(String name, long sizeBytes, Task task) {
        requireRunning();
        long[] counted = new long[1];
        FileResult result = attempt(name, task, sent -> {
            requireRunning();
            long more = Math.min(sent, sizeBytes) - counted[0];
            if (more > 0) {
                counted[0] += more;
                advance(0, more);
            }
        });
        record(result);
        advance(1, sizeBytes - counted[0]);
        return result;
    }

    private FileResult attempt(String name, Task task, LongConsumer sent) {
        for (int attempt = 1; ; attempt++) {
            IOException failure;
            try {
                return task.run(sent);
            } catch (IOException thrown) {
                failure = thrown;
            } catch (UncheckedIOException thrown) {
                failure = causeOf(thrown);
            }
            if (attempt == ATTEMPTS || hasStopped() || !pauseAfter(failure)) {
                noteFailure(failure);
                return FileResult.failed(name, failure);
            }
        }
    }

    /** The interrupt of a worker is not enough to tell, because the code that has failed may have cleared it. */
    private synchronized boolean hasStopped() {
        return stopReason != null;
    }

    /** Waits for the next attempt. False if there is none. */
    private static boolean pauseAfter(IOException failure) {
        if (!(failure instanceof UnavailableException outage) || outage.isNoSpace() || outage.isClosed()) {
            return false;
        }
        try {
            Thread.sleep(Math.min(outage.retryAfter().toMillis(), LONGEST_PAUSE_MILLIS));
            return true;
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private synchronized void noteFailure(IOException failure) {
        boolean refusal = failure instanceof UnavailableException
                || failure instanceof IndeterminateException
                || failure instanceof ForbiddenException
                || failure instanceof NotFoundException;
        if (refusal && ++refusalsInARow >= MOST_REFUSALS_IN_A_ROW) {
            stop(failure);
        }
    }

    synchronized void record(FileResult result) {
        counts.merge(result.action(), 1L, Long::sum);
        if (result.action() == Action.TRANSFERRED || result.action() == Action.DELETED) {
            refusalsInARow = 0;
        }
        if (result.action() == Action.TRANSFERRED) {
            transferredBytes += result.sizeBytes();
        } else if (result.action() == Action.FAILED && failures.size() < FolderReport.MAX_FAILURES) {
            failures.add(result);
        }
        notifyListener(() -> options.results().accept(result));
    }

    private synchronized void advance(int files, long bytes) {
        tell(new FolderProgress(
                progress.doneFiles() + files,
                progress.totalFiles(),
                progress.doneBytes() + bytes,
                progress.totalBytes()));
    }

    private synchronized void tell(FolderProgress next) {
        progress = next;
        options.progress().ifPresent(listener -> notifyListener(() -> listener.accept(next)));
    }

    /** The exception of a listener must not pass for the failure of a file. */
    private void notifyListener(Runnable call) {
        try {
            if (stopReason == null || stopReason instanceof IOException) {
                call.run();
            }
        } catch (RuntimeException failure) {
            stop(failure);
        }
    }

    /** Waits until all files that were submitted have ended. */
    synchronized void awaitIdle() throws IOException {
        awaitAtMost(0);
    }

    /** Waits for all files, and says whether a sync may delete in its bucket. After a failure, the source is not known well enough. */
    synchronized boolean awaitRightToDelete() throws IOException {
        awaitIdle();
        deletesLeftOut = options.deletes() && countOf(Action.FAILED) > 0;
        return options.deletes() && !deletesLeftOut;
    }

    private void awaitAtMost(int files) throws IOException {
        try {
            while (unfinished > files && stopReason == null) {
                wait();
            }
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
        }
        requireRunning();
    }

    /** Ends the work of this thread if the call has stopped. The exception is unchecked, so that it passes through listeners. */
    synchronized void requireRunning() {
        if (stopReason != null || Thread.currentThread().isInterrupted()) {
            throw new UncheckedIOException(interrupted());
        }
    }

    /** Stops the call. The first reason counts. */
    synchronized void stop(Throwable reason) {
        if (stopReason == null) {
            stopReason = reason;
            workers.shutdownNow();
            notifyAll();
        }
    }

    /** An interrupt does not end this wait, because a worker may still have a temporary file to remove. */
    private void endWorkers() {
        workers.shutdown();
        boolean interrupted = Thread.interrupted();
        while (!workers.isTerminated()) {
            try {
                workers.awaitTermination(1, TimeUnit.DAYS);
            } catch (InterruptedException again) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized FolderReport outcome() throws IOException {
        FolderReport report = new FolderReport(
                countOf(Action.TRANSFERRED),
                transferredBytes,
                countOf(Action.UNCHANGED),
                countOf(Action.DELETED),
                countOf(Action.SKIPPED),
                countOf(Action.FAILED),
                failures);
        String tally = report.failed() + " of "
                + counts.values().stream().mapToLong(Long::longValue).sum() + " files failed";
        if (stopReason instanceof RuntimeException failure) {
            throw failure;
        } else if (stopReason instanceof Error error) {
            throw error;
        } else if (stopReason instanceof IOException reason) {
            String message = what + " has stopped early, and " + tally + ". The reason: " + FileResult.reasonOf(reason);
            throw counts.isEmpty() ? reason : new FolderException(message, report, true, reason);
        } else if (report.failed() > 0) {
            FileResult first = failures.get(0);
            String message = what + ": " + tally + (deletesLeftOut ? ", so nothing was deleted" : "")
                    + ". The first is '" + first.name() + "': " + first.reason();
            throw new FolderException(message, report, false, first.failure().orElseThrow());
        }
        return report;
    }

    private long countOf(Action action) {
        return counts.getOrDefault(action, 0L);
    }

    private static IOException causeOf(UncheckedIOException failure) {
        return Objects.requireNonNull(failure.getCause());
    }

    private static InterruptedIOException interrupted() {
        return new InterruptedIOException("the call was interrupted");
    }
}
