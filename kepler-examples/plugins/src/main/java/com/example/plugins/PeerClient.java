package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.example.plugins.Envelope.Kind;
import com.example.plugins.Envelope.Payload;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import okhttp3.Call;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okio.BufferedSink;
import org.jspecify.annotations.Nullable;

/** Sends the calls of an {@link HttpTransport} to one peer. Each lane has its own threads and its own queue. Thread-safe. */
final class PeerClient {
    private static final int MAX_WAITING = 4_096;
    private static final Duration PING_EVERY = Duration.ofSeconds(1);
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration UNUSED_AFTER = Duration.ofMinutes(10);

    private final NodeId self;
    private final Peer peer;
    private final OkHttpClient client;
    private final Supplier<Signatures> signatures;
    private final ThreadPoolExecutor control;
    private final ThreadPoolExecutor bulk;
    private final ThreadPoolExecutor pings;
    private final Set<OpenCall> open = ConcurrentHashMap.newKeySet();
    private volatile boolean reachable = true;
    private volatile long usedNanos = System.nanoTime();
    private volatile long pingedNanos = System.nanoTime();

    PeerClient(Transport.Local local, Peer peer, OkHttpClient client, Supplier<Signatures> signatures) {
        this.self = local.id();
        this.peer = peer;
        this.client = client;
        this.signatures = signatures;
        this.control = pool(64, local.threads());
        this.bulk = pool(4, local.threads());
        this.pings = pool(1, local.threads());
    }

    private static ThreadPoolExecutor pool(int size, ThreadFactory threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                size, size, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(MAX_WAITING), threads);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    CompletableFuture<Message> call(Lane lane, Message request, Duration timeout) {
        Kind kind = lane == Lane.BULK ? Kind.BULK : Kind.CONTROL;
        Envelope.checkSize(kind, request.head().remaining(), request.body().remaining());
        usedNanos = System.nanoTime();
        OpenCall call = new OpenCall(kind, request, timeout);
        enqueue(call, lane == Lane.BULK ? bulk : control);
        return call.answer;
    }

    private void enqueue(OpenCall call, ExecutorService lane) {
        open.add(call);
        try {
            lane.execute(call);
        } catch (RejectedExecutionException full) {
            call.fail(new IOException("too many calls are waiting", full));
        }
    }

    /** Ends overdue calls. It also pings the peer, because HTTP does not tell when an idle connection breaks. */
    void tick() {
        open.stream()
                .filter(call -> hasPassed(call.timeout, call.sinceNanos))
                .forEach(call -> call.fail(new IOException("no answer within " + call.timeout)));
        if (hasPassed(PING_EVERY, pingedNanos) && pings.getActiveCount() == 0) {
            pingedNanos = System.nanoTime();
            enqueue(new OpenCall(Kind.PING, Message.of(ByteBuffer.allocate(0)), PING_TIMEOUT), pings);
        }
    }

    private static boolean hasPassed(Duration time, long sinceNanos) {
        return Duration.ofNanos(System.nanoTime() - sinceNanos).compareTo(time) > 0;
    }

    boolean isReachable() {
        return reachable;
    }

    /** Whether this client may be dropped. Its idle threads end by themselves. */
    boolean isUnused() {
        return open.isEmpty() && hasPassed(UNUSED_AFTER, usedNanos);
    }

    void close() {
        List.of(control, bulk, pings).forEach(ExecutorService::shutdown);
        open.forEach(call -> call.fail(new IOException("this transport is closed")));
    }

    /** One call. Its monitor ensures that nothing is copied or sent once it has failed. */
    private final class OpenCall implements Runnable {
        private final CompletableFuture<Message> answer = new CompletableFuture<>();
        private final UUID id = UUID.randomUUID();
        private final Kind kind;
        private final Message request;
        private final Duration timeout;
        private volatile long sinceNanos = System.nanoTime();
        private volatile boolean sent;
        private volatile boolean failed;
        private volatile @Nullable Call http;

        OpenCall(Kind kind, Message request, Duration timeout) {
            this.kind = kind;
            this.request = request;
            this.timeout = timeout;
        }

        @Override
        public void run() {
            try (Response response = prepare().execute()) {
                receive(response);
            } catch (IOException | RuntimeException broken) {
                if (!failed || kind == Kind.PING) {
                    reachable = false;
                }
                fail(broken);
            }
        }

        private synchronized Call prepare() throws IOException {
            checkOpen();
            Payload payload = Payload.of(request);
            HttpUrl url = new HttpUrl.Builder()
                    .scheme("http")
                    .host(peer.host())
                    .port(peer.transferPort())
                    .encodedPath(HttpTransport.PATH)
                    .build();
            String envelope = payload.envelope(kind, self, peer.id(), id).sign(signatures.get());
            // The interceptor runs when there is a connection, before the first byte is written.
            Call call = client.newBuilder()
                    .addNetworkInterceptor(chain -> {
                        markSent();
                        return chain.proceed(chain.request());
                    })
                    .build()
                    .newCall(new Request.Builder()
                            .url(url)
                            .header(Envelope.HEADER, envelope)
                            .post(body(payload.bytes()))
                            .build());
            http = call;
            return call;
        }

        private synchronized void markSent() throws IOException {
            checkOpen();
            sent = true;
        }

        private void checkOpen() throws IOException {
            if (failed) {
                throw new IOException("the call was given up");
            }
        }

        private RequestBody body(byte[] bytes) {
            return new RequestBody() {
                @Override
                public MediaType contentType() {
                    return MediaType.get("application/octet-stream");
                }

                @Override
                public long contentLength() {
                    return bytes.length;
                }

                @Override
                public boolean isOneShot() {
                    return true;
                }

                @Override
                public void writeTo(BufferedSink sink) throws IOException {
                    for (int at = 0; at < bytes.length; at += HttpTransport.SLICE_BYTES) {
                        sink.write(bytes, at, Math.min(HttpTransport.SLICE_BYTES, bytes.length - at));
                        noteProgress();
                    }
                }
            };
        }

        private void noteProgress() {
            if (kind == Kind.BULK) {
                sinceNanos = System.nanoTime();
            }
        }

        private void receive(Response response) throws IOException {
            // After any other status, such as the 502 of a proxy, the handler may have run.
            if (response.code() == PeerEndpoint.REFUSED || response.code() == 404) {
                sent = false;
                throw new IOException("refused with " + response.code()
                        + ": it is stopped or busy, or has another id, secret or version");
            }
            Envelope envelope = Envelope.verify(response.header(Envelope.HEADER), signatures.get())
                    .filter(signed -> signed.call().equals(id))
                    .orElseThrow(() -> new IOException("status " + response.code() + " without a valid signature"));
            Message message = envelope.read(response.body().byteStream(), this::noteProgress);
            reachable = true;
            if (envelope.kind() == Kind.ANSWER) {
                open.remove(this);
                answer.complete(message);
            } else {
                fail(new IOException(UTF_8.decode(message.head()).toString()));
            }
        }

        void fail(Exception cause) {
            synchronized (this) {
                failed = true;
            }
            open.remove(this);
            String why = "call to " + peer + ": " + cause.getMessage();
            answer.completeExceptionally(
                    sent ? TransportException.maybeDelivered(why, cause) : TransportException.notDelivered(why, cause));
            Call running = http;
            if (running != null) {
                running.cancel();
            }
        }
    }
}
