package com.example.plugins;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import java.net.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import okhttp3.ConnectionPool;
import okhttp3.OkHttpClient;
import org.jspecify.annotations.Nullable;

/**
 * Carries the calls between nodes as POST requests to the application's own web server. It signs them with the cluster secret, but
 * does not encrypt them, so it needs a private network. An instance serves one start of a node.
 */
public final class HttpTransport implements Transport {
    static final String PATH = "/kepler/peer";

    /** Bytes of a body that are written at once. */
    static final int SLICE_BYTES = 64 << 10;

    private static final long TICK_MILLIS = 50;

    private final HttpServer server;

    /** A handler must get a request at most once, so nothing is retried. Idle connections end before the server ends them. */
    private final OkHttpClient client = new OkHttpClient.Builder()
            .retryOnConnectionFailure(false)
            .followRedirects(false)
            .proxy(Proxy.NO_PROXY)
            .connectionPool(new ConnectionPool(64, 10, TimeUnit.SECONDS))
            .connectTimeout(Duration.ofSeconds(5))
            .readTimeout(Duration.ZERO)
            .writeTimeout(Duration.ZERO)
            .build();

    private final Map<Peer, PeerClient> peers = new ConcurrentHashMap<>();
    private volatile Signatures signatures = new Signatures(Keyring.NONE);

    /** Guarded by this. Null before the start and after the end. */
    private @Nullable Started started;

    private record Started(Local local, PeerEndpoint endpoint, ScheduledExecutorService timer) {}

    /** Takes a server that is bound. It need not run yet. */
    public HttpTransport(HttpServer server) {
        this.server = server;
    }

    @Override
    public synchronized int start(Local local, Handler handler) {
        use(local.keys());
        PeerEndpoint endpoint = new PeerEndpoint(local, handler, () -> signatures);
        server.createContext(PATH, endpoint);
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(local.threads());
        timer.scheduleWithFixedDelay(this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
        started = new Started(local, endpoint, timer);
        return server.getAddress().getPort();
    }

    private void tick() {
        peers.values().forEach(PeerClient::tick);
        synchronized (this) {
            peers.values().removeIf(PeerClient::isUnused);
        }
    }

    @Override
    public synchronized CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
        if (started == null) {
            return CompletableFuture.failedFuture(TransportException.notDelivered("this transport is closed", null));
        }
        Local local = started.local();
        return peers.computeIfAbsent(to, peer -> new PeerClient(local, peer, client, () -> signatures))
                .call(lane, request, timeout);
    }

    @Override
    public boolean reachable(Peer peer) {
        PeerClient known = peers.get(peer);
        return known == null || known.isReachable();
    }

    @Override
    public void use(Keyring keys) {
        signatures = new Signatures(keys);
    }

    @Override
    public void close() {
        Started ending;
        synchronized (this) {
            ending = started;
            started = null;
        }
        if (ending != null) {
            server.removeContext(PATH);
            ending.timer().shutdownNow();
            ending.endpoint().close();
            peers.values().forEach(PeerClient::close);
            client.connectionPool().evictAll();
        }
    }
}
