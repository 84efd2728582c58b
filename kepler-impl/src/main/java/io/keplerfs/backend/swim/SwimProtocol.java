package io.keplerfs.backend.swim;

import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the membership protocol of one node as a pure state machine: an envelope, a reply or a tick goes in, effects come
 * out. It has no clock, thread or socket, is confined to one thread, and runs unchanged on real sockets ({@link SwimRunner})
 * and in the simulator.
 *
 * <p>The caller must carry out the effects before the next event, because messages are addressed to the present cluster ({@link
 * EnvelopeCodec#envelope}).
 *
 * <p>For maintainers: {@link Detector} knows the members of this cluster, {@link PeerDiscovery} the addresses outside of it.
 * This class connects the two. A hello may lead into a cluster, and the cluster decides which envelopes count.
 */
final class SwimProtocol {
    private static final Logger log = LoggerFactory.getLogger(SwimProtocol.class);

    private final MemberInfo firstSelf;
    private final Supplier<ClusterCard> card;
    private final EnvelopeCodec codec;
    private final Detector detector;
    private final PeerDiscovery discovery;
    private final List<Effect> effects = new ArrayList<>();
    private boolean warnedOfSameId;

    /**
     * @param local its threads are not used
     * @param card returns the host's present cluster card
     */
    SwimProtocol(
            Membership.Local local,
            SwimTimings timings,
            Supplier<ClusterCard> card,
            EnvelopeCodec codec,
            long nowNanos) {
        this.card = card;
        this.codec = codec;
        firstSelf = local.self();
        detector = new Detector(firstSelf, timings, local.random(), nowNanos);
        List<GossipAddress> seeds =
                local.seeds().stream().map(GossipAddress::parse).toList();
        discovery = new PeerDiscovery(timings, firstSelf.id(), seeds, nowNanos);
        local.known().forEach(known -> discovery.remember(known, nowNanos));
    }

    List<MemberInfo> members() {
        return detector.members();
    }

    Detector detector() {
        return detector;
    }

    PeerDiscovery discovery() {
        return discovery;
    }

    long wakeNanos(long nowNanos) {
        long detectorWait = detector.wakeNanos() - nowNanos;
        long discoveryWait = isLeaving() ? detectorWait : discovery.wakeNanos(nowNanos) - nowNanos;
        return nowNanos + Math.min(detectorWait, discoveryWait);
    }

    // ---- input

    /** Must be the first call. */
    List<Effect> begin(long nowNanos) {
        MemberInfo self = detector.self();
        effects.add(new Effect.MemberChanged(self.state(), self, "this node"));
        enterCluster(card.get(), nowNanos);
        return drain();
    }

    List<Effect> tick(long nowNanos) {
        if (detector.wakeNanos() - nowNanos <= 0) {
            effects.addAll(detector.tick(nowNanos));
        }
        if (!isLeaving()) {
            boolean inCluster = codec.cluster().isPresent();
            for (GossipAddress address : discovery.due(inCluster, detector::isLiving, nowNanos)) {
                effects.add(new Effect.Exchange(address, new GossipMessage.Hello(detector.self(), card.get())));
            }
        }
        return drain();
    }

    /** Takes a packet. */
    List<Effect> receive(Envelope envelope, long nowNanos) {
        if (codec.isForOurCluster(envelope)) {
            effects.addAll(detector.receive(envelope.message(), nowNanos));
        } else if (!isLeaving()) {
            // The sender may mean an earlier node at this address. Then this node has lost its disk, and belongs to
            // that cluster.
            discovery.remember(envelope.message().sender(), nowNanos);
        }
        return drain();
    }

    /** Takes a request that arrived over TCP. The effects contain an {@link Effect.Answer} if it gets a reply. */
    List<Effect> answer(Envelope envelope, long nowNanos) {
        if (envelope.message() instanceof GossipMessage.Hello hello) {
            if (!isLeaving()) {
                effects.add(new Effect.Answer(new GossipMessage.HelloReply(detector.self(), card.get())));
                meet(hello.sender(), hello.card(), nowNanos);
            }
        } else if (codec.isForOurCluster(envelope) && envelope.message() instanceof GossipMessage.Request request) {
            effects.addAll(detector.answer(request, nowNanos));
        }
        return drain();
    }

    /**
     * Takes the outcome of an exchange. Without this call or {@link #refused} its address would get no further hello.
     *
     * @param reply null if none arrived
     */
    List<Effect> replied(Effect.Exchange exchange, @Nullable Envelope reply, long nowNanos) {
        if (exchange.request() instanceof GossipMessage.Hello) {
            greeted(exchange.with(), reply, nowNanos);
        } else if (reply != null && codec.isForOurCluster(reply)) {
            effects.addAll(detector.receive(reply.message(), nowNanos));
        }
        return drain();
    }

    /** Called instead of {@link #replied} if the other node runs, but one of the two cannot open the message of the other. */
    void refused(Effect.Exchange exchange) {
        if (exchange.request() instanceof GossipMessage.Hello) {
            discovery.refused(exchange.with());
        }
    }

    /** Takes the addresses of the seeds, whenever their names have been resolved. */
    void useSeeds(List<GossipAddress> addresses, long nowNanos) {
        discovery.useSeeds(addresses, nowNanos);
    }

    /** Called when the host's cluster card has changed. */
    List<Effect> cardChanged(long nowNanos) {
        enterCluster(card.get(), nowNanos);
        discovery.greetAllNow(nowNanos);
        return drain();
    }

    /** Begins to leave. {@link Effect.Departed} follows once, when enough members have confirmed it. */
    List<Effect> leave(long nowNanos) {
        effects.addAll(detector.leave(nowNanos));
        return drain();
    }

    // ---- clusters

    private void enterCluster(ClusterCard ours, long nowNanos) {
        if (ours.clusterId().equals(codec.cluster())) {
            return;
        }
        effects.add(new Effect.ClusterEntered(ours.clusterId()));
        effects.addAll(detector.forgetOthers(nowNanos));
        codec.enterCluster(ours.clusterId());
        discovery.greetAllNow(nowNanos);
    }

    private void greeted(GossipAddress address, @Nullable Envelope reply, long nowNanos) {
        if (reply == null || !(reply.message() instanceof GossipMessage.HelloReply hello)) {
            discovery.failed(address);
            return;
        }
        NodeId other = hello.sender().id();
        discovery.answered(address, other, nowNanos);
        meet(hello.sender(), hello.card(), nowNanos);
        if (isSelf(other) && !hello.sender().address().equals(firstSelf.address())) {
            effects.add(new Effect.ClusterMet(hello.sender(), hello.card()));
        }
        boolean sameCluster = codec.cluster().isPresent()
                && codec.cluster().equals(hello.card().clusterId());
        if (sameCluster && !isSelf(other) && !isLeaving() && !detector.isLiving(other)) {
            effects.addAll(detector.join(address, nowNanos));
        }
    }

    /** Called on both sides of a hello. */
    private void meet(MemberInfo other, ClusterCard theirs, long nowNanos) {
        if (isSelf(other.id())) {
            warnIfSameId(other);
            return;
        }
        if (isLeaving()) {
            return;
        }
        ClusterCard ours = card.get();
        enterCluster(ours, nowNanos);
        discovery.remember(other, nowNanos);
        if (ours.clusterId().isEmpty() || !theirs.clusterId().equals(ours.clusterId())) {
            effects.add(new Effect.ClusterMet(other, theirs));
        }
    }

    private void warnIfSameId(MemberInfo other) {
        if (!other.address().equals(firstSelf.address()) && !warnedOfSameId) {
            warnedOfSameId = true;
            log.warn(
                    "{} at {} has the same node id as this node, {}. Stop one of them: its data directory is a copy",
                    other.label(),
                    GossipAddress.of(other.address()),
                    other.id());
        }
    }

    private boolean isSelf(NodeId id) {
        return id.equals(firstSelf.id());
    }

    private boolean isLeaving() {
        return detector.self().state() == MemberState.LEFT;
    }

    private List<Effect> drain() {
        List<Effect> drained = List.copyOf(effects);
        effects.clear();
        return drained;
    }
}
