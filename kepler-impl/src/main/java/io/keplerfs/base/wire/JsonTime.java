package io.keplerfs.base.wire;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/** Formats a time as ISO-8601 in UTC with three decimals. A formatter is too slow for listings. */
public final class JsonTime {
    private JsonTime() {}

    public static String format(Instant instant) {
        LocalDateTime at = LocalDateTime.ofEpochSecond(instant.getEpochSecond(), instant.getNano(), ZoneOffset.UTC);
        int millis = at.getNano() / 1_000_000;
        StringBuilder text = new StringBuilder(24).append(at.toLocalDate());
        appendTwoDigits(text.append('T'), at.getHour());
        appendTwoDigits(text.append(':'), at.getMinute());
        appendTwoDigits(text.append(':'), at.getSecond());
        appendTwoDigits(text.append('.').append(millis / 100), millis % 100);
        return text.append('Z').toString();
    }

    private static void appendTwoDigits(StringBuilder text, int number) {
        text.append((char) ('0' + number / 10)).append((char) ('0' + number % 10));
    }
}
