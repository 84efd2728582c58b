package io.keplerfs.sim.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link PathsWorkload} on real nodes, through an owner, a member without data, and the remote client. The callers still take
 * turns in virtual time, which stands still during each call to the cluster. No expiry runs here.
 */
@Tag("long")
class PathsOverHttpTest {
    private final List<KeplerNode> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(KeplerNode::close);
    }

    @Test
    void racingCallersSeeADirectory(@TempDir Path directory) throws IOException, InterruptedException {
        InMemoryNetwork network = InMemoryNetwork.create();
        KeplerNode gateway =
                start(options("a", network).dataDirectory(directory).httpPort(0));
        KeplerNode owner = start(options("b", network).seeds("127.0.0.1:4000"));
        start(options("c", network).seeds("127.0.0.1:4000"));
        KeplerNode visitor =
                start(options("visitor", network).seeds("127.0.0.1:4000").ownsData(false));
        try (KeplerCluster remote =
                KeplerCluster.connect(gateway.httpUri().orElseThrow().toString())) {
            List<KeplerCluster> byCaller = List.of(owner.cluster(), visitor.cluster(), remote, remote, owner.cluster());
            Seeds.each(
                    Seeds.count(8),
                    seed -> assertThat(PathsSimulation.run(new OnRealNodes(seed, byCaller), () -> {}).world.violations)
                            .isEmpty());
        }
    }

    private static KeplerOptions.Builder options(String label, InMemoryNetwork network) {
        return KeplerOptions.inMemory(label, network)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
    }

    private KeplerNode start(KeplerOptions.Builder options) throws IOException, InterruptedException {
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(0, node);
        assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
        return node;
    }

    private static final class OnRealNodes extends PathsWorkload {
        private final List<KeplerCluster> byCaller;

        OnRealNodes(long seed, List<KeplerCluster> byCaller) {
            super(new World(seed), "shared-" + seed, Optional.empty());
            this.byCaller = byCaller;
        }

        @Override
        public Connection connect(int caller) {
            KeplerCluster cluster = byCaller.get(caller);
            return new Connection(cluster, () -> true, ClusterAdmin.of(cluster).quotas(), Optional.empty());
        }

        @Override
        public Instant now() {
            return Instant.now();
        }
    }
}
