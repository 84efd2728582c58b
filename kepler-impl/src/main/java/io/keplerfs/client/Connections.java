package io.keplerfs.client;

import io.keplerfs.Credentials;
import io.keplerfs.access.AdminKey;
import io.keplerfs.access.Caller;
import io.keplerfs.base.net.Authorities;
import io.keplerfs.client.frames.ResponseChecks;
import io.keplerfs.json.GatewayFeatures;
import io.keplerfs.text.HostText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import okhttp3.Call;
import okhttp3.ConnectionPool;
import okhttp3.ConnectionSpec;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.Route;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests over pooled HTTP connections, on the calling thread. Thread-safe.
 *
 * <p>OkHttp must not retry or redirect, because only {@link FailoverCall} knows which requests may be sent twice.
 */
final class Connections implements AutoCloseable {
    /** A gateway on the same continent that needs longer is overloaded. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /** Added to the timeout of the gateway, so that the gateway can still report what happened. */
    private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);

    /** Below the 75 s after which a gateway closes idle connections, so that no request meets a closing one. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

    private static final int MAX_IDLE = 64;

    /** OkHttp repeats a request after a 503 with {@code Retry-After: 0} even if its retries are off. It gets the header under this name. */
    static final String RETRY_AFTER = "Hidden-Retry-After";

    private static final String ROOT_PREFIX =
            Credentials.of(Caller.ROOT.id(), "").bearerToken();

    private final OkHttpClient client;
    private final GatewayClock clock;
    private final ResponseChecks checks;

    /** Calls with an open response. Weak references, so that forgotten streams are garbage collected. */
    private final Set<Attempt> reading = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private volatile boolean closed;
    /** The optional routes on which a node has answered, for each address. */
    private final Map<Gateway, Set<String>> provenRoutes = new ConcurrentHashMap<>();

    private volatile GatewayFeatures features = GatewayFeatures.NONE;

    /** @param clock learns the time from each response */
    Connections(GatewayClock clock, Optional<Path> caFile) {
        this(clock, trusting(caFile));
    }

    Connections(GatewayClock clock, OkHttpClient.Builder builder) {
        this.clock = clock;
        checks = new ResponseChecks(clock::nanoTime, GatewayClock.HEADER);
        client = builder.connectionPool(new ConnectionPool(MAX_IDLE, IDLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .protocols(List.of(Protocol.HTTP_1_1))
                .retryOnConnectionFailure(false)
                .fastFallback(false) // it would connect on threads that the client cannot stop
                .followRedirects(false)
                .followSslRedirects(false)
                .connectTimeout(CONNECT_TIMEOUT)
                .authenticator((route, refusal) -> withAdminKey(refusal))
                .addInterceptor(this::begin)
                .addInterceptor(chain -> chain.proceed(UploadBody.withChecksum(chain.request())))
                .addInterceptor(checks)
                .addNetworkInterceptor(Connections::connected)
                .build();
    }

    static OkHttpClient.Builder to(List<URI> gateways, Optional<Path> caFile) {
        return Authorities.areNeeded(gateways, caFile)
                ? trusting(caFile)
                : new OkHttpClient.Builder().connectionSpecs(List.of(ConnectionSpec.CLEARTEXT));
    }

    static OkHttpClient.Builder trusting(Optional<Path> caFile) {
        return caFile.map(GatewayTrust::trusting).orElseGet(OkHttpClient.Builder::new);
    }

    /** Sends a request that {@link GatewayRequest#at} made. The caller closes the response. */
    Response execute(Request request) throws IOException {
        Call call = client.newCall(request);
        Attempt attempt = Attempt.of(request);
        attempt.started(call);
        Response response = call.execute();
        clock.learn(response);
        if (response.isSuccessful()) {
            features = GatewayFeatures.parse(response.header(GatewayFeatures.HEADER));
        }
        reading.add(attempt);
        if (closed) {
            attempt.cancel();
        }
        return response;
    }

    /** What the last successful response has offered. */
    GatewayFeatures features() {
        return features;
    }

    boolean hasMetOlderGateway() {
        return checks.hasMetOlderGateway();
    }

    /** A live set, to which callers add. */
    Set<String> provenRoutes(Gateway gateway) {
        return provenRoutes.computeIfAbsent(gateway, first -> ConcurrentHashMap.newKeySet());
    }

    /** Empty until a gateway has told the time of the cluster. */
    OptionalLong clusterMillis() {
        return clock.millis();
    }

    /** The monotonic clock of the client. */
    long nanoTime() {
        return clock.nanoTime();
    }

    boolean isClosed() {
        return closed;
    }

    /** Cancels all calls and streams. Closing twice is harmless. */
    @Override
    public void close() {
        closed = true;
        client.dispatcher().cancelAll();
        List<Attempt> streams;
        synchronized (reading) {
            streams = new ArrayList<>(reading);
        }
        streams.forEach(Attempt::cancel);
        client.connectionPool().evictAll();
    }

    /**
     * Lets the next requests connect anew. Pooled connections that a gateway has closed come in groups: after its restart, and after
     * responses that were read to their end only when the gateway had long taken their connections for idle.
     */
    void closeIdle() {
        client.connectionPool().evictAll();
    }

    int idle() {
        return client.connectionPool().idleConnectionCount();
    }

    int open() {
        return client.connectionPool().connectionCount();
    }

    /** Sets the timeouts of a call. It runs when OkHttp already knows the call, so that {@link #close} cannot miss it. */
    private Response begin(Interceptor.Chain chain) throws IOException {
        if (closed) {
            throw new IOException("the client is closed");
        }
        Duration timeout = Attempt.of(chain.request()).timeout().plus(TIMEOUT_MARGIN);
        int millis = (int) Math.min(timeout.toMillis(), Integer.MAX_VALUE);
        return chain.withReadTimeout(millis, TimeUnit.MILLISECONDS)
                .withWriteTimeout(millis, TimeUnit.MILLISECONDS)
                .proceed(chain.request());
    }

    /** Repeats a request once if a node on this machine asks for its {@link AdminKey}. The refusal has changed nothing. */
    private static @Nullable Request withAdminKey(Response refusal) {
        String file = refusal.header(AdminKey.HEADER);
        if (file == null || refusal.priorResponse() != null) {
            return null;
        }
        Request refused = refusal.request();
        return AdminKey.read(refused.url().uri(), file)
                .map(key -> refused.newBuilder()
                        .header("Authorization", "Bearer " + key.bearerToken())
                        .build())
                .orElse(null);
    }

    private static Response connected(Interceptor.Chain chain) throws IOException {
        requireProtected(
                chain.request(), Objects.requireNonNull(chain.connection()).route());
        Attempt.of(chain.request()).markConnected();
        Response response = chain.proceed(chain.request());
        String pause = response.header("Retry-After");
        return pause == null
                ? response
                : response.newBuilder()
                        .removeHeader("Retry-After")
                        .header(RETRY_AFTER, pause)
                        .build();
    }

    /** Tags a request that has a cluster secret in its body. */
    record CarriesSecret() {}

    /** Nothing of the request was sent. */
    static final class UnprotectedException extends IOException {
        private static final long serialVersionUID = 1;

        private UnprotectedException(String secret, String address, String advice) {
            super(secret + " is not sent to " + address + ", because it would leave this machine without TLS. "
                    + advice);
        }
    }

    /**
     * Keeps the cluster secret and the root key from leaving this machine without TLS. Only the route of an open connection tells where a
     * name has led, and whether a proxy is in between.
     */
    private static void requireProtected(Request request, Route route) throws IOException {
        String authorization = request.header("Authorization");
        boolean hasRootKey = authorization != null && authorization.startsWith("Bearer " + ROOT_PREFIX);
        boolean hasSecret = request.tag(CarriesSecret.class) != null;
        if (request.isHttps() || !(hasRootKey || hasSecret) || staysHere(route)) {
            return;
        }
        String address = Attempt.of(request).gateway().toString();
        throw hasSecret
                ? new UnprotectedException(
                        "the cluster secret", address, "Use https, or make the call on the machine of the node")
                : new UnprotectedException(
                        "the root key of the cluster secret",
                        address,
                        "Use https, or an access key in KEPLER_KEY, which 'kepler access new' makes on the machine of a node");
    }

    private static boolean staysHere(Route route) throws IOException {
        InetAddress peer = route.socketAddress().getAddress();
        return route.proxy().type() == Proxy.Type.DIRECT && peer != null && HostText.isThisMachine(peer);
    }
}
