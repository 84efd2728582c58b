package io.keplerfs.gateway.s3.call;

import io.keplerfs.FileSnapshot;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.gateway.s3.encryption.Encryption;
import io.keplerfs.gateway.s3.protocol.ErrorDetails;
import io.keplerfs.gateway.s3.protocol.Failures;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.Replies;
import io.keplerfs.gateway.s3.protocol.Router;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.Requester;
import io.keplerfs.gateway.web.ConnectionBudget;
import io.keplerfs.gateway.web.HttpConnection;
import io.keplerfs.gateway.web.JoinBudget;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.BodyPipe;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.DiscardedBody;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.text.BodyParts;
import io.keplerfs.text.ByteRange;
import io.keplerfs.text.Xml;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.EventExecutor;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One request to the S3 port as its connection sees it: who pays for it, and what each answer looks like. Thread-safe. */
public final class S3Exchange extends WebExchange {
    private static final Logger log = LoggerFactory.getLogger(S3Exchange.class);

    private final S3Context context;
    private final Consumer<S3Exchange> handler;
    private final String id;

    /** This and the next fields are known as far as the request has passed its checks. */
    private volatile @Nullable S3Request parsed;

    private volatile @Nullable Operation operation;
    private volatile Requester requester = Requester.ANONYMOUS;

    /** What every answer gets besides its own headers, also an error. */
    private volatile Map<String, String> corsHeaders = Map.of();

    /** Whether the request has reached its handler. */
    private volatile boolean admitted;

    /** Whether the request has no body that counts, and has ended. */
    private volatile boolean endedWithoutBody;

    /** Null once it has run, or once a handler has asked for the body, which can be read only once. */
    private volatile @Nullable Consumer<Runnable> beforeDenial;

    /** Whether the bytes of an object flow. */
    private volatile boolean transfers;

    /** The error that was answered, for the audit log. */
    private volatile @Nullable S3Error error;

    public S3Exchange(HttpConnection connection, HttpRequest head, S3Context context, Consumer<S3Exchange> handler) {
        super(connection, head);
        this.context = context;
        this.handler = handler;
        this.id = context.newRequestId();
    }

    @Override
    protected void serve() {
        handler.accept(this);
    }

    public S3Request parse() {
        S3Request request =
                S3Request.parse(request(), sender(), context.options.domains(), context.options.webDomains());
        parsed = request;
        return request;
    }

    public Operation route(S3Request request) {
        Operation routed = Router.route(request);
        operation = routed;
        return routed;
    }

    /** Makes the signer pay. Errors and the audit log speak of this request. */
    public void attribute(S3Request request, Requester signer) {
        parsed = request;
        requester = signer;
    }

    public void allowOrigin(Map<String, String> headers) {
        corsHeaders = headers;
    }

    /** Passes the request to its handler: at once if that reads a body, and else when the request has ended. */
    public void admit(Operation.Body body, Runnable handle) {
        admitted = true;
        if (body == Operation.Body.NONE && !endedWithoutBody) {
            super.receive(new DiscardedBody(context.server.limits().smallBytes(), () -> {
                endedWithoutBody = true;
                attempt(handle::run);
            }));
        } else {
            handle.run();
        }
    }

    /** Gives the first AccessDenied to a step, which serves the request again or runs its argument to send the denial. */
    public void beforeDenial(Consumer<Runnable> step) {
        beforeDenial = step;
    }

    @Override
    public void receive(BodyReceiver receiver) {
        beforeDenial = null;
        super.receive(receiver);
    }

    /** Reserves memory until the request has ended, or refuses the request. */
    public void hold(long bytes) {
        transfers = true;
        try {
            reserve(bytes, ConnectionBudget.Need.REQUEST);
        } catch (RefusedRequestException refused) {
            throw Failures.explain(refused.problem());
        }
    }

    /** Lets a large body come, or refuses the request for lack of memory. */
    BodyPipe receivePiped() {
        transfers = true;
        try {
            BodyPipe pipe = newPipe();
            receive(pipe);
            return pipe;
        } catch (RefusedRequestException refused) {
            throw Failures.explain(refused.problem());
        }
    }

    /** Answers with bytes of an object. */
    public void sendObject(Reply head, FileSnapshot object, ByteRange range) {
        transfers = true;
        attempt(() -> send(head, object, BodyParts.of(range)));
    }

