package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.swim.EnvelopeCodec.Envelope;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.Keyring;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class EnvelopeCodecTest {
    private static final Optional<UUID> ONE = Optional.of(new UUID(1, 1));
    private static final Optional<UUID> OTHER = Optional.of(new UUID(2, 2));
    private static final GossipMessage NEWS = new GossipMessage.Gossip(NumberedMembers.member(1), List.of());
    private static final GossipMessage HELLO =
            new GossipMessage.Hello(NumberedMembers.member(1), new ClusterCard(OTHER, 1, false, 3, Optional.empty()));

    private final TrafficCounters counters = new TrafficCounters();
    private final EnvelopeCodec codec =
            new EnvelopeCodec(new Seal(Keyring.NONE, new SecureRandom()), new DropLog(counters, () -> 0));

    @Test
    void onlyHellosCrossClusters() {
        assertThat(codec.isForOurCluster(new Envelope(ONE, NEWS)))
                .as("no cluster yet")
                .isFalse();

        codec.enterCluster(ONE);

        assertThat(codec.isForOurCluster(new Envelope(ONE, NEWS))).isTrue();
        assertThat(codec.isForOurCluster(new Envelope(OTHER, HELLO))).isTrue();
        assertThat(codec.isForOurCluster(new Envelope(OTHER, NEWS))).isFalse();
        assertThat(codec.isForOurCluster(new Envelope(Optional.empty(), NEWS))).isFalse();
        assertThat(counters.foreign.sum()).isEqualTo(3);
    }

    @Test
    void anEnvelopeThatWasQueuedWhileTheClusterChangedIsForeign() {
        codec.enterCluster(ONE);
        Envelope waiting = Objects.requireNonNull(codec.decode(codec.encode(new Envelope(ONE, NEWS)), "test"));

        codec.enterCluster(OTHER);

        assertThat(codec.isForOurCluster(waiting)).isFalse();
    }

    @Test
    void anEnvelopeKeepsTheClusterOfItsCreation() {
        codec.enterCluster(ONE);
        Envelope written = codec.envelope(NEWS);

        codec.enterCluster(OTHER);

        assertThat(codec.decode(codec.encode(written), "test")).isEqualTo(new Envelope(ONE, NEWS));
    }
}
