package io.keplerfs.base.wire;

import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/**
 * A stream that writes its bytes from its own memory to a socket, which saves the copy of a read. It may take that memory back
 * between two calls, and then fetches the bytes again. For one caller at a time.
 */
public interface LendingStream {
    /** Waits until bytes are in memory, and returns their number, or -1 at the end of the stream. Fails like a read. */
    int awaitBytes() throws IOException;

    /**
     * Writes bytes that are in memory, and never waits for others.
     *
     * @param target must not block
     * @return the number of bytes that the target has taken, or -1 if none is in memory
     */
    int writeTo(WritableByteChannel target, int mostBytes) throws IOException;
}
