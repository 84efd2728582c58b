package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.InputStreamResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.http.HttpMethod;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Checks responses and resources against one node in memory. */
class KeplerTemplateTest {
    private static KeplerNode node;
    private static KeplerTemplate kepler;
    private static Bucket files;
    private static FileInfo digits;

    @BeforeAll
    static void start() throws IOException {
        node = Applications.node("a", InMemoryNetwork.create());
        kepler = new KeplerTemplate(node.cluster());
        files = node.cluster().createBucket("files");
        digits = files.put("digits", "0123456789".getBytes(UTF_8));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /** @param headers such as {@code Range: bytes=1-2}, in which TAG stands for the ETag of the file digits */
    private static ResponseEntity<Resource> respond(HttpMethod method, String key, String... headers)
            throws IOException {
        RequestEntity.BodyBuilder request = RequestEntity.method(method, URI.create("/"));
        for (String header : headers) {
            request.header(header.split(": ")[0], header.split(": ")[1].replace("TAG", '"' + digits.etag() + '"'));
        }
        return kepler.respond(files, key, request.build());
    }

    /** Spring cuts ranges out of every resource but an InputStreamResource. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Accept: */*                                                     | 200 | whole
            If-None-Match: "other", W/TAG                                   | 304 | none
            If-None-Match: *                                                | 304 | none
            If-None-Match: "broken                                          | 200 | whole
            If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT                | 304 | none
            If-Modified-Since: yesterday                                    | 200 | whole
            If-None-Match: "other"; If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT | 200 | whole
            If-Match: TAG                                                   | 200 | whole
            If-Match: W/TAG                                                 | 412 | none
            If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT              | 412 | none
            Range: bytes=2-4                                                | 200 | cut
            Range: bytes=0-1,-2; If-Range: TAG                              | 200 | cut
            Range: bytes=2-4; If-Range: "other"                             | 200 | whole
            Range: bytes=2-4; If-Range: Fri, 01 Jan 2100 00:00:00 GMT       | 200 | whole
            Range: bytes=0-,0-,0-                                           | 200 | whole
            Range: bytes=0-0,1-1,2-2,3-3,4-4                                | 200 | whole
            Range: bytes=0-1,20-                                            | 200 | whole
            Range: lines=1-2                                                | 200 | whole
            Range: bytes=10-                                                | 416 | none
            """)
    void conditionsAndRangesFollowTheRfc(String headers, int status, String body) throws IOException {
        ResponseEntity<Resource> response = respond(HttpMethod.GET, "digits", headers.split("; "));
        assertThat(response.getStatusCode().value()).isEqualTo(status);
        assertThat(!response.hasBody() ? "none" : response.getBody() instanceof InputStreamResource ? "whole" : "cut")
                .isEqualTo(body);
    }

    @Test
    void aHeadHasTheLengthAndReadsNothing() throws IOException {
        ResponseEntity<Resource> response = respond(HttpMethod.HEAD, "digits");
        assertThat(response.getHeaders().getContentLength()).isEqualTo(10);
        assertThat(response.getBody()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Accept: */*", "Range: bytes=1-"})
    void theBytesAreThoseOfTheETagAlthoughTheFileIsReplaced(String header) throws IOException {
        FileInfo first = files.put("changing", new byte[140_000]);
        ResponseEntity<Resource> response = respond(HttpMethod.GET, "changing", header);
        files.put("changing", new byte[1]);
        assertThat(response.getHeaders().getETag()).contains(first.etag());
        assertThat(response.getBody().getContentAsByteArray()).hasSize(140_000);
    }

    @ParameterizedTest
    @CsvSource({"image/svg+xml, image/svg+xml", "*/*, application/octet-stream", "html, application/octet-stream"})
    void anUploadedFileRunsNoScriptWhateverItsType(String stored, String sent) throws IOException {
        files.put("a/\"ü\r\n", new byte[1], PutOptions.defaults().withContentType(stored));
        assertThat(respond(HttpMethod.GET, "a/\"ü\r\n").getHeaders().toSingleValueMap())
                .containsEntry("Content-Type", sent)
                .containsEntry("Content-Security-Policy", "sandbox")
                .containsEntry("X-Content-Type-Options", "nosniff")
                .containsEntry("Content-Disposition", "inline; filename*=UTF-8''%22%C3%BC%0D%0A");
    }

    @Test
    void aResourceAppearsWhenItsStreamIsClosed() throws IOException {
        KeplerResource picture = kepler.resource("files", "2026/a.txt").createRelative("b.png");
        byte[] content = new byte[3 << 19];
        new Random(1).nextBytes(content);
        try (OutputStream out = picture.getOutputStream()) {
            out.write(content);
            out.flush();
            assertThat(picture.exists()).isFalse();
        }
        FileInfo stored = files.find("2026/b.png").orElseThrow();
        assertThat(stored.contentType()).isEqualTo("image/png");
        assertThat(picture.lastModified()).isEqualTo(stored.modifiedAt().toEpochMilli());
        assertThat(picture.getContentAsByteArray()).isEqualTo(content);
    }

    @Test
    void aStaticResourceSendsTheVersionWhoseLengthItHasTold() throws IOException {
        KeplerResource location = kepler.resource("files", "site/");
        files.put("site/page", "old".getBytes(UTF_8));
        KeplerResource page = location.createRelative("page");
        assertThat(page.contentLength()).isEqualTo(3);

        files.put("site/page", "a longer one".getBytes(UTF_8));

        assertThat(page.getContentAsString(UTF_8)).isEqualTo("old");
        assertThat(location.createRelative("page").getContentAsString(UTF_8)).isEqualTo("a longer one");
        try (OutputStream out = page.getOutputStream()) {
            out.write('!');
        }
        assertThat(page.getContentAsString(UTF_8)).isEqualTo("!");
    }

    @Test
    void aRelativeResourceThatWasOnlyReadSeesTheNextPut() throws IOException {
        KeplerResource rates = kepler.resource("files", "site/").createRelative("rates");
        for (String content : List.of("old", "new")) {
            files.put("site/rates", content.getBytes(UTF_8));
            assertThat(rates.getContentAsString(UTF_8)).isEqualTo(content);
        }
    }

    @Test
    void aRelativeResourceTellsTheLengthOfTheStreamThatItHasOpened() throws IOException {
        KeplerResource page = kepler.resource("files", "site/").createRelative("opened");
        files.put("site/opened", "a longer one".getBytes(UTF_8));
        try (InputStream content = page.getInputStream()) {
            files.put("site/opened", new byte[1]);

            assertThat(page.contentLength()).isEqualTo(content.readAllBytes().length);
        }
    }

    @Test
    void anotherThreadReadsTheVersionThatARequestHasMeasured() throws IOException {
        KeplerResource page = kepler.resource("files", "site/").createRelative("passed on");
        files.put("site/passed on", "old".getBytes(UTF_8));
        RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest()));
        try {
            assertThat(page.contentLength()).isEqualTo(3);
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }
        files.put("site/passed on", "a longer one".getBytes(UTF_8));

        assertThat(page.getContentAsString(UTF_8)).isEqualTo("old");
    }

    /** Spring's cache of static resources gives all requests the same object. */
    @Test
    void eachRequestForASharedResourceHasAVersionOfItsOwn() throws IOException {
        KeplerResource page = kepler.resource("files", "site/").createRelative("shared");
        Map<String, RequestAttributes> requests = new LinkedHashMap<>();
        try {
            for (String content : List.of("old", "a longer one")) {
                files.put("site/shared", content.getBytes(UTF_8));
                requests.put(content, new ServletRequestAttributes(new MockHttpServletRequest()));
                RequestContextHolder.setRequestAttributes(requests.get(content));
                assertThat(page.contentLength()).isEqualTo(content.length());
            }
            files.put("site/shared", "third".getBytes(UTF_8));
            RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest()));
            assertThat(page.getContentAsString(UTF_8)).isEqualTo("third");
            for (String content : requests.keySet()) {
                RequestContextHolder.setRequestAttributes(requests.get(content));
                assertThat(page.getContentAsString(UTF_8)).isEqualTo(content);
            }
        } finally {
            RequestContextHolder.resetRequestAttributes();
        }
    }

    @Test
    void aPatternFailsInsteadOfFindingNothing() throws IOException {
        files.put("in/a.csv", new byte[1]);
        DefaultResourceLoader loader = new DefaultResourceLoader();
        loader.addProtocolResolver((location, any) -> KeplerResource.at(location, node.cluster()));
        PathMatchingResourcePatternResolver patterns = new PathMatchingResourcePatternResolver(loader);

        for (String folder : List.of("in/", "in/2026/", "in/")) {
            assertThatThrownBy(() -> patterns.getResources("kepler:files/" + folder + "*.csv"))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("Bucket.list");
        }
    }

    @Test
    void aMissingResourceThrowsWhatSpringExpects() {
        assertThatThrownBy(kepler.resource("files", "missing")::getInputStream)
                .isInstanceOf(FileNotFoundException.class);
        assertThat(KeplerResource.at("kepler://files/a", node.cluster()).getDescription())
                .isEqualTo(kepler.resource("files", "a").getDescription());
        assertThatThrownBy(() -> KeplerResource.at("kepler:files", node.cluster()))
                .hasMessageContaining("kepler:<bucket>/<key>");
    }

    @Test
    void aResourceDoesNotDenyItsFileWhenTheClusterCannotTell() throws IOException {
        KeplerNode closed = Applications.node("closed", InMemoryNetwork.create());
        closed.close();
        assertThatThrownBy(new KeplerResource(closed.cluster().bucket("files"), "a")::exists)
                .hasCauseInstanceOf(UnavailableException.class);
    }
}
