package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Feeds damaged packets to one production {@link SwimProtocol} with its {@link EnvelopeCodec}. The clock advances one
 * millisecond per packet, so that accepted packets have time to take effect.
 */
final class GossipFuzz {
    private static final Optional<UUID> CLUSTER = Optional.of(new UUID(7, 7));
    private static final ClusterCard CARD = new ClusterCard(CLUSTER, 3, true, 3, Optional.empty());
    private static final int FRIENDS = 8;
    private static final int PACKETS_OF_EACH_KIND = 20;

    /** More effects than any step of the protocol has. A damaged packet must not turn this node into an amplifier. */
    private static final int MAX_EFFECTS = 200;

    final TrafficCounters counters = new TrafficCounters();
    long packets;
    long accepted;
    long stateChanges;

    private final boolean sealed;
    private final SplittableRandom random;
    private final EnvelopeCodec codec;
    private final SwimProtocol protocol;
    private final List<byte[]> originals = new ArrayList<>();
    private final Set<ByteBuffer> untouched = new HashSet<>();
    private long nowNanos = 1L << 40;
    private long incarnation;

    GossipFuzz(long seed, boolean sealed) {
        this.sealed = sealed;
        random = new SplittableRandom(seed);
        Keyring keys = sealed ? new Keyring(List.of("the right secret", "the next secret")) : Keyring.NONE;
        codec = new EnvelopeCodec(new Seal(keys, random.split()), new DropLog(counters, () -> nowNanos));
        MemberInfo self = NumberedMembers.member(1);
        Membership.Local local = new Membership.Local(
                self,
                List.of("10.0.0.9:4000"),
                List.of(),
                keys,
                Network.LAN,
                Duration.ofSeconds(1),
                Duration.ofMillis(500),
                new Random(seed),
                Thread::new);
        SwimTimings timings = SwimTimings.of(local.network());
        protocol = new SwimProtocol(local, timings, () -> CARD, codec, nowNanos);
        protocol.begin(nowNanos);
        incarnation = self.incarnation();
        makeFriends();
        recordPackets(keys);
    }

    /** Adds members, so that there is a state that packets could damage. */
    private void makeFriends() {
        for (int number = 2; number < 2 + FRIENDS; number++) {
            GossipMessage news = new GossipMessage.Gossip(NumberedMembers.member(number), List.of());
            protocol.receive(new Envelope(CLUSTER, news), nowNanos);
        }
    }

    private void recordPackets(Keyring keys) {
        Seal first = new Seal(keys, random.split());
        Seal second = new Seal(new Keyring(keys.secrets().stream().skip(1).toList()), random.split());
        for (int i = 0; i < PACKETS_OF_EACH_KIND; i++) {
            for (GossipMessage message : GossipCodecTest.examples()) {
                Optional<UUID> cluster = random.nextInt(10) == 0 ? Optional.of(new UUID(8, 8)) : CLUSTER;
                byte[] packet = (random.nextBoolean() ? first : second).wrap(cluster, GossipCodec.encode(message));
                originals.add(packet);
                untouched.add(ByteBuffer.wrap(packet));
            }
        }
    }

    /** Sends damaged packets until {@code count} were sent. Fails if one of them breaks a rule. */
    void run(long count) {
        PacketMutation[] mutations = PacketMutation.values();
        while (packets < count) {
            PacketMutation mutation = mutations[random.nextInt(mutations.length)];
            byte[] damaged = mutation.of(any(), any(), random);
            if (!untouched.contains(ByteBuffer.wrap(damaged))) {
                feed(damaged, mutation);
            }
        }
    }

    private byte[] any() {
        return originals.get(random.nextInt(originals.size()));
    }

    private void feed(byte[] damaged, PacketMutation mutation) {
        packets++;
        nowNanos += 1_000_000;
        Envelope envelope = codec.decode(damaged, mutation);
        if (envelope != null) {
            accepted++;
            assertThat(GossipCodec.decode(GossipCodec.encode(envelope.message())))
                    .as("an accepted message is one that a node could have sent")
                    .isEqualTo(envelope.message());
            List<MemberInfo> before = sealed ? protocol.members() : List.of();
            check(deliver(envelope));
            stateChanges += sealed && !protocol.members().equals(before) ? 1 : 0;
        }
        if (!sealed) {
            check(protocol.tick(nowNanos));
        }
    }

    private List<Effect> deliver(Envelope envelope) {
        if (envelope.message() instanceof GossipMessage.Packet && random.nextBoolean()) {
            return protocol.receive(envelope, nowNanos);
        } else if (envelope.message() instanceof GossipMessage.Request) {
            return protocol.answer(envelope, nowNanos);
        }
        @Nullable Envelope reply = envelope.message() instanceof GossipMessage.Reply ? envelope : null;
        GossipMessage.Request asked =
                new GossipMessage.Hello(protocol.detector().self(), CARD);
        GossipAddress address = GossipAddress.of(NumberedMembers.address(9));
        return protocol.replied(new Effect.Exchange(address, asked), reply, nowNanos);
    }

    private void check(List<Effect> effects) {
        assertThat(effects).hasSizeLessThan(MAX_EFFECTS + protocol.members().size());
        for (Effect effect : effects) {
            if (effect instanceof Effect.Send send) {
                assertThat(GossipCodec.packetBytes(send.packet())).isLessThanOrEqualTo(GossipCodec.MAX_PACKET_BYTES);
            }
        }
        MemberInfo self = protocol.detector().self();
        assertThat(self.id()).isEqualTo(NumberedMembers.id(1));
        assertThat(self.state()).as("a message cannot make this node leave").isEqualTo(MemberState.ALIVE);
        assertThat(self.incarnation()).isBetween(incarnation, GossipCodec.MAX_INCARNATION);
        incarnation = self.incarnation();
        assertThat(codec.cluster()).isEqualTo(CLUSTER);
    }

    int members() {
        return protocol.members().size();
    }

    /** Returns the used heap after a garbage collection. */
    static long heapBytes() {
        Runtime runtime = Runtime.getRuntime();
        for (int i = 0; i < 3; i++) {
            System.gc();
        }
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
