package io.keplerfs.gateway.web;

import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.gateway.web.message.GatewayLimits;
import io.keplerfs.text.HttpDate;
import io.keplerfs.values.Measure;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on the HTTP ports of a node, and owns what their connections share: event loops, workers and memory. Thread-safe.
 *
 * <p>Close it before the node, so that running requests can end.
 */
public final class WebServer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(WebServer.class);

    /** Number of connections that the kernel queues until the server accepts them. */
    private static final int BACKLOG = 1024;

    /** Time for threads to end after their connections were cut. */
    private static final Duration THREAD_END = Duration.ofSeconds(2);

    final WebOptions options;
    final TrafficMeter traffic;

    /** For downloads, which no client blocks. */
    final WorkerPool readers;

    final HandshakeQueue handshakes;
    final ConnectionBudget budget;
    final ConnectionMetrics metrics = new ConnectionMetrics();
    final ChannelGroup connections;

    private final EventLoopGroup loops;
    private final WorkerPool workers;
    private final WorkerPool handshakers;
    private final JoinBudget joins = new JoinBudget();
    private final AuditWriter audit;
    private final List<Port> ports = new CopyOnWriteArrayList<>();
    private final AtomicBoolean closing = new AtomicBoolean();
    private volatile DateLine date = new DateLine(Long.MIN_VALUE, "");

    private record Port(String protocol, int number, Channel listener, WebService service) {}

    private record DateLine(long second, String text) {}

    public WebServer(WebOptions options, TrafficMeter traffic) {
        NettySetup.load();
        this.options = options;
        this.traffic = traffic;
        GatewayLimits limits = options.limits();
        this.workers = new WorkerPool(limits.workers(), limits.queuedWork(), options.threads());
        this.readers = new WorkerPool(limits.workers(), limits.queuedWork(), options.threads());
        int half = Math.max(1, limits.ioThreads() / 2);
        this.handshakers = new WorkerPool(half, 0, options.threads());
        this.handshakes = new HandshakeQueue(handshakers::goOn, half);
        this.budget = new ConnectionBudget(limits.memoryBytes(), limits.connections(), options.nanoClock());
        this.audit = new AuditWriter(options);
        this.loops = newLoops(options);
        this.connections = new DefaultChannelGroup(loops.next());
    }

    /** The application chooses the version of Netty. 4.2 deprecates this class, but 4.1 lacks its successor. */
    @SuppressWarnings("deprecation")
    private static EventLoopGroup newLoops(WebOptions options) {
        return new NioEventLoopGroup(options.limits().ioThreads(), options.threads());
    }

    /**
     * Serves one more port, and returns its number when it is bound.
     *
     * @param protocol its name in the log
     * @param port 0 for any free port
     * @param setting name of the setting that has chosen the port, for the error
     * @throws IOException if the server cannot listen on this host and port
     */
    public int listen(String protocol, int port, String setting, WebService service) throws IOException {
        ChannelFuture bound = bootstrap(service).bind(options.bindHost(), port).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "the " + protocol + " gateway cannot listen on " + options.bindHost() + ":" + port + " ("
                            + bound.cause().getMessage()
                            + "). Stop the program that uses the port, or set another one ("
                            + setting + ") or another address (BIND_HOST, bindHost)",
                    bound.cause());
        }
        int number = ((InetSocketAddress) bound.channel().localAddress()).getPort();
        ports.add(new Port(protocol, number, bound.channel(), service));
        log.info("node {} serves {} on {}:{}", options.label(), protocol, options.bindHost(), number);
        return number;
    }

    private ServerBootstrap bootstrap(WebService service) {
        return new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .handler(new AcceptLimit(limits().connections()))
                .childHandler(new ConnectionInitializer(this, service));
    }

    /** The metrics of all ports and their connections. */
    public List<Measure> measures() {
        List<Measure> all = new ArrayList<>();
        ports.forEach(port -> all.addAll(port.service().measures()));
        all.addAll(metrics.measures(budget.usedBytes(), workers.running() + readers.running()));
        return all;
    }

    public WebOptions options() {
        return options;
    }

    public GatewayLimits limits() {
        return options.limits();
    }

    GatewayLimits.Timeouts timeouts() {
        return options.limits().timeouts();
    }

    /** The event loops. Their tasks must not block. */
    public EventLoopGroup loops() {
        return loops;
    }

    /** For uploads and short blocking calls. */
    public WorkerPool workers() {
        return workers;
    }

    public JoinBudget joins() {
        return joins;
    }

    public AuditWriter audit() {
        return audit;
    }

    /** Whether the server is closing. Responses then close their connections. */
    public boolean isClosing() {
        return closing.get();
    }

    public long nanoTime() {
        return options.nanoClock().getAsLong();
    }

    public Instant now() {
        return options.wallClock().instant();
    }

    /** Value of the Date header, formatted at most once a second. */
    String date() {
        long millis = options.wallClock().millis();
        DateLine line = date;
        if (line.second() != millis / 1000) {
            line = new DateLine(millis / 1000, HttpDate.format(Instant.ofEpochMilli(millis)));
            date = line;
        }
        return line.text();
    }

    /**
     * Stops the server and all its threads. Running requests may end within {@link GatewayLimits.Timeouts#drain} and are then cut
     * off. Idle connections are closed at once. Closing twice is harmless.
     */
    @Override
    public void close() {
        if (!closing.compareAndSet(false, true)) {
            return;
        }
        ports.forEach(port -> port.service().stop());
        ports.forEach(port -> port.listener().close().awaitUninterruptibly());
        drain();
        workers.stop(THREAD_END);
        readers.stop(THREAD_END);
        handshakers.stop(THREAD_END);
        loops.shutdownGracefully(0, THREAD_END.toMillis(), TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(2 * THREAD_END.toMillis());
        ports.forEach(port ->
                log.info("node {} no longer serves {} on port {}", options.label(), port.protocol(), port.number()));
    }

    private void drain() {
        for (Channel channel : connections) {
            HttpConnection connection = channel.pipeline().get(HttpConnection.class);
            if (connection != null) {
                channel.eventLoop().execute(connection::drain);
            }
        }
        long drainMillis = timeouts().drain().toMillis();
        if (!connections.newCloseFuture().awaitUninterruptibly(drainMillis)) {
            log.warn("{} HTTP requests did not end within {} ms and are cut off", connections.size(), drainMillis);
        }
        connections.close().awaitUninterruptibly(THREAD_END.toMillis());
    }
}
