package io.keplerfs.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.inner.CurrentNotes;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Converts the notes of versions and the settings of buckets to and from the JSON of docs/reference/http.md, for gateway and client. Readers
 * throw IllegalArgumentException for a value of the wrong type, and ignore unknown fields.
 */
public final class NotesJson {
    /** The response header with the percent-encoded notes of a file, or with {@link #OMITTED}. */
    public static final String HEADER = "X-Kepler-Notes";

    /** Stands for notes that are too long for a header. */
    public static final String OMITTED = "omitted";

    /** A client of the last release sends this parameter with new expiry rules. It has no effect. */
    public static final String NEEDS_EXPIRY = "needsExpiry";

    private NotesJson() {}

    public static JsonObject of(Notes notes) {
        JsonObject json = new JsonObject();
        json.addProperty("tag", notes.tag());
        json.add("pairs", of(notes.pairs()));
        if (!notes.hold().equals(Hold.NONE)) {
            json.add("hold", of(notes.hold()));
        }
        return json;
    }

    public static Notes notes(JsonObject json) {
        return new Notes(text(json, "tag", ""), pairs(object(json, "pairs")), hold(object(json, "hold")));
    }

    private static JsonObject of(Hold hold) {
        JsonObject json = new JsonObject();
        json.addProperty("mode", word(hold.mode()));
        if (hold.mode() != Hold.Mode.NONE) {
            json.addProperty(
                    "until",
                    new DateTimeFormatterBuilder()
                            .appendInstant(3)
                            .toFormatter(Locale.ROOT)
                            .format(hold.until()));
        }
        json.addProperty("legal", hold.legal());
        return json;
    }

    private static Hold hold(JsonObject json) {
        Hold.Mode mode = choice(json, "mode", Hold.Mode.NONE);
        if (mode == Hold.Mode.NONE && json.has("until")) {
            throw new IllegalArgumentException("a hold with the field until needs the mode governance or compliance");
        }
        try {
            return new Hold(
                    mode,
                    mode == Hold.Mode.NONE ? Instant.EPOCH : Instant.parse(text(json, "until", "")),
                    truth(json, "legal"));
        } catch (DateTimeException malformed) {
            throw new IllegalArgumentException("the field until needs a time such as 2030-01-31T12:00:00Z", malformed);
        }
    }

    public static JsonObject of(BucketSettings settings) {
        JsonObject json = new JsonObject();
        json.addProperty("versioning", word(settings.versioning()));
        json.addProperty("holds", settings.holds());
        json.add("notes", of(settings.notes()));
        return json;
    }

    public static BucketSettings settings(JsonObject json) {
        return new BucketSettings(
                choice(json, "versioning", BucketSettings.Versioning.OFF),
                truth(json, "holds"),
                pairs(object(json, "notes")));
    }

    /** The ETag of the notes of this version. It is a hash, so that a client can name what it has seen without sending it back. */
    public static String etag(FileInfo file) {
        return hash(file.version() + " " + of(file.notes()));
    }

    /** The ETag of notes that later versions may have too. */
    public static String etagOfAnyVersion(FileInfo file) {
        return hash(of(CurrentNotes.withoutKey(file.notes())).toString());
    }

    /** The ETag of the settings of this bucket. A bucket that was created anew has another one. */
    public static String etag(BucketInfo bucket) {
        return hash(bucket.createdAt().toEpochMilli() + " " + of(bucket.settings()));
    }

    private static String hash(String text) {
        return Hashing.sha256().hashString(text, UTF_8).toString().substring(0, 32);
    }

    /** A field that holds an object. It is empty if the field is missing. */
    public static JsonObject object(JsonObject json, String name) {
        if (json.get(name) instanceof JsonObject object) {
            return object;
        } else if (json.has(name)) {
            throw new IllegalArgumentException("the field " + name + " must be an object");
        }
        return new JsonObject();
    }

    /** A field that holds true or false. It is false if the field is missing. */
    public static boolean truth(JsonObject json, String name) {
        if (json.get(name) instanceof JsonPrimitive value && value.isBoolean()) {
            return value.getAsBoolean();
        } else if (json.has(name)) {
            throw new IllegalArgumentException("the field " + name + " must be true or false");
        }
        return false;
    }

    /** Sorted, so that equal pairs have the same hash. */
    private static JsonObject of(Map<String, String> pairs) {
        JsonObject json = new JsonObject();
        new TreeMap<>(pairs).forEach(json::addProperty);
        return json;
    }

    private static Map<String, String> pairs(JsonObject json) {
        return Maps.toMap(json.keySet(), name -> text(json, name, ""));
    }

    private static String text(JsonObject json, String name, String absent) {
        if (json.get(name) instanceof JsonPrimitive value && value.isString()) {
            return value.getAsString();
        } else if (json.has(name)) {
            throw new IllegalArgumentException("the field " + name + " must be a text");
        }
        return absent;
    }

    private static <E extends Enum<E>> E choice(JsonObject json, String name, E absent) {
        List<E> all = List.of(absent.getDeclaringClass().getEnumConstants());
        List<String> words = all.stream().map(NotesJson::word).toList();
        int chosen = words.indexOf(text(json, name, word(absent)));
        if (chosen < 0) {
            throw new IllegalArgumentException("the field " + name + " must be one of " + String.join(", ", words));
        }
        return all.get(chosen);
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
