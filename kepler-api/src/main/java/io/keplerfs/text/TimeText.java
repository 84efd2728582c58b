package io.keplerfs.text;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads lengths of time, such as {@code 90s}, {@code 1h30m}, {@code 3 min 20 s} or {@code PT10M}, and points in time. */
public final class TimeText {
    /** A fraction has no three digits unless it begins with 0, because {@code 1.500} is 1500 in many countries. */
    static final String NUMBER = "(0\\.[0-9]{1,9}|[0-9]{1,18}(?:\\.(?![0-9]{3}(?![0-9]))[0-9]{1,9})?)";

    private static final Pattern PART = Pattern.compile(NUMBER + "\\h*([a-z\u00b5]+)\\h*");
    private static final Pattern MONTHS_OR_MINUTES =
            Pattern.compile("\\+?([0-9.]+)\\h*M(\\h*[0-9.]+\\h*[dDwW].*)?(?i:\\s+ago)?");

    /** A capital M is a minute only behind hours or before seconds, and not before a larger unit. */
    private static final Pattern CAPITAL_M = Pattern.compile(
            "(?<hours>(?i:h|hrs?|hours?)\\h*)?(?<count>[0-9.]+)\\h*M(?![a-zA-Z])\\h*(?:[0-9.]+\\h*(?<next>[a-zA-Z]))?");

    private static final Pattern DATE_AND_TIME = Pattern.compile(
            "([0-9]{4}-[0-9]{2}-[0-9]{2})" + "(?:(?:T|\\h+)([0-9]{1,2}:[0-9:.,]+)\\h*(?:Z|UTC|GMT|([+-][0-9:]+))?)?");

    private static final Pattern WITH_SECONDS = Pattern.compile("[Tt\\h][0-9]{1,2}:[0-9]{2}:[0-9]{2}");
    private static final Pattern HTTP_DATE = Pattern.compile("[A-Z][a-z]{2}, .* GMT");

    /** A time that a node has printed may be ahead of the reader's clock. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

    private static final Map<String, Duration> UNITS = Map.of(
            "ns", Duration.ofNanos(1),
            "us|\u00b5s", Duration.ofNanos(1000),
            "ms|millis|milliseconds?", Duration.ofMillis(1),
            "s|secs?|seconds?", Duration.ofSeconds(1),
            "m|mins?|minutes?", Duration.ofMinutes(1),
            "h|hrs?|hours?", Duration.ofHours(1),
            "d|days?", Duration.ofDays(1),
            "w|weeks?", Duration.ofDays(7));

    private TimeText() {}

    /** Refuses a time such as {@code 1M}, which some people write for a month and others for a minute. */
    public static void requireClearUnit(String text) {
        Matcher unclear = MONTHS_OR_MINUTES.matcher(Words.bare(text));
        if (unclear.matches()) {
            throw ambiguous(text, unclear.group(1));
        }
    }

    /** Also refuses {@code 1d6M}. Check an age with it if something is deleted at that age, because minutes for months lose data. */
    public static void requireClearAge(String text) {
        String word = Words.bare(text);
        Matcher unit = CAPITAL_M.matcher(word);
        for (int at = 0; !word.matches("(?i)\\+?P.*T.*") && unit.find(at); at = unit.end("count")) {
            String next = Objects.requireNonNullElse(unit.group("next"), "");
            if (next.matches("(?i)[wdh]") || (unit.group("hours") == null && !next.equalsIgnoreCase("s"))) {
                throw ambiguous(text, unit.group("count"));
            }
        }
    }

    private static IllegalArgumentException ambiguous(String text, String count) {
        return new IllegalArgumentException(
                "'" + Excerpt.of(text) + "' is ambiguous, because M can mean months or minutes. Write " + count
                        + "min for minutes, or count in days, such as 30d");
    }

    /** Reads the age at which something is deleted. See {@link #requireClearAge}. */
    public static Duration age(String text) {
        requireClearAge(text);
        return duration(text);
    }

