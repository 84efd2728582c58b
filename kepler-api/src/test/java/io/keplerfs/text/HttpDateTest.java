package io.keplerfs.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class HttpDateTest {
    @Test
    void datesOfAllYearsAreWrittenAsTheJdkWritesThem() {
        DateTimeFormatter jdk = DateTimeFormatter.ofPattern("EEE, dd MMM uuuu HH:mm:ss 'GMT'", Locale.US)
                .withZone(ZoneOffset.UTC);
        new Random(1)
                .longs(2000, -100_000_000_000_000L, 300_000_000_000_000L)
                .mapToObj(Instant::ofEpochMilli)
                .forEach(time -> assertThat(HttpDate.format(time)).isEqualTo(jdk.format(time)));
    }
}
