package io.keplerfs.cli.console;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Tells lost output from output that its reader did not want. A {@link PrintStream} hides why a write has failed. */
public final class StandardOutput {
    private StandardOutput() {}

    /**
     * Returns normally if all output was written, or if its reader has closed the pipe, as {@code head} does.
     *
     * @throws UncheckedIOException if output is lost
     */
    public static void requireWritten(PrintStream out) {
        if (out.checkError() && out.equals(System.out) && !isPipeWithoutReader()) {
            throw new UncheckedIOException(
                    new IOException("standard output cannot be written. Its disk may be full, or it is closed"));
        }
    }

    private static boolean isPipeWithoutReader() {
        FileChannel channel = new FileOutputStream(FileDescriptor.out).getChannel();
        return !hasPosition(channel) && refusesWrites(channel);
    }

    /** A file or a device has a position, and a pipe has none. */
    private static boolean hasPosition(FileChannel channel) {
        try {
            return channel.position() >= 0;
        } catch (IOException pipe) {
            return false;
        }
    }

    /** A full pipe in non-blocking mode fails the write of a stream although it has a reader. It does not fail that of a channel. */
    private static boolean refusesWrites(FileChannel pipe) {
        try {
            pipe.write(ByteBuffer.wrap(new byte[] {'\n'}));
            return false;
        } catch (IOException broken) {
            return true;
        }
    }
}
