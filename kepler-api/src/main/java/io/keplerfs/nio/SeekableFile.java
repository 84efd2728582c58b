package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.CREATE_NEW;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.content.OverwriteRule;
import io.keplerfs.nio.content.OverwriteRule.Row;
import io.keplerfs.nio.content.VersionReader;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Interrupts.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.util.List;
import java.util.Optional;

/**
 * An open file that is read or written at a position. Its draft has the whole content of the next version. Thread-safe.
 *
 * <p>A writer that is opened after an interrupt throws too, unless its file is new or empty, or it has the whole content. An
 * interrupted channel frees its locks without storing, so a caller should force the process id that it writes to a lock file.
 */
final class SeekableFile extends OpenFile {
    private long position;

    /** The time of the open, or of the last truncation. */
    private long beganNanos = nanoTime();

    /** The last answer of {@link #size}, or 0. */
    private long toldBytes;

    private volatile boolean ignoresInterrupt;

    private SeekableFile(
            OpenRequest request, Optional<FileInfo> found, PutOptions description, OpenFileState state, Draft draft) {
        super(request, found, description, state, draft);
    }

    /**
     * Opens a file for reading only.
     *
     * @param version empty for a directory, which programs open to force it
     */
    SeekableFile(OpenRequest request, Optional<VersionReader> version) {
        this(
                request,
                version.map(VersionReader::info),
                PutOptions.defaults(),
                OpenFileState.CLEAN,
                version.map(reader -> draftOf(request.path(), reader))
                        .orElseGet(() -> emptyDraft(request.path(), Draft.Parts.HELD, PutOptions.defaults())));
    }

    /** Opens a file for writing, as {@link OpenFile#toWrite} describes. */
    static SeekableFile open(OpenRequest request, Optional<FileInfo> found, boolean isCreated, PutOptions description)
            throws IOException {
        BucketPath path = request.path();
        OpenFileState state = firstState(request, found, isCreated);
        if (request.truncates() || found.map(FileInfo::sizeBytes).orElse(0L) == 0) {
            return new SeekableFile(
                    request,
                    found,
                    description,
                    state,
                    emptyDraft(path, request.parts(found), forEarlyParts(request, found, description)));
        } else if (request.reads()) {
            try {
                VersionReader current = request.readerOf(path.bucket().snapshot(path.key(), GetOptions.defaults()));
                return new SeekableFile(
                        request, Optional.of(current.info()), description, state, draftOf(path, current));
            } catch (UnavailableException leftToFirstRead) {
                // The open has found the file, and a channel that only writes it needs no more.
            }
        }
        Draft draft = Draft.of(path.bucket(), path.getFileSystem().repeats(), found.orElseThrow());
        return new SeekableFile(request, found, description, state, draft);
    }

    private static Draft draftOf(BucketPath path, VersionReader version) {
        return Draft.of(path.bucket(), path.getFileSystem().repeats(), version);
    }

    /** An upload that begins before the store must know the empty version that it changes, or it would lack its encryption. */
    private static PutOptions forEarlyParts(OpenRequest request, Optional<FileInfo> found, PutOptions description) {
        return found.filter(old -> !request.truncates())
                .map(old ->
                        description.withInheritance().withIfMatch(old.etag()).withNotes(old.notes()))
                .orElse(description);
    }

    private static OpenFileState firstState(OpenRequest request, Optional<FileInfo> found, boolean isCreated) {
        boolean replaces = request.truncates() && !request.options().contains(CREATE_NEW);
        if (isCreated) {
            return replaces ? OpenFileState.CREATED : OpenFileState.CLEAN;
        } else if (request.truncates()) {
            return replaces ? OpenFileState.REPLACING : OpenFileState.REWRITTEN;
        }
        return found.isEmpty() ? OpenFileState.EDITED : OpenFileState.CLEAN;
    }

    /** A reader opens the version at once, so that it can go on when the file is replaced. */
    @Override
    Draft draftOf(FileInfo version) throws IOException {
        if (request().reads()) {
            try {
                FileSnapshot file =
                        bucket().versions().snapshot(version.key(), version.version(), GetOptions.defaults());
                return Draft.of(bucket(), repeats(), request().readerOf(file));
            } catch (UnavailableException leftToFirstRead) {
                // The version may have been stored a moment ago, and that call must not fail.
            }
        }
        return Draft.of(bucket(), repeats(), version);
    }

    @Override
    synchronized long size() throws IOException {
        requireOpen();
        // A truncation counts the bytes that others have added, so truncate(size()) must count them too.
        boolean looksUp = !request().reads() && state().isLinked() && (!state().hasChanges() || sharesNewFile());
        toldBytes = sizeWith(
                looksUp
                        ? storedSize()
                                .answer(state().hasChanges() && draft().sizeBytes() > 0, () -> sizeOf(tryFindCurrent()))
                        : 0);
        return toldBytes;
    }

    @Override
    long sizeWith(long storedBytes) {
        return Math.max(draft().sizeBytes(), storedBytes);
    }

