package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.gson.JsonArray;
import io.keplerfs.CorruptFileException;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.Site.Description;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.json.NotesJson;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stores type, metadata, notes and the table of parts of a file with its object. The header has one of two forms:
 *
 * <pre>
 * format = 1 | blank | the JSON in base64url
 * format = 1 | blank | "sha256:" | hash of the JSON, 64 hex digits.  The JSON is the object .kepler/notes/ + hash
 *
 * JSON: {"type": text, "metadata": {name: text}, "notes": as in the HTTP API, "parts": [[number, size, tag]]}
 * </pre>
 *
 * <p>An object with parts in its JSON is a <i>table</i>. Unless it was stored below format level 6, its last field, "of", is the SHA-256 of the name of
 * the described object.
 *
 * <p>The header is {@code x-amz-meta-kepler-file}, and {@code x-amz-meta-kepler-origin} has the {@code Origin}. The
 * second form is used above 1,500 characters, and its JSON is written before the object. JSON with {@code of} is
 * deleted after its object is replaced or deleted, and a reader then finds it among the noncurrent versions. Other JSON
 * may be shared, and stays.
 */
record DescriptionHeader(S3Sender sender) {
    static final String NAME = "x-amz-meta-kepler-file";

    /** With the origin, its stamp and the names of all three, the user metadata stay below the 2 KB that S3 allows. */
    static final int MAX_LENGTH = 1500;

    private static final String FORMAT = "1 ";
    private static final String BY_HASH = FORMAT + "sha256:";
    private static final String USER_METADATA = "x-amz-meta-";

    private static final Codec<Site.Part> PART = new Codec<>(
            (out, part) -> out.beginArray()
                    .value(part.number())
                    .value(part.sizeBytes())
                    .value(part.tag())
                    .endArray(),
            json -> {
                JsonArray line = json.getAsJsonArray();
                return new Site.Part(
                        line.get(0).getAsInt(),
                        line.get(1).getAsLong(),
                        line.get(2).getAsString());
            });

    static final Codec<Description> JSON = Codec.object(json -> new Description(
            json.field("type", Description::contentType, Codec.TEXT),
            json.field("metadata", Description::metadata, Codec.SORTED_PAIRS),
            json.field("notes", Description::notes, Codec.ofTree(NotesJson::of, NotesJson::notes)),
            json.field("parts", Description::parts, PART.list())));

    /** A table of parts names its object. So no other object shares it, and it can be deleted when that object is replaced. */
    private static byte[] tableOf(String name, Description description) {
        String json = JSON.text(description);
        return (description.parts().isEmpty() ? json : json.substring(0, json.length() - 1) + endOfTable(name))
                .getBytes(UTF_8);
    }

    private static String endOfTable(String name) {
        return ",\"of\":\"" + hashOf(PercentEncoding.utf8(name)) + "\"}";
    }

