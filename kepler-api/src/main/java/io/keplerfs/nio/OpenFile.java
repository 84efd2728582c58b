package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.CREATE_NEW;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.Channel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state behind one channel: its draft, its position, and the version that it may replace. Thread-safe.
 *
 * <p>A write or a store that fails discards the draft, because the caller is about to close the channel with half of the content. All
 * later calls then fail, and so does {@link #close}, so that no caller takes the file for stored.
 */
final class OpenFile implements Channel {
    /** That of an upload in parts. */
    private static final long MOST_BYTES = 50_000_000_000_000L;

    private final OpenRequest request;
    private final PutOptions description;
    private final Bucket bucket;
    private final Repeats repeats;
    private final List<FileLocks.Region> locks = new ArrayList<>();

    /** The attributes that were set through this file system since the last store. */
    private final Map<String, String> newAttributes = new HashMap<>();

    private volatile BucketPath path;

    /** The version that was opened, or stored last. */
    private Optional<FileInfo> seen;

    /** Of an appender, only the bytes that it has yet to add. */
    private Draft draft;

    private long position;
    private boolean changed;

    /** Whether the draft begins empty, whatever the file has. */
    private boolean truncated;

    /** Whether the next store may replace any version. */
    private boolean replaces;

    /** See {@link OpenRequest#isPlain}. It ends with the first store. */
    private boolean isPlain;

    /** Whether the file was deleted through this file system. Nothing is stored then. */
    private volatile boolean unlinked;

    private volatile boolean open = true;

    /** Why the draft was discarded, until {@link #close} has reported it. */
    private @Nullable Throwable discarded;

    /**
     * @param found empty if the file is created by the first store
     * @param description content type, metadata and notes that the caller has asked for
     */
    OpenFile(OpenRequest request, Optional<FileInfo> found, boolean isCreated, PutOptions description)
            throws IOException {
        this.request = request;
        this.path = request.path();
        this.bucket = path.bucket();
        this.repeats = path.getFileSystem().repeats();
        this.description = description;
        this.seen = found;
        this.truncated = request.truncates();
        this.replaces = truncated && !request.options().contains(CREATE_NEW);
        this.isPlain = request.isPlain(found);
        this.changed = found.isEmpty() || (truncated && !isCreated);
        if (found.isEmpty()) {
            newAttributes.putAll(description.notes().pairs());
        }
        this.draft = truncated || found.map(FileInfo::sizeBytes).orElse(0L) == 0
                ? emptyDraft(request.parts(found))
                : draftOf(found.orElseThrow());
    }

    /**
     * Opens a file for reading only.
     *
     * @param version empty for a directory, which programs open to force it
     */
    OpenFile(OpenRequest request, Optional<FileSnapshot> version) throws IOException {
        this.request = request;
        this.path = request.path();
        this.bucket = path.bucket();
        this.repeats = path.getFileSystem().repeats();
        this.description = PutOptions.defaults();
        this.seen = version.map(FileSnapshot::info);
        this.draft = version.isPresent() ? request.draftOf(version.get()) : emptyDraft(Draft.Parts.HELD);
    }

    private Draft emptyDraft(Draft.Parts parts) {
        return Draft.empty(bucket, repeats, parts, path.key(), description.withContentTypeOf(path.key()));
    }

    /** A reader opens the version at once, so that it can go on when the file is replaced. */
    private Draft draftOf(FileInfo version) throws IOException {
        if (request.appends()) {
            return emptyDraft(Draft.Parts.HELD);
        } else if (request.reads()) {
            try {
                return request.draftOf(
                        bucket.versions().snapshot(version.key(), version.version(), GetOptions.defaults()));
            } catch (NotFoundException | UnavailableException leftToFirstRead) {
                // The version may have been stored a moment ago, and that call must not fail.
            }
        }
        return Draft.of(bucket, repeats, version);
    }

    OpenRequest request() {
        return request;
    }

    BucketPath path() {
        return path;
    }

    synchronized boolean mayBeEncrypted() {
        return !draft.isUnencrypted();
    }

    synchronized long size() throws IOException {
        requireOpen();
        return draft.sizeBytes()
                + (request.appends() ? seen.map(FileInfo::sizeBytes).orElse(0L) : 0);
    }

    synchronized long position() throws IOException {
        requireOpen();
        return request.appends() ? size() : position;
    }

    synchronized void position(long newPosition) throws IOException {
        requireOpen();
        position = notNegative("position", newPosition);
    }

    /** Reads at the position, and advances it. */
    synchronized int read(ByteBuffer target) throws IOException {
        int count = read(target, position);
        position += Math.max(0, count);
        return count;
    }

    /** Fills one buffer after the other. */
    synchronized long read(List<ByteBuffer> targets) throws IOException {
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

    synchronized int read(ByteBuffer target, long offset) throws IOException {
        requireReadable();
        if (target.isReadOnly()) {
            throw new IllegalArgumentException("the buffer is read-only");
        } else if (seen.isEmpty() && !request.writes()) {
            throw request.isDirectory();
        }
        return draft.read(target, offset);
    }

    /** Writes at the position, and advances it. */
    synchronized long write(List<ByteBuffer> sources) throws IOException {
        long count = write(sources, position);
        position += count;
        return count;
    }

    /** An appender ignores the offset, as on Linux. */
    synchronized long write(List<ByteBuffer> sources, long offset) throws IOException {
        requireWritable();
        long count = sources.stream().mapToLong(ByteBuffer::remaining).sum();
        if (count > 0) {
            discardOnFailure(() -> {
                long at = request.appends() ? draft.sizeBytes() : offset;
                if (at > MOST_BYTES - count) {
                    throw new FileSystemException(path.toString(), null, "a file has at most " + MOST_BYTES + " bytes");
                }
                reach(at);
                for (ByteBuffer source : sources) {
                    int length = source.remaining();
                    draft.write(source, at);
                    at += length;
                }
                noteChange();
            });
        }
        return count;
    }

    void truncate(long newSize) throws IOException {
        notNegative("size", newSize);
        requireWritable();
        if (!hasChanges()) {
            // An SFTP server sets the size of an upload through a second channel, and means the content of the first.
            for (OpenFile other : path.getFileSystem().writersOf(path)) {
                if (other != this && other.hasChanges() && other.storeIfCurrent()) {
                    reload();
                }
            }
        }
        truncateDraft(newSize);
    }

    private synchronized boolean hasChanges() {
        return changed;
    }

    private synchronized void truncateDraft(long newSize) throws IOException {
        if (newSize < size()) {
            discardOnFailure(() -> {
                if (request.appends()) {
                    truncateAppended(newSize);
                } else {
                    reach(newSize);
                    draft.truncate(newSize);
                    noteChange();
                }
            });
        }
        position = Math.min(position, newSize);
    }

    /** The draft of an appender cannot express a shorter file, so that is stored at once. */
    private void truncateAppended(long newSize) throws IOException {
        store();
        if (!unlinked && newSize < size()) {
            try (Draft shorter = Draft.of(bucket, repeats, seen.orElseThrow())) {
                shorter.truncate(newSize);
                seen = Optional.of(storeWhole(shorter));
            }
        }
    }

    private void reach(long offset) throws IOException {
        if (draft.isBeyondReach(offset)) {
            store();
        }
    }

    private void noteChange() throws IOException {
        changed = true;
        newAttributes.remove(FileNotes.MODIFIED_AT);
        if (request.syncs()) {
            store();
        }
    }

    /** Returns when all changes are durable. */
    synchronized void force() throws IOException {
        requireOpen();
        discardOnFailure(this::store);
    }

    /**
     * As {@link #force}, for a call that is not of this channel. Returns false, and does nothing, if the channel is closed or somebody has
     * written the file since. It may have been abandoned with half of its content, which must not replace a complete file.
     */
    synchronized boolean storeIfCurrent() throws IOException {
        boolean isCurrent = open && (request.appends() || !changed || isSeen(FileTree.findFileToChange(path)));
        if (isCurrent && changed) {
            force();
        }
        return isCurrent;
    }

    private boolean isSeen(Optional<FileInfo> current) {
        return nextVersion().follows(current);
    }

    private void store() throws IOException {
        if (!changed || unlinked) {
            return;
        }
        FileInfo stored = request.appends() ? nextVersion().append(draft) : storeWhole(draft);
        changed = false;
        truncated = false;
        replaces = false;
        isPlain = false;
        newAttributes.clear();
        seen = Optional.of(stored);
        if (open) {
            replaceDraft(draftOf(stored));
        }
    }

    private void replaceDraft(Draft next) throws IOException {
        Draft old = draft;
        draft = next;
        old.close();
    }

    private FileInfo storeWhole(Draft content) throws IOException {
        // The lookup shows attributes that others have set meanwhile. A plain writer does without.
        Optional<FileInfo> current = isPlain ? seen : FileTree.findFileToChange(path);
        return replaces
                ? nextVersion().replace(current, content)
                : nextVersion().storeIfSeen(current, content);
    }

    private NextVersion nextVersion() {
        return new NextVersion(request, path, seen, truncated, description, newAttributes, locks);
    }

    /** Keeps a lock. As on NFS, the channel then shows what the last holder has stored, unless it has changes of its own. */
    synchronized void hold(FileLocks.Region region) throws IOException {
        if (!open) {
            throw new AsynchronousCloseException();
        }
        if (!changed) {
            List<FileLocks.Region> lost =
                    locks.stream().filter(old -> !old.isValid()).toList();
            lost.forEach(FileLocks.Region::release);
            locks.removeAll(lost);
        }
        reload();
        // The condition on the version keeps a holder that has lost its lock from overwriting the next one.
        replaces = false;
        locks.add(region);
    }

    private synchronized void reload() throws IOException {
        if (!open || unlinked) {
            return;
        }
        Optional<FileInfo> current = FileTree.findFileToChange(path);
        if (replaces && changed) {
            seen = current;
        } else if (!changed && current.isPresent() && !isSeen(current)) {
            seen = current;
            truncated = false;
            replaces = false;
            replaceDraft(draftOf(current.get()));
        }
    }

    /** Stores the changes first, so that the next holder sees them. */
    synchronized void unlock(FileLocks.Region region) throws IOException {
        if (locks.contains(region)) {
            if (changed) {
                force();
            }
            locks.remove(region);
            region.release();
        }
    }

    /** Tells of attributes that were set, so that the next store keeps them. */
    synchronized void keepAttributes(Map<String, String> notes) {
        newAttributes.putAll(notes);
    }

    /** Tells that the file has moved, and that one version has become another. */
    synchronized void follow(BucketPath target, VersionId source, Optional<FileInfo> copy) throws IOException {
        path = target;
        if (open && copy.isPresent() && seen.map(FileInfo::version).equals(Optional.of(source))) {
            seen = copy;
            if (changed) {
                draft.follow(copy.get());
            } else {
                replaceDraft(draftOf(copy.get()));
            }
        }
    }

    /** Tells that the file was deleted. The channel goes on with a file that nobody else sees, as on Unix. */
    synchronized void unlink() {
        unlinked = true;
        draft.orphan();
    }

    boolean isLinkedWriter() {
        return open && !unlinked && request.writes();
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    /** Returns when all changes are durable. */
    @Override
    public synchronized void close() throws IOException {
        try {
            Throwable reason = discarded;
            if (reason != null) {
                throw new IOException(path + " was not stored, because of " + reason, reason);
            } else if (open) {
                open = false;
                storeLast();
            }
        } finally {
            discarded = null;
        }
    }

    private void storeLast() throws IOException {
        try {
            if (changed && !request.deletesOnClose()) {
                translated(this::store);
            }
        } finally {
            end();
        }
    }

    /** Closes the file without storing it. Returns whether that has lost changes. */
    synchronized boolean discard(Throwable reason) {
        if (open) {
            open = false;
            discarded = changed && !unlinked && !request.deletesOnClose() ? reason : null;
            try {
                end();
            } catch (IOException | RuntimeException failure) {
                reason.addSuppressed(failure);
            }
        }
        return discarded != null;
    }

    private void end() throws IOException {
        uninterrupted(() -> {
            try {
                draft.close();
                if (request.deletesOnClose() && !unlinked) {
                    deleteFile();
                }
            } finally {
                locks.forEach(FileLocks.Region::release);
                locks.clear();
            }
        });
    }

    /** It tells no other channel, because that would wait for their monitors while it holds its own. */
    private void deleteFile() throws IOException {
        if (path.getFileSystem().isOpen()) {
            FileTree.deleteFileIfExists(path);
        } else {
            bucket.delete(path.key());
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void uninterrupted(Step step) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            step.run();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void discardOnFailure(Step step) throws IOException {
        try {
            translated(step);
        } catch (IOException | RuntimeException | Error failure) {
            changed = true;
            discard(failure);
            throw failure;
        }
    }

    /** An appender ignores an earlier interrupt, because a log that many threads write must lose no line. */
    private void translated(Step step) throws IOException {
        try {
            if (request.appends()) {
                uninterrupted(step);
            } else if (Thread.currentThread().isInterrupted()) {
                throw new ClosedByInterruptException();
            } else {
                step.run();
            }
        } catch (KeplerException failure) {
            boolean lacksItsVersion =
                    failure instanceof NotFoundException && seen.isPresent() && !truncated && !request.appends();
            throw lacksItsVersion ? nextVersion().conflict(failure) : FileTree.translate(failure, path, false);
        }
    }

    synchronized void requireOpen() throws ClosedChannelException {
        if (!open) {
            ClosedChannelException closed = new ClosedChannelException();
            closed.initCause(discarded);
            throw closed;
        }
    }

    void requireReadable() throws ClosedChannelException {
        requireOpen();
        request.require(true);
    }

    void requireWritable() throws ClosedChannelException {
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
