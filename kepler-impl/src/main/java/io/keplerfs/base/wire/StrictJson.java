package io.keplerfs.base.wire;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSyntaxException;
import io.keplerfs.text.Excerpt;
import java.util.HexFormat;

/**
 * Reads JSON that comes from outside. It takes the grammar of RFC 8259 and no more, and no name twice in one object. Of two such
 * members Gson would keep the last, and so drop a condition without a word.
 *
 * <p>This class builds Gson's tree itself, because only the newest versions of Gson can be strict.
 */
public final class StrictJson {
    /** A policy has seven levels, and an answer of the gateway hardly more. */
    static final int MAX_DEPTH = 32;

    /** Enough to choose 10,000 parts. A parsed value takes a hundred bytes of memory, however short its text is. */
    static final int MAX_VALUES = 32_000;

    /** The time to convert a number grows faster than its length. */
    static final int MAX_NUMBER_LENGTH = 100;

    /** So many digits always fit into a long. */
    private static final int LONG_DIGITS = 18;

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
        return new StrictJson(text, mostValues).document();
    }

    private JsonElement document() {
        skip(BYTE_ORDER_MARK);
        JsonElement value = value(0);
        if (position < text.length()) {
            throw expected("the end");
        }
        return value;
    }

    /** Also passes the white space on both sides. */
    private JsonElement value(int depth) {
        if (++values > mostValues) {
            throw new JsonSyntaxException("JSON may have " + mostValues + " values");
        }
        skipSpace();
        JsonElement value;
        if (skip('{')) {
            value = members(deeper(depth));
        } else if (skip('[')) {
            value = elements(deeper(depth));
        } else if (skip('"')) {
            value = new JsonPrimitive(restOfString());
        } else if (skipWord("true")) {
            value = new JsonPrimitive(true);
        } else if (skipWord("false")) {
            value = new JsonPrimitive(false);
        } else {
            value = skipWord("null") ? JsonNull.INSTANCE : number();
        }
        skipSpace();
        return value;
    }

    private static int deeper(int depth) {
        if (depth == MAX_DEPTH) {
            throw new JsonSyntaxException("JSON may have " + MAX_DEPTH + " levels");
        }
        return depth + 1;
    }

    private JsonObject members(int depth) {
        JsonObject members = new JsonObject();
        skipSpace();
        if (skip('}')) {
            return members;
        }
        do {
            String name = name();
            require(':', "a colon");
            int before = members.size();
            members.add(name, value(depth));
            if (members.size() == before) {
                throw new JsonSyntaxException("the name '" + Excerpt.of(name) + "' occurs twice in one JSON object");
            }
        } while (skip(','));
        require('}', "a comma or }");
        return members;
    }

    private String name() {
        skipSpace();
        require('"', "a name in double quotes");
        String name = restOfString();
        skipSpace();
        return name;
    }

    private JsonArray elements(int depth) {
        JsonArray elements = new JsonArray();
        skipSpace();
        if (skip(']')) {
            return elements;
        }
        do {
            elements.add(value(depth));
        } while (skip(','));
        require(']', "a comma or ]");
        return elements;
    }

    private String restOfString() {
        String begin = plainCharacters();
        if (skip('"')) {
            return begin;
        }
        StringBuilder whole = new StringBuilder(begin);
        do {
            require('\\', "a closing quote, or an escape for a control character");
            whole.append(restOfEscape()).append(plainCharacters());
        } while (!skip('"'));
        return whole.toString();
    }

    private String plainCharacters() {
        int start = position;
        int end = start;
        while (end < text.length() && isPlain(text.charAt(end))) {
            end++;
        }
        position = end;
        return text.substring(start, end);
    }

    private static boolean isPlain(char next) {
        return next >= ' ' && next != '"' && next != '\\';
    }

    private char restOfEscape() {
        if (skip('u')) {
            for (int i = 0; i < 4; i++, position++) {
                if (!HexFormat.isHexDigit(peek())) {
                    throw expected("a hexadecimal digit");
                }
            }
            return (char) HexFormat.fromHexDigits(text, position - 4, position);
        }
        int known = "\"\\/bfnrt".indexOf(peek());
        if (known < 0) {
            throw expected("an escape of JSON");
        }
        position++;
        return "\"\\/\b\f\n\r\t".charAt(known);
    }

    private boolean skipWord(String word) {
        boolean isThere = text.startsWith(word, position);
        position += isThere ? word.length() : 0;
        return isThere;
    }

    private JsonElement number() {
        int start = position;
        boolean isNegative = skip('-');
        if (!skip('0')) {
            digits(position == start ? "a value" : "a digit");
        }
        int endOfInteger = position;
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
        // Only Gson's parser makes a number that keeps its spelling, such as -0 or 1e3.
        return isNegative || position > endOfInteger || position - start > LONG_DIGITS
                ? JsonTrees.parse(text.substring(start, position))
                : new JsonPrimitive(Long.parseLong(text, start, position, 10));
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
