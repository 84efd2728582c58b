package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.NodeAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node opens only the ports that its options ask for. */
class EmbeddedPortsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final NodeAddress NO_PORTS = new NodeAddress("127.0.0.1", 0, 0, 0);

    @TempDir
    private Path home;

    private KeplerOptions.Builder local(String label) {
        return KeplerOptions.local(label, home.resolve(label)).fsync(false);
    }

    @Test
    void aSingleNodeOpensNoPortAndKeepsItsFiles() throws Exception {
        byte[] large = new byte[500_000];
        try (KeplerNode node = KeplerNode.start(local("a").build().toBuilder().build())) {
            assertThat(node.address()).isEqualTo(NO_PORTS);
            assertThat(node.httpUri()).isEmpty();
            node.cluster().createBucket("reports").put("large", large);
        }

        KeplerOptions defaults =
                KeplerOptions.builder().dataDirectory(home.resolve("a")).build();
        try (KeplerNode node = KeplerNode.start(defaults)) {
            assertThat(node.address()).isEqualTo(NO_PORTS);
            assertThat(node.cluster().bucket("reports").get("large")).isEqualTo(large);
        }
    }

    @Test
    void theHttpPortOpensNoOther() throws Exception {
        try (KeplerNode node = KeplerNode.start(local("a").httpPort(0).build())) {
            assertThat(node.httpUri()).isPresent();
            assertThat(node.address().gossipPort()).isZero();
            assertThat(node.address().transferPort()).isZero();
        }
    }

    @Test
    void aNodeThatExpectsOthersOpensOnlyThePortsForThem() throws Exception {
        List<UnaryOperator<KeplerOptions.Builder>> reasons = List.of(
                options -> options.gossipPort(0),
                options -> options.transferPort(0),
                options -> options.clusterSecret("correct horse battery staple"),
                options -> options.seedProvider(List::of),
                options -> options.expectedNodes(3));

        for (int i = 0; i < reasons.size(); i++) {
            KeplerOptions options = reasons.get(i).apply(local("node-" + i)).build();
            try (KeplerNode node = KeplerNode.start(options.toBuilder().build())) {
                assertThat(node.address().gossipPort()).as("reason %d", i).isPositive();
                assertThat(node.address().transferPort()).isPositive();
                assertThat(node.httpUri()).isEmpty();
            }
        }
    }

    @Test
    void aSingleNodeCanGrowAndThenKeepsItsPorts() throws Exception {
        try (KeplerNode alone = KeplerNode.start(local("a").build())) {
            alone.cluster().createBucket("reports").put("first", new byte[] {1});
        }
        try (KeplerNode first = KeplerNode.start(local("a").gossipPort(0).build());
                KeplerNode second = KeplerNode.start(local("b")
                        .seeds("127.0.0.1:" + first.address().gossipPort())
                        .build())) {
            assertThat(second.awaitReady(PATIENCE)).isTrue();
            assertThat(second.cluster().bucket("reports").get("first")).containsExactly(1);
        }

        try (KeplerNode first = KeplerNode.start(local("a").build())) {
            assertThat(first.address().gossipPort()).isPositive();
        }
    }
}
