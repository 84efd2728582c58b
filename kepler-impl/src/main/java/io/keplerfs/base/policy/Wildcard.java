package io.keplerfs.base.policy;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * A pattern in which {@code *} stands for any text, {@code ?} for one character, and {@code ${aws:username}} for the caller.
 * {@code ${*}}, {@code ${?}} and {@code ${$}} stand for these characters themselves. Immutable.
 */
final class Wildcard {
    private static final int ANY_TEXT = -1;
    private static final int ANY_CHARACTER = -2;
    private static final int USER = -3;

    /** Code points, and the constants above. */
    private final int[] symbols;

    private final boolean namesUser;

    private Wildcard(int[] symbols) {
        this.symbols = symbols;
        this.namesUser = Arrays.stream(symbols).anyMatch(symbol -> symbol == USER);
    }

    static Wildcard of(String pattern) {
        return parse(pattern, true);
    }

    /** A pattern in which only variables have a meaning. */
    static Wildcard exactly(String text) {
        return parse(text, false);
    }

    private static Wildcard parse(String pattern, boolean wild) {
        IntStream.Builder symbols = IntStream.builder();
        for (int at = 0; at < pattern.length(); ) {
            int end = pattern.startsWith("${", at) ? pattern.indexOf('}', at) : -1;
            if (end >= 0) {
                symbols.add(variable(pattern.substring(at + 2, end)));
                at = end + 1;
            } else {
                int character = pattern.codePointAt(at);
                symbols.add(wild ? wildSymbol(character) : character);
                at += Character.charCount(character);
            }
        }
        return new Wildcard(symbols.build().toArray());
    }

    private static int wildSymbol(int character) {
        return switch (character) {
            case '*' -> ANY_TEXT;
            case '?' -> ANY_CHARACTER;
            default -> character;
        };
    }

    private static int variable(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "aws:username", "aws:userid" -> USER;
            case "*", "?", "$" -> name.charAt(0);
            default -> throw new MalformedPolicyException("the variable ${" + name + "} is not supported");
        };
    }

    /** A pattern that names the caller matches nothing for an anonymous one. */
    boolean matches(String text, Evaluation evaluation) {
        if (!namesUser) {
            return matches(symbols, text, evaluation);
        }
        return evaluation
                .user()
                .filter(user -> matches(withUser(user, evaluation), text, evaluation))
                .isPresent();
    }

    private int[] withUser(String user, Evaluation evaluation) {
        int[] replaced = Arrays.stream(symbols)
                .flatMap(symbol -> symbol == USER ? user.codePoints() : IntStream.of(symbol))
                .toArray();
        evaluation.spend(replaced.length);
        return replaced;
    }

    /**
     * After a mismatch only the last star takes one more character, because it can take whatever an earlier star could. So the
     * steps are at most the product of the two lengths. A regular expression needs exponentially many for {@code *a*a*a*b}.
     */
    private static boolean matches(int[] pattern, String text, Evaluation evaluation) {
        int next = 0;
        int at = 0;
        int afterStar = -1;
        int endOfStar = 0;
        while (next < pattern.length || at < text.length()) {
            evaluation.spend(1);
            if (next < pattern.length && pattern[next] == ANY_TEXT) {
                afterStar = ++next;
                endOfStar = next == pattern.length ? text.length() : at;
                at = endOfStar;
            } else if (next < pattern.length && at < text.length() && accepts(pattern[next], text.codePointAt(at))) {
                next++;
                at = text.offsetByCodePoints(at, 1);
            } else if (afterStar >= 0 && endOfStar < text.length()) {
                next = afterStar;
                endOfStar = text.offsetByCodePoints(endOfStar, 1);
                at = endOfStar;
            } else {
                return false;
            }
        }
        return true;
    }

    private static boolean accepts(int symbol, int character) {
        return symbol == character || symbol == ANY_CHARACTER;
    }

    /** Whether the pattern matches every text with this start. In doubt the answer is no. */
    boolean matchesAllThatStartWith(String start, Evaluation evaluation) {
        return symbols.length > 0 && symbols[symbols.length - 1] == ANY_TEXT && matches(start, evaluation);
    }

    /** As {@link #canStartWith(String)}, for the caller of this evaluation. */
    boolean canStartWith(String start, Evaluation evaluation) {
        return namesUser
                ? evaluation
                        .user()
                        .filter(user -> new Wildcard(withUser(user, evaluation)).canStartWith(start))
                        .isPresent()
                : canStartWith(start);
    }

    boolean isSpelled(String pattern) {
        return Arrays.equals(symbols, of(pattern).symbols);
    }

    /** Whether the pattern can match a text with this start. In doubt the answer is yes. */
    boolean canStartWith(String start) {
        int[] characters = start.codePoints().toArray();
        for (int at = 0; at < characters.length; at++) {
            if (at < symbols.length && symbols[at] < 0) {
                return true;
            } else if (at == symbols.length || symbols[at] != characters[at]) {
                return false;
            }
        }
        return true;
    }
}
