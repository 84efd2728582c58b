package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketInfo;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes that have no cluster yet. */
@Tag("long")
class FoundingIT {
    private static final String NAME = "all.example";

    @TempDir
    private Path home;

    /** Its disk is empty. So in a cluster of its own it would not find a single file. */
    @Test
    void aReplacedNodeWithATypoInItsSecretStaysOutOfService() throws Exception {
        try (Daemon member = new Daemon("node-1", home, FreePorts.next(), FreePorts.next(), FreePorts.next());
                Daemon replaced = new Daemon("node-2", home, FreePorts.next(), FreePorts.next(), FreePorts.next())) {
            String seed = "127.0.0.1:" + member.port("GOSSIP_PORT");
            member.with("CLUSTER_SECRET", "you-must-change-this-secret").start();
            replaced.with("SEEDS", seed + ",127.0.0.1:" + replaced.port("GOSSIP_PORT"))
                    .with("CLUSTER_SECRET", "you-must-change-this-secrte")
                    .start();

            String health = await().atMost(Daemons.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> new Http().text(replaced, "/health/ready"), text -> !text.contains("waiting for"));

            assertThat(health).contains("refused by " + seed, "CLUSTER_SECRET");
        }
    }

    /** They listen on three addresses of this machine that share the name, as behind a headless service. */
    @Test
    void nodesWithOneNameThatResolvesLateFoundOneCluster() throws Exception {
        Path hosts = Files.createFile(home.resolve("hosts"));
        List<Daemon> daemons = new ArrayList<>();
        try {
            int gossip = FreePorts.next();
            for (int i = 1; i <= 3; i++) {
                daemons.add(new Daemon("node-" + i, home, FreePorts.next(), gossip, FreePorts.next())
                        .with("BIND_HOST", "127.0.0." + i)
                        .with("SEEDS", NAME + ":" + gossip)
                        .with("JAVA_TOOL_OPTIONS", "-Dsun.net.inetaddr.negative.ttl=0 -Djdk.net.hosts.file=" + hosts)
                        .start());
            }
            List<CompletableFuture<Void>> writes = daemons.stream()
                    .map(daemon -> CompletableFuture.runAsync(() -> createBucket(daemon)))
                    .toList();
            for (Daemon daemon : daemons) {
                await().atMost(Daemons.PATIENCE)
                        .ignoreExceptions()
                        .untilAsserted(
                                () -> assertThat(status(daemon).clusterId()).isEmpty());
            }

            Path resolved = Files.writeString(
                    home.resolve("resolved"), "127.0.0.1 %1$s\n127.0.0.2 %1$s\n127.0.0.3 %1$s\n".formatted(NAME));
            Files.move(resolved, hosts, StandardCopyOption.ATOMIC_MOVE);

            assertThat(writes).allSatisfy(write -> assertThat(write).succeedsWithin(Daemons.PATIENCE));
            for (Daemon daemon : daemons) {
                try (KeplerCluster cluster = daemon.connect()) {
                    assertThat(cluster.buckets())
                            .extracting(BucketInfo::name)
                            .containsExactly("node-1", "node-2", "node-3");
                }
            }
        } finally {
            daemons.forEach(Daemon::close);
        }
    }

    private static ClusterStatus status(Daemon daemon) throws IOException {
        try (KeplerCluster cluster = daemon.connect()) {
            return cluster.status();
        }
    }

    /** Calls the node from its start on. */
    private static void createBucket(Daemon daemon) {
        await().atMost(Daemons.PATIENCE).ignoreExceptions().until(() -> {
            try (KeplerCluster cluster = daemon.connect()) {
                return cluster.createBucket(daemon.label()) != null;
            }
        });
    }
}
