package io.keplerfs.web;

import io.keplerfs.fatal.OutOfMemory;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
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
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the requests of one client connection and sends the responses, one request at a time.
 *
 * <p>Confined to its event loop, except where a method says otherwise. The connection reads and parses only while it {@linkplain
 * #wantsInput wants input}. While it does not, TCP slows the client down to the speed of the cluster. After each step it tells the
 * {@link ConnectionBudget} what it holds.
 *
 * <pre>
 *   HEAD -- headers read --> BODY -- last byte read --> SERVING -- response sent --> HEAD
 *                             | response sent before that                 | not kept alive
 *                             '--> LINGER (the client reads it) ------> CLOSED
 * </pre>
 */
public final class HttpConnection extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);

    private static final Problem NO_ROOM = Problem.unavailable(
            "this node has no memory for more requests of this caller. Nothing was changed, so try again, or ask another node",
            1);

    /** Pieces of a body after which other connections get their turn. One read can bring ten thousand chunks of one byte. */
    private static final int PIECES_PER_TURN = 32;

    private enum Phase {
        HEAD,
        BODY,
        SERVING,
        LINGER,
        CLOSED
    }

    private final WebServer server;
    private final WebService service;
    private final RequestDecoder decoder = new RequestDecoder(this::wantsInput);
    private final ConnectionBudget.Account account;
    private ChannelHandlerContext ctx;
    private DeadlineTimer deadline;
    private Phase phase = Phase.HEAD;
    private @Nullable WebExchange exchange;
    private @Nullable BodyReceiver body;
    private BodyPace pace = new BodyPace();
    private String address = "";

    /** Whether the time for the current head runs. More bytes do not start it again. */
    private boolean headTimed;

    /** Since when the connection waits for its client, or {@link ConnectionBudget#NOT_WAITING}. */
    private long waitingSinceNanos;

    /** Whether the decoder is delivering a message. It goes on by itself then. */
    private boolean parsing;

    /** Whether a request without a body has ended before it had a receiver. The decoder delivers such an end with the head. */
    private boolean endWaits;

    private int piecesInTurn;
    private int lastReadBytes;

    /** Size of a whole response that the client has not taken yet. */
    private long unsentBytes;

    /** Whether the client has closed its sending side. It may still read, so requests that it sent before are served. */
    private boolean inputClosed;

    /** Whether the response goes on until one side closes the connection. */
    private boolean endless;

    @SuppressWarnings("NullAway.Init") // ctx and deadline: set by handlerAdded, before any event
    HttpConnection(WebServer server, WebService service) {
        this.server = server;
        this.service = service;
        this.account = server.budget.open(() -> later(this::evicted));
    }

    WebServer server() {
        return server;
    }

    public ChannelHandlerContext context() {
        return ctx;
    }

    RequestDecoder decoder() {
        return decoder;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        ctx = context;
        deadline = new DeadlineTimer(context.executor(), server::nanoTime, this::expired);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        address = ((InetSocketAddress) context.channel().remoteAddress()).getHostString();
        timeHead();
        readOn();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        parsing = true;
        try {
            if (message instanceof HttpRequest head && phase == Phase.HEAD) {
                begin(head);
            } else if (message instanceof HttpContent content && phase == Phase.BODY) {
                accept(content);
            }
        } finally {
            parsing = false;
            ReferenceCountUtil.release(message);
        }
    }

    /** A requested read ends even if it has brought no whole message, so the connection asks again. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        readOn();
    }

    /** Notes that bytes arrived from the network, before they are decrypted and parsed. */
    void bytesArrived(int bufferBytes) {
        lastReadBytes = bufferBytes;
        if (endless) {
            later(this::cut); // no further request can be answered, and this is how TLS says goodbye
        }
        timeHead();
    }

    private void timeHead() {
        if (phase == Phase.HEAD && !headTimed) {
            headTimed = true;
            waitForClient(server.timeouts().head());
        }
    }

    private void waitForClient(Duration limit) {
        waitingSinceNanos = server.nanoTime();
        deadline.in(limit);
    }

    private void waitForNode() {
        waitingSinceNanos = ConnectionBudget.NOT_WAITING;
        deadline.clear();
    }

    private void begin(HttpRequest head) {
        phase = Phase.BODY;
        headTimed = false;
        pace = new BodyPace();
        waitForNode();
        server.metrics.inFlight.increment();
        WebExchange begun = service.open(this, head);
        exchange = begun;
        try {
            RequestValidator.check(head);
        } catch (RefusedRequestException malformed) {
            begun.refuse(malformed.problem());
            return;
        }
        begun.attempt(begun::serve);
    }

    boolean serves(WebExchange asking) {
        return asking == exchange;
    }

    void receive(WebExchange asking, BodyReceiver receiver) {
        if (!serves(asking) || phase != Phase.BODY) {
            receiver.fail(new IOException("the client closed the connection"));
            return;
        }
        if (awaitsContinue(asking)) {
            ctx.writeAndFlush(new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1,
                    HttpResponseStatus.CONTINUE,
                    Unpooled.EMPTY_BUFFER,
                    Reply.newHeaders(),
                    EmptyHttpHeaders.INSTANCE));
        }
        asking.receiving = true;
        body = receiver;
        if (!parsing) {
            resume();
        }
    }

    private static boolean awaitsContinue(WebExchange asking) {
        return !asking.receiving && HttpUtil.is100ContinueExpected(asking.request());
    }

    private void accept(HttpContent content) {
        BodyReceiver receiver = body;
        WebExchange current = exchange;
        if (receiver == null || current == null) {
            endWaits = content == LastHttpContent.EMPTY_LAST_CONTENT;
            return;
        }
        DecoderResult decoded = content.decoderResult();
        if (decoded.isFailure()) {
            refuseBody(Problem.invalid("the body is malformed: "
                    + RequestText.printable(String.valueOf(decoded.cause().getMessage()))));
            return;
        }
        pace.received(content.content().readableBytes(), server.nanoTime());
        waitForNode();
        try {
            receiver.accept(content.content());
        } catch (RefusedRequestException refusal) {
            refuseBody(refusal.problem());
            return;
        }
        if (content instanceof LastHttpContent && charge()) {
            phase = Phase.SERVING;
            current.requestEndedNanos = server.nanoTime();
            current.requestEnded = true;
            current.attempt(receiver::end);
        } else if (++piecesInTurn == PIECES_PER_TURN) {
            resumeAfterOthers();
        }
    }

    private void refuseBody(Problem problem) {
        if (exchange != null) {
            exchange.refuse(problem);
        }
        dropBody(problem.detail());
    }

    private void dropBody(String reason) {
        BodyReceiver cut = body;
        body = null;
        if (cut != null) {
            cut.fail(new IOException(reason));
        }
    }

    boolean wantsInput() {
        return account.isOpen()
                && switch (phase) {
                    case HEAD, LINGER -> true;
                    case BODY -> body != null && !body.full() && piecesInTurn < PIECES_PER_TURN;
                    case SERVING -> endless;
                    case CLOSED -> false;
                };
    }

    /** A single byte that is not parsed yet keeps the whole buffer of its read, so the buffers are small when memory is scarce. */
    int nextReadBytes() {
        if (server.budget.isCongested()) {
            return GatewayLimits.CONGESTED_READ_BYTES;
        }
        return phase != Phase.HEAD && server.budget.isRoomy()
                ? GatewayLimits.READ_BYTES
                : GatewayLimits.SMALL_READ_BYTES;
    }

    /** Continues to read the body. Thread-safe. */
    void roomAgain() {
        later(this::resume);
    }

    /** The event loop serves all other sockets before a scheduled task, but not before an ordinary one. */
    private void resumeAfterOthers() {
        Runnable nextTurn = () -> {
            piecesInTurn = 0;
            resume();
        };
        ctx.executor().schedule(nextTurn, 0, TimeUnit.NANOSECONDS);
    }

    /** Goes on after a pause, first with the bytes that have arrived before it. */
    private void resume() {
        if (endWaits && body != null) {
            endWaits = false;
            accept(LastHttpContent.EMPTY_LAST_CONTENT);
        }
        if (wantsInput() && decoder.isPaused()) {
            timeHead();
            decoder.resume(ctx.pipeline().context(decoder));
        }
        readOn();
    }

    private void readOn() {
        // A worker may make room at any moment, and then calls resume. Until then the decoder may still have messages.
        boolean reads = wantsInput() && !decoder.isPaused();
        if (reads && phase == Phase.BODY) {
            pace.waits(true, server.nanoTime());
            waitForClient(pace.timeLeft(server.timeouts()));
            waitingSinceNanos -= pace.nanosWithoutProgress();
        }
        if (charge() && reads) {
            if (inputClosed) {
                ctx.close();
            } else {
                ctx.read();
            }
        }
    }

    /** Tells the budget what this connection holds. If that does not fit, it ends the request and returns false. */
    private boolean charge() {
        String payer = exchange == null || body == null ? "" : exchange.payer();
        if (payer.isEmpty()) {
            long since = waitingSinceNanos == ConnectionBudget.NOT_WAITING ? server.nanoTime() : waitingSinceNanos;
            server.budget.chargeStranger(account, address, heldBytes(), since);
            return account.isOpen();
        }
        if (server.budget.charge(account, payer, heldBytes() + GatewayLimits.REQUEST_BYTES, waitingSinceNanos)) {
            return true;
        }
        if (phase == Phase.BODY) {
            refuseBody(NO_ROOM);
            charge();
        } else {
            evicted();
        }
        return false;
    }

    private long heldBytes() {
        long bytes = GatewayLimits.CONNECTION_BYTES
                + decoder.heldBytes()
                + unsentBytes
                + (body == null ? 0 : body.heldBytes());
        if (server.options.tls().isPresent()) {
            bytes += GatewayLimits.TLS_BYTES + 2L * lastReadBytes;
            if (phase != Phase.SERVING && ctx.channel().isActive()) {
                // TLS answers some records by itself, also if the client never reads.
                bytes += ctx.channel().bytesBeforeWritable();
            }
        }
        return bytes;
    }

    /** Reserves memory until the request has ended. Thread-safe. */
    void reserve(WebExchange asking, long bytes, ConnectionBudget.Need need) throws RefusedRequestException {
        if (!server.budget.reserve(account, asking.payer(), bytes, need)) {
            throw new RefusedRequestException(NO_ROOM);
        }
    }

    private void evicted() {
        if (ctx.channel().isActive()) {
            server.metrics.evictedConnections.increment();
            log.debug("{} is closed in phase {} to make room for others", ctx.channel(), phase);
            if (phase == Phase.BODY && exchange != null && exchange.claim()) {
                // A proxy takes a node for dead that closes a connection without an answer.
                send(exchange, exchange.replyTo(NO_ROOM));
            }
            cut();
        }
    }

    /** Closes at once. TLS would wait for the client, and the kernel would keep megabytes of a response that nobody reads. */
    public void cut() {
        if (phase == Phase.SERVING && ctx.channel().isActive()) {
            ctx.channel().config().setOption(ChannelOption.SO_LINGER, 0);
        }
        ctx.pipeline().firstContext().close();
    }

    /** Thread-safe. */
    public void later(Runnable step) {
        try {
            ctx.executor().execute(step);
        } catch (RejectedExecutionException closed) {
            log.debug("{} was closed with its gateway", ctx.channel());
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputClosed = true;
            readOn();
        }
        context.fireUserEventTriggered(event);
    }

    /** Called on the event loop. */
    void sendAfterBody(WebExchange answered, Reply reply) {
        if (!serves(answered) || phase != Phase.BODY || !isWorthReading(answered)) {
            send(answered, reply);
            return;
        }
        dropBody("the request was answered");
        body = new UnreadBody(ctx.executor(), () -> send(answered, reply));
        resume();
    }

    private boolean isWorthReading(WebExchange answered) {
        return endWaits
                || (!awaitsContinue(answered)
                        && HttpUtil.getContentLength(answered.request(), 0L) <= UnreadBody.MOST_BYTES);
    }

    /** Sends a response with its whole body. Called on the event loop. */
    void send(WebExchange answered, Reply reply) {
        if (answered != exchange || phase == Phase.CLOSED) {
            return;
        }
        HttpResponse head = head(answered, reply);
        byte[] bytes = answered.isHead() ? new byte[0] : reply.body();
        if (phase == Phase.BODY) {
            dropBody("the request was answered");
        }
        HttpResponseStatus status = reply.status();
        waitForClient(server.timeouts().writeStall());
        ChannelFuture written = ctx.writeAndFlush(new DefaultFullHttpResponse(
                head.protocolVersion(),
                status,
                Unpooled.wrappedBuffer(bytes),
                head.headers(),
                EmptyHttpHeaders.INSTANCE));
        if (!written.isDone()) {
            unsentBytes = bytes.length;
            charge();
        }
        written.addListener(this::closeIfFailed).addListener(done -> sent(answered, status, done.isSuccess()));
    }

    /** A write can fail on a sound socket, for lack of memory. The client must not get the bytes behind the gap. */
    public void closeIfFailed(Future<?> write) {
        if (!write.isSuccess()) {
            OutOfMemory.reportIfCauseOf(write.cause());
            ctx.close();
        }
    }

    /** Adds the headers that every response has, and returns status and headers. Thread-safe. */
    public HttpResponse head(WebExchange answered, Reply reply) {
        if (answered.requestEnded) {
            server.traffic.answered(server.nanoTime() - answered.requestEndedNanos);
        }
        boolean hasLength = reply.contentLength() != Reply.ENDLESS;
        boolean keepAlive =
                hasLength && answered.requestEnded && !server.isClosing() && HttpUtil.isKeepAlive(answered.request());
        answered.keptAlive = keepAlive;
        reply.headers().set(HttpHeaderNames.DATE, server.date());
        if (hasLength
                && reply.status().code() != HttpResponseStatus.NO_CONTENT.code()
                && reply.status().code() != HttpResponseStatus.NOT_MODIFIED.code()) {
            reply.headers().set(HttpHeaderNames.CONTENT_LENGTH, reply.contentLength());
        }
        if (!keepAlive) {
            reply.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        } else if (!answered.request().protocolVersion().isKeepAliveDefault()) {
            reply.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
        }
        answered.addHeaders(reply.headers());
        return new DefaultHttpResponse(HttpVersion.HTTP_1_1, reply.status(), reply.headers());
    }

    /** Closes the connection if the client reads nothing of the response for too long. Thread-safe. */
    public void awaitClient(BooleanSupplier stillWaits) {
        ctx.executor().execute(() -> {
            if (phase == Phase.SERVING && stillWaits.getAsBoolean()) {
                waitForClient(server.timeouts().writeStall());
                charge();
            }
        });
    }

    /** The client reads the response. Called on the event loop. */
    void clientReads() {
        waitForNode();
        charge();
    }

    /** Reads on during an endless response, because only a read notices at once that the client has left. */
    public void closeWhenClientLeaves() {
        endless = true;
        decoder.discard();
        resume();
    }

    /** Notes how much of an endless response waits for the client. Only a client that reads gets more time. */
    public void holdUnsent(long bytes) {
        if (bytes == 0) {
            waitForNode();
        } else if (unsentBytes == 0 || bytes < unsentBytes) {
            waitForClient(server.timeouts().writeStall());
        }
        unsentBytes = bytes;
        charge();
    }

    /** Ends a request after the last byte of its response was written or has failed. Thread-safe. */
    public void sent(WebExchange answered, HttpResponseStatus status, boolean success) {
        if (!ctx.executor().inEventLoop()) {
            ctx.executor().execute(() -> sent(answered, status, success));
            return;
        }
        if (answered != exchange) {
            return;
        }
        ended(answered, success ? status.code() : WebExchange.ABORTED);
        if (success && answered.keptAlive && !server.isClosing()) {
            phase = Phase.HEAD;
            waitForClient(server.timeouts().keepAlive());
            readOn();
            if (decoder.isPaused()) {
                resumeAfterOthers();
            }
        } else if (success && !answered.requestEnded) {
            linger();
        } else {
            ctx.close();
        }
    }

    /** Waits while the client reads the response. Closing at once would reset the connection before that. */
    private void linger() {
        phase = Phase.LINGER;
        decoder.discard();
        waitForClient(server.timeouts().linger());
        ChannelFuture closed = ((DuplexChannel) ctx.channel()).shutdownOutput();
        closed.addListener(done -> later(this::resume));
    }

    private void ended(WebExchange answered, int status) {
        exchange = null;
        body = null;
        unsentBytes = 0;
        server.metrics.inFlight.decrement();
        answered.ended(status);
    }

    private void expired() {
        if (phase == Phase.BODY && body != null) {
            pace.waits(false, server.nanoTime());
            refuseBody(new Problem(
                    HttpResponseStatus.REQUEST_TIMEOUT,
                    "timeout",
                    "Timeout",
                    pace.complaint(server.timeouts()) + ". Nothing was changed, so send the request again"));
            return;
        }
        log.debug("{} closed, because its time limit in phase {} is over", ctx.channel(), phase);
        if (phase == Phase.SERVING) {
            cut();
        } else {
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
        server.budget.close(account);
        WebExchange aborted = exchange;
        if (aborted != null) {
            aborted.claim(); // the client is gone
            dropBody("the client closed the connection");
            ended(aborted, WebExchange.ABORTED);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        OutOfMemory.reportIfCauseOf(cause);
        if (cause instanceof IOException) {
            log.debug("{} failed", context.channel(), cause);
        } else {
            log.error("{} is closed after an unexpected failure", context.channel(), cause);
        }
        context.close();
    }
}
