package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.content.OverwriteRule;
import io.keplerfs.nio.content.OverwriteRule.Row;
import io.keplerfs.nio.content.OverwriteRule.Verdict;
import io.keplerfs.nio.content.VersionReader;
import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.text.ClientDigests;
import io.keplerfs.text.MoveNote;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One store of an open file: its condition, and what the new version keeps of the old one.
 *
 * <p>An append or a patch drops the MD5 that rclone or s3cmd has stored in the metadata. It is forbidden if the file has the key
 * of an S3 client, or if it is public by its ACL and the access key lacks the permission {@code buckets}. The commit keeps the
 * attributes that the file has by then.
 *
 * @param seen the version that was opened, or stored last
 * @param truncated whether the draft began empty, whatever the file had
 * @param description content type, metadata and notes that the caller has asked for
 * @param newAttributes those that were set since the last store
 * @param locks nothing is stored once one of them is lost
 */
record NextVersion(
        OpenRequest request,
        BucketPath path,
        Optional<FileInfo> seen,
        boolean truncated,
        PutOptions description,
        Map<String, String> newAttributes,
        List<FileLocks.Region> locks) {
    /** Whether the file is still as it was seen. */
    boolean follows(Optional<FileInfo> current) {
        return current.map(FileInfo::version).equals(seen.map(FileInfo::version));
    }

    /**
     * Looks the name up, applies the rule, and stores on the condition of the version that it has judged.
     *
     * @param looksUp false if the first attempt assumes the version that was seen
     */
    FileInfo store(Draft draft, OverwriteRule rule, boolean looksUp) throws IOException {
        Optional<FileInfo> first = looksUp ? Optional.empty() : tryStore(draft, rule, seen);
        return first.isPresent()
                ? first.get()
                : repeats()
                        .untilWon(
                                path,
                                description.timeout(),
                                () -> tryStore(draft, rule, lookUp(rule.alwaysWins(draft))));
    }

    private Optional<FileInfo> lookUp(boolean isForAttributes) throws IOException {
        boolean isPlain = request.isPlain(seen);
        try {
            return isPlain && isForAttributes ? path.bucket().find(path.key()) : FileTree.findFileToChange(path);
        } catch (UnavailableException failure) {
            if (!isPlain) {
                throw failure;
            }
            // The store of a large file waits for the cluster, and must not fail here.
            return seen;
        }
    }

    /** Empty if the name no longer has that version, and the rule must judge the next one. */
    Optional<FileInfo> tryStore(Draft draft, OverwriteRule rule, Optional<FileInfo> current) throws IOException {
        boolean hasCondition = !rule.alwaysWins(draft);
        try {
            Verdict verdict = follows(current) ? Verdict.STORE : rule.judge(draft, current);
            return Optional.of(
                    switch (verdict) {
                        case STORE -> {
                            PutOptions options = optionsAfter(current, truncated);
                            yield put(draft, hasCondition ? ifStill(current, options) : options);
                        }
                        case MERGE -> patch(current.orElseThrow(), draft::writeOver);
                        case KEEP -> withAttributes(current.orElseThrow());
                        case REFUSE ->
                            throw conflict(new PreconditionFailedException(
                                    path + " no longer has the version that was opened"));
                    });
        } catch (PreconditionFailedException overtaken) {
            if (rule.row() == Row.EDIT || !hasCondition) {
                throw conflict(overtaken);
            }
            return Optional.empty();
        } catch (IOException failure) {
            if (rule.row() != Row.EDIT && isReplacedWhileRead(current, failure)) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    /** Cuts a stored version at once. Empty if the name no longer has it. */
    Optional<FileInfo> tryCut(FileInfo current, long newSize) throws IOException {
        try {
            return Optional.of(new NextVersion(request, path, seen, false, description, Map.of(), locks)
                    .patch(current, content -> content.truncate(newSize)));
        } catch (IOException failure) {
            if (failure instanceof PreconditionFailedException || isReplacedWhileRead(Optional.of(current), failure)) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    private boolean isReplacedWhileRead(Optional<FileInfo> read, IOException failure) throws IOException {
        return read.isPresent()
                && VersionReader.isGone(failure)
                && !path.bucket().find(path.key()).map(FileInfo::version).equals(read.map(FileInfo::version));
    }

    private interface Change {
        void applyTo(Draft content) throws IOException;
    }

    private FileInfo patch(FileInfo file, Change change) throws IOException {
        try (Draft content = Draft.of(path.bucket(), repeats(), file)) {
            change.applyTo(content);
            return put(content, MoveClaim.ifUnchanged(optionsAfter(Optional.of(file), false), file));
        }
    }

    private FileInfo withAttributes(FileInfo file) throws IOException {
        return completed(file.notes()).equals(file.notes()) ? file : patch(file, unchanged -> {});
    }

    private static PutOptions ifStill(Optional<FileInfo> current, PutOptions options) {
        return current.map(old -> MoveClaim.ifUnchanged(options, old)).orElseGet(options::withIfAbsent);
    }

    private FileInfo put(Draft draft, PutOptions options) throws IOException {
        return write(() -> draft.store(path.key(), options));
    }

    IOException conflict(KeplerException refused) {
        IOException conflict = seen.isEmpty() && request.options().contains(StandardOpenOption.CREATE_NEW)
                ? new FileAlreadyExistsException(path.toString())
                : new FileSystemException(
                        path.toString(),
                        null,
                        "somebody else has written, moved or deleted it, so these changes were not stored."
                                + " Open it again and repeat them. A lock keeps other writers out");
        conflict.initCause(refused);
        return conflict;
    }

    /** Stores the draft after whichever version the file has. It looks the file up only if the node finds it in a move. */
    FileInfo append(Draft draft) throws IOException {
        PutOptions toFound = description.withNotes(withOwnTime(Notes.NONE));
        PutOptions toNew = description.withNotes(completed(lastKnown()));
        if (request.creates() && toNew.notes().equals(toFound.notes())) {
            return append(draft, toNew);
        }
        try {
            return append(draft, toFound.withIfPresent());
        } catch (NoSuchFileException gone) {
            if (!request.creates()) {
                throw gone;
            }
            // Somebody may create the file first, with attributes of its own.
            return append(draft, toNew.withKeptAttributes());
        }
    }

    private FileInfo append(Draft draft, PutOptions options) throws IOException {
        PutOptions outsideMoves = options.withIfUnclaimed();
        synchronized (path.getFileSystem().appendTurn(path)) {
            if (!locks.isEmpty()) {
                return repeats().untilWon(path, () -> tryAppendUnderLock(draft, options));
            }
            Optional<FileInfo> first = tryAppend(draft, outsideMoves);
            return first.isPresent()
                    ? first.get()
                    : repeats()
                            .untilWon(
                                    path,
                                    () -> tryAppend(
                                            draft,
                                            FileTree.findFileToChange(path)
                                                    .filter(file -> MoveNote.in(
                                                                    file.notes().pairs())
                                                            .isPresent())
                                                    .map(settled -> MoveClaim.ifUnchanged(options, settled))
                                                    .orElse(outsideMoves)));
        }
    }

    /** The lock is checked after the lookup, so a request that arrives late cannot follow an append of the next holder. */
    private Optional<FileInfo> tryAppendUnderLock(Draft draft, PutOptions options) throws IOException {
        Optional<FileInfo> current = FileTree.findFileToChange(path);
        if (current.isEmpty() && options.onlyIfPresent()) {
            throw gone();
        }
        return tryAppend(draft, ifStill(current, options));
    }

    private IOException gone() {
        return new NoSuchFileException(
                path.toString(),
                null,
                "it was moved or deleted, so nothing was appended. With CREATE, it is made anew");
    }

    private Optional<FileInfo> tryAppend(Draft draft, PutOptions options) throws IOException {
        try {
            return Optional.of(write(() -> draft.appendTo(path.key(), options)));
        } catch (PreconditionFailedException inMove) {
            return Optional.empty();
        } catch (NotFoundException missing) {
            if (!options.onlyIfPresent()) {
                throw missing;
            }
            IOException gone = gone();
            gone.initCause(missing);
            throw gone;
        }
    }

    private <T> T write(Retry.Call<T> call) throws IOException {
        if (!locks.stream().allMatch(FileLocks.Region::isValid)) {
            throw new FileSystemException(
                    path.toString(),
                    null,
                    "its lock is lost, so these changes were not stored. Open it again, lock it, and repeat them");
        }
        return path.getFileSystem().change(call);
    }

    /** Describes the version that follows this one. */
    private PutOptions optionsAfter(Optional<FileInfo> current, boolean isWhole) {
        PutOptions options = description;
        if (isWhole) {
            options = addsAttributesTo(current) ? options.withAddedAttributes() : options.withKeptAttributes();
        }
        Notes notes = current.map(
                        old -> isWhole ? FileNotes.afterReplacement(old.notes()) : FileNotes.afterChange(old.notes()))
                .orElseGet(this::lastKnown);
        if (current.isPresent() && !isWhole) {
            FileInfo old = current.get();
            options = options.withInheritance()
                    .withMetadata(ClientDigests.removedFrom(old.metadata()))
                    .withMetadata(description.metadata());
            if (options.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)
                    && !old.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)) {
                options = options.withContentType(old.contentType());
            }
        }
        return options.withContentTypeOf(path.key()).withNotes(completed(notes));
    }

    /** Whether the channel has attributes that no file has taken yet. The commit must not drop them, because they may make the content private. */
    private boolean addsAttributesTo(Optional<FileInfo> current) {
        Map<String, String> found =
                current.map(FileInfo::notes).orElse(Notes.NONE).pairs();
        return AttributeNotes.OF_FILE.stream()
                .anyMatch(name -> newAttributes.containsKey(name) && !found.containsKey(name));
    }

    /** The attributes for a name that has lost its file. The next file is another one, so it has its own creation time. */
    private Notes lastKnown() {
        return seen.map(old -> FileNotes.afterReplacement(old.notes()).without(FileNotes.CREATED_AT))
                .orElse(Notes.NONE);
    }

    /** Adds the attributes of the channel that a file lacks. */
    private Notes completed(Notes found) {
        return withOwnTime(FileNotes.with(FileNotes.with(found, newAttributes), found.pairs()));
    }

    /** A modification time that was set after the last write belongs to the draft. */
    private Notes withOwnTime(Notes notes) {
        String time = newAttributes.get(FileNotes.MODIFIED_AT);
        return time == null ? notes : notes.with(FileNotes.MODIFIED_AT, time);
    }

    private Repeats repeats() {
        return path.getFileSystem().repeats();
    }
}
