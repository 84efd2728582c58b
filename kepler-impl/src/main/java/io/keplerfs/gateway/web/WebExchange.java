package io.keplerfs.gateway.web;

import io.keplerfs.FileSnapshot;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.wire.Frames;
import io.keplerfs.base.wire.HeldContent;
import io.keplerfs.gateway.web.message.BodyPipe;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.GatewayLimits;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.gateway.web.message.Sender;
import io.keplerfs.text.BodyParts;
import io.keplerfs.text.ByteRange;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request and the way to answer it. Thread-safe.
 *
 * <p>The first answer is sent and later ones are dropped. There can be two: for example, the connection answers that a client
 * was silent for too long, and then the worker fails because of it.
 */
public abstract class WebExchange {
    /** The status of a request whose client left before the end of the response. */
    public static final int ABORTED = 0;

    /** What the stream of a file holds on its own. Whole chunks have their own share of the heap, and go back after a second. */
    private static final int STREAM_BYTES = 64 << 10;

    private static final Logger log = LoggerFactory.getLogger(WebExchange.class);

    private final HttpConnection connection;
    private final ChannelHandlerContext ctx;
    private final WebServer server;
    private final HttpRequest request;
    private final Sender sender;
    private final long startedNanos;
    private final AtomicBoolean answered = new AtomicBoolean();
    private final ClientPatience patience;

    /** Whether the body has got its receiver. Confined to the event loop. */
    boolean receiving;

    /** Whether the last byte of the request was read. Set by the event loop before the request is served. */
    private boolean requestEnded;

    private long requestEndedNanos;

    /** Whether the headers of the response keep the connection open. Set together with them. */
    private boolean keptAlive;

    protected WebExchange(HttpConnection connection, HttpRequest request) {
        this.connection = connection;
        this.ctx = connection.context();
        this.server = connection.server();
        this.request = request;
        Sender peer = new Sender(
                peer(), server.options.tls().isPresent(), request.headers().get(HttpHeaderNames.HOST, ""));
        this.sender = server.options.proxies().senderOf(peer, request.headers());
        this.startedNanos = server.nanoTime();
        this.patience = new ClientPatience(ctx, server::nanoTime);
    }

    /** Checks the request. Sooner or later it must {@link #receive} the body, or answer. Called on the event loop. */
    protected abstract void serve() throws RefusedRequestException;

    /** The caller that the {@link ConnectionBudget} charges for this request. Empty for a stranger. */
    protected abstract String payer();

    /** Sends a failure as the response. It logs an unexpected one. */
    protected abstract void answerFailure(Throwable failure);

    /** Adds the headers that every response of the service has. */
    protected abstract void addHeaders(HttpHeaders response);

    /** Called once on the event loop, after the response was sent or the request was {@link #ABORTED}. */
    protected abstract void ended(int status);

    /** For how long after the end of the request an attempt to write may begin. */
    protected Duration patienceLimit() {
        return ClientPatience.USUAL_LIMIT;
    }

    /** What every write of this request must follow. */
    public ClientPatience patience() {
        return patience;
    }

    /** Whether the node may hold the response for seconds. It should then notice a client that leaves. */
    protected boolean mayWait() {
        return false;
    }

    /** Whether the request may change something. */
    boolean mayWrite() {
        return !isHead() && !request.method().equals(HttpMethod.GET);
    }

    /** Notes that the client has closed its connection, or its half of it. Called on the event loop. */
    void inputEnded() {
        patience.inputEnded(answered.get());
    }

    /** A status as metrics show it. */
    public static String outcome(int status) {
        return status == ABORTED ? "aborted" : Integer.toString(status);
    }

    protected HttpConnection connection() {
        return connection;
    }

    public HttpRequest request() {
        return request;
    }

    public HttpHeaders headers() {
        return request.headers();
    }

    /** Whether the request has not ended. Called on the event loop. */
    protected boolean isRunning() {
        return connection.serves(this);
    }

    public Sender sender() {
        return sender;
    }

    /** Address that the connection comes from. */
    final InetAddress peer() {
        return ((InetSocketAddress) ctx.channel().remoteAddress()).getAddress();
    }

    /** Whether the request comes from this machine. That gives no right, because it may come from a proxy that is not trusted. */
    public boolean isFromThisMachine() {
        return sender.isLoopback()
                || sender.client()
                        .equals(Optional.of(((InetSocketAddress) ctx.channel().localAddress()).getAddress()));
    }

    public boolean isHead() {
        return request.method().equals(HttpMethod.HEAD);
    }

    /** Lets the body come, and tells a client that waits for 100 Continue. Called once, on the event loop. */
    public void receive(BodyReceiver receiver) {
        connection.receive(this, receiver);
    }

