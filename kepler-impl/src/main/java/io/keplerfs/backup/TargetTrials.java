package io.keplerfs.backup;

import io.keplerfs.BucketInfo;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.mirror.MirrorTrial;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Tries the target of a new mirror. Each trial has one thread that talks to the target, and one that watches the time. Thread-safe. */
public final class TargetTrials implements MirrorAdmin.Trials, AutoCloseable {
    /** Applications add their mirrors at each start, and clients wait longer than this for a response. */
    static final Duration TIMEOUT = Duration.ofSeconds(8);

    private static final int MOST_THREADS = 64;

    private static final Optional<FollowerProblem> NOT_TRIED = Optional.of(
            new FollowerProblem(State.STARTING, "the target was not tried, because this node is busy or closing"));

    private final Function<Target, TargetLink> links;
    private final ExecutorService threads;

    /** @param links opens a new link to a target */
    public TargetTrials(Function<Target, TargetLink> links, ThreadFactory factory) {
        this.links = links;
        this.threads = new ThreadPoolExecutor(0, MOST_THREADS, 0, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
    }

    @Override
    public CompletableFuture<Optional<FollowerProblem>> run(Target target, BucketInfo source, MirrorOptions options) {
        try {
            return CompletableFuture.supplyAsync(() -> withinTimeout(target, source, options), threads);
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.completedFuture(NOT_TRIED);
        }
    }

    @Override
    public CompletableFuture<Optional<String>> keyWarning(Target target, String bucket) {
        try {
            return CompletableFuture.supplyAsync(() -> warningWithinTimeout(target, bucket), threads);
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
    }

    private Optional<String> warningWithinTimeout(Target target, String bucket) {
        try {
            return atSite(target, bucket, site -> MirrorTrial.keyWarning(site, bucket, target.name()));
        } catch (IOException
                | ExecutionException
                | TimeoutException
                | InterruptedException
                | RejectedExecutionException unknown) {
            // The status of the mirror reports a target that fails.
            return Optional.empty();
        }
    }

    private interface Trial<T> {
        T run(Site site) throws IOException;
    }

    private <T> T atSite(Target target, String bucket, Trial<T> trial)
            throws IOException, ExecutionException, TimeoutException, InterruptedException {
        try (TargetLink link = links.apply(target);
                Site site = Sites.open(link, bucket)) {
            Future<T> result = threads.submit(() -> trial.run(site));
            try {
                return result.get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
            } finally {
                result.cancel(true);
            }
        }
    }

    private Optional<FollowerProblem> withinTimeout(Target target, BucketInfo source, MirrorOptions options) {
        try {
            return atSite(target, source.name(), site -> {
                MirrorTrial.run(site, source, target, options);
                return Optional.empty();
            });
        } catch (TimeoutException silent) {
            return Optional.of(new FollowerProblem(
                    State.RETRYING, "target " + target + " has not answered within " + TIMEOUT.toSeconds() + " s"));
        } catch (ExecutionException failed) {
            return Optional.of(problemOf(Objects.requireNonNullElse(failed.getCause(), failed)));
        } catch (IOException unusable) {
            return Optional.of(problemOf(unusable));
        } catch (InterruptedException | RejectedExecutionException closing) {
            return NOT_TRIED;
        }
    }

    private static FollowerProblem problemOf(Throwable failure) {
        return new FollowerProblem(
                MirrorTrial.Refusal.in(failure).isPresent() ? State.STOPPED : State.RETRYING,
                Objects.toString(failure.getMessage(), failure.toString()));
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
