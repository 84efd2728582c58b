package io.keplerfs.base.wire;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonSyntaxException;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.HashSet;
import java.util.Set;

/**
 * Reads the JSON of a request, and also what released versions took for it. It keeps the limits of {@link StrictJson}, refuses a name
 * twice in one object, and throws the errors of that class.
 */
public final class ForgivingJson {
    private final JsonReader in;
    private int values;

    @SuppressWarnings("deprecation") // the successor needs Gson 2.11
    private ForgivingJson(String text, boolean lenient) {
        in = new JsonReader(new StringReader(text));
        in.setLenient(lenient);
    }

    /** Also takes single quotes, comments, and names and values without quotes. */
    public static JsonElement parse(String text) {
        return parse(text, true);
    }

    /** Forgives only what changes no meaning, such as a line break inside a text or {@code TRUE}. */
    public static JsonElement parseQuoted(String text) {
        return parse(text, false);
    }

    private static JsonElement parse(String text, boolean lenient) {
        try {
            return StrictJson.parse(text);
        } catch (JsonSyntaxException notStrict) {
            try {
                if (new ForgivingJson(text, lenient).isOneValue()) {
                    return JsonTrees.parse(text);
                }
            } catch (IOException | JsonParseException | NumberFormatException malformed) {
                // The message of Gson may repeat a secret, and that of the strict reader names the place too.
            }
            throw notStrict;
        }
    }

    private boolean isOneValue() throws IOException {
        return skipValue(0) && in.peek() == JsonToken.END_DOCUMENT;
    }

    /** Returns false at a limit or a repeated name. */
    private boolean skipValue(int depth) throws IOException {
        if (++values > StrictJson.MAX_VALUES) {
            return false;
        }
        return switch (in.peek()) {
            case BEGIN_OBJECT -> depth < StrictJson.MAX_DEPTH && skipMembers(depth + 1);
            case BEGIN_ARRAY -> depth < StrictJson.MAX_DEPTH && skipElements(depth + 1);
            case NUMBER -> in.nextString().length() <= StrictJson.MAX_NUMBER_LENGTH;
            case STRING, BOOLEAN, NULL -> {
                in.skipValue();
                yield true;
            }
            default -> false;
        };
    }

    private boolean skipMembers(int depth) throws IOException {
        Set<String> names = new HashSet<>();
        in.beginObject();
        while (in.hasNext()) {
            if (!names.add(in.nextName()) || !skipValue(depth)) {
                return false;
            }
        }
        in.endObject();
        return true;
    }

    private boolean skipElements(int depth) throws IOException {
        in.beginArray();
        while (in.hasNext()) {
            if (!skipValue(depth)) {
                return false;
            }
        }
        in.endArray();
        return true;
    }
}
