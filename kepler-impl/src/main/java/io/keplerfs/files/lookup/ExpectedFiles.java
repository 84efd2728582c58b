package io.keplerfs.files.lookup;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.inner.DoubtedPaths;
import io.keplerfs.inner.SweptPath;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Applies the {@link DoubtedPaths} of a node to its reads, without blocking. Thread-safe. */
@NullMarked
public record ExpectedFiles(Loop loop, DoubtedPaths doubted) {
    /** A read that finds nothing waits for the verdict, and fails as unavailable if the doubt remains. */
    public <T> CompletableFuture<T> guard(String bucket, String key, Deadline deadline, CompletableFuture<T> read) {
        return doubted.verdictOn(bucket, key)
                .map(verdict -> read.exceptionallyCompose(
                        Futures.recover(NotFoundException.class, missing -> judge(missing, verdict, deadline))))
                .orElse(read);
    }

    private <T> CompletableFuture<T> judge(NotFoundException missing, SweptPath.Verdict verdict, Deadline deadline) {
        Duration wait = DoubtedPaths.longestWait(verdict, deadline.leftToWait());
        return CompletableFuture.anyOf(verdict.renew(/* isMiss= */ true), loop.elapsed(wait))
                .thenComposeAsync(waited -> failedFuture(DoubtedPaths.failureOf(missing, verdict)), loop::execute);
    }
}
