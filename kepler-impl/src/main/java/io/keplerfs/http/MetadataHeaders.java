package io.keplerfs.http;

import io.keplerfs.web.RefusedRequestException;
import io.keplerfs.web.RequestText;
import io.keplerfs.wire.PercentEncoding;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Reads and writes the metadata of a file as percent-encoded headers {@code X-Kepler-Meta-<name>: <value>}. */
final class MetadataHeaders {
    private static final String PREFIX = "x-kepler-meta-";

    private MetadataHeaders() {}

    static Map<String, String> read(HttpHeaders headers) throws RefusedRequestException {
        Map<String, String> metadata = new LinkedHashMap<>();
        for (Map.Entry<String, String> header : headers) {
            if (!header.getKey().regionMatches(true, 0, PREFIX, 0, PREFIX.length())) {
                continue;
            }
            String encodedName = header.getKey().substring(PREFIX.length());
            String name = RequestText.parse("metadata name", encodedName, PercentEncoding::decode)
                    .toLowerCase(Locale.ROOT);
            String value = RequestText.parse("metadata value", header.getValue(), PercentEncoding::decode);
            if (name.isEmpty()) {
                throw RefusedRequestException.invalid("the header " + PREFIX + " needs a name after the last hyphen");
            }
            if (metadata.putIfAbsent(name, value) != null) {
                throw RefusedRequestException.invalid("metadata '" + name + "' is given twice. Give it once");
            }
        }
        return metadata;
    }

    static void write(Map<String, String> metadata, HttpHeaders headers) {
        metadata.forEach((name, value) -> headers.set(
                "X-Kepler-Meta-" + PercentEncoding.HEADER_NAME.encode(name),
                PercentEncoding.HEADER_VALUE.encode(value)));
    }
}
