package io.keplerfs;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;

/**
 * Reads the bytes of one version of a file. Reading may throw {@link UnavailableException} or
 * {@link CorruptFileException}. The stream never ends early. Close it to free its buffers and its connection. For one
 * thread at a time.
 */
public final class FileStream extends FilterInputStream {
    private final FileInfo info;

    /** For implementations of this API. */
    public FileStream(FileInfo info, InputStream content) {
        super(content);
        this.info = info;
    }

    /** The version that is read. */
    public FileInfo info() {
        return info;
    }

    /**
     * Copies the rest of the stream to a local file, which appears only when it is complete. An existing local file is
     * replaced and keeps its permissions. If the call fails, that file is unchanged and no temporary file is left.
     *
     * @param target the local file, in a directory that exists
     * @throws IOException if the local file cannot be written
     */
    public void saveTo(Path target) throws IOException {
        LocalFile.replace(target, this);
    }

    /**
     * As {@link #saveTo}, but never replaces anything.
     *
     * @return false if the target exists, or has appeared during the call
     */
    public boolean saveIfAbsent(Path target) throws IOException {
        return LocalFile.create(target, this);
    }

    /** Reads the rest of the stream into memory. */
    @Override
    public byte[] readAllBytes() throws IOException {
        return in.readAllBytes();
    }

    /** Copies in pieces of the size that suits the content. */
    @Override
    public long transferTo(OutputStream target) throws IOException {
        return in.transferTo(target);
    }

    @Override
    public void close() throws IOException {
        super.close();
        InputStream closed = InputStream.nullInputStream();
        closed.close(); // its reads fail from now on
        in = closed;
    }

    @Override
    public String toString() {
        return "FileStream[" + info.bucket() + "/" + info.key() + ", version " + info.version() + "]";
    }
}
