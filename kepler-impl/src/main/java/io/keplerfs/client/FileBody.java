package io.keplerfs.client;

import io.keplerfs.ProgressListener;
import io.keplerfs.work.SourceFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import okio.BufferedSink;

/** Sends the content of a put from a local file, and sends it again if another gateway needs it. */
final class FileBody extends UploadBody {
    private final SourceFile file;
    private final long length;
    private final ProgressListener progress;
    private long reportedBytes;

    /** @throws IOException if there is no such file */
    FileBody(Path file, ProgressListener progress) throws IOException {
        this.file = SourceFile.of(file);
        this.length = this.file.before().size();
        this.progress = progress;
    }

    @Override
    public long contentLength() {
        return length;
    }

    /** The last bytes complete the put, so they are sent only if the file has not changed. */
    @Override
    public void writeTo(BufferedSink sink) throws IOException {
        byte[] slice = new byte[SLICE_BYTES];
        try (InputStream content = open()) {
            for (long done = 0; done < length; ) {
                int count = read(content, slice);
                if (count < 0) {
                    throw sourceFailed(new EOFException(file.path() + " had " + length
                            + " bytes when its upload began, and has only " + done + " now"));
                }
                count = (int) Math.min(count, length - done);
                done += count;
                if (done > reportedBytes) { // progress never falls, even if the file is sent again
                    reportedBytes = done;
                    progress.onProgress(done, length); // if it throws, the body stays incomplete
                }
                if (done == length) {
                    requireUnchanged();
                }
                sink.write(slice, 0, count);
            }
        }
    }

    private void requireUnchanged() throws IOException {
        try {
            file.requireUnchanged();
        } catch (IOException changed) {
            throw sourceFailed(changed);
        }
    }

    private InputStream open() throws IOException {
        try {
            return file.open();
        } catch (IOException failure) {
            throw sourceFailed(failure);
        }
    }
}
