package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the page that {@code kepler demo --stay} names, and takes pictures of it. With {@code -Dscreenshots=docs} it
 * waits ten minutes until the charts are full, and replaces the pictures in the documents.
 */
@Tag("long")
class DemoPageIT {
    private static final boolean FOR_DOCS = "docs".equals(System.getProperty("screenshots"));
    private static final Pattern ADDRESS = Pattern.compile("Open the web console: (\\S+)#/cluster");

    /** A chart has 120 points. After six more, the burst at the start of the demo has left it. */
    private static final int POINTS_UNTIL_CALM = 126;

    @TempDir
    Path home;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void theDemoStaysWithFiveBusyNodesAndFilesToLookAt() throws Exception {
        Path log = home.resolve("demo.log");
        Process demo = Daemon.launch(
                List.of(
                        "demo",
                        "--small",
                        "--stay",
                        "--dir",
                        home.resolve("demo").toString()),
                FOR_DOCS ? Map.of() : cheapNodes(),
                log);
        try (Browser browser = new Browser(List.of())) {
            await().atMost(Daemons.PATIENCE)
                    .until(() -> !demo.isAlive()
                            || ADDRESS.matcher(Files.readString(log)).find());
            Matcher address = ADDRESS.matcher(Files.readString(log));
            assertThat(address.find()).as(Files.readString(log)).isTrue();

            browser.open(address.group(1) + "#/files/sky-survey/2026/12/");
            browser.click("night-log.txt").awaitText(".details", "Dome open");
            browser.click("m42-orion-stack.png").awaitTrue("document.querySelector('.details img').naturalWidth");
            takePictures(browser.awaitText(".copies", "node-c"), "files");

            browser.click("Cluster");
            browser.awaitText(".chart .key", "MB/s");
            // This question saves the test the 40 s for which spare senders wait.
            browser.evaluate("fetch('/v1/cluster/view').then(answer => answer.text())");
            if (FOR_DOCS) {
                awaitNewPoints(browser, POINTS_UNTIL_CALM);
            }
            browser.awaitText(".headline", "5 of 5 nodes in 3 zones answer");
            takePictures(browser, "cluster");
        } finally {
            demo.descendants().forEach(ProcessHandle::destroyForcibly);
            demo.destroyForcibly().waitFor();
        }
    }

    /** The nodes of the demo inherit its environment. */
    private static Map<String, String> cheapNodes() throws IOException {
        return Map.of(
                "JAVA_TOOL_OPTIONS",
                "%s -XX:+UseSerialGC \"%s\"".formatted(Daemon.FIRST_COMPILER_ONLY, ClassArchive.option()));
    }

    private static void awaitNewPoints(Browser browser, int points) {
        String line = "document.querySelector('.chart .line').getAttribute('d')";
        for (int point = 0; point < points; point++) {
            browser.awaitTrue(line + " !== %s", browser.evaluate(line).getAsString());
        }
    }

    private static void takePictures(Browser browser, String view) throws IOException {
        takePicture(browser.viewport(390, 844).theme("dark"), view + "-phone");
        takePicture(browser.viewport(1440, 900), view + "-dark");
        takePicture(browser.theme("light"), view + "-light");
    }

    private static void takePicture(Browser browser, String name) throws IOException {
        Path picture = browser.assertAccessible(name).screenshot(name);
        if (FOR_DOCS) {
            Path pictures = Files.createDirectories(Path.of("..", "docs", "pictures"));
            Files.copy(picture, pictures.resolve(picture.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
    }
}
