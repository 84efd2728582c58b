package io.keplerfs.sim.whole;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages of simulated nodes late, or not at all.
 *
 * <p>It keeps the contract of {@link Transport}: a request arrives at most once. But it may arrive minutes after its caller has given
 * up, its answer may get lost, and links break in one or both directions.
 */
public final class FaultyNetwork {
    /** Time after which a caller notices that a link is cut. */
    private static final long NOTICED_NANOS = Duration.ofSeconds(2).toNanos();

    /** The current faults of the network, which the {@code FaultInjector} changes. */
    public static final class NetworkFaults {
        /** Probability that the connection breaks during a request or its answer. */
        public double reset;
        /** Probability that a request arrives long after its caller has given up. */
        public double late;

        /** Probability that a bit flips in a body between two nodes. The real transport checks only the heads. */
        public double damage;

        public double maxDelayMillis = 1;

        void clear() {
            reset = 0;
            late = 0;
            damage = 0;
            maxDelayMillis = 1;
        }
    }

    /** Sees each message that arrives. */
    public interface Watcher {
        void arrives(NodeId to, int kind, boolean isAnswer, Message message);
    }

    /** Holds up chosen calls before their timeouts begin, like a pause of the caller. */
    public interface Gate {
        boolean holds(NodeId from, NodeId to, int kind);
    }

    /** Sees each request as it leaves its caller, also for the caller's own node. The body is still the caller's buffer. */
    public interface Departures {
        void leaves(NodeId from, NodeId to, int kind, ByteBuffer body);
    }

    private record Link(NodeId from, NodeId to) implements Comparable<Link> {
        @Override
        public int compareTo(Link other) {
            int byFrom = from.compareTo(other.from);
            return byFrom != 0 ? byFrom : to.compareTo(other.to);
        }
    }

    private final World world;
    private final EventTrace trace;
    private final PlantedNodeBug bug;
    private final SplittableRandom random;
    private final Map<NodeId, NodeTransport> transports = new TreeMap<>();
    private final Map<Link, Long> cutSince = new TreeMap<>();
    private final Map<NodeId, Double> slowMillis = new TreeMap<>();
    public final NetworkFaults networkFaults = new NetworkFaults();
    public Watcher watcher = (to, kind, isAnswer, message) -> {};
    public Departures departures = (from, to, kind, body) -> {};
    public Gate gate = (from, to, kind) -> false;
    public long messages;
    /** When a call fails that finds no process. The real transport needs a second at an address that swallows packets. */
    public Duration unreachableAfter = Duration.ofNanos(100_000);

    /** Chunks that an owner has got from another one. */
    public long chunksPassedOn;

    /** Whether a caller knows at once that its requests are cut off, and never that only the answers are. */
    public boolean noticesCutsAtOnce;

    private final Map<MessageKind, Long> bytes = new EnumMap<>(MessageKind.class);
    private long bytesBetweenNodes;
    private Weather weather = Weather.FINE;
    private Courier courier = (from, to, kind) -> 0;
    private boolean reportsProgress;

    FaultyNetwork(World world) {
        this.world = world;
        this.trace = world.trace();
        this.bug = world.bug;
        this.random = world.loop.fork();
    }

    public void cut(NodeId from, NodeId to) {
        cutSince.putIfAbsent(new Link(from, to), world.loop.nowNanos());
    }

    public void mend(NodeId from, NodeId to) {
        cutSince.remove(new Link(from, to));
    }

    public void slow(NodeId node, double millis) {
        slowMillis.put(node, millis);
    }

    public void heal() {
        cutSince.clear();
        slowMillis.clear();
        networkFaults.clear();
    }

    /** Loses, delays and repeats messages until the next call. A repeated request breaks the contract of a transport on purpose. */
    public void weather(Weather next) {
        weather = next;
    }

    /** Delays or loses chosen requests until the next call. */
    public void courier(Courier next) {
        courier = next;
    }

    /** From now on a delay stands for a busy link, on which bytes keep arriving. */
    public void reportProgress() {
        reportsProgress = true;
    }

    /** Returns the size of all requests of this kind that have arrived, and of their answers, without bodies. */
    public long bytes(MessageKind kind) {
        return bytes.getOrDefault(kind, 0L);
    }

    /** Returns the size of all requests and answers with their bodies, but for those of a node to itself. */
    public long bytesBetweenNodes() {
        return bytesBetweenNodes;
    }

