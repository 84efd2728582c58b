package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.io.Closeables;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.NotFoundException;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.EncryptionHeaders;
import io.keplerfs.gateway.s3.protocol.CopySourceHeader;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.ContentHashes;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.ByteRange;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The object that a copy reads. The caller may read it, and it meets the conditions of the request. */
public record CopySource(ObjectName name, FileSnapshot stored, Encryption encryption) {
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d{1,18})-(\\d{1,18})");

    public static CompletableFuture<CopySource> open(Call call) {
        CopySourceHeader named = CopySourceHeader.parse(
                call.request().header(CopySourceHeader.NAME).orElseThrow());
        return call.context().findBucket(named.bucket()).thenCompose(bucket -> {
            ObjectName name = new ObjectName(call, bucket, named.key(), named.versionId());
            return name.open(call.permissions().toRead(bucket, named.key(), named.versionId()))
                    .thenApply(stored -> checked(call, name, stored))
                    .exceptionallyCompose(
                            Failures.on(S3Exception.class, refused -> failedFuture(aboutSource(refused))));
        });
    }

    private static CopySource checked(Call call, ObjectName name, FileSnapshot stored) {
        Encryption encryption = call.context()
                .encryptionKeys
                .open(stored.info().notes(), EncryptionHeaders.ofCustomerForSource(call.request()));
        ObjectConditions conditions = new ObjectConditions(call.request(), CopySourceHeader.NAME + "-", stored.info());
        conditions.requireExpected();
        conditions.requireUnknownToClient();
        return new CopySource(name, stored, encryption);
    }

    /** Drops the headers about a delete marker, which the client would take for those of the target. */
    private static S3Exception aboutSource(S3Exception refused) {
        S3Error error = refused.error() == S3Error.METHOD_NOT_ALLOWED ? S3Error.INVALID_REQUEST : refused.error();
        return refused.restated(error, "the source of the copy: " + refused.getMessage());
    }

    public FileInfo info() {
        return stored.info();
    }

    ByteRange whole() {
        return new ByteRange(0, info().sizeBytes());
    }

    /** The range that UploadPartCopy asks for. */
    public ByteRange range(S3Request request) {
        return request.header(CopySourceHeader.NAME + "-range").map(this::range).orElse(whole());
    }

    private ByteRange range(String text) {
        Matcher range = RANGE.matcher(text);
        if (!range.matches()) {
            throw S3Exception.invalidArgument(
                    CopySourceHeader.NAME + "-range",
                    text,
                    CopySourceHeader.NAME + "-range must be bytes=first-last, not '" + text + "'");
        }
        long first = Long.parseLong(range.group(1));
        long last = Long.parseLong(range.group(2));
        if (first > last || last >= info().sizeBytes()) {
            throw S3Exception.invalidArgument(
                    CopySourceHeader.NAME + "-range",
                    text,
                    text + " does not lie within the " + info().sizeBytes() + " bytes of the source");
        }
        return new ByteRange(first, last - first + 1);
    }

    /** Passes the plain text of a range to a write, for a copy that cannot share the stored bytes. */
    public <T> CompletableFuture<T> read(
            ByteRange range, ChecksumAlgorithm algorithm, Function<ContentHashes.Reader, CompletableFuture<T>> write) {
        return ObjectPart.decrypt(name.call(), stored, range, encryption).thenCompose(plain -> {
            ContentHashes.Reader content =
                    new ContentHashes.Reader(plain.stream(range.first(), range.length()), algorithm);
            return write.apply(content).whenComplete((written, failure) -> Closeables.closeQuietly(content));
        });
    }

    /** A retry of the client finds the new version, or learns what else is gone. */
    public static <T> CompletableFuture<T> replaced(NotFoundException gone) {
        return failedFuture(new S3Exception(
                S3Error.SLOW_DOWN, "the source was replaced or deleted during the copy. Try again", gone));
    }

    public Reply describe(Reply reply) {
        name.idOf(info()).ifPresent(id -> reply.headers().set(CopySourceHeader.NAME + "-version-id", id));
        return reply;
    }
}
