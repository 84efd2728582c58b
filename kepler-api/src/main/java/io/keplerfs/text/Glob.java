package io.keplerfs.text;

import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Translates a glob of {@link java.nio.file.FileSystem#getPathMatcher} to a regular expression. The matcher of the default file system
 * would not do: on Windows it ignores case and expects backslashes.
 */
public final class Glob {
    private final GlobReader reader;
    private boolean inGroup;

    private Glob(String glob) {
        this.reader = new GlobReader(glob);
    }

    /** @throws PatternSyntaxException if the text is no glob */
    public static Pattern compile(String glob) {
        return new Glob(glob).compile();
    }

    private Pattern compile() {
        StringBuilder regex = new StringBuilder();
        while (reader.hasNext() || inGroup) {
            int next = reader.take("} is missing");
            regex.append(
                    switch (next) {
                        case '*' -> reader.skip("*") ? ".*" : "[^/]*";
                        case '?' -> "[^/]";
                        case '\\' -> GlobReader.quoted(reader.take("a character must follow the backslash"));
                        case '[' -> brackets();
                        case '{' -> beginGroup();
                        case ',' -> inGroup ? "|" : GlobReader.quoted(next);
                        case '}' -> inGroup ? endGroup() : GlobReader.quoted(next);
                        default -> GlobReader.quoted(next);
                    });
        }
        return Pattern.compile(regex.toString(), Pattern.DOTALL);
    }

    private String beginGroup() {
        if (inGroup) {
            throw reader.invalid("groups cannot be nested");
        }
        inGroup = true;
        return "(?:";
    }

    private String endGroup() {
        inGroup = false;
        return ")";
    }

    private String brackets() {
        StringBuilder set = new StringBuilder(reader.skip("!") ? "[[^/]&&[^" : "[[^/]&&[");
        while (!reader.skip("]")) {
            int next = reader.take("] is missing");
            if (next == '/') {
                throw reader.invalid("brackets cannot match a slash");
            }
            set.append(next == '-' ? "-" : GlobReader.quoted(next));
        }
        return set + "]]";
    }
}
