package io.keplerfs.gateway.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the {@code x-amz-} headers that SDKs move into the query of a presigned URL, so that its holder need not send them. */
public final class QueryHeaders {
    public static final String SIGNATURE_V4 = "X-Amz-Signature";
    public static final String SIGNATURE_V2 = "Signature";

    private static final Set<String> OF_THE_SIGNATURE = Set.of(
            "x-amz-algorithm",
            "x-amz-credential",
            "x-amz-date",
            "x-amz-expires",
            "x-amz-signedheaders",
            "x-amz-signature");

    /** AWS's SDK for JavaScript adds the CRC of no bytes to a presigned put, because it does not know the content. */
    private static final S3Request.Parameter CRC_OF_NOTHING =
            new S3Request.Parameter("x-amz-checksum-crc32", "AAAAAA==");

    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]+");
    private static final CharMatcher CONTROL = CharMatcher.inRange('\0', '\037').or(CharMatcher.is('\177'));

    private QueryHeaders() {}

    /** Returns the headers with those of the query, if that is signed. A header that was sent stays as it is. */
    static HttpHeaders merge(HttpHeaders sent, List<S3Request.Parameter> query) {
        if (query.stream().noneMatch(QueryHeaders::isSignature)) {
            return sent;
        }
        HttpHeaders merged = sent.copy();
        for (S3Request.Parameter parameter : query) {
            String name = Ascii.toLowerCase(parameter.name());
            if (name.startsWith("x-amz-")
                    && !OF_THE_SIGNATURE.contains(name)
                    && !parameter.equals(CRC_OF_NOTHING)
                    && !merged.contains(name)) {
                add(merged, name, parameter.value());
            }
        }
        return merged;
    }

    private static boolean isSignature(S3Request.Parameter parameter) {
        return parameter.name().equals(SIGNATURE_V4) || parameter.name().equals(SIGNATURE_V2);
    }

    /** Whether the query has all that this header says, so that a signature of the query covers it. */
    public static boolean isFromQuery(S3Request request, String name) {
        return request.query().stream()
                .filter(parameter -> Ascii.equalsIgnoreCase(parameter.name(), name))
                .anyMatch(parameter -> request.headers().getAll(name).equals(List.of(asBytes(parameter.value()))));
    }

    /** Adds a text as a header with its UTF-8. Refuses what no header can carry with InvalidArgument. */
    public static void add(HttpHeaders headers, String name, String text) {
        if (!TOKEN.matcher(name).matches() || CONTROL.matchesAnyOf(text)) {
            throw S3Error.INVALID_ARGUMENT.because(
                    "'" + name + "' or its value has characters that no header can carry");
        }
        headers.add(name, asBytes(text));
    }

    private static String asBytes(String text) {
        return new String(text.strip().getBytes(UTF_8), ISO_8859_1);
    }
}
