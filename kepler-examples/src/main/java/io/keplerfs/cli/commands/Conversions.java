package io.keplerfs.cli.commands;

import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts arguments of the command line to values of the API. */
public final class Conversions {
    private Conversions() {}

    /** Converts a duration such as {@code 500ms}, {@code 15s}, {@code 2m} or {@code 1h}. */
    public static final class TimeConverter implements ITypeConverter<Duration> {
        private static final Pattern TIME = Pattern.compile("(\\d{1,9})(ms|s|m|h|d)");

        @Override
        public Duration convert(String word) {
            Matcher time = TIME.matcher(word);
            if (!time.matches()) {
                throw new TypeConversionException("'" + word + "' is no time. Write it as 500ms, 15s, 2m, 1h or 7d");
            }
            long number = Long.parseLong(time.group(1));
            return switch (time.group(2)) {
                case "ms" -> Duration.ofMillis(number);
                case "s" -> Duration.ofSeconds(number);
                case "m" -> Duration.ofMinutes(number);
                case "d" -> Duration.ofDays(number);
                default -> Duration.ofHours(number);
            };
        }
    }

    /** Registers the converters. All subcommands must have been added. */
    public static void register(CommandLine commands) {
        commands.registerConverter(FilePath.class, FilePath::parse);
        commands.registerConverter(Durability.class, keepingMessage(Durability::parse));
        commands.registerConverter(Consistency.class, keepingMessage(Consistency::parse));
        commands.registerConverter(
                VersionId.class, keepingMessage(text -> text.equals("null") ? VersionId.NONE : VersionId.parse(text)));
    }

    /** Keeps the error message of the API. Without it, picocli prints the class of the exception. */
    private static <T> ITypeConverter<T> keepingMessage(Function<String, T> parse) {
        return word -> {
            try {
                return parse.apply(word);
            } catch (IllegalArgumentException refused) {
                throw new TypeConversionException(String.valueOf(refused.getMessage()));
            }
        };
    }
}
