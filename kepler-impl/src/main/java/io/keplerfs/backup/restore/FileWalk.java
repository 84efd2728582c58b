package io.keplerfs.backup.restore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.BackupProgress;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.recovery.ProgressMeter;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.async.Times;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.BulkRun;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Runs one call for the files of a site, and counts what becomes of them. It goes on past a file that fails. */
public final class FileWalk extends BulkRun {
    private static final Backoff PAUSES = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(2));

    private final FollowClock clock;
    private final Consumer<MirrorCopy.Finding> listener;

    /** Counts only the failures that are probed. */
    private final AtomicLong failedInARow = new AtomicLong();

    private volatile Retry.Call<?> probe = () -> true;

    private volatile Predicate<IOException> isProbed = failure -> false;

    private volatile Predicate<MirrorCopy.Finding> isExcused = finding -> false;

    private volatile Optional<ProgressMeter> meter = Optional.empty();

    @GuardedBy("this")
    private final Map<MirrorCopy.Outcome, Long> counts = new EnumMap<>(MirrorCopy.Outcome.class);

    @GuardedBy("this")
    private long bytes;

    /** Does the work for one file. It may run again after a failure. */
    public interface Job {
        /** Empty if there is nothing to tell. */
        Optional<MirrorCopy.Finding> run() throws IOException;

        /** The file that a failure concerns, if only the job knows it. */
        default Optional<String> key() {
            return Optional.empty();
        }

        /** Runs if the last attempt has failed. */
        default void failed() throws IOException {}
    }

    /** Finds the files of a call, and submits them. */
    public interface Plan<R> {
        R submitTo(FileWalk walk) throws IOException;
    }

    private FileWalk(FollowClock clock, ExecutorService pool, int workers, Consumer<MirrorCopy.Finding> listener) {
        super(workers, pool, clock::pauseCall, FileWalk::pauseAfter);
        this.clock = clock;
        this.listener = listener;
    }

    public static <R> R execute(TargetLink link, int workers, Consumer<MirrorCopy.Finding> listener, Plan<R> plan)
            throws IOException {
        return execute(link.clock(), link.newWorkers(workers), workers, listener, plan);
    }

    static <R> R execute(
            FollowClock clock, ExecutorService pool, int workers, Consumer<MirrorCopy.Finding> listener, Plan<R> plan)
            throws IOException {
        FileWalk walk = new FileWalk(clock, pool, workers, listener);
        return walk.runToEnd(() -> plan.submitTo(walk));
    }

    /** The result of a job that has neither proven nor restored any bytes. */
    static Optional<MirrorCopy.Finding> found(String key, MirrorCopy.Outcome outcome, String detail) {
        return Optional.of(new MirrorCopy.Finding(key, outcome, 0, detail));
    }

    /** From now on, each job but that of a delete marker counts as one file of this step. */
    ProgressMeter measure(String bucket, BackupProgress.Step step, Consumer<BackupProgress> progress) {
        ProgressMeter begun = new ProgressMeter(bucket, step, progress, this);
        meter = Optional.of(begun);
        return begun;
    }

    /** Submits a job for each current copy at the site. */
    void eachCopy(Site site, BiFunction<String, Site.Listed, Job> jobs) throws IOException {
        Site.forEach(next -> insist(() -> site.list(next)), copy -> submit(copy, jobs));
    }

    /** Passes over the claim, the site's own objects, and those of a file system. */
    void submit(Site.Listed copy, BiFunction<String, Site.Listed, Job> jobs) throws IOException {
        Optional<String> key = SiteKeys.ofFile(copy.key());
        if (key.isPresent() && UserFiles.includes(key.get(), copy.sizeBytes())) {
            submit(key.get(), jobs.apply(key.get(), copy), !copy.marker());
        }
    }

    public void submit(String key, Job job) {
        submit(key, job, true);
    }

    /** @param isFile whether it counts in the progress */
    void submit(String key, Job job, boolean isFile) {
        start(() -> {
            try {
                perform(key, job);
                meter.filter(any -> isFile).ifPresent(ProgressMeter::addFile);
            } catch (IOException ofTheCall) {
                stop(ofTheCall);
            }
        });
    }

    private void perform(String key, Job job) throws IOException {
        try {
            attempt(job).ifPresent(this::record);
            noteSuccess();
            failedInARow.set(0);
        } catch (IOException failure) {
            record(new MirrorCopy.Finding(
                    job.key().orElse(key),
                    MirrorCopy.Outcome.FAILED,
                    0,
                    Objects.toString(failure.getMessage(), failure.toString())));
            job.failed();
            if (!isOfOneFile(failure)) {
                noteFailure(failure);
            }
        }
    }

    /** The clients repeat each request themselves. To repeat that for a long row of bad files would take hours. */
    private Optional<MirrorCopy.Finding> attempt(Job job) throws IOException {
        return failedInARow.get() < MOST_REFUSALS_IN_A_ROW ? insist(job::run) : checked(job::run);
    }

    /** From now on, no number of files that fail in this way stops the walk as long as this call succeeds. */
    public void continueWhile(Retry.Call<?> call, Predicate<IOException> failures) {
        probe = call;
        isProbed = failures;
    }

    /** From now on, such findings are neither counted nor told. */
    void excuse(Predicate<MirrorCopy.Finding> findings) {
        isExcused = findings;
    }

    private void noteFailure(IOException failure) throws IOException {
        if (!isProbed.test(failure)) {
            noteRefusal(reasonToStop(failure));
        } else if (failedInARow.incrementAndGet() % MOST_REFUSALS_IN_A_ROW == 0) {
            try {
                insist(probe);
            } catch (IOException down) {
                throw reasonToStop(down);
            }
        }
    }

    private static IOException reasonToStop(IOException failure) {
        return new IOException(
                "stopped after " + MOST_REFUSALS_IN_A_ROW
                        + " files in a row have failed. It is safe to repeat the call. " + failure.getMessage(),
                failure);
    }

    private static Optional<Duration> pauseAfter(IOException failure, int attempt) {
        if (isOfOneFile(failure) || failure instanceof ForbiddenException || failure instanceof NotFoundException) {
            return Optional.empty();
        }
        Duration asked = failure instanceof UnavailableException outage ? outage.retryAfter() : Duration.ZERO;
        return Optional.of(Times.max(asked, PAUSES.after(attempt)));
    }

    private static boolean isOfOneFile(IOException failure) {
        return failure instanceof CorruptFileException || failure instanceof InvalidRequestException;
    }

    void pause(Duration time) throws InterruptedIOException {
        clock.pauseCall(time);
    }

    synchronized void record(MirrorCopy.Finding finding) {
        if (stopReason() == null && !isExcused.test(finding)) {
            counts.merge(finding.outcome(), 1L, Long::sum);
            bytes += finding.sizeBytes();
            listener.accept(finding);
        }
    }

    /** Waits for all jobs, and sums them up. */
    public synchronized MirrorCopy.Report report(Optional<Instant> completeAt) {
        awaitIdle();
        return new MirrorCopy.Report(counts, bytes, completeAt, Map.of(), List.of());
    }

    FollowClock clock() {
        return clock;
    }
}
