package io.keplerfs.gateway.s3.call;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Changes the settings of a bucket for a call. */
public final class SettingsUpdate {
    private SettingsUpdate() {}

    /**
     * Changes the settings of the bucket, and then answers.
     *
     * @param change may run more than once, on any thread, and may refuse the request
     */
    public static void apply(Call call, UnaryOperator<BucketSettings> change, Reply success) {
        call.then(store(call, change), changed -> call.answer(success));
    }

    /** As {@link #apply}, for a request that has more to do before it answers. */
    public static CompletableFuture<BucketInfo> store(Call call, UnaryOperator<BucketSettings> change) {
        String owner = BucketAccess.ownerOf(call.bucketInfo().settings());
        UnaryOperator<BucketSettings> guarded = settings -> {
            // A slow client must not change the bucket that another user has made under this name meanwhile.
            if (!BucketAccess.ownerOf(settings).equals(owner)) {
                throw Failures.missing(call.request());
            }
            return change.apply(settings);
        };
        return Invocation.of(call, "")
                .onceInSteps(cluster -> cluster.changeBucketAsync(call.request().bucket(), guarded));
    }

    /** @param check refuses a bad document, or returns the one to keep */
    public static void put(Call call, BucketDocument document, UnaryOperator<Xml> check) {
        put(call, document, check, Replies.ok());
    }

    public static void put(Call call, BucketDocument document, UnaryOperator<Xml> check, Reply success) {
        call.body().xml(document.root, sent -> {
            String text = check.apply(sent).toString();
            apply(call, settings -> document.set(settings, text), success);
        });
    }

    /** Deleting what is not there succeeds. */
    public static void delete(Call call, BucketDocument document) {
        apply(call, document::remove, Replies.noContent());
    }
}
