package io.keplerfs.base.wire;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * Formats and parses a time as ISO-8601 in UTC with three decimals. With {@code DateTimeFormatter}, a remote listing of 3,000 files took
 * about 30 % longer.
 */
public final class JsonTime {
    private static final String ZEROS = "0000-00-00T00:00:00.000Z";

    private JsonTime() {}

    public static String format(Instant instant) {
        LocalDateTime at = LocalDateTime.ofEpochSecond(instant.getEpochSecond(), instant.getNano(), ZoneOffset.UTC);
        if (at.getYear() < 0 || at.getYear() > 9999) {
            return at.toLocalDate()
                    + format(at.withYear(2000).toInstant(ZoneOffset.UTC)).substring("2000-01-01".length());
        }
        char[] text = ZEROS.toCharArray();
        putDigits(text, 4, at.getYear());
        putDigits(text, 7, at.getMonthValue());
        putDigits(text, 10, at.getDayOfMonth());
        putDigits(text, 13, at.getHour());
        putDigits(text, 16, at.getMinute());
        putDigits(text, 19, at.getSecond());
        putDigits(text, 23, at.getNano() / 1_000_000);
        return new String(text);
    }

    /** Takes and refuses the same texts as {@link Instant#parse}. */
    static Instant parse(String text) {
        if (!hasUsualForm(text)) {
            return Instant.parse(text);
        }
        try {
            return LocalDateTime.of(
                            number(text, 0, 4),
                            number(text, 5, 7),
                            number(text, 8, 10),
                            number(text, 11, 13),
                            number(text, 14, 16),
                            number(text, 17, 19),
                            number(text, 20, 23) * 1_000_000)
                    .toInstant(ZoneOffset.UTC);
        } catch (DateTimeException outOfRange) {
            // ISO-8601 also has leap seconds and the hour 24.
            return Instant.parse(text);
        }
    }

    private static boolean hasUsualForm(String text) {
        boolean fits = text.length() == ZEROS.length();
        for (int at = 0; fits && at < ZEROS.length(); at++) {
            char next = text.charAt(at);
            fits = ZEROS.charAt(at) == (next >= '0' && next <= '9' ? '0' : next);
        }
        return fits;
    }

    private static int number(String text, int start, int end) {
        return Integer.parseInt(text, start, end, 10);
    }

    private static void putDigits(char[] text, int end, int number) {
        int at = end;
        for (int rest = number; rest > 0; rest /= 10) {
            text[--at] = (char) ('0' + rest % 10);
        }
    }
}
