package io.keplerfs.gateway.s3.protocol;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.keplerfs.text.Xml;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes the elements that AWS adds to an error: those that its exception brings, and those that follow from the request. */
public final class ErrorDetails {
    /** The longest key fits. */
    private static final int MAX_LENGTH = 1024;

    /** A client that meets one of these cannot parse the document, and so misses the code too. */
    static final CharMatcher NOT_IN_XML = CharMatcher.inRange('\0', '\037')
            .and(CharMatcher.noneOf("\t\n\r"))
            .or(CharMatcher.inRange('\ufffe', '\uffff'));

    private ErrorDetails() {}

    /** The message, which may quote the request, in characters that XML can carry. */
    public static String message(S3Exception refusal) {
        return NOT_IN_XML.replaceFrom(String.valueOf(refusal.getMessage()), '?');
    }

    /** @param request null if it could not be parsed */
    public static List<Xml> of(S3Exception refusal, @Nullable S3Request request) {
        Map<String, String> details = new LinkedHashMap<>();
        if (request != null) {
            addImplied(refusal.error(), request, details);
        }
        details.putAll(refusal.details());
        return details.entrySet().stream()
                .filter(detail -> NOT_IN_XML.matchesNoneOf(detail.getValue()))
                .map(detail -> Xml.leaf(detail.getKey(), Ascii.truncate(detail.getValue(), MAX_LENGTH, "...")))
                .toList();
    }

    private static void addImplied(S3Error error, S3Request request, Map<String, String> details) {
        switch (error) {
            case NO_SUCH_BUCKET,
                    INVALID_BUCKET_NAME,
                    BUCKET_ALREADY_EXISTS,
                    BUCKET_ALREADY_OWNED_BY_YOU,
                    BUCKET_NOT_EMPTY,
                    NO_SUCH_BUCKET_POLICY,
                    NO_SUCH_CORS_CONFIGURATION,
                    NO_SUCH_LIFECYCLE_CONFIGURATION,
                    NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION,
                    NO_SUCH_TAG_SET,
                    NO_SUCH_WEBSITE_CONFIGURATION,
                    OBJECT_LOCK_CONFIGURATION_NOT_FOUND,
                    OWNERSHIP_CONTROLS_NOT_FOUND,
                    REPLICATION_CONFIGURATION_NOT_FOUND,
                    SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND -> details.put("BucketName", request.bucket());
            case NO_SUCH_KEY -> details.put("Key", request.key());
            case NO_SUCH_VERSION -> {
                details.put("Key", request.key());
                request.parameter("versionId").ifPresent(id -> details.put("VersionId", id));
            }
            case NO_SUCH_UPLOAD, INVALID_PART, INVALID_PART_ORDER ->
                request.parameter("uploadId").ifPresent(id -> details.put("UploadId", id));
            case METHOD_NOT_ALLOWED, ACCESS_FORBIDDEN -> {
                details.put("Method", request.method());
                details.put("ResourceType", Router.level(request).name());
            }
            case INVALID_DIGEST -> request.header("Content-MD5").ifPresent(md5 -> details.put("Content-MD5", md5));
            default -> {}
        }
    }
}
