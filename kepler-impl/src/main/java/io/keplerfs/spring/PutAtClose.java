package io.keplerfs.spring;

import com.google.common.io.FileBackedOutputStream;
import io.keplerfs.Bucket;
import io.keplerfs.PutOptions;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Collects bytes, and puts them as one file when it is closed. After a failed write it puts nothing. For one thread at a time. */
final class PutAtClose extends OutputStream {
    private static final int BYTES_IN_MEMORY = 1 << 20;

    private final Bucket bucket;
    private final String key;
    private final PutOptions options;
    private final FileBackedOutputStream collected = new FileBackedOutputStream(BYTES_IN_MEMORY);
    private final OutputStream buffered = new BufferedOutputStream(collected);
    private boolean failed;
    private boolean closed;

    PutAtClose(Bucket bucket, String key, PutOptions options) {
        this.bucket = bucket;
        this.key = key;
        this.options = options;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("the stream to " + bucket.name() + "/" + key + " is closed");
        }
        try {
            buffered.write(bytes, offset, length);
        } catch (IOException full) {
            failed = true;
            throw full;
        }
    }

    @Override
    public void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        try {
            if (failed) {
                throw new IOException(
                        bucket.name() + "/" + key + " is unchanged, because a write to its stream has failed");
            }
            buffered.close();
            try (InputStream content = collected.asByteSource().openStream()) {
                bucket.put(key, content, options);
            }
        } finally {
            collected.reset();
        }
    }
}
