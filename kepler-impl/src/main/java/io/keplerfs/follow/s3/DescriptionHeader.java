package io.keplerfs.follow.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.gson.JsonArray;
import io.keplerfs.CorruptFileException;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.follow.mirror.Site;
import io.keplerfs.follow.mirror.Site.Description;
import io.keplerfs.json.NotesJson;
import java.io.IOException;
import java.net.http.HttpHeaders;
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
 */
record DescriptionHeader(S3Sender sender) {
    static final String NAME = "x-amz-meta-kepler-file";

    /** With the origin and the names of both, the user metadata stay below the 2 KB that S3 allows. */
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

    /** Returns the value of the header, after it has written the object that a long description needs. */
    String store(Description description) throws IOException {
        byte[] json = JSON.text(description).getBytes(UTF_8);
        String inline = FORMAT + Base64.getUrlEncoder().withoutPadding().encodeToString(json);
        if (inline.length() <= MAX_LENGTH) {
            return inline;
        }
        return BY_HASH + keep(json);
    }

    /** Stores bytes that fit neither a header nor a name, and returns their hash for {@link #fetch}. */
    @CanIgnoreReturnValue
    String keep(byte[] bytes) throws IOException {
        String hash = Hashing.sha256().hashBytes(bytes).toString();
        if (!ObjectHead.of(sender, Site.OWN_PREFIX + hash, Optional.empty()).exists()) {
            sender.headers(SiteRequest.of("PUT", Site.OWN_PREFIX + hash)
                    .withHeaders(sender.storageHeaders(false))
                    .withBody(bytes));
        }
        return hash;
    }

    Description read(HttpHeaders headers) throws IOException {
        Optional<String> value = ObjectHead.metadata(headers, NAME);
        if (value.isEmpty()) {
            return ofForeignObject(headers);
        } else if (!value.get().startsWith(FORMAT)) {
            throw new CorruptFileException("the header " + NAME + " is damaged, or a newer release has written it");
        }
        byte[] json = value.get().matches(BY_HASH + "[0-9a-f]{64}")
                ? fetch(value.get().substring(BY_HASH.length()))
                : new byte[0];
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
            if (!Hashing.sha256().hashBytes(json).toString().equals(hash)) {
                throw new CorruptFileException(problem + "damaged");
            }
            return json;
        } catch (ErrorAnswer error) {
            throw error.is("NoSuchKey") ? new CorruptFileException(problem + "missing", error) : error;
        }
    }

    private static Description ofForeignObject(HttpHeaders headers) {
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
