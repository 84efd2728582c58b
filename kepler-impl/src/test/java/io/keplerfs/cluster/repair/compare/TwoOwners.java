package io.keplerfs.cluster.repair.compare;

import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.register.AcceptorServer;
import io.keplerfs.cluster.register.OwnershipStageGate;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.UploadsElsewhere;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Connects two owners of every partition in one process. Their stores and messages are real, the network is not. */
final class TwoOwners implements AutoCloseable {
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1);
    private final Map<NodeId, Port> ports = new HashMap<>();
    private final Ownership ownership;
    private final Stages stages = new Stages();

    TwoOwners(Store a, Store b) {
        List<ViewMember> members = List.of(member(a, 1), member(b, 2));
        ownership = new Ownership(new View(new UUID(0, 7), 2, 1, members), Optional.empty(), Set.of());
        for (Store store : List.of(a, b)) {
            Port port = new Port(store.nodeId());
            ports.put(store.nodeId(), port);
            new AcceptorServer(port, store, stages).start();
            port.answer(MessageKind.COMPARE, new DigestServer(store, stages, references(store), () -> 1));
        }
    }

    private static ViewMember member(Store store, int number) {
        return new ViewMember(store.nodeId(), "n" + number, new NodeAddress("h", 0, 1, number), "", 1, false, 1);
    }

    /** Compares all partitions of one owner with the other. */
    DigestComparison compare(Store mine, Store theirs, DigestComparison.Topic topic) {
        Loop loop = new OneThread();
        Port port = port(mine.nodeId());
        HybridClock clock = HybridClock.open(loop, mine, mine.nodeId()).join();
        Registers registers = new Registers(loop, port, clock, new Everybody());
        DigestComparison comparison = new DigestComparison(
                context(mine),
                client(mine, theirs, ownership.stage()),
                new RegisterRepair(loop, mine, registers, stages),
                references(mine),
                topic,
                () -> true);
        BitSet all = new BitSet();
        all.set(0, DigestCell.PARTITIONS);
        comparison.run(all).join();
        return comparison;
    }

    private RepairContext context(Store store) {
        Loop loop = new OneThread();
        Port port = port(store.nodeId());
        Views views = new Views(loop, port, store);
        ReplicationQueue queue = new ReplicationQueue(loop, port, store, Set::of);
        Bandwidth bandwidth = new Bandwidth(loop, Bandwidth.LEAST);
        return new RepairContext(
                loop,
                port,
                store,
                views,
                new ChunkHandoff(loop, port, store, queue, views, bandwidth),
                queue,
                bandwidth,
                RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1)),
                UploadsElsewhere::new);
    }

    private ReferenceRepair references(Store store) {
        return new ReferenceRepair(context(store), chunk -> Optional.empty(), () -> false, ReplicationQueue.LONG_QUEUE);
    }

    DigestClient client(Store mine, Store theirs, long stage) {
        return new DigestClient(port(mine.nodeId()), theirs.nodeId(), stage);
    }

    private Port port(NodeId id) {
        return java.util.Objects.requireNonNull(ports.get(id));
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }

    private final class Stages implements OwnershipStageGate {
        @Override
        public long stage(Store.Snapshot transaction) {
            return ownership.stage();
        }

        @Override
        public void peerIsAhead(NodeId peer, long stage) {}
    }

    private final class Everybody implements io.keplerfs.cluster.register.OwnerLookup {
        @Override
        public io.keplerfs.cluster.register.OwnerSets ownersOf(RegisterKey key) {
            return new io.keplerfs.cluster.register.OwnerSets(
                    new UUID(0, 7),
                    ownership.stage(),
                    List.of(ownership.current().ring().owners(0)));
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
            return true;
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