    private static String hashOf(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).toString();
    }

    /** The hash of a description that has an object of its own. */
    static Optional<String> hashIn(AnswerHeaders headers) {
        return ObjectHead.metadata(headers, NAME)
                .filter(value -> value.startsWith(BY_HASH))
                .map(value -> value.substring(BY_HASH.length()))
                .filter(hash -> hash.matches("[0-9a-f]{64}"));
    }

    /** Returns the value of the header for the object with this name, after it has written the object that a long description needs. */
    String store(String name, Description description) throws IOException {
        byte[] json = JSON.text(description).getBytes(UTF_8);
        String inline = FORMAT + Base64.getUrlEncoder().withoutPadding().encodeToString(json);
        if (inline.length() <= MAX_LENGTH) {
            return inline;
        }
        return BY_HASH + keep(tableOf(name, description));
    }

    /** Stores the description with this hash again if it is missing or damaged. Older tables do not name their object. */
    void repair(String name, String hash, Description description) throws IOException {
        for (byte[] json :
                List.of(tableOf(name, description), JSON.text(description).getBytes(UTF_8))) {
            if (hashOf(json).equals(hash)) {
                keep(json);
                return;
            }
        }
    }

    /**
     * Deletes the table of an object that was replaced or deleted, unless other objects may share it. A bucket with versions keeps it as
     * a noncurrent version, which expires no earlier than the version that needs it.
     *
     * @param next of the object that has taken its place
     */
    void release(String name, String hash, Optional<Description> next) throws IOException {
        if (next.filter(same -> hashOf(tableOf(name, same)).equals(hash)).isEmpty()
                && intact(hash, Optional.empty())
                        .filter(json -> new String(json, UTF_8).endsWith(endOfTable(name)))
                        .isPresent()) {
            sender.headers(SiteRequest.of("DELETE", Site.OWN_PREFIX + hash));
        }
    }

    /** Stores bytes that fit neither a header nor a name, unless the site has them intact. Returns their hash for {@link #fetch}. */
    @CanIgnoreReturnValue
    String keep(byte[] bytes) throws IOException {
        String hash = hashOf(bytes);
        if (intact(hash, Optional.empty()).isEmpty()) {
            sender.headers(SiteRequest.of("PUT", Site.OWN_PREFIX + hash)
                    .withHeaders(sender.storageHeaders(false))
                    .withBody(bytes));
        }
        return hash;
    }

    /** Empty if the object is missing, damaged, archived or denied. */
    private Optional<byte[]> intact(String hash, Optional<String> version) throws IOException {
        try {
            return Optional.of(sender.send(
                            SiteRequest.of("GET", Site.OWN_PREFIX + hash).withVersion(version), S3Sender::bytes))
                    .filter(bytes -> hashOf(bytes).equals(hash));
        } catch (ErrorAnswer error) {
            if (!error.isRefusedCall()) {
                throw error;
            }
            return Optional.empty();
        }
    }

    /** As {@link #fetch}, but it also finds a table that was released. */
    private byte[] fetchAnyVersion(String hash) throws IOException {
        try {
            return fetch(hash);
        } catch (CorruptFileException lost) {
            if (lost.getCause() instanceof ErrorAnswer) {
                for (Site.Listed version : versionsOf(hash)) {
                    Optional<byte[]> json = version.marker() ? Optional.empty() : intact(hash, version.version());
                    if (json.isPresent()) {
                        return json.get();
                    }
                }
            }
            throw lost;
        }
    }

    private List<Site.Listed> versionsOf(String hash) throws IOException {
        try {
            return new SiteListing(sender, S3Site.PAGE_KEYS, false)
                    .below(Site.OWN_PREFIX + hash, true, Optional.empty())
                    .files();
        } catch (ErrorAnswer error) {
            if (!error.isRefusedCall()) {
                throw error;
            }
            return List.of();
        }
    }

    Description read(AnswerHeaders headers) throws IOException {
        Optional<String> value = ObjectHead.metadata(headers, NAME);
        if (value.isEmpty()) {
            return ofForeignObject(headers);
        } else if (!value.get().startsWith(FORMAT)) {
            throw new CorruptFileException("the header " + NAME + " is damaged, or a newer release has written it");
        }
        Optional<String> hash = hashIn(headers);
        byte[] json = hash.isPresent() ? fetchAnyVersion(hash.get()) : new byte[0];
        try {
            byte[] text = json.length > 0
                    ? json
                    : Base64.getUrlDecoder().decode(value.get().substring(FORMAT.length()));
            return JSON.read(StrictJson.parseAnswer(new String(text, UTF_8)));
        } catch (RuntimeException malformed) { // Gson has a type for each way in which a tree can differ
            throw new CorruptFileException("the header " + NAME + " is damaged", malformed);
        }
    }

    byte[] fetch(String hash) throws IOException {
        String name = Site.OWN_PREFIX + hash;
        String problem = "the object " + name + ", which has the notes or the key of a file, is ";
        try {
            byte[] json = sender.send(SiteRequest.of("GET", name), S3Sender::bytes);
            if (!hashOf(json).equals(hash)) {
                throw new CorruptFileException(problem + "damaged");
            }
            return json;
        } catch (ErrorAnswer error) {
            throw error.is("NoSuchKey") ? new CorruptFileException(problem + "missing", error) : error;
        }
    }

    private static Description ofForeignObject(AnswerHeaders headers) {
        Map<String, String> metadata = new HashMap<>();
        headers.map().forEach((name, values) -> {
            String lower = Ascii.toLowerCase(name);
            if (lower.startsWith(USER_METADATA)) {
                metadata.put(lower.substring(USER_METADATA.length()), String.join(",", values));
            }
        });
        String type = headers.firstValue("Content-Type").orElse("application/octet-stream");
        return new Description(type, metadata, Notes.NONE, List.of());
    }
}
