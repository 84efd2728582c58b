package io.keplerfs.gateway.web;

import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.wire.NamedDigests;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.GatewayLimits;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.gateway.web.message.RequestValidator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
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
 * <p>Only {@link #enter} changes the phase, and it refuses a change that this table lacks. So a connection reads a further request
 * only after it has read all of the last one, and sent all of its response.
 *
 * <pre>
 * phase      reads            event                                    next phase
 * IDLE       yes              the connection opens, or bytes come      HEAD
 * IDLE, HEAD yes              the head is parsed                       OPENING
 * OPENING    no               the service has seen the head            BODY
 * BODY       for a receiver   the request ends without a receiver      END_WAITS
 *                             the receiver has the last byte           SERVING
 *                             a response is sent before that           LINGER
 * END_WAITS  no               the service names a receiver             BODY
 *                             a response is sent before that           LINGER
 * SERVING    after a write    the response is sent, and kept alive     IDLE
 *                             an endless response begins               STREAMING
 * STREAMING  and discards
 * LINGER     and discards
 * any                         either side closes, or time is over      CLOSED
 * </pre>
 */
public final class HttpConnection extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(HttpConnection.class);

    private static final Problem NO_ROOM = Problem.unavailable(
            "this node has no memory for more requests of this caller. Nothing was changed, so try again, or ask another node",
            1);

    /** Pieces of a body after which other connections get their turn. One read can bring ten thousand chunks of one byte. */
    private static final int PIECES_PER_TURN = 32;

    /** How often the connection looks for progress of a reader within its time limit. */
    private static final int LOOKS_PER_STALL = 12;

    private enum Phase {
        IDLE,
        /** The time for the head runs. More bytes do not start it again. */
        HEAD,
        /** The decoder is delivering the head, and goes on by itself afterwards. */
        OPENING,
        BODY,
        /** The decoder delivers the end of a request without a body together with the head, so it can come before its receiver. */
        END_WAITS,
        SERVING,
        /** The response goes on until one side closes the connection. */
        STREAMING,
        /** The client reads an early response. Closing at once would reset the connection before that. */
        LINGER,
        CLOSED;

        boolean mayFollow(Phase last) {
            return switch (this) {
                case IDLE, STREAMING -> last == SERVING;
                case HEAD -> last == IDLE;
                case OPENING -> last.awaitsHead();
                case BODY -> last == OPENING || last == END_WAITS;
                case END_WAITS, SERVING -> last == BODY;
                case LINGER -> last == BODY || last == END_WAITS;
                case CLOSED -> true;
            };
        }

        boolean awaitsHead() {
            return this == IDLE || this == HEAD;
        }

        boolean isInRequest() {
            return this == OPENING || this == BODY || this == END_WAITS;
        }

        boolean isInResponse() {
            return this == SERVING || this == STREAMING;
        }
    }

    private final WebServer server;
    private final WebService service;
    private final RequestDecoder decoder = new RequestDecoder(this::wantsInput);
    private final ConnectionBudget.Account account;
    private ChannelHandlerContext ctx;
    private DeadlineTimer deadline;
    private Phase phase = Phase.IDLE;
    private @Nullable WebExchange exchange;
    private @Nullable BodyReceiver body;
    private BodyPace pace = new BodyPace();
    private String address = "";

    /** Since when the connection waits for its client, or {@link ConnectionBudget#NOT_WAITING}. */
    private long waitingSinceNanos;

    private final SendProgress progress = new SendProgress();

    /** When the client last read, or {@link ConnectionBudget#NOT_WAITING} unless a response waits for it. */
    private long readAtNanos = ConnectionBudget.NOT_WAITING;

    /** Whether the client has ended its side of TLS. */
    private boolean saidGoodbye;

    private int piecesInTurn;
    private int lastReadBytes;

    /** Size of a whole response that the client has not taken yet. */
    private long unsentBytes;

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

    /** Changes the phase, and sets the time limit with which the next one begins. */
    private void enter(Phase next) {
        if (!next.mayFollow(phase)) {
            ctx.close();
            throw new IllegalStateException(ctx.channel() + " cannot go from " + phase + " to " + next);
        }
        phase = next;
        switch (next) {
            case IDLE -> waitForClient(server.timeouts().keepAlive());
            case HEAD -> waitForClient(server.timeouts().head());
            case OPENING -> waitForNode();
            case BODY, END_WAITS, SERVING -> {} // each read and each write sets its own limit
            case STREAMING -> decoder.discard();
            case LINGER -> {
                decoder.discard();
                waitForClient(server.timeouts().linger());
            }
            case CLOSED -> deadline.cancel();
        }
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
        try {
            if (message instanceof HttpRequest head && phase.awaitsHead()) {
                enter(Phase.OPENING);
                begin(head);
                enter(Phase.BODY);
            } else if (message instanceof HttpContent content && phase == Phase.BODY) {
                accept(content);
            }
        } finally {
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
        if (phase == Phase.STREAMING) {
            later(this::cut); // no further request can be answered, and this is how TLS says goodbye
        }
        timeHead();
    }

    private void timeHead() {
        if (phase == Phase.IDLE) {
            enter(Phase.HEAD);
        }
    }

    private void waitForClient(Duration limit) {
        waitingSinceNanos = server.nanoTime();
        readAtNanos = ConnectionBudget.NOT_WAITING;
        deadline.in(limit);
    }

    private void waitForReader() {
        waitForClient(server.timeouts().writeStall().dividedBy(LOOKS_PER_STALL));
        readAtNanos = waitingSinceNanos;
    }

    /** Returns false if the client has read nothing for too long. A slow reader stays stalled for the budget, which may evict it. */
    private boolean keepsReading() {
        Duration limit = server.timeouts().writeStall();
        deadline.in(limit.dividedBy(LOOKS_PER_STALL)); // first, because a write that ends now sets another limit
        if (progress.hasMoved(ctx.channel()) && readAtNanos != ConnectionBudget.NOT_WAITING) {
            readAtNanos = server.nanoTime();
        }
        return readAtNanos == ConnectionBudget.NOT_WAITING || server.nanoTime() - readAtNanos < limit.toNanos();
    }

    private void waitForNode() {
        readAtNanos = ConnectionBudget.NOT_WAITING;
        waitingSinceNanos = ConnectionBudget.NOT_WAITING;
        deadline.clear();
    }

    private void begin(HttpRequest head) {
        pace = new BodyPace();
        server.metrics.inFlight.increment();
        WebExchange begun = service.open(this, head);
        exchange = begun;
        address = begun.sender().address().getHostAddress();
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
        if (!serves(asking) || !phase.isInRequest()) {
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
        if (phase != Phase.OPENING) {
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
            if (content == LastHttpContent.EMPTY_LAST_CONTENT) {
                enter(Phase.END_WAITS);
            }
            return;
        }
        DecoderResult decoded = content.decoderResult();
        if (decoded.isFailure()) {
            refuseBody(Problem.invalid("the body is malformed: "
                    + RequestText.printable(String.valueOf(decoded.cause().getMessage()))));
            return;
        }
        if (content instanceof LastHttpContent last && hasDigest(last.trailingHeaders())) {
            refuseBody(Problem.invalid(
                    "a digest in a trailer cannot be checked. Nothing was changed. Send it as a header"));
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
            enter(Phase.SERVING);
            current.endRequest();
            current.attempt(receiver::end);
        } else if (++piecesInTurn == PIECES_PER_TURN) {
            resumeAfterOthers();
        }
    }

    private static boolean hasDigest(HttpHeaders trailers) {
        return !trailers.isEmpty() && NamedDigests.ALL_HEADERS.stream().anyMatch(trailers::contains);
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
                    case IDLE, HEAD, STREAMING, LINGER -> true;
                    case BODY -> body != null && !body.full() && piecesInTurn < PIECES_PER_TURN;
                    case OPENING, END_WAITS, SERVING, CLOSED -> false;
                };
    }

    /**
     * Whether the connection reads during a write or a wait, because only a read notices that the client has left. It parses nothing, and stops
     * when bytes of a further request have come.
     */
    boolean watchesClient() {
        return phase == Phase.SERVING
                && exchange != null
                && (exchange.mayWrite() || exchange.mayWait())
                && account.isOpen()
                && !decoder.isPaused();
    }

    /** A single byte that is not parsed yet keeps the whole buffer of its read, so the buffers are small when memory is scarce. */
    int nextReadBytes() {
        if (server.budget.isCongested()) {
            return GatewayLimits.CONGESTED_READ_BYTES;
        }
        return !phase.awaitsHead() && server.budget.isRoomy()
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
        if (phase == Phase.END_WAITS && body != null) {
            enter(Phase.BODY);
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
            if (decoder.hasInputEnded()) {
                ctx.close();
            } else {
                ctx.read();
            }
        } else if (exchange != null && watchesClient()) {
            if (decoder.hasInputEnded() || saidGoodbye) {
                exchange.inputEnded();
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
        if (phase.isInRequest()) {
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
            if (!phase.isInResponse() && ctx.channel().isActive()) {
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
            if (phase.isInRequest() && exchange != null && exchange.claim()) {
                // A proxy takes a node for dead that closes a connection without an answer.
                send(exchange, exchange.replyTo(NO_ROOM));
            }
            cut();
        }
    }

    /** Closes at once. TLS would wait for the client, and the kernel would keep megabytes of a response that nobody reads. */
    public void cut() {
        if (phase.isInResponse() && ctx.channel().isActive()) {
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
        saidGoodbye |= event instanceof SslCloseCompletionEvent closed && closed.isSuccess();
        if (event instanceof ChannelInputShutdownEvent || (saidGoodbye && watchesClient())) {
            readOn();
        }
        context.fireUserEventTriggered(event);
    }

    /** Called on the event loop. */
    void sendAfterBody(WebExchange answered, Reply reply) {
        if (!serves(answered) || !phase.isInRequest() || !isWorthReading(answered)) {
            send(answered, reply);
            return;
        }
        dropBody("the request was answered");
        body = new UnreadBody(ctx.executor(), () -> send(answered, reply));
        resume();
    }

    private boolean isWorthReading(WebExchange answered) {
        return phase == Phase.END_WAITS
                || (!awaitsContinue(answered)
                        && HttpUtil.getContentLength(answered.request(), 0L) <= UnreadBody.MOST_BYTES);
    }

    /** Sends a response with its whole body. Called on the event loop. */
    void send(WebExchange answered, Reply reply) {
        if (answered != exchange || phase == Phase.CLOSED) {
            return;
        }
        HttpResponse head = answered.responseHead(reply);
        ByteBuffer bytes = answered.isHead() ? ByteBuffer.allocate(0) : reply.body();
        if (phase.isInRequest()) {
            dropBody("the request was answered");
        }
        HttpResponseStatus status = reply.status();
        waitForReader();
        ChannelFuture written = ctx.writeAndFlush(new DefaultFullHttpResponse(
                head.protocolVersion(),
                status,
                Unpooled.wrappedBuffer(bytes),
                head.headers(),
                EmptyHttpHeaders.INSTANCE));
        if (!written.isDone()) {
            unsentBytes = bytes.remaining();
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

    /** Closes the connection if the client reads nothing of the response for too long. Thread-safe. */
    public void awaitClient(BooleanSupplier stillWaits) {
        ctx.executor().execute(() -> {
            if (phase.isInResponse() && stillWaits.getAsBoolean()) {
                waitForReader();
                charge();
            }
        });
    }

    /** The client reads the response. Called on the event loop. */
    public void clientReads() {
        waitForNode();
        charge();
    }

    /** Reads on during an endless response, because only a read notices at once that the client has left. The request must have ended. */
    public void closeWhenClientLeaves() {
        enter(Phase.STREAMING);
        resume();
    }

    /** Notes how much of an endless response waits for the client. Only a client that reads gets more time. */
    public void holdUnsent(long bytes) {
        if (bytes == 0) {
            waitForNode();
        } else if (unsentBytes == 0 || bytes < unsentBytes) {
            waitForReader();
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
        if (success && answered.isKeptAlive() && !server.isClosing()) {
            enter(Phase.IDLE);
            readOn();
            if (decoder.isPaused()) {
                resumeAfterOthers();
            }
        } else if (success && !answered.hasRequestEnded()) {
            enter(Phase.LINGER);
            ((DuplexChannel) ctx.channel()).shutdownOutput().addListener(done -> later(this::resume));
        } else {
            ctx.close();
        }
    }

    private void ended(WebExchange answered, int status) {
        exchange = null;
        address = answered.peer().getHostAddress();
        body = null;
        unsentBytes = 0;
        server.metrics.inFlight.decrement();
        answered.patience().end();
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
        if (readAtNanos != ConnectionBudget.NOT_WAITING && keepsReading()) {
            return;
        }
        log.debug("{} closed, because its time limit in phase {} is over", ctx.channel(), phase);
        if (phase.isInResponse()) {
            cut();
        } else {
            ctx.close();
        }
    }

    /** Closes an idle connection. Others close after their response. Called on the event loop. */
    void drain() {
        if (phase.awaitsHead()) {
            ctx.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        enter(Phase.CLOSED);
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
