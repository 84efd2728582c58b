package io.keplerfs.gateway.http;

import io.keplerfs.gateway.web.message.GatewayLimits;

/** Varies the {@link GatewayLimits} of a gateway under test. */
public record TestLimits(GatewayLimits chosen) {
    public static TestLimits defaults() {
        return new TestLimits(GatewayLimits.defaults());
    }

    public TestLimits withMemory(long bytes) {
        return new TestLimits(new GatewayLimits(
                chosen.ioThreads(),
                chosen.workers(),
                chosen.queuedWork(),
                chosen.connections(),
                bytes,
                chosen.smallBytes(),
                chosen.pipeBytes(),
                chosen.timeouts()));
    }

    public TestLimits withWorkers(int count, int queued) {
        return new TestLimits(new GatewayLimits(
                chosen.ioThreads(),
                count,
                queued,
                chosen.connections(),
                chosen.memoryBytes(),
                chosen.smallBytes(),
                chosen.pipeBytes(),
                chosen.timeouts()));
    }

    public TestLimits withConnections(int count) {
        return new TestLimits(new GatewayLimits(
                chosen.ioThreads(),
                chosen.workers(),
                chosen.queuedWork(),
                count,
                chosen.memoryBytes(),
                chosen.smallBytes(),
                chosen.pipeBytes(),
                chosen.timeouts()));
    }

    public TestLimits withTimeouts(TestTimeouts value) {
        return new TestLimits(new GatewayLimits(
                chosen.ioThreads(),
                chosen.workers(),
                chosen.queuedWork(),
                chosen.connections(),
                chosen.memoryBytes(),
                chosen.smallBytes(),
                chosen.pipeBytes(),
                value.chosen()));
    }
}
