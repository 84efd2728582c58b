package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.cluster.monitor.ClusterSnapshot;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.ClusterJson;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code /v1/cluster/events}. While anybody listens, it takes one snapshot of the cluster each second and sends
 * the same bytes to all listeners.
 *
 * <p>Its state is confined to one event loop. The methods that other classes call are thread-safe.
 *
 * <p>Nothing is gossiped or stored for a snapshot, and damage that no node has found yet does not show. Replication is
 * shown as complete only when every member has answered for the same view. No event names a bucket or file, so every
 * access key may listen. The price is that one key can use up all event streams of a node.
 */
public final class EventFeed {
    static final int MOST_STREAMS = 64;

    private static final Duration PERIOD = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(EventFeed.class);

    private final GatewayContext gateway;
    private final EventExecutor loop;
    private final Set<EventStream> streams = new HashSet<>();

    /** Null while nobody listens. */
    private @Nullable ClusterEvents events;

    private @Nullable Future<?> nextRound;
    private boolean asking;

    public EventFeed(GatewayContext gateway, EventExecutor loop) {
        this.gateway = gateway;
        this.loop = loop;
    }

    void serve(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        loop.execute(() -> exchange.attempt(() -> add(exchange)));
    }

    /** Sends all listeners to other nodes, and waits for none of them. */
    public void close() {
        loop.execute(() -> streams.forEach(EventStream::sayBye));
    }

    private void add(Exchange exchange) {
        streams.removeIf(EventStream::isClosed);
        if (gateway.server.isClosing() || streams.size() >= MOST_STREAMS) {
            String why =
                    gateway.server.isClosing() ? "is stopping" : "serves " + MOST_STREAMS + " event streams already";
            exchange.refuse(Problem.unavailable("this node " + why + ". Ask another node", 5));
        } else if (exchange.isHead()) {
            exchange.answer(EventStream.head());
        } else if (exchange.claim()) {
            EventStream stream = new EventStream(exchange);
            stream.open();
            streams.add(stream);
            if (!asking) {
                beginRound();
            }
        }
    }

    private void beginRound() {
        if (nextRound != null) {
            nextRound.cancel(false);
        }
        streams.removeIf(EventStream::isClosed);
        if (streams.isEmpty()) {
            events = null;
            return;
        }
        asking = true;
        long began = gateway.nanoTime();
        streams.forEach(stream -> stream.checkKey(gateway.admission));
        boolean withHistory = streams.stream().anyMatch(EventStream::needsOpening);
        gateway.monitor
                .snapshot(withHistory)
                .thenComposeAsync(
                        cluster ->
                                viewChange(cluster).thenAcceptAsync(view -> publish(cluster, view, withHistory), loop),
                        loop)
                .whenCompleteAsync((published, failure) -> endRound(began, failure), loop);
    }

    private CompletableFuture<String> viewChange(ClusterSnapshot cluster) {
        if (events == null || !events.hasOtherView(cluster)) {
            return CompletableFuture.completedFuture("");
        }
        return ClusterAdmin.of(gateway.cluster)
                .views()
                .statusAsync()
                .thenApply(view -> ClusterEvents.event("view", ClusterJson.VIEW.tree(view)));
    }

    private void publish(ClusterSnapshot cluster, String viewChange, boolean withHistory) {
        if (events == null) {
            events = new ClusterEvents(cluster, gateway.monitor.log(), gateway.nanoTime());
        }
        byte[] changes = (events.advance(cluster, gateway.nanoTime()) + viewChange).getBytes(UTF_8);
        byte[] opening = withHistory ? events.opening().getBytes(UTF_8) : new byte[0];
        streams.forEach(stream -> stream.send(opening, changes));
    }

    private void endRound(long beganNanos, @Nullable Throwable failure) {
        asking = false;
        if (failure != null) {
            // Listeners would take silence for a cluster in which nothing changes.
            OutOfMemory.reportIfCauseOf(failure);
            log.warn("the event streams end, because this node cannot describe the cluster", failure);
            streams.forEach(EventStream::sayBye);
        }
        long pauseNanos = PERIOD.toNanos() - (gateway.nanoTime() - beganNanos);
        nextRound = loop.schedule(this::beginRound, pauseNanos, TimeUnit.NANOSECONDS);
    }
}
