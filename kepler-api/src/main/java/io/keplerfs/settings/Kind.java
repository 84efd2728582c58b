package io.keplerfs.settings;

import io.keplerfs.text.HostText;
import io.keplerfs.text.PathText;
import io.keplerfs.text.Placeholders;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A kind of value, such as a port or a time. It binds a reader of {@code io.keplerfs.text} to limits. Its functions throw an IllegalArgumentException that says what is allowed.
 *
 * @param reader reads the text of a variable
 * @param writer writes a default as the reader takes it
 * @param check gets the name of an option and a value from any source, and returns the value to keep
 */
public record Kind<T>(
        Class<?> type, Function<String, T> reader, Function<T, String> writer, BiFunction<String, T, T> check) {
    private static final int TEN_YEARS_S = 10 * 365 * 24 * 3600;

    static final Kind<String> TEXT = of(String.class, Words::bare, text -> text);
    /** Its check reads it, because the builder gets it as text too. */
    static final Kind<String> HOST = of(String.class, text -> text, (String text) -> text)
            .checkedBy((option, text) -> text == null ? text : Words.named(option, () -> HostText.host(text)));

    static final Kind<Path> PATH = new Kind<>(Path.class, PathText::setting, Path::toString, Kind::checkPath);
    static final Kind<Boolean> BOOLEAN = of(Boolean.class, Words::truth, String::valueOf);
    static final Kind<Integer> PORT = number(0, 65535);
    static final Kind<List<String>> LIST = of(List.class, Words::list, texts -> String.join(",", texts));

    static <T> Kind<T> of(Class<?> type, Function<String, T> reader, Function<T, String> writer) {
        return new Kind<>(type, reader, writer, (option, value) -> value);
    }

    static Kind<Integer> number(int low, int high) {
        return of(Integer.class, text -> Words.number(text, low, high), String::valueOf)
                .checkedBy(range(low, high));
    }

    /** A time that a variable gives in seconds, or with a unit. */
    static Kind<Duration> seconds(int low, int high) {
        Function<String, Duration> reader = text -> within(
                () -> TimeText.seconds(text),
                Duration.ofSeconds(low),
                Duration.ofSeconds(high),
                low + " to " + high + " seconds are needed");
        return of(Duration.class, reader, time -> "" + time.toSeconds());
    }

    /** Reads a value. Each refusal says what is allowed. */
    static <T extends Comparable<T>> T within(Supplier<T> reader, T low, T high, String allowed) {
        T value = Words.named(allowed, reader);
        if (value.compareTo(low) < 0 || value.compareTo(high) > 0) {
            throw new IllegalArgumentException(allowed);
        }
        return value;
    }

    /** A time of at least so many seconds. */
    static Kind<Duration> time(int low) {
        String rule = low == 0
                ? "it must not be negative"
                : "at least " + low + (low == 1 ? " s is needed" : " s are needed");
        return seconds(low, TEN_YEARS_S).checkedBy(require(time -> time.toSeconds() >= low, rule));
    }

    /** The same time as an age at which something is deleted. */
    static Kind<Duration> age(Kind<Duration> time) {
        Function<String, Duration> reader = text -> {
            TimeText.requireClearAge(text);
            return time.reader.apply(text);
        };
        return new Kind<>(time.type, reader, time.writer, time.check);
    }

    /** A truth value with words of its own. */
    static Kind<Boolean> either(String yes, String no) {
        Function<String, Boolean> reader = text -> List.of(yes, no).contains(Words.keyword(text))
                ? Words.keyword(text).equals(yes)
                : Words.named(needed(List.of(yes, no)), () -> Words.truth(text));
        return of(Boolean.class, reader, value -> value ? yes : no);
    }

    /** A constant of an enum. */
    static <E extends Enum<E>> Kind<E> choice(Class<E> type) {
        Function<E, String> writer = value -> value.name().toLowerCase(Locale.ROOT);
        String needed = needed(Stream.of(type.getEnumConstants()).map(writer).toList());
        return of(
                type,
                text -> Words.constant(type, text).orElseThrow(() -> new IllegalArgumentException(needed)),
                writer);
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

    private static Path checkPath(String option, Path path) {
        if (path != null && !Files.exists(path) && path.toString().contains("${")) {
            Words.named(option, () -> Placeholders.requireNone(path.toString()));
        }
        return path != null && path.getFileSystem().equals(FileSystems.getDefault()) && path.startsWith("~")
                ? Words.named(option, () -> PathText.argument(path.toString()))
                : path;
    }

    private static String needed(List<String> words) {
        int last = words.size() - 1;
        return String.join(", ", words.subList(0, last)) + " or " + words.get(last) + " is needed";
    }
}
