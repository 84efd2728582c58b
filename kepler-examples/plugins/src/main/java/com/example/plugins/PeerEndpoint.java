package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.example.plugins.Envelope.Kind;
import com.example.plugins.Envelope.Payload;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Receives the calls of an {@link HttpTransport}. It uses threads of the node, so peers never hold those of the web server. */
final class PeerEndpoint implements HttpHandler {
    /** The status of a request that the handler did not get. */
    static final int REFUSED = 403;

    private static final Logger log = LoggerFactory.getLogger(PeerEndpoint.class);

    private static final int MAX_CALLS = 1_024;

    /** For the requests of one lane. The largest message fits. */
    private static final int BUDGET_BYTES = Transport.MAX_HEAD_BYTES + Transport.MAX_BODY_BYTES;

    /** Frees the thread and the budget of a call whose peer has vanished, or whose handler never answers. */
    private static final long LONGEST_CALL_MINUTES = 5;

    private final NodeId self;
    private final Transport.Handler handler;
    private final Supplier<Signatures> signatures;
    private final ExecutorService threads;
    private final ScheduledThreadPoolExecutor deadlines;
    private final Semaphore controlBytes = new Semaphore(BUDGET_BYTES, true);
    private final Semaphore bulkBytes = new Semaphore(BUDGET_BYTES, true);

    PeerEndpoint(Transport.Local local, Transport.Handler handler, Supplier<Signatures> signatures) {
        this.self = local.id();
        this.handler = handler;
        this.signatures = signatures;
        this.threads =
                new ThreadPoolExecutor(0, MAX_CALLS, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), local.threads());
        this.deadlines = new ScheduledThreadPoolExecutor(1, local.threads());
        deadlines.setRemoveOnCancelPolicy(true);
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        Optional<Envelope> request = Envelope.verify(
                        exchange.getRequestHeaders().getFirst(Envelope.HEADER), signatures.get())
                .filter(signed -> signed.kind() != Kind.ANSWER && signed.kind() != Kind.FAILURE)
                .filter(signed -> signed.to().equals(self) && !handler.silent() && !handler.refuses(signed.from()));
        if (request.isEmpty()) {
            refuse(exchange);
            return;
        }
        try {
            threads.execute(() -> serve(exchange, request.get()));
        } catch (RejectedExecutionException busyOrClosed) {
            refuse(exchange);
        }
    }

    private static void refuse(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().set("Connection", "close");
            exchange.sendResponseHeaders(REFUSED, -1);
        }
    }

    private void serve(HttpExchange exchange, Envelope request) {
        Semaphore budget = request.kind() == Kind.BULK ? bulkBytes : controlBytes;
        try (exchange) {
            Future<?> deadline =
                    deadlines.schedule(Thread.currentThread()::interrupt, LONGEST_CALL_MINUTES, TimeUnit.MINUTES);
            budget.acquire(request.totalBytes());
            try {
                send(exchange, request, ask(request, request.read(exchange.getRequestBody(), () -> {})));
            } finally {
                budget.release(request.totalBytes());
                deadline.cancel(false);
            }
        } catch (IOException | InterruptedException | ExecutionException | RejectedExecutionException ended) {
            log.debug("the caller {} sees a broken connection: {}", request.from(), ended.toString());
        }
    }

    private record Reply(Kind kind, Message message) {}

    private Reply ask(Envelope request, Message message) throws InterruptedException, ExecutionException {
        if (request.kind() == Kind.PING) {
            return new Reply(Kind.ANSWER, message);
        }
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        Transport.Responder responder = new Transport.Responder() {
            @Override
            public void respond(Message response) {
                reply.complete(new Reply(Kind.ANSWER, response));
            }

            @Override
            public void fail(String reason) {
                reply.complete(new Reply(Kind.FAILURE, Message.of(UTF_8.encode(reason))));
            }
        };
        try {
            handler.handle(request.from(), message, responder);
        } catch (RuntimeException thrown) {
            responder.fail(thrown.toString());
        }
        return reply.get();
    }

    private void send(HttpExchange exchange, Envelope request, Reply reply) throws IOException {
        Payload payload = Payload.of(reply.message());
        reply.message().release();
        Envelope envelope = payload.envelope(reply.kind(), self, request.from(), request.call());
        exchange.getResponseHeaders().set(Envelope.HEADER, envelope.sign(signatures.get()));
        // The server keeps the connection only if the request was read to its end.
        exchange.getRequestBody().close();
        byte[] bytes = payload.bytes();
        exchange.sendResponseHeaders(200, bytes.length == 0 ? -1 : bytes.length);
        for (int at = 0; at < bytes.length; at += HttpTransport.SLICE_BYTES) {
            exchange.getResponseBody().write(bytes, at, Math.min(HttpTransport.SLICE_BYTES, bytes.length - at));
        }
    }

    void close() {
        threads.shutdownNow();
        deadlines.shutdownNow();
    }
}
