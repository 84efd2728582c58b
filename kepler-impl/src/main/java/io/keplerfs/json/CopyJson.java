package io.keplerfs.json;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;

/** The JSON of a bulk copy, for gateway and client. Readers throw IllegalArgumentException for what they do not know. */
public final class CopyJson {
    private CopyJson() {}

    /** Whether one request can say all of these copies. It has one source bucket, durability and timeout. */
    public static boolean fitsRequest(List<Copy> batch) {
        Copy first = batch.get(0);
        PutOptions common = PutOptions.defaults()
                .withDurability(first.options().durability())
                .withTimeout(first.options().timeout());
        return batch.stream()
                .allMatch(copy -> copy.source().bucket().equals(first.source().bucket())
                        && copy.source().offset() == 0
                        && copy.source().length() == Piece.TO_END
                        && copy.options().equals(withFieldsOf(copy.options(), common)));
    }

    private static PutOptions withFieldsOf(PutOptions given, PutOptions common) {
        PutOptions conditional = given.onlyIfAbsent()
                ? common.withIfAbsent()
                : given.ifMatch().map(common::withIfMatch).orElse(common);
        return given.version()
                .map(given.isRetry() ? conditional::retryOf : conditional::withVersion)
                .orElse(conditional);
    }

    /** @param batch {@linkplain #fitsRequest fits} */
    public static JsonObject request(List<Copy> batch) {
        JsonArray files = new JsonArray();
        batch.forEach(copy -> files.add(of(copy)));
        JsonObject json = new JsonObject();
        json.addProperty("from", batch.get(0).source().bucket());
        json.add("files", files);
        return json;
    }

    private static JsonObject of(Copy copy) {
        PutOptions options = copy.options();
        JsonObject json = new JsonObject();
        json.addProperty("key", copy.key());
        if (!copy.source().key().equals(copy.key())) {
            json.addProperty("source", copy.source().key());
        }
        copy.source().version().ifPresent(version -> json.addProperty("version", version.toString()));
        options.version().ifPresent(id -> json.addProperty(options.isRetry() ? "retryOf" : "id", id.toString()));
        options.ifMatch().ifPresent(etag -> json.addProperty("ifMatch", etag));
        if (options.onlyIfAbsent()) {
            json.addProperty("ifAbsent", true);
        }
        return json;
    }

    /**
     * Reads one element of the list.
     *
     * @param common the options of the whole request
     * @param isFirstAttempt false if the request may have been sent before
     */
    public static Copy copy(JsonElement element, String sourceBucket, PutOptions common, boolean isFirstAttempt) {
        if (!(element instanceof JsonObject json) || !json.has("key")) {
            throw new IllegalArgumentException("each element of files must be an object with the field key");
        }
        PutOptions options = common;
        String key = "";
        Optional<String> source = Optional.empty();
        Optional<VersionId> version = Optional.empty();
        for (String name : json.keySet()) {
            if (!(json.get(name) instanceof JsonPrimitive single)) {
                throw new IllegalArgumentException("the field '" + Excerpt.of(name) + "' must be a single value");
            }
            String text = single.getAsString();
            switch (name) {
                case "key" -> key = text;
                case "source" -> source = Optional.of(text);
                case "version" -> version = Optional.of(VersionId.parse(text));
                default -> options = with(options, isFirstAttempt || !name.equals("id") ? name : "retryOf", text);
            }
        }
        return new Copy(new Piece(sourceBucket, source.orElse(key), version, 0, Piece.TO_END), key, options);
    }

    private static PutOptions with(PutOptions options, String name, String text) {
        return switch (name) {
            case "id" -> options.withVersion(VersionId.parse(text));
            case "retryOf" -> options.retryOf(VersionId.parse(text));
            case "ifMatch" -> options.withIfMatch(text);
            case "ifAbsent" -> Words.truth(text) ? options.withIfAbsent() : options;
            default ->
                throw new IllegalArgumentException("unknown field '" + Excerpt.of(name)
                        + "'. Allowed are key, source, version, ifMatch, ifAbsent, id and retryOf");
        };
    }

    /** A result without its error, which the gateway adds. */
    public static JsonObject of(CopyResult result) {
        JsonObject json = new JsonObject();
        json.addProperty("key", result.copy().key());
        result.version().ifPresent(id -> json.addProperty("id", id.toString()));
        return json;
    }

    public static CopyResult success(Copy copy, JsonObject json) {
        return new CopyResult(copy, Optional.of(VersionId.parse(json.get("id").getAsString())), Optional.empty());
    }
}
