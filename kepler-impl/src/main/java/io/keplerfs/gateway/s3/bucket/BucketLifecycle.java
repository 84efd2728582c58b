package io.keplerfs.gateway.s3.bucket;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.HttpDate;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;

/** Serves the {@link Lifecycle} of a bucket, and tells clients when their objects expire. {@link LifecycleRounds} applies it. */
public final class BucketLifecycle {
    private static final Function<BucketInfo, Optional<Lifecycle>> PARSED =
            BucketDocument.LIFECYCLE.reader(Lifecycle::of);

    private BucketLifecycle() {}

    static Optional<Lifecycle> of(BucketInfo bucket) {
        return PARSED.apply(bucket);
    }

    public static void get(Call call) {
        call.answer(
                withMinimumSize(BucketDocument.LIFECYCLE.reply(call.bucketInfo().settings())));
    }

    public static void put(Call call) {
        SettingsUpdate.put(call, BucketDocument.LIFECYCLE, Lifecycle::checked, withMinimumSize(Replies.ok()));
    }

    /** It means nothing without transitions, but Terraform waits until it reads this default back. */
    private static Reply withMinimumSize(Reply reply) {
        reply.headers().set("x-amz-transition-default-minimum-object-size", "all_storage_classes_128K");
        return reply;
    }

    /** Adds the headers that tell when a rule aborts the upload of the request. */
    @CanIgnoreReturnValue
    public static Reply describeUpload(Call call, Instant begunAt, Reply reply) {
        of(call.bucketInfo())
                .flatMap(rules -> rules.uploadExpiry(call.request().key(), begunAt))
                .ifPresent(expiry -> reply.headers()
                        .set("x-amz-abort-date", HttpDate.format(expiry.time()))
                        .set("x-amz-abort-rule-id", PercentEncoding.PATH.encode(expiry.rule())));
        return reply;
    }

    /** Adds the header of a write, or of a read that names no version. */
    public static void describe(Call call, FileInfo current, HttpHeaders answer) {
        of(call.bucketInfo())
                .filter(rules -> !call.request().hasParameter("versionId"))
                .flatMap(rules -> rules.expiry(current))
                .ifPresent(expiry -> answer.set(
                        "x-amz-expiration",
                        "expiry-date=\"" + HttpDate.format(expiry.time()) + "\", rule-id=\""
                                + PercentEncoding.PATH.encode(expiry.rule()) + "\""));
    }
}
