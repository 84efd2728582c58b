package io.keplerfs.inner;

import io.keplerfs.Bucket;
import io.keplerfs.ChangePage;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.FeedQuery;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A bucket that also takes the requests which the public API lacks. The embedded and the remote bucket implement it, and the wrappers of
 * KeplerFS pass it on. Thread-safe.
 *
 * <p>Any other bucket is an application's, and may change keys, check rights or count calls. It gets only the documented calls of {@link
 * Bucket}, with their documented meaning. A caller that cannot do with those uses {@link #require}.
 */
public interface InnerBucket extends Bucket, InnerNotes {
    /** Empty for a bucket of an application, even if that has this interface. So never ask with {@code instanceof}. */
    static Optional<InnerBucket> of(Bucket bucket) {
        return bucket instanceof InnerBucket inner && !OwnProxy.isForeign(bucket)
                ? Optional.of(inner)
                : Optional.empty();
    }

    /** @throws IllegalArgumentException for a bucket of an application */
    static InnerBucket require(Bucket bucket) {
        return of(bucket)
                .orElseThrow(() -> new IllegalArgumentException("this call needs a bucket of KeplerFS itself, but got "
                        + bucket.getClass().getName()
                        + ". Pass the bucket or the cluster without its wrapper or proxy"));
    }

    /** Reads a page of any bucket. That of an application gets the cursor alone. */
    static ChangePage changePageOf(Bucket bucket, FeedQuery query) throws KeplerException {
        Optional<InnerBucket> inner = of(bucket);
        return inner.isPresent() ? inner.get().changePage(query) : bucket.changePage(query.cursor());
    }

    @Override
    default FileInfo annotate(String key, Optional<VersionId> version, UnaryOperator<Notes> change)
            throws KeplerException {

        return CompareAndSet.repeatBlocking(() -> {
            FileInfo seen = version.isPresent()
                    ? versions()
                            .snapshot(key, version.get(), GetOptions.defaults().withStoredBytes())
                            .info()
                    : head(key, GetOptions.defaults());
            return version.isPresent()
                    ? versions().replaceNotes(seen, change.apply(seen.notes()), false)
                    : CurrentNotes.OF_SAME_FILE.replace(this, seen, change.apply(seen.notes()));
        });
    }

    @Override
    default CompletableFuture<FileInfo> annotateAsync(
            String key, Optional<VersionId> version, UnaryOperator<Notes> change) {

        return CompareAndSet.repeat(() -> version.map(id -> versions()
                        .snapshotAsync(key, id, GetOptions.defaults().withStoredBytes())
                        .thenApply(FileSnapshot::info))
                .orElseGet(() -> headAsync(key, GetOptions.defaults()))
                .thenCompose(seen -> version.isPresent()
                        ? versions().replaceNotesAsync(seen, change.apply(seen.notes()), false)
                        : CurrentNotes.OF_SAME_FILE.replaceAsync(this, seen, change.apply(seen.notes()), false)));
    }

    /** A claim names its keys, so only a bucket whose keys no wrapper changes can leave the rest of a move to the nodes. */
    @Override
    default FileInfo move(String from, String to, PutOptions options) throws KeplerException {
        for (int attempt = 1; !from.equals(to) && KeyMove.suits(options); attempt++) {
            VersionId fresh =
                    Waiting.forResult(Waiting.withoutCallbackExecutor(this).newIdAsync());
            KeyMove.Outcome outcome = new KeyMove(this, from, to, options, fresh).attempt();
            if (outcome instanceof KeyMove.Moved moved) {
                return moved.file();
            } else if (outcome == KeyMove.Unmoved.NO_CLAIM) {
                break;
            } else if (options.version().isPresent() || attempt == CompareAndSet.MOST_ATTEMPTS) {
                throw new PreconditionFailedException(name() + "/" + from
                        + " was not moved, because somebody has changed it or " + to + " meanwhile");
            }
        }
        return Bucket.super.move(from, to, options);
    }

    /** Makes the id for a write that several callers may send. It has the time of the cluster, as far as that is known. */
    CompletableFuture<VersionId> newIdAsync();

    /** Asks which date the wall clocks of a majority of the members have reached. Fails as unavailable if no majority answers. */
    CompletableFuture<Instant> agreedDateAsync();

    /**
     * Reads the time of the cluster at which a version was written, in milliseconds since 1970. Unlike its date and its id, no wall clock
     * and no caller has chosen that time. Empty if the version is gone, or has no such time.
     */
    CompletableFuture<Optional<Long>> writtenMillisAsync(String key, VersionId version);

    /** Whether a node of this process serves it. Its caller then needs no access key, and may choose the tags of parts. */
    boolean isEmbedded();

    /** Whether an append or an edit keeps the {@link FileInfo#fileId}, as from format level 7 on. Does no I/O. */
    boolean keepsFileIds();

    /** As {@link #keepsFileIds()}. A bucket of an application cannot tell, and counts as one that does. */
    static boolean keepsFileIdsIn(Bucket bucket) {
        return of(bucket).map(InnerBucket::keepsFileIds).orElse(true);
    }

    /** Writes nothing, and so needs no quota. A remote caller needs all rights for the bucket, and a node that has the route. */
    CompletableFuture<KeyCheck.Result> checkKeyAsync(KeyCheck check);

    /** As {@link Bucket#changePage}, but the node may leave out other keys, and may wait for a change. */
    default ChangePage changePage(FeedQuery query) throws KeplerException {
        CompletableFuture<ChangePage> page =
                Waiting.withoutCallbackExecutor(this).changePageAsync(query);
        try {
            return Waiting.forResult(page);
        } finally {
            page.cancel(false); // after an interrupt, the node need not hold the page any longer
        }
    }

    /** Async twin of {@link #changePage(FeedQuery)}. Cancelling the future ends the wait of the node. */
    CompletableFuture<ChangePage> changePageAsync(FeedQuery query);

    /**
     * Lets the node move, delete or describe the current version of a file, in turn with its appends. The node checks what a file system
     * would check. It happens at most once for each id.
     *
     * @param options only their id and timeout count
     * @return the id, which is the version of the target after a move
     * @throws io.keplerfs.PreconditionFailedException if the node declines, and has changed nothing. It leaves to the file system all that
     *     is no file, would fail, meets another move, or needs a new marker
     */
    default VersionId changePath(String key, PathChange change, PutOptions options) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).changePathAsync(key, change, options));
    }

    /** Reads all versions of a key, and its fencing token, in one linearizable step. Only an embedded bucket can. */
    default KeyState stateOf(String key) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).stateOfAsync(key));
    }

    /** Async twin of {@link #stateOf}. */
    default CompletableFuture<KeyState> stateOfAsync(String key) {
        return CompletableFuture.failedFuture(
                new InvalidRequestException("only a node reads the whole state of a key"));
    }

    /** Reads the record of this bucket, never from a cache, and without waiting for its creation. Only an embedded bucket can. */
    default BucketRevision revision() throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).revisionAsync());
    }

    /** Async twin of {@link #revision}. */
    default CompletableFuture<BucketRevision> revisionAsync() {
        return CompletableFuture.failedFuture(
                new InvalidRequestException("only a node reads the revision of a bucket"));
    }

    /**
     * Repeats a delete of another cluster. Unlike a delete, it leaves the trash alone. Only an embedded bucket can.
     *
     * @param options only their id, their token, their timeout and {@code withRestored} count
     */
    default void restoreMarker(String key, PutOptions options) throws KeplerException {
        Waiting.forResult(Waiting.withoutCallbackExecutor(this).restoreMarkerAsync(key, options));
    }

    /** Async twin of {@link #restoreMarker}. Completes with the id of the marker. */
    default CompletableFuture<VersionId> restoreMarkerAsync(String key, PutOptions options) {
        return CompletableFuture.failedFuture(new InvalidRequestException("only a node restores a delete marker"));
    }

    /** Async twin of {@link #changePath}. */
    CompletableFuture<VersionId> changePathAsync(String key, PathChange change, PutOptions options);
}
