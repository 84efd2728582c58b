package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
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
        return sizeWith(
                state().isLinked()
                        ? storedSize().answer(draft().sizeBytes(), () -> storedBytes(tryFindCurrent()))
                        : storedBytes(Optional.empty()));
    }

    @Override
    long sizeWith(long storedBytes) {
        return storedBytes + draft().sizeBytes();
    }

    /** The number of bytes that precede the draft. */
    private long storedBytes(Optional<FileInfo> current) {
        return unlinkedBytes
                .or(() -> current.or(this::seen).map(FileInfo::sizeBytes))
                .orElse(0L);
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

    /** The draft cannot express a shorter file, so that is stored at once. A refusal loses no appended byte, so the channel stays open. */
    @Override
    void cut(long newSize) throws IOException {
        requireOpen();
        translated(state(), () -> {
            long storedBytes = storedBytes(findCurrent());
            if (state().isLinked() && !mayCut(newSize, storedBytes)) {
                return;
            }
            long keptOfDraft = newSize - storedBytes;
            if (keptOfDraft < 0) {
                cutStored(newSize);
            } else if (keptOfDraft < draft().sizeBytes()) {
                change(keptOfDraft, () -> draft().truncate(keptOfDraft));
                force();
            }
        });
    }

    private void cutStored(long newSize) throws IOException {
        if (!state().isLinked()) {
            // Nobody can read the bytes any more, so only their number matters.
            unlinkedBytes = Optional.of(newSize);
            if (draft().sizeBytes() > 0) {
                draft().truncate(0);
            }
            return;
        }
        // A store adopts whichever file has the name, because nothing tells a log that has grown from the next one.
        boolean stores = state().hasChanges();
        if (isReplaced() || (!stores && newSize >= storedBytes(seen()))) {
            throw refusedTruncation();
        }
        if (stores) {
            force();
        }
        if (newSize < storedBytes(seen())) {
            try (Draft shorter = Draft.of(bucket(), repeats(), seen().orElseThrow())) {
                shorter.truncate(newSize);
                goOnFrom(nextVersion(state()).storeIfSeen(FileTree.findFileToChange(path()), shorter));
            }
        }
    }

    @Override
    FileInfo storeDraft(OpenFileState changes) throws IOException {
        FileInfo longer = nextVersion(changes).append(draft());
        storedSize().found(longer.sizeBytes() - draft().sizeBytes());
        return longer;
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
