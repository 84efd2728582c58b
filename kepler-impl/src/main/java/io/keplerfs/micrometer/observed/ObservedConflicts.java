package io.keplerfs.micrometer.observed;

import io.keplerfs.Bucket;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Conflicts;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link Conflicts}. */
final class ObservedConflicts extends ObservedHandle<Conflicts> implements Conflicts {
    ObservedConflicts(Conflicts delegate, Observer observer) {
        super(delegate, observer, ObservedConflicts::new);
    }

    @Override
    public Bucket bucket() {
        return ObservedBucket.of(delegate.bucket(), observer);
    }

    @Override
    public ConflictPage listPage(ListOptions options) throws KeplerException {
        return observer.call("conflicts.listPage", () -> delegate.listPage(options));
    }

    @Override
    public CompletableFuture<ConflictPage> listPageAsync(ListOptions options) {
        return observer.async("conflicts.listPage", () -> delegate.listPageAsync(options));
    }

    @Override
    public FileSnapshot snapshot(String key, VersionId loser, GetOptions options) throws KeplerException {
        return observer.at(key)
                .call("conflicts.snapshot", () -> delegate.snapshot(key, loser, options), ObservedFileSnapshot::of);
    }

    @Override
    public CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId loser, GetOptions options) {
        return observer.at(key)
                .async(
                        "conflicts.snapshot",
                        () -> delegate.snapshotAsync(key, loser, options),
                        ObservedFileSnapshot::of);
    }

    @Override
    public boolean drop(String key, VersionId loser) throws KeplerException {
        return observer.at(key).call("conflicts.drop", () -> delegate.drop(key, loser));
    }

    @Override
    public CompletableFuture<Boolean> dropAsync(String key, VersionId loser) {
        return observer.at(key).async("conflicts.drop", () -> delegate.dropAsync(key, loser));
    }

    @Override
    public FileInfo promote(Conflict conflict, PutOptions options) throws IOException {
        return observer.at(conflict.loser().key()).call("conflicts.promote", () -> delegate.promote(conflict, options));
    }
}
