package io.keplerfs.nio;

import io.keplerfs.nio.protocol.FileLocks;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.Optional;

/** A lock across the cluster. It is always exclusive, as the JDK allows where a system has no shared locks. Thread-safe. */
final class BucketFileLock extends FileLock {
    private final OpenFile file;
    private final FileLocks.Region region;

    /** Reserves the region among the locks of this file system. {@link #take} or {@link #giveUp} must follow. */
    BucketFileLock(FileChannel channel, OpenFile file, long position, long size, boolean shared) {
        super(channel, position, sizeOf(position, size), false);
        this.file = file;
        this.region = reserve(shared);
    }

    BucketFileLock(AsynchronousFileChannel channel, OpenFile file, long position, long size, boolean shared) {
        super(channel, position, sizeOf(position, size), false);
        this.file = file;
        this.region = reserve(shared);
    }

    /** From Java 19 on, a lock that is asked for with the size 0 reports the rest of the file as its size. */
    private static long sizeOf(long position, long size) {
        return size == 0 && Runtime.version().feature() >= 19 ? Long.MAX_VALUE - Math.max(0, position) : size;
    }

    private FileLocks.Region reserve(boolean shared) {
        file.request().require(shared);
        // Newer releases of the JDK take the size 0 for the rest of the file.
        long length = size() == 0 ? Long.MAX_VALUE - position() : size();
        return file.path().getFileSystem().locks().reserve(file.path().key(), position(), length);
    }

    /** Empty if another process has a lock. As in the JDK, an interrupt ends only a call that waits. */
    Optional<FileLock> take(boolean waits) throws IOException {
        return waits ? acquire(true) : Interrupts.deferred(() -> acquire(false));
    }

    private Optional<FileLock> acquire(boolean waits) throws IOException {
        boolean isHeld = false;
        try {
            file.requireOpen();
            if (region.lock(waits, file::isOpen)) {
                file.hold(region);
                isHeld = true;
            }
            return isHeld ? Optional.of(this) : Optional.empty();
        } finally {
            if (!isHeld) {
                giveUp();
            }
        }
    }

    void giveUp() {
        region.release();
    }

    @Override
    public boolean isValid() {
        return region.isValid();
    }

    @Override
    public void release() throws IOException {
        file.requireOpen();
        file.unlock(region);
    }
}
