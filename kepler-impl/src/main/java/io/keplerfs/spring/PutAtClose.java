package io.keplerfs.spring;

import io.keplerfs.Bucket;
import io.keplerfs.PendingFile;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.io.OutputStream;

/** Collects bytes, and puts them as one file when it is closed. After a failed write it puts nothing. For one thread at a time. */
final class PutAtClose extends OutputStream {
    private final PendingFile file;
    private boolean closed;

    PutAtClose(Bucket bucket, String key, PutOptions options) {
        this.file = new PendingFile(bucket, key, options);
    }

    @Override
    public void write(int value) throws IOException {
        file.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        file.write(bytes, offset, length);
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            file.commit();
        }
    }
}
