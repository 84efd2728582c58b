package io.keplerfs.nio;

import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.spi.FileSystemProvider;
import java.util.List;

/** The channel of {@code Files.newByteChannel} and of an output stream. A write that fails closes it. Thread-safe. */
final class BucketByteChannel implements SeekableByteChannel {
    private final OpenFile file;

    /** As on a disk, an interrupted thread can still use input streams and {@code Files.readAllBytes}. */
    private final boolean readsDespiteInterrupt;

    BucketByteChannel(OpenFile file) {
        this.file = file;
        this.readsDespiteInterrupt = !file.request().writes()
                && (NewFile.isCalledBy(Files.class.getName(), "readAllBytes")
                        || NewFile.isCalledBy(FileSystemProvider.class.getName(), "newInputStream"));
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        if (readsDespiteInterrupt) {
            return Interrupts.deferred(() -> file.read(target));
        } else if (Interrupts.mustStop()) {
            file.requireReadable();
            ClosedByInterruptException interrupt = new ClosedByInterruptException();
            file.discard(interrupt);
            throw interrupt;
        }
        return file.read(target);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        return (int) file.write(List.of(source));
    }

    @Override
    public long position() throws IOException {
        return file.position();
    }

    @Override
    public SeekableByteChannel position(long newPosition) throws IOException {
        file.position(newPosition);
        return this;
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public SeekableByteChannel truncate(long size) throws IOException {
        file.truncate(size);
        return this;
    }

    @Override
    public boolean isOpen() {
        return file.isOpen();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    @Override
    public String toString() {
        return "SeekableByteChannel[" + file.path() + "]";
    }
}
