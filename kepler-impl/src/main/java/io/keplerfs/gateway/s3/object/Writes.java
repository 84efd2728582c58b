package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.bucket.BucketLifecycle;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What all writes of objects have in common: their conditions and the headers of their answers. */
public final class Writes {
    private Writes() {}

    /** The store checks If-Match and If-None-Match in the step that commits. */
    public static PutOptions conditions(S3Request request) {
        Optional<String> match = tagIn(request, "If-Match");
        Optional<String> noneMatch = tagIn(request, "If-None-Match");
        PutOptions none = PutOptions.defaults();
        if (match.isPresent() && noneMatch.isPresent()) {
            throw S3Error.NOT_IMPLEMENTED.because("a write may have If-Match or If-None-Match, but not both");
        }
        return match.map(tag -> tag.equals("*") ? none.withIfPresent() : none.withIfTag(tag))
                .or(() -> noneMatch.map(tag -> tag.equals("*") ? none.withIfAbsent() : none.withIfNotTag(tag)))
                .orElse(none);
    }

    private static Optional<String> tagIn(S3Request request, String header) {
        List<String> values = request.headers().getAll(header);
        if (values.size() > 1 || values.stream().anyMatch(value -> value.contains(","))) {
            throw S3Error.NOT_IMPLEMENTED.because("a write may name only one ETag in " + header);
        }
        return values.stream().findFirst().map(ETag::toTag);
    }

    /** Saves a client that waits for 100 Continue from sending a large body in vain. Completes with true, or fails. */
    static CompletableFuture<Boolean> checkEarly(Call call, PutOptions conditions) {
        if (!call.request().hasHeader("Expect") || conditions.equals(PutOptions.defaults())) {
            return completedFuture(true);
        }
        return call.bucket().findAsync(call.request().key()).thenApply(present -> {
            if (present.isEmpty() && conditions.onlyIfPresent()) {
                throw nothingToMatch();
            } else if (present.filter(object -> excludes(conditions, object)).isPresent()) {
                throw S3Error.PRECONDITION_FAILED.because(
                        "a condition of the request excludes the object that the key has now");
            }
            return true;
        });
    }

    private static boolean excludes(PutOptions conditions, FileInfo object) {
        return conditions.onlyIfAbsent()
                || !conditions.ifTag().map(object::hasTag).orElse(true)
                || conditions.ifNotTag().map(object::hasTag).orElse(false);
    }

    public static S3Exception nothingToMatch() {
        return S3Error.NO_SUCH_KEY.because("If-Match needs an object, but the key does not exist");
    }

    /** Adds the headers that every write of an object answers. */
    public static Reply describe(Call call, FileInfo written, Encryption encryption, Reply reply) {
        if (written.versioned()) {
            reply.headers().set(BucketVersioning.ID_HEADER, BucketVersioning.idOf(written));
        }
        encryption.describe(reply.headers());
        BucketLifecycle.describe(call, written, reply.headers());
        return reply;
    }
}
