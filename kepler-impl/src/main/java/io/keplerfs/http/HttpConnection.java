package io.keplerfs.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the requests of one client connection and sends the responses, one request at a time.
 *
 * <p>Confined to its event loop, except {@link #head} and {@link #sent}, which workers call too. Netty's auto-read is off, so the
 * connection gets one message for each read that it requests. While it does not read, TCP slows the client down to the speed of
 * the cluster.
 *
 * <pre>
 *   HEAD -- headers read --> BODY -- last byte read --> SERVING -- response sent --> HEAD
 *                             | response sent before that                 | not kept alive
 *                             '--> LINGER (the client reads it) ------> CLOSED
 * </pre>
 */
final class HttpConnection extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);

    private enum Phase {
        HEAD,
        BODY,
        SERVING,
        LINGER,
        CLOSED
    }

    private final GatewayContext gateway;
    private final Dispatcher dispatcher;
    private ChannelHandlerContext ctx;
    private DeadlineTimer deadline;
    private Phase phase = Phase.HEAD;
    private @Nullable Exchange exchange;
    private @Nullable BodyReceiver body;
    private boolean headBegun;
    /** Whether the time for the current head runs. More bytes do not start it again. */
    private boolean headTimed;

    private boolean reading;
    private boolean readAgain;

    /** Whether a requested message has not arrived yet. */
    private boolean awaiting;

    /** Whether the client has closed its sending side. It may still read, so requests that it sent before are served. */
    private boolean inputClosed;

    @SuppressWarnings("NullAway.Init") // ctx and deadline: set by handlerAdded, before any event
    HttpConnection(GatewayContext gateway, Dispatcher dispatcher) {
        this.gateway = gateway;
        this.dispatcher = dispatcher;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        ctx = context;
        deadline = new DeadlineTimer(context.executor(), gateway::nanoTime, this::expired);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        headTimed = true;
        deadline.in(gateway.timeouts().head());
        readMore();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        awaiting = false;
        try {
            if (phase == Phase.LINGER) {
                readMore();
            } else if (message instanceof HttpRequest head && phase == Phase.HEAD) {
                begin(head);
            } else if (message instanceof HttpContent content && phase == Phase.BODY) {
                accept(content);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (phase == Phase.HEAD && headBegun && !headTimed) {
            headTimed = true;
            deadline.in(gateway.timeouts().head());
        }
        if (awaiting && !reading) {
            readMore(); // a requested read ends even if it has brought no whole message
        }
    }

    /** Notes that bytes arrived from the network, before they are parsed. */
    void bytesArrived() {
        headBegun = phase == Phase.HEAD;
    }

    private void begin(HttpRequest head) {
        phase = Phase.BODY;
        headBegun = false;
        headTimed = false;
        deadline.clear();
        gateway.metrics.inFlight.increment();
        Exchange begun = new Exchange(this, ctx, gateway, head);
        exchange = begun;
        try {
            RequestValidator.check(head);
        } catch (RefusedRequestException malformed) {
            begun.refuse(malformed.problem());
            return;
        }
        begun.attempt(() -> {
            BodyReceiver receiver = dispatcher.begin(begun, this::roomAgain);
            body = receiver;
            if (HttpUtil.is100ContinueExpected(head)) {
                ctx.writeAndFlush(new DefaultFullHttpResponse(
                        HttpVersion.HTTP_1_1,
                        HttpResponseStatus.CONTINUE,
                        Unpooled.EMPTY_BUFFER,
                        Reply.newHeaders(),
                        EmptyHttpHeaders.INSTANCE));
            }
            readBody(receiver);
        });
    }

    private void accept(HttpContent content) {
        BodyReceiver receiver = body;
        Exchange current = exchange;
        if (receiver == null || current == null) {
            return; // the request was refused, and the connection closes after the response
        }
        DecoderResult decoded = content.decoderResult();
        if (decoded.isFailure()) {
            current.refuse(Problem.invalid("the body is malformed: "
                    + RequestText.printable(String.valueOf(decoded.cause().getMessage()))));
            receiver.fail(new IOException("the client sent a malformed chunk", decoded.cause()));
            return;
        }
        try {
            receiver.accept(content.content());
        } catch (RefusedRequestException refusal) {
            body = null;
            current.refuse(refusal.problem());
            return;
        }
        if (content instanceof LastHttpContent) {
            phase = Phase.SERVING;
            deadline.clear();
            current.requestEnded = true;
            current.attempt(receiver::end);
        } else {
            readBody(receiver);
        }
    }

    private void readBody(BodyReceiver receiver) {
        if (receiver.full()) {
            deadline.clear(); // the client may be silent, because the cluster is slow
        } else {
            deadline.in(gateway.timeouts().bodySilence());
            readMore();
        }
    }

    /** Continues to read the body. Thread-safe. */
    private void roomAgain() {
        try {
            ctx.executor().execute(() -> {
                BodyReceiver receiver = body;
                if (phase == Phase.BODY && receiver != null) {
                    readBody(receiver);
                }
            });
        } catch (RejectedExecutionException closed) {
            log.debug("{} was closed with its gateway", ctx.channel());
        }
    }

    /** Reads until no message is ready. Recursion would overflow the stack when a client sends ten thousand one-byte chunks. */
    private void readMore() {
        readAgain = true;
        if (reading) {
            return;
        }
        reading = true;
        try {
            while (readAgain) {
                readAgain = false;
                awaiting = true;
                ctx.read();
            }
        } finally {
            reading = false;
        }
        closeIfInputEnded();
    }

    private void closeIfInputEnded() {
        if (awaiting && inputClosed && phase != Phase.CLOSED) {
            ctx.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputClosed = true;
            closeIfInputEnded();
        }
        context.fireUserEventTriggered(event);
    }

    /** Sends a response with its whole body. Called on the event loop. */
    void send(Exchange answered, Reply reply) {
        if (answered != exchange || phase == Phase.CLOSED) {
            return;
        }
        HttpResponse head = head(answered, reply);
        byte[] bytes = answered.isHead() ? new byte[0] : reply.body();
        deadline.in(gateway.timeouts().writeStall());
        ctx.writeAndFlush(new DefaultFullHttpResponse(
                        head.protocolVersion(),
                        head.status(),
                        Unpooled.wrappedBuffer(bytes),
                        head.headers(),
                        EmptyHttpHeaders.INSTANCE))
                .addListener(done -> sent(answered, reply.status(), done.isSuccess()));
    }

    /** Adds the headers that every response has, and returns status and headers. */
    HttpResponse head(Exchange answered, Reply reply) {
        boolean keepAlive = answered.requestEnded && !gateway.draining && HttpUtil.isKeepAlive(answered.request());
        answered.keptAlive = keepAlive;
        reply.headers().set(HttpHeaderNames.DATE, gateway.date());
        reply.headers().set("X-Kepler-Time", Long.toString(gateway.clusterMillis()));
        reply.headers().set("X-Content-Type-Options", "nosniff");
        if (reply.status().code() != HttpResponseStatus.NO_CONTENT.code()
                && reply.status().code() != HttpResponseStatus.NOT_MODIFIED.code()) {
            reply.headers().set(HttpHeaderNames.CONTENT_LENGTH, reply.contentLength());
        }
        if (!keepAlive) {
            reply.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        } else if (!answered.request().protocolVersion().isKeepAliveDefault()) {
            reply.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
        }
        return new DefaultHttpResponse(HttpVersion.HTTP_1_1, reply.status(), reply.headers());
    }

    /** Closes the connection if the client reads nothing of the response for too long. Thread-safe. */
    void awaitClient(BooleanSupplier stillWaits) {
        ctx.executor().execute(() -> {
            if (stillWaits.getAsBoolean()) {
                deadline.in(gateway.timeouts().writeStall());
            }
        });
    }

    /** The client reads the response. Called on the event loop. */
    void clientReads() {
        deadline.clear();
    }

    /** Ends a request after the last byte of its response was written or has failed. Thread-safe. */
    void sent(Exchange answered, HttpResponseStatus status, boolean success) {
        if (!ctx.executor().inEventLoop()) {
            ctx.executor().execute(() -> sent(answered, status, success));
            return;
        }
        if (answered != exchange) {
            return;
        }
        ended(answered, success ? Integer.toString(status.code()) : GatewayMetrics.ABORTED);
        if (success && answered.keptAlive && !gateway.draining) {
            phase = Phase.HEAD;
            deadline.in(gateway.timeouts().keepAlive());
            readMore();
        } else if (success && !answered.requestEnded) {
            linger();
        } else {
            ctx.close();
        }
    }

    /** Waits while the client reads the response. Closing at once would reset the connection before that. */
    private void linger() {
        phase = Phase.LINGER;
        deadline.in(gateway.timeouts().linger());
        ChannelFuture closed = ((DuplexChannel) ctx.channel()).shutdownOutput();
        closed.addListener(done -> readMore());
    }

    private void ended(Exchange answered, String outcome) {
        exchange = null;
        body = null;
        gateway.metrics.inFlight.decrement();
        gateway.metrics.requestEnded(
                answered.endpoint(), answered.request().method(), outcome, answered.elapsedNanos());
    }

    private void expired() {
        Exchange current = exchange;
        BodyReceiver receiver = body;
        if (phase == Phase.BODY && current != null && receiver != null) {
            long millis = gateway.timeouts().bodySilence().toMillis();
            body = null;
            current.refuse(new Problem(
                    HttpResponseStatus.REQUEST_TIMEOUT,
                    "timeout",
                    "Timeout",
                    "no byte of the body arrived for " + millis
                            + " ms. Nothing was changed, so send the request again"));
            receiver.fail(new IOException("no byte arrived for " + millis + " ms"));
        } else {
            log.debug("{} closed, because its time limit in phase {} is over", ctx.channel(), phase);
            ctx.close();
        }
    }

    /** Closes an idle connection. Others close after their response. Called on the event loop. */
    void drain() {
        if (phase == Phase.HEAD) {
            ctx.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        phase = Phase.CLOSED;
        deadline.cancel();
        BodyReceiver cut = body;
        if (exchange != null) {
            exchange.claim(); // the client is gone
            ended(exchange, GatewayMetrics.ABORTED);
        }
        if (cut != null) {
            cut.fail(new IOException("the client closed the connection"));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException) {
            log.debug("{} failed", context.channel(), cause);
        } else {
            log.error("{} is closed after an unexpected failure", context.channel(), cause);
        }
        context.close();
    }
}
