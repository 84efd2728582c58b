package io.keplerfs.backup.s3;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.text.Excerpt;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * One request to a bucket, which can be sent many times.
 *
 * @param name of an object, or empty for the bucket
 * @param parameters by their names, which need no encoding
 * @param headers by their names in lower case
 */
record SiteRequest(String method, String name, Map<String, String> parameters, Map<String, String> headers, Body body) {
    static final String COPY_SOURCE = "x-amz-copy-source";

    private static final int MAX_SHOWN_LENGTH = 200;

    /** Opens the bytes of a body for one attempt. */
    interface Opener {
        InputStream open() throws IOException;
    }

    /** @param sha256 in hexadecimal digits */
    record Body(long sizeBytes, String sha256, Opener opener) {
        static final Body NONE = of(new byte[0]);

        static Body of(byte[] bytes) {
            return new Body(
                    bytes.length, Hashing.sha256().hashBytes(bytes).toString(), () -> new ByteArrayInputStream(bytes));
        }
    }

    static SiteRequest of(String method, String name) {
        return new SiteRequest(method, name, Map.of(), Map.of(), Body.NONE);
    }

    SiteRequest withMethod(String value) {
        return new SiteRequest(value, name, parameters, headers, body);
    }

    SiteRequest withParameter(String parameter, String value) {
        Map<String, String> more = new TreeMap<>(parameters);
        more.put(parameter, value);
        return new SiteRequest(method, name, more, headers, body);
    }

    SiteRequest withoutParameter(String parameter) {
        Map<String, String> fewer = new TreeMap<>(parameters);
        fewer.remove(parameter);
        return new SiteRequest(method, name, fewer, headers, body);
    }

    SiteRequest withVersion(Optional<String> version) {
        return version.map(id -> id.startsWith(GoogleVersions.GENERATION)
                        ? withParameter("generation", id.substring(GoogleVersions.GENERATION.length()))
                        : withParameter("versionId", id))
                .orElse(this);
    }

    SiteRequest withHeader(String header, String value) {
        return withHeaders(Map.of(header, value));
    }

    SiteRequest withHeaders(Map<String, String> added) {
        Map<String, String> more = new TreeMap<>(headers);
        more.putAll(added);
        return new SiteRequest(method, name, parameters, more, body);
    }

    /** Some servers do not check the SHA-256, and a bucket with Object Lock takes no upload without the MD5. */
    SiteRequest withBody(Body value, HashCode md5) {
        return new SiteRequest(method, name, parameters, headers, value)
                .withHeader("content-md5", Base64.getEncoder().encodeToString(md5.asBytes()));
    }

    @SuppressWarnings("deprecation") // S3 asks for MD5
    SiteRequest withBody(byte[] bytes) {
        return withBody(Body.of(bytes), Hashing.md5().hashBytes(bytes));
    }

    boolean isWrite() {
        return !method.equals("GET") && !method.equals("HEAD");
    }

    /** Whether it asks for a server-side copy. */
    boolean copies() {
        return headers.containsKey(COPY_SOURCE);
    }

    /** Names operation and object as the documents of S3 do, such as {@code PutObject 'a/b'}. */
    String describe() {
        String object = name.isEmpty() ? parameters.getOrDefault("prefix", "") : name;
        return operation() + (object.isEmpty() ? "" : " '" + Excerpt.of(object, MAX_SHOWN_LENGTH) + "'");
    }

    private String operation() {
        if (parameters.containsKey("object-lock")) {
            return "GetObjectLockConfiguration";
        } else if (parameters.containsKey("retention")) {
            return "GetObjectRetention";
        } else if (parameters.containsKey("legal-hold")) {
            return "GetObjectLegalHold";
        } else if (name.isEmpty()) {
            return parameters.containsKey("versioning")
                    ? "GetBucketVersioning"
                    : parameters.containsKey("versions") ? "ListObjectVersions" : "ListObjectsV2";
        }
        boolean isOfUpload = parameters.containsKey("uploadId");
        return switch (method) {
            case "HEAD" -> "HeadObject";
            case "PUT" -> isOfUpload ? "UploadPart " + parameters.get("partNumber") + " of" : "PutObject";
            case "POST" -> isOfUpload ? "CompleteMultipartUpload" : "CreateMultipartUpload";
            case "DELETE" -> isOfUpload ? "AbortMultipartUpload" : "DeleteObject";
            default -> parameters.containsKey("tagging") ? "GetObjectTagging" : "GetObject";
        };
    }

    /** Sorted and encoded, as Signature V4 needs it. */
    String query() {
        return parameters.entrySet().stream()
                .map(pair -> pair.getKey() + "=" + PercentEncoding.COMPONENT.encode(pair.getValue()))
                .collect(Collectors.joining("&"));
    }
}
