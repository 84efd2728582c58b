package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class StartupPollingTest {
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger waits = new AtomicInteger();
    private final StartupPolling polling = new StartupPolling(nanos::get, waits::incrementAndGet);

    private void look(int times, Duration between) {
        for (int look = 0; look < times; look++) {
            polling.noteLook();
            nanos.addAndGet(between.toNanos());
        }
    }

    @Test
    void aStartingThreadThatKeepsAskingIsReportedOnce() {
        look(20, Duration.ofMillis(100));
        assertThat(waits).hasValue(0);

        look(100, Duration.ofMillis(100));
        assertThat(waits).hasValue(1);
    }

    @Test
    void twoReportsForTheLogAreNoWait() {
        look(5, Duration.ZERO);
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        look(5, Duration.ZERO);

        assertThat(waits).hasValue(0);
    }

    @Test
    void theProbesOfAnotherThreadAreNoWait() throws InterruptedException {
        Thread probe = new Thread(() -> look(10, Duration.ofSeconds(5)));
        probe.start();
        probe.join();

        assertThat(waits).hasValue(0);
    }
}