    /** Runs a copy or a completion within the {@link JoinBudget}. */
    public <T> CompletableFuture<T> join(int documentBytes, Supplier<CompletableFuture<T>> join) {
        patience().countFromNextCommit();
        return context.server.joins().run(requester.key().map(AccessKey::id).orElse(""), documentBytes, join);
    }

    /** Anonymous callers are strangers. Only their transfers, which need reserved memory, share one account. */
    @Override
    protected String payer() {
        return requester.key().map(AccessKey::id).orElse(transfers ? "anonymous callers of S3" : "");
    }

    @Override
    protected void answerFailure(Throwable failure) {
        S3Request request = parsed;
        Consumer<Runnable> step = beforeDenial;
        if (step != null
                && CompletionFailures.unwrap(failure) instanceof S3Exception refusal
                && refusal.error() == S3Error.ACCESS_DENIED) {
            beforeDenial = null;
            step.accept(() -> answerAfterBody(replyTo(failure)));
        } else if (request != null && CompletionFailures.unwrap(failure) instanceof NotFoundException) {
            // The store does not say whether the bucket was deleted meanwhile.
            then(context.findBucket(request.bucket()), bucket -> answerAfterBody(replyTo(failure)));
        } else {
            answerAfterBody(replyTo(failure));
        }
    }

    Reply replyTo(Throwable failure) {
        return replyTo(explain(failure));
    }

    /** The error for a failure, also for one that does not end the request. An unexpected one is logged. */
    public S3Exception explain(Throwable failure) {
        S3Request request = parsed;
        if (request != null && CompletionFailures.unwrap(failure) instanceof NotFoundException) {
            return Failures.missing(request);
        }
        return Failures.explain(failure).orElseGet(() -> internal(failure));
    }

    @Override
    protected Reply replyTo(Problem problem) {
        return replyTo(Failures.explain(problem));
    }

    /** The details are for operators, so the client gets only the id of the line in the log. */
    private S3Exception internal(Throwable failure) {
        log.error("{} failed unexpectedly (request id {})", this, id, CompletionFailures.unwrap(failure));
        return S3Error.INTERNAL_ERROR.because(
                "node " + node() + " failed unexpectedly. Its log has the cause under " + id);
    }

    private Reply replyTo(S3Exception refusal) {
        error = refusal.error();
        Xml document = Xml.of("Error")
                .with("Code", refusal.error().code())
                .with("Message", ErrorDetails.message(refusal))
                .withAll(ErrorDetails.of(refusal, parsed))
                .with("Resource", RequestText.printable(path()))
                .with("RequestId", id)
                .with("HostId", node());
        Reply reply = Replies.xml(HttpResponseStatus.valueOf(refusal.error().status()), document.toPlainDocument());
        refusal.headers().forEach(reply.headers()::set);
        return reply;
    }

    @Override
    protected void addHeaders(HttpHeaders response) {
        response.set("x-amz-request-id", id).set("x-amz-id-2", node()).set("Server", "KeplerFS");
        corsHeaders.forEach(response::set);
        respell(response, "Date");
        respell(response, "Content-Length");
        respell(response, "Connection");
    }

    /** Some clients know a header only as AWS spells it. */
    private static void respell(HttpHeaders response, String name) {
        String value = response.get(name);
        if (value != null) {
            response.set(name, value);
        }
    }

    @Override
    protected void ended(int status) {
        context.log.record(this, new RequestLog.Entry(id, parsed, operation, requester, admitted, status, error));
    }

    EventExecutor loop() {
        return connection().context().executor();
    }

    /** Answers with the XML result of a copy or a completion. If that takes long, see {@link SlowAnswer}, only the headers of the encryption remain. */
    public void answerWhenDone(Encryption encryption, CompletableFuture<Reply> result) {
        new SlowAnswer(this, connection(), encryption).await(result);
    }

    private String node() {
        return context.server.options().label();
    }

    private String path() {
        String target = request().uri();
        int query = target.indexOf('?');
        return query < 0 ? target : target.substring(0, query);
    }

    /** Method and path for the log. The query may hold a signature. */
    @Override
    public String toString() {
        return RequestText.printable(request().method().name() + " " + path());
    }
}
