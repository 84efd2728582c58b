package io.keplerfs.backup.s3;

import com.google.common.base.Ascii;
import io.keplerfs.backup.s3.ServerPage.Line;
import io.keplerfs.backup.site.Site.Listed;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The document with which a server has answered ListObjectsV2 or ListObjectVersions. Its names are not decoded yet. */
record ListingAnswer(SiteRequest request, Xml result) {
    private static final Set<String> LINES = Set.of("Contents", "Version", "DeleteMarker");

    /** Stands for the answer of a server that ignores the parameter {@code versions}. */
    private static final Xml IGNORED_VERSIONS =
            Xml.of("Error").with("Code", "NotImplemented").with("Message", "the server lists only current objects");

    static ListingAnswer read(S3Sender sender, SiteRequest request) throws IOException {
        SiteRequest sent = ListingProgress.without(request);
        ListingAnswer answer = new ListingAnswer(
                request,
                ServerPage.isOfVersions(request)
                        ? sender.document(sent, "ListVersionsResult", "ListBucketResult")
                        : sender.document(sent, "ListBucketResult"));
        if (answer.hasGenerations() && answer.result.child("Contents").isPresent()) {
            throw new ErrorAnswer(request, 501, AnswerHeaders.NONE, IGNORED_VERSIONS);
        }
        return answer;
    }

    boolean isOfVersions() {
        return ServerPage.isOfVersions(request);
    }

    boolean hasGenerations() {
        return isOfVersions() && result.name().equals("ListBucketResult");
    }

    boolean declaresEncoding() {
        return is(result, "EncodingType", "url");
    }

    /** Without the element, a marker shows that there is more. */
    boolean isTruncated() {
        return result.child("IsTruncated").isPresent()
                ? is(result, "IsTruncated", "true")
                : marker().or(this::token).isPresent();
    }

    Optional<String> token() {
        return filled("NextContinuationToken");
    }

    Optional<String> marker() {
        return filled("NextKeyMarker").or(() -> filled("NextMarker"));
    }

    Optional<String> versionMarker() {
        return filled("NextVersionIdMarker").or(() -> filled("NextGenerationMarker"));
    }

    /** The key marker of the request, as the server has understood it. */
    Optional<String> repeatedMarker() {
        return filled("KeyMarker");
    }

    /** The request for the names above this one. A server without ListObjectsV2 answers as to ListObjects, which has a marker. */
    SiteRequest after(String name) {
        boolean takesMarker = hasGenerations()
                || result.child("Marker").or(() -> result.child("NextMarker")).isPresent();
        return ServerPage.fromStart(request)
                .withParameter(takesMarker ? "marker" : isOfVersions() ? ServerPage.KEY_MARKER : "start-after", name);
    }

    List<String> names(KeySpelling spelling) {
        return elements()
                .map(element -> spelling.read(element.required("Key").text()))
                .toList();
    }

    /** In the order of the document. */
    List<Line> lines(KeySpelling spelling) {
        return elements().map(element -> line(element, spelling)).toList();
    }

    private Stream<Xml> elements() {
        return result.children().stream().filter(element -> LINES.contains(element.name()));
    }

    private static Line line(Xml element, KeySpelling spelling) {
        boolean isMarker = element.name().equals("DeleteMarker");
        return new Line(
                new Listed(
                        spelling.read(element.required("Key").text()),
                        isMarker
                                ? 0
                                : Long.parseLong(element.required("Size").text().strip()),
                        element.text("VersionId")
                                .or(() -> element.text("Generation").map(GoogleVersions.GENERATION::concat)),
                        Instant.parse(element.required("LastModified").text().strip()),
                        isMarker),
                element.text("ETag").orElse(""),
                element.name().equals("Contents") || is(element, "IsLatest", "true"),
                element.text("DeletedTime")
                        .map(String::strip)
                        .filter(time -> !time.isEmpty())
                        .map(Instant::parse));
    }

    private Optional<String> filled(String child) {
        return result.text(child).filter(text -> !text.isEmpty());
    }

    private static boolean is(Xml parent, String child, String word) {
        return Ascii.equalsIgnoreCase(parent.text(child).orElse("").strip(), word);
    }
}
