package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production {@link SwimProtocol} and {@link EnvelopeCodec} of one node on a simulated network and clock, from its
 * start to its end.
 */
final class GossipNode {
    final int number;
    final NodeId id;
    final SwimProtocol protocol;
    final Detector detector;
    final TrafficCounters counters = new TrafficCounters();
    boolean up = true;
    boolean departed;

    /** Sent bytes, over UDP and TCP. */
    long bytesSent;

    /** Number and duration, by its own clock, of the pauses of this node. */
    int pauses;

    long pausedNanos;

    private final GossipNetwork network;
    private final EnvelopeCodec codec;
    private final MemberInfo first;
    private long clockOffsetNanos;
    private long resumesNanos;
    private long opensNanos;
    private long wakesNanos = Long.MAX_VALUE;
    private long wakeNumber;

    GossipNode(
            GossipNetwork network,
            MemberInfo self,
            int number,
            List<String> seeds,
            List<MemberInfo> known,
            Seal seal,
            RandomGenerator random) {
        this.network = network;
        this.number = number;
        first = self;
        id = self.id();
        codec = new EnvelopeCodec(seal, new DropLog(counters, network::nowNanos));
        // Different on each node, like System.nanoTime, and soon to overflow.
        clockOffsetNanos = Long.MAX_VALUE - Duration.ofMinutes(10).toNanos() - random.nextLong(1L << 40);
        Membership.Local local = new Membership.Local(
                self,
                seeds,
                known,
                Keyring.of(""),
                Network.LAN,
                network.timings.probeInterval(),
                network.timings.probeTimeout(),
                random,
                task -> {
                    throw new IllegalStateException("a simulated node has no threads");
                });
        ClusterCard card = new ClusterCard(GossipNetwork.CLUSTER, 1, true, 3, Optional.empty());
        protocol = new SwimProtocol(local, network.timings, () -> card, codec, clockNanos());
        detector = protocol.detector();
    }

    // ---- what a test does to it

    void begin() {
        step(() -> protocol.begin(clockNanos()));
    }

    void join(GossipNode other) {
        if (other != this) {
            step(() -> detector.join(GossipAddress.of(other.self().address()), clockNanos()));
        }
    }

    void leave() {
        step(() -> protocol.leave(clockNanos()));
    }

    void crash() {
        up = false;
    }

    /** Pauses the process. Packets wait, as in a socket buffer. */
    void pause(Duration time) {
        resumesNanos = network.nowNanos() + time.toNanos();
        pauses++;
        pausedNanos += time.toNanos();
        network.trace("pause", number, number, time.toNanos(), time);
    }

    /** Moves the clock forward or back during a pause. */
    void skewClock(long nanos) {
        clockOffsetNanos += nanos;
        pausedNanos += nanos;
    }

    /** Delays everything this node sends and receives, like a slow member in the Lifeguard paper, section V. */
    void block(Duration time) {
        opensNanos = network.nowNanos() + time.toNanos();
    }

    void unblock() {
        opensNanos = network.nowNanos();
    }

    /** Restarts the node with the same id in a new process. */
    GossipNode restart(long incarnation, NodeAddress address) {
        crash();
        MemberInfo old = self();
        return network.start(
                new MemberInfo(id, old.label(), old.zone(), old.weight(), address, incarnation, MemberState.ALIVE),
                List.of());
    }

    void receive(GossipMessage message) {
        step(() -> protocol.receive(new Envelope(GossipNetwork.CLUSTER, message), clockNanos()));
    }

    // ---- what a test asks it

    MemberInfo self() {
        return detector.self();
    }

    MemberInfo first() {
        return first;
    }

    long clockNanos() {
        return network.nowNanos() + clockOffsetNanos;
    }

    @Nullable
    MemberInfo view(GossipNode other) {
        return view(other.id);
    }

    @Nullable
    MemberInfo view(NodeId other) {
        if (other.equals(id)) {
            return self();
        }
        MemberRecord known = detector.roster().find(other);
        return known == null ? null : known.info;
    }

