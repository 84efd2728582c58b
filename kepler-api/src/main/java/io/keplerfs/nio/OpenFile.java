package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.OpenFileState.Event;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.content.StoredSize;
import io.keplerfs.nio.content.VersionReader;
import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.protocol.AtomicMoves;
import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.nio.protocol.Reservations.Reservation;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Interrupts.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.Channel;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The file behind one channel: its draft, its locks, and the version that it has seen. This class decides when the draft is stored, by
 * the table of {@link OpenFileState}. Its two subclasses decide where a write goes, and which {@code OverwriteRule} a store follows.
 * Thread-safe.
 *
 * <p>A write or a store that fails discards the draft, because the caller is about to close the channel with half of the content. All
 * later calls then fail, and so does {@link #close}, so that no caller takes the file for stored.
 */
abstract sealed class OpenFile implements Channel permits AppendingFile, SeekableFile {
    /** That of an upload in parts. */
    private static final long MOST_BYTES = 50_000_000_000_000L;

    private static final AtomicLong OPENED = new AtomicLong();

    /** A thread that needs the monitors of several files takes them in this order. */
    private final long number = OPENED.incrementAndGet();

    private final OpenRequest request;
    private final PutOptions description;
    private final Bucket bucket;
    private final ChannelMemory.Share counted;
    private final StoredSize storedSize;
    private final List<FileLocks.Region> locks = new ArrayList<>();

    /** The attributes that were set through this file system since the last store. */
    private final Map<String, String> newAttributes = new HashMap<>();

    private volatile OpenFileState state;
    private volatile BucketPath path;

    /** The version that was opened, or stored last. */
    private Optional<FileInfo> seen;

    /** Whether its own file system has put another file under the name since then. */
    private volatile boolean isReplacedHere;

    private Draft draft;

    /** Keeps the name of a new file until the first store. */
    private @Nullable Reservation reservation;

    /** The reason of the state {@code DISCARDED}. */
    private @Nullable Throwable discarded;

    OpenFile(OpenRequest request, Optional<FileInfo> found, PutOptions description, OpenFileState state, Draft draft) {
        this.request = request;
        this.path = request.path();
        this.bucket = path.bucket();
        this.description = description;
        this.seen = found;
        this.state = state;
        this.draft = draft;
        this.storedSize =
                new StoredSize(sizeOf(found), path.getFileSystem().repeats().environment()::nanoTime);
        this.counted = request.memory().count(this);
        if (found.isEmpty()) {
            newAttributes.putAll(description.notes().pairs());
        }
    }

    /**
     * Opens a file for writing.
     *
     * @param found empty if the file is created by the first store
     * @param isCreated whether this open has stored the version that was found
     * @param description content type, metadata and notes that the caller has asked for
     */
    static OpenFile toWrite(OpenRequest request, Optional<FileInfo> found, boolean isCreated, PutOptions description)
            throws IOException {
        return request.appends()
                ? new AppendingFile(request, found.orElseThrow(), description)
                : SeekableFile.open(request, found, isCreated, description);
    }

    static Draft emptyDraft(BucketPath path, Draft.Parts parts, PutOptions description) {
        return Draft.empty(
                path.bucket(),
                path.getFileSystem().repeats(),
                parts,
                path.key(),
                description.withContentTypeOf(path.key()));
    }

    /** Runs a step that changes what a name means. The writers store nothing meanwhile, so that the step can tell them first. */
    static void whilePaused(List<OpenFile> writers, Step step) throws IOException {
        withMonitors(
                writers.stream()
                        .sorted(Comparator.comparingLong(file -> file.number))
                        .iterator(),
                step);
    }

    private static void withMonitors(Iterator<OpenFile> files, Step step) throws IOException {
        if (files.hasNext()) {
            synchronized (files.next()) {
                withMonitors(files, step);
            }
        } else {
            step.run();
        }
    }

    abstract long size() throws IOException;

    /** The size of the channel if the stored file has so many bytes. The caller holds the monitor. */
    abstract long sizeWith(long storedBytes);

    abstract long position() throws IOException;

    abstract void position(long newPosition) throws IOException;

    /** Reads at the position, and advances it. */
    abstract int read(ByteBuffer target) throws IOException;

    /** Writes at the position, and advances it. */
    abstract long write(List<ByteBuffer> sources) throws IOException;

    abstract long write(List<ByteBuffer> sources, long offset) throws IOException;

    /** Cuts the file to a size that is not negative. The caller holds the monitor. */
    abstract void cut(long newSize) throws IOException;

    /**
     * The draft with which the channel goes on from a version.
     *
     * @throws NotFoundException if the channel reads, and the version no longer exists
     */
    abstract Draft draftOf(FileInfo version) throws IOException;

    /** Stores the draft, whose changes are of the given kind. The caller holds the monitor. */
    abstract FileInfo storeDraft(OpenFileState changes) throws IOException;

    /** Whether a store now would overwrite nothing that somebody else has written. */
    abstract boolean isCurrent() throws IOException;

    /** Runs a step that changes or stores the draft, and turns its failure into an exception of the JDK. */
    abstract void translated(OpenFileState changes, Step step) throws IOException;

    /** Tells of each change of state. The caller holds the monitor. */
    void onState(OpenFileState next) {}

    /** Tells that the file system has moved the version that was seen. The caller holds the monitor. */
    void onMove(FileInfo source, FileInfo copy) {}

    final OpenRequest request() {
        return request;
    }

    final BucketPath path() {
        return path;
    }

    final Bucket bucket() {
        return bucket;
    }

    final Repeats repeats() {
        return path.getFileSystem().repeats();
    }

    final OpenFileState state() {
        return state;
    }

    final synchronized Optional<FileInfo> seen() {
        return seen;
    }

    final synchronized Draft draft() {
        return draft;
    }

    /** The caller holds the monitor while it uses the result. */
    final StoredSize storedSize() {
        return storedSize;
    }

    static long sizeOf(Optional<FileInfo> file) {
        return file.map(FileInfo::sizeBytes).orElse(0L);
    }

    private void become(Event event) {
        state = state.after(event);
        onState(state);
    }

    final synchronized boolean mayBeEncrypted() {
        return !draft.isUnencrypted();
    }

    /** Fills one buffer after the other. */
    final synchronized long read(List<ByteBuffer> targets) throws IOException {
        requireReadable();
        long total = 0;
        for (ByteBuffer target : targets) {
            int count = read(target);
            if (count < 0) {
                return total == 0 ? -1 : total;
            }
            total += count;
        }
        return total;
    }

    /** Reads stored bytes without the monitor, so that the reads of several threads run in parallel. */
    final int read(ByteBuffer target, long offset) throws IOException {
        while (true) {
            int count;
            Optional<VersionReader> stored;
            synchronized (this) {
                requireReadable();
                if (target.isReadOnly()) {
                    throw new IllegalArgumentException("the buffer is read-only");
                } else if (seen.isEmpty() && !request.writes()) {
                    throw request.isDirectory();
                }
                count = (int) Math.max(0, Math.min(target.remaining(), draft.sizeBytes() - offset));
                stored = draft.unchangedReader(offset, count);
                if (stored.isEmpty()) {
                    return readDraft(target, offset);
                }
            }
            // The reader is closed if the channel has just ended, or has gone on to another version.
            if (stored.get().readIfOpen(target, offset, count)) {
                return count;
            }
        }
    }

    /** The draft may open its stored version only now. */
    private int readDraft(ByteBuffer target, long offset) throws IOException {
        try {
            return draft.read(target, offset);
        } catch (NotFoundException gone) {
            IOException replaced = new FileSystemException(
                    path.toString(),
                    null,
                    "somebody else has written, moved or deleted it before this channel could read it. Open it again");
            replaced.initCause(gone);
            throw replaced;
        }
    }

    /** Writes at an offset of the draft. */
    final synchronized long writeDraft(List<ByteBuffer> sources, long offset) throws IOException {
        requireWritable();
        long count = sources.stream().mapToLong(ByteBuffer::remaining).sum();
        if (count > 0) {
            change(() -> {
                if (offset > MOST_BYTES - count) {
                    throw new FileSystemException(path.toString(), null, "a file has at most " + MOST_BYTES + " bytes");
                }
                // A scratch file costs nothing until it is forced, and that store checks its holes.
                if (state.isLinked() && !request.deletesOnClose()) {
                    draft.requireStorableHoles(path, offset);
                }
                long at = offset;
                for (ByteBuffer source : sources) {
                    int length = source.remaining();
                    draft.write(source, at);
                    at += length;
                }
            });
        }
        return count;
    }

    /** Runs a step that changes the draft. */
    final synchronized void change(Step step) throws IOException {
        discardOnFailure(() -> {
            step.run();
            become(Event.WRITE);
            newAttributes.remove(FileNotes.MODIFIED_AT);
            if (request.syncs()) {
                store();
            }
        });
    }

    final void truncate(long newSize) throws IOException {
        notNegative("size", newSize);
        requireWritable();
        List<OpenFile> stored = state.isLinked() && !state.hasChanges() ? storeOtherWriters() : List.of();
        synchronized (this) {
            cut(newSize);
        }
        for (OpenFile other : stored) {
            other.catchUp();
        }
    }

    /**
     * An SFTP server sets the size of an upload through a second channel, and means the content of the first. A channel that has missed
     * a version must not do that, because the other writers may have another file.
     */
    private List<OpenFile> storeOtherWriters() throws IOException {
        List<OpenFile> stored = new ArrayList<>();
        for (OpenFile other : path.getFileSystem().writersOf(path)) {
            if (other != this && other.state.hasChanges() && isCurrent() && other.storeIfCurrent()) {
                stored.add(other);
                // An append goes to the next file if somebody has just moved this one. Any other store has replaced the
                // version that this channel has.
                Optional<FileInfo> next = other.seen().filter(file -> !other.request.appends() || hasSeenFileOf(file));
                if (next.isPresent()) {
                    adopt(next.get());
                }
            }
        }
        return stored;
    }

    /** Lets a channel read what its file system has changed right after it has stored the channel's draft. */
    final synchronized void catchUp() throws IOException {
        if (request.reads() && !state.hasChanges()) {
            Optional<FileInfo> current = findCurrent().filter(this::hasSeenFileOf);
            if (current.isPresent()) {
                adopt(current.get());
            }
        }
    }

    /** Goes on from a version that another channel has stored, unless this one has changes of its own. */
    private synchronized void adopt(FileInfo version) throws IOException {
        if (state.isLinked() && !state.hasChanges()) {
            goOnFrom(version);
        }
    }

    /** Whether a version is of the file that the channel has opened, or stored last. */
    final boolean hasSeenFileOf(FileInfo version) {
        return seen().map(FileInfo::fileId).equals(Optional.of(version.fileId()));
    }

    /**
     * Whether a truncation may remove bytes, given the size that a lookup has just found. A length that the caller has computed from an
     * outdated size must not cut the bytes of others. So {@code truncate(size())} then does nothing, and a rollback is refused.
     */
    final synchronized boolean mayCut(long newSize, long storedBytes) throws IOException {
        long knownSize = sizeWith(storedSize.bytes());
        storedSize.found(storedBytes);
        if (newSize >= sizeWith(storedBytes)) {
            return false;
        } else if (!storedSize.wasOutdated() || newSize == 0) {
            return true;
        } else if (newSize == knownSize) {
            return false;
        }
        throw refusedTruncation();
    }

    final IOException refusedTruncation() {
        IOException refused = new FileSystemException(
                path.toString(),
                null,
                "somebody else has written, moved or deleted it, so it was not truncated. The channel stays open."
                        + " Open the file again or lock it, and repeat the truncation");
        refused.initCause(new PreconditionFailedException(path + " has another version"));
        return refused;
    }

    /** The current version, which another writer may have stored. Empty if the channel has no stored file. */
    final Optional<FileInfo> findCurrent() throws IOException {
        return state.isLinked() ? Interrupts.deferred(() -> FileTree.findFileToChange(path)) : Optional.empty();
    }

    /** Empty if the file is missing or the lookup fails. The caller then goes by the version that the channel has seen. */
    final Optional<FileInfo> tryFindCurrent() {
        try {
            return Interrupts.deferred(() -> bucket.find(path.key()));
        } catch (KeplerException leftToStore) {
            return Optional.empty();
        }
    }

    /** Returns when all changes are durable. */
    final synchronized void force() throws IOException {
        requireOpen();
        discardOnFailure(this::store);
    }

    /**
     * As {@link #force}, for a call that is not of this channel. Returns false, and does nothing, if the channel is closed or somebody has
     * written the file since. It may have been abandoned with half of its content, which must not replace a complete file.
     */
    final synchronized boolean storeIfCurrent() throws IOException {
        boolean isCurrent = state.isLinked() && (!state.hasChanges() || isCurrent());
        if (isCurrent && state.hasChanges()) {
            become(Event.LOCK);
            force();
        }
        return isCurrent;
    }

    /** Lets a copy have what a channel has changed in a file. A stream, and a draft that replaces or creates its file, stay private. */
    final synchronized void storeEditsOf(BucketPath name) throws IOException {
        if (isWriterOf(name)
                && state == OpenFileState.EDITED
                && seen.isPresent()
                && !request.appends()
                && request.kind() != OpenRequest.Kind.OUTPUT_STREAM) {
            storeIfCurrent();
        }
    }

    final synchronized void store() throws IOException {
        if (state.hasChanges()) {
            Optional<FileInfo> stored = storeChanges(state, false);
            if (stored.isPresent()) {
                goOnFrom(stored.get());
            } else {
                unlink();
            }
        }
    }

    /** Empty if the channel belongs to a copy that has given way to a later writer. */
    private Optional<FileInfo> storeChanges(OpenFileState changes, boolean isFragment) throws IOException {
        Optional<FileInfo> stored = storeUnderName(changes, isFragment);
        if (stored.filter(file -> !hasSeenFileOf(file)).isPresent()) {
            path.getFileSystem().writersOf(path).forEach(writer -> writer.isReplacedHere = true);
        }
        return stored;
    }

    private Optional<FileInfo> storeUnderName(OpenFileState changes, boolean isFragment) throws IOException {
        Reservation held = reservation;
        if (isFragment) {
            newAttributes.put(FileNotes.FRAGMENT, Long.toString(draft.sizeBytes()));
        }
        if (request.kind() == OpenRequest.Kind.REPLACING_COPY && (held != null || (isFragment && seen.isEmpty()))) {
            Optional<FileInfo> copy = NewFile.storeCopy(
                    nextVersion(changes), draft, isFragment, () -> held == null || held.isStillHeld());
            endReservation();
            return copy;
        } else if (held == null) {
            return Optional.of(storeDraft(changes));
        }
        FileInfo stored = NewFile.storeReserved(path, held, () -> storeDraft(changes));
        reservation = null;
        return Optional.of(stored);
    }

    final synchronized void keep(Reservation ofName) {
        reservation = ofName;
    }

    private void endReservation() {
        if (reservation != null) {
            reservation.close();
            reservation = null;
        }
    }

    /** Drops the draft, and takes this version for the content of the file. */
    final synchronized void goOnFrom(FileInfo version) throws IOException {
        become(Event.SYNC);
        newAttributes.clear();
        seen = Optional.of(version);
        isReplacedHere = false;
        storedSize.stored(version.sizeBytes());
        replaceDraft(version);
    }

    private void replaceDraft(FileInfo version) throws IOException {
        try {
            replaceDraft(draftOf(version));
        } catch (NotFoundException replacedMeanwhile) {
            // The store or the move has happened, and must not fail.
            replaceDraft(Draft.of(bucket, repeats(), version));
        }
    }

    private void replaceDraft(Draft next) throws IOException {
        Draft old = draft;
        draft = next;
        old.close();
    }

    final synchronized NextVersion nextVersion(OpenFileState changes) {
        return new NextVersion(request, path, seen, changes.isTruncated(), description, newAttributes, locks);
    }

    /** Keeps a lock. As on NFS, the channel then shows what the last holder has stored, unless it has changes of its own. */
    synchronized void hold(FileLocks.Region region) throws IOException {
        if (!isOpen()) {
            throw new AsynchronousCloseException();
        }
        if (!state.hasChanges()) {
            List<FileLocks.Region> lost =
                    locks.stream().filter(old -> !old.isValid()).toList();
            lost.forEach(FileLocks.Region::release);
            locks.removeAll(lost);
        }
        reload();
        if (!region.isValid()) {
            throw new UnavailableException(path + ": its lock was lost while it was taken. Lock it again");
        }
        become(Event.LOCK);
        locks.add(region);
    }

    private synchronized void reload() throws IOException {
        if (state.isLinked()) {
            repeats().untilWon(path, () -> {
                try {
                    loadCurrent();
                    return Optional.of(true);
                } catch (NotFoundException replacedMeanwhile) {
                    return Optional.empty();
                }
            });
        }
    }

    private void loadCurrent() throws IOException {
        Optional<FileInfo> current = FileTree.findFileToChange(path);
        storedSize.found(sizeOf(current.or(this::seen)));
        if (state == OpenFileState.REPLACING && (current.isEmpty() || !draft.hasHoleOver(current.get()))) {
            seen = current;
        } else if (!state.hasChanges()
                && current.isPresent()
                && !nextVersion(state).follows(current)) {
            replaceDraft(draftOf(current.get()));
            become(Event.SYNC);
            seen = current;
        }
    }

    /** Stores the changes first, so that the next holder sees them. */
    final synchronized void unlock(FileLocks.Region region) throws IOException {
        if (locks.contains(region)) {
            if (state.hasChanges()) {
                force();
            }
            locks.remove(region);
            region.release();
        }
    }

    /** Tells of attributes that were set, so that the next store keeps them. */
    synchronized void keepAttributes(Map<String, String> notes) {
        seen = seen.map(file -> file.withNotes(FileNotes.with(file.notes(), notes)));
        newAttributes.putAll(notes);
    }

    /** Whether a modification time was set after the last write. */
    final synchronized boolean hasOwnTime() {
        return newAttributes.containsKey(FileNotes.MODIFIED_AT);
    }

    /** Makes the first store of a file that a truncating open has created conditional, for a change that brings no whole content. */
    final synchronized void editIfCreated() {
        if (state == OpenFileState.CREATED) {
            become(Event.SYNC);
        }
    }

    /** Tells that the file has moved, and that one version has become another. */
    final synchronized void follow(BucketPath target, VersionId source, Optional<FileInfo> copy) throws IOException {
        path = target;
        if (state.isLinked() && copy.isPresent() && seen.map(FileInfo::version).equals(Optional.of(source))) {
            onMove(seen.orElseThrow(), copy.get());
            seen = copy;
            if (state.hasChanges()) {
                draft.follow(copy.get());
            } else {
                replaceDraft(copy.get());
            }
        }
    }

    /** Tells that the file was deleted through this file system. */
    final synchronized void unlink() {
        become(Event.UNLINK);
        draft.orphan(request.reads());
        endReservation();
    }

    /** Tells that another file has taken the name. An appender goes on with that file, and a conditional store fails by itself. */
    final synchronized void giveWayAt(BucketPath name) {
        boolean wouldOverwrite = state == OpenFileState.REPLACING
                || state == OpenFileState.CREATED
                || (seen.isEmpty() && !request.options().contains(StandardOpenOption.CREATE_NEW));
        if (wouldOverwrite && isWriterOf(name)) {
            unlink();
        } else if (isWriterOf(name)) {
            isReplacedHere = true;
        }
    }

    /**
     * Whether a delete of its name ends this writer. One that has opened another file goes on, because that file may have another name by
     * now. A draft that replaces or creates a file belongs to the name. So does an appender whose own file system has replaced its file.
     *
     * @param deleted empty if the name had no file
     */
    final synchronized boolean endsWith(Optional<FileInfo> deleted) {
        boolean belongsToName = seen.isEmpty() || state == OpenFileState.REPLACING || state == OpenFileState.CREATED;
        return belongsToName
                ? deleted.isPresent() || state.hasChanges()
                : deleted.filter(file -> hasSeenFileOf(file) || (request.appends() && isReplacedHere))
                        .isPresent();
    }

    /** Whether the next store would create the file if the name had none. */
    final synchronized boolean wouldCreate() {
        return state.hasChanges()
                && (seen.isEmpty() || state == OpenFileState.REPLACING || (request.appends() && request.creates()));
    }

    final boolean isWriterOf(BucketPath name) {
        return isLinkedWriter()
                && path.getFileSystem().equals(name.getFileSystem())
                && path.key().equals(name.key());
    }

    final boolean isLinkedWriter() {
        return state.isLinked() && request.writes();
    }

    @Override
    public final boolean isOpen() {
        return state.isOpen();
    }

    /** Returns when all changes are durable. */
    @Override
    public final synchronized void close() throws IOException {
        OpenFileState last = state;
        Throwable reason = discarded;
        become(Event.CLOSE);
        discarded = null;
        if (last == OpenFileState.DISCARDED) {
            throw new IOException(path + " was not stored, because of " + reason, reason);
        } else if (last.isOpen()) {
            try {
                if (last.hasChanges() && !request.deletesOnClose()) {
                    boolean isFragment = request.isCopy() && StreamCopy.hasFailed(path);
                    translated(last, () -> storeChanges(last, isFragment));
                }
            } finally {
                end(last);
            }
        }
    }

    /** Closes the file without storing it. Returns whether that has lost changes. */
    final boolean discard(Throwable reason) {
        return discard(Event.DISCARD, reason);
    }

    private synchronized boolean discard(Event event, Throwable reason) {
        OpenFileState last = state;
        if (last.isOpen()) {
            become(request.deletesOnClose() ? Event.CLOSE : event);
            discarded = state == OpenFileState.DISCARDED ? reason : null;
            try {
                end(last);
            } catch (IOException | RuntimeException failure) {
                reason.addSuppressed(failure);
            }
        }
        return state == OpenFileState.DISCARDED;
    }

    final void discardOnFailure(Step step) throws IOException {
        try {
            translated(state, step);
        } catch (IOException | RuntimeException | Error failure) {
            discard(Event.FAIL, failure);
            throw failure;
        }
    }

    /** @param last the state in which the channel was open */
    private void end(OpenFileState last) throws IOException {
        counted.close();
        Interrupts.runDeferred(() -> {
            try {
                draft.close();
                if (request.deletesOnClose() && last.isLinked()) {
                    deleteFile();
                }
            } finally {
                endReservation();
                locks.forEach(FileLocks.Region::release);
                locks.clear();
            }
        });
    }

    /** Spares a newer file of that name. It tells no other channel, because that would wait for their monitors while it holds its own. */
    private void deleteFile() throws IOException {
        if (seen.isEmpty()) {
            return;
        } else if (path.getFileSystem().isOpen()) {
            FileTree.deleteVersion(path, seen.get().version());
        } else {
            new AtomicMoves(bucket, repeats()).deleteUnclaimed(seen.get());
        }
    }

    final synchronized void requireOpen() throws ClosedChannelException {
        if (!isOpen()) {
            ClosedChannelException closed = new ClosedChannelException();
            closed.initCause(discarded);
            throw closed;
        }
    }

    final void requireReadable() throws ClosedChannelException {
        requireOpen();
        request.require(true);
    }

    final void requireWritable() throws ClosedChannelException {
        requireOpen();
        request.require(false);
    }

    static long notNegative(String name, long value) {
        if (value < 0) {
            throw new IllegalArgumentException("the " + name + " is " + value + ", it must be 0 or above");
        }
        return value;
    }
}
