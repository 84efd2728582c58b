package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.commit.FileEdits;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.inner.TrashEntry;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.restore.StateDate;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a reused key from getting its former file out of the trash of uploads. A sweep brings an entry back if its key has no file, and
 * cannot know that a later file has come and gone. So each removal of a file either deletes the entry, or marks it as {@linkplain TrashEntry
 * superseded}. Thread-safe.
 */
public record TrashEntries(Views views, BucketCatalog buckets, CurrentVersionReader versions, FileEdits edits) {
    private interface LaterFile {
        /** Completes with the version that supersedes this entry of a trash, if there is one. */
        CompletableFuture<Optional<VersionId>> find(RegisterKey register, StoredVersion entry);
    }

    /** @param asksOwners see {@link BucketCatalog#findRare} */
    CompletableFuture<Optional<BucketRecord>> findTrash(String bucket, boolean asksOwners, Duration timeout) {
        return buckets.findRare(new UploadPath(bucket, "").trash(), asksOwners, timeout)
                .thenApply(found -> found.filter(
                        trash -> bucket.equals(trash.settings().notes().get(UploadPath.TRASH_MARK))));
    }

    /** As {@link #beforeRemoval(RegisterKey, Deadline)}. If the call waits for the backup, that gets the mark before the removal. */
    public CompletableFuture<Boolean> beforeRemoval(RegisterKey file, CallContext call) {
        String trash = new UploadPath(BucketNames.bucketOf(file.bucket()), "").trash();
        return beforeRemoval(file, call.deadline)
                .thenCompose(isMarked ->
                        isMarked ? call.saveFirst(trash, file.key()).thenApply(saved -> true) : completedFuture(false));
    }

    /**
     * Marks the entry of a key, unless the current file is its original, as at the end of a sweep's move. The mark is true whether or not
     * the removal follows, so it comes first, and no crash can separate the two. Completes with whether there is a marked entry.
     */
    CompletableFuture<Boolean> beforeRemoval(RegisterKey file, Deadline deadline) {
        UploadPath swept = new UploadPath(BucketNames.bucketOf(file.bucket()), "");
        if (!swept.covers(file.key()) || UploadPath.isTrash(swept.bucket())) {
            return completedFuture(false);
        }
        LaterFile later = (register, entry) -> versions.newest(file, deadline.left())
                .thenApply(value -> StoredVersion.current(value)
                        .filter(current -> TrashEntry.isReservation(entry.info(register))
                                || TrashEntry.isSupersededBy(
                                        entry.id(),
                                        current.id(),
                                        StateDate.isWrittenAfter(
                                                current.info(file),
                                                millisOf(current),
                                                entry.info(register),
                                                millisOf(entry))))
                        .map(StoredVersion::id));
        return findTrash(swept.bucket(), views.isOutside(), deadline.left())
                .thenCompose(found -> found.map(
                                trash -> markIf(trash.registerOf(swept.trash(), file.key()), later, deadline))
                        .orElseGet(() -> completedFuture(false)))
                .exceptionallyCompose(thrown -> Waiting.unwrap(thrown) instanceof NotFoundException
                        ? completedFuture(false)
                        : failedFuture(new UnavailableException(
                                ManifestCommitter.name(file)
                                        + " was not removed, because a former file with its key could come back from "
                                        + swept.trash() + ": "
                                        + Waiting.unwrap(thrown).getMessage(),
                                Waiting.unwrap(thrown))));
    }

    /** Marks whichever entry this register of a trash has. */
    CompletableFuture<Boolean> mark(RegisterKey register, VersionId delete, Deadline deadline) {
        return markIf(register, (any, entry) -> completedFuture(Optional.of(delete)), deadline);
    }

    private CompletableFuture<Boolean> markIf(RegisterKey register, LaterFile later, Deadline deadline) {
        return versions.newest(register, deadline.left()).thenCompose(read -> {
            StoredVersion entry = StoredVersion.current(read).orElse(null);
            if (entry == null) {
                return completedFuture(false);
            }
            Notes notes = entry.manifest().notes();
            return later.find(register, entry)
                    .thenApply(file -> file.map(id -> TrashEntry.superseded(entry.id(), notes, id))
                            .orElse(notes))
                    .thenCompose(due -> due.equals(notes)
                            ? completedFuture(TrashEntry.isSuperseded(entry.id(), notes))
                            : writeMark(register, read, due, deadline))
                    .exceptionallyCompose(thrown ->
                            Waiting.unwrap(thrown) instanceof PreconditionFailedException && !deadline.isOver()
                                    ? markIf(register, later, deadline)
                                    : failedFuture(thrown));
        });
    }

    private CompletableFuture<Boolean> writeMark(
            RegisterKey register, RegisterValue read, Notes marked, Deadline deadline) {
        return edits.history()
                .committer
                .newId()
                .thenCompose(write -> edits.changeNotesAfter(
                        register, read, write, marked, Terms.quorum(Patience.ENDLESS, deadline.left())))
                .thenApply(written -> true);
    }

    private static Optional<Long> millisOf(StoredVersion version) {
        return Optional.of(version.manifest().written())
                .filter(time -> !time.isTakenOver())
                .map(WriteTime::clusterMillis);
    }

    /** Whether this is the copy by which a sweep brings an entry back, although its key has had a later file since the sweep has looked. */
    static boolean isOutdatedReturn(StoredRange source, VersionId copy) {
        return TrashEntry.isSuperseded(source.version(), source.manifest().notes())
                && StateDate.isCopyOf(copy, source.version());
    }
}
