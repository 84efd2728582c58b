package io.keplerfs.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SPARSE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.nio.content.Draft;
import io.keplerfs.nio.content.VersionReader;
import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Optional;
import java.util.Set;

/** Opens a file as its options ask. */
record OpenRequest(BucketPath path, Set<? extends OpenOption> options, Kind kind) {
    private static final Set<OpenOption> PLAIN =
            Set.of(WRITE, CREATE, CREATE_NEW, TRUNCATE_EXISTING, SPARSE, NOFOLLOW_LINKS);

    /** A file channel that only reads fetches a file of up to this size at once, because its reads tend to be small and scattered. */
    private static final int MOST_COPIED_BYTES = 16 << 20;

    /** What the caller gets. */
    enum Kind {
        OUTPUT_STREAM,
        /** The output stream of a copy that does not replace. */
        COPY,
        /** The output stream of a copy with {@code REPLACE_EXISTING}. */
        REPLACING_COPY,
        BYTE_CHANNEL,
        FILE_CHANNEL
    }

    OpenRequest {
        options = Set.copyOf(options);
        if (options.contains(APPEND) && (options.contains(READ) || options.contains(TRUNCATE_EXISTING))) {
            throw new IllegalArgumentException("APPEND excludes READ and TRUNCATE_EXISTING");
        }
        for (OpenOption option : options) {
            if (!(option instanceof StandardOpenOption) && option != NOFOLLOW_LINKS) {
                throw new UnsupportedOperationException(
                        path + " cannot be opened with " + option + ". Use only the options of StandardOpenOption");
            }
        }
    }

    boolean writes() {
        return options.contains(WRITE) || appends();
    }

    boolean reads() {
        return options.contains(READ) || !writes();
    }

    /** Refuses to read, or else to write, unless the options allow it. */
    void require(boolean toRead) {
        if (toRead && !reads()) {
            throw new NonReadableChannelException();
        } else if (!toRead && !writes()) {
            throw new NonWritableChannelException();
        }
    }

    boolean appends() {
        return options.contains(APPEND);
    }

    /** Whether the JDK copies a stream or a file of another provider. Its caller never sees the channel. */
    boolean isCopy() {
        return kind == Kind.COPY || kind == Kind.REPLACING_COPY;
    }

    boolean creates() {
        return options.contains(CREATE) || options.contains(CREATE_NEW);
    }

    boolean truncates() {
        return options.contains(TRUNCATE_EXISTING);
    }

    boolean syncs() {
        return options.contains(SYNC) || options.contains(DSYNC);
    }

    boolean deletesOnClose() {
        return options.contains(DELETE_ON_CLOSE);
    }

    /** Whether the caller writes a whole file and can only close it. That costs one put, so even a new file appears only then. */
    boolean isPlain(Optional<FileInfo> found) {
        return kind != Kind.FILE_CHANNEL && PLAIN.containsAll(options) && (truncates() || !hasContent(found));
    }

    /** Only a stream sends parts under the key of its file, because nobody can come back to those before the file appears. */
    Draft.Parts parts(Optional<FileInfo> found) {
        // Parts that are sent early would not have the encryption that an S3 client has chosen for the file.
        if (appends()
                || (!truncates()
                        && found.filter(file -> FileNotes.isOfS3(file.notes())).isPresent())) {
            return Draft.Parts.HELD;
        }
        return (kind == Kind.OUTPUT_STREAM || isCopy()) && isPlain(found) ? Draft.Parts.DIRECT : Draft.Parts.HIDDEN;
    }

    private static boolean hasContent(Optional<FileInfo> file) {
        return file.isPresent() && file.get().sizeBytes() > 0;
    }

    VersionReader readerOf(FileSnapshot version) throws IOException {
        // Without a handle, only a copy lets a file channel read on when its file is replaced.
        long ofFileChannel = VersionReader.isFleeting(version) ? Long.MAX_VALUE : MOST_COPIED_BYTES;
        return VersionReader.open(version, kind == Kind.FILE_CHANNEL && !writes() ? ofFileChannel : 0, memory());
    }

