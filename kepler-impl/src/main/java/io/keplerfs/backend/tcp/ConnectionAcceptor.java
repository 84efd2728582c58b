package io.keplerfs.backend.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.async.LogLimit;
import io.keplerfs.base.net.Lobby;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Transport;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Greets the callers at the transfer port of this node. A caller waits in the {@link Lobby} until its opening has earned it a thread. */
final class ConnectionAcceptor implements Lobby.Protocol {
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);
    private static final String UNFIT_RELEASE = "its release does not know the format level of the cluster";
    private static final Logger log = LoggerFactory.getLogger(ConnectionAcceptor.class);

    /** Each caller behind the lobby costs one thread and 200 KiB until its greeting is over. */
    static final int MAX_UNPROVEN = 64;
    /** Each connection costs two threads. This is enough for two lanes of 1,000 nodes, and some that have broken. */
    static final int MAX_CONNECTIONS = 2500;
    /** A peer uses one connection per lane. Others are left over from broken connections. */
    static final int MAX_CONNECTIONS_PER_LANE = 4;

    private final TransportContext context;
    private final Transport.Handler handler;
    private final BodyPool bodies;
    private final Runnable wakeTicker;
    private final Lobby lobby;
    private final Handshake handshake;
    private final UnprovenConnections unproven;
    private final LogLimit refusalLog;
    private final LogLimit errorLog;

    @GuardedBy("this")
    private final Set<IncomingConnection> incoming = new HashSet<>();

    private volatile boolean closed;

    /**
     * @param wakeTicker called when a time limit begins
     */
    ConnectionAcceptor(
            TransportContext context, Transport.Handler handler, BodyPool bodies, Runnable wakeTicker, Lobby lobby) {
        this.context = context;
        this.handler = handler;
        this.bodies = bodies;
        this.wakeTicker = wakeTicker;
        this.lobby = lobby;
        handshake = context.newHandshake();
        unproven = new UnprovenConnections(context, MAX_UNPROVEN);
        refusalLog = new LogLimit(1, LOG_INTERVAL, context.nanoClock());
        errorLog = new LogLimit(1, LOG_INTERVAL, context.nanoClock());
    }

    /**
     * @throws IOException with host, port and the setting to change
     */
    static Lobby bind(String host, int port) throws IOException {
        try {
            InetSocketAddress address = new InetSocketAddress(host, port);
            if (address.isUnresolved()) {
                throw new IOException(
                        "host " + host + " is not known: set bindHost (BIND_HOST) to an address of this machine");
            }
            return Lobby.bind(address);
        } catch (java.net.SocketException inUse) {
            throw new IOException(
                    "cannot listen for transfers on " + host + ":" + port + " (" + Sockets.reason(inUse)
                            + "). Set a free port (TRANSFER_PORT, transferPort) and an address of this machine (BIND_HOST, bindHost)"
                            + knownHolder(port, System.getProperty("os.name", "")),
                    inUse);
        }
    }

    static String knownHolder(int port, String system) {
        return system.startsWith("Mac") && (port == 5000 || port == 7000)
                ? ". On macOS, the AirPlay Receiver holds this port until you turn it off in the System Settings"
                : "";
    }

    // The thread of the lobby.

    void run() {
        lobby.run(this, context.timings().greeting(), context.nanoClock());
    }

    @Override
    public int openingBytes(ByteBuffer received) {
        return Handshake.openingBytes(received);
    }

    @Override
    public void dropped(SocketChannel channel, boolean overdue) {
        logRefusal(
                Sockets.remote(channel),
                overdue
                        ? "it did not greet within " + context.timings().greeting()
                        : "too many strangers are connected",
                false);
    }

    @Override
    public void opened(SocketChannel channel, ByteBuffer opening) {
        if (handler.silent()) {
            Sockets.close(channel);
            return;
        }
        try {
            handshake.screen(channel, opening);
            start(channel, opening);
        } catch (IOException | MalformedMessageException failure) {
            logFailure(Sockets.remote(channel), failure);
            Sockets.close(channel);
        }
    }

    private void start(SocketChannel channel, ByteBuffer opening) throws IOException {
        boolean started = false;
        unproven.add(channel, context.greetingLimit());
        try {
            context.threads().start("tcp-serve", () -> serve(channel, opening));
            started = true;
            wakeTicker.run();
        } finally {
            if (!started) {
                unproven.remove(channel);
            }
        }
    }

    // One thread per connection.

    private void serve(SocketChannel channel, ByteBuffer opening) {
        IncomingConnection accepted = null;
        try {
            accepted = greet(channel, opening);
        } finally {
            unproven.remove(channel);
            if (accepted == null) {
                Sockets.close(channel);
            }
        }
        if (accepted != null) {
            accepted.run();
        }
    }

    private @Nullable IncomingConnection greet(SocketChannel channel, ByteBuffer opening) {
        String remote = Sockets.remote(channel);
        try {
            Sockets.configure(channel);
            return welcome(channel, handshake.receive(channel, opening));
        } catch (IOException | MalformedMessageException failure) {
            logFailure(remote, failure);
            return null;
        }
    }

    private void logFailure(String remote, Exception failure) {
        if (failure instanceof EOFException) {
            log.debug("connection from {} ended during its greeting", remote);
        } else if (failure instanceof ClosedChannelException) {
            logRefusal(
                    remote, "it did not greet within " + context.greetingLimit() + ", or too many others greet", false);
        } else {
            logRefusal(
                    remote,
                    failure.getMessage(),
                    failure instanceof GreetingRefusedException refused && refused.needsOperator());
        }
    }

    private void logRefusal(String remote, @Nullable String reason, boolean needsOperator) {
        String line = closed ? "" : refusalLog.line("connection from " + remote + " is refused: " + reason);
        if (!line.isEmpty() && needsOperator) {
            log.warn(line);
        } else if (!line.isEmpty()) {
            log.info(line);
        }
    }

    private IncomingConnection welcome(SocketChannel channel, Handshake.Caller caller) throws IOException {
        if (handler.refuses(caller.id())) {
            handshake.refuse(caller.greeted().channel(), Greeting.Verdict.OTHER_VERSION);
            throw new GreetingRefusedException(UNFIT_RELEASE, false);
        }
        IncomingConnection connection = new IncomingConnection(
                context, handler, bodies, caller, new Connection(context, caller.greeted(), caller.lane()), errorLog);
        if (!add(connection)) {
            handshake.refuse(caller.greeted().channel(), Greeting.Verdict.BUSY);
            throw new GreetingRefusedException(
                    "node " + caller.id() + " already has " + MAX_CONNECTIONS_PER_LANE
                            + " busy connections, or all nodes together have " + MAX_CONNECTIONS,
                    true);
        }
        boolean welcomed = false;
        try {
            handshake.welcome(caller);
            welcomed = true;
            log.debug("node {} ({}) connected from {}", caller.id(), caller.lane(), Sockets.remote(channel));
            return connection;
        } finally {
            if (!welcomed) {
                remove(connection);
            }
        }
    }

    /**
     * Adds a connection. If the peer has too many, the one that was silent longest is closed, because the peer has probably
     * lost it.
     */
    private boolean add(IncomingConnection next) {
        IncomingConnection oldest = null;
        synchronized (this) {
            List<IncomingConnection> samePeer = incoming.stream()
                    .filter(one -> one.from().equals(next.from()) && one.lane() == next.lane() && one.isReading())
                    .toList();
            if (closed || next.connection().hasRemovedSecret() || incoming.size() >= MAX_CONNECTIONS) {
                return false;
            }
            if (samePeer.size() >= MAX_CONNECTIONS_PER_LANE) {
                oldest = samePeer.stream()
                        .filter(one -> !one.connection().ended())
                        .min(Comparator.comparingLong(one -> one.connection().lastMovedNanos() - context.now()))
                        .orElse(null);
                if (oldest == null) {
                    return false;
                }
            }
            incoming.add(next);
        }
        if (oldest != null) {
            oldest.end("the same peer opened too many connections");
        }
        return true;
    }

    private synchronized void remove(IncomingConnection one) {
        incoming.remove(one);
    }

    // Thread-safe.

    private synchronized List<IncomingConnection> all() {
        return List.copyOf(incoming);
    }

    /** Ends the connections whose secret was removed. */
    void checkSecrets() {
        all().stream()
                .filter(one -> one.connection().hasRemovedSecret())
                .forEach(one -> one.end(Connection.SECRET_REMOVED));
    }

    /** Applies the time limits. Returns whether one may expire soon. */
    boolean tick() {
        unproven.tick();
        if (handler.silent()) {
            all().forEach(one -> one.end("this node must look dead"));
        }
        for (IncomingConnection one : all()) {
            if (handler.refuses(one.from())) {
                one.end(UNFIT_RELEASE);
            }
            if (one.tick()) {
                remove(one);
            }
        }
        return unproven.size() > 0;
    }

    synchronized int connections() {
        return incoming.size();
    }

    int unproven() {
        return unproven.size();
    }

    void close() {
        closed = true;
        lobby.close();
        unproven.close();
        all().forEach(one -> one.end("this node is closing"));
    }
}