    /** Reads a time that is not negative. Only 0 needs no unit. */
    public static Duration duration(String text) {
        requireClearUnit(text);
        String word = Words.keyword(text).replaceFirst("^\\+", "");
        try {
            Duration time =
                    word.matches("0+") ? Duration.ZERO : word.startsWith("p") ? Duration.parse(word) : sum(word);
            if (time.isNegative()) {
                throw new DateTimeException("it is negative");
            }
            return time;
        } catch (DateTimeException | ArithmeticException malformed) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(text) + "' is not a time with a unit, such as 500ms, 15s, 2m, 1h30m or 7d",
                    malformed);
        }
    }

    /** Reads a time for a name that says "seconds", so that a number needs no unit. */
    public static Duration seconds(String text) {
        String word = Words.keyword(text);
        return duration(word.matches("\\+?[0-9._]+") ? word.replace("_", "") + "s" : text);
    }

    private static Duration sum(String word) {
        Duration sum = Duration.ZERO;
        Matcher part = PART.matcher(word);
        int at = 0;
        do {
            if (!part.region(at, word.length()).lookingAt()) {
                throw new DateTimeException("a number and a unit are needed");
            }
            BigDecimal seconds = new BigDecimal(part.group(1))
                    .multiply(BigDecimal.valueOf(unit(part.group(2)).toNanos(), 9));
            sum = sum.plusSeconds(seconds.toBigInteger().longValueExact())
                    .plusNanos(
                            seconds.remainder(BigDecimal.ONE).movePointRight(9).longValue());
            at = part.end();
        } while (at < word.length());
        return sum;
    }

    private static Duration unit(String name) {
        return UNITS.entrySet().stream()
                .filter(unit -> name.matches(unit.getKey()))
                .map(Map.Entry::getValue)
                .findAny()
                .orElseThrow(() -> new DateTimeException(name + " is no unit"));
    }

    /**
     * Reads an age, such as {@code 7d} or {@code 7 days ago}, or a date with or without a time and a zone. Without a zone it is in UTC,
     * as all times that KeplerFS prints.
     */
    public static Instant past(String text, Instant now) {
        requireClearUnit(text);
        String word = Words.keyword(text);
        Matcher date = DATE_AND_TIME.matcher(word.toUpperCase(Locale.ROOT));
        try {
            if (!date.matches()) {
                return word.equals("now") ? now : now.minus(duration(word.replaceFirst("\\s+ago$", "")));
            }
            String clock = date.group(2) == null ? "00:00" : date.group(2).replace(',', '.');
            return LocalDate.parse(date.group(1))
                    .atTime(LocalTime.parse(clock.indexOf(':') == 1 ? "0" + clock : clock))
                    .toInstant(date.group(3) == null ? ZoneOffset.UTC : ZoneOffset.of(date.group(3)));
        } catch (DateTimeException | ArithmeticException | IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(text) + "' is not a date or a time with a unit, such as 2030-01-31, "
                            + "2030-01-31T12:00+01:00 or '2h ago'",
                    malformed);
        }
    }

    /** Reads as {@link #past} does. It refuses a time that has not come yet, which mostly is a local time without its zone. */
    public static Instant notInFuture(String text, Instant now) {
        Instant read = past(text, now);
        if (read.isAfter(now.plus(CLOCK_SKEW))) {
            throw new IllegalArgumentException(
                    read + " lies in the future: it is " + now.truncatedTo(ChronoUnit.SECONDS)
                            + " now. A time without a zone is in UTC. Add yours, as in 2030-01-31T12:00+01:00");
        }
        return read;
    }

    /**
     * Reads the time to which files are restored, as {@link #notInFuture} does, and also the date of an HTTP header. S3 shows the date
     * of a version without its milliseconds. So a whole second means the end of that second, and includes the versions that show it.
     */
    public static Instant restorePoint(String text, Instant now) {
        requireClearAge(text);
        String word = Words.bare(text);
        String date = HTTP_DATE.matcher(word).matches() ? ofHttpDate(word) : text;
        Instant read = notInFuture(date, now);
        return read.equals(read.truncatedTo(ChronoUnit.SECONDS))
                        && WITH_SECONDS.matcher(date).find()
                ? read.plusMillis(999)
                : read;
    }

    private static String ofHttpDate(String text) {
        try {
            return DateTimeFormatter.RFC_1123_DATE_TIME
                    .parse(text, Instant::from)
                    .toString();
        } catch (DateTimeException malformed) {
            return text;
        }
    }

    /** Reads a time from now, a date and a time with its offset, or a date, which means the start of that day in UTC. */
    public static Instant instant(String text, Instant now) {
        String word = Words.bare(text).toUpperCase(Locale.ROOT);
        try {
            if (!word.matches("[0-9]{4}-.*")) {
                return now.plus(duration(text));
            }
            return word.contains(":")
                    ? OffsetDateTime.parse(word.replaceFirst(" ", "T")).toInstant()
                    : LocalDate.parse(word).atStartOfDay(ZoneOffset.UTC).toInstant();
        } catch (DateTimeException | ArithmeticException malformed) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(text) + "' is not a date, or a time with its zone, such as 2030-01-31T12:00:00Z",
                    malformed);
        }
    }
}
