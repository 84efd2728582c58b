package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.MergeAdvice;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests nodes that find each other through H2, over real sockets. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class JdbcNodesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final byte[] CONTENT = {1, 2, 3};

    private final WatchedPool pool = new WatchedPool("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", true);
    private final List<KeplerNode> nodes = new ArrayList<>();

    @TempDir
    Path home;

    @BeforeEach
    void createTable() throws SQLException {
        JdbcSeeds.createTable(pool.source());
    }

    @AfterEach
    void closeNodes() throws SQLException {
        nodes.forEach(KeplerNode::close);
        pool.sql("SHUTDOWN");
    }

    private KeplerOptions.Builder options(String label, int expectedNodes) {
        return KeplerOptions.local(label, home.resolve(label))
                .httpPort(KeplerOptions.NO_HTTP)
                .fsync(false)
                .expectedNodes(expectedNodes)
                .seedProvider(JdbcSeeds.of(pool.source(), "shop").withLoopback());
    }

    private KeplerNode start(KeplerOptions.Builder options) throws IOException {
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(node);
        return node;
    }

    private static void awaitReason(KeplerNode node, String... parts) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(node.health().reason()).contains(parts));
    }

    /** If hellos waited behind those to the dead, the votes would expire between them. */
    @Test
    @Tag("gate")
    void nodesFormOneClusterAmongDeadRowsAndDeleteTheirOwn() throws Exception {
        try (SilentPorts dead = new SilentPorts(50)) {
            pool.addRows(Duration.ZERO, dead.addresses());
            KeplerNode a = start(options("a", 2));
            KeplerNode b = start(options("b", 2));

            assertThat(a.awaitReady(PATIENCE) && b.awaitReady(PATIENCE)).isTrue();
            assertThat(a.cluster().status().clusterId())
                    .isEqualTo(b.cluster().status().clusterId());

            nodes.forEach(KeplerNode::close);
            assertThat(pool.addresses()).containsExactlyInAnyOrderElementsOf(dead.addresses());
        }
    }

    @Test
    void aMemberRejoinsWithoutTheDatabase() throws Exception {
        KeplerNode a = start(options("a", 3));
        start(options("b", 3));
        KeplerNode c = start(options("c", 3));
        KeplerNode withoutData = start(options("d", 0).ownsData(false));
        for (KeplerNode node : nodes) {
            assertThat(node.awaitReady(PATIENCE)).isTrue();
        }
        await().atMost(PATIENCE).until(() -> a.cluster().status().settled());
        pool.down = true;
        withoutData.cluster().createBucket("files").put("key", CONTENT);

        c.close();
        KeplerNode again = start(options("c", 3));

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(again.health().reason())
                        .startsWith("all members answer")
                        .doesNotContain("database"));
        assertThat(again.cluster().bucket("files").get("key")).isEqualTo(CONTENT);
    }

    @Test
    void aNodeThatIsReadyAloneSaysNothingOfTheDatabase() throws Exception {
        assertThat(start(options("a", 1)).awaitReady(PATIENCE)).isTrue();
        nodes.get(0).close();
        pool.down = true;

        KeplerNode again = start(options("a", 1));

        assertThat(again.awaitReady(PATIENCE)).isTrue();
        assertThat(again.health().reason()).doesNotContain("seed provider");
    }

    @Test
    void anEmptyNodeThatExpectsOnlyItselfWaitsWhileAFreshRowIsSilent() throws Exception {
        try (SilentPorts owner = new SilentPorts(1)) {
            pool.addRows(Duration.ZERO, owner.addresses());
            KeplerNode node = start(options("b", 1));

            assertThat(node.awaitReady(Duration.ofSeconds(6))).isFalse();
            awaitReason(node, owner.addresses().get(0), "may have the data");
        }
    }

    @Test
    void aNodeNeedNotReachItsOwnMappedPort() throws Exception {
        try (SilentPorts mapped = new SilentPorts(1)) {
            int port = Integer.parseInt(mapped.addresses().get(0).replace("127.0.0.1:", ""));

            assertThat(start(options("a", 1).advertiseGossipPort(port)).awaitReady(PATIENCE))
                    .isTrue();
        }
    }

    @Test
    void anInstanceThatHasWaitedForTheDatabaseJoinsTheRunningCluster() throws Exception {
        KeplerNode owner = start(options("a", 1));
        assertThat(owner.awaitReady(PATIENCE)).isTrue();
        owner.cluster().createBucket("files").put("key", CONTENT);
        pool.sql("UPDATE kepler_seeds SET written_millis = written_millis - 180000");
        pool.down = true;
        KeplerNode empty = start(options("b", 1));
        awaitReason(empty, "no connection");

        pool.down = false;

        assertThat(empty.awaitReady(PATIENCE.multipliedBy(2))).isTrue();
        assertThat(empty.cluster().bucket("files").get("key")).isEqualTo(CONTENT);
    }

    @Test
    void afterAForgottenVolumeANodeWaitsForTheStatementAndTheFormerClusterCanStillMerge() throws Exception {
        KeplerNode old = start(options("a", 1));
        assertThat(old.awaitReady(PATIENCE)).isTrue();
        String former =
                "remembers the cluster " + old.cluster().status().clusterId().orElseThrow();
        old.cluster().createBucket("files").put("old", CONTENT);
        old.close();

        KeplerNode second = start(options("b", 1));
        awaitReason(second, "founds no cluster", former);

        pool.sql("DELETE FROM kepler_seeds WHERE label = 'shop'");
        assertThat(second.awaitReady(PATIENCE.multipliedBy(2))).isTrue();
        second.cluster().createBucket("files").put("new", CONTENT);
        String clusters = "SELECT address FROM kepler_seeds WHERE label = 'shop'";
        await().atMost(PATIENCE).until(() -> pool.sql(clusters).size() == 1);

        KeplerNode back = start(options("a", 1));
        await().atMost(PATIENCE.multipliedBy(3)).until(() -> MergeAdvice.follow(back.cluster()));
        await().atMost(PATIENCE.multipliedBy(3)).untilAsserted(() -> {
            assertThat(pool.sql(clusters)).hasSize(1);
            assertThat(second.health().reason() + back.health().reason()).doesNotContain("remembers");
        });
    }

    @Test
    void aWaitingNodeSaysWhy() throws Exception {
        pool.sql("DROP TABLE kepler_seeds");
        pool.down = true;
        KeplerNode node = start(options("a", 3));
        awaitReason(node, "no connection to the database: nobody listens");
        assertThat(node.health().reason()).doesNotContain("tiger");

        pool.down = false;
        awaitReason(node, "cannot use the table kepler_seeds");

        try (SilentPorts dead = new SilentPorts(1)) {
            JdbcSeeds.createTable(pool.source());
            pool.addRows(Duration.ZERO, dead.addresses());
            awaitReason(node, "does not name this node");
            assertThat(node.awaitReady(Duration.ofSeconds(20))).isFalse();
            awaitReason(
                    node,
                    "waiting for 2 of 3",
                    "No answer from " + dead.addresses().get(0));
        }
        assertThat(node.health().reason()).doesNotContain("kepler_seeds");
    }

    @Test
    void aRowLetsNobodyInWithoutTheSecret() throws Exception {
        start(options("a", 1).clusterSecret("correct-horse-battery-staple"));
        KeplerNode stranger = start(options("b", 2).clusterSecret("another-long-phrase-of-words"));

        awaitReason(stranger, "refused by");
        assertThat(stranger.health().ready()).isFalse();
    }

    @Test
    void aDriverThatHangsHoldsOneConnectionAndNeitherStartNorClose() throws Exception {
        pool.answers.acquire();
        try {
            KeplerNode node = start(options("a", 3));
            awaitReason(node, "has not answered for");
            node.close();

            assertThat(pool.answers.getQueueLength()).isOne();
            assertThat(pool.mostHeld).hasValue(1);
        } finally {
            pool.answers.release();
        }
        await().atMost(PATIENCE).until(() -> pool.held.get() == 0);
    }
}
