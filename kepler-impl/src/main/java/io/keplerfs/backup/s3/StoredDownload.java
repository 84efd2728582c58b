package io.keplerfs.backup.s3;

import com.google.common.base.Ascii;
import com.google.common.io.ByteStreams;
import com.google.common.primitives.Longs;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.follow.targets.TargetAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An answer to GetObject that has the bytes as they are stored. Google and R2 unpack an object with {@code Content-Encoding: gzip}
 * unless the request accepts gzip. If it does, R2 and many proxies pack the other objects. So only a second request accepts it.
 *
 * @param get gives these bytes again
 * @param sizeBytes of the stored bytes, also if the answer does not tell it
 */
record StoredDownload(SiteRequest get, TargetAnswer answer, long sizeBytes) {
    /** The caller closes the body of the answer. */
    static StoredDownload open(S3Sender sender, S3Source.Listed listed) throws IOException {
        SiteRequest plain = SiteRequest.of("GET", listed.key()).withHeader(S3Sender.ACCEPT_ENCODING, "identity");
        TargetAnswer first = sender.send(plain, opened -> opened);
        OptionalLong length = lengthOf(first);
        boolean isListed = isOf(first, listed);
        boolean isUnpacked = !isGzip(first, "Content-Encoding") && isGzip(first, "x-goog-stored-content-encoding");
        if (length.isPresent() && !isUnpacked && (!isListed || length.getAsLong() == listed.sizeBytes())) {
            return new StoredDownload(plain, first, length.getAsLong());
        }
        first.body().close();
        long sizeBytes = isListed ? listed.sizeBytes() : newSize(sender, listed.key());
        if (!isGzip(first, "Content-Encoding")) {
            SiteRequest packed = plain.withHeader(S3Sender.ACCEPT_ENCODING, "gzip");
            TargetAnswer second = sender.send(packed, opened -> opened);
            if (!isGzip(second, "Content-Encoding")) {
                return of(packed, second, sizeBytes);
            } else if (isUnpacked || lengthOf(second).equals(OptionalLong.of(sizeBytes))) {
                return of(packed, second, sizeBytes);
            }
            second.body().close();
            if (lengthOf(second).isEmpty() && !hasLength(sender, plain, sizeBytes)) {
                return of(packed, sender.send(packed, opened -> opened), sizeBytes);
            }
        }
        return of(plain, sender.send(plain, opened -> opened), sizeBytes);
    }

    private static StoredDownload of(SiteRequest get, TargetAnswer answer, long expectedBytes) {
        return new StoredDownload(get, answer, lengthOf(answer).orElse(expectedBytes));
    }

    /** A proxy may drop the ETag. */
    private static boolean isOf(TargetAnswer answer, S3Source.Listed listed) {
        String etag = S3Source.unquoted(new ObjectHead(answer.statusCode(), answer.headers()).etag());
        return etag.equals(listed.etag()) || (etag.isEmpty() && lengthOf(answer).isEmpty());
    }

    /** The length of an object that was replaced after its listing. */
    private static long newSize(S3Sender sender, String key) throws IOException {
        ObjectHead head = ObjectHead.of(sender, key, Optional.empty());
        return head.headers()
                .firstValue("x-goog-stored-content-length")
                .or(() -> head.headers().firstValue("Content-Length"))
                .filter(any -> head.status() / 100 == 2)
                .map(Longs::tryParse)
                .orElseThrow(() -> new PreconditionFailedException(
                        "the object has changed since it was listed, and the source does not tell its new length."
                                + " Repeat the import"));
    }

    /** If no answer tells a length, only counting shows which of them has the stored bytes. */
    private static boolean hasLength(S3Sender sender, SiteRequest get, long sizeBytes) throws IOException {
        return sender.send(get, answer -> {
            try (InputStream body = answer.body()) {
                return ByteStreams.limit(body, sizeBytes + 1).transferTo(OutputStream.nullOutputStream()) == sizeBytes;
            }
        });
    }

    private static OptionalLong lengthOf(TargetAnswer answer) {
        return ObjectHead.number(answer.headers(), "Content-Length");
    }

    private static boolean isGzip(TargetAnswer answer, String header) {
        return Ascii.toLowerCase(answer.headers().firstValue(header).orElse("")).contains("gzip");
    }
}
