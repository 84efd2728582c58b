package io.keplerfs.nio;

import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.util.List;

/** The channel of {@code Files.newByteChannel} and of an output stream. A write that fails closes it.
 * Its reads ignore interrupts, because {@code Files.readAllBytes} and input streams use it too. Thread-safe. */
final class BucketByteChannel implements SeekableByteChannel {
    private final OpenFile file;

    BucketByteChannel(OpenFile file) {
        this.file = file;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        return Interrupts.deferred(() -> file.read(target));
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