    boolean believes(GossipNode other, MemberState state) {
        MemberInfo seen = view(other);
        return seen != null && seen.state() == state;
    }

    boolean sees(List<GossipNode> alive) {
        return alive.stream().allMatch(other -> believes(other, MemberState.ALIVE));
    }

    boolean isLeaving() {
        return self().state() == MemberState.LEFT;
    }

    /** Returns whether the node is up and not paused. */
    boolean isAwake() {
        return up && resumesNanos <= network.nowNanos();
    }

    // ---- for the network

    byte[] pack(GossipMessage message) {
        byte[] bytes = codec.encode(codec.envelope(message));
        bytesSent += bytes.length;
        return bytes;
    }

    /** Returns when a packet that is sent now leaves the node. */
    long sendsNanos() {
        return Math.max(opensNanos, network.nowNanos());
    }

    /** Receives a packet. */
    void packet(byte[] bytes, int from) {
        awake(() -> {
            Envelope envelope = codec.decode(bytes, from);
            if (envelope != null && envelope.message() instanceof GossipMessage.Packet) {
                network.trace("hears", from, number, network.checksum(bytes), envelope.message());
                step(() -> protocol.receive(envelope, clockNanos()));
            }
        });
    }

    /** Receives a request over TCP. */
    void request(byte[] bytes, GossipNode from, Effect.Exchange exchange, Supplier<Boolean> claim) {
        awake(() -> {
            Envelope envelope = codec.decode(bytes, from.number);
            if (envelope != null && envelope.message() instanceof GossipMessage.Request) {
                network.trace("asked", from.number, number, network.checksum(bytes), envelope.message());
                List<Effect> effects = protocol.answer(envelope, clockNanos());
                for (Effect effect : effects) {
                    if (effect instanceof Effect.Answer answer) {
                        network.answer(this, from, exchange, pack(answer.reply()), claim);
                    }
                }
                perform(effects);
            }
        });
    }

    /** Receives the outcome of an exchange. The bytes are null if there was no reply. */
    void reply(Effect.Exchange exchange, byte @Nullable [] bytes, int from) {
        awake(() -> {
            Envelope opened = bytes == null ? null : codec.decode(bytes, from);
            Envelope envelope = opened != null && opened.message() instanceof GossipMessage.Reply ? opened : null;
            long checksum = bytes == null ? 0 : network.checksum(bytes);
            network.trace("replied", from, number, checksum, envelope == null ? "-" : envelope.message());
            step(() -> protocol.replied(exchange, envelope, clockNanos()));
        });
    }

    /** Runs the action now, or when the node is awake again. */
    private void awake(Runnable action) {
        long when = Math.max(resumesNanos, opensNanos);
        if (up && when > network.nowNanos()) {
            network.at(when, () -> awake(action));
        } else if (up) {
            action.run();
        }
    }

    private void step(Supplier<List<Effect>> event) {
        perform(event.get());
    }

    private void perform(List<Effect> effects) {
        for (Effect effect : effects) {
            if (effect instanceof Effect.Send send) {
                network.send(this, send);
            } else if (effect instanceof Effect.Exchange exchange) {
                network.ask(this, exchange);
            } else if (effect instanceof Effect.MemberChanged changed) {
                network.changed(this, changed);
            } else if (effect instanceof Effect.Departed) {
                departed = true;
            }
        }
        wakeLater();
    }

    private void wakeLater() {
        long wakes = protocol.wakeNanos(clockNanos()) - clockOffsetNanos;
        if (wakes < wakesNanos) {
            wakesNanos = wakes;
            long number = ++wakeNumber;
            network.at(wakes, () -> wake(number));
        }
    }

    private void wake(long alarm) {
        if (!up || alarm != wakeNumber) {
            return;
        }
        if (resumesNanos > network.nowNanos()) {
            network.at(resumesNanos, () -> wake(alarm));
            return;
        }
        wakesNanos = Long.MAX_VALUE;
        network.trace("ticks", this.number, this.number, alarm, "");
        step(() -> protocol.tick(clockNanos()));
    }
}
