package io.keplerfs.micrometer.observed;

import io.keplerfs.ChangePage;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.KeyCheck;
import io.keplerfs.inner.PathChange;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Also observes the calls that only the buckets of KeplerFS have. */
final class ObservedInnerBucket extends ObservedBucket implements InnerBucket {
    private final InnerBucket own;

    ObservedInnerBucket(InnerBucket own, Observer observer) {
        super(own, observer);
        this.own = own;
    }

    @Override
    public CompletableFuture<VersionId> newIdAsync() {
        return own.newIdAsync();
    }

    @Override
    public CompletableFuture<Instant> agreedDateAsync() {
        return own.agreedDateAsync();
    }

    @Override
    public CompletableFuture<Optional<Long>> writtenMillisAsync(String key, VersionId version) {
        return own.writtenMillisAsync(key, version);
    }

    @Override
    public boolean keepsFileIds() {
        return own.keepsFileIds();
    }

    @Override
    public boolean isEmbedded() {
        return own.isEmbedded();
    }

    @Override
    public CompletableFuture<KeyCheck.Result> checkKeyAsync(KeyCheck check) {
        return observer.async("checkKey", () -> own.checkKeyAsync(check));
    }

    @Override
    public ChangePage changePage(FeedQuery query) throws KeplerException {
        return observer.call("changePage", () -> own.changePage(query));
    }

    @Override
    public CompletableFuture<ChangePage> changePageAsync(FeedQuery query) {
        return observer.async("changePage", () -> own.changePageAsync(query));
    }

    @Override
    public VersionId changePath(String key, PathChange change, PutOptions options) throws KeplerException {
        return observer.at(key).offer(change, () -> own.changePath(key, change, options));
    }

    @Override
    public CompletableFuture<VersionId> changePathAsync(String key, PathChange change, PutOptions options) {
        return observer.at(key).offerAsync(change, () -> own.changePathAsync(key, change, options));
    }

    @Override
    public CompletableFuture<FileInfo> replaceCurrentNotesAsync(
            FileInfo seen, Notes notes, boolean overridesHold, boolean ifFile) {
        return observer.at(seen.key())
                .async("replaceCurrentNotes", () -> own.replaceCurrentNotesAsync(seen, notes, overridesHold, ifFile));
    }

    @Override
    public CompletableFuture<FileInfo> replaceNotesIfCurrentAsync(FileInfo seen, Notes notes, boolean overridesHold) {
        return observer.at(seen.key())
                .async("replaceNotesIfCurrent", () -> own.replaceNotesIfCurrentAsync(seen, notes, overridesHold));
    }
}
