package io.keplerfs.spring;

import com.google.common.collect.Maps;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.HttpAnswer;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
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

/**
 * Turns an {@link HttpAnswer} into a response of Spring.
 *
 * <p>Spring cuts the ranges out of a resource and makes the status 206. But it ignores If-Range, reads the file for a HEAD, and sends
 * the whole file with a 416. So it gets a resource that it can cut only if the ranges apply.
 */
final class FileResponse {
    private final FileSnapshot snapshot;
    private final FileInfo file;
    private final HttpHeaders request;
    private final boolean isHead;
    private final @Nullable String disposition;

    /** @param disposition replaces the Content-Disposition of the file, unless it is null */
    FileResponse(FileSnapshot snapshot, RequestEntity<?> request, @Nullable String disposition) {
        this.disposition = disposition;
        this.snapshot = snapshot;
        this.file = snapshot.info();
        this.request = request.getHeaders();
        this.isHead = HttpMethod.HEAD.equals(request.getMethod());
    }

    ResponseEntity<Resource> build() {
        HttpAnswer answer = HttpAnswer.of(snapshot, isHead ? "HEAD" : "GET", request::getFirst);
        if (answer.status() >= HttpStatus.MULTIPLE_CHOICES.value()) {
            return ResponseEntity.status(answer.status())
                    .headers(headersOf(answer.headers()))
                    .build();
        }
        Map<String, String> ofWholeFile =
                HttpAnswer.of(snapshot, "HEAD", name -> null).headers();
        if (isHead) {
            return ResponseEntity.ok().headers(headersOf(ofWholeFile)).build();
        } else if (answer.status() == HttpStatus.PARTIAL_CONTENT.value() && canCut()) {
            return ResponseEntity.ok()
                    .headers(headersOf(without(HttpHeaders.CONTENT_LENGTH, ofWholeFile)))
                    .body(new Content());
        }
        return ResponseEntity.ok().headers(headersOf(ofWholeFile)).body(new InputStreamResource(snapshot::stream));
    }

    /** HttpHeaders.remove has another signature in Spring 7 than in 6. */
    private static Map<String, String> without(String header, Map<String, String> values) {
        return Maps.filterKeys(values, name -> !name.equalsIgnoreCase(header));
    }

    private HttpHeaders headersOf(Map<String, String> values) {
        HttpHeaders headers = new HttpHeaders();
        values.forEach(headers::set);
        if (disposition != null && values.containsKey(HttpHeaders.CONTENT_DISPOSITION)) {
            headers.set(HttpHeaders.CONTENT_DISPOSITION, disposition);
        }
        // Spring checks the date once more, although If-Match overrules it. It cannot without Last-Modified.
        long unmodifiedSince = request.getIfUnmodifiedSince();
        if (unmodifiedSince >= 0 && headers.getLastModified() > unmodifiedSince) {
            return headersOf(without(HttpHeaders.LAST_MODIFIED, values));
        }
        try {
            headers.getContentType();
        } catch (InvalidMediaTypeException unknownCharset) {
            headers.setContentType(MediaType.APPLICATION_OCTET_STREAM);
        }
        return headers;
    }

    /** Spring merges no ranges. It refuses those of which some are outside the file, or which are together as long as the file. */
    private boolean canCut() {
        try {
            List<HttpRange> ranges = request.getRange();
            return ranges.size() <= HttpAnswer.MAX_RANGES
                    && !HttpRange.toResourceRegions(ranges, new Content()).isEmpty();
        } catch (IllegalArgumentException refused) {
            return false;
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
