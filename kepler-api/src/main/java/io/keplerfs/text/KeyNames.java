package io.keplerfs.text;

import java.util.Set;
import java.util.regex.Pattern;

/** Keeps an encryption key out of messages and logs when somebody has pasted it in place of its name. */
public final class KeyNames {
    /** 16 bytes or more in base64 or base64url, with the padding that no name ends with. */
    private static final Pattern PADDED = Pattern.compile("[\\w+/-]{22}={1,2}(?![\\w+/=-])");

    /** 24 bytes or more. 32 digits are the id of a key at many key services. */
    private static final Pattern HEX = Pattern.compile("(0x)?\\p{XDigit}{48,}");

    private static final Pattern BETWEEN_TOKENS = Pattern.compile("[^\\w+/-]+");

    /** Those of 24, 32, 48 and 64 bytes in base64 without padding. */
    private static final Set<Integer> UNPADDED_LENGTHS = Set.of(32, 43, 64, 86);

    private static final Pattern ID_OR_WORDS_IN_CAPITALS = Pattern.compile("\\p{XDigit}+|[A-Z0-9]+([/_-][A-Z0-9]+)+");

    /** As {@code openssl rand -base64 32} prints one. A path may have lost a doubled slash of it. */
    private static final Pattern IN_TEXT = Pattern.compile("[A-Za-z0-9+/]{41,43}=(?![\\w/])");

    private static final String HIDDEN = "(hidden: it looks like a key)";

    private KeyNames() {}

    /** Hides only what is spelt as the keys of a key file are. For messages, and for names that a node has, had or has accepted. */
    public static String withoutKeys(String text) {
        return IN_TEXT.matcher(text).replaceAll(HIDDEN);
    }

    /** Whether the text has padded base64 or long hex, which no word, path, ARN or id at a key service has. */
    public static boolean isEncodedKey(String text) {
        return PADDED.matcher(text).find() || BETWEEN_TOKENS.splitAsStream(text).anyMatch(HEX.asMatchPredicate());
    }

    /** A guess, which is also true for some names with many capitals. So it is no reason to refuse a name. */
    public static boolean looksLikeKey(String name) {
        return isEncodedKey(name) || BETWEEN_TOKENS.splitAsStream(name).anyMatch(KeyNames::isUnpadded);
    }

    /** Two of five random characters are capitals. Words have far fewer, even in camel case. */
    private static boolean isUnpadded(String token) {
        return UNPADDED_LENGTHS.contains(token.length())
                && 5 * token.chars().filter(Character::isUpperCase).count() >= token.length()
                && !ID_OR_WORDS_IN_CAPITALS.matcher(token).matches();
    }

    /** For a typed name that no node has: the name, or a placeholder if it may be a key. */
    public static String shown(String name) {
        return looksLikeKey(name) ? HIDDEN : name;
    }
}
