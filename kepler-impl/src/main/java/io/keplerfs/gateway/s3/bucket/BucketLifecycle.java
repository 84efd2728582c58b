package io.keplerfs.gateway.s3.bucket;

import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.call.Call;
import io.keplerfs.gateway.s3.call.SettingsUpdate;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.web.message.HttpDate;
import io.keplerfs.gateway.web.message.Reply;
import io.netty.handler.codec.http.HttpHeaders;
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
        Reply reply = BucketDocument.LIFECYCLE.reply(call.bucketInfo().settings());
        // It means nothing without transitions, but Terraform waits until it reads this default back.
        reply.headers().set("x-amz-transition-default-minimum-object-size", "all_storage_classes_128K");
        call.answer(reply);
    }

    public static void put(Call call) {
        SettingsUpdate.put(call, BucketDocument.LIFECYCLE, Lifecycle::checked);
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
