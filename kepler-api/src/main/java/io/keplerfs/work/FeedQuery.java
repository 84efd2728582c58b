package io.keplerfs.work;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Asks for a page of the change feed, with two wishes that make it cheaper. A bucket of an application
 * ignores both. So the caller must still check each key, and pause between empty pages.
 *
 * @param cursor empty to begin with every file that exists
 * @param prefixes the page may leave out keys that begin with none of these. Its cursor then lies behind those keys too
 * @param waits whether the node may hold an empty page until such a key changes. It then returns the page with {@code more} set
 */
public record FeedQuery(Optional<String> cursor, List<String> prefixes, boolean waits) {
    /** The prefixes of every key. */
    public static final List<String> ALL = List.of("");

    /** An owner compares each changed key with all prefixes of a query. */
    public static final int MAX_PREFIXES = 64;

    /** The query must fit into the URLs that proxies allow, which is often 8 KiB. */
    public static final int MAX_PREFIX_BYTES = 2048;

    public FeedQuery {
        prefixes = List.copyOf(prefixes);
        if (prefixes.isEmpty() || !fits(prefixes)) {
            throw new IllegalArgumentException("a query of the change feed has 1 to " + MAX_PREFIXES
                    + " prefixes, with at most " + MAX_PREFIX_BYTES + " bytes together");
        }
    }

    /** Asks for all keys, and does not wait. */
    public static FeedQuery plain(Optional<String> cursor) {
        return new FeedQuery(cursor, ALL, false);
    }

    private static boolean fits(List<String> prefixes) {
        return prefixes.size() <= MAX_PREFIXES
                && prefixes.stream().mapToInt(one -> one.getBytes(UTF_8).length).sum() <= MAX_PREFIX_BYTES;
    }

    /** Returns prefixes that fit into a query, and match every key that these do. It shortens them as far as the limits require. */
    public static List<String> covering(Collection<String> wanted) {
        int length = wanted.stream().mapToInt(String::length).max().orElse(0);
        List<String> cut = cutTo(length, wanted);
        while (!fits(cut)) {
            length = length * 7 / 8;
            cut = cutTo(length, wanted);
        }
        return cut.isEmpty() ? ALL : cut;
    }

    private static List<String> cutTo(int length, Collection<String> prefixes) {
        List<String> outermost = new ArrayList<>();
        prefixes.stream()
                .map(prefix -> encodableStart(prefix.substring(0, Math.min(length, prefix.length()))))
                .sorted()
                .forEachOrdered(prefix -> {
                    if (outermost.isEmpty() || !prefix.startsWith(outermost.get(outermost.size() - 1))) {
                        outermost.add(prefix);
                    }
                });
        return outermost;
    }

    /** UTF-8 would turn half of a surrogate pair into a question mark, and the prefix would then miss its keys. */
    private static String encodableStart(String prefix) {
        int length = prefix.codePoints()
                .takeWhile(point -> Character.getType(point) != Character.SURROGATE)
                .map(Character::charCount)
                .sum();
        return prefix.substring(0, length);
    }

    /** Whether a key begins with one of the prefixes. */
    public static boolean matches(List<String> prefixes, String key) {
        return prefixes.stream().anyMatch(key::startsWith);
    }

    /** Whether the cursor alone says the same. */
    public boolean isPlain() {
        return !waits && prefixes.equals(ALL);
    }

    /** The prefixes in UTF-8 and Base64 for URLs, or none for all keys. Percent signs could triple the length of a URL. */
    public List<String> encodedPrefixes() {
        return prefixes.contains("")
                ? List.of()
                : prefixes.stream()
                        .map(prefix -> Base64.getUrlEncoder().withoutPadding().encodeToString(prefix.getBytes(UTF_8)))
                        .toList();
    }

    /**
     * Makes a query from {@link #encodedPrefixes}.
     *
     * @throws IllegalArgumentException if the prefixes are malformed or too many
     */
    public static FeedQuery decode(Optional<String> cursor, List<String> encodedPrefixes, boolean waits) {
        List<String> prefixes = encodedPrefixes.stream()
                .map(prefix -> new String(Base64.getUrlDecoder().decode(prefix), UTF_8))
                .toList();
        return new FeedQuery(cursor, prefixes.isEmpty() ? ALL : prefixes, waits);
    }
}
