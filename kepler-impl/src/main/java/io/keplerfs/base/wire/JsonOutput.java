package io.keplerfs.base.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON as UTF-8 into memory, byte for byte as Gson does. Gson would pass a page of a listing to a writer in 50,000 pieces, which
 * then had to be encoded, and a remote listing was a fifth slower with it. The caller must nest its calls correctly. Not thread-safe.
 */
public final class JsonOutput {
    private static final String WITH_SHORT_ESCAPE = "\"\\\b\f\n\r\t";
    private static final String SHORT_ESCAPES = "\"\\bfnrt";

    /** Old JavaScript allows neither of these in a string. */
    private static final char LINE_SEPARATOR = 0x2028;

    private static final char PARAGRAPH_SEPARATOR = 0x2029;

    /** A comma before a text, its quotes, and a colon behind it. */
    private static final int PUNCTUATION_BYTES = 4;

    private final boolean escapesSurrogates;
    private byte[] bytes = new byte[512];
    private int size;
    private boolean needsComma;

    /** Half a surrogate pair has no UTF-8 form, so it becomes a question mark unless surrogates are escaped. */
    JsonOutput(boolean escapesSurrogates) {
        this.escapesSurrogates = escapesSurrogates;
    }

    public JsonOutput beginArray() {
        return open('[');
    }

    public JsonOutput endArray() {
        return close(']');
    }

    public JsonOutput beginObject() {
        return open('{');
    }

    public JsonOutput endObject() {
        return close('}');
    }

    public JsonOutput name(String name) {
        value(name);
        bytes[size++] = ':';
        needsComma = false;
        return this;
    }

    public JsonOutput value(boolean truth) {
        return jsonValue(Boolean.toString(truth));
    }

    public JsonOutput value(long number) {
        return jsonValue(Long.toString(number));
    }

    public JsonOutput value(@Nullable String text) {
        if (text == null) {
            return jsonValue("null");
        }
        int length = text.length();
        beginValue(length);
        byte[] target = bytes;
        int start = size + 1;
        for (int at = 0; at < length; at++) {
            char next = text.charAt(at);
            if (next < ' ' || next > '~' || next == '"' || next == '\\') {
                return append(quoted(text));
            }
            target[start + at] = (byte) next;
        }
        target[start - 1] = '"';
        target[start + length] = '"';
        size = start + length + 1;
        return this;
    }

    /** Writes a value that is JSON already. */
    public JsonOutput jsonValue(String json) {
        beginValue(0);
        return append(json);
    }

    /** Returns all that was written, and a line feed. */
    byte[] toLine() {
        byte[] line = Arrays.copyOf(bytes, size + 1);
        line[size] = '\n';
        return line;
    }

    private String quoted(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + PUNCTUATION_BYTES).append('"');
        int copied = 0;
        for (int at = 0; at < text.length(); at++) {
            char next = text.charAt(at);
            if (next < ' '
                    || next == '"'
                    || next == '\\'
                    || next == LINE_SEPARATOR
                    || next == PARAGRAPH_SEPARATOR
                    || (escapesSurrogates && Character.isSurrogate(next))) {
                quoted.append(text, copied, at).append('\\');
                copied = at + 1;
                int known = WITH_SHORT_ESCAPE.indexOf(next);
                if (known >= 0) {
                    quoted.append(SHORT_ESCAPES.charAt(known));
                } else {
                    quoted.append('u').append(HexFormat.of().toHexDigits(next));
                }
            }
        }
        return quoted.append(text.substring(copied)).append('"').toString();
    }

    private JsonOutput open(char bracket) {
        beginValue(0);
        bytes[size++] = (byte) bracket;
        needsComma = false;
        return this;
    }

    private JsonOutput close(char bracket) {
        makeRoom(0);
        bytes[size++] = (byte) bracket;
        needsComma = true;
        return this;
    }

    private void beginValue(int length) {
        makeRoom(length);
        if (needsComma) {
            bytes[size++] = ',';
        }
        needsComma = true;
    }

    private JsonOutput append(String json) {
        byte[] encoded = json.getBytes(UTF_8);
        makeRoom(encoded.length);
        System.arraycopy(encoded, 0, bytes, size, encoded.length);
        size += encoded.length;
        return this;
    }

    /** Makes room for a text of so many bytes, and for its punctuation. */
    private void makeRoom(int length) {
        if (length > bytes.length - size - PUNCTUATION_BYTES) {
            grow(length);
        }
    }

    private void grow(int length) {
        bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, Math.addExact(size + PUNCTUATION_BYTES, length)));
    }
}
