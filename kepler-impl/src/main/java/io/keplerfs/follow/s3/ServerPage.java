package io.keplerfs.follow.s3;

import io.keplerfs.base.wire.MalformedXmlException;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.follow.mirror.Site.Listed;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One answer to ListObjectsV2 or ListObjectVersions, with the names that the objects have at the server.
 *
 * @param next asks for the next page
 * @param hasGenerations whether the server lists versions as Google does. Only {@link GoogleVersions} can make sense of those
 */
record ServerPage(List<Line> lines, Optional<SiteRequest> next, boolean hasGenerations) {
    static final String KEY_MARKER = "key-marker";
    static final String VERSION_MARKER = "version-id-marker";

    private static final Set<String> LINES = Set.of("Contents", "Version", "DeleteMarker");

    private static final HttpHeaders NO_HEADERS = HttpHeaders.of(Map.of(), (name, value) -> true);

    /** Stands for the answer of a server that ignores the parameter {@code versions}. */
    private static final Xml IGNORED_VERSIONS =
            Xml.of("Error").with("Code", "NotImplemented").with("Message", "the server lists only current objects");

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
    }

    static boolean isOfVersions(SiteRequest request) {
        return request.parameters().containsKey("versions");
    }

    static ServerPage read(S3Sender sender, SiteRequest request) throws IOException {
        Xml result = isOfVersions(request)
                ? sender.document(request, "ListVersionsResult", "ListBucketResult")
                : sender.document(request, "ListBucketResult");
        boolean hasGenerations = isOfVersions(request) && result.name().equals("ListBucketResult");
        // A server that ignores encoding-type does not repeat it.
        boolean isEncoded = result.text("EncodingType").filter("url"::equals).isPresent();
        try {
            if (hasGenerations && result.child("Contents").isPresent()) {
                throw new ErrorAnswer(request, 501, NO_HEADERS, IGNORED_VERSIONS);
            }
            return new ServerPage(
                    result.children().stream()
                            .filter(element -> LINES.contains(element.name()))
                            .map(element -> line(element, isEncoded))
                            .toList(),
                    isTrue(result, "IsTruncated") ? Optional.of(next(request, result, isEncoded)) : Optional.empty(),
                    hasGenerations);
        } catch (MalformedXmlException | IllegalArgumentException | DateTimeException unreadable) {
            throw sender.unavailable(
                    request, new IOException("its listing is malformed: " + unreadable.getMessage(), unreadable));
        }
    }

    private static Line line(Xml element, boolean isEncoded) {
        boolean isMarker = element.name().equals("DeleteMarker");
        return new Line(
                new Listed(
                        name(element.required("Key"), isEncoded),
                        isMarker
                                ? 0
                                : Long.parseLong(element.required("Size").text().strip()),
                        element.text("VersionId")
                                .or(() -> element.text("Generation").map(GoogleVersions.GENERATION::concat)),
                        Instant.parse(element.required("LastModified").text().strip()),
                        isMarker),
                element.text("ETag").orElse(""),
                element.name().equals("Contents") || isTrue(element, "IsLatest"),
                element.text("DeletedTime")
                        .map(String::strip)
                        .filter(time -> !time.isEmpty())
                        .map(Instant::parse));
    }

    private static SiteRequest next(SiteRequest request, Xml result, boolean isEncoded) {
        SiteRequest next;
        if (isOfVersions(request) && result.name().equals("ListBucketResult")) {
            next = GoogleVersions.after(
                    request,
                    name(result.required("NextMarker"), isEncoded),
                    result.text("NextGenerationMarker").orElse(""));
        } else if (isOfVersions(request)) {
            next = request.withParameter(KEY_MARKER, name(result.required("NextKeyMarker"), isEncoded));
            String version = result.text("NextVersionIdMarker").orElse("");
            next = version.isEmpty()
                    ? next.withoutParameter(VERSION_MARKER)
                    : next.withParameter(VERSION_MARKER, version);
        } else {
            next = request.withParameter(
                    "continuation-token",
                    result.required("NextContinuationToken").text());
        }
        if (next.query().equals(request.query())) {
            throw new IllegalArgumentException("the next page is the same page");
        }
        return next;
    }

    /** AWS writes a blank as a plus sign. */
    private static String name(Xml element, boolean isEncoded) {
        return isEncoded ? PercentEncoding.decode(element.text().replace('+', ' ')) : element.text();
    }

    private static boolean isTrue(Xml parent, String child) {
        return parent.text(child).orElse("").strip().equals("true");
    }
}
