package io.keplerfs.folder;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.GlobReader;
import java.io.File;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/**
 * Splits a glob of git or of a shell into tokens, and expands its braces. The globs of {@code java.nio.file} read brackets differently,
 * so they have {@link io.keplerfs.text.Glob}.
 */
final class GlobTokens {
    /** Each group of braces multiplies the alternatives, and every name is matched against all of them. */
    private static final int MOST_ALTERNATIVES = 10_000;

    /** Stands for any character in a sample. It is no character of Unicode, so only a wildcard matches it. */
    static final String ANY = "\uFFFF";

    private static final Pattern CLASS = Pattern.compile("\\[:([^\\]]*):\\]");
    private static final Map<String, String> CLASSES = Map.ofEntries(
            Map.entry("alnum", "\\p{Alnum}"),
            Map.entry("alpha", "\\p{Alpha}"),
            Map.entry("blank", "\\p{Blank}"),
            Map.entry("cntrl", "\\p{Cntrl}"),
            Map.entry("digit", "\\p{Digit}"),
            Map.entry("graph", "\\p{Graph}"),
            Map.entry("lower", "\\p{Lower}"),
            Map.entry("print", "\\p{Print}"),
            Map.entry("punct", "\\p{Punct}"),
            Map.entry("space", "\\p{Space}"),
            Map.entry("upper", "\\p{Upper}"),
            Map.entry("xdigit", "\\p{XDigit}"));

    enum Kind {
        CHARACTER,
        SET,
        SLASH,
        STAR,
        DOUBLE_STAR,
        /** A space or a character of a group, without a backslash before it. */
        MARK
    }

    /** @param sample a text that it matches */
    record Token(Kind kind, String regex, String sample) {
        boolean is(Kind other) {
            return kind == other;
        }

        boolean isMark(String character) {
            return kind == Kind.MARK && sample.equals(character);
        }
    }

    private final GlobReader reader;

    private GlobTokens(String given) {
        this.reader = new GlobReader(Normalizer.normalize(given, Normalizer.Form.NFC));
    }

    /** Drops what a text file adds to a line, as git does: a byte order mark, and one line end of Unix or Windows. */
    static String ofLine(String line) {
        return line.replaceFirst("\\A\\uFEFF", "").replaceFirst("\\r?\\n?\\z", "");
    }

    /** @throws IllegalArgumentException if the text is no glob */
    static List<Token> of(String glob) {
        GlobTokens parser = new GlobTokens(glob);
        List<Token> tokens = new ArrayList<>();
        try {
            while (parser.reader.hasNext()) {
                tokens.add(parser.token());
            }
        } catch (PatternSyntaxException malformed) {
            throw invalid(glob, malformed.getDescription());
        }
        return tokens;
    }

    /** Returns the tokens as they are, which is how git reads braces, and then once for each choice in their braces. */
    static List<List<Token>> alternatives(String glob, List<Token> tokens) {
        List<List<Token>> all = new ArrayList<>(List.of(tokens));
        if (indexOf("{", tokens) >= 0) {
            expand(glob, tokens, all);
        }
        return all;
    }

    private static void expand(String glob, List<Token> tokens, List<List<Token>> all) {
        int open = indexOf("{", tokens);
        if (all.size() > MOST_ALTERNATIVES) {
            throw invalid(glob, "its braces have more than " + MOST_ALTERNATIVES + " combinations");
        } else if (open < 0) {
            all.add(tokens);
            return;
        }
        List<Token> before = tokens.subList(0, open);
        List<Token> rest = tokens.subList(open + 1, tokens.size());
        int close = indexOf("}", rest);
        if (close < 0) {
            throw invalid(glob, "} is missing. For a brace in a name, write [{]");
        } else if (indexOf("{", rest.subList(0, close)) >= 0) {
            throw invalid(glob, "groups cannot be nested. For a brace in a name, write [{]");
        }
        List<Token> after = rest.subList(close + 1, rest.size());
        // An empty choice at the end would leave the directory, and so mean all its files.
        boolean needsName =
                after.isEmpty() && (open == 0 || before.get(open - 1).is(Kind.SLASH));
        for (int start = 0, end = 0; end <= close; end++) {
            if (end == close || rest.get(end).isMark(",")) {
                if (end > start || !needsName) {
                    Stream<List<Token>> parts = Stream.of(before, rest.subList(start, end), after);
                    expand(glob, parts.flatMap(List::stream).toList(), all);
                }
                start = end + 1;
            }
        }
    }

