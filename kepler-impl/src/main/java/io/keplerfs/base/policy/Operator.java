package io.keplerfs.base.policy;

import com.google.common.primitives.Longs;
import io.keplerfs.text.AddressRange;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.regex.Pattern;

/** How a condition compares a value of the request with a value of the policy. */
final class Operator {
    /** No exponent, and few digits: the value comes from strangers. */
    private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9]{1,40}(\\.[0-9]{1,40})?");

    /** Compares with one value of the policy. */
    @FunctionalInterface
    interface Comparison {
        boolean matches(String actual, Evaluation evaluation);
    }

    private Operator() {}

    /**
     * @param name without negation, such as {@code StringLike} for {@code StringNotLike}
     * @throws MalformedPolicyException if the operator is unknown, or the value does not suit it
     */
    static Comparison compare(String name, String value) {
        return switch (name) {
            case "StringEquals" -> Wildcard.exactly(value)::matches;
            case "StringEqualsIgnoreCase" -> ignoringCase(Wildcard.exactly(lower(value)));
            case "StringLike", "ArnEquals", "ArnLike" -> Wildcard.of(value)::matches;
            case "Bool" -> typed(Operator::truth, value, Boolean::equals);
            case "IpAddress" -> typed(Operator::addresses, value, (actual, range) -> range.contains(actual));
            default -> ordered(name, value);
        };
    }

    private static Comparison ordered(String name, String value) {
        if (name.startsWith("Numeric")) {
            return typed(Operator::number, value, order(name, name.substring("Numeric".length())));
        } else if (name.startsWith("Date")) {
            return typed(Operator::time, value, order(name, name.substring("Date".length())));
        }
        throw unknown(name);
    }

    private static <T extends Comparable<T>> BiPredicate<T, T> order(String name, String relation) {
        return switch (relation) {
            case "Equals" -> (actual, limit) -> actual.compareTo(limit) == 0;
            case "LessThan" -> (actual, limit) -> actual.compareTo(limit) < 0;
            case "LessThanEquals" -> (actual, limit) -> actual.compareTo(limit) <= 0;
            case "GreaterThan" -> (actual, limit) -> actual.compareTo(limit) > 0;
            case "GreaterThanEquals" -> (actual, limit) -> actual.compareTo(limit) >= 0;
            default -> throw unknown(name);
        };
    }

    private static MalformedPolicyException unknown(String name) {
        return new MalformedPolicyException("the condition operator " + name + " is not supported");
    }

    private static Comparison ignoringCase(Wildcard withoutStars) {
        return (actual, evaluation) -> {
            evaluation.spend(actual.length());
            return withoutStars.matches(
                    lower(actual), new Evaluation(evaluation.user().map(Operator::lower)));
        };
    }

    private static <T> Comparison typed(Function<String, T> parse, String value, BiPredicate<T, T> relation) {
        T wanted = parse.apply(value);
        return (actual, evaluation) -> {
            evaluation.spend(actual.length());
            try {
                return relation.test(parse.apply(actual), wanted);
            } catch (MalformedPolicyException ofAnotherType) {
                return false;
            }
        };
    }

    static boolean truth(String text) {
        return switch (lower(text)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new MalformedPolicyException("'" + text + "' is neither true nor false");
        };
    }

    private static BigDecimal number(String text) {
        if (!NUMBER.matcher(text).matches()) {
            throw new MalformedPolicyException("'" + text + "' is not a number");
        }
        return new BigDecimal(text);
    }

    private static Instant time(String text) {
        try {
            Long seconds = Longs.tryParse(text);
            if (seconds != null) {
                return Instant.ofEpochSecond(seconds);
            }
            return text.contains("T")
                    ? OffsetDateTime.parse(text).toInstant()
                    : LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
        } catch (DateTimeException malformed) {
            throw new MalformedPolicyException("'" + text + "' is not a time such as 2030-01-31T12:00:00Z", malformed);
        }
    }

    private static String lower(String text) {
        return text.toLowerCase(Locale.ROOT);
    }

    static AddressRange addresses(String text) {
        try {
            return AddressRange.parse(text);
        } catch (IllegalArgumentException malformed) {
            throw new MalformedPolicyException(String.valueOf(malformed.getMessage()), malformed);
        }
    }
}
