package io.keplerfs.micrometer.observed;

import io.keplerfs.FileStream;
import io.micrometer.observation.Observation;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Observes the reading of a file as one span, from the first read to the end of the content, a failure, or {@link #close}. Its parent
 * is the observation in which the stream was opened, whichever thread reads. For one reader at a time. Any thread may close it.
 */
final class ObservedStream extends FilterInputStream {
    private final Spans spans;
    private final Subject subject;
    private final @Nullable Observation parent;
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile Spans.@Nullable Span span;

    private interface Read {
        long run() throws IOException;
    }

    ObservedStream(InputStream content, Observer observer) {
        super(content);
        this.spans = observer.spans();
        this.subject = observer.subject();
        this.parent = spans.current();
    }

    static FileStream ofFile(FileStream file, Observer observer) {
        return new FileStream(file.info(), new ObservedStream(file, observer));
    }

    @Override
    public int read() throws IOException {
        return (int) observe(in::read);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        return (int) observe(() -> in.read(bytes, offset, length));
    }

    @Override
    public long skip(long count) throws IOException {
        return observe(() -> in.skip(count));
    }

    @Override
    public long transferTo(OutputStream target) throws IOException {
        long count = observe(() -> in.transferTo(target));
        end(null);
        return count;
    }

    @Override
    public void close() throws IOException {
        try {
            in.close();
        } finally {
            end(null);
        }
    }

    @Override
    public String toString() {
        return in.toString();
    }

    private long observe(Read read) throws IOException {
        if (span == null) {
            span = spans.start("read", subject, parent);
        }
        try {
            long result = read.run();
            if (result < 0) {
                end(null);
            }
            return result;
        } catch (Throwable failure) {
            end(failure);
            throw failure;
        }
    }

    private void end(@Nullable Throwable failure) {
        Spans.Span running = span;
        if (running != null && ended.compareAndSet(false, true)) {
            running.end(failure);
        }
    }
}
