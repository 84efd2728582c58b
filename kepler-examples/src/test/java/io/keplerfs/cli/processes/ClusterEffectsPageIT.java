package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares what the Cluster view says with the nodes. The tests are the steps of one story, in one tab that node-a has served:
 * node-c dies and returns, node-d joins, and node-a leaves.
 */
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterEffectsPageIT {
    private static final String SECRET = "correct horse battery staple 42";
    private static final String ROOT = Credentials.root(SECRET).bearerToken();

    @AutoClose
    private static Daemons nodes;

    @AutoClose
    private static Browser browser;

    @BeforeAll
    static void start(@TempDir Path home) throws IOException {
        ToolCheck.program("chromium");
        nodes = Daemons.start(
                home, 3, Map.of("CLUSTER_SECRET", SECRET, "CHUNK_SIZE_MB", "1", "REBALANCE_BANDWIDTH_MBPS", "1"));
        browser = new Browser(nodes.all());
        browser.open(nodes.a().url() + "/#/cluster").signIn(ROOT).awaitText("h1", ClusterPageIT.CALM);
    }

    private static void limitCopies(long bytesPerSecond) {
        try (KeplerCluster cluster = nodes.b().connect()) {
            ClusterAdmin.of(cluster)
                    .repair()
                    .throttleAsync(bytesPerSecond, List.of())
                    .join();
        }
    }

    @Test
    @Order(1)
    void aNewTabSaysTheSameAboutADeadNodeAsAnOpenOne() throws Exception {
        nodes.c().kill();
        browser.awaitText("h1", "node-c does not answer").awaitText(".headline", "waits for it to return");

        try (Browser later = new Browser(nodes.all())) {
            later.open(nodes.b().url() + "/#/cluster").signIn(ROOT).awaitText(".headline", "waits for it to return");

            assertThat(later.text(".headline")).isEqualTo(browser.text(".headline"));
        }
    }

    @Test
    @Order(2)
    void noNodeOfThreeIsOfferedForADrainOrAnEviction() {
        for (String label : List.of("node-c", "node-b")) {
            browser.click(label).awaitElement(".row-does");
            assertThat(browser.text(".row-does button")).as(label).isEqualTo("Close");
            browser.click("Close");
        }
    }

    @Test
    @Order(3)
    void aRepairShowsTheSizeOfWhatIsMissing() throws Exception {
        try (KeplerCluster cluster = nodes.a().connect()) {
            cluster.createBucket("box").put("large", new SeededStream(1, 30_000_000));
        }
        browser.evaluate("""
                window.totals = new Set();
                window.watch = setInterval(() => totals.add(probe.text('.work-what b').match(/of (.*) MB/)?.[1] ?? 0), 50)""");

        nodes.c().start();
        browser.awaitTrue("parseFloat(probe.text('.work-what b').match(/(.*) MB of/)?.[1]) >= 15");
        limitCopies(200_000_000);
        nodes.awaitSettled();

        assertThat(browser.evaluate("clearInterval(watch), Math.max(...totals)").getAsDouble())
                .as("most megabytes to copy")
                .isBetween(25.0, 33.0);
    }

    @Test
    @Order(4)
    void afterAJoinTheRingShowsTheSizeOfTheFiles() throws Exception {
        nodes.join("node-d");
        nodes.awaitSettled();
        limitCopies(200_000_000);
        browser.awaitText(".headline", "4 of 4 nodes");
        assertThat(ChunkFiles.of(nodes.all()).bytes())
                .as("with surplus replicas")
                .isGreaterThan(100_000_000);

        // The second point of the chart from now on has the full disk of the new node.
        String line = "document.querySelector('.chart .line').getAttribute('d')";
        for (int point = 0; point < 2; point++) {
            browser.awaitTrue(line + " !== %s", browser.evaluate(line).getAsString());
        }
        browser.awaitTrue("probe.text('.heart .big') === '30 MB'");
    }

    @Test
    @Order(5)
    void theEndOfADrainShowsWhatIsLeft() throws IOException {
        limitCopies(2_000_000);
        browser.click("node-a").click("Drain…").click("Drain");

        try {
            browser.awaitText(".drain", "left to check").awaitText(".headline", "Keep node-a running");
            try (KeplerCluster cluster = nodes.b().connect()) {
                assertThat(ClusterAdmin.of(cluster).views().status().departed()).isEmpty();
            }
            browser.assertAccessible("end of a drain").screenshot("real-drain");
        } finally {
            limitCopies(200_000_000);
        }
    }

    @Test
    @Order(6)
    void thePageOutlivesAllMemoryOfItsNodeAndUsesOneThatJoinedLater(@TempDir Path disk) throws Exception {
        try (KeplerCluster cluster = nodes.b().connect()) {
            await().atMost(Daemons.PATIENCE)
                    .until(() ->
                            ClusterAdmin.of(cluster).views().status().departed().size() == 1);
        }
        Daemon drained = nodes.a();
        drained.terminate();
        nodes.forget(drained);

        // Nodes remember one that has left for a minute, or until they stop.
        nodes.close();
        browser.awaitText(".banner", "No node answers");
        nodes.c().start();
        await().atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .until(() -> new Http().text(nodes.c(), "/v1/session").contains("auth"));
        browser.evaluate("probe.controls('Try now')[0]?.click()");
        browser.awaitTrue("/node-d|:%s/.test(probe.text('.via'))", nodes.c().port("HTTP_PORT"));

        nodes.startAll();
        browser.evaluate("location.hash = '#/files/box/'");
        browser.drop(Files.writeString(disk.resolve("later"), "later"));
        try (KeplerCluster cluster = nodes.a().connect()) {
            assertThat(cluster.status().members())
                    .noneMatch(member -> member.label().equals("node-a"));
            await().atMost(Browser.PATIENCE)
                    .until(() -> cluster.bucket("box").find("later").isPresent());
        }
    }
}
