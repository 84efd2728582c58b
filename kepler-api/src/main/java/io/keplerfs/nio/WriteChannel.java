package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerException;
import io.keplerfs.PartUpload;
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
 * <p>A small file is one put. A larger one is a {@link PartUpload}, and the caller's thread sends each part when it is full. So an
 * open channel holds no thread and no connection, and its caller may pause.
 *
 * <p>A call that fails discards the file, because its caller is about to close the channel with half of the content.
 */
final class WriteChannel implements SeekableByteChannel {
    private final BucketPath path;
    private final Bucket bucket;
    private final PutOptions options;
    private final PartBuffer part = new PartBuffer();
    private @Nullable PartUpload upload;
    private int sentParts;
    private long sizeBytes;
    private boolean open = true;

    /** Why the file was discarded, until {@link #close} has reported it. */
    private @Nullable Throwable discarded;

    WriteChannel(BucketPath path, PutOptions options) {
        this.path = path;
        this.bucket = path.bucket();
        this.options = options;
    }

    @Override
    public synchronized int write(ByteBuffer source) throws IOException {
        requireOpen();
        int count = source.remaining();
        discardOnFailure(() -> {
            while (source.hasRemaining()) {
                if (part.isFull()) {
                    sendPart();
                }
                sizeBytes += part.fillFrom(source);
            }
        });
        return count;
    }

    private PartUpload sendPart() throws IOException {
        if (upload == null) {
            upload = bucket.beginParts(path.key(), options);
        }
        upload.put(++sentParts, part.content(), PutOptions.defaults());
        part.beginAt(sizeBytes);
        return upload;
    }

    /** Returns when the file is durable. Throws if it was discarded, so that no caller takes it for stored. */
    @Override
    public synchronized void close() throws IOException {
        Throwable reason = discarded;
        try {
            if (reason != null) {
                throw new IOException(path + " was not stored, because of " + reason, reason);
            } else if (open) {
                discardOnFailure(this::store);
            }
        } finally {
            open = false;
            discarded = null;
            part.close();
        }
    }

    private void store() throws IOException {
        if (upload == null) {
            bucket.put(path.key(), part.content().readAllBytes(), options);
        } else {
            sendPart().complete(PutOptions.defaults());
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
            if (upload != null) {
                upload.abortAsync(); // If this fails, the upload expires.
            }
            try {
                part.close();
            } catch (IOException failure) {
                reason.addSuppressed(failure);
            }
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
        return stayAtEnd(Math.min(size, sizeBytes));
    }

    private SeekableByteChannel stayAtEnd(long position) throws IOException {
        if (position != size()) {
            throw discard(new UnsupportedOperationException(
                    path + " is written in order, so its writer cannot go from byte " + sizeBytes + " to " + position));
        }
        return this;
    }

    @Override
    public synchronized long size() throws IOException {
        requireOpen();
        return sizeBytes;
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