    ChannelMemory memory() {
        return path.getFileSystem().repeats().environment().memory();
    }

    SeekableByteChannel openByteChannel(FileAttribute<?>... attributes) throws IOException {
        return new BucketByteChannel(open(attributes));
    }

    BucketFileChannel openFileChannel(FileAttribute<?>... attributes) throws IOException {
        return path.getFileSystem().track(ArenaChannels.newChannel(open(attributes)));
    }

    private OpenFile open(FileAttribute<?>... attributes) throws IOException {
        PutOptions description = writes() ? AttributeNames.ofNewFile(attributes) : PutOptions.defaults();
        memory().requireRoomForChannel(path);
        if (reads() && !(writes() && (truncates() || options.contains(CREATE_NEW)))) {
            path.getFileSystem().storeAppendsTo(path);
        }
        OpenFile file = Interrupts.deferred(() -> writes() ? openToWrite(description) : openToRead());
        if (file instanceof SeekableFile seekable
                && Interrupts.mustStop()
                && (!hasContent(file.seen()) || NewFile.isCalledWithWholeContent())) {
            seekable.ignoreInterrupt();
        } else if (file instanceof AppendingFile appender && NewFile.isCalledByWrite()) {
            appender.keepTogether();
        }
        return path.getFileSystem().track(file);
    }

    private OpenFile openToRead() throws IOException {
        Optional<FileSnapshot> file = snapshot();
        if (file.isEmpty() && (kind != Kind.FILE_CHANNEL || deletesOnClose())) {
            throw isDirectory();
        }
        return new SeekableFile(this, file.isEmpty() ? Optional.empty() : Optional.of(readerOf(file.get())));
    }

    /** Empty for a directory. */
    private Optional<FileSnapshot> snapshot() throws IOException {
        if (path.isRoot()) {
            return Optional.empty();
        }
        try {
            FileSnapshot file = path.bucket().snapshot(path.key(), GetOptions.defaults());
            if (MoveClaim.on(file.info()).isEmpty()) {
                return Optional.of(file);
            }
            Entry settled = FileTree.require(path);
            return settled.isDirectory()
                    ? Optional.empty()
                    : Optional.of(path.bucket().snapshot(path.key(), GetOptions.defaults()));
        } catch (NotFoundException missing) {
            if (FileTree.find(path).filter(Entry::isDirectory).isPresent()) {
                return Optional.empty();
            }
            throw FileTree.translate(missing, path, false);
        }
    }

    private OpenFile openToWrite(PutOptions description) throws IOException {
        long beganNanos = path.getFileSystem().repeats().environment().nanoTime();
        return path.getFileSystem().repeats().untilWon(path, () -> {
            Optional<Entry> old = creates() ? NewFile.findInDirectory(this) : FileTree.findToChange(path);
            if (kind == Kind.REPLACING_COPY && old.filter(Entry::isDirectory).isEmpty()) {
                return NewFile.tryOpenForCopy(this, description);
            } else if (old.isEmpty()) {
                return tryCreate(description, beganNanos);
            } else if (options.contains(CREATE_NEW)) {
                throw new FileAlreadyExistsException(path.toString());
            } else if (old.get().isDirectory()) {
                throw isDirectory();
            }
            try {
                return Optional.of(OpenFile.toWrite(this, old.get().stored(), false, description));
            } catch (NotFoundException deletedMeanwhile) {
                return Optional.empty();
            }
        });
    }

    /** Empty if somebody else has just created the file. */
    private Optional<OpenFile> tryCreate(PutOptions description, long beganNanos) throws IOException {
        if (!creates()) {
            throw new NoSuchFileException(path.toString());
        }
        return NewFile.tryOpen(this, description, beganNanos);
    }

    FileSystemException isDirectory() {
        return new FileSystemException(path.toString(), null, "this is a directory");
    }
}
