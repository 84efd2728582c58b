package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Interrupts.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A file that was opened with {@code APPEND}. Its draft has only the bytes that it has yet to add, and a store adds them to whichever
 * version the file has by then. Thread-safe.
 */
final class AppendingFile extends OpenFile {
    /** The size to which the file was truncated after its deletion. It takes the place of the size of the stored version. */
    private Optional<Long> unlinkedBytes = Optional.empty();

    /** The size that the caller has last been told since the last store, or -1. */
    private long toldBytes = -1;

    /** Whether that size was told without a lookup. */
    private boolean isEstimate;

    /** The last estimate that a store has proved wrong. A truncation that relies on it would cut the bytes of others. */
    private long wrongBytes;

    AppendingFile(OpenRequest request, Optional<FileInfo> found, PutOptions description) {
        super(
                request,
                found,
                description,
                found.isEmpty() ? OpenFileState.EDITED : OpenFileState.CLEAN,
                emptyDraft(request.path(), Draft.Parts.HELD, description));
    }

    @Override
    Draft draftOf(FileInfo version) {
        return emptyDraft(path(), Draft.Parts.HELD, PutOptions.defaults());
    }

    @Override
    synchronized long size() throws IOException {
        requireOpen();
        // A log that asks for its size after each line must not pay a lookup for each.
        Optional<FileInfo> current = state() == OpenFileState.CLEAN ? tryFindCurrent() : Optional.empty();
        if (current.isPresent()) {
            goOnFrom(current.get());
        }
        isEstimate = current.isEmpty();
        toldBytes = knownSize();
        return toldBytes;
    }

    private long knownSize() throws IOException {
        requireOpen();
        return unlinkedBytes.or(() -> seen().map(FileInfo::sizeBytes)).orElse(0L) + draft().sizeBytes();
    }

    @Override
    long position() throws IOException {
        return size();
    }

    /** The position is always the end. */
    @Override
    void position(long newPosition) throws IOException {
        requireOpen();
        notNegative("position", newPosition);
    }

    /** Always fails, because {@code APPEND} excludes {@code READ}. */
    @Override
    int read(ByteBuffer target) throws IOException {
        return read(target, 0);
    }

    @Override
    synchronized long write(List<ByteBuffer> sources) throws IOException {
        return writeDraft(sources, draft().sizeBytes());
    }

    /** Ignores the offset, as Linux does. */
    @Override
    long write(List<ByteBuffer> sources, long offset) throws IOException {
        return write(sources);
    }

    /** The draft cannot express a shorter file, so that is stored at once. */
    @Override
    void cut(long newSize) throws IOException {
        long storedBytes = knownSize() - draft().sizeBytes();
        if (newSize > 0 && newSize >= storedBytes && newSize <= toldBytes) {
            // The caller counts from a size that it was told, so it means only its own bytes.
            if (newSize < knownSize()) {
                change(newSize - storedBytes, () -> draft().truncate(newSize - storedBytes));
            }
            return;
        }
        if (newSize < knownSize() || newSize < currentSize() + draft().sizeBytes()) {
            discardOnFailure(() -> {
                boolean stores = state().hasChanges();
                store();
                toldBytes = -1;
                if (!state().isLinked()) {
                    // Nobody can read the bytes any more, so only their number matters.
                    unlinkedBytes = Optional.of(newSize);
                    if (draft().sizeBytes() > 0) {
                        draft().truncate(0);
                    }
                } else if (newSize == 0) {
                    goOnFrom(nextVersion(state()).empty());
                    wrongBytes = 0;
                } else if (newSize <= wrongBytes) {
                    throw nextVersion(state())
                            .conflict(new PreconditionFailedException(
                                    path() + " had another size than this channel has told"));
                } else if (newSize < knownSize()) {
                    try (Draft shorter = Draft.of(bucket(), repeats(), seen().orElseThrow())) {
                        shorter.truncate(newSize);
                        goOnFrom(nextVersion(state()).storeIfSeen(FileTree.findFileToChange(path()), shorter));
                    }
                } else if (!stores) {
                    throw nextVersion(state()).conflict(new PreconditionFailedException(path() + " has grown"));
                }
            });
        }
    }

    @Override
    FileInfo storeDraft(OpenFileState changes) throws IOException {
        long expectedBytes = seen().map(FileInfo::sizeBytes).orElse(0L) + draft().sizeBytes();
        FileInfo stored = nextVersion(changes).append(draft());
        if (isEstimate && toldBytes > 0 && stored.sizeBytes() != expectedBytes) {
            wrongBytes = toldBytes;
        }
        toldBytes = -1;
        return stored;
    }

    /** A log is often flushed and then dropped. Its file system keeps it until its bytes are stored. */
    @Override
    void onState(OpenFileState next) {
        path().getFileSystem().keepUntilStored(this, next.hasChanges());
    }

    /** Stores what it was given, and ends. If the store fails, its own {@link #close} reports that too. */
    synchronized void closeWithFileSystem() throws IOException {
        if (isOpen() && !request().deletesOnClose()) {
            force();
            close();
        }
    }

    /** An append overwrites nothing. */
    @Override
    boolean isCurrent() {
        return true;
    }

    /** Ignores interrupts, because a log that many threads write must lose no line. */
    @Override
    void translated(OpenFileState changes, Step step) throws IOException {
        try {
            Interrupts.runDeferred(step);
        } catch (KeplerException failure) {
            throw FileTree.translate(failure, path(), false);
        }
    }
}
