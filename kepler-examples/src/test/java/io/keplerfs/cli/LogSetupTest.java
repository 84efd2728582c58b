package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogSetupTest {
    @Test
    void aLineBeginsAsTheReleasedPatternSays() {
        PatternLayout released = new PatternLayout();
        released.setContext(new LoggerContext());
        released.setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{20} - %nopex");
        released.start();

        for (Level level : List.of(Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN, Level.ERROR)) {
            for (String logger : List.of("ROOT", "io.keplerfs.backend.disk.DiskStore")) {
                LoggingEvent event = new LoggingEvent();
                event.setInstant(Instant.parse("2026-07-01T13:02:03.004999Z"));
                event.setLevel(level);
                event.setLoggerName(logger);

                assertThat(LogSetup.head(event)).isEqualTo(released.doLayout(event));
            }
        }
    }
}
