package io.keplerfs.backup.s3;

import io.keplerfs.backup.site.Site.Listed;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One answer to ListObjectsV2 or ListObjectVersions, with the names that the objects have at the server.
 *
 * @param next asks for the next page
 * @param hasGenerations whether the server lists versions as Google does. Only {@link GoogleVersions} can make sense of those
 */
record ServerPage(List<Line> lines, Optional<SiteRequest> next, boolean hasGenerations) {
    static final String KEY_MARKER = "key-marker";
    static final String VERSION_MARKER = "version-id-marker";
    static final String TOKEN = "continuation-token";

    private static final List<String> POSITIONS =
            List.of(KEY_MARKER, VERSION_MARKER, TOKEN, "start-after", "marker", "generation-marker");

    ServerPage(List<Line> lines, Optional<SiteRequest> next) {
        this(lines, next, false);
    }

    /**
     * @param etag empty for a marker
     * @param replacedAt when Google has deleted or overwritten this version
     */
    record Line(Listed object, String etag, boolean isCurrent, Optional<Instant> replacedAt) {
        String name() {
            return object.key();
        }

        Line withName(String name) {
            Listed named = new Listed(name, object.sizeBytes(), object.version(), object.arrivedAt(), object.marker());
            return new Line(named, etag, isCurrent, replacedAt);
        }
    }

    static boolean isOfVersions(SiteRequest request) {
        return request.parameters().containsKey("versions");
    }

    /** As this request for a later page, but for the names above this one. */
    static SiteRequest after(SiteRequest later, String name) {
        String parameter =
                later.parameters().containsKey("marker") ? "marker" : isOfVersions(later) ? KEY_MARKER : "start-after";
        return fromStart(later).withParameter(parameter, name);
    }

    /** The request for the first page of the same listing. */
    static SiteRequest fromStart(SiteRequest request) {
        SiteRequest first = ListingProgress.without(request);
        for (String position : POSITIONS) {
            first = first.withoutParameter(position);
        }
        return first;
    }
}
