package io.keplerfs.cluster.register;

import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Runs the owners of all registers in one process, and asks them through the first one. Messages are encoded, but there
 * is no network.
 */
final class OwnersInProcess implements AutoCloseable {
    private final ScheduledExecutorService thread = new ScheduledThreadPoolExecutor(1);
    private final Map<NodeId, Port> ports = new HashMap<>();
    private final Registers registers;

    OwnersInProcess(List<NodeId> ids, List<? extends Store> stores) {
        for (int i = 0; i < ids.size(); i++) {
            Port port = new Port(ids.get(i));
            ports.put(port.self, port);
            new AcceptorServer(port, stores.get(i), new OneStage()).start();
        }
        Loop loop = new OneThread();
        HybridClock clock = HybridClock.open(loop, stores.get(0), ids.get(0)).join();
        registers = new Registers(loop, port(ids.get(0)), clock, new AllOwn(ids));
    }

    private Port port(NodeId id) {
        return Objects.requireNonNull(ports.get(id), () -> "no node " + id);
    }

    Registers registers() {
        return registers;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }

    private static final class OneStage implements OwnershipStageGate {
        @Override
        public long stage(Store.Snapshot transaction) {
            return 1;
        }

        @Override
        public void peerIsAhead(NodeId peer, long stage) {}
    }

    private record AllOwn(List<NodeId> ids) implements OwnerLookup {
        @Override
        public OwnerSets ownersOf(RegisterKey key) {
            return new OwnerSets(new UUID(0, 0), 1, List.of(ids));
        }

        @Override
        public void peerIsAhead(NodeId peer, long stage) {}

        @Override
        public void peerIsBehind(NodeId peer, long stage) {}
    }

    private final class OneThread implements Loop {
        private final Random random = new Random(1);
        private final ClusterTime time = new ClusterTime(System::nanoTime, 0);

        OneThread() {
            time.advanceTo(wallMillis());
        }

        @Override
        public ClusterTime time() {
            return time;
        }

        @Override
        public void execute(Runnable task) {
            thread.execute(task);
        }

        @Override
        public Timer schedule(Duration delay, Runnable task) {
            ScheduledFuture<?> due = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
            return () -> due.cancel(false);
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long wallMillis() {
            return System.currentTimeMillis();
        }

        @Override
        public RandomGenerator random() {
            return random;
        }
    }

    private final class Port implements Rpc {
        private final NodeId self;
        private final Map<MessageKind, Server> servers = new EnumMap<>(MessageKind.class);

        Port(NodeId self) {
            this.self = self;
        }

        @Override
        public NodeId self() {
            return self;
        }

        @Override
        public void serve(MessageKind kind, Server server) {
            servers.put(kind, server);
        }

        @Override
        public boolean reachable(NodeId node) {
            return ports.containsKey(node);
        }

        @Override
        public CompletableFuture<Message> call(NodeId to, Lane lane, Message request, Duration timeout) {
            CompletableFuture<Message> answer = new CompletableFuture<>();
            WireReader head = new WireReader(request.head().duplicate());
            int code = head.u8();
            port(to).servers.forEach((kind, server) -> {
                if (kind.code() == code) {
                    server.handle(self, head, ByteBuffer.allocate(0), new Answering(answer));
                }
            });
            return answer;
        }
    }

    private record Answering(CompletableFuture<Message> answer) implements Transport.Responder {
        @Override
        public void respond(Message response) {
            answer.complete(response);
        }

        @Override
        public void fail(String reason) {
            answer.completeExceptionally(TransportException.maybeDelivered(reason, null));
        }
    }
}
