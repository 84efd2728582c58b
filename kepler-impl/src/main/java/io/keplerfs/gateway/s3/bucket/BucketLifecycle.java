package io.keplerfs.gateway.s3.bucket;

import com.google.common.collect.MapMaker;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.base.expiry.Lifecycle;
import io.keplerfs.base.expiry.LifecycleXml;
import io.keplerfs.base.expiry.RefusedRuleException;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.HttpDate;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Serves the lifecycle configuration of a bucket, and tells clients when their objects expire, by that or by its expiry rules. */
public final class BucketLifecycle {
    private static final Function<BucketInfo, Optional<Lifecycle>> PARSED = BucketDocument.LIFECYCLE.reader(
            document -> withS3Errors(() -> LifecycleXml.read(document, LifecycleXml.REAL_DAY)));

    /** By the identity of the settings, so that no request parses them again. */
    private static final ConcurrentMap<BucketSettings, Lifecycle> EXPIRY =
            new MapMaker().weakKeys().makeMap();

    private BucketLifecycle() {}

    private static <T> T withS3Errors(Supplier<T> reader) {
        try {
            return reader.get();
        } catch (RefusedRuleException refused) {
            S3Error error = switch (refused.reason()) {
                case MALFORMED_XML -> S3Error.MALFORMED_XML;
                case INVALID_ARGUMENT -> S3Error.INVALID_ARGUMENT;
                case INVALID_REQUEST -> S3Error.INVALID_REQUEST;
                case NOT_IMPLEMENTED -> S3Error.NOT_IMPLEMENTED;
            };
            throw new S3Exception(error, String.valueOf(refused.getMessage()), refused);
        }
    }

    private static Optional<Lifecycle.Expiry> earliest(
            BucketInfo bucket, Function<Lifecycle, Optional<Lifecycle.Expiry>> expiry) {
        Optional<Lifecycle.Expiry> ofS3 = PARSED.apply(bucket).flatMap(expiry);
        if (!bucket.settings().notes().containsKey(ExpiryNote.RULES)) {
            return ofS3;
        }
        Lifecycle own = EXPIRY.computeIfAbsent(bucket.settings(), settings -> Lifecycle.of(settings.expiry()));
        return Stream.concat(ofS3.stream(), expiry.apply(own).stream())
                .min(Comparator.comparing(Lifecycle.Expiry::time));
    }

    public static void get(Call call) {
        call.answer(
                withMinimumSize(BucketDocument.LIFECYCLE.reply(call.bucketInfo().settings())));
    }

    public static void put(Call call) {
        SettingsUpdate.put(
                call,
                BucketDocument.LIFECYCLE,
                document -> withS3Errors(() -> LifecycleXml.checked(document)),
                withMinimumSize(Replies.ok()));
    }

    /** It means nothing without transitions, but Terraform waits until it reads this default back. */
    private static Reply withMinimumSize(Reply reply) {
        reply.headers().set("x-amz-transition-default-minimum-object-size", "all_storage_classes_128K");
        return reply;
    }

    /** Adds the headers that tell when a rule aborts the upload of the request. */
    @CanIgnoreReturnValue
    public static Reply describeUpload(Call call, Instant begunAt, Reply reply) {
        earliest(call.bucketInfo(), rules -> rules.uploadExpiry(call.request().key(), begunAt))
                .ifPresent(expiry -> reply.headers()
                        .set("x-amz-abort-date", HttpDate.format(expiry.time()))
                        .set("x-amz-abort-rule-id", PercentEncoding.PATH.encode(expiry.rule())));
        return reply;
    }

    /** Adds the header of a write, or of a read that names no version. */
    public static void describe(Call call, FileInfo current, HttpHeaders answer) {
        earliest(call.bucketInfo(), rules -> rules.expiry(current))
                .filter(expiry -> !call.request().hasParameter("versionId"))
                .ifPresent(expiry -> answer.set(
                        "x-amz-expiration",
                        "expiry-date=\"" + HttpDate.format(expiry.time()) + "\", rule-id=\""
                                + PercentEncoding.PATH.encode(expiry.rule()) + "\""));
    }
}
