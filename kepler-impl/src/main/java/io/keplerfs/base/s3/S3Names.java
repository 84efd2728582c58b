package io.keplerfs.base.s3;

import com.google.common.collect.Maps;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.text.S3Notes;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** How S3 names a file. The endpoint and the events of webhooks must agree on it. */
public final class S3Names {

    /**
     * Ends the ETag of a file whose MD5 nobody has computed. Clients would take its bare version for an MD5, and report damage. They
     * do not check the ETag of a multipart object, and no real one has zero parts.
     */
    public static final String NO_MD5 = "-0";

    /** A native writer may give any tag, even one that cannot be in a header. */
    private static final Pattern OF_S3 = Pattern.compile("[0-9a-f]{32}(-[1-9][0-9]{0,4})?");

    private S3Names() {}

    /** Without quotes. */
    public static String etagOf(FileInfo file) {
        return OF_S3.matcher(file.notes().tag()).matches() ? file.tag() : file.etag() + NO_MD5;
    }

    /** The notes with these tags in place of their own. */
    public static Notes withTags(Notes notes, Map<String, String> tags) {
        JsonObject json = new JsonObject();
        new TreeMap<>(tags).forEach(json::addProperty);
        return tags.isEmpty() ? notes.without(S3Notes.TAGS) : notes.with(S3Notes.TAGS, json.toString());
    }

    /** Reads the note that {@link #withTags} writes. Empty if it is malformed. */
    public static Optional<Map<String, String>> tagsIn(String note) {
        try {
            return JsonTrees.parse(note) instanceof JsonObject json
                            && JsonTrees.members(json).values().stream().allMatch(JsonElement::isJsonPrimitive)
                    ? Optional.of(Map.copyOf(Maps.transformValues(JsonTrees.members(json), JsonElement::getAsString)))
                    : Optional.empty();
        } catch (JsonParseException malformed) {
            return Optional.empty();
        }
    }

    /** The tags of an object. It has none if an older release has stored a malformed note. */
    public static Map<String, String> tagsOf(Notes notes) {
        return Optional.ofNullable(notes.pairs().get(S3Notes.TAGS))
                .flatMap(S3Names::tagsIn)
                .orElse(Map.of());
    }

    /** The notes for a copy of a file. No write takes the malformed note that an older release may have stored. */
    public static Notes withoutMalformedTags(Notes notes) {
        return tagsIn(notes.pairs().getOrDefault(S3Notes.TAGS, "{}")).isPresent() ? notes : notes.without(S3Notes.TAGS);
    }

    /** Encodes a key as a form does, but keeps its slashes. */
    public static String inEvent(String key) {
        return PercentEncoding.PATH.encode(key).replace("%20", "+");
    }
}
