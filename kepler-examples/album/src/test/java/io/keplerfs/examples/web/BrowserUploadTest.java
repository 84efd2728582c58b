package io.keplerfs.examples.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.KeplerCluster;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;

/** Uploads in a real Chromium, from the origin of the album to that of the gateway. {@code drive.js} plays the user. */
@SpringBootTest(
        webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
        properties = {
            "server.address=127.0.0.1",
            "kepler.label=album-browser",
            "kepler.data-directory=target/test-data/${random.uuid}",
            "kepler.cluster-secret=the-secret-of-this-test",
            "kepler.gossip-port=0",
            "kepler.transfer-port=0",
            "kepler.http-port=0"
        })
class BrowserUploadTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void thePageSendsItsPicturesToTheGateway(@Value("${local.server.port}") int port, @Autowired KeplerCluster cluster)
            throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "chromium"))),
                "chromium is not installed");
        AlbumClient album = new AlbumClient("127.0.0.1", port, PATIENCE);
        await().atMost(PATIENCE)
                .until(() -> album.get("/actuator/health/readiness").statusCode() == 200);

        assertThat(reportOf("http://127.0.0.1:" + port + "/drive.html"))
                .contains("Added 1 of 2.", "text.png: This is no JPEG", "elsewhere=2", "large=413", "changed=403");
        assertThat(cluster.bucket("pictures").list("")).singleElement().satisfies(picture -> {
            assertThat(picture.contentType()).isEqualTo("image/png");
            assertThat(picture.metadata()).containsEntry(Picture.NAME, "noise & more.png");
        });
        await().atMost(PATIENCE)
                .until(() -> !cluster.bucket("incoming").list("").iterator().hasNext());
    }

    private static String reportOf(String page) throws Exception {
        Path profile = Files.createTempDirectory(Path.of("target"), "chromium").toAbsolutePath();
        Path log = profile.resolve("output.log");
        Process browser = new ProcessBuilder(
                        "chromium",
                        "--headless",
                        "--no-sandbox", // which root needs
                        "--disable-gpu",
                        "--disable-dev-shm-usage",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--no-first-run",
                        "--no-proxy-server",
                        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                        "--enable-logging=stderr",
                        "--user-data-dir=" + profile,
                        page)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            return await("a report in " + log)
                    .atMost(PATIENCE)
                    .until(
                            () -> Files.readAllLines(log).stream()
                                    .filter(line -> line.contains("REPORT"))
                                    .findFirst()
                                    .orElse(""),
                            line -> !line.isEmpty());
        } finally {
            List<ProcessHandle> helpers = browser.descendants().toList();
            browser.destroyForcibly().waitFor();
            helpers.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
