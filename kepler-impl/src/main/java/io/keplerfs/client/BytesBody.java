package io.keplerfs.client;

import io.keplerfs.ProgressListener;
import java.io.IOException;
import okio.BufferedSink;

/** Sends the content of a put from memory. */
final class BytesBody extends UploadBody {
    private final byte[] content;
    private final ProgressListener progress;
    private int reportedBytes;

    BytesBody(byte[] content, ProgressListener progress) {
        this.content = content;
        this.progress = progress;
    }

    byte[] array() {
        return content;
    }

    @Override
    boolean isStreamed() {
        return false;
    }

    @Override
    public long contentLength() {
        return content.length;
    }

    @Override
    public void writeTo(BufferedSink sink) throws IOException {
        for (int done = 0; done < content.length; ) {
            int length = Math.min(SLICE_BYTES, content.length - done);
            if (done + length > reportedBytes) { // progress never falls, even if the bytes are sent again
                reportedBytes = done + length;
                progress.onProgress(reportedBytes, content.length); // if it throws, the body stays incomplete
            }
            sink.write(content, done, length);
            done += length;
        }
    }
}
