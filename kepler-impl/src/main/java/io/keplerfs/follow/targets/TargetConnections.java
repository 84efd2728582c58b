package io.keplerfs.follow.targets;

import com.google.common.base.Splitter;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.net.Authorities;
import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.client.TargetProxy;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import okhttp3.Call;
import okhttp3.ConnectionPool;
import okhttp3.ConnectionSpec;
import okhttp3.Headers;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okhttp3.ResponseBody;
import okio.BufferedSink;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to an S3 server or a webhook over pooled connections. Thread-safe.
 *
 * <p>Each request goes out once and as it is given, and its answer comes back as it was sent. So OkHttp must not repeat, redirect,
 * unpack or tidy a path. A request runs on the calling thread, so OkHttp's dispatcher neither limits it nor starts a thread.
 *
 * <p>This package uses only what OkHttp 4 has too, because an application may bring that version.
 */
public final class TargetConnections {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** Below the 20 s after which AWS closes an idle connection. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    private static final int MAX_IDLE = 64;
    private static final int BLOCK_BYTES = 64 << 10;

    /** OkHttp repeats a request after a 503 with {@code Retry-After: 0} even if its retries are off. It gets the header under this name. */
    private static final String HIDDEN_RETRY_AFTER = "Hidden-Retry-After";

    /** OkHttp's own list lacks cipher suites that the JDK's security policy allows, and that some receivers need. */
    private static final ConnectionSpec TLS_OF_THE_JDK = new ConnectionSpec.Builder(ConnectionSpec.MODERN_TLS)
            .allEnabledCipherSuites()
            .build();

    private final Target target;
    private final OkHttpClient http;

    /** A call stays here for as long as anybody can read its answer. */
    @GuardedBy("this")
    private final Set<Call> calls = Collections.newSetFromMap(new WeakHashMap<>());

    private volatile boolean isClosed;

