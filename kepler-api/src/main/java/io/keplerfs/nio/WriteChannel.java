package io.keplerfs.nio;

import io.keplerfs.KeplerException;
import io.keplerfs.PendingFile;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.SeekableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Writes a file from its start to its end, and stores it at {@link #close}. Thread-safe.
 *
 * <p>A call that fails discards the file, because its caller is about to close the channel with half of the content.
 */
final class WriteChannel implements SeekableByteChannel {
    private final BucketPath path;
    private final PutOptions options;
    private final PendingFile file;
    private boolean open = true;

    /** Why the file was discarded, until {@link #close} has reported it. */
    private @Nullable Throwable discarded;

    WriteChannel(BucketPath path, PutOptions options) {
        this.path = path;
        this.file = new PendingFile(path.bucket(), path.key(), options);
        this.options = options;
    }

    @Override
    public synchronized int write(ByteBuffer source) throws IOException {
        requireOpen();
        int count = source.remaining();
        discardOnFailure(() -> file.write(source));
        return count;
    }

    /** Returns when the file is durable. Throws if it was discarded, so that no caller takes it for stored. */
    @Override
    public synchronized void close() throws IOException {
        Throwable reason = discarded;
        try {
            if (reason != null) {
                throw new IOException(path + " was not stored, because of " + reason, reason);
            } else if (open) {
                discardOnFailure(file::commit);
            }
        } finally {
            open = false;
            discarded = null;
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private void discardOnFailure(Step step) throws IOException {
        try {
            if (Thread.currentThread().isInterrupted()) {
                throw new ClosedByInterruptException();
            }
            step.run();
        } catch (KeplerException failure) {
            throw discard(FileTree.translate(failure, path, options.onlyIfAbsent()));
        } catch (IOException | RuntimeException | Error failure) {
            discard(failure);
            throw failure;
        }
    }

    /** Closes the channel without storing the file. Returns the reason. */
    synchronized <T extends Throwable> T discard(T reason) {
        if (open) {
            open = false;
            discarded = reason;
            file.discard(reason);
        }
        return reason;
    }

    @Override
    public synchronized int read(ByteBuffer target) throws IOException {
        requireOpen();
        throw discard(new NonReadableChannelException());
    }

    @Override
    public long position() throws IOException {
        return size();
    }

    @Override
    public synchronized SeekableByteChannel position(long newPosition) throws IOException {
        return stayAtEnd(newPosition);
    }

    @Override
    public synchronized SeekableByteChannel truncate(long size) throws IOException {
        return stayAtEnd(Math.min(size, file.sizeBytes()));
    }

    private SeekableByteChannel stayAtEnd(long position) throws IOException {
        if (position != size()) {
            throw discard(
                    new UnsupportedOperationException(path + " is written in order, so its writer cannot go from byte "
                            + file.sizeBytes() + " to " + position));
        }
        return this;
    }

    @Override
    public synchronized long size() throws IOException {
        requireOpen();
        return file.sizeBytes();
    }

    @Override
    public synchronized boolean isOpen() {
        return open;
    }

    private void requireOpen() throws ClosedChannelException {
        if (!open) {
            throw new ClosedChannelException();
        }
    }
}
