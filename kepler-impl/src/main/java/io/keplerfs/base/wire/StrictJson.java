package io.keplerfs.base.wire;

import com.google.common.primitives.Longs;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSyntaxException;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import io.keplerfs.text.Excerpt;
import java.io.IOException;
import java.io.StringReader;

/**
 * Reads JSON that comes from outside. Gson's reader knows the grammar. This class adds limits, and refuses a name that occurs twice in one
 * object. Of two such members Gson would keep the last, and so drop a condition without a word.
 *
 * <p>Each method throws a {@link JsonSyntaxException} with the place of the mistake, or with the limit. It repeats no value, which may be a
 * secret.
 */
public final class StrictJson {
    /** A policy has seven levels, and an answer of the gateway hardly more. */
    static final int MAX_DEPTH = 32;

    /** Enough to choose 10,000 parts. A parsed value takes a hundred bytes of memory, however short its text is. */
    static final int MAX_VALUES = 32_000;

    /** The time to convert a number grows faster than its length. */
    static final int MAX_NUMBER_LENGTH = 100;

    private static final String REST_OF_STRING = "a closing quote, or an escape of JSON";

    private final JsonReader in;
    private final int mostValues;
    private int values;

    /** What the grammar allows next. An error names it, because the messages of Gson may repeat a secret. */
    private String expected = "a value";

    private StrictJson(String text, int mostValues) {
        this.in = new JsonReader(new StringReader(text));
        this.mostValues = mostValues;
    }

    /** Takes the grammar of RFC 8259 and no more. */
    public static JsonElement parse(String text) {
        JsonElement value = parseQuoted(text);
        refuseWhatGsonForgives(text);
        return value;
    }

    /** Reads an answer of a node in one pass, as {@link #parseQuoted} does. It may list as many values as fit into its bytes. */
    public static JsonElement parseAnswer(String text) {
        return new StrictJson(text, Integer.MAX_VALUE).document(false);
    }

    /** Forgives only what changes no meaning, such as a line break inside a text or {@code TRUE}. */
    public static JsonElement parseQuoted(String text) {
        return new StrictJson(text, MAX_VALUES).document(false);
    }

    /** Also takes what released versions took in a request: single quotes, comments, and names and values without quotes. */
    public static JsonElement parseForgiving(String text) {
        try {
            return new StrictJson(text, MAX_VALUES).document(true);
        } catch (JsonSyntaxException perhapsOnlyAConsequence) {
            return parseQuoted(text); // This fails too, and names the first mistake.
        }
    }

    @SuppressWarnings("deprecation") // the successor of setLenient needs Gson 2.11
    private JsonElement document(boolean isLenient) {
        try {
            in.setLenient(isLenient);
            JsonElement value = value(0);
            in.setLenient(false); // Not even a comment may follow the value.
            expected = "the end";
            if (in.peek() == JsonToken.END_DOCUMENT) {
                return value;
            }
        } catch (IOException | NumberFormatException malformed) {
            // The reader still knows the place, which only its toString tells.
        }
        throw mistake(in.toString().replaceAll("(?s)^\\w+ at | path .*", ""), expected);
    }

    private JsonElement value(int depth) throws IOException {
        if (++values > mostValues) {
            throw new JsonSyntaxException("JSON may have " + mostValues + " values");
        }
        JsonToken next = in.peek();
        expected = REST_OF_STRING;
        return switch (next) {
            case BEGIN_OBJECT -> members(deeper(depth));
            case BEGIN_ARRAY -> elements(deeper(depth));
            case STRING -> new JsonPrimitive(in.nextString());
            case BOOLEAN -> new JsonPrimitive(in.nextBoolean());
            case NUMBER -> number(in.nextString());
            default -> {
                in.nextNull();
                yield JsonNull.INSTANCE;
            }
        };
    }

    private static int deeper(int depth) {
        if (depth == MAX_DEPTH) {
            throw new JsonSyntaxException("JSON may have " + MAX_DEPTH + " levels");
        }
        return depth + 1;
    }

    private JsonObject members(int depth) throws IOException {
        JsonObject members = new JsonObject();
        in.beginObject();
        expected = "a name in double quotes";
        while (in.hasNext()) {
            String name = in.nextName();
            int before = members.size();
            expected = "a colon and a value";
            members.add(name, value(depth));
            if (members.size() == before) {
                throw new JsonSyntaxException("the name '" + Excerpt.of(name) + "' occurs twice in one JSON object");
            }
            expected = "a comma and a name in double quotes, or }";
        }
        in.endObject();
        return members;
    }

    private JsonArray elements(int depth) throws IOException {
        JsonArray elements = new JsonArray();
        in.beginArray();
        expected = "a value";
        while (in.hasNext()) {
            elements.add(value(depth));
            expected = "a comma and a value, or ]";
        }
        in.endArray();
        return elements;
    }

    private static JsonElement number(String text) {
        if (text.length() > MAX_NUMBER_LENGTH) {
            throw new JsonSyntaxException("a number in JSON may have " + MAX_NUMBER_LENGTH + " characters");
        }
        // Only Gson's parser makes a number that keeps its spelling, such as -0 or 1e3.
        Long whole = text.startsWith("-") ? null : Longs.tryParse(text);
        return whole == null ? JsonTrees.parse(text) : new JsonPrimitive(whole);
    }

    /** Before 2.11, Gson cannot refuse a control character or {@code \'} in a string, or a capital in a word such as {@code true}. */
    private static void refuseWhatGsonForgives(String text) {
        boolean isInString = false;
        for (int at = 0; at < text.length(); at++) {
            char next = text.charAt(at);
            if (next == '"') {
                isInString = !isInString;
            } else if (isInString) {
                if (next < ' ' || (next == '\\' && "'\n".indexOf(text.charAt(++at)) >= 0)) {
                    throw mistake(place(text, at), REST_OF_STRING);
                }
            } else if (next >= 'A' && next <= 'Z' && (at == 0 || !Character.isDigit(text.charAt(at - 1)))) {
                throw mistake(place(text, at), "a value in lower case");
            }
        }
    }

    private static String place(String text, int position) {
        long line = 1 + text.chars().limit(position).filter(c -> c == '\n').count();
        return "line " + line + " column " + (position - text.lastIndexOf('\n', position - 1));
    }

    private static JsonSyntaxException mistake(String place, String expected) {
        return new JsonSyntaxException("not valid JSON at " + place + ": expected " + expected);
    }
}