    TargetConnections(Target target) throws IOException {
        this.target = target;
        OkHttpClient.Builder builder = new OkHttpClient.Builder()
                .connectionPool(new ConnectionPool(MAX_IDLE, IDLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .socketFactory(new InterruptibleSockets())
                .protocols(List.of(Protocol.HTTP_1_1))
                .retryOnConnectionFailure(false)
                .followRedirects(false)
                .connectTimeout(CONNECT_TIMEOUT)
                .addNetworkInterceptor(TargetConnections::hideRetryAfter);
        if (Authorities.areNeeded(List.of(target.url()), target.caFile())) {
            TargetTrust.configure(builder, target);
            builder.connectionSpecs(List.of(TLS_OF_THE_JDK, ConnectionSpec.CLEARTEXT));
        } else {
            builder.connectionSpecs(List.of(ConnectionSpec.CLEARTEXT));
        }
        TargetProxy.configure(builder, target);
        this.http = builder.build();
    }

    /** The stream of a request's body has failed. The target has no part in it. */
    public static final class SourceException extends IOException {
        private static final long serialVersionUID = 1;
        private final IOException failure;

        public SourceException(IOException failure) {
            super(failure);
            this.failure = failure;
        }

        public IOException failure() {
            return failure;
        }
    }

    /**
     * Returns when the headers of the answer are there.
     *
     * @param url a {@linkplain TargetLink#resolved resolved} one
     * @param body of a PUT or a POST. The caller closes it
     * @param stall how long no byte may move, also in the body of the answer. The time that {@code body} takes does not count
     * @throws TargetStalledException after that time
     * @throws InterruptedIOException only if the thread is interrupted or the link is closed
     */
    public TargetAnswer send(
            String method, URI url, Map<String, String> headers, InputStream body, long sizeBytes, Duration stall)
            throws IOException {
        return exchange(request(method, url, headers, new Upload(body, sizeBytes)), stall, Duration.ZERO);
    }

    /** As {@link #send} for a POST, but the time limits the whole exchange. Returns the status, and drops the rest of the answer. */
    public int post(URI url, Map<String, String> headers, InputStream body, long sizeBytes, Duration timeout)
            throws IOException {
        TargetAnswer answer = exchange(request("POST", url, headers, new Upload(body, sizeBytes)), timeout, timeout);
        answer.body().close();
        return answer.statusCode();
    }

    private Request request(String method, URI url, Map<String, String> headers, Upload body) throws IOException {
        // Without Accept-Encoding, OkHttp would unpack an object that is stored with gzip.
        Request.Builder request = new Request.Builder()
                .url(exactly(url))
                .header("Host", url.getRawAuthority())
                .header("Accept-Encoding", "identity")
                .header("User-Agent", "KeplerFS");
        for (Map.Entry<String, String> header : headers.entrySet()) {
            try {
                request.header(header.getKey(), header.getValue());
            } catch (IllegalArgumentException quotesTheValue) { // which may be a secret
                throw new IOException("the header " + header.getKey() + " has a character that is no printable ASCII");
            }
        }
        return request.method(method, method.equals("PUT") || method.equals("POST") ? body : null)
                .build();
    }

    /**
     * OkHttp turns the path {@code a/../b} into {@code b}, also if the dots are escaped, and that is another object. No documented
     * method keeps such a path, so this one fills the builder's own list. Other paths do not depend on that.
     */
    private HttpUrl exactly(URI url) throws IOException {
        URI ascii = URI.create(url.toASCIIString());
        HttpUrl parsed = HttpUrl.parse(ascii.toString());
        if (parsed == null) {
            throw new IOException("target " + target + " has a host or a port that HTTP does not allow");
        } else if (ascii.getRawPath().isEmpty() || parsed.encodedPath().equals(ascii.getRawPath())) {
            return parsed;
        }
        HttpUrl.Builder exact = parsed.newBuilder();
        List<String> segments = exact.getEncodedPathSegments$okhttp();
        segments.clear();
        segments.addAll(Splitter.on('/').splitToList(ascii.getRawPath().substring(1)));
        return exact.build();
    }

    /** @param timeout of the whole exchange, or zero for none */
    private TargetAnswer exchange(Request request, Duration stall, Duration timeout) throws IOException {
        Call call = http.newBuilder()
                .readTimeout(stall)
                .writeTimeout(stall)
                .callTimeout(timeout)
                .build()
                .newCall(request);
        register(call);
        Response response;
        try {
            response = call.execute();
        } catch (TargetProxy.LoginRefusedException ofTunnel) {
            return new TargetAnswer(
                    HttpURLConnection.HTTP_PROXY_AUTH, AnswerHeaders.NONE, InputStream.nullInputStream());
        } catch (SourceException | RuntimeException notOfTheTarget) {
            throw notOfTheTarget;
        } catch (Exception failure) { // Kotlin does not declare the InterruptedException of a wait for a connection
            throw explain(failure, stall);
        }
        return new TargetAnswer(
                response.code(),
                AnswerHeaders.of(renamed(response.headers(), HIDDEN_RETRY_AFTER, "Retry-After")),
                new Download(call, Objects.requireNonNull(response.body()), stall));
    }

    private synchronized void register(Call call) throws InterruptedIOException {
        if (isClosed) {
            throw closed(target);
        }
        calls.add(call);
    }

    private IOException explain(Exception failure, Duration stall) {
        if (failure instanceof InterruptedException || Thread.currentThread().isInterrupted()) {
            Thread.currentThread().interrupt();
            return new InterruptedIOException("interrupted while waiting for target " + target);
        } else if (isClosed) {
            return closed(target);
        }
        // A server that has closed one pooled connection has usually closed all, and each would cost an attempt.
        http.connectionPool().evictAll();
        if (failure instanceof InterruptedIOException) {
            return new TargetStalledException(stall, failure);
        }
        return failure instanceof IOException broken ? broken : new IOException(failure);
    }

    static InterruptedIOException closed(Target target) {
        return new InterruptedIOException("the connections to target " + target + " are closed");
    }

    private static Response hideRetryAfter(Interceptor.Chain chain) throws IOException {
        Response response = chain.proceed(chain.request());
        return response.newBuilder()
                .headers(renamed(response.headers(), "Retry-After", HIDDEN_RETRY_AFTER))
                .build();
    }

    private static Headers renamed(Headers headers, String from, String to) {
        String value = headers.get(from);
        return value == null
                ? headers
                : headers.newBuilder()
                        .removeAll(from)
                        .addUnsafeNonAscii(to, value)
                        .build();
    }

    /** Breaks off all requests and answers. */
    synchronized void close() {
        isClosed = true;
        calls.forEach(Call::cancel);
        http.connectionPool().evictAll();
    }

    private static final class Upload extends RequestBody {
        private final InputStream source;
        private final long sizeBytes;

        Upload(InputStream source, long sizeBytes) {
            this.source = source;
            this.sizeBytes = sizeBytes;
        }

        /** OkHttp would put its own spelling in place of the signed header. */
        @Override
        public @Nullable MediaType contentType() {
            return null;
        }

        @Override
        public long contentLength() {
            return sizeBytes;
        }

        @Override
        public boolean isOneShot() {
            return true;
        }

        /** Each block leaves at once, so that the server sees progress under a low bandwidth. */
        @Override
        public void writeTo(BufferedSink sink) throws IOException {
            byte[] block = new byte[(int) Math.min(BLOCK_BYTES, sizeBytes + 1)];
            for (int count = read(block); count >= 0; count = read(block)) {
                sink.write(block, 0, count).flush();
            }
        }

        private int read(byte[] block) throws SourceException {
            try {
                return source.read(block, 0, block.length);
            } catch (IOException failure) {
                throw new SourceException(failure);
            }
        }
    }

    /** The body of an answer. Any thread may close it, which OkHttp's own stream does not allow during a read. */
    private final class Download extends BlockStream {
        private final ReentrantLock reading = new ReentrantLock();
        private final Call call;
        private final ResponseBody body;
        private final InputStream bytes;
        private final Duration stall;

        Download(Call call, ResponseBody body, Duration stall) {
            this.call = call;
            this.body = body;
            this.bytes = body.byteStream();
            this.stall = stall;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            reading.lock();
            try {
                return length == 0 ? 0 : bytes.read(into, offset, length);
            } catch (IOException failure) {
                throw explain(failure, stall);
            } finally {
                reading.unlock();
            }
        }

        @Override
        public void close() {
            if (reading.isLocked()) {
                call.cancel();
            }
            reading.lock();
            try {
                body.close();
            } finally {
                reading.unlock();
            }
        }
    }
}
