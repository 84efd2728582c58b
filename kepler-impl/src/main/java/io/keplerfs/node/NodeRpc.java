package io.keplerfs.node;

import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.identity.IdentityGuard;
import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.cluster.repair.redundancy.MissedWrites;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to other nodes over a {@link Transport}, and passes requests from other nodes to their servers. Thread-safe.
 *
 * <p>All servers must be registered before the transport starts.
 */
final class NodeRpc implements Rpc, Transport.Handler {
    private static final Logger log = LoggerFactory.getLogger(NodeRpc.class);

    private final NodeId self;
    private final Loop loop;
    private final DiskWatch disk;
    private final Transport transport;
    private final Function<NodeId, Optional<MemberInfo>> addressBook;
    private final Predicate<NodeId> refused;
    private final Supplier<IdentityGuard> guard;
    private final Map<Integer, Server> servers = new HashMap<>();
    private final TrafficMeter traffic = new TrafficMeter();
    private final MissedWrites missedWrites;

    NodeRpc(
            NodeId self,
            Loop loop,
            DiskWatch disk,
            Transport transport,
            Function<NodeId, Optional<MemberInfo>> addressBook,
            Predicate<NodeId> refused,
            Supplier<IdentityGuard> guard) {
        this.self = self;
        this.loop = loop;
        this.disk = disk;
        this.transport = transport;
        this.addressBook = addressBook;
        this.refused = refused;
        this.guard = guard;
        this.missedWrites = new MissedWrites(loop);
    }

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public void serve(MessageKind kind, Server server) {
        if (servers.put(kind.code(), server) != null) {
            throw new IllegalStateException(kind + " already has a server");
        }
    }

    /** Replaces each server, by the code of its kind. So a simulator also sees the calls that no transport carries. */
    void wrapServers(BiFunction<Integer, Server, Server> wrapper) {
        servers.replaceAll(wrapper);
    }

    @Override
    public CompletableFuture<Message> call(NodeId to, Lane lane, Message request, Duration timeout) {
        int kind = kindOf(request);
        CompletableFuture<Void> admitted = guard.get().admit(to, kind);
        CompletableFuture<Message> call = hasPassed(admitted)
                ? send(to, lane, request, timeout)
                : sendAfter(admitted, to, lane, request, timeout);
        missedWrites.sent(to, kind, call);
        return call;
    }

    private static int kindOf(Message request) {
        ByteBuffer head = request.head();
        return head.hasRemaining() ? Byte.toUnsignedInt(head.get(head.position())) : 0;
    }

    private static boolean hasPassed(CompletableFuture<Void> admitted) {
        return admitted.isDone() && !admitted.isCompletedExceptionally();
    }

    /** The wait counts towards the timeout. A request whose call has ended is not sent, because its buffers are free again. */
    private CompletableFuture<Message> sendAfter(
            CompletableFuture<Void> admitted, NodeId to, Lane lane, Message request, Duration timeout) {
        long beganNanos = loop.nanoTime();
        CompletableFuture<Void> inTime = admitted.copy();
        Loop.Timer timer = loop.schedule(
                timeout,
                () -> inTime.completeExceptionally(TransportException.notDelivered(
                        "node " + nameOf(to) + " has not answered within " + timeout.toMillis() + " ms", null)));
        CompletableFuture<Message> answer = new CompletableFuture<>();
        inTime.whenComplete((passed, refusal) -> {
            timer.cancel();
            Throwable cause = CompletionFailures.unwrap(refusal);
            if (cause != null) {
                answer.completeExceptionally(
                        TransportException.notDelivered(String.valueOf(cause.getMessage()), cause));
            } else if (!answer.isDone()) {
                long leftNanos = TimeUnit.NANOSECONDS.convert(timeout) - (loop.nanoTime() - beganNanos);
                relay(send(to, lane, request, Duration.ofNanos(Math.max(1, leftNanos))), answer);
            }
        });
        return answer;
    }

    /** A caller that ends its future withdraws the request. */
    private static void relay(CompletableFuture<Message> call, CompletableFuture<Message> answer) {
        call.whenComplete((response, failure) -> {
            if (failure != null) {
                answer.completeExceptionally(failure);
            } else if (!answer.complete(response)) {
                response.release();
            }
        });
        answer.whenComplete((response, failure) -> call.cancel(false));
    }

    private CompletableFuture<Message> send(NodeId to, Lane lane, Message request, Duration timeout) {
        if (to.equals(self)) {
            return callSelf(request, timeout);
        }
        Optional<MemberInfo> member = addressBook.apply(to);
        if (member.isEmpty()) {
            return CompletableFuture.failedFuture(
                    TransportException.notDelivered("the address of node " + to + " is unknown", null));
        }
        if (isRefused(to, request)) {
            return CompletableFuture.failedFuture(TransportException.notDelivered(unfit(to), null));
        }
        long requestBytes = sizeOf(request);
        CompletableFuture<Message> call = transport.call(peer(member.get()), lane, request, timeout);
        call.thenAccept(answer -> {
            traffic.sent(requestBytes);
            // The caller may have begun to read the answer, which moves the positions of its buffers.
            traffic.received((long) answer.head().limit() + answer.body().limit());
        });
        return call;
    }

    /** An offer always passes, because it tells both sides the release of the other one. */
    private boolean isRefused(NodeId peer, Message request) {
        return refuses(peer) && kindOf(request) != MessageKind.VIEW_OFFER.code();
    }

    private String unfit(NodeId peer) {
        return "the release of node " + nameOf(peer) + " does not work at the format level of the cluster. Update it";
    }

