package io.keplerfs.s3;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.web.BodyParts;
import io.keplerfs.web.BodyPipe;
import io.keplerfs.web.ByteRange;
import io.keplerfs.web.CollectedBody;
import io.keplerfs.web.ConnectionBudget;
import io.keplerfs.web.RefusedRequestException;
import io.keplerfs.web.Reply;
import io.keplerfs.web.WebExchange.Step;
import io.keplerfs.wire.PushedStream;
import io.netty.handler.codec.http.HttpUtil;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A request that has passed the {@link S3Dispatcher}: all that its handler knows, and all that it can do. Confined to the event loop,
 * where {@link #then} runs its steps. Whatever a handler or a step throws becomes the answer.
 *
 * <p>A handler whose operation has a body checks what it can. Then it asks for the body once, with {@link #bytes}, {@link #xml} or
 * {@link #stream}.
 */
final class Call {
    private final S3Context context;
    private final S3Exchange exchange;
    private final S3Request request;
    private final Operation operation;
    private final Requester requester;
    private final @Nullable BucketInfo bucketInfo;
    private @Nullable Permissions permissions;
    private @Nullable VerifiedBody body;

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
    }

    /** The call that a POST form or the visit of a website turns out to be. Its permissions are not checked yet. */
    Call as(S3Request described, Requester signer) {
        exchange.parsed = described;
        exchange.requester = signer;
        return new Call(context, exchange, described, operation, signer, bucketInfo);
    }

    S3Context context() {
        return context;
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

    Bucket bucket() {
        return context.cluster.bucket(request.bucket());
    }

    Permissions permissions() {
        if (permissions == null) {
            permissions = new Permissions(request, operation, requester, bucketInfo(), now());
        }
        return permissions;
    }

    /** Continues with the result. A failure becomes the answer, see {@link Failures}. */
    <T> void then(CompletableFuture<T> future, Step<T> next) {
        exchange.then(future, next);
    }

    /** Ends as the future does, but on the event loop. The store ends its calls on the loop of the node, which all requests share. */
    <T> CompletableFuture<T> onEventLoop(CompletableFuture<T> future) {
        return future.whenCompleteAsync((result, failure) -> {}, exchange.loop());
    }

    /** The checks of the body, and after its end its hashes. Refuses malformed claims. */
    VerifiedBody body() {
        if (body == null) {
            body = VerifiedBody.of(request, requester);
        }
        return body;
    }

    /** Whether the content of an object is small enough for {@link #bytes}. Refuses a request without a length. */
    boolean hasSmallContent() {
        long length = refusing(exchange::bodyLength);
        return length >= 0 && length <= context.server.limits().smallBytes();
    }

    /** Reads a document, or small content, into memory and verifies it. No body counts as an empty one. */
    void bytes(Step<byte[]> next) {
        VerifiedBody verified = body();
        long most = operation.body() == Operation.Body.CONTENT
                ? context.server.limits().smallBytes()
                : operation.body().maxBytes();
        long length = HttpUtil.isTransferEncodingChunked(exchange.request())
                ? -1
                : HttpUtil.getContentLength(exchange.request(), 0L);
        if (length > most) {
            throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.because("the body has " + length + " bytes, allowed are " + most);
        }
        Consumer<byte[]> complete = bytes -> then(requireSameBucket(), same -> next.accept(verified.bytes(bytes)));
        exchange.receive(
                length < 0 ? CollectedBody.upTo((int) most, complete) : new CollectedBody((int) length, complete));
    }

    /** Reads the body as a document with this root. */
    void xml(String root, Step<Xml> next) {
        bytes(bytes -> next.accept(Xml.parse(bytes, root)));
    }

    /** The verified content, for the store. It throws before its end if a check fails. */
    PushedStream stream() {
        VerifiedBody verified = body();
        verified.limitSize(0, operation.body().maxBytes());
        return verified.stream(rawStream());
    }

    /** Reserves memory until the request has ended, or refuses the request. */
    void reserve(long bytes) {
        exchange.transfers = true;
        try {
            exchange.reserve(bytes, ConnectionBudget.Need.REQUEST);
        } catch (RefusedRequestException refused) {
            throw Failures.explain(refused.problem());
        }
    }

    /** The body as it comes, for a reader that decodes and verifies it itself. */
    PushedStream rawStream() {
        refusing(exchange::bodyLength);
        exchange.transfers = true;
        BodyPipe pipe = refusing(exchange::newPipe);
        exchange.receive(pipe);
        return new CheckedEnd(pipe, this::requireSameBucket);
    }

    /** The client decides how long its body takes. It must not reach a bucket that another user has made under this name meanwhile. */
    private CompletableFuture<Boolean> requireSameBucket() {
        BucketInfo atStart = bucketInfo;
        return atStart == null
                ? completedFuture(true)
                : context.findBucket(atStart.name())
                        .thenCompose(present -> present.createdAt().equals(atStart.createdAt())
                                ? completedFuture(true)
                                : failedFuture(S3Error.NO_SUCH_BUCKET.because("the bucket was deleted meanwhile")));
    }

    /** The error for a failure that does not end the request. An unexpected one is logged. */
    S3Exception explain(Throwable failure) {
        return exchange.explain(failure);
    }

    void answer(Reply reply) {
        exchange.answerAfterBody(reply);
    }

    void answer(Xml result) {
        answer(Replies.xml(result));
    }

    /** Answers with bytes of an object. */
    void send(Reply head, FileSnapshot object, ByteRange range) {
        exchange.transfers = true;
        exchange.attempt(() -> exchange.send(head, object, BodyParts.of(range)));
    }

    /** Answers with the XML result of a copy or a completion. If that takes long, see {@link SlowAnswer}, only the headers of the encryption remain. */
    void answerWhenDone(Encryption encryption, CompletableFuture<Reply> result) {
        exchange.answerWhenDone(encryption, result);
    }

    /** Runs a copy or a completion, which goes on when its client has left, within the {@link JoinBudget}. */
    <T> CompletableFuture<T> join(int documentBytes, Supplier<CompletableFuture<T>> join) {
        return context.server.joins().run(requester.key().map(AccessKey::id).orElse(""), documentBytes, join);
    }

    /** Runs a put that can be repeated, and repeats it while its outcome is unknown. */
    <T> CompletableFuture<T> write(PutOptions options, Function<PutOptions, CompletableFuture<T>> put) {
        return new RepeatedWrite<>(exchange.loop(), context.server::nanoTime, id -> put.apply(options.retryOf(id)))
                .after(put.apply(options));
    }

    /** The same for a delete. */
    <T> CompletableFuture<T> delete(DeleteOptions options, Function<DeleteOptions, CompletableFuture<T>> delete) {
        return new RepeatedWrite<>(exchange.loop(), context.server::nanoTime, id -> delete.apply(options.retryOf(id)))
                .after(delete.apply(options));
    }

    private static <T> T refusing(Refusable<T> step) {
        try {
            return step.get();
        } catch (RefusedRequestException refused) {
            throw Failures.explain(refused.problem());
        }
    }

    private interface Refusable<T> {
        T get() throws RefusedRequestException;
    }
}
