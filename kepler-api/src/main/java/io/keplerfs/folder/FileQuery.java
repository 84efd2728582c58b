package io.keplerfs.folder;

import io.keplerfs.FileInfo;
import io.keplerfs.folder.GlobTokens.Token;
import io.keplerfs.text.Excerpt;
import java.text.Normalizer;
import java.time.Instant;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Chooses files for {@link Folder#find}. Each method adds a condition, and a file must meet them all. Immutable. */
public final class FileQuery {
    /** Finds every file. */
    public static final FileQuery ALL = new FileQuery((name, file) -> true);

    private final BiPredicate<String, FileInfo> conditions;

    private FileQuery(BiPredicate<String, FileInfo> conditions) {
        this.conditions = conditions;
    }

    /**
     * The text after the last slash of the key matches one of these globs, as for {@code find -name}. Braces list alternatives.
     *
     * @throws IllegalArgumentException if a text is empty, is no glob, or has a slash
     */
    public FileQuery named(String... globs) {
        return named(globs, 0);
    }

    /** As {@link #named}, in any letter case. */
    public FileQuery namedIgnoringCase(String... globs) {
        return named(globs, Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE);
    }

    private FileQuery named(String[] globs, int flags) {
        List<Pattern> patterns = Stream.of(globs)
                .flatMap(glob -> compile(GlobTokens.ofLine(glob), flags))
                .toList();
        return and((name, file) -> {
            String last = Normalizer.normalize(name.substring(name.lastIndexOf('/') + 1), Normalizer.Form.NFC);
            return patterns.stream().anyMatch(pattern -> pattern.matcher(last).matches());
        });
    }

    private static Stream<Pattern> compile(String glob, int flags) {
        if (glob.isEmpty()) {
            throw new IllegalArgumentException("the glob '' names no file. For all files, write *");
        } else if (glob.contains("/")) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(glob) + "' has a slash, so it matches no name. An include matches paths");
        }
        return GlobTokens.alternatives(glob, GlobTokens.of(glob)).stream()
                .map(tokens -> Pattern.compile(tokens.stream().map(Token::regex).collect(Collectors.joining()), flags));
    }

    /** The name within the folder passes this filter. */
    public FileQuery passing(NameFilter filter) {
        return and((name, file) -> filter.test(name));
    }

    /** The file has more bytes than this. */
    public FileQuery largerThan(long sizeBytes) {
        return and((name, file) -> file.sizeBytes() > sizeBytes);
    }

    /** The file has fewer bytes than this. */
    public FileQuery smallerThan(long sizeBytes) {
        return and((name, file) -> file.sizeBytes() < sizeBytes);
    }

    /** The file was written at this time or later. */
    public FileQuery writtenSince(Instant time) {
        return and((name, file) -> !file.modifiedAt().isBefore(time));
    }

    /** The file was written before this time. */
    public FileQuery writtenBefore(Instant time) {
        return and((name, file) -> file.modifiedAt().isBefore(time));
    }

    /** The file lies at most so deep. Depth 1 is the folder itself. */
    public FileQuery withinDepth(int depth) {
        return and((name, file) -> name.chars().filter(c -> c == '/').count() < depth);
    }

    /** The file is no directory marker, which is an empty file whose key ends with a slash. S3 clients make them for folders. */
    public FileQuery withoutDirectoryMarkers() {
        return and((name, file) -> file.sizeBytes() > 0 || !file.key().endsWith("/"));
    }

    private FileQuery and(BiPredicate<String, FileInfo> condition) {
        return new FileQuery(conditions.and(condition));
    }

    boolean matches(String name, FileInfo file) {
        return conditions.test(name, file);
    }

    @Override
    public String toString() {
        return this == ALL ? "FileQuery[all]" : "FileQuery[with conditions]";
    }
}
