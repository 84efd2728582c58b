package io.keplerfs.gateway.s3.call;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.gateway.s3.permission.AclReader;
import io.keplerfs.gateway.s3.permission.Permissions;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.Requester;
import io.keplerfs.gateway.web.WebExchange.Step;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.Xml;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request whose operation, sender and bucket are known: all that its handler knows. Confined to the event loop, where {@link #then}
 * runs its steps. Whatever a handler or a step throws becomes the answer.
 */
public final class Call {
    private final S3Context context;
    private final S3Exchange exchange;
    private final S3Request request;
    private final Operation operation;
    private final Requester requester;
    private final @Nullable BucketInfo bucketInfo;
    private final @Nullable Permissions permissions;
    private final RequestBody body;

    /** @param bucketInfo null for ListBuckets and CreateBucket */
    public Call(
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
    public Call as(S3Request described, Requester signer) {
        exchange.attribute(described, signer);
        return new Call(context, exchange, described, operation, signer, bucketInfo);
    }

    public S3Context context() {
        return context;
    }

    public S3Exchange exchange() {
        return exchange;
    }

    public S3Request request() {
        return request;
    }

    public Operation operation() {
        return operation;
    }

    public Requester requester() {
        return requester;
    }

    public Instant now() {
        return context.server.now();
    }

    /** The bucket as it was when the request began. */
    public BucketInfo bucketInfo() {
        return Objects.requireNonNull(bucketInfo, "this operation has no bucket");
    }

    /** The client decides how long its body takes. It must not reach a bucket that another user has made under this name meanwhile. */
    public CompletableFuture<Boolean> requireSameBucket() {
        if (bucketInfo == null) {
            return completedFuture(true);
        }
        Instant createdAt = bucketInfo.createdAt();
        return context.findBucket(bucketInfo.name())
                .thenCompose(present -> present.createdAt().equals(createdAt)
                        ? completedFuture(true)
                        : failedFuture(S3Error.NO_SUCH_BUCKET.because("the bucket was deleted meanwhile")));
    }

    /** The cluster for this request. Its writes end when the client gives up. */
    public KeplerCluster cluster() {
        return exchange.patience().bind(context.cluster);
    }

    public Bucket bucket() {
        return cluster().bucket(request.bucket());
    }

    public Permissions permissions() {
        return Objects.requireNonNull(permissions, "this operation has no bucket");
    }

    public RequestBody body() {
        return body;
    }

    /** Continues with the result. A failure becomes the answer, see {@link io.keplerfs.gateway.s3.protocol.Failures}. */
    public <T> void then(CompletableFuture<T> future, Step<T> next) {
        exchange.then(future, next);
    }

    /** Continues when the node knows each user to whom the headers or the ACL in the document grant something, if that user exists. */
    public void withGrantees(byte[] document, Runnable next) {
        if (AclReader.needsNewestUsers(request, document, context.users())) {
            then(context.keys.catchUp(), done -> next.run());
        } else {
            next.run();
        }
    }

    /** Ends as the future does, but on the event loop. The store ends its calls on the loop of the node, which all requests share. */
    public <T> CompletableFuture<T> onEventLoop(CompletableFuture<T> future) {
        return future.whenCompleteAsync((result, failure) -> {}, exchange.loop());
    }

    public void answer(Reply reply) {
        exchange.answerAfterBody(reply);
    }

    public void answer(Xml result) {
        answer(Replies.xml(result));
    }
}
