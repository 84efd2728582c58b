package io.keplerfs.settings;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A kind of value, such as a port or a time. Its functions throw an IllegalArgumentException that says what is allowed.
 *
 * @param reader reads the text of a variable
 * @param writer writes a default as the reader takes it
 * @param check gets the name of an option and a value from any source, and returns the value to keep
 */
public record Kind<T>(
        Class<?> type, Function<String, T> reader, Function<T, String> writer, BiFunction<String, T, T> check) {
    private static final int TEN_YEARS_S = 10 * 365 * 24 * 3600;

    static final Kind<String> TEXT = of(String.class, text -> text, text -> text);
    static final Kind<Path> PATH = of(Path.class, Path::of, Path::toString);
    static final Kind<Boolean> BOOLEAN = either("true", "false");
    static final Kind<Integer> PORT = number(0, 65535);
    static final Kind<List<String>> LIST = of(List.class, Kind::split, texts -> String.join(",", texts));

    static <T> Kind<T> of(Class<?> type, Function<String, T> reader, Function<T, String> writer) {
        return new Kind<>(type, reader, writer, (option, value) -> value);
    }

    static Kind<Integer> number(int low, int high) {
        return of(Integer.class, text -> readNumber(text, low, high), String::valueOf)
                .checkedBy(range(low, high));
    }

    /** A time that a variable gives in whole seconds. */
    static Kind<Duration> seconds(int low, int high) {
        return of(
                Duration.class, text -> Duration.ofSeconds(readNumber(text, low, high)), time -> "" + time.toSeconds());
    }

    /** A time of at least so many seconds. */
    static Kind<Duration> time(int low) {
        String rule = low == 0
                ? "it must not be negative"
                : "at least " + low + (low == 1 ? " s is needed" : " s are needed");
        return seconds(low, TEN_YEARS_S).checkedBy(require(time -> time.toSeconds() >= low, rule));
    }

    static Kind<Boolean> either(String yes, String no) {
        return of(Boolean.class, text -> indexOf(text, List.of(yes, no)) == 0, value -> value ? yes : no);
    }

    /** A constant of an enum, in lower case. */
    static <E extends Enum<E>> Kind<E> choice(Class<E> type) {
        E[] constants = type.getEnumConstants();
        List<String> words = Stream.of(constants)
                .map(one -> one.name().toLowerCase(Locale.ROOT))
                .toList();
        return of(
                type,
                text -> constants[indexOf(text, words)],
                value -> value.name().toLowerCase(Locale.ROOT));
    }

    /** Replaces the check. */
    Kind<T> checkedBy(BiFunction<String, T, T> other) {
        return new Kind<>(type, reader, writer, other);
    }

    static BiFunction<String, Integer, Integer> range(int low, int high) {
        return require(value -> value >= low && value <= high, "allowed are " + low + " to " + high);
    }

    static <T> BiFunction<String, T, T> require(Predicate<T> isAllowed, String rule) {
        return (option, value) -> {
            if (!isAllowed.test(value)) {
                throw new IllegalArgumentException(option + " is " + value + ", " + rule);
            }
            return value;
        };
    }

    static int readNumber(String text, int low, int high) {
        if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) < low || Integer.parseInt(text) > high) {
            throw new IllegalArgumentException("a whole number from " + low + " to " + high + " is needed");
        }
        return Integer.parseInt(text);
    }

    private static List<String> split(String text) {
        return Stream.of(text.split(",", -1)).map(String::trim).toList();
    }

    private static int indexOf(String text, List<String> words) {
        if (!words.contains(text)) {
            int last = words.size() - 1;
            throw new IllegalArgumentException(
                    String.join(", ", words.subList(0, last)) + " or " + words.get(last) + " is needed");
        }
        return words.indexOf(text);
    }
}
