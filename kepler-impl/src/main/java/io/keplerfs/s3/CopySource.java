package io.keplerfs.s3;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.Splitter;
import com.google.common.io.Closeables;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.NotFoundException;
import io.keplerfs.web.ByteRange;
import io.keplerfs.web.Reply;
import io.keplerfs.wire.PercentEncoding;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The object that a copy reads. The caller may read it, and it meets the conditions of the request. */
record CopySource(ObjectName name, FileSnapshot stored, Encryption encryption) {
    static final String HEADER = "x-amz-copy-source";
    private static final String VERSION = "?versionId=";
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d{1,18})-(\\d{1,18})");

    static CompletableFuture<CopySource> open(Call call) {
        Name named = Name.parse(call.request().header(HEADER).orElseThrow());
        return call.context().findBucket(named.bucket).thenCompose(bucket -> {
            ObjectName name = new ObjectName(call, bucket, named.key, named.versionId);
            return name.open(call.permissions().toRead(bucket, named.key, named.versionId))
                    .thenApply(stored -> checked(call, name, stored))
                    .exceptionallyCompose(
                            Failures.on(S3Exception.class, refused -> failedFuture(aboutSource(refused))));
        });
    }

    /** The source that a header names, as {@code bucket/key}. */
    static String pathIn(String header) {
        Name named = Name.parse(header);
        return named.bucket + "/" + named.key;
    }

    private static CopySource checked(Call call, ObjectName name, FileSnapshot stored) {
        Encryption encryption = call.context()
                .encryptionKeys
                .open(stored.info().notes(), WrappingKey.ofCustomerForSource(call.request()));
        ObjectConditions conditions = new ObjectConditions(call.request(), HEADER + "-", stored.info());
        conditions.requireExpected();
        if (conditions.isKnownToClient()) {
            throw conditions.failed();
        }
        return new CopySource(name, stored, encryption);
    }

    /** Drops the headers about a delete marker, which the client would take for those of the target. */
    private static S3Exception aboutSource(S3Exception refused) {
        S3Error error = refused.error() == S3Error.METHOD_NOT_ALLOWED ? S3Error.INVALID_REQUEST : refused.error();
        return new S3Exception(error, "the source of the copy: " + refused.getMessage(), refused);
    }

    FileInfo info() {
        return stored.info();
    }

    ByteRange whole() {
        return new ByteRange(0, info().sizeBytes());
    }

    /** The range that UploadPartCopy asks for. */
    ByteRange range(S3Request request) {
        return request.header(HEADER + "-range").map(this::range).orElse(whole());
    }

    private ByteRange range(String text) {
        Matcher range = RANGE.matcher(text);
        if (!range.matches()) {
            throw S3Error.INVALID_ARGUMENT.because(HEADER + "-range must be bytes=first-last, not '" + text + "'");
        }
        long first = Long.parseLong(range.group(1));
        long last = Long.parseLong(range.group(2));
        if (first > last || last >= info().sizeBytes()) {
            throw S3Error.INVALID_RANGE.because(
                    text + " does not lie within the " + info().sizeBytes() + " bytes of the source");
        }
        return new ByteRange(first, last - first + 1);
    }

    /** Passes the plain text of a range to a write, for a copy that cannot share the stored bytes. */
    <T> CompletableFuture<T> read(
            ByteRange range,
            Optional<ChecksumAlgorithm> algorithm,
            Function<ContentHashes.Reader, CompletableFuture<T>> write) {
        return DecryptedSnapshot.of(name.call(), stored, encryption).thenCompose(plain -> {
            ContentHashes.Reader content =
                    new ContentHashes.Reader(plain.stream(range.first(), range.length()), algorithm);
            return write.apply(content).whenComplete((written, failure) -> Closeables.closeQuietly(content));
        });
    }

    /** A retry of the client finds the new version, or learns what else is gone. */
    static <T> CompletableFuture<T> replaced(NotFoundException gone) {
        return failedFuture(new S3Exception(
                S3Error.SLOW_DOWN, "the source was replaced or deleted during the copy. Try again", gone));
    }

    Reply describe(Reply reply) {
        name.idOf(info()).ifPresent(id -> reply.headers().set(HEADER + "-version-id", id));
        return reply;
    }

    private record Name(String bucket, String key, Optional<String> versionId) {
        static Name parse(String header) {
            int mark = header.indexOf(VERSION);
            String path = decode(mark < 0 ? header : header.substring(0, mark));
            List<String> names = Splitter.on('/').limit(2).splitToList(path.startsWith("/") ? path.substring(1) : path);
            if (names.size() < 2 || names.contains("")) {
                throw S3Error.INVALID_ARGUMENT.because(HEADER + " must be bucket/key, not '" + header + "'");
            }
            return new Name(
                    names.get(0),
                    names.get(1),
                    mark < 0 ? Optional.empty() : Optional.of(header.substring(mark + VERSION.length())));
        }

        private static String decode(String encoded) {
            try {
                return PercentEncoding.decode(encoded);
            } catch (IllegalArgumentException malformed) {
                throw new S3Exception(S3Error.INVALID_ARGUMENT, HEADER + " must be percent-encoded UTF-8", malformed);
            }
        }
    }
}
