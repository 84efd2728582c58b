package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.springframework.core.io.AbstractResource;
import org.springframework.core.io.InputStreamResource;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRange;
import org.springframework.http.HttpStatus;
import org.springframework.http.InvalidMediaTypeException;
import org.springframework.http.MediaType;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.web.util.UriUtils;

/**
 * Answers one request for one version of a file. It checks the conditions in the order of RFC 9110, section 13.2.2.
 *
 * <p>Spring cuts the ranges out of a resource and makes the status 206. But it ignores If-Range, reads the file for a HEAD, and sends
 * the whole file with a 416. So it gets a resource that it can cut only if the ranges apply.
 */
final class FileResponse {
    /** Each range can cost the read of a whole chunk. A request for more gets the whole file, as RFC 9110 allows. */
    private static final int MAX_RANGES = 4;

    private final FileSnapshot snapshot;
    private final FileInfo file;
    private final HttpHeaders request;
    private final boolean isHead;
    private final String etag;

    FileResponse(FileSnapshot snapshot, RequestEntity<?> request) {
        this.snapshot = snapshot;
        this.file = snapshot.info();
        this.request = request.getHeaders();
        this.isHead = HttpMethod.HEAD.equals(request.getMethod());
        this.etag = '"' + file.etag() + '"';
    }

    ResponseEntity<Resource> build() {
        if (hasChanged()) {
            return ResponseEntity.status(HttpStatus.PRECONDITION_FAILED).build();
        } else if (isCached()) {
            return validated(HttpStatus.NOT_MODIFIED).build();
        } else if (isHead) {
            return described().contentLength(file.sizeBytes()).build();
        }
        List<HttpRange> ranges = ranges();
        if (!ranges.isEmpty() && ranges.stream().noneMatch(this::isInFile)) {
            return ResponseEntity.status(HttpStatus.REQUESTED_RANGE_NOT_SATISFIABLE)
                    .header(HttpHeaders.CONTENT_RANGE, "bytes */" + file.sizeBytes())
                    .build();
        }
        return !ranges.isEmpty() && ranges.size() <= MAX_RANGES && canCut(ranges)
                ? described().body(new Content())
                : described().contentLength(file.sizeBytes()).body(new InputStreamResource(snapshot::stream));
    }

    private boolean hasChanged() {
        if (request.getFirst(HttpHeaders.IF_MATCH) != null) {
            return tags(HttpHeaders.IF_MATCH).noneMatch(List.of("*", etag)::contains);
        }
        return isNewerThanAsked();
    }

    private boolean isNewerThanAsked() {
        return request.getIfUnmodifiedSince() >= 0 && modifiedMillis() > request.getIfUnmodifiedSince();
    }

    private boolean isCached() {
        if (request.getFirst(HttpHeaders.IF_NONE_MATCH) != null) {
            return tags(HttpHeaders.IF_NONE_MATCH).anyMatch(List.of("*", etag, "W/" + etag)::contains);
        }
        return modifiedMillis() <= request.getIfModifiedSince();
    }

    /** Spring's own parser throws for a malformed tag, which here only matches nothing. */
    private Stream<String> tags(String header) {
        return Stream.of(
                        Objects.requireNonNullElse(request.getFirst(header), "").split(","))
                .map(String::strip);
    }

    /** The dates of HTTP have whole seconds. */
    private long modifiedMillis() {
        return TimeUnit.SECONDS.toMillis(file.modifiedAt().getEpochSecond());
    }

    /** Returns none if the whole file is to be sent. A date in If-Range never matches, because two versions can share a second. */
    private List<HttpRange> ranges() {
        String version = request.getFirst(HttpHeaders.IF_RANGE);
        try {
            return file.sizeBytes() > 0 && (version == null || version.equals(etag)) ? request.getRange() : List.of();
        } catch (IllegalArgumentException malformed) {
            return List.of();
        }
    }

    private boolean isInFile(HttpRange range) {
        return range.getRangeStart(file.sizeBytes()) < file.sizeBytes();
    }

    /** Spring refuses ranges of which some are outside the file, or which are together as long as the file. */
    private boolean canCut(List<HttpRange> ranges) {
        try {
            return !HttpRange.toResourceRegions(ranges, new Content()).isEmpty();
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }

    private ResponseEntity.BodyBuilder validated(HttpStatus status) {
        ResponseEntity.BodyBuilder response =
                ResponseEntity.status(status).eTag(etag).header(HttpHeaders.CACHE_CONTROL, "no-cache");
        // Spring checks the date once more, although If-Match overrules it. It cannot without Last-Modified.
        return isNewerThanAsked() ? response : response.lastModified(file.modifiedAt());
    }

    private ResponseEntity.BodyBuilder described() {
        String name = file.key().substring(file.key().lastIndexOf('/') + 1);
        return validated(HttpStatus.OK)
                .contentType(contentType())
                .header(HttpHeaders.ACCEPT_RANGES, "bytes")
                // Without a name, Spring calls most downloads f.txt.
                .header(HttpHeaders.CONTENT_DISPOSITION, "inline; filename*=UTF-8''" + UriUtils.encode(name, UTF_8))
                .header("Content-Security-Policy", "sandbox")
                .header("X-Content-Type-Options", "nosniff");
    }

    /** Whoever uploads a file chooses its type, so that may be any text. */
    private MediaType contentType() {
        try {
            MediaType type = MediaType.parseMediaType(file.contentType());
            return type.isConcrete() ? type : MediaType.APPLICATION_OCTET_STREAM;
        } catch (InvalidMediaTypeException malformed) {
            return MediaType.APPLICATION_OCTET_STREAM;
        }
    }

    /** The bytes of the snapshot. Its streams skip without reading. */
    private final class Content extends AbstractResource {
        @Override
        public InputStream getInputStream() {
            return snapshot.stream();
        }

        @Override
        public long contentLength() {
            return file.sizeBytes();
        }

        @Override
        public String getDescription() {
            return "version " + file.etag() + " of " + file.bucket() + "/" + file.key();
        }
    }
}