    /** Length of the body in bytes, or -1 if it is sent in chunks. Refuses a request that says neither. */
    public long bodyLength() throws RefusedRequestException {
        if (HttpUtil.isTransferEncodingChunked(request)) {
            return -1;
        }
        if (!HttpUtil.isContentLengthSet(request)) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.LENGTH_REQUIRED,
                    "length-required",
                    "Length required",
                    "a put needs Content-Length or Transfer-Encoding: chunked."
                            + " For an empty file send Content-Length: 0"));
        }
        return HttpUtil.getContentLength(request);
    }

    /** Makes the receiver of a large upload, or refuses the request for lack of memory. */
    public BodyPipe newPipe() throws RefusedRequestException {
        reserve(0, ConnectionBudget.Need.TRANSFER);
        return new BodyPipe(
                () -> server.budget.isRoomy() ? server.limits().pipeBytes() : GatewayLimits.SMALL_PIECE_BYTES,
                connection::roomAgain,
                server.workers()::goOn);
    }

    void endRequest() {
        requestEndedNanos = server.nanoTime();
        requestEnded = true;
        if (mayWrite()) {
            patience.begin(patienceLimit());
        }
    }

    boolean hasRequestEnded() {
        return requestEnded;
    }

    boolean isKeptAlive() {
        return keptAlive;
    }

    /** Adds the headers that every response has, and returns status and headers. */
    public HttpResponse responseHead(Reply reply) {
        if (requestEnded) {
            server.traffic.answered(server.nanoTime() - requestEndedNanos);
        }
        boolean hasLength = reply.contentLength() != Reply.ENDLESS;
        keptAlive = hasLength && requestEnded && !server.isClosing() && HttpUtil.isKeepAlive(request);
        reply.headers().set(HttpHeaderNames.DATE, server.date());
        if (hasLength && allowsBody(reply.status())) {
            reply.headers().set(HttpHeaderNames.CONTENT_LENGTH, reply.contentLength());
        }
        if (!keptAlive) {
            reply.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        } else if (!request.protocolVersion().isKeepAliveDefault()) {
            reply.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
        }
        addHeaders(reply.headers());
        addFrames(reply);
        return new DefaultHttpResponse(HttpVersion.HTTP_1_1, reply.status(), reply.headers());
    }

    /** The checksum with which the client wants the response in {@link Frames}. */
    protected Optional<Frames.Check> frames() {
        return Optional.empty();
    }

    private void addFrames(Reply reply) {
        frames().ifPresent(check -> {
            reply.headers().set(Frames.HEADER, check.word);
            if (!isHead() && allowsBody(reply.status())) {
                ResponseFramer.announce(reply.headers());
            }
        });
    }

    private static boolean allowsBody(HttpResponseStatus status) {
        return status.code() != HttpResponseStatus.NO_CONTENT.code()
                && status.code() != HttpResponseStatus.NOT_MODIFIED.code();
    }

    /** Sends the response at once. If a part of the body is unread, the connection closes after it. */
    public void answer(Reply reply) {
        answer(reply, () -> connection.send(this, reply));
    }

    /** Sends the response when the client has sent the rest of its body, within the limits of {@link UnreadBody}. */
    public void answerAfterBody(Reply reply) {
        answer(reply, () -> connection.sendAfterBody(this, reply));
    }

    private void answer(Reply reply, Runnable send) {
        if (claim()) {
            connection.later(send);
        } else {
            log.debug("{} was answered already, so {} is dropped", this, reply.status());
        }
    }

    /** Sends ranges of a file as the response. Workers read large ones, because reading waits for other nodes. */
    public void send(Reply head, FileSnapshot file, BodyParts body) throws RefusedRequestException {
        Reply reply = head.withContentLength(body.length());
        if (body.length() == 0) {
            answer(reply);
        } else if (body.parts().size() == 1 && body.length() <= server.limits().smallBytes()) {
            ByteRange range = body.parts().get(0).range();
            reserve(range.length() + chunkIdBytes(file), ConnectionBudget.Need.REQUEST);
            then(HeldContent.view(file, range.first(), (int) range.length()), bytes -> answer(reply.withBody(bytes)));
        } else {
            int pieceBytes = server.budget.isRoomy() ? GatewayLimits.PIECE_BYTES : GatewayLimits.SMALL_PIECE_BYTES;
            long inFlightBytes = Math.min(body.length(), (long) BodyWriter.PIECES_IN_FLIGHT * pieceBytes);
            reserve(inFlightBytes + STREAM_BYTES + chunkIdBytes(file), ConnectionBudget.Need.TRANSFER);
            server.readers.goOn(
                    new BodyWriter(this, connection, ctx, server.readers, reply, file, body, pieceBytes)::run);
        }
    }

    /** A reader holds 32 bytes for each chunk of at least a mebibyte, but one index chunk at most. */
    private static long chunkIdBytes(FileSnapshot file) {
        return Math.min(32 * (file.info().sizeBytes() >> 20), 256 << 10);
    }

    public void refuse(Problem problem) {
        answer(replyTo(problem));
    }

    /** The problem in the format of the service. */
    protected Reply replyTo(Problem problem) {
        return problem.reply();
    }

    /** Sends the failure as the response, unless that is too late. */
    public void fail(Throwable failure) {
        OutOfMemory.reportIfCauseOf(failure);
        if (answered.get() || !ctx.channel().isActive()) {
            log.debug("{} failed after it was answered or its client had left", this, failure);
            return;
        }
        answerFailure(failure);
    }

    /**
     * Continues with the result of a call. Any failure becomes the response. The step runs on the event loop of the connection, so
     * that the single loop of the node does not write the responses of all clients.
     */
    public <T> void then(CompletableFuture<T> call, Step<T> next) {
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
    public void attempt(Attempt step) {
        try {
            step.run();
        } catch (Throwable failure) {
            fail(failure);
        }
    }

    /** Reserves memory until the request has ended, or refuses the request. */
    public void reserve(long bytes, ConnectionBudget.Need need) throws RefusedRequestException {
        connection.reserve(this, bytes, need);
    }

    /** Reserves the right to answer. Returns false if the request was answered already. */
    public boolean claim() {
        return answered.compareAndSet(false, true);
    }

    /** Sends a substitute if the request is not answered within the timeout, unless the result is cancelled before. */
    public Future<?> answerAfter(Duration timeout, Supplier<Reply> substitute) {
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

    public long elapsedNanos() {
        return server.nanoTime() - startedNanos;
    }

    /** One step of serving the request. */
    @FunctionalInterface
    public interface Attempt {
        void run() throws Exception;
    }

    /** A step that takes the result of a call. */
    @FunctionalInterface
    public interface Step<T> {
        void accept(T result) throws Exception;
    }
}
