package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Watches real nodes in the Cluster view while they die, return, join and leave. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class ClusterPageIT {
    static final String CALM = "Every file has its 3 replicas";

    @TempDir
    Path home;

    @Test
    void thePageFollowsFiveNodesThroughTheirTroubles() throws Exception {
        // A node that joins fetches its share within its own limit. The page must get to see that.
        Map<String, String> settings = Map.of("CHUNK_SIZE_MB", "1", "REBALANCE_BANDWIDTH_MBPS", "1");
        try (Daemons nodes = Daemons.fiveInThreeZones(home, settings);
                KeplerCluster cluster = nodes.b().connect();
                Browser browser = new Browser(nodes.all())) {
            cluster.createBucket("box").put("large", new SeededStream(1, 60 << 20));
            browser.open(nodes.b().url() + "/#/cluster")
                    .awaitText("h1", CALM)
                    .awaitText(".headline", "5 of 5 nodes in 3 zones answer");
            int newest =
                    ClusterAdmin.of(cluster).upgrade().status().members().get(0).newestLevel();
            browser.awaitText(".heart", "62.9 MB").awaitText(".upgrade", "Format level " + newest + ". Release ");
            Daemon victim = nodes.all().get(3);
            dieAndReturn(browser, victim);
            evict(browser, nodes, victim);
            join(browser, nodes);

            for (Daemon node : List.of(nodes.a(), nodes.c(), nodes.all().get(3))) {
                node.kill();
            }
            browser.awaitText("h1", "Some files may be out of reach").awaitText(".headline", "node-a, node-c, node-e");
            browser.awaitText(".trouble", "3");
            check(browser, "out-of-reach");
        }
    }

    private static void dieAndReturn(Browser browser, Daemon victim) throws Exception {
        // A suspicion can be over before a busy test looks.
        browser.evaluate("""
                window.headlines = new Set();
                new MutationObserver(() => headlines.add(probe.text('.headline')))
                  .observe(document.querySelector('.headline'), { subtree: true, characterData: true })""");
        long killedNanos = System.nanoTime();
        victim.kill();
        browser.awaitText("h1", "node-d does not answer");
        System.out.println("page.dead_after_millis: " + (System.nanoTime() - killedNanos) / 1_000_000);
        assertThat(browser.evaluate("[...headlines].join()").getAsString())
                .contains("node-d is unreachable", "up to 24 seconds");
        browser.awaitText(".headline", "min more, the other nodes make new replicas")
                .awaitText(".trouble", "1");
        check(browser.awaitText(".events", "node-d is dead"), "dead");
        victim.start();
        browser.awaitText(".events", "node-d is back").awaitText("h1", CALM).awaitGone(".trouble");
    }

    private static void evict(Browser browser, Daemons nodes, Daemon victim) throws Exception {
        victim.kill();
        nodes.forget(victim);
        slowDownCopies(nodes);
        // Until then the row of the node moves, and a click could hit another one.
        browser.awaitText(".headline", "min more, the other nodes make new replicas")
                .click("node-d")
                .click("Evict now…")
                .awaitText("dialog", "rebuild its replicas")
                .click("Evict");
        browser.signIn(operatorKey(nodes.b())).awaitText("h1", "node-d is gone; its replicas are being rebuilt");
        browser.awaitElement(".flows path[d^=M]").screenshot("real-repair");
        browser.click("Pause").awaitText(".work", "These files have two replicas until you resume");
        check(browser, "paused");
        browser.click("Resume").awaitText(".work", "between all nodes");
        finishWork(browser, nodes);
    }

    private static void join(Browser browser, Daemons nodes) throws Exception {
        slowDownCopies(nodes);
        nodes.join("node-f");
        browser.awaitText("h1", "node-f is taking over its share").awaitElement(".flows path[d^=M]");
        String left = "parseFloat(probe.text('.heart .big'))";
        browser.awaitTrue(left + " < %s", browser.evaluate(left)).screenshot("real-join");
        finishWork(browser, nodes);
    }

    private static void slowDownCopies(Daemons nodes) {
        try (KeplerCluster cluster = nodes.b().connect()) {
            ClusterAdmin.of(cluster).repair().throttleAsync(250_000, List.of()).join();
        }
    }

    /** Raises the limit, and compares the promise of the page with the disks as soon as it is given. */
    private static void finishWork(Browser browser, Daemons nodes) throws IOException {
        browser.evaluate("document.querySelector('.limit select').focus()");
        browser.press("End").awaitGone(".work");
        // This question saves the test the 40 s for which spare senders wait.
        browser.evaluate("fetch('/v1/cluster/view').then(answer => answer.text())");
        browser.awaitText("h1", CALM);
        assertThat(ChunkFiles.of(nodes.all()).withFewerThan(3))
                .as("chunks with fewer than three copies")
                .isZero();
    }

    @Test
    void oneNodeBecomesThreeAndNoneCanBeSpared() throws Exception {
        try (Daemons nodes = Daemons.start(home, 1);
                Browser browser = new Browser(nodes.all())) {
            browser.open(nodes.a().url() + "/#/keys").click("Sign in").click("Go back without a key");
            browser.awaitText(".keys", "admin.key").click("Cluster").awaitText("h1", "One node, one replica");
            check(browser.awaitText("pre", "SEEDS=127.0.0.1:" + nodes.a().port("GOSSIP_PORT")), "one-node");
            nodes.join("node-b");
            nodes.join("node-c");
            browser.awaitText("h1", CALM).click("node-c").awaitText(".row-does", "Too few nodes would remain");
            assertThat(browser.text(".row-does button")).isEqualTo("Close");

            damageAllCopies(browser, nodes);

            nodes.c().terminate();
            check(
                    browser.awaitText(
                            ".headline", "Three replicas need three nodes, so the cluster waits for it to return"),
                    "three-nodes");
            nodes.a().kill();
            browser.awaitText(".headline", "The console waits for news");
        }
    }

    /** No node can queue a copy of such a chunk. So all queues are empty, although a file is lost. */
    private static void damageAllCopies(Browser browser, Daemons nodes) throws IOException {
        try (KeplerCluster cluster = nodes.a().connect()) {
            Bucket box = cluster.createBucket("box");
            box.put("doomed", new byte[200_000], PutOptions.defaults().withDurability(Durability.ALL));
            for (Daemon node : nodes.all()) {
                try (Stream<Path> files = Files.walk(node.dataDirectory().resolve("chunks"))) {
                    Files.writeString(
                            files.filter(Files::isRegularFile).findAny().orElseThrow(),
                            "rot",
                            StandardOpenOption.WRITE);
                }
            }
            ClusterAdmin.of(cluster)
                    .repair()
                    .startAsync(RepairJob.SCRUB, List.of())
                    .join();
            browser.awaitText("h1", "1 file cannot be read");
            box.delete("doomed");
            browser.awaitTrue("!probe.text('h1').includes(%s)", "1 file cannot be read");
        }
    }

    private static String operatorKey(Daemon node) throws IOException {
        return Files.readString(node.dataDirectory().resolve("admin.key")).trim();
    }

    private static void check(Browser browser, String state) {
        browser.assertAccessible(state).screenshot("real-" + state);
    }
}
