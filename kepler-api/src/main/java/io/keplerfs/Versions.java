package io.keplerfs;

import io.keplerfs.values.VersionId;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Reads and removes single versions of the files of a bucket, which keeps them if its {@link BucketSettings} say so. Each call
 * about one key is linearizable together with all puts and deletes of that key. A handle. Threads and failures are as in
 * {@link Bucket}.
 *
 * <p>A key has at most one version that is not {@linkplain FileInfo#versioned() versioned}. Besides its own id,
 * {@link VersionId#NONE} names it.
 */
public interface Versions {
    /** Lists all versions of the files with this prefix. Pages are read as in {@link Bucket#list(ListOptions)}. */
    default Iterable<FileVersion> list(String prefix) {
        return new Listing<>(prefix, () -> {
            AtomicReference<Optional<VersionId>> afterVersion = new AtomicReference<>(Optional.empty());
            return new PageIterator<>(ListOptions.prefix(prefix), next -> {
                VersionPage page = listPage(next, Objects.requireNonNull(afterVersion.get()));
                afterVersion.set(page.nextVersion());
                return new PageIterator.Page<>(page.versions(), page.next());
            });
        });
    }

    /**
     * Lists one page, markers included. The consistency of the options does not count.
     *
     * @param afterVersion the {@link VersionPage#nextVersion()} of the page before. The page then begins with the older versions of the
     *     key {@link ListOptions#after()}, whatever was removed meanwhile. It can also be the id of a version of that key. If that version
     *     is gone, the page begins at the first lower id
     */
    default VersionPage listPage(ListOptions options, Optional<VersionId> afterVersion) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).listPageAsync(options, afterVersion));
    }

    /** Async twin of {@link #listPage}. */
    CompletableFuture<VersionPage> listPageAsync(ListOptions options, Optional<VersionId> afterVersion);

    /**
     * Describes a version or a marker. Empty if there is none.
     *
     * @param version empty for the newest
     */
    default Optional<FileVersion> find(String key, Optional<VersionId> version) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).findAsync(key, version));
    }

    /** Async twin of {@link #find}. */
    CompletableFuture<Optional<FileVersion>> findAsync(String key, Optional<VersionId> version);

    /**
     * Finds a version, for reading it.
     *
     * @throws NotFoundException if there is no such version, or if it is a marker
     */
    default FileSnapshot snapshot(String key, VersionId version, GetOptions options) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).snapshotAsync(key, version, options));
    }

    /** Async twin of {@link #snapshot}. */
    CompletableFuture<FileSnapshot> snapshotAsync(String key, VersionId version, GetOptions options);

    /**
     * Removes a version or a marker for good. If it was the newest, the one before it takes its place.
     *
     * @param options their condition is about the newest version of the key, even if that is a marker
     * @return what was removed. Empty if there was no such version, or if an earlier attempt has removed it
     * @throws ForbiddenException if the version is {@linkplain Hold held}
     * @throws PreconditionFailedException if the condition fails, or if the id is that of a list of older versions which was reported as
     *     missing, and which the call has restored instead
     */
    default Optional<FileVersion> delete(String key, VersionId version, DeleteOptions options) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).deleteAsync(key, version, options));
    }

    /** Async twin of {@link #delete}. */
    CompletableFuture<Optional<FileVersion>> deleteAsync(String key, VersionId version, DeleteOptions options);

    /**
     * Replaces the notes of a version, if they are still those that the caller has seen. {@link Bucket#annotate} repeats this until it
     * succeeds. The version keeps its id and its time.
     *
     * @param seen the version, with its present notes
     * @param overrideHold whether a retention of the mode {@link Hold.Mode#GOVERNANCE} may be shortened, or get another mode
     * @throws PreconditionFailedException if the version has other notes by now, or is gone
     * @throws ForbiddenException if the new notes would shorten a retention, or change its mode
     */
    default FileInfo replaceNotes(FileInfo seen, Notes notes, boolean overrideHold) throws KeplerException {
        return Waiting.forResult(Waiting.withoutCallbackExecutor(this).replaceNotesAsync(seen, notes, overrideHold));
    }

    /** Async twin of {@link #replaceNotes}. */
    CompletableFuture<FileInfo> replaceNotesAsync(FileInfo seen, Notes notes, boolean overrideHold);
}
