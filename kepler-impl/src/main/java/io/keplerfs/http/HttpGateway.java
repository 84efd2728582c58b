package io.keplerfs.http;

import io.keplerfs.KeplerCluster;
import io.keplerfs.monitor.ClusterMonitor;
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
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the HTTP API of docs/http.md for one cluster.
 *
 * <p>It owns its event loops and workers. Closing it leaves the cluster open. Close it before the node, so that running requests
 * can end.
 */
public final class HttpGateway implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(HttpGateway.class);

    /** Number of connections that the kernel queues until the gateway accepts them. */
    private static final int BACKLOG = 1024;

    /** Time for threads to end after their connections were cut. */
    private static final Duration THREAD_END = Duration.ofSeconds(2);

    private final GatewayContext context;
    private final EventLoopGroup loops;
    private final ChannelGroup connections;
    private final Channel listener;
    private final int port;
    private final AtomicBoolean closed = new AtomicBoolean();

    private HttpGateway(GatewayContext context, EventLoopGroup loops, ChannelGroup connections, Channel listener) {
        this.context = context;
        this.loops = loops;
        this.connections = connections;
        this.listener = listener;
        this.port = ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /**
     * Starts a gateway and returns when its port is bound.
     *
     * @param health health of the node, read for every probe
     * @param monitor source of the event stream and of the copies of files
     * @param measures measures of the node for {@code /metrics}, read on an event loop too
     * @throws IOException if the gateway cannot listen on this host and port
     */
    public static HttpGateway start(
            GatewayOptions options,
            KeplerCluster cluster,
            HealthCheck health,
            ClusterMonitor monitor,
            Supplier<List<Measure>> measures)
            throws IOException {
        EventLoopGroup loops = newLoops(options);
        HttpGateway gateway = null;
        try {
            GatewayContext context = new GatewayContext(
                    options, cluster, new BatchedHealth(health, loops), monitor, measures, loops.next());
            ChannelGroup connections = new DefaultChannelGroup(loops.next());
            gateway = new HttpGateway(context, loops, connections, listen(context, loops, connections));
            log.info(
                    "node {} serves {} on {}:{}",
                    options.label(),
                    options.tls().isPresent() ? "HTTPS" : "HTTP",
                    options.bindHost(),
                    gateway.port());
            return gateway;
        } finally {
            if (gateway == null) {
                stop(loops);
            }
        }
    }

    /** The application chooses the version of Netty. 4.2 deprecates this class, but 4.1 lacks its successor. */
    @SuppressWarnings("deprecation")
    private static EventLoopGroup newLoops(GatewayOptions options) {
        return new NioEventLoopGroup(options.limits().ioThreads(), options.threads());
    }

    private static Channel listen(GatewayContext context, EventLoopGroup loops, ChannelGroup connections)
            throws IOException {
        GatewayOptions options = context.options;
        ChannelFuture bound = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .handler(new AcceptLimit(options.limits().connections()))
                .childHandler(new ConnectionInitializer(context, connections))
                .bind(options.bindHost(), options.port())
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    "the HTTP gateway cannot listen on " + options.bindHost() + ":" + options.port() + " ("
                            + bound.cause().getMessage()
                            + "). Stop the program that uses the port, or set another one (HTTP_PORT, httpPort) or another address (BIND_HOST, bindHost)",
                    bound.cause());
        }
        return bound.channel();
    }

    /** The metrics of the gateway itself. Thread-safe. */
    public List<Measure> measures() {
        return context.ownMeasures();
    }

    /** Port that the gateway listens on. */
    public int port() {
        return port;
    }

    /**
     * Stops the gateway and all its threads. Running requests may end within {@link GatewayLimits.Timeouts#drain} and are then
     * cut off. Idle connections are closed at once. Closing twice is harmless.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        context.draining = true;
        context.events.close();
        listener.close().awaitUninterruptibly();
        for (Channel channel : connections) {
            HttpConnection connection = channel.pipeline().get(HttpConnection.class);
            if (connection != null) {
                channel.eventLoop().execute(connection::drain);
            }
        }
        long drainMillis = context.timeouts().drain().toMillis();
        if (!connections.newCloseFuture().awaitUninterruptibly(drainMillis)) {
            log.warn("{} HTTP requests did not end within {} ms and are cut off", connections.size(), drainMillis);
        }
        connections.close().awaitUninterruptibly(THREAD_END.toMillis());
        context.workers.stop(THREAD_END);
        context.readers.stop(THREAD_END);
        context.handshakers.stop(THREAD_END);
        stop(loops);
        log.info("node {} no longer serves HTTP on port {}", context.options.label(), port);
    }

    private static void stop(EventLoopGroup loops) {
        loops.shutdownGracefully(0, THREAD_END.toMillis(), TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(2 * THREAD_END.toMillis());
    }
}
