package io.keplerfs.base.async;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogLimitTest {
    @Test
    void oneLineIsLoggedPerIntervalAndTheNextCountsWhatWasLeftOut() {
        AtomicLong clock = new AtomicLong(-5);
        LogLimit limit = new LogLimit(1, Duration.ofSeconds(10), clock::get);

        assertThat(limit.line("first")).isEqualTo("first");
        assertThat(limit.line("second")).isEmpty();
        assertThat(limit.line("third")).isEmpty();
        clock.addAndGet(Duration.ofSeconds(10).toNanos());
        assertThat(limit.line("fourth")).startsWith("fourth").contains("2");
        assertThat(limit.line("fifth")).isEmpty();
    }

    @Test
    void eachIntervalHasRoomForTheSameNumberOfLines() {
        AtomicLong clock = new AtomicLong();
        LogLimit limit = new LogLimit(2, Duration.ofNanos(100), clock::get);

        assertThat(limit.take()).hasValue(0);
        clock.set(99);
        assertThat(limit.take()).hasValue(0);
        assertThat(limit.take()).isEmpty();
        clock.set(100);
        assertThat(limit.take()).hasValue(1);
        assertThat(limit.take()).hasValue(0);
        assertThat(limit.take()).isEmpty();
    }
}