    /** Shows the courier and the counters the calls of a node to itself, which never reach its transport. */
    public Rpc.Server watchOwnCalls(NodeId id, SimProcess process, int code, Rpc.Server server) {
        MessageKind kind = SimNetwork.kind(code);
        return (from, head, body, responder) -> {
            if (!from.equals(id)) {
                server.handle(from, head, body, responder);
                return;
            }
            courier.delayMillis(id, id, kind);
            departures.leaves(id, id, code, body);
            bytes.merge(kind, 1L + head.remaining(), Long::sum);
            process.whenAwake(() -> server.handle(id, head, body, new Transport.Responder() {
                @Override
                public void respond(Message response) {
                    bytes.merge(kind, (long) response.head().remaining(), Long::sum);
                    process.whenAwake(() -> responder.respond(response));
                }

                @Override
                public void fail(String reason) {
                    process.whenAwake(() -> responder.fail(reason));
                }
            }));
        };
    }

    private boolean happens(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    public boolean isOpen(NodeId from, NodeId to) {
        return !cutSince.containsKey(new Link(from, to));
    }

    Transport of(NodeId machine, SimProcess life) {
        return new NodeTransport(machine, life);
    }

    /** Links are between machines. A machine has the id of the node that was made on it, even while a copy of another runs there. */
    static NodeId machineAt(String host) {
        return new NodeId(new UUID(0, Integer.parseInt(host.substring("host".length())) + 1));
    }

    /** Whether a request to this machine and its answer are sure to arrive soon. */
    public boolean isCalm(NodeId machine) {
        return networkFaults.reset + networkFaults.late + slowMillis.getOrDefault(machine, 0.0) == 0;
    }

    private long delayNanos(NodeId from, NodeId to, Message message) {
        double millis = random.nextDouble(0.05, 0.1 + networkFaults.maxDelayMillis * weather.maxDelayMillis())
                + slowMillis.getOrDefault(from, 0.0) * random.nextDouble()
                + slowMillis.getOrDefault(to, 0.0) * random.nextDouble()
                + message.body().remaining() / 100_000.0;
        return (long) (millis * 1e6);
    }

    private Message damageSometimes(Message copy) {
        ByteBuffer body = copy.body();
        if (body.hasRemaining() && happens(networkFaults.damage)) {
            world.count("damaged bodies");
            int at = random.nextInt(body.remaining());
            body.put(at, (byte) (body.get(at) ^ 1 << random.nextInt(Byte.SIZE)));
        }
        return copy;
    }

    private static Message copy(Message message) {
        return new Message(copy(message.head()), copy(message.body()));
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        byte[] taken = new byte[bytes.remaining()];
        bytes.duplicate().get(taken);
        return ByteBuffer.wrap(taken);
    }

    private void note(NodeId from, NodeId to, String way, int kind, Message message) {
        messages++;
        bytes.merge(SimNetwork.kind(kind), (long) message.head().remaining(), Long::sum);
        bytesBetweenNodes += message.head().remaining() + message.body().remaining();
        CRC32C crc = new CRC32C();
        crc.update(message.head().duplicate());
        long sum = crc.getValue();
        int size = message.body().remaining();
        trace.note(
                sum * 31 + kind + size,
                () -> shortName(from) + way + shortName(to) + " " + SimNetwork.kind(kind) + " " + Long.toHexString(sum)
                        + " +" + size);
    }

    private static NodeId coordinatorOf(Message chain) {
        WireReader head = new WireReader(chain.head());
        head.u8();
        head.chunk();
        head.pin();
        return head.node();
    }

    static String shortName(NodeId id) {
        return "n" + id.uuid().getLeastSignificantBits();
    }

    /** The transport of one node from its start to its crash. */
    private final class NodeTransport implements Transport {
        private final NodeId id;
        private final SimProcess life;
        private @Nullable Handler handler;
        private NodeId node;

        NodeTransport(NodeId id, SimProcess life) {
            this.id = id;
            this.node = id;
            this.life = life;
        }

        @Override
        public int start(Local local, Handler requests) {
            handler = requests;
            node = local.id();
            transports.put(id, this);
            return 1;
        }

        @Override
        public void use(Keyring keys) {}

        @Override
        public boolean reachable(Peer peer) {
            NodeId to = machineAt(peer.host());
            NodeTransport other = transports.get(to);
            return other != null
                    && other.answers()
                    && (noticesCutsAtOnce ? isOpen(id, to) : !isNoticed(id, to) && !isNoticed(to, id));
        }

        @Override
        public Optional<Duration> silence(Peer peer, Lane lane) {
            return reportsProgress ? Optional.of(Duration.ZERO) : Optional.empty();
        }

        private boolean answers() {
            return !life.isDead() && (handler == null || !handler.silent());
        }

        private boolean isNoticed(NodeId from, NodeId to) {
            Long since = cutSince.get(new Link(from, to));
            return since != null && world.loop.nowNanos() - since > NOTICED_NANOS;
        }

        @Override
        public CompletableFuture<Message> call(Peer peer, Lane lane, Message request, Duration timeout) {
            if (gate.holds(
                    id,
                    machineAt(peer.host()),
                    request.head().get(request.head().position()))) {
                return life.elapsed(Duration.ofMillis(20)).thenCompose(later -> call(peer, lane, request, timeout));
            }
            CompletableFuture<Message> answer = new CompletableFuture<>();
            if (!reachable(peer)) {
                life.schedule(unreachableAfter, () -> refuse(answer, request, false, "no connection"));
                return answer;
            }
            life.schedule(timeout, () -> {
                if (!answer.isDone()) {
                    refuse(answer, request, true, "no answer within " + timeout.toMillis() + " ms");
                }
            });
            NodeId to = machineAt(peer.host());
            departures.leaves(id, to, request.head().get(request.head().position()), request.body());
            Message sent = damageSometimes(copy(request));
            if (random.nextDouble() < networkFaults.reset) {
                world.count("connections reset");
                life.schedule(Duration.ofMillis(random.nextInt(1, 400)), () -> refuse(answer, request, true, "reset"));
                if (random.nextBoolean()) {
                    return answer;
                }
            }
            long delay = delayNanos(id, to, sent);
            if (random.nextDouble() < networkFaults.late) {
                world.count("requests minutes late");
                delay += random.nextLong(Duration.ofSeconds(90).toNanos());
            }
            double extraMillis =
                    courier.delayMillis(id, to, SimNetwork.kind(sent.head().get(0)));
            long extra = (long) (extraMillis * 1e6);
            if (extraMillis != Courier.LOST && !happens(weather.loss())) {
                world.loop.after(delay + extra, () -> arrive(to, sent, answer));
            }
            if (extraMillis != Courier.LOST && happens(weather.duplication())) {
                Message again = copy(request);
                world.loop.after(delayNanos(id, to, again) + extra, () -> arrive(to, again, answer));
            }
            return answer;
        }

        private void refuse(CompletableFuture<Message> answer, Message request, boolean maybe, String why) {
            int kind = request.head().get(request.head().position());
            if (bug == PlantedNodeBug.FAILED_CHUNK_COUNTED
                    && (kind == MessageKind.PIN.code() || kind == MessageKind.CHUNK_PUT.code())) {
                answer.complete(Message.of(new WireWriter().u8(1).toBuffer()));
            }
            answer.completeExceptionally(
                    maybe ? TransportException.maybeDelivered(why, null) : TransportException.notDelivered(why, null));
        }

        private void arrive(NodeId to, Message request, CompletableFuture<Message> answer) {
            NodeTransport receiver = transports.get(to);
            if (receiver == null || !receiver.answers() || !isOpen(id, to)) {
                return;
            }
            Handler there = receiver.handler;
            receiver.life.execute(() -> {
                int kind = request.head().get(request.head().position());
                note(id, to, " > ", kind, request);
                watcher.arrives(to, kind, false, request);
                if (kind == MessageKind.CHUNK_CHAIN.code() && !node.equals(coordinatorOf(request))) {
                    chunksPassedOn++;
                }
                if (there != null) {
                    there.handle(node, request, new Answer(receiver, answer, kind));
                }
            });
        }

        /** Sends the answer back to the caller. */
        private final class Answer implements Responder {
            private final NodeTransport from;
            private final CompletableFuture<Message> answer;
            private final int kind;
            private boolean given;

            Answer(NodeTransport from, CompletableFuture<Message> answer, int kind) {
                this.from = from;
                this.answer = answer;
                this.kind = kind;
            }

            @Override
            public void respond(Message response) {
                if (response.head().remaining() > Transport.MAX_HEAD_BYTES) {
                    fail("the answer has " + response.head().remaining() + " bytes");
                    return;
                }
                Message back = damageSometimes(copy(response));
                give(back, () -> {
                    note(id, from.id, " < ", kind, back);
                    watcher.arrives(id, kind, true, back);
                    answer.complete(SimNetwork.lend(back.head(), back));
                });
            }

            @Override
            public void fail(String reason) {
                give(
                        Message.of(ByteBuffer.allocate(0)),
                        () -> answer.completeExceptionally(TransportException.maybeDelivered(reason, null)));
            }

            private void give(Message response, Runnable arrival) {
                if (given || from.life.isDead()) {
                    return;
                }
                given = true;
                world.loop.after(delayNanos(from.id, id, response), () -> {
                    if (isOpen(from.id, id) && !happens(weather.loss())) {
                        life.execute(arrival);
                    }
                });
            }
        }

        @Override
        public void close() {
            life.kill();
        }
    }
}
