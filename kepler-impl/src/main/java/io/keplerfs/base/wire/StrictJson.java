package io.keplerfs.base.wire;

import com.google.gson.JsonElement;
import com.google.gson.JsonSyntaxException;
import io.keplerfs.text.Excerpt;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * Reads JSON that comes from outside. It takes the grammar of RFC 8259 and no more, and no name twice in one object. Of two such
 * members Gson would keep the last, and so drop a condition without a word.
 *
 * <p>This class checks the text, and then Gson builds the tree. Only the newest versions of Gson can be strict themselves.
 */
public final class StrictJson {
    /** A policy has seven levels, and an answer of the gateway hardly more. */
    static final int MAX_DEPTH = 32;

    /** Enough to choose 10,000 parts. A parsed value takes a hundred bytes of memory, however short its text is. */
    static final int MAX_VALUES = 32_000;

    /** The time to convert a number grows faster than its length. */
    static final int MAX_NUMBER_LENGTH = 100;

    private static final List<String> WORDS = List.of("true", "false", "null");
    private static final char BYTE_ORDER_MARK = '\uFEFF';

    private final String text;
    private final int mostValues;
    private int position;
    private int values;

    private StrictJson(String text, int mostValues) {
        this.text = text;
        this.mostValues = mostValues;
    }

    /** @throws JsonSyntaxException with the place of the mistake, or with the limit. It repeats no value, which may be a secret */
    public static JsonElement parse(String text) {
        return parse(text, MAX_VALUES);
    }

    /** Reads an answer of a node. It may list as many values as fit into its bytes. */
    public static JsonElement parseAnswer(String text) {
        return parse(text, Integer.MAX_VALUE);
    }

    private static JsonElement parse(String text, int mostValues) {
        new StrictJson(text, mostValues).document();
        return JsonTrees.parse(text);
    }

    private void document() {
        skip(BYTE_ORDER_MARK);
        value(0);
        if (position < text.length()) {
            throw expected("the end");
        }
    }

    /** Also passes the white space on both sides. */
    private void value(int depth) {
        if (++values > mostValues) {
            throw new JsonSyntaxException("JSON may have " + mostValues + " values");
        }
        skipSpace();
        if (skip('{')) {
            members(deeper(depth));
        } else if (skip('[')) {
            elements(deeper(depth));
        } else if (skip('"')) {
            restOfString();
        } else if (!skipWord()) {
            number();
        }
        skipSpace();
    }

    private static int deeper(int depth) {
        if (depth == MAX_DEPTH) {
            throw new JsonSyntaxException("JSON may have " + MAX_DEPTH + " levels");
        }
        return depth + 1;
    }

    private void members(int depth) {
        skipSpace();
        if (skip('}')) {
            return;
        }
        Set<String> names = new HashSet<>();
        do {
            String name = name();
            if (!names.add(name)) {
                throw new JsonSyntaxException("the name '" + Excerpt.of(name) + "' occurs twice in one JSON object");
            }
            require(':', "a colon");
            value(depth);
        } while (skip(','));
        require('}', "a comma or }");
    }

    private String name() {
        skipSpace();
        int start = position;
        require('"', "a name in double quotes");
        boolean hasEscapes = restOfString();
        String name = hasEscapes
                ? JsonTrees.parse(text.substring(start, position)).getAsString()
                : text.substring(start + 1, position - 1);
        skipSpace();
        return name;
    }

    private void elements(int depth) {
        skipSpace();
        if (skip(']')) {
            return;
        }
        do {
            value(depth);
        } while (skip(','));
        require(']', "a comma or ]");
    }

    /** Returns whether it has escapes. */
    private boolean restOfString() {
        boolean hasEscapes = false;
        while (!skip('"')) {
            if (skip('\\')) {
                restOfEscape();
                hasEscapes = true;
            } else if (peek() < ' ') {
                throw expected("a closing quote, or an escape for a control character");
            } else {
                position++;
            }
        }
        return hasEscapes;
    }

    private void restOfEscape() {
        if (skip('u')) {
            for (int i = 0; i < 4; i++, position++) {
                if (!HexFormat.isHexDigit(peek())) {
                    throw expected("a hexadecimal digit");
                }
            }
        } else if (!skipAny("\"\\/bfnrt")) {
            throw expected("an escape of JSON");
        }
    }

    private boolean skipWord() {
        for (String word : WORDS) {
            if (text.startsWith(word, position)) {
                position += word.length();
                return true;
            }
        }
        return false;
    }

    private void number() {
        int start = position;
        skip('-');
        if (!skip('0')) {
            digits(position == start ? "a value" : "a digit");
        }
        if (skip('.')) {
            digits("a digit");
        }
        if (skipAny("eE")) {
            skipAny("+-");
            digits("a digit");
        }
        if (position - start > MAX_NUMBER_LENGTH) {
            throw new JsonSyntaxException("a number in JSON may have " + MAX_NUMBER_LENGTH + " characters");
        }
    }

    private void digits(String what) {
        int start = position;
        while (peek() >= '0' && peek() <= '9') {
            position++;
        }
        if (position == start) {
            throw expected(what);
        }
    }

    private void skipSpace() {
        while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
            position++;
        }
    }

    private void require(char next, String what) {
        if (!skip(next)) {
            throw expected(what);
        }
    }

    private boolean skipAny(String choices) {
        return choices.indexOf(peek()) >= 0 && skip(peek());
    }

    private boolean skip(char next) {
        boolean isThere = peek() == next;
        position += isThere ? 1 : 0;
        return isThere;
    }

    /** At the end it is 0, which JSON allows nowhere. */
    private char peek() {
        return position < text.length() ? text.charAt(position) : '\0';
    }

    private JsonSyntaxException expected(String what) {
        long line = 1 + text.chars().limit(position).filter(c -> c == '\n').count();
        int column = position - text.lastIndexOf('\n', position - 1);
        return new JsonSyntaxException("not valid JSON at line " + line + " column " + column + ": expected " + what);
    }
}
