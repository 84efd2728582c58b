package io.keplerfs.json;

import static io.keplerfs.base.wire.Codec.BOOLEAN;
import static io.keplerfs.base.wire.Codec.SORTED_PAIRS;
import static io.keplerfs.base.wire.Codec.TEXT;

import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.Codec;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;

/**
 * The answer to {@code ?show=snapshot}: all that a remote client needs to read one version, even after its file is replaced.
 *
 * @param headers the content headers, which the caller gets even if it may not see their notes
 * @param encrypted likewise
 * @param content of a file that is stored within its manifest
 * @param handle of any other file
 */
public record SnapshotJson(
        FileInfo file,
        Map<String, String> headers,
        boolean encrypted,
        Optional<byte[]> content,
        Optional<String> handle) {
    /** A GET with this header asks for the handle, and its response has the handle in the same header. */
    public static final String HEADER = "X-Kepler-Handle";

    /** The value of the header in a request. */
    public static final String WANTED = "wanted";

    /** The value of the header if the handle is too long for it. */
    public static final String OMITTED = "omitted";

    /** The field with the handle, also in the body of a request. */
    public static final String HANDLE = "handle";

    /** The field of a request that takes the place of the header Range, which RFC 9110 defines only for GET. */
    public static final String RANGE = "range";

    private static final Codec<byte[]> BYTES =
            TEXT.map(Base64.getEncoder()::encodeToString, Base64.getDecoder()::decode);

    public static Codec<SnapshotJson> codec(FileJson files) {
        return Codec.object(json -> new SnapshotJson(
                json.field("file", SnapshotJson::file, files.file()),
                json.fieldUnless(Map.of(), "headers", SnapshotJson::headers, SORTED_PAIRS),
                json.fieldUnless(false, "encrypted", SnapshotJson::encrypted, BOOLEAN),
                json.optional("content", SnapshotJson::content, BYTES),
                json.optional(HANDLE, SnapshotJson::handle, TEXT)));
    }
}
