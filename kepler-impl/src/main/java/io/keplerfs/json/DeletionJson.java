package io.keplerfs.json;

import com.google.common.primitives.Longs;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.Durability;
import io.keplerfs.FileVersion;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The JSON of a bulk delete, for gateway and client. Readers throw IllegalArgumentException for what they do not know. */
public final class DeletionJson {
    /** The fields in which the error of one deletion has what a single delete answers in headers. */
    public static final Map<String, String> HEADERS_OF_ERROR =
            Map.of("Retry-After", "retryAfterSeconds", "X-Kepler-Fencing-Token", "fencingToken");

    private static final long MOST_TIMEOUT_MILLIS = 3_600_000;

    private DeletionJson() {}

    public static JsonObject request(List<Deletion> batch) {
        boolean anyOverrides = batch.stream().anyMatch(DeletionJson::overridesHold);
        JsonArray files = new JsonArray();
        batch.forEach(deletion -> files.add(of(deletion, anyOverrides)));
        JsonObject json = new JsonObject();
        json.add("files", files);
        return json;
    }

    /** Only the removal of a version meets a hold. */
    public static boolean overridesHold(Deletion deletion) {
        return deletion.version().isPresent() && deletion.options().overridesHold();
    }

    private static JsonObject of(Deletion deletion, boolean anyOverrides) {
        DeleteOptions options = deletion.options();
        JsonObject json = names(deletion);
        options.version().ifPresent(id -> json.addProperty(options.isRetry() ? "retryOf" : "id", id.toString()));
        options.ifMatch().ifPresent(etag -> json.addProperty("ifMatch", etag));
        options.ifTag().ifPresent(tag -> json.addProperty("ifTag", tag));
        options.fencingToken().ifPresent(token -> json.addProperty("fencingToken", token));
        if (options.onlyIfPresent()) {
            json.addProperty("ifPresent", true);
        }
        if (anyOverrides && !overridesHold(deletion)) {
            json.addProperty("keepHold", true);
        }
        json.addProperty("durability", options.durability().word());
        Duration longest = Duration.ofMillis(MOST_TIMEOUT_MILLIS);
        json.addProperty(
                "timeoutMillis",
                options.timeout().compareTo(longest) > 0
                        ? MOST_TIMEOUT_MILLIS
                        : Math.max(1, options.timeout().toMillis()));
        return json;
    }

    /**
     * Reads one element of the list: a key, or an object.
     *
     * @param common the options of the whole request
     * @param isFirstAttempt false if the request may have been sent before
     */
    public static Deletion deletion(
            JsonElement element, DeleteOptions common, boolean overridesHolds, boolean isFirstAttempt) {
        if (element instanceof JsonPrimitive key && key.isString()) {
            return Deletion.of(key.getAsString()).withOptions(common);
        }
        if (!(element instanceof JsonObject json)) {
            throw new IllegalArgumentException("each element of files must be a key, or an object with the field key");
        }
        DeleteOptions options = common;
        String key = null;
        Optional<VersionId> version = Optional.empty();
        boolean keepsHold = !overridesHolds;
        for (String name : json.keySet()) {
            if (!(json.get(name) instanceof JsonPrimitive single)) {
                throw new IllegalArgumentException("the field '" + Excerpt.of(name) + "' must be a single value");
            }
            String text = single.getAsString();
            switch (name) {
                case "key" -> key = text;
                case "version" -> version = Optional.of(VersionId.parse(text));
                case "keepHold" -> keepsHold |= Words.truth(text);
                default -> options = with(options, isFirstAttempt || !name.equals("id") ? name : "retryOf", text);
            }
        }
        if (key == null) {
            throw new IllegalArgumentException("an element of files lacks the field key");
        }
        return new Deletion(key, version, keepsHold || version.isEmpty() ? options : options.withHoldOverridden());
    }

    private static DeleteOptions with(DeleteOptions options, String name, String text) {
        return switch (name) {
            case "id" -> options.withVersion(VersionId.parse(text));
            case "retryOf" -> options.retryOf(VersionId.parse(text));
            case "ifMatch" -> options.withIfMatch(text);
            case "ifTag" -> options.withIfTag(text);
            case "ifPresent" -> Words.truth(text) ? options.withIfPresent() : options;
            case "fencingToken" -> options.withFencingToken(number(name, text, 0, Long.MAX_VALUE));
            case "durability" -> options.withDurability(Durability.parse(text));
            case "timeoutMillis" -> options.withTimeout(Duration.ofMillis(number(name, text, 1, MOST_TIMEOUT_MILLIS)));
            default ->
                throw new IllegalArgumentException(
                        "unknown field '" + Excerpt.of(name) + "'. Allowed are key, version, ifMatch,"
                                + " ifPresent, ifTag, fencingToken, durability, timeoutMillis, keepHold, id and retryOf");
        };
    }

    private static long number(String name, String text, long least, long most) {
        Long number = Longs.tryParse(text);
        if (number == null || number < least || number > most) {
            throw new IllegalArgumentException(
                    "the field " + name + " needs a whole number from " + least + " to " + most);
        }
        return number;
    }

    /** A result without its error, which the gateway adds. */
    public static JsonObject of(DeleteResult result, Function<FileVersion, JsonObject> shown) {
        JsonObject json = names(result.deletion());
        json.addProperty("deleted", result.deleted());
        result.removed().ifPresent(version -> json.add("removed", shown.apply(version)));
        return json;
    }

    public static DeleteResult success(Deletion deletion, JsonObject json) {
        return new DeleteResult(
                deletion,
                json.get("deleted").getAsBoolean(),
                Optional.ofNullable(json.get("removed")).map(FileJson.UNFILTERED.version()::read),
                Optional.empty());
    }

    private static JsonObject names(Deletion deletion) {
        JsonObject json = new JsonObject();
        json.addProperty("key", deletion.key());
        deletion.version().ifPresent(version -> json.addProperty("version", version.toString()));
        return json;
    }
}
