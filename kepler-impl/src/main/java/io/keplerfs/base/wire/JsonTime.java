package io.keplerfs.base.wire;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/** Formats a time as ISO-8601 in UTC with three decimals. A formatter is too slow for listings. */
public final class JsonTime {
    private JsonTime() {}

    public static String format(Instant instant) {
        LocalDateTime at = LocalDateTime.ofEpochSecond(instant.getEpochSecond(), instant.getNano(), ZoneOffset.UTC);
        if (at.getYear() < 0 || at.getYear() > 9999) {
            return at.toLocalDate()
                    + format(at.withYear(2000).toInstant(ZoneOffset.UTC)).substring("2000-01-01".length());
        }
        char[] text = "0000-00-00T00:00:00.000Z".toCharArray();
        putDigits(text, 4, at.getYear());
        putDigits(text, 7, at.getMonthValue());
        putDigits(text, 10, at.getDayOfMonth());
        putDigits(text, 13, at.getHour());
        putDigits(text, 16, at.getMinute());
        putDigits(text, 19, at.getSecond());
        putDigits(text, 23, at.getNano() / 1_000_000);
        return new String(text);
    }

    private static void putDigits(char[] text, int end, int number) {
        int at = end;
        for (int rest = number; rest > 0; rest /= 10) {
            text[--at] = (char) ('0' + rest % 10);
        }
    }
}
