package io.keplerfs.gateway.http.call;

import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** Reads and writes the metadata of a file as percent-encoded headers {@code X-Kepler-Meta-<name>: <value>}. */
public final class MetadataHeaders {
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

    public static void write(Map<String, String> metadata, HttpHeaders headers) {
        metadata.forEach((name, value) -> headers.set(
                "X-Kepler-Meta-" + PercentEncoding.HEADER_NAME.encode(name),
                PercentEncoding.HEADER_VALUE.encode(value)));
    }
}
