package io.keplerfs.gateway.s3.object;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.FileInfo;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.bucket.BucketLifecycle;
import io.keplerfs.gateway.s3.bucket.BucketVersioning;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.Invocation;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.encryption.EncryptionHeaders;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.web.message.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** What all writes of objects have in common: their conditions and the headers of their answers. */
public final class Writes {
    private Writes() {}

    /** The store checks If-Match and If-None-Match in the step that commits. */
    public static PutOptions conditions(S3Request request) {
        Optional<String> match = tagIn(request, "If-Match");
        Optional<String> noneMatch = tagIn(request, "If-None-Match");
        PutOptions none = PutOptions.defaults();
        if (match.isPresent() && noneMatch.isPresent()) {
            throw S3Error.NOT_IMPLEMENTED
                    .because("a write may have If-Match or If-None-Match, but not both")
                    .withDetail("Header", "If-Match,If-None-Match");
        }
        return match.map(tag -> tag.equals("*") ? none.withIfPresent() : none.withIfTag(tag))
                .or(() -> noneMatch.map(tag -> tag.equals("*") ? none.withIfAbsent() : none.withIfNotTag(tag)))
                .orElse(none);
    }

    private static Optional<String> tagIn(S3Request request, String header) {
        List<String> values = request.headers().getAll(header);
        if (values.size() > 1 || values.stream().anyMatch(value -> value.contains(","))) {
            throw S3Error.NOT_IMPLEMENTED
                    .because("a write may name only one ETag in " + header)
                    .withDetail("Header", header);
        }
        return values.stream().findFirst().map(ETag::toTag);
    }

    /** Saves a client that waits for 100 Continue from sending a large body in vain. Completes with true, or fails. */
    static CompletableFuture<Boolean> checkEarly(Call call, PutOptions conditions) {
        // The object that fails the condition of a retry may be that of its first attempt.
        if (!call.request().hasHeader("Expect")
                || conditions.equals(PutOptions.defaults())
                || Invocation.mayBeRetry(call.request())) {
            return completedFuture(true);
        }
        // So may that of a first attempt which a proxy has sent twice. The put then goes on, and gets the first
        // outcome.
        Invocation put = Invocation.of(call, NewObject.PUT);
        return call.bucket().findAsync(call.request().key()).thenCompose(present -> {
            if (present.isEmpty() && conditions.onlyIfPresent()) {
                return put.refuseUnlessDone(nothingToMatch());
            } else if (present.filter(object -> excludes(conditions, object)).isPresent()) {
                return put.refuseUnlessDone(failed(call, conditionOf(call.request()), present));
            }
            return completedFuture(true);
        });
    }

    private static boolean excludes(PutOptions conditions, FileInfo object) {
        return conditions.onlyIfAbsent()
                || !conditions.ifTag().map(object::hasTag).orElse(true)
                || conditions.ifNotTag().map(object::hasTag).orElse(false);
    }

    /** For {@link CompletableFuture#exceptionallyCompose} on a put, a copy or a completion. */
    public static <T> Function<Throwable, CompletableFuture<T>> explainCondition(Call call) {
        return explainCondition(call, call.request().key(), conditionOf(call.request()));
    }

    /** The store names its own ETags, which no client of S3 has seen. So the object is read for the message. */
    static <T> Function<Throwable, CompletableFuture<T>> explainCondition(Call call, String key, String condition) {
        return Failures.on(
                PreconditionFailedException.class,
                refused -> condition.isEmpty()
                        ? failedFuture(refused)
                        : call.onEventLoop(call.bucket().findAsync(key))
                                .exceptionally(unread -> Optional.empty())
                                .thenCompose(present -> failedFuture(failed(call, condition, present))));
    }

    /** The name of the header. Empty if the write has no condition. */
    private static String conditionOf(S3Request request) {
        return Stream.of("If-Match", "If-None-Match")
                .filter(request::hasHeader)
                .findFirst()
                .orElse("");
    }

    /** An ETag is a hash of the content, so only a caller that may read the object learns it. */
    private static S3Exception failed(Call call, String condition, Optional<FileInfo> present) {
        String etag = present.filter(object -> call.permissions().allowsToRead(object))
                .map(object -> ". It has the ETag " + ETag.of(object) + " now")
                .orElse("");
        return S3Error.PRECONDITION_FAILED
                .because(condition + " excludes the object" + etag)
                .withDetail("Condition", condition);
    }

    public static S3Exception nothingToMatch() {
        return S3Error.NO_SUCH_KEY.because("If-Match needs an object, but the key does not exist");
    }

    /** An object that another attempt has written has the data key of that attempt. */
    static Encryption encryptionOf(Call call, FileInfo written, Encryption own) {
        return own instanceof Encryption.Aes && call.exchange().patience().isAnsweredFromStore()
                ? call.context().encryptionKeys.open(written.notes(), EncryptionHeaders.ofCustomer(call.request()))
                : own;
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
