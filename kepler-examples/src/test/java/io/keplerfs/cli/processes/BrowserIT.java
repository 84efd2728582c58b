package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.values.JobProgress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens a page of another port in a real Chromium. The node has no secret, so only the checks for browsers protect its files. */
@Tag("long")
class BrowserIT {
    /** It even knows the operator's key, as if the browser remembered it. It reports what it could do. */
    private static final String PAGE = """
        <script type="module">
        const node = '%s', link = '%s', packed = '%s', upload = '%s', headers = {Authorization: 'Bearer %s'};
        const image = src => new Promise(done =>
            Object.assign(new Image(), {onload: () => done(true), onerror: () => done(false), src}));
        const call = (path, options) => fetch(node + path, options).catch(() => new Response('', {status: 599}));
        await call('/v1/repair/scrub/pause', {method: 'POST', mode: 'no-cors'});
        await call('/v1/repair/scrub/pause', {method: 'POST', headers});
        await call('/v1/files/box/planted', {method: 'PUT', body: 'x', headers: {'X-Kepler-Meta-A': 'b'}});
        const report = 'etag=' + (await call('/v1/files/box/a.svg')).headers.has('ETag')
            + ' embedded=' + await image(node + '/v1/files/box/a.svg') + ' linked=' + await image(link)
            + ' links=' + await useLinks().catch(String);
        async function useLinks() {
            const end = await fetch(link, {headers: {Range: 'bytes=-2'}}), etag = end.headers.get('ETag');
            const status = async (url, options) => (await fetch(url, options)).status;
            const raw = await fetch(packed, {headers: {Range: 'bytes=0-0', 'X-Kepler-Keep-Encoded': 'true'}});
            return [
                await end.text(),
                end.headers.get('Content-Range'),
                await status(link, {headers: {'If-None-Match': etag}}),
                await status(link, {headers: {'If-Match': '"other"'}}),
                await status(link, {headers: {Range: 'bytes=0-1', 'If-Range': etag}}),
                await status(link + '0', {headers: {Range: 'bytes=-2'}}),
                await (await fetch(packed)).text(),
                new Uint8Array(await raw.arrayBuffer())[0],
                await status(upload, {method: 'PUT', body: 'x', headers: {'Content-Type': new File([], 'a.odd').type}})
            ];
        }
        await fetch('/report?' + encodeURIComponent(report));
        </script>
        """;

    /** As an S3 client stores compressed text. */
    static final PutOptions GZIP_TEXT = PutOptions.defaults()
            .withContentType("text/plain")
            .withNotes(Notes.NONE.with("s3.content-encoding", "gzip"));

    @TempDir
    private Path home;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPageOfAnotherPortGetsInOnlyIfItsOriginIsListed(boolean listed) throws Exception {
        HttpServer site = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        String origin = "http://127.0.0.1:" + site.getAddress().getPort();
        try (KeplerNode node = startNode(listed ? List.of(origin) : List.of())) {
            ClusterAdmin admin = ClusterAdmin.of(node.cluster());
            String page = PAGE.formatted(
                    node.httpUri().orElseThrow(),
                    admin.accessKeys().signLink("box", "a.svg", Optional.empty(), Duration.ofHours(1)),
                    admin.accessKeys().signLink("box", "packed", Optional.empty(), Duration.ofHours(1)),
                    admin.accessKeys().signUpload("box", "a.odd", 1, Duration.ofHours(1)),
                    Files.readString(home.resolve("data/admin.key")).strip());

            assertThat(reportOf(site, origin, page))
                    .isEqualTo("etag=" + listed + " embedded=false linked=true"
                            + " links=/>,bytes 60-61/62,304,412,206,403,unpacked,31,200");
            assertThat(node.cluster().bucket("box").find("planted").isPresent()).isEqualTo(listed);
            assertThat(admin.repair().status().nodes().get(0).jobs().stream()
                            .anyMatch(job -> job.state() == JobProgress.State.PAUSED))
                    .isEqualTo(listed);
        } finally {
            site.stop(0);
        }
    }

    @Test
    void aReboundNameGets421() throws Exception {
        try (KeplerNode node = startNode(List.of());
                Browser browser = new Browser(List.of())) {
            String url = "http://evil.example:" + node.address().httpPort();
            browser.allow(url).devTools.call("Page.navigate", Map.of("url", url));
            browser.awaitText(".banner", "add it to HTTP_HOSTS");

            assertThat(browser.evaluate("fetch('/v1/files/box').then(answer => answer.text())")
                            .getAsString())
                    .contains("\"status\":421")
                    .doesNotContain("a.svg");
        }
    }

    private KeplerNode startNode(List<String> origins) throws IOException {
        KeplerNode node = KeplerNode.start(KeplerOptions.local("node-a", home.resolve("data"))
                .httpPort(0)
                .httpAccess(access -> access.withOrigins(origins))
                .build());
        node.cluster()
                .createBucket("box")
                .put(
                        "a.svg",
                        "<svg xmlns='http://www.w3.org/2000/svg' width='1' height='1'/>".getBytes(UTF_8),
                        PutOptions.defaults().withContentType("image/svg+xml"));
        node.cluster().bucket("box").put("packed", gzip("unpacked"), GZIP_TEXT);
        return node;
    }

    static byte[] gzip(String text) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(text.getBytes(UTF_8));
        }
        return packed.toByteArray();
    }

    private String reportOf(HttpServer site, String origin, String page) throws Exception {
        CompletableFuture<String> report = new CompletableFuture<>();
        site.createContext(
                "/report", call -> report.complete(call.getRequestURI().getQuery()));
        site.createContext("/", call -> {
            try (call) {
                call.getResponseHeaders().set("Content-Type", "text/html");
                call.sendResponseHeaders(200, 0);
                call.getResponseBody().write(page.getBytes(UTF_8));
            }
        });
        site.start();
        try (Chromium browser = new Chromium()) {
            browser.call("Page.navigate", Map.of("url", origin));
            return report.get(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS);
        }
    }
}
