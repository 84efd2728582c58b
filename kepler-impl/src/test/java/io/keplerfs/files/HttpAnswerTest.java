package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.HttpAnswer;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpAnswerTest {
    private static KeplerNode node;
    private static Bucket files;
    private static String etag;

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
        files = node.cluster().createBucket("files");
        etag = '"' + files.put("digits", "0123456789".getBytes(UTF_8)).etag() + '"';
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static HttpAnswer answer(String method, String key, String lines) throws IOException {
        Map<String, String> headers = new HashMap<>();
        for (String line : lines.split("; ")) {
            headers.put(line.split(": ")[0], line.split(": ")[1].replace("TAG", etag));
        }
        return HttpAnswer.of(files.snapshot(key, GetOptions.defaults()), method, headers::get);
    }

    private static String body(HttpAnswer answer) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        answer.writeTo(out);
        assertThat(answer.bodyBytes()).isEqualTo(out.size());
        return out.toString(UTF_8);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            GET  | Accept: */*                                        | 200 | 0123456789 | 10 |
            HEAD | Range: bytes=2-4                                   | 200 | ''         | 10 |
            GET  | Range: bytes=2-4; If-Range: TAG                    | 206 | 234        | 3  | bytes 2-4/10
            GET  | Range: bytes=-2                                    | 206 | 89         | 2  | bytes 8-9/10
            GET  | Range: bytes=8-99,20-                              | 206 | 89         | 2  | bytes 8-9/10
            GET  | Range: bytes=2-4; If-Range: "other"                | 200 | 0123456789 | 10 |
            GET  | Range: bytes=0-0,2-2,4-4,6-6,8-8                   | 200 | 0123456789 | 10 |
            GET  | Range: bytes=4-2                                   | 200 | 0123456789 | 10 |
            GET  | Range: bytes=10-                                   | 416 | ''         |    | bytes */10
            GET  | If-None-Match: "other", W/TAG; Range: bytes=10-    | 304 | ''         |    |
            GET  | If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT   | 304 | ''         |    |
            GET  | If-Match: W/TAG                                    | 412 | ''         |    |
            GET  | If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT | 412 | ''         |    |
            """)
    void conditionsAndRangesFollowTheRfc(
            String method, String headers, int status, String body, String length, String range) throws IOException {
        HttpAnswer answer = answer(method, "digits", headers);

        assertThat(answer.status()).isEqualTo(status);
        assertThat(body(answer)).isEqualTo(body);
        assertThat(answer.headers().get("Content-Length")).isEqualTo(length);
        assertThat(answer.headers().get("Content-Range")).isEqualTo(range);
        assertThat(answer.headers().get("ETag")).isEqualTo(status < 400 ? etag : null);
    }

    @Test
    void severalRangesAreOneMultipartBody() throws IOException {
        HttpAnswer answer = answer("GET", "digits", "Range: bytes=0-1,-2");
        String boundary = answer.headers().get("Content-Type").replace("multipart/byteranges; boundary=", "--");

        assertThat(body(answer))
                .containsSubsequence(boundary, "bytes 0-1/10\r\n\r\n01\r\n", boundary, "bytes 8-9/10\r\n\r\n89\r\n")
                .endsWith(boundary + "--\r\n")
                .hasSize(Integer.parseInt(answer.headers().get("Content-Length")));
    }

    private static HttpAnswer withNote(String name, String value, String request) throws IOException {
        files.put("noted", new byte[10], PutOptions.defaults().withNotes(Notes.NONE.with("s3." + name, value)));
        return answer("GET", "noted", request);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            public, max-age=31536000, immutable           | private, max-age=31536000, immutable
            PUBLIC,Max-Age="60",s-maxage=600              | private, max-age=60
            public                                        | private, no-cache
            s-maxage=600                                  | private, no-cache
            no-store                                      | private, no-cache, no-store
            max-age=60, no-cache                          | private, no-cache
            max-age=60, stale-if-error=9999, no-transform | private, max-age=60, no-transform
            other="a, max-age=60"                         | private, no-cache
            max-age=-1                                    | private, no-cache
            max-age=99999999999999999999                  | private, no-cache
            """)
    void noSharedCacheMayKeepAFile(String stored, String sent) throws IOException {
        assertThat(withNote("cache-control", stored, "Accept: */*").headers()).containsEntry("Cache-Control", sent);
        assertThat(answer("GET", "noted", "If-None-Match: *").headers()).containsEntry("Cache-Control", sent);
    }

    @Test
    void aStoredHeaderCanNeitherAddAnotherNorFillTheResponse() throws IOException {
        assertThat(withNote("content-disposition", "attachment\r\nA: b", "Accept: */*")
                        .headers())
                .containsEntry("Content-Disposition", "attachmentA: b");
        assertThat(withNote("content-language", "a".repeat(9000), "Accept: */*").headers())
                .doesNotContainKey("Content-Language");
    }

    @ParameterizedTest
    @CsvSource({"bytes=0-1, 206", "'bytes=0-1,5-6', 200", "'bytes=0-1,1-2', 200"})
    void anEncodedFileIsNeverAMultipartBody(String range, int status) throws IOException {
        HttpAnswer answer = withNote("content-encoding", "gzip", "Range: " + range);

        assertThat(answer.status()).isEqualTo(status);
        assertThat(answer.headers()).containsEntry("Content-Encoding", "gzip");
    }

    @Test
    void aWriterCannotForeseeTheBoundary() throws IOException {
        assertThat(answer("GET", "digits", "Range: bytes=0-1,-2").headers().get("Content-Type"))
                .isNotEqualTo(
                        answer("GET", "digits", "Range: bytes=0-1,-2").headers().get("Content-Type"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            video/webm;codecs=vp8,opus | sandbox allow-same-origin
            Audio/MPEG                 | sandbox allow-same-origin
            image/svg+xml              | sandbox
            text/html;of=video/mp4     | sandbox
            """)
    void onlyThePlayerOfABrowserKeepsItsOriginInTheSandbox(String type, String policy) throws IOException {
        files.put("clip", new byte[9], PutOptions.defaults().withContentType(type));

        assertThat(answer("GET", "clip", "Accept: */*").headers()).containsEntry("Content-Security-Policy", policy);
        assertThat(answer("GET", "clip", "Range: bytes=0-").headers()).containsEntry("Content-Security-Policy", policy);
    }

    @Test
    void anEmptyFileWithAnOddNameAndTypeGetsHarmlessHeaders() throws IOException {
        files.put("a/b c*\r\n", new byte[0], PutOptions.defaults().withContentType("html"));
        HttpAnswer answer = answer("GET", "a/b c*\r\n", "Range: bytes=0-");

        assertThat(answer.status()).isEqualTo(200);
        assertThat(answer.headers())
                .containsEntry("Content-Type", "application/octet-stream")
                .containsEntry("Content-Security-Policy", "sandbox")
                .containsEntry("Content-Disposition", "inline; filename*=UTF-8''b%20c%2A%0D%0A");
    }
}
