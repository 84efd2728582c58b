package io.keplerfs.nio;

import io.keplerfs.work.Retry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.Channel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.FileLockInterruptionException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.FileSystemException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The {@link FileChannel} of a file in a bucket. Thread-safe.
 *
 * <p>It does not use {@link #begin}, with which the interrupting thread would close the channel, and so would store half of a file. Calls
 * to the cluster end at an interrupt by themselves. After any other failure it stays open, because only then can {@link #close} report
 * that the file was not stored.
 *
 * <p>It follows the contract of the JDK that runs it. Its only subclass is made by {@link ArenaChannels}.
 */
class BucketFileChannel extends FileChannel {
    private static final int TRANSFER_BYTES = 64 << 10;

    /** Before Java 21, {@code transferFrom} transfers nothing to a position beyond the end. */
    private static final boolean TRANSFERS_BEYOND_END = Runtime.version().feature() >= 21;

    private final OpenFile file;

    BucketFileChannel(OpenFile file) {
        this.file = file;
    }

    OpenFile file() {
        return file;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        return interruptibly(() -> file.read(target));
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        OpenFile.notNegative("position", position);
        return interruptibly(() -> file.read(target, position));
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
        List<ByteBuffer> some = range(targets, offset, length);
        return interruptibly(() -> file.read(some));
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        return interruptibly(() -> (int) file.write(List.of(source)));
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        OpenFile.notNegative("position", position);
        return interruptibly(() -> (int) file.write(List.of(source), position));
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
        List<ByteBuffer> some = range(sources, offset, length);
        return interruptibly(() -> file.write(some));
    }

    private static List<ByteBuffer> range(ByteBuffer[] buffers, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, buffers.length);
        return List.of(Arrays.copyOfRange(buffers, offset, offset + length));
    }

    @Override
    public long position() throws IOException {
        return interruptibly(file::position);
    }

    @Override
    public FileChannel position(long newPosition) throws IOException {
        return interruptibly(() -> {
            file.position(newPosition);
            return this;
        });
    }

    @Override
    public long size() throws IOException {
        return interruptibly(file::size);
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        return interruptibly(() -> {
            file.truncate(size);
            return this;
        });
    }

    @Override
    public void force(boolean metaData) throws IOException {
        interruptibly(() -> {
            file.force();
            return this;
        });
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        file.requireReadable();
        requireOpen(target);
        OpenFile.notNegative("position", position);
        long wanted = Math.min(OpenFile.notNegative("count", count), size() - position);
        ByteBuffer step = ByteBuffer.allocate(TRANSFER_BYTES);
        long done = 0;
        while (done < wanted
                && read(step.clear().limit((int) Math.min(TRANSFER_BYTES, wanted - done)), position + done) > 0) {
            done += target.write(step.flip());
            if (step.hasRemaining()) {
                break; // The target does not block, and is full.
            }
        }
        return done;
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        file.requireWritable();
        requireOpen(source);
        OpenFile.notNegative("position", position);
        OpenFile.notNegative("count", count);
        long wanted = position > size() && !TRANSFERS_BEYOND_END ? 0 : count;
        ByteBuffer step = ByteBuffer.allocate(TRANSFER_BYTES);
        long done = 0;
        while (done < wanted && source.read(step.clear().limit((int) Math.min(TRANSFER_BYTES, wanted - done))) > 0) {
            done += write(step.flip(), position + done);
        }
        return done;
    }

    private static void requireOpen(Channel other) throws ClosedChannelException {
        if (!other.isOpen()) {
            throw new ClosedChannelException();
        }
    }

    /** Maps a copy of the range. */
    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        if (size > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("a mapping has at most " + Integer.MAX_VALUE + " bytes, not " + size);
        }
        return copyToMap(mode, position, size).toBuffer();
    }

    /** The {@code map} of Java 22, whose types the jar cannot name. It takes an {@code Arena}, and returns a {@code MemorySegment}. */
    final Object mapInArena(MapMode mode, long position, long size, Object arena) throws IOException {
        Objects.requireNonNull(arena, "arena");
        return copyToMap(mode, position, size).toSegment(arena);
    }

    private MappedCopy copyToMap(MapMode mode, long position, long size) throws IOException {
        Objects.requireNonNull(mode, "mode");
        OpenFile.notNegative("position", position);
        if (position + OpenFile.notNegative("size", size) < 0) {
            throw new IllegalArgumentException("the mapping ends beyond the position " + Long.MAX_VALUE);
        }
        if (mode != MapMode.READ_ONLY) {
            file.requireWritable();
        }
        file.requireReadable();
        if (file.request().writes()) {
            throw new UnsupportedOperationException(
                    file.path()
                            + " is in a bucket, so only a channel that cannot write can map it. Use read and write with a position");
        } else if (size > size() - position) {
            throw new FileSystemException(
                    file.path().toString(), null, "the mapping ends beyond its " + size() + " bytes");
        }
        return new MappedCopy(this, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        file.requireOpen();
        BucketFileLock lock = new BucketFileLock(this, file, position, size, shared);
        try {
            return lock.take(true).orElseThrow();
        } catch (IOException failure) {
            if (!Thread.currentThread().isInterrupted()) {
                throw failure;
            }
            IOException interrupted = new FileLockInterruptionException();
            interrupted.initCause(failure);
            throw closedBy(interrupted);
        }
    }

    @Override
    public @Nullable FileLock tryLock(long position, long size, boolean shared) throws IOException {
        file.requireOpen();
        return new BucketFileLock(this, file, position, size, shared)
                .take(false)
                .orElse(null);
    }

    /** Closes the channel if its thread is interrupted before the call, or if the call fails for that reason. */
    private <T> T interruptibly(Retry.Call<T> call) throws IOException {
        if (Thread.currentThread().isInterrupted() && isOpen()) {
            throw closedBy(new ClosedByInterruptException());
        }
        try {
            return call.run();
        } catch (IOException failure) {
            if (!Thread.currentThread().isInterrupted() || !isOpen()) {
                throw failure;
            }
            IOException interrupted = new ClosedByInterruptException();
            interrupted.initCause(failure);
            throw closedBy(interrupted);
        }
    }

    /** An appender stores what it has taken. Any other writer leaves the old file. */
    private IOException closedBy(IOException interrupt) {
        if (!file.request().appends()) {
            file.discard(new ClosedByInterruptException());
        }
        try {
            close();
        } catch (IOException notStored) {
            interrupt.addSuppressed(notStored);
        }
        return interrupt;
    }

    /** Ends the channel without storing its file. If that loses changes, it stays open, so that {@link #close} reports it. */
    void discard(Throwable reason) throws IOException {
        if (!file.discard(reason)) {
            close();
        }
    }

    @Override
    protected void implCloseChannel() throws IOException {
        file.close();
    }

    @Override
    public String toString() {
        return "FileChannel[" + file.path() + "]";
    }
}
