package io.keplerfs.backup.s3;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.site.Site;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.follow.targets.TargetAnswer;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads one version of an object. A stream whose connection breaks goes on where it was.
 *
 * @param get names the object and its version
 * @param head what every answer must agree with
 * @param sizeBytes of the object, which the head may lack
 * @param site names the bucket and its target
 */
record ObjectContent(
        S3Sender sender, SiteRequest get, ObjectHead head, long sizeBytes, Site.Description description, String site)
        implements Site.Content {

    @Override
    public InputStream stream(long offset, long length) {
        Objects.checkFromIndexSize(offset, length, sizeBytes());
        return new Range(offset, offset + length);
    }

    /** The whole object, beginning with the body of the answer that {@link #head} is from. */
    InputStream continuing(InputStream opened) {
        Range whole = new Range(0, sizeBytes());
        whole.body = opened;
        return whole;
    }

    private InputStream open(long from, long end) throws IOException {
        boolean isWhole = from == 0 && end == sizeBytes();
        String range = from + "-" + (end - 1);
        TargetAnswer answer;
        try {
            answer = sender.send(isWhole ? get : get.withHeader("range", "bytes=" + range), opened -> opened);
        } catch (ErrorAnswer error) {
            throw error.status() == 416 ? changed() : error.explained(site);
        }
        ObjectHead now = new ObjectHead(answer.statusCode(), answer.headers());
        if (!now.etag().equals(head.etag()) || !now.origin().equals(head.origin())) {
            answer.body().close();
            throw changed();
        } else if (!isWhole
                && !answer.headers().firstValue("Content-Range").orElse("").startsWith("bytes " + range + "/")) {
            answer.body().close();
            throw sender.unavailable(get, new IOException("it has answered with other bytes than the range " + range));
        }
        return answer.body();
    }

    private PreconditionFailedException changed() {
        return new PreconditionFailedException(
                "the object in " + site + " has changed while it was read: " + get.describe());
    }

    private final class Range extends BlockStream {
        private final long end;
        private long position;
        private @Nullable InputStream body;

        Range(long position, long end) {
            this.position = position;
            this.end = end;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (length == 0 || position == end) {
                return length == 0 ? 0 : -1;
            }
            for (int attempt = 1; ; attempt++) {
                InputStream from = body == null ? open(position, end) : body;
                body = from;
                try {
                    return take(from, into, offset, (int) Math.min(length, end - position));
                } catch (InterruptedIOException closing) {
                    throw closing;
                } catch (IOException broken) {
                    close();
                    if (attempt == S3Sender.MAX_ATTEMPTS) {
                        throw sender.unavailable(get, broken);
                    }
                }
            }
        }

        private int take(InputStream from, byte[] into, int offset, int length) throws IOException {
            int count = from.read(into, offset, length);
            if (count < 0) {
                throw new EOFException("its answer has ended early");
            } else if (position + count == end && from.read() >= 0) { // a connection is used again only after its end
                throw new IOException("its answer is longer than the object");
            }
            position += count;
            return count;
        }

        @Override
        public void close() throws IOException {
            InputStream open = body;
            body = null;
            if (open != null) {
                open.close();
            }
        }
    }
}