    private static int indexOf(String mark, List<Token> tokens) {
        return tokens.indexOf(literal(Kind.MARK, mark.charAt(0)));
    }

    private Token token() {
        int next = reader.take("");
        return switch (next) {
            case '*' -> stars();
            case '?' -> new Token(Kind.CHARACTER, "[^/]", ANY);
            case '[' -> brackets();
            case '\n' -> throw severalLines();
            case '\r' -> carriageReturn();
            case '{', ',', '}', ' ' -> literal(Kind.MARK, next);
            default -> {
                int character = unescaped(next);
                if (next == '\\' && character == '/' && isWhereSlashHasMeaning()) {
                    throw reader.invalid("write the slash without a backslash");
                }
                yield literal(character == '/' ? Kind.SLASH : Kind.CHARACTER, character);
            }
        };
    }

    /** A carriage return may end a name, as in the {@code Icon} files of macOS. Before further text, it is a line end. */
    private Token carriageReturn() {
        if (!reader.rest().matches("[\r/ ]*|[,}].*")) {
            throw severalLines();
        }
        return literal(Kind.CHARACTER, '\r');
    }

    private PatternSyntaxException severalLines() {
        return reader.invalid(
                "it has several lines. Give each line as a glob of its own. For a line break in a name, write ?");
    }

    /** At both ends and after two stars, git reads an escaped slash differently from a plain one. */
    private boolean isWhereSlashHasMeaning() {
        return reader.taken().matches("!?\\\\/")
                || reader.taken().endsWith("**\\/")
                || reader.rest().isBlank();
    }

    private Token stars() {
        Kind kind = Kind.STAR;
        while (reader.skip("*")) {
            kind = Kind.DOUBLE_STAR;
        }
        return new Token(kind, "[^/]*", ANY);
    }

    /** Git drops a backslash that escapes nothing, so a path of Windows would silently match no file. */
    private int unescaped(int character) {
        if (character != '\\') {
            return character;
        }
        int escaped = reader.take("a character must follow the backslash. Paths have forward slashes, also on Windows");
        boolean separates = File.separatorChar == '\\'
                ? "[]{},!# \\".indexOf(escaped) < 0
                : Character.isLetterOrDigit(escaped) || escaped == '_';
        if (separates) {
            throw reader.invalid("paths have forward slashes, also on Windows. For a backslash in a name, write two");
        }
        return escaped;
    }

    /** A bracket that closes nothing is a member, and so is a dash that has no character on both sides. */
    private Token brackets() {
        StringBuilder set = new StringBuilder(reader.skip("!") || reader.skip("^") ? "(?!/)[^" : "(?!/)[");
        do {
            Matcher named = CLASS.matcher(reader.rest());
            if (named.lookingAt()) {
                if (!CLASSES.containsKey(named.group(1))) {
                    throw reader.invalid("there is no class " + Excerpt.of(named.group()));
                }
                set.append(CLASSES.get(named.group(1)));
                reader.skip(named.group());
            } else {
                set.append(range());
            }
        } while (!reader.skip("]"));
        return new Token(Kind.SET, set + "]", ANY);
    }

    private String range() {
        int first = member();
        if (reader.rest().startsWith("-]") || !reader.skip("-")) {
            return GlobReader.quoted(first);
        }
        int last = member();
        if (last < first) {
            throw reader.invalid("a range must begin with its lower end");
        }
        return GlobReader.quoted(first) + "-" + GlobReader.quoted(last);
    }

    private int member() {
        int character = unescaped(reader.take("] is missing"));
        if (character == '/') {
            throw reader.invalid("brackets cannot match a slash");
        }
        return character;
    }

    private static Token literal(Kind kind, int codePoint) {
        return new Token(kind, GlobReader.quoted(codePoint), Character.toString(codePoint));
    }

    static IllegalArgumentException invalid(String glob, String problem) {
        return new IllegalArgumentException("'" + Excerpt.of(glob) + "' is no glob: " + problem);
    }
}
