package io.keplerfs.http;

import io.keplerfs.FileSnapshot;
import io.keplerfs.access.Caller;
import io.keplerfs.access.SignedLink;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.fatal.OutOfMemory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request and the way to answer it. Thread-safe.
 *
 * <p>The first answer is sent and later ones are dropped. There can be two: for example, the connection answers that a client
 * was silent for too long, and then the worker fails because of it.
 */
final class Exchange {
    private static final Logger log = LoggerFactory.getLogger(Exchange.class);

    private final HttpConnection connection;
    private final ChannelHandlerContext ctx;
    private final GatewayContext gateway;
    private final HttpRequest request;
    private final Endpoint endpoint;
    private final long startedNanos;
    private final AtomicBoolean answered = new AtomicBoolean();

    /** What the request asks for. {@link Admission} sets this and the next two fields. */
    volatile RequestTarget target = RequestTarget.NONE;

    volatile Caller caller = Caller.STRANGER;

    /** The valid link that the request shows in place of a key. */
    volatile @Nullable SignedLink link;

    /** The access key that the call has made or changed, for the audit log. */
    volatile @Nullable AccessKey changedKey;

    /** The first files that a copy reads, for the audit log. */
    volatile List<String> sources = List.of();

    /** Whether the caller may make this request. */
    volatile boolean admitted;

    /** Whether the last byte of the request was read. Set by the event loop before the request is served. */
    boolean requestEnded;

    long requestEndedNanos;

    /** Whether the headers of the response keep the connection open. Set together with them. */
    boolean keptAlive;

    Exchange(HttpConnection connection, ChannelHandlerContext ctx, GatewayContext gateway, HttpRequest request) {
        this.connection = connection;
        this.ctx = ctx;
        this.gateway = gateway;
        this.request = request;
        this.endpoint = request.decoderResult().isFailure() ? Endpoint.NONE : RequestTarget.endpointOf(request.uri());
        this.startedNanos = gateway.nanoTime();
    }

    HttpRequest request() {
        return request;
    }

    HttpHeaders headers() {
        return request.headers();
    }

    Endpoint endpoint() {
        return endpoint;
    }

    /** Address that the connection comes from. */
    InetAddress address() {
        return ((InetSocketAddress) ctx.channel().remoteAddress()).getAddress();
    }

    /** Whether the connection comes from this machine. That gives no right, because it may be the connection of a proxy. */
    boolean isFromThisMachine() {
        return address().isLoopbackAddress()
                || address().equals(((InetSocketAddress) ctx.channel().localAddress()).getAddress());
    }

    boolean isHead() {
        return request.method().equals(HttpMethod.HEAD);
    }

    void answer(Reply reply) {
        if (!claim()) {
            log.debug("{} was answered already, so {} is dropped", this, reply.status());
            return;
        }
        try {
            ctx.executor().execute(() -> connection.send(this, reply));
        } catch (RejectedExecutionException closed) {
            log.debug("{} is not answered, because the gateway has closed", this);
        }
    }

    void refuse(Problem problem) {
        answer(problem.reply());
    }

    /** Sends the failure as a problem. An unexpected failure is logged. */
    void fail(Throwable failure) {
        OutOfMemory.reportIfCauseOf(failure);
        if (answered.get() || !ctx.channel().isActive()) {
            log.debug("{} failed after it was answered or its client had left", this, failure);
            return;
        }
        refuse(gateway.exceptions.problem(toString(), failure));
    }

    /**
     * Continues with the result of a call. Any failure becomes the response. The step runs on the event loop of the connection, so
     * that the single loop of the node does not write the responses of all clients.
     */
    <T> void then(CompletableFuture<T> call, Step<T> next) {
        call.whenComplete((result, failure) -> {
            if (failure != null) {
                fail(failure);
            } else if (ctx.executor().inEventLoop()) {
                attempt(() -> next.accept(result));
            } else {
                connection.later(() -> attempt(() -> next.accept(result)));
            }
        });
    }

    /** Runs a step. If it throws, the failure is the response, so that the client never waits in vain. */
    void attempt(Attempt step) {
        try {
            step.run();
        } catch (Throwable failure) {
            fail(failure);
        }
    }

    /** Prepares a response whose body workers send piece by piece. */
    BodyWriter stream(Reply head, FileSnapshot file, BodyParts body, int pieceBytes) {
        return new BodyWriter(this, connection, ctx, gateway.readers, head, file, body, pieceBytes);
    }

    /** Begins a response of server-sent events. The caller has {@linkplain #claim claimed} the answer. */
    EventStream openEventStream() {
        EventStream stream = new EventStream(this, connection, ctx);
        stream.open();
        return stream;
    }

    /** The caller that the {@link ConnectionBudget} charges for this request. Empty for a stranger. */
    String payer() {
        if (!admitted || endpoint.permission(request.method().name()).equals(Optional.of(Permission.PUBLIC))) {
            return "";
        }
        // Those who got a link must not use up the share of its maker.
        return link == null ? caller.id() : "links of " + caller.id();
    }

    /** Reserves memory until the request has ended, or refuses the request. */
    void reserve(long bytes, ConnectionBudget.Need need) throws RefusedRequestException {
        connection.reserve(this, bytes, need);
    }

    /** Reserves the right to answer. Returns false if the request was answered already. */
    boolean claim() {
        return answered.compareAndSet(false, true);
    }

    /** Sends a substitute if the request is not answered within the timeout, unless the result is cancelled before. */
    Future<?> answerAfter(Duration timeout, Supplier<Reply> substitute) {
        return ctx.executor()
                .schedule(
                        () -> {
                            if (!answered.get()) {
                                attempt(() -> answer(substitute.get()));
                            }
                        },
                        timeout.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    long elapsedNanos() {
        return gateway.nanoTime() - startedNanos;
    }

    /** One step of serving the request. */
    @FunctionalInterface
    interface Attempt {
        void run() throws Exception;
    }

    /** A step that takes the result of a call. */
    @FunctionalInterface
    interface Step<T> {
        void accept(T result) throws Exception;
    }

    /** Method and target for the log, without the signature of a link and without characters that could break a line. */
    @Override
    public String toString() {
        return RequestText.printable(request.method().name()) + " "
                + RequestText.printable(request.uri().replaceAll("signature=[^&]*", "signature=..."));
    }
}
