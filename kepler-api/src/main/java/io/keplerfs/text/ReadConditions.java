package io.keplerfs.text;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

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

    private final Function<String, List<String>> headers;
    private final String etag;
    private final Instant modifiedAt;

    /** @param headers returns all values of a header */
    public ReadConditions(Function<String, List<String>> headers, String etag, Instant modifiedAt) {
        this.headers = headers;
        this.etag = etag;
        this.modifiedAt = modifiedAt.truncatedTo(ChronoUnit.SECONDS);
    }

    public Verdict verdict() {
        if (!headers.apply("If-Match").isEmpty()) {
            if (!named("If-Match", true)) {
                return Verdict.FAILED;
            }
        } else if (date("If-Unmodified-Since").map(modifiedAt::isAfter).orElse(false)) {
            return Verdict.FAILED;
        }
        boolean unchanged = !headers.apply("If-None-Match").isEmpty()
                ? named("If-None-Match", false)
                : date("If-Modified-Since")
                        .map(since -> !modifiedAt.isAfter(since))
                        .orElse(false);
        return unchanged ? Verdict.NOT_MODIFIED : Verdict.SEND;
    }

    /**
     * Whether the Range header applies, because If-Range names this version (section 13.1.5). A date never does: two writes
     * within one second share it, and the client would mix parts of two versions.
     */
    public boolean rangeApplies() {
        List<String> values = headers.apply("If-Range");
        if (values.isEmpty()) {
            return true;
        }
        List<EntityTag> tags = EntityTag.parseList(values.get(0));
        return values.size() == 1 && tags.size() == 1 && tags.get(0).matchesStrongly(etag);
    }

    private boolean named(String header, boolean strongly) {
        for (String value : headers.apply(header)) {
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

    private Optional<Instant> date(String header) {
        List<String> values = headers.apply(header);
        return values.isEmpty() ? Optional.empty() : HttpDate.parse(values.get(0));
    }
}
