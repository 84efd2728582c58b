package io.keplerfs.cluster.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FetchTimeoutsTest {
    private final FetchTimeouts timeouts = new FetchTimeouts();
    private final NodeId slow = new NodeId(new UUID(0, 1));
    private final NodeId fast = new NodeId(new UUID(0, 2));

    @Test
    void anOwnerBehindAThinLinkGetsMoreTimeWhateverTheOthersDo() {
        assertThat(Stream.generate(this::timeOut).limit(4)).containsExactly(8L, 16L, 32L, 32L);

        timeouts.ended(slow, Duration.ofSeconds(10));

        assertThat(timeouts.of(slow)).hasSeconds(20);
        assertThat(timeouts.of(fast)).hasSeconds(8);
    }

    private long timeOut() {
        Duration waited = timeouts.of(slow);
        timeouts.ended(slow, waited);
        timeouts.ended(fast, Duration.ofMillis(1));
        return waited.toSeconds();
    }
}
