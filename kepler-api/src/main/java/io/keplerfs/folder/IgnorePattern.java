package io.keplerfs.folder;

import io.keplerfs.folder.GlobTokens.Kind;
import io.keplerfs.folder.GlobTokens.Token;
import io.keplerfs.text.Excerpt;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One line of a {@code .gitignore}, see gitignore(5). It matches one file or directory, and {@link NameFilter} applies it to what lies
 * below. Immutable.
 */
final class IgnorePattern {
    private final String text;
    private final boolean negated;
    private final boolean hasSet;
    private final List<Form> forms;

    /**
     * The pattern after one choice in its braces.
     *
     * @param anchored whether it matches the whole path. Otherwise it matches the last part
     */
    private record Form(List<Token> tokens, Pattern regex, boolean anchored, boolean onlyDirectories) {}

    /** @throws IllegalArgumentException if the text is no glob */
    IgnorePattern(String line) {
        this.text = GlobTokens.ofLine(line);
        this.negated = text.startsWith("!");
        List<Token> tokens = GlobTokens.of(text);
        while (!tokens.isEmpty() && tokens.get(tokens.size() - 1).isMark(" ")) {
            tokens.remove(tokens.size() - 1);
        }
        this.hasSet = tokens.stream().anyMatch(token -> token.is(Kind.SET));
        List<Token> glob = tokens.subList(negated ? 1 : 0, tokens.size());
        boolean anchored = withoutLastSlash(glob).stream().anyMatch(token -> token.is(Kind.SLASH));
        // An empty line of a file matches nothing. An empty text is refused, because it is mostly a variable that is
        // not set.
        boolean isEmptyLine = tokens.isEmpty() && !line.equals(text);
        this.forms = isEmptyLine
                ? List.of()
                : GlobTokens.alternatives(text, glob).stream()
                        .map(alternative -> form(alternative, anchored))
                        .toList();
    }

    private Form form(List<Token> alternative, boolean anchored) {
        List<Token> path = withoutLastSlash(alternative);
        int dot = path.size() > 1 && path.get(0).sample().equals(".") ? 1 : 0;
        List<Token> tokens =
                path.size() > dot && path.get(dot).is(Kind.SLASH) ? path.subList(dot + 1, path.size()) : path;
        boolean isOnlyDotSlash = path.size() == 1
                && alternative.size() == 2
                && path.get(0).sample().equals(".");
        if (tokens.isEmpty() || isOnlyDotSlash) {
            throw new IllegalArgumentException(
                    "the glob '" + Excerpt.of(text) + "' names no file. For all files, write *");
        }
        return new Form(tokens, regex(tokens, anchored), anchored, path.size() < alternative.size());
    }

    private static List<Token> withoutLastSlash(List<Token> tokens) {
        int last = tokens.size() - 1;
        return last >= 0 && tokens.get(last).is(Kind.SLASH) ? tokens.subList(0, last) : tokens;
    }

    /**
     * Two stars within a name, as in {@code a**b}, are one star, as for git. With a slash on one side only, as in {@code logs/**.gz},
     * their writer means any depth, which git does not. As an exclude they would then fail to protect files, so they are refused.
     */
    private Pattern regex(List<Token> tokens, boolean anchored) {
        StringBuilder regex = new StringBuilder();
        boolean atAnyDepth = !anchored;
        boolean unexpanded = tokens.stream().anyMatch(token -> token.isMark("{")); // then each choice is judged
        for (int index = 0; index < tokens.size(); index++) {
            Token token = tokens.get(index);
            boolean beginsPart = index == 0 || tokens.get(index - 1).is(Kind.SLASH);
            boolean last = index == tokens.size() - 1;
            boolean endsPart = last || tokens.get(index + 1).is(Kind.SLASH);
            if (!token.is(Kind.DOUBLE_STAR) || !(beginsPart || endsPart)) {
                regex.append(token.regex());
                atAnyDepth = false;
            } else if (beginsPart && endsPart && !last) {
                regex.append("(?:.*/)?");
                atAnyDepth = true;
                index++;
            } else if (last || (atAnyDepth && isLastPart(tokens, index)) || unexpanded) {
                regex.append(last && beginsPart ? ".*" : token.regex());
                atAnyDepth = false;
            } else {
                throw GlobTokens.invalid(
                        text, "** must stand between slashes, as in logs/**/*.gz. Within a name, write one *");
            }
        }
        return Pattern.compile(regex.toString(), Pattern.DOTALL);
    }

    private static boolean isLastPart(List<Token> tokens, int from) {
        return tokens.stream().skip(from).noneMatch(token -> token.is(Kind.SLASH));
    }

    String text() {
        return text;
    }

    boolean negated() {
        return negated;
    }

    boolean hasSet() {
        return hasSet;
    }

    /**
     * Takes a composed letter and its decomposed form for the same. Without brackets, {@code cafe*} also matches the letters of a
     * decomposed name, as it does for git.
     *
     * @param path without a slash at its end, unless it is the key of a directory marker
     */
    boolean matches(String path, boolean directory) {
        String composed = Normalizer.normalize(path, Normalizer.Form.NFC);
        return matchesExactly(composed, directory)
                || (!hasSet && !composed.equals(path) && matchesExactly(path, directory));
    }

    /** Whether it matches this name or a directory above it. */
    boolean matchesAtOrAbove(String name) {
        for (int slash = name.indexOf('/'); slash >= 0; slash = name.indexOf('/', slash + 1)) {
            if (matches(name.substring(0, slash), true)) {
                return true;
            }
        }
        return matches(name, false);
    }

    private boolean matchesExactly(String path, boolean directory) {
        String lastPart = path.substring(path.lastIndexOf('/') + 1);
        for (Form form : forms) {
            if ((directory || !form.onlyDirectories())
                    && form.regex().matcher(form.anchored() ? path : lastPart).matches()) {
                return true;
            }
        }
        return false;
    }

    /** Names that stand for all which it matches: with short and long wildcards, at the top and deep, as files and as directories. */
    List<String> samples() {
        String part = GlobTokens.ANY.repeat(64);
        String deep = (part + "/").repeat(8);
        List<String> samples = new ArrayList<>();
        for (Form form : forms.subList(forms.size() > 1 ? 1 : 0, forms.size())) {
            for (String path : List.of(sample(form, "", ""), sample(form, part, deep + part))) {
                for (String above : form.anchored() ? List.of("") : List.of("", deep)) {
                    samples.add(above + path + "/" + part);
                    if (!form.onlyDirectories()) {
                        samples.add(above + path);
                    }
                }
            }
        }
        return samples;
    }

    private static String sample(Form form, String star, String doubleStar) {
        return form.tokens().stream()
                .map(token -> token.is(Kind.STAR) ? star : token.is(Kind.DOUBLE_STAR) ? doubleStar : token.sample())
                .collect(Collectors.joining())
                .replaceAll("^/+|(?<=/)/+", "");
    }
}
