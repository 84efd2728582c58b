package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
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

    /** Stores the draft over whichever version the file has. */
    FileInfo replace(Optional<FileInfo> current, Draft draft) throws IOException {
        return store(draft, optionsAfter(current));
    }

    /** Stores the draft only over the version that was seen. */
    FileInfo storeIfSeen(Optional<FileInfo> current, Draft draft) throws IOException {
        if (!follows(current)) {
            throw conflict(new PreconditionFailedException(path + " no longer has the version that was opened"));
        }
        PutOptions options = optionsAfter(current);
        return store(
                draft, current.map(old -> MoveClaim.ifUnchanged(options, old)).orElseGet(options::withIfAbsent));
    }

    private FileInfo store(Draft draft, PutOptions options) throws IOException {
        try {
            return write(() -> draft.store(path.key(), options));
        } catch (PreconditionFailedException refused) {
            throw conflict(refused);
        }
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
        PutOptions noted = description.withNotes(FileNotes.with(Notes.NONE, newAttributes));
        PutOptions options = request.creates() ? noted : noted.withIfPresent();
        PutOptions outsideMoves = options.withIfUnclaimed();
        synchronized (path.getFileSystem().appendTurn(path)) {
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

    private Optional<FileInfo> tryAppend(Draft draft, PutOptions options) throws IOException {
        try {
            return Optional.of(write(() -> draft.appendTo(path.key(), options)));
        } catch (PreconditionFailedException inMove) {
            return Optional.empty();
        } catch (NotFoundException missing) {
            if (request.creates()) {
                throw missing;
            }
            IOException gone = new NoSuchFileException(
                    path.toString(),
                    null,
                    "it was moved or deleted, so nothing was appended. With CREATE, it is made anew");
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
    private PutOptions optionsAfter(Optional<FileInfo> current) {
        PutOptions options = description;
        Notes notes = current.map(
                        old -> truncated ? FileNotes.afterReplacement(old.notes()) : FileNotes.afterChange(old.notes()))
                .orElse(Notes.NONE);
        if (current.isPresent() && !truncated) {
            FileInfo old = current.get();
            options = options.withInheritance()
                    .withMetadata(ClientDigests.removedFrom(old.metadata()))
                    .withMetadata(description.metadata());
            if (options.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)
                    && !old.contentType().equals(FileInfo.DEFAULT_CONTENT_TYPE)) {
                options = options.withContentType(old.contentType());
            }
        }
        return options.withContentTypeOf(path.key()).withNotes(FileNotes.with(notes, newAttributes));
    }

    private Repeats repeats() {
        return path.getFileSystem().repeats();
    }
}
