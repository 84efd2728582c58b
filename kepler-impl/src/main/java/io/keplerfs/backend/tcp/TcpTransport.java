package io.keplerfs.backend.tcp;

import io.keplerfs.base.async.Lazy;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.base.net.Lobby;
import io.keplerfs.base.net.ThrowawayIdentity;
import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Transport} over TCP. The caller opens one connection per peer and lane when it needs it, and closes it
 * after five unused minutes, or after one on the bulk lane. Thread-safe.
 *
 * <p>A caller may end a future itself (cancel, orTimeout). This withdraws the request. If the request is being sent at that
 * moment, the connection is closed, because its remaining bytes may no longer be read.
 */
public final class TcpTransport implements Transport {
    private static final Logger log = LoggerFactory.getLogger(TcpTransport.class);

    /** Threads end when their sockets are closed, unless a handler blocks them. */
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(2);

    /** Longer timeouts have no effect and would overflow the clock. */
    private static final Duration LONGEST_TIMEOUT = Duration.ofDays(365);

    private record LinkKey(Peer peer, Lane lane) {}

    private final LongSupplier nanoClock;
    private final SecureRandom random;
    private final Supplier<TlsIdentity> identity;
    private final TransportTimings timings;
    private final long bodyBudgetBytes;
    private final Map<LinkKey, Link> links = new ConcurrentHashMap<>();
    private volatile @Nullable Running running;
    private volatile boolean closed;
    private volatile Keyring keys = Keyring.NONE;

    /** Exists from start to close. */
    private record Running(
            TransportContext context,
            ConnectionAcceptor acceptor,
            BodyPool bodies,
            UnprovenConnections dialing,
            Dialer dialer,
            Ticker ticker) {}

    /**
     * @param nanoClock monotonic clock in nanoseconds
     * @param random source of the nonces of greetings
     * @param certificates the node's own certificate and authorities, or empty for a throwaway certificate
     */
    public TcpTransport(LongSupplier nanoClock, SecureRandom random, Optional<Supplier<TlsIdentity>> certificates) {
        this(nanoClock, random, certificates, TransportTimings.STANDARD, receiveBudgetBytes());
    }

    /** The memory for the bodies of received requests. When it is used up, the transport stops reading from its sockets. */
    public static long receiveBudgetBytes() {
        return BodyPool.budgetFor(Runtime.getRuntime().maxMemory());
    }

    TcpTransport(
            LongSupplier nanoClock,
            SecureRandom random,
            Optional<Supplier<TlsIdentity>> certificates,
            TransportTimings timings,
            long bodyBudgetBytes) {
        this.nanoClock = nanoClock;
        this.random = random;
        this.identity = certificates.orElseGet(() -> Lazy.of(() -> ThrowawayIdentity.create(random)));
        this.timings = timings;
        this.bodyBudgetBytes = bodyBudgetBytes;
    }

    @Override
    public synchronized int start(Local local, Handler handler) throws IOException {
        Objects.requireNonNull(handler, "handler");
        if (closed || running != null) {
            throw new IllegalStateException(
                    "a transport is started once, this one was " + (closed ? "closed" : "started"));
        }
        if (!local.keys().isEmpty()) {
            var unused = identity.get(); // takes a moment, which the first greeting does not have
        }
        Lobby lobby = ConnectionAcceptor.bind(local.bindHost(), local.port());
        keys = local.keys();
        TransportContext context = new TransportContext(
                local.id(), () -> keys, identity, new Threads(local.threads()), nanoClock, random, timings);
        BodyPool bodies = new BodyPool(context, BufferPool.SHARED, bodyBudgetBytes);
        Ticker ticker = new Ticker(this::tick);
        ConnectionAcceptor acceptor = new ConnectionAcceptor(context, handler, bodies, ticker::wake, lobby);
        UnprovenConnections dialing = new UnprovenConnections(context, Integer.MAX_VALUE);
        running = new Running(context, acceptor, bodies, dialing, new Dialer(context, dialing), ticker);
        boolean complete = false;
        try {
            context.threads().start("tcp-limits", NodeFailure.vital(ticker));
            context.threads().start("tcp-accept", NodeFailure.vital(acceptor::run));
            complete = true;
        } finally {
            if (!complete) {
                close();
            }
        }
        return lobby.port();
    }

