package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.values.VersionId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the lag and the gap of real processes, each once and in its worst case. Both come from timers. */
@Tag("long")
class FollowerIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Test
    void aQuietBucketLagsLittleAndAnotherNodeGoesOnAfterAKill(@TempDir Path home) throws Exception {
        try (KeplerNode site = KeplerNode.start(KeplerOptions.inMemory("site", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            site.cluster().createBucket("copy", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            Bucket copy = site.cluster().bucket("copy");
            Path targets = Files.writeString(
                    home.resolve("targets.json"),
                    "{\"offsite\": {\"kind\": \"kepler\", \"bucket\": \"copy\", \"url\": \"%s\"}}"
                            .formatted(site.httpUri().orElseThrow()));
            try (Daemons nodes = Daemons.start(home, 3, Map.of("TARGETS_FILE", targets.toString()));
                    KeplerCluster cluster = KeplerCluster.connect(String.join(
                            ",", nodes.all().stream().map(Daemon::url).toList()))) {
                Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
                Bucket photos = cluster.createBucket("photos");
                photos.put("before", new byte[] {1});
                mirrors.add("photos", "offsite", MirrorOptions.defaults());
                await().atMost(PATIENCE).until(() -> mirrors.list().get(0).lag().isPresent());

                longestLagOfOneRound(mirrors); // this one includes the first copy, on nodes that load their classes
                assertBelow(Duration.ofSeconds(15), "lag of a quiet bucket", longestLagOfOneRound(mirrors));
                assertBelow(Duration.ofSeconds(20), "gap after kill -9", gapAfterKill(nodes, cluster, copy));
                assertThat(copy.get("before")).containsExactly(1);
            }
        }
    }

    private static void assertBelow(Duration limit, String what, Duration time) {
        System.out.println(what + ": " + time);
        assertThat(time).as(what).isLessThan(limit);
    }

    private static Duration gapAfterKill(Daemons nodes, KeplerCluster cluster, Bucket copy) throws Exception {
        Mirrors mirrors = ClusterAdmin.of(cluster).mirrors();
        // The gap is longest if the holder has just renewed its lease.
        Callable<VersionId> lease = () -> cluster.bucket("kepler-system")
                .find("leases/offsite")
                .orElseThrow()
                .version();
        VersionId before = lease.call();
        await().atMost(PATIENCE).until(lease, now -> !now.equals(before));
        String holder = mirrors.list().get(0).node();
        nodes.all().stream()
                .filter(node -> node.label().equals(holder))
                .findFirst()
                .orElseThrow()
                .kill();
        long killedNanos = System.nanoTime();
        String key = "after-" + killedNanos;
        cluster.bucket("photos").put(key, new byte[] {2});
        await().atMost(PATIENCE).until(() -> copy.exists(key));
        Duration gap = Duration.ofNanos(System.nanoTime() - killedNanos);
        await().atMost(PATIENCE).until(() -> !mirrors.list().get(0).node().equals(holder));
        return gap;
    }

    /** The lag rises until the follower stores its cursor. */
    private static Duration longestLagOfOneRound(Mirrors mirrors) {
        List<Duration> lags = Collections.synchronizedList(new ArrayList<>());
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(250)).until(() -> {
            Duration lag = mirrors.list().get(0).lag().orElseThrow();
            lags.add(lag);
            return Collections.max(lags).minus(lag).toSeconds() >= 3;
        });
        return Collections.max(lags);
    }
}
