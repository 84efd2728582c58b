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
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Runs the owners of all registers in one process. Messages are encoded, but there is no network.
 */
public final class OwnersInProcess implements AutoCloseable {
    private final ScheduledExecutorService thread = new ScheduledThreadPoolExecutor(1);
    private final Map<NodeId, Port> ports = new HashMap<>();
    private final Map<NodeId, Store> stores = new HashMap<>();
    private final Map<NodeId, Registers> registers = new HashMap<>();
    private final AllOwn view;

    public OwnersInProcess(List<NodeId> ids, List<? extends Store> storesOfIds, long stage) {
        view = new AllOwn(ids, stage);
        for (int i = 0; i < ids.size(); i++) {
            Port port = new Port(ids.get(i));
            ports.put(port.self, port);
            stores.put(port.self, storesOfIds.get(i));
            new AcceptorServer(
                            port,
                            storesOfIds.get(i),
                            view,
                            ReplacedValueListener.IGNORED,
                            (anyKey, anyValue) -> false,
                            Optional.empty())
                    .start();
        }
    }

    public Rpc rpc(NodeId id) {
        return port(id);
    }

    private Port port(NodeId id) {
        return Objects.requireNonNull(ports.get(id), () -> "no node " + id);
    }

    /** All loops share one thread. */
    public Loop newLoop() {
        return new OneThread();
    }

    public OwnershipStageGate gate() {
        return view;
    }

    /** The registers as this owner reads and writes them. */
    public Registers registers(NodeId id) {
        return registers.computeIfAbsent(id, first -> {
            Loop loop = newLoop();
            return new Registers(
                    loop, port(id), HybridClock.open(loop, stores.get(id), id).join(), view);
        });
    }

    /** The registers of the first owner. */
    Registers registers() {
        return registers(view.ids.get(0));
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }

    private record AllOwn(List<NodeId> ids, long onlyStage) implements OwnerLookup, OwnershipStageGate {
        @Override
        public long mergedMillis() {
            return 0;
        }

        @Override
        public long stage(Store.Snapshot transaction) {
            return onlyStage;
        }

        @Override
        public OwnerSets ownersOf(RegisterKey key) {
            return new OwnerSets(new UUID(0, 0), onlyStage, List.of(ids));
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
