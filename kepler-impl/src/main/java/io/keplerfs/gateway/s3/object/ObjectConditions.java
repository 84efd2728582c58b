package io.keplerfs.gateway.s3.object;

import com.google.common.base.Splitter;
import io.keplerfs.FileInfo;
import io.keplerfs.gateway.s3.checksum.ETag;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.text.HttpDate;
import io.keplerfs.text.Xml;
import java.util.Optional;

/**
 * Evaluates the conditions of a read in the order of RFC 9110, section 13.2.2. ETags may lack their quotes, as at AWS. A malformed date
 * counts as absent.
 *
 * @param prefix of the names of the headers. Those for the source of a copy have one
 */
record ObjectConditions(S3Request request, String prefix, FileInfo object) {
    private static final Splitter LIST = Splitter.on(',').trimResults();

    /** Refuses the request with PreconditionFailed unless If-Match or If-Unmodified-Since holds. */
    void requireExpected() {
        boolean expected = matches("if-match", false)
                .orElseGet(() -> !isNewerThan("if-unmodified-since").orElse(false));
        if (!expected) {
            throw failed("If-Match", "If-Unmodified-Since");
        }
    }

    /** For a copy, which has no answer 304. */
    void requireUnknownToClient() {
        if (isKnownToClient()) {
            throw failed("If-None-Match", "If-Modified-Since");
        }
    }

    /** Whether If-None-Match or If-Modified-Since says that the client has this object already. */
    boolean isKnownToClient() {
        return matches("if-none-match", true)
                .orElseGet(() -> !isNewerThan("if-modified-since").orElse(true));
    }

    /** Whether the Range header applies. A date in If-Range never lets it, because two versions can share a second. */
    boolean allowsRange() {
        return matches("if-range", false).orElse(true);
    }

    /** The condition on the date counts only without the one on the ETag. */
    private S3Exception failed(String onETag, String onDate) {
        String condition = prefix + (request.hasHeader(prefix + onETag) ? onETag : onDate);
        return S3Error.PRECONDITION_FAILED
                .because(condition + " excludes the object, which has the ETag " + ETag.of(object)
                        + " and was written at " + Xml.time(object.modifiedAt()))
                .withDetail("Condition", condition);
    }

    private Optional<Boolean> matches(String header, boolean weakly) {
        return request.header(prefix + header)
                .map(list -> LIST.splitToList(list).stream()
                        .map(etag -> weakly && etag.startsWith("W/") ? etag.substring(2) : etag)
                        .anyMatch(etag -> etag.equals("*") || object.hasTag(ETag.toTag(etag))));
    }

    private Optional<Boolean> isNewerThan(String header) {
        return request.header(prefix + header)
                .flatMap(HttpDate::parse)
                .map(date -> object.modifiedAt().getEpochSecond() > date.getEpochSecond());
    }
}
