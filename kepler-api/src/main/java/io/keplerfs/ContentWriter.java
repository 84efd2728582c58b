package io.keplerfs;

import java.io.IOException;
import java.io.OutputStream;

/** Produces the content of a file for {@link Bucket#write}. */
@FunctionalInterface
public interface ContentWriter {
    /**
     * Writes the whole content. It is called once, on the caller's thread. Close or flush your own wrappers of the stream before you
     * return, or their last bytes are missing.
     *
     * @param out valid until this method ends. Its {@code flush()} and {@code close()} do nothing
     */
    void writeTo(OutputStream out) throws IOException;
}
