package io.keplerfs.text;

import java.util.regex.PatternSyntaxException;

/** Reads a glob from left to right, for the parser of one of its dialects. One thread uses it. */
public final class GlobReader {
    private final String glob;
    private int index;

    public GlobReader(String glob) {
        this.glob = glob;
    }

    /** A regular expression for exactly this character, also within brackets. */
    public static String quoted(int codePoint) {
        return "\\x{" + Integer.toHexString(codePoint) + "}";
    }

    public boolean hasNext() {
        return index < glob.length();
    }

    /** The text that has been read. */
    public String taken() {
        return glob.substring(0, index);
    }

    /** The text that has not been read. */
    public String rest() {
        return glob.substring(index);
    }

    /** Reads this text if it comes next. */
    public boolean skip(String expected) {
        boolean found = glob.startsWith(expected, index);
        index += found ? expected.length() : 0;
        return found;
    }

    /** @throws PatternSyntaxException with this description, if no character is left */
    public int take(String problemAtEnd) {
        if (!hasNext()) {
            throw invalid(problemAtEnd);
        }
        int codePoint = glob.codePointAt(index);
        index += Character.charCount(codePoint);
        return codePoint;
    }

    /** An error at the character that was read last. */
    public PatternSyntaxException invalid(String problem) {
        return new PatternSyntaxException(problem, glob, index - 1);
    }
}
