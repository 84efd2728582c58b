package io.keplerfs.s3;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.web.Reply;
import io.keplerfs.web.WebExchange.Step;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request whose operation, sender and bucket are known: all that its handler knows. Confined to the event loop, where {@link #then}
 * runs its steps. Whatever a handler or a step throws becomes the answer.
 */
final class Call {
    private final S3Context context;
    private final S3Exchange exchange;
    private final S3Request request;
    private final Operation operation;
    private final Requester requester;
    private final @Nullable BucketInfo bucketInfo;
    private final @Nullable Permissions permissions;
    private final RequestBody body;

    /** @param bucketInfo null for ListBuckets and CreateBucket */
    Call(
            S3Context context,
            S3Exchange exchange,
            S3Request request,
            Operation operation,
            Requester requester,
            @Nullable BucketInfo bucketInfo) {
        this.context = context;
        this.exchange = exchange;
        this.request = request;
        this.operation = operation;
        this.requester = requester;
        this.bucketInfo = bucketInfo;
        this.permissions =
                bucketInfo == null ? null : new Permissions(request, operation, requester, bucketInfo, now());
        this.body = new RequestBody(this);
    }

    /** The call that a POST form or the visit of a website turns out to be. Its permissions are not checked yet. */
    Call as(S3Request described, Requester signer) {
        exchange.attribute(described, signer);
        return new Call(context, exchange, described, operation, signer, bucketInfo);
    }

    S3Context context() {
        return context;
    }

    S3Exchange exchange() {
        return exchange;
    }

    S3Request request() {
        return request;
    }

    Operation operation() {
        return operation;
    }

    Requester requester() {
        return requester;
    }

    Instant now() {
        return context.server.now();
    }

    /** The bucket as it was when the request began. */
    BucketInfo bucketInfo() {
        return Objects.requireNonNull(bucketInfo, "this operation has no bucket");
    }

    boolean hasBucket() {
        return bucketInfo != null;
    }

    Bucket bucket() {
        return context.cluster.bucket(request.bucket());
    }

    Permissions permissions() {
        return Objects.requireNonNull(permissions, "this operation has no bucket");
    }

    RequestBody body() {
        return body;
    }

    /** Continues with the result. A failure becomes the answer, see {@link Failures}. */
    <T> void then(CompletableFuture<T> future, Step<T> next) {
        exchange.then(future, next);
    }

    /** Ends as the future does, but on the event loop. The store ends its calls on the loop of the node, which all requests share. */
    <T> CompletableFuture<T> onEventLoop(CompletableFuture<T> future) {
        return future.whenCompleteAsync((result, failure) -> {}, exchange.loop());
    }

    void answer(Reply reply) {
        exchange.answerAfterBody(reply);
    }

    void answer(Xml result) {
        answer(Replies.xml(result));
    }
}
