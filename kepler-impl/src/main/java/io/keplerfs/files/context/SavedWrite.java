package io.keplerfs.files.context;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.values.VersionId;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Function;

/**
 * Runs one write that ends only when the {@link Backup} has what it has changed. Thread-safe.
 *
 * <p>It waits whether or not the write has changed anything. A repeated write may find the result of an attempt that the backup lacks,
 * and then tell its caller that the file is stored, exists already or is gone.
 */
final class SavedWrite {
    private record File(String bucket, String key) {}

    private final Backup backup;
    private final CallContext call;
    private final Set<File> files = new CopyOnWriteArraySet<>();

    SavedWrite(Backup backup, CallContext call) {
        this.backup = backup;
        this.call = call;
    }

    <T> CompletableFuture<T> run(AsyncCalls.Stages<T> work) {
        Demand demand = call.demand;
        CompletableFuture<?> admitted = completedFuture(true);
        if (demand.saves() != Demand.Saves.CATALOG && backup.covers(demand.bucket())) {
            admitted = refusing(backup.admit(demand.bucket(), call).thenAccept(isToSave -> {
                if (isToSave) {
                    add(demand.bucket(), demand.key());
                }
            }));
        }
        return admitted.thenCompose(open -> Futures.start(() -> work.start(call))
                .exceptionallyCompose(this::afterFailure)
                .thenCompose(
                        result -> unless(save(), why -> inDoubt(why, result)).thenApply(saved -> result)));
    }

    void add(String bucket, String key) {
        if (backup.covers(bucket)) {
            files.add(new File(bucket, key));
        }
    }

    CompletableFuture<?> saveNow(String bucket, String key) {
        return backup.covers(bucket) ? refusing(backup.saveFile(bucket, key, call)) : completedFuture(true);
    }

    private <T> CompletableFuture<T> afterFailure(Throwable failure) {
        Throwable outcome = CompletionFailures.unwrap(failure);
        boolean tellsState = outcome instanceof PreconditionFailedException || outcome instanceof NotFoundException;
        return tellsState ? refusing(save()).thenCompose(saved -> failedFuture(failure)) : failedFuture(failure);
    }

    private CompletableFuture<?> save() {
        return call.demand.saves() == Demand.Saves.CATALOG
                ? backup.saveCatalog(call)
                : Futures.all(files, file -> backup.saveFile(file.bucket, file.key, call));
    }

    private CompletableFuture<?> refusing(CompletableFuture<?> step) {
        return unless(step, why -> call.demand.refusal(String.valueOf(why.getMessage())));
    }

    private KeplerException inDoubt(UnavailableException why, Object result) {
        return call.unsaved(why, result instanceof FileInfo file ? file.version() : VersionId.NONE);
    }

    private static <T> CompletableFuture<T> unless(
            CompletableFuture<T> step, Function<UnavailableException, Throwable> outcome) {
        return step.exceptionallyCompose(Futures.translate(UnavailableException.class, outcome));
    }
}
