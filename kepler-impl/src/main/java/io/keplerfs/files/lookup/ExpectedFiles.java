package io.keplerfs.files.lookup;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** Keeps a node from saying that an upload does not exist while its application doubts that this cluster has its files. Thread-safe. */
@NullMarked
public final class ExpectedFiles {
    private final Loop loop;
    private final Map<UploadPath, SweptPath.Verdict> verdicts = new ConcurrentHashMap<>();

    public ExpectedFiles(Loop loop) {
        this.loop = loop;
    }

    public void add(UploadPath path, SweptPath.Verdict verdict) {
        verdicts.put(path, verdict);
    }

    public void remove(UploadPath path, SweptPath.Verdict verdict) {
        verdicts.remove(path, verdict);
    }

    /** A read that finds nothing waits for the verdict, and fails as unavailable if the doubt remains. */
    public <T> CompletableFuture<T> guard(String bucket, String key, Deadline deadline, CompletableFuture<T> read) {
        for (Map.Entry<UploadPath, SweptPath.Verdict> entry : verdicts.entrySet()) {
            SweptPath.Verdict verdict = entry.getValue();
            if (!verdict.isFinal() && entry.getKey().covers(bucket, key)) {
                return read.exceptionallyCompose(
                        Futures.recover(NotFoundException.class, missing -> judge(missing, verdict, deadline)));
            }
        }
        return read;
    }

    private <T> CompletableFuture<T> judge(NotFoundException missing, SweptPath.Verdict verdict, Deadline deadline) {
        Duration left = deadline.leftToWait();
        Duration wait = verdict.obstacle().isPresent() ? left : Times.min(left, SweptPath.Verdict.PATIENCE);
        return CompletableFuture.anyOf(verdict.renew(/* isMiss= */ true), loop.elapsed(wait))
                .thenComposeAsync(
                        waited -> failedFuture(verdict.obstacle()
                                .<Exception>map(UnavailableException::new)
                                .orElse(missing)),
                        loop::execute);
    }
}