    /** Whether a truncation removes bytes of the current version. Throws if the name has another file than the channel, or none. */
    private boolean cutsCurrent(long newSize) throws IOException {
        Optional<FileInfo> current = findCurrent();
        if (state().isLinked()
                && seen().isPresent()
                && current.filter(this::hasSeenFileOf).isEmpty()) {
            // The file may have grown, and may live on under another name.
            throw refusedTruncation();
        }
        long storedBytes = sizeOf(current);
        return newSize < storedBytes && mayCut(newSize, storedBytes);
    }

    /** Whether the next store writes into a file that somebody else may have created since the open. */
    private boolean sharesNewFile() {
        return seen().isEmpty()
                && request().isPlain(seen())
                && !request().truncates()
                && !request().options().contains(CREATE_NEW);
    }

    @Override
    synchronized long position() throws IOException {
        requireOpen();
        return position;
    }

    @Override
    synchronized void position(long newPosition) throws IOException {
        requireOpen();
        position = notNegative("position", newPosition);
    }

    @Override
    synchronized int read(ByteBuffer target) throws IOException {
        int count = read(target, position);
        position += Math.max(0, count);
        return count;
    }

    @Override
    synchronized long write(List<ByteBuffer> sources) throws IOException {
        long count = write(sources, position);
        position += count;
        return count;
    }

    @Override
    long write(List<ByteBuffer> sources, long offset) throws IOException {
        return writeDraft(sources, offset);
    }

    @Override
    void cut(long newSize) throws IOException {
        requireOpen();
        beganNanos = nanoTime();
        if (sharesNewFile() && cutsCurrent(newSize)) {
            // A later store could not tell these bytes from those that are written after this call.
            discardOnFailure(() -> storedSize().stored(repeats().untilWon(path(), () -> tryCutCurrent(newSize))));
        }
        // A reader has told the size of its own version, and truncate(size()) means to cut nothing.
        boolean keepsWhatItReads =
                request().reads() && newSize > 0 && newSize == toldBytes && newSize == draft().sizeBytes();
        if (newSize < draft().sizeBytes()) {
            change(() -> draft().truncate(newSize));
        } else if (!state().hasChanges() && !keepsWhatItReads && cutsCurrent(newSize)) {
            // Another writer has made the file longer. The next store treats that like any other race.
            editIfCreated();
            change(() -> {});
        } else if (hasOwnTime() && state() == OpenFileState.REPLACING && othersHaveWrittenBeyond(newSize)) {
            // The store removes those bytes anyway, but the time that was set no longer follows the last change.
            change(() -> {});
        }
        position = Math.min(position, newSize);
    }

    private boolean othersHaveWrittenBeyond(long offset) {
        Optional<FileInfo> current = tryFindCurrent();
        return sizeOf(current) > offset && !nextVersion(state()).follows(current);
    }

    /** Returns the size that is left. Empty if another writer has come in between. */
    private Optional<Long> tryCutCurrent(long newSize) throws IOException {
        Optional<FileInfo> current = findCurrent();
        return sizeOf(current) <= newSize
                ? Optional.of(sizeOf(current))
                : nextVersion(state()).tryCut(current.orElseThrow(), newSize).map(FileInfo::sizeBytes);
    }

    @Override
    FileInfo storeDraft(OpenFileState changes) throws IOException {
        Row row = changes == OpenFileState.REPLACING ? Row.REPLACE : sharesNewFile() ? Row.CREATE : Row.EDIT;
        // Files.write of an array is never a fragment, and the lookup of its open is still fresh.
        boolean isAtHand = request().isPlain(seen()) && NewFile.isCalledWithWholeContent();
        boolean isStalled = !isAtHand && nanoTime() - beganNanos >= OverwriteRule.STALLED_AFTER.toNanos();
        OverwriteRule rule = new OverwriteRule(row, isStalled, false, InnerBucket.keepsFileIdsIn(bucket()));
        // The condition of a store to a new name finds another file by itself.
        boolean looksUp = switch (row) {
            case REPLACE ->
                !isAtHand && (seen().isPresent() || (rule.alwaysWins(draft()) && !NewFile.isCalledByWrite()));
            case CREATE -> !draft().isSmall();
            case EDIT -> !isAtHand && seen().isPresent();
        };
        return nextVersion(changes).store(draft(), rule, looksUp);
    }

    private long nanoTime() {
        return repeats().environment().nanoTime();
    }

    @Override
    boolean isCurrent() throws IOException {
        return nextVersion(state()).follows(FileTree.findFileToChange(path()));
    }

    /** Tells that the thread was interrupted before it got this file. It may be cleaning up, and puts no old content at risk. */
    void ignoreInterrupt() {
        ignoresInterrupt = true;
    }

    /** An interrupt between the open and the close discards the draft, because its writer may have stopped halfway. */
    @Override
    void translated(OpenFileState changes, Step step) throws IOException {
        boolean isInterrupted = Interrupts.mustStop();
        if (isInterrupted && !ignoresInterrupt) {
            throw new ClosedByInterruptException();
        }
        try {
            if (isInterrupted || !isOpen()) {
                Interrupts.runDeferred(step);
            } else {
                step.run();
            }
        } catch (KeplerException failure) {
            boolean lacksItsVersion = VersionReader.isGone(failure) && seen().isPresent() && !changes.isTruncated();
            throw lacksItsVersion ? nextVersion(changes).conflict(failure) : FileTree.translate(failure, path(), false);
        }
    }
}
