package io.keplerfs.node;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RolloutGateTest {
    private final AtomicLong nowNanos = new AtomicLong();

    @Test
    void aNodeThatKeptItsDiskStopsWaitingForADeadMember() {
        RolloutGate gate = new RolloutGate(() -> completedFuture(Optional.of("no answer from c")), true, nowNanos::get);
        assertThat(gate.obstacle().join()).contains("no answer from c");

        nowNanos.set(RolloutGate.RESTART_WAITS.toNanos());
        assertThat(gate.obstacle().join()).isEmpty();
    }

    @Test
    void aNodeWithAnEmptyDiskWaitsWithoutALimit() {
        RolloutGate gate =
                new RolloutGate(() -> completedFuture(Optional.of("no answer from c")), false, nowNanos::get);

        nowNanos.set(Duration.ofDays(1).toNanos());
        assertThat(gate.obstacle().join()).contains("no answer from c");
    }

    @Test
    void anOpenGateStaysOpen() {
        Iterator<Optional<String>> answers = List.of(Optional.<String>empty(), Optional.of("no answer from c"))
                .iterator();
        RolloutGate gate = new RolloutGate(() -> completedFuture(answers.next()), false, nowNanos::get);

        assertThat(gate.obstacle().join()).isEmpty();
        assertThat(gate.obstacle().join()).isEmpty();
    }
}
