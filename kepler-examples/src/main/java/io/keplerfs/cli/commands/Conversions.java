package io.keplerfs.cli.commands;

import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.PathText;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.TimeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Hands the arguments of the command line to the readers that the whole product shares. */
public final class Conversions {
    private Conversions() {}

    /** Converts {@code docs}, {@code docs/} or {@code s3://docs} to the name of the bucket. */
    public static final class BucketName implements ITypeConverter<String> {
        @Override
        public String convert(String word) throws Exception {
            return keepingMessage(BucketAndKey::bucketOnly).convert(word);
        }
    }

    /** Reads a bucket as {@link BucketName} does, and keeps the key of a path exact. */
    public static final class BucketOrPath implements ITypeConverter<FilePath> {
        @Override
        public FilePath convert(String word) throws Exception {
            return keepingMessage(text -> {
                        BucketAndKey cleaned = BucketAndKey.parse(Words.clean(text));
                        return cleaned.key().isEmpty() ? new FilePath(cleaned.bucket(), "") : FilePath.parse(text);
                    })
                    .convert(word);
        }
    }

    /** Converts the age at which something is deleted. */
    static final class Age implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String word) throws Exception {
            return keepingMessage(text -> {
                        TimeText.requireClearAge(text);
                        return time(text);
                    })
                    .convert(word);
        }
    }

    /** Registers the converters. All subcommands must have been added. */
    public static void register(CommandLine commands) {
        commands.setCaseInsensitiveEnumValuesAllowed(true);
        commands.registerConverter(FilePath.class, keepingMessage(FilePath::parse));
        commands.registerConverter(Path.class, keepingMessage(PathText::argument));
        commands.registerConverter(Duration.class, keepingMessage(Conversions::time));
        commands.registerConverter(Durability.class, keepingMessage(Durability::parse));
        commands.registerConverter(Consistency.class, keepingMessage(Consistency::parse));
        commands.registerConverter(VersionId.class, keepingMessage(Conversions::version));
    }

    static long size(String option, String text) {
        return Words.named(option, () -> SizeText.DECIMAL.bytes(text));
    }

    private static Duration time(String text) {
        TimeText.requireClearUnit(text);
        try {
            return TimeText.duration(text);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "'" + text + "' is no time. Write it as 500ms, 15s, 2m, 1h30m or 7d", malformed);
        }
    }

    private static VersionId version(String text) {
        return Words.keyword(text).equals("null") ? VersionId.NONE : VersionId.parse(Words.bare(text));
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