    @Override
    public boolean refuses(NodeId peer) {
        return refused.test(peer);
    }

    @Override
    public boolean hasForgotten(NodeId node) {
        return guard.get().hasForgotten(node);
    }

    @Override
    public CompletableFuture<Void> shareRun() {
        return guard.get().shareRun();
    }

    @Override
    public CompletableFuture<Void> compareRuns() {
        return guard.get().compareRuns();
    }

    /** Counts the messages between this node and others. */
    TrafficMeter traffic() {
        return traffic;
    }

    /** Knows which writes may not have reached their owners. */
    MissedWrites missedWrites() {
        return missedWrites;
    }

    private static long sizeOf(Message message) {
        return (long) message.head().remaining() + message.body().remaining();
    }

    /** A request with a body has no time limit, because the disk may read the buffer of the caller until it answers. */
    private CompletableFuture<Message> callSelf(Message request, Duration timeout) {
        if (disk.isDown()) {
            return CompletableFuture.failedFuture(
                    TransportException.notDelivered("the disk of this node has failed or does not answer", null));
        }
        boolean limited = !request.body().hasRemaining();
        LocalAnswer answer = new LocalAnswer();
        dispatch(self, request, answer);
        if (limited && !answer.future.isDone()) {
            Loop.Timer timer = loop.schedule(
                    timeout, () -> answer.fail("this node did not answer itself within " + timeout.toMillis() + " ms"));
            answer.future.whenComplete((done, failure) -> timer.cancel());
        }
        return answer.future;
    }

    @Override
    public boolean reachable(NodeId node) {
        if (hasForgotten(node) || guard.get().twin().isPresent()) {
            return false;
        } else if (node.equals(self)) {
            return !disk.isDown();
        }
        return !refuses(node)
                && addressBook
                        .apply(node)
                        .filter(Members::isLiving)
                        .filter(member -> transport.reachable(peer(member)))
                        .isPresent();
    }

    @Override
    public Optional<Duration> silence(NodeId node, Lane lane) {
        return node.equals(self)
                ? Optional.empty()
                : addressBook.apply(node).flatMap(member -> transport.silence(peer(member), lane));
    }

    @Override
    public String nameOf(NodeId node) {
        return addressBook.apply(node).map(MemberInfo::label).orElse(node.toString());
    }

    @Override
    public boolean ownsData(NodeId node) {
        return addressBook.apply(node).map(MemberInfo::ownsData).orElse(true);
    }

    @Override
    public MemberState stateOf(NodeId node) {
        return addressBook.apply(node).map(MemberInfo::state).orElse(MemberState.SUSPECT);
    }

    private static Peer peer(MemberInfo member) {
        return new Peer(member.id(), member.address().host(), member.address().transferPort());
    }

    @Override
    public void handle(NodeId from, Message request, Transport.Responder responder) {
        traffic.received(sizeOf(request));
        if (isRefused(from, request)) {
            responder.fail(unfit(from));
            return;
        }
        if (from.equals(self)) {
            answerOwnId(responder);
            return;
        }
        guard.get().admit(from, kindOf(request)).whenComplete((passed, refusal) -> {
            Throwable cause = CompletionFailures.unwrap(refusal);
            if (cause != null) {
                responder.fail(String.valueOf(cause.getMessage()));
                return;
            }
            try {
                missedWrites.received(from, kindOf(request));
                dispatch(from, request, new MeteredAnswer(responder));
            } catch (RuntimeException bug) {
                log.warn("a request of node {} failed. Its caller gets an error", from, bug);
                responder.fail("its handler threw " + bug);
            }
        });
    }

    /** Only a process that looks for its twin calls its own id over the network. */
    private void answerOwnId(Transport.Responder responder) {
        if (guard.get().answersOwnId()) {
            responder.respond(new WireWriter().toMessage());
        } else {
            responder.fail("this node is looking for a twin itself");
        }
    }

    private void dispatch(NodeId from, Message request, Transport.Responder responder) {
        try {
            WireReader head = new WireReader(request.head());
            int kind = head.u8();
            Server server = servers.get(kind);
            if (server == null) {
                responder.fail("this node has a version without this request");
            } else {
                server.handle(from, head, request.body(), responder);
                guard.get().served(kind);
            }
        } catch (MalformedMessageException malformed) {
            log.warn("malformed request from node {}: {}", from, malformed.getMessage());
            responder.fail("malformed request: " + malformed.getMessage());
        }
    }

    @Override
    public boolean silent() {
        return disk.isDown() || guard.get().twin().isPresent();
    }

    /** Measures size and delay of an answer to another node. */
    private final class MeteredAnswer implements Transport.Responder {
        private final Transport.Responder responder;
        private final long askedNanos = loop.nanoTime();

        MeteredAnswer(Transport.Responder responder) {
            this.responder = responder;
        }

        @Override
        public void respond(Message response) {
            traffic.sent(sizeOf(response));
            traffic.answered(loop.nanoTime() - askedNanos);
            responder.respond(response);
        }

        @Override
        public void fail(String reason) {
            responder.fail(reason);
        }
    }

    /** Receives the answer when a node calls itself. */
    private static final class LocalAnswer implements Transport.Responder {
        private final CompletableFuture<Message> future = new CompletableFuture<>();

        @Override
        public void respond(Message response) {
            if (!future.complete(response)) {
                response.release();
            }
        }

        @Override
        public void fail(String reason) {
            future.completeExceptionally(TransportException.maybeDelivered(reason, null));
        }
    }
}
