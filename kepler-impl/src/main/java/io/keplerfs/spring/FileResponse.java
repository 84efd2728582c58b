package io.keplerfs.spring;

import com.google.common.collect.Maps;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.HttpAnswer;
import io.keplerfs.spring.serving.OpenInView;
import io.keplerfs.spring.serving.UserErrors;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private static final Pattern PARAMETER = Pattern.compile("; *([^;= ]+) *= *(\"[^\"]*\"|[^;]*)");

    private final FileSnapshot snapshot;
    private final FileInfo file;
    private final HttpHeaders request;
    private final boolean isHead;
    private final DownloadOptions options;

    FileResponse(FileSnapshot snapshot, DownloadOptions options, RequestEntity<?> request) {
        this.options = options;
        this.snapshot = snapshot;
        this.file = snapshot.info();
        this.request = request.getHeaders();
        this.isHead = HttpMethod.HEAD.equals(request.getMethod());
    }

    ResponseEntity<Resource> build() {
        HttpAnswer answer = HttpAnswer.of(snapshot, isHead ? "HEAD" : "GET", request::getFirst);
        if (answer.status() >= HttpStatus.MULTIPLE_CHOICES.value()) {
            Map<String, String> headers = answer.status() == HttpStatus.NOT_MODIFIED.value()
                    ? options.applyTo(answer.headers(), file)
                    : answer.headers();
            return ResponseEntity.status(answer.status())
                    .headers(headersOf(headers))
                    .build();
        }
        HttpAnswer whole =
                answer.status() == HttpStatus.OK.value() ? answer : HttpAnswer.of(snapshot, "HEAD", name -> null);
        Map<String, String> ofWholeFile = options.applyTo(whole.headers(), file);
        if (isHead) {
            return ResponseEntity.ok().headers(headersOf(ofWholeFile)).build();
        } else if (answer.status() == HttpStatus.PARTIAL_CONTENT.value() && canCut()) {
            return ResponseEntity.ok()
                    .headers(headersOf(without(HttpHeaders.CONTENT_LENGTH, ofWholeFile)))
                    .body(new Content());
        }
        return ResponseEntity.ok().headers(headersOf(ofWholeFile)).body(new InputStreamResource(this::openBody));
    }

    /** The controller has returned by now, and the client decides how long the rest takes. */
    private InputStream openBody() {
        OpenInView.releaseConnections();
        return UserErrors.concealing(snapshot.stream());
    }

    /** HttpHeaders.remove has another signature in Spring 7 than in 6. */
    private static Map<String, String> without(String header, Map<String, String> values) {
        return Maps.filterKeys(values, name -> !name.equalsIgnoreCase(header));
    }

    private HttpHeaders headersOf(Map<String, String> values) {
        HttpHeaders headers = new HttpHeaders();
        values.forEach(headers::set);
        // Spring checks the date once more, although If-Match overrules it. It cannot without Last-Modified.
        long unmodifiedSince = request.getIfUnmodifiedSince();
        if (unmodifiedSince >= 0 && headers.getLastModified() > unmodifiedSince) {
            return headersOf(without(HttpHeaders.LAST_MODIFIED, values));
        }
        String type = headers.getFirst(HttpHeaders.CONTENT_TYPE);
        if (type != null && !isParseable(type)) {
            headers.set(HttpHeaders.CONTENT_TYPE, repair(type));
        }
        return headers;
    }

    /**
     * Spring fails on a type that it cannot parse. So a value such as that of {@code codecs=vp8,opus} gets quotes, and a parameter that
     * Spring still refuses, such as {@code charset=binary}, is left out.
     */
    private static String repair(String type) {
        String repaired = type.split(";", 2)[0].strip();
        if (!isParseable(repaired)) {
            return MediaType.APPLICATION_OCTET_STREAM_VALUE;
        }
        Matcher parameter = PARAMETER.matcher(type);
        while (parameter.find()) {
            String start = repaired + ";" + parameter.group(1) + "=";
            String value = parameter.group(2).strip();
            if (isParseable(start + value)) {
                repaired = start + value;
            } else if (value.matches("[^\"\\\\]+") && isParseable(start + '"' + value + '"')) {
                repaired = start + '"' + value + '"';
            }
        }
        return repaired;
    }

    private static boolean isParseable(String type) {
        try {
            MediaType.parseMediaType(type);
            return true;
        } catch (InvalidMediaTypeException refused) {
            return false;
        }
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
            return openBody();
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
