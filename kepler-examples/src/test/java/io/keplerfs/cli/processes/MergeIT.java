package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketInfo;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.cli.content.SeededStream;
import io.keplerfs.cli.daemon.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts three processes that know nothing of each other, and lets them meet. */
@Tag("long")
class MergeIT {
    private static final int BYTES = 9_000_000;

    @TempDir
    private Path home;

    private final List<Daemon> daemons = new ArrayList<>();

    @AfterEach
    void stop() {
        daemons.forEach(Daemon::close);
    }

    @Test
    void threeClustersOfOneNodeBecomeOneWithTheFilesOfAll() throws Exception {
        for (String label : List.of("node-a", "node-b", "node-c")) {
            Daemon alone = new Daemon(label, home, FreePorts.next(), FreePorts.next(), FreePorts.next()).start();
            daemons.add(alone);
            await(label + " stores a file")
                    .atMost(Daemons.PATIENCE)
                    .failFast(alone::requireRunning)
                    .ignoreExceptions()
                    .until(() -> {
                        try (KeplerCluster cluster = alone.connect()) {
                            cluster.createBucket(label).put("file", new SeededStream(label.hashCode(), BYTES));
                            cluster.createBucket("shared").put(label, label.getBytes());
                            return true;
                        }
                    });
        }

        for (Daemon daemon : daemons.subList(1, 3)) {
            daemon.terminate();
            daemon.with("SEEDS", "127.0.0.1:" + daemons.get(0).port("GOSSIP_PORT"))
                    .start();
        }

        // The first merge can end the cluster that the second command has named. Health then asks again.
        AtomicInteger commands = new AtomicInteger();
        await("the commands that health asks for make one cluster")
                .atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .until(() -> {
                    try (KeplerCluster cluster = daemons.get(0).connect()) {
                        commands.addAndGet(MergeAdvice.follow(cluster) ? 1 : 0);
                        return cluster.status().members().stream()
                                        .filter(member -> member.owner())
                                        .count()
                                == 3;
                    }
                });
        assertThat(commands).hasValueGreaterThanOrEqualTo(2);
        for (Daemon daemon : daemons) {
            await(daemon.label() + " has everything")
                    .atMost(Daemons.PATIENCE)
                    .failFast(daemon::requireRunning)
                    .ignoreExceptions()
                    .untilAsserted(() -> assertComplete(daemon));
        }
    }

    private void assertComplete(Daemon daemon) throws Exception {
        try (KeplerCluster cluster = daemon.connect()) {
            ClusterStatus status = cluster.status();
            assertThat(status.settled()).isTrue();
            assertThat(status.members()).filteredOn(member -> member.owner()).hasSize(3);
            assertThat(cluster.buckets())
                    .extracting(BucketInfo::name)
                    .containsExactlyInAnyOrder("node-a", "node-b", "node-c", "shared");
            assertThat(cluster.bucket("shared").list(""))
                    .extracting(file -> file.key())
                    .containsExactly("node-a", "node-b", "node-c");
            for (Daemon other : daemons) {
                String label = other.label();
                assertThat(cluster.bucket(label).get("file"))
                        .isEqualTo(new SeededStream(label.hashCode(), BYTES).readAllBytes());
            }
        }
    }
}
