package io.keplerfs.base.wire;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON into memory, with the same text as Gson's {@code JsonWriter}. That class is too slow for listings, because it passes a
 * page to a {@code Writer} in 50,000 pieces. This one does not check that the calls nest properly. Not thread-safe.
 */
public final class JsonText {
    /** JSON allows these two in a string, but older JavaScript takes them for line ends. */
    private static final char LINE_SEPARATOR = 0x2028;

    private static final char PARAGRAPH_SEPARATOR = 0x2029;

    private final StringBuilder text = new StringBuilder(512);
    private boolean needsComma;

    JsonText() {}

    public JsonText beginArray() {
        return begin('[');
    }

    public JsonText endArray() {
        return end(']');
    }

    JsonText beginObject() {
        return begin('{');
    }

    JsonText endObject() {
        return end('}');
    }

    JsonText name(String name) {
        value(name);
        text.append(':');
        needsComma = false;
        return this;
    }

    public JsonText value(long number) {
        next().append(number);
        return this;
    }

    public JsonText value(@Nullable String string) {
        if (string == null) {
            return json("null");
        }
        next().append('"');
        if (isPlain(string)) {
            text.append(string);
        } else {
            appendEscaped(string);
        }
        text.append('"');
        return this;
    }

    /** Writes a value that is JSON already. */
    JsonText json(String value) {
        next().append(value);
        return this;
    }

    /** Returns the text with a line feed. Call it once. */
    String endLine() {
        return text.append('\n').toString();
    }

    private JsonText begin(char bracket) {
        next().append(bracket);
        needsComma = false;
        return this;
    }

    private JsonText end(char bracket) {
        text.append(bracket);
        needsComma = true;
        return this;
    }

    private StringBuilder next() {
        if (needsComma) {
            text.append(',');
        }
        needsComma = true;
        return text;
    }

    private static boolean isPlain(String string) {
        for (int i = 0; i < string.length(); i++) {
            if (needsEscape(string.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean needsEscape(char unit) {
        return unit < ' ' || unit == '"' || unit == '\\' || unit == LINE_SEPARATOR || unit == PARAGRAPH_SEPARATOR;
    }

    private void appendEscaped(String string) {
        for (int i = 0; i < string.length(); i++) {
            char unit = string.charAt(i);
            if (needsEscape(unit)) {
                text.append('\\').append(escape(unit));
            } else {
                text.append(unit);
            }
        }
    }

    private static String escape(char unit) {
        return switch (unit) {
            case '"', '\\' -> String.valueOf(unit);
            case '\b' -> "b";
            case '\f' -> "f";
            case '\n' -> "n";
            case '\r' -> "r";
            case '\t' -> "t";
            default -> "u" + HexFormat.of().toHexDigits(unit);
        };
    }
}
