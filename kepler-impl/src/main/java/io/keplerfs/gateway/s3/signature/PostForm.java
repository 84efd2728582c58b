package io.keplerfs.gateway.s3.signature;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.s3.protocol.QueryHeaders;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.protocol.XmlSchema;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What a browser sends before the file of a POST upload.
 *
 * @param fields by their names in lower case. In {@code key}, the name of the file has replaced <code>${filename}</code>
 */
public record PostForm(Map<String, String> fields) {
    private static final Pattern FILE_NAME = Pattern.compile("${filename}", Pattern.LITERAL);
    private static final Set<String> PLAIN_HEADERS = Set.of(
            "cache-control",
            "content-digest",
            "content-disposition",
            "content-encoding",
            "content-language",
            "content-md5",
            "content-type",
            "digest",
            "expires",
            "repr-digest");

    /** These describe how a request is signed or framed, so they mean nothing for the file of a form. */
    private static final Set<String> NO_HEADERS = Set.of(
            "x-amz-algorithm",
            "x-amz-credential",
            "x-amz-date",
            "x-amz-signature",
            "x-amz-content-sha256",
            "x-amz-trailer");

    /** @param fileName as the browser has sent it. Some send the whole path */
    public static PostForm of(Map<String, String> sent, String fileName) {
        String lastName = fileName.substring(Math.max(fileName.lastIndexOf('/'), fileName.lastIndexOf('\\')) + 1);
        // Checked first, because a short key can repeat a long name a thousand times.
        long uses = FILE_NAME.matcher(sent.getOrDefault("key", "")).results().count();
        if (uses * lastName.length() > S3Request.MAX_KEY_BYTES) {
            throw S3Error.KEY_TOO_LONG.because(
                    "with the name of the file, the key has more than " + S3Request.MAX_KEY_BYTES + " bytes");
        }
        Map<String, String> fields = new HashMap<>(sent);
        fields.computeIfPresent("key", (name, key) -> key.replace(FILE_NAME.pattern(), lastName));
        return new PostForm(Map.copyOf(fields));
    }

    public Optional<String> field(String name) {
        return Optional.ofNullable(fields.get(name));
    }

    /** Refuses a form without this field with InvalidArgument. */
    public String required(String name) {
        return field(name)
                .filter(value -> !value.isEmpty())
                .orElseThrow(() ->
                        S3Error.INVALID_ARGUMENT.because("the form needs the field '" + name + "' before the file"));
    }

    /** Returns the headers of a PutObject that asks for the same. An empty field counts as missing. */
    public HttpHeaders asHeaders() {
        HttpHeaders headers = new DefaultHttpHeaders();
        fields.forEach((name, value) -> {
            boolean isHeader =
                    PLAIN_HEADERS.contains(name) || (name.startsWith("x-amz-") && !NO_HEADERS.contains(name));
            if (isHeader && !value.isEmpty()) {
                QueryHeaders.add(headers, name, value);
            }
        });
        field("acl").filter(acl -> !acl.isEmpty()).ifPresent(acl -> QueryHeaders.add(headers, "x-amz-acl", acl));
        field("tagging")
                .filter(tags -> !tags.isEmpty())
                .ifPresent(tags -> headers.set("x-amz-tagging", taggingHeader(tags)));
        return headers;
    }

    private static String taggingHeader(String document) {
        return XmlSchema.parse(document.getBytes(UTF_8), "Tagging").required("TagSet").children("Tag").stream()
                .map(tag -> PercentEncoding.COMPONENT.encode(tag.required("Key").text()) + "="
                        + PercentEncoding.COMPONENT.encode(tag.required("Value").text()))
                .collect(Collectors.joining("&"));
    }
}
