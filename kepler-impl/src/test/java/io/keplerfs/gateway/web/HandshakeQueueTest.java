package io.keplerfs.gateway.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeQueueTest {
    private final List<Runnable> workers = new ArrayList<>();
    private final HandshakeQueue queue = new HandshakeQueue(workers::add, 1);
    private final List<String> done = new ArrayList<>();

    @Test
    void addressesTakeTurnsWithTheirNewestSteps() {
        for (String step : List.of("a1", "a2", "b1", "a3")) {
            queue.add(step.substring(0, 1), () -> done.add(step));
        }

        workers.forEach(Runnable::run);

        assertThat(workers).hasSize(1);
        assertThat(done).containsExactly("a3", "b1", "a2", "a1");
    }

    @Test
    void aClosedConnectionLeavesNoStep() {
        HandshakeSteps steps = new HandshakeSteps(queue, "a");
        EmbeddedChannel channel = new EmbeddedChannel(steps);
        steps.execute(() -> done.add("signed"));

        channel.finishAndReleaseAll();
        workers.forEach(Runnable::run);

        assertThat(done).isEmpty();
    }
}
