package io.keplerfs.base.policy;

import static com.google.common.base.Verify.verify;

import io.keplerfs.base.policy.ConditionKey.Kind;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One operator with one key and its values, such as {@code "StringLike": {"s3:prefix": ["a/*", "b/*"]}}.
 *
 * @param test takes the values that the request has for the key
 * @param limitsCallers whether only certain addresses or users can fulfil the condition
 */
record Condition(ConditionKey key, BiPredicate<List<String>, Evaluation> test, boolean limitsCallers) {
    /** What it costs to get the values of a key from the request, besides their characters. */
    private static final int STEPS_TO_ASK = 100;

    private static final String FOR_ALL = "ForAllValues:";
    private static final Pattern NAME =
            Pattern.compile("(ForAllValues:|ForAnyValue:)?(.*?)(IfExists)?", Pattern.DOTALL);

    /** The negated operators, each with the operator that it negates. */
    private static final Map<String, String> NEGATIONS = Map.of(
            "StringNotEquals", "StringEquals",
            "StringNotEqualsIgnoreCase", "StringEqualsIgnoreCase",
            "StringNotLike", "StringLike",
            "NumericNotEquals", "NumericEquals",
            "DateNotEquals", "DateEquals",
            "ArnNotEquals", "ArnEquals",
            "ArnNotLike", "ArnLike",
            "NotIpAddress", "IpAddress");

    static Condition parse(String operator, ConditionKey key, List<String> values) {
        if (operator.equals("Null")) {
            List<Boolean> wanted = values.stream().map(Operator::truth).toList();
            return new Condition(key, (actual, evaluation) -> wanted.contains(actual.isEmpty()), false);
        }
        return new Condition(key, test(operator, values), limitsCallers(operator, key, values));
    }

    private static BiPredicate<List<String>, Evaluation> test(String operator, List<String> values) {
        Matcher name = NAME.matcher(operator);
        verify(name.matches());
        boolean negated = NEGATIONS.containsKey(name.group(2));
        boolean ifExists = name.group(3) != null;
        // A negated operator without a quantifier holds if no value matches, and so also if the request lacks the key.
        boolean forAll = name.group(1) == null ? negated : name.group(1).equals(FOR_ALL);
        List<Operator.Comparison> comparisons = values.stream()
                .map(value -> Operator.compare(NEGATIONS.getOrDefault(name.group(2), name.group(2)), value))
                .toList();
        return (actual, evaluation) -> {
            long passed = actual.stream()
                    .filter(value -> negated != comparisons.stream().anyMatch(one -> one.matches(value, evaluation)))
                    .count();
            return (ifExists && actual.isEmpty()) || (forAll ? passed == actual.size() : passed > 0);
        };
    }

    private static boolean limitsCallers(String operator, ConditionKey key, List<String> values) {
        if (operator.equals("IpAddress") && key.kind() == Kind.SOURCE_ADDRESS) {
            // AWS calls a range public if it is wider than /8, or than /32 in IPv6.
            return values.stream().map(Operator::addresses).allMatch(range -> range.fixedBits() >= range.bits() / 4);
        }
        return operator.equals("StringEquals")
                && key.kind() == Kind.USER
                && values.stream().noneMatch(value -> value.contains("${"));
    }

    boolean holds(AccessRequest request, Evaluation evaluation) {
        List<String> actual = request.values(key);
        evaluation.spend(STEPS_TO_ASK + actual.stream().mapToInt(String::length).sum());
        return test.test(actual, evaluation);
    }
}
