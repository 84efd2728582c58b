package io.keplerfs.folder;

import io.keplerfs.text.Description;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.ReservedKeys;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses files by their names within a folder, such as {@code 2026/q3.pdf}. A name passes if it is not excluded, and matches one of
 * the included globs if there are any. Immutable.
 *
 * <p>A glob means what it means in a {@code .gitignore}, and letter case counts:
 *
 * <ul>
 *   <li>{@code *.tmp} has no slash, so it matches at any depth. {@code docs/*.md} and {@code /build} match from the top.
 *   <li>A glob that matches a directory matches everything below it. {@code cache/} matches only directories.
 *   <li>{@code [^k]} and {@code [!k]} match any character but k, and {@code [[:digit:]]} matches a digit.
 *   <li>An exclude that begins with {@code !} takes earlier excludes back, unless a directory above the file is excluded.
 *   <li>A byte order mark, a line end and spaces at the end do not count. A glob has only one line. A line of spaces is skipped.
 * </ul>
 *
 * <p>Beyond git, {@code *.{jpg,png}} lists alternatives, a leading {@code #} is no comment, and the Unicode forms NFC and NFD match
 * each other. See docs/java/folders.md.
 *
 * <p>Unlike in git, {@code ?} matches a character instead of a byte.
 */
public final class NameFilter implements Predicate<String> {
    /** Lets every name pass. */
    public static final NameFilter ALL = new NameFilter(List.of(), List.of(), Set.of());

    private static final IgnorePattern RESERVED = new IgnorePattern("/" + ReservedKeys.DIRECTORY + "/");

    private final List<IgnorePattern> included;
    private final List<IgnorePattern> excluded;
    private final boolean takesBack;

    /** The patterns that no name has matched so far. Empty unless this filter is {@link #tracked()}. */
    private final Set<IgnorePattern> unmatched;

    private NameFilter(List<IgnorePattern> included, List<IgnorePattern> excluded, Set<IgnorePattern> unmatched) {
        this.included = included;
        this.excluded = excluded;
        this.takesBack = excluded.stream().anyMatch(IgnorePattern::negated);
        this.unmatched = unmatched;
    }

    /**
     * Adds included globs.
     *
     * @throws IllegalArgumentException if a text is no glob or begins with {@code !}, or if all that it matches is excluded
     */
    public NameFilter withInclude(String... globs) {
        // Includes that are all blank stay an error, because without them every file would pass.
        String[] filled = withoutBlankLines(globs);
        List<IgnorePattern> added = parse(filled.length == 0 ? globs : filled);
        for (IgnorePattern pattern : added) {
            if (pattern.negated()) {
                throw new IllegalArgumentException("the include " + quoted(pattern)
                        + " begins with '!'. To leave files out, exclude them. For a '!' in a name, write \\!");
            }
            requireEffect(List.of(pattern));
        }
        return new NameFilter(concat(included, added), excluded, Set.of());
    }

    /**
     * Adds excluded globs.
     *
     * @throws IllegalArgumentException if a text is no glob, if the first exclude begins with {@code !}, or if all that is included
     *     would be excluded
     */
    public NameFilter withExclude(String... globs) {
        List<IgnorePattern> all = concat(excluded, parse(withoutBlankLines(globs)));
        if (!all.isEmpty() && all.get(0).negated()) {
            throw new IllegalArgumentException("the exclude " + quoted(all.get(0))
                    + " takes back an earlier exclude, and there is none. For a '!' in a name, write \\!");
        }
        NameFilter filter = new NameFilter(included, all, Set.of());
        filter.requireEffect(included);
        return filter;
    }

    /**
     * For aws s3 and rsync, an include can win over an exclude. Here their filters would choose no file, and a backup would succeed
     * with nothing. Brackets and negations can let a name pass that no sample shows, so they prove nothing.
     */
    private void requireEffect(List<IgnorePattern> includes) {
        List<IgnorePattern> plain =
                excluded.stream().filter(pattern -> !pattern.hasSet()).toList();
        if (!includes.isEmpty()
                && !plain.isEmpty()
                && !takesBack
                && includes.stream()
                        .flatMap(pattern -> pattern.samples().stream())
                        .allMatch(name -> matches(plain, name, true))) {
            throw new IllegalArgumentException("the include " + quoted(includes.get(includes.size() - 1))
                    + " can take no file, because an exclude always wins. To take only these files, give the include"
                    + " without the exclude. To make an exception to the exclude, add the exclude '!"
                    + Excerpt.of(includes.get(includes.size() - 1).text()) + "' instead");
        }
    }

    @Override
    public boolean test(String name) {
        track(name);
        return !matches(excluded, name, true) && (included.isEmpty() || matches(included, name, true));
    }

    /** For a directory, whose name ends with a slash, this says that nothing below it passes. */
    boolean excludes(String name) {
        track(name);
        // logs/* matches the marker logs/. It matches all below it too, unless a later pattern takes something back.
        return matches(excluded, name, !takesBack || !name.endsWith("/"));
    }

    /** Asks for each directory from the top, and then for the file. */
    private static boolean matches(List<IgnorePattern> patterns, String name, boolean withLastPart) {
        for (int slash = name.indexOf('/'); slash >= 0 && !patterns.isEmpty(); slash = name.indexOf('/', slash + 1)) {
            if (lastMatchCounts(patterns, name.substring(0, slash), true)) {
                return true;
            }
        }
        return withLastPart && lastMatchCounts(patterns, name, false);
    }

    private static boolean lastMatchCounts(List<IgnorePattern> patterns, String path, boolean directory) {
        for (int index = patterns.size() - 1; index >= 0; index--) {
            if (patterns.get(index).matches(path, directory)) {
                return !patterns.get(index).negated();
            }
        }
        return false;
    }

    /** For the top of a bucket, where its file system keeps locks and drafts. */
    NameFilter withoutReserved() {
        return new NameFilter(included, concat(excluded, List.of(RESERVED)), Set.of());
    }

    /** A filter for one call, which remembers the patterns that have matched. */
    NameFilter tracked() {
        Set<IgnorePattern> all = ConcurrentHashMap.newKeySet();
        all.addAll(concat(included, excluded));
        all.remove(RESERVED);
        return new NameFilter(included, excluded, all);
    }

    private void track(String name) {
        if (!unmatched.isEmpty()) {
            unmatched.removeIf(pattern -> pattern.matchesAtOrAbove(name));
        }
    }

    /** The globs of a {@link #tracked()} filter that no name has matched, includes first. */
    List<String> unmatched() {
        return concat(included, excluded).stream()
                .filter(unmatched::contains)
                .map(IgnorePattern::text)
                .distinct()
                .toList();
    }

    private static String[] withoutBlankLines(String[] globs) {
        return Arrays.stream(globs).filter(glob -> !glob.matches(" +")).toArray(String[]::new);
    }

    private static List<IgnorePattern> parse(String[] globs) {
        return Arrays.stream(globs).map(IgnorePattern::new).toList();
    }

    private static List<IgnorePattern> concat(List<IgnorePattern> first, List<IgnorePattern> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static String quoted(IgnorePattern pattern) {
        return "'" + Excerpt.of(pattern.text()) + "'";
    }

    @Override
    public String toString() {
        return new Description("NameFilter")
                .with("includes", included)
                .with("excludes", excluded)
                .toString();
    }
}
