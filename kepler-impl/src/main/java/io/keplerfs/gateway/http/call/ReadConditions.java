package io.keplerfs.gateway.http.call;

import io.keplerfs.FileInfo;
import io.keplerfs.gateway.web.message.HttpDate;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * Evaluates the conditional headers of a GET or HEAD in the order of RFC 9110, section 13.2.2.
 *
 * <p>A malformed header counts as absent. A malformed If-Match fails.
 */
public final class ReadConditions {
    /** Outcome of the conditions. */
    public enum Verdict {
        SEND,
        NOT_MODIFIED,
        FAILED
    }

    private final HttpHeaders headers;
    private final String etag;
    private final Instant modifiedAt;

    public ReadConditions(HttpHeaders headers, FileInfo file) {
        this.headers = headers;
        this.etag = file.etag();
        this.modifiedAt = file.modifiedAt().truncatedTo(ChronoUnit.SECONDS);
    }

    public Verdict verdict() {
        if (headers.contains(HttpHeaderNames.IF_MATCH)) {
            if (!named(HttpHeaderNames.IF_MATCH, true)) {
                return Verdict.FAILED;
            }
        } else if (date(HttpHeaderNames.IF_UNMODIFIED_SINCE)
                .map(modifiedAt::isAfter)
                .orElse(false)) {
            return Verdict.FAILED;
        }
        boolean unchanged = headers.contains(HttpHeaderNames.IF_NONE_MATCH)
                ? named(HttpHeaderNames.IF_NONE_MATCH, false)
                : date(HttpHeaderNames.IF_MODIFIED_SINCE)
                        .map(since -> !modifiedAt.isAfter(since))
                        .orElse(false);
        return unchanged ? Verdict.NOT_MODIFIED : Verdict.SEND;
    }

    /**
     * Whether the Range header applies, because If-Range names this version (section 13.1.5). A date never does: two writes
     * within one second share it, and the client would mix parts of two versions.
     */
    public boolean rangeApplies() {
        List<String> values = headers.getAll(HttpHeaderNames.IF_RANGE);
        if (values.isEmpty()) {
            return true;
        }
        List<EntityTag> tags = EntityTag.parseList(values.get(0));
        return values.size() == 1 && tags.size() == 1 && tags.get(0).matchesStrongly(etag);
    }

    private boolean named(CharSequence header, boolean strongly) {
        for (String value : headers.getAll(header)) {
            if (value.trim().equals("*")) {
                return true;
            }
            for (EntityTag tag : EntityTag.parseList(value)) {
                if (strongly ? tag.matchesStrongly(etag) : tag.matchesWeakly(etag)) {
                    return true;
                }
            }
        }
        return false;
    }

    private Optional<Instant> date(CharSequence header) {
        String value = headers.get(header);
        return value == null ? Optional.empty() : HttpDate.parse(value);
    }
}