    @Override
    public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
        Running now = running;
        String problem = closed ? "this transport is closed" : now == null ? "this transport is not started" : null;
        if (problem == null) {
            problem = FrameHeader.sizeError(lane, request);
        }
        if (now == null || problem != null) {
            return CompletableFuture.failedFuture(
                    TransportException.notDelivered("node " + to.id() + " was not called: " + problem, null));
        }
        long timeoutNanos = (timeout.compareTo(LONGEST_TIMEOUT) < 0 ? timeout : LONGEST_TIMEOUT).toNanos();
        return call(now, new LinkKey(to, lane), request, timeoutNanos);
    }

    private CompletableFuture<Message> call(Running now, LinkKey key, Message request, long timeoutNanos) {
        while (true) {
            Link link = links.computeIfAbsent(key, first -> new Link(now.context, now.dialer, key.peer, key.lane));
            CompletableFuture<Message> answer = link.call(request, timeoutNanos);
            if (closed) {
                // The link may have been created after close() had closed all others.
                link.close();
            }
            if (answer != null) {
                now.ticker.wake();
                return answer;
            }
            if (closed) {
                return CompletableFuture.failedFuture(TransportException.notDelivered(
                        "node " + key.peer.id() + " was not called: this transport is closed", null));
            }
            links.remove(key, link);
        }
    }

    @Override
    public boolean encrypts() {
        return true;
    }

    @Override
    public boolean reachable(Peer peer) {
        for (Lane lane : Lane.values()) {
            Link link = links.get(new LinkKey(peer, lane));
            if (link != null && !link.reachable()) {
                return false;
            }
        }
        return true;
    }

    @Override
    public Optional<Duration> silence(Peer peer, Lane lane) {
        return Optional.ofNullable(links.get(new LinkKey(peer, lane))).flatMap(Link::silence);
    }

    @Override
    public synchronized void use(Keyring newKeys) {
        Running now = running;
        if (now == null) {
            throw new IllegalStateException("start the transport before it uses keys " + newKeys);
        }
        keys = newKeys;
        now.acceptor.checkSecrets();
        links.values().forEach(Link::checkSecret);
    }

    /** Applies all time limits. Returns whether one may expire soon. */
    private boolean tick() {
        Running now = running;
        if (now == null) {
            return false;
        }
        boolean busy = now.acceptor.tick();
        now.dialing.tick();
        busy |= now.dialing.size() > 0;
        now.bodies.trim(timings.idle());
        links.values().removeIf(Link::tick);
        for (Link link : links.values()) {
            busy |= link.hasPendingCalls();
        }
        return busy;
    }

    @Override
    public void close() {
        Running stopped;
        synchronized (this) {
            closed = true;
            stopped = running;
        }
        if (stopped == null) {
            return;
        }
        stopped.acceptor.close();
        // A link that is still open would blame its peer for the dial that is cut.
        links.values().forEach(Link::close);
        stopped.dialing.close();
        stopped.ticker.close();
        List<Thread> left = stopped.context.threads().join(JOIN_TIMEOUT);
        left.stream()
                .filter(thread -> thread != Thread.currentThread())
                .forEach(thread ->
                        log.info("{} has not ended yet: a handler or a name lookup blocks it", thread.getName()));
    }

    /** Returns the bytes of all request bodies that are being received or handled. */
    long bodyBytesInUse() {
        Running now = running;
        return now == null ? 0 : now.bodies.usedBytes();
    }

    int unprovenConnections() {
        Running now = running;
        return now == null ? 0 : now.acceptor.unproven();
    }

    int incomingConnections() {
        Running now = running;
        return now == null ? 0 : now.acceptor.connections();
    }
}
