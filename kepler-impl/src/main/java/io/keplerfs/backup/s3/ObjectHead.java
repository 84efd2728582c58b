package io.keplerfs.backup.s3;

import com.google.common.primitives.Longs;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.follow.targets.AnswerHeaders;
import io.keplerfs.follow.targets.TargetAnswer;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** What a HEAD says of a name. */
record ObjectHead(int status, AnswerHeaders headers) {
    static final String ORIGIN = "x-amz-meta-kepler-origin";
    static final String STAMP = "x-amz-meta-kepler-version";

    static ObjectHead of(S3Sender sender, String name, Optional<String> version) throws IOException {
        TargetAnswer answer = sender.head(SiteRequest.of("HEAD", name).withVersion(version));
        return new ObjectHead(answer.statusCode(), answer.headers());
    }

    /** Google may answer with its own prefix. */
    static Optional<String> metadata(AnswerHeaders headers, String name) {
        return headers.firstValue(name).or(() -> headers.firstValue(name.replace("x-amz-", "x-goog-")));
    }

    /** A value that is no number counts as absent. */
    static OptionalLong number(AnswerHeaders headers, String name) {
        return headers.firstValue(name)
                .map(Longs::tryParse)
                .map(OptionalLong::of)
                .orElse(OptionalLong.empty());
    }

    static boolean isMarker(AnswerHeaders headers) {
        return headers.firstValue("x-amz-delete-marker").filter("true"::equals).isPresent();
    }

    /** SeaweedFS also answers for a folder, which has no ETag of a content. */
    boolean exists() {
        return status / 100 == 2 && (metadata(headers, ORIGIN).isPresent() || !isFolder());
    }

    /** A HEAD succeeds for such an object, and a GET fails. Intelligent-Tiering tells its archives in a header of its own. */
    boolean isArchived() {
        boolean isCold = headers.firstValue(S3Sender.STORAGE_CLASS).orElse("").matches("GLACIER|DEEP_ARCHIVE")
                || headers.firstValue("x-amz-archive-status").isPresent();
        return isCold && !headers.firstValue("x-amz-restore").orElse("").contains("ongoing-request=\"false\"");
    }

    private boolean isFolder() {
        return sizeBytes() == 0
                && (!etag().matches(".*[0-9a-fA-F].*")
                        || headers.firstValue("Content-Type").orElse("").contains("directory"));
    }

    /** With its quotes. Cloudflare marks it as weak in some answers. */
    String etag() {
        return headers.firstValue("ETag").orElse("").replaceFirst("^W/", "");
    }

    long sizeBytes() {
        return number(headers, "Content-Length")
                .orElseGet(() -> number(headers, "x-goog-stored-content-length").orElse(0));
    }

    Optional<Origin> origin() {
        String stamp = metadata(headers, STAMP).map(text -> " " + text).orElse("");
        return metadata(headers, ORIGIN).flatMap(text -> Origin.parse(text + stamp));
    }
}
