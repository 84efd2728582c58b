package io.keplerfs.sim.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.mirror.MirrorDelivery;
import io.keplerfs.backup.site.SourceNode;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.FollowerState;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimFollowers;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.Target;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the times that follow from the timers of whole nodes. A busy machine cannot change virtual time. */
class VirtualTimeLimitsTest {
    private static final Target OFFSITE = Target.kepler("offsite", "http://offsite.invalid", "", "");
    private static final String BUCKET = World.BUCKET;

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2})
    void aCallOnANewNodeEndsWithinFiveSeconds(long seed) {
        ClustersApart apart = new ClustersApart(seed, List.of(3));
        WholeNode late = apart.newNode(false);
        for (WholeNode member : apart.clusters.get(0)) {
            apart.world.network().cut(late.id(), member.id());
            apart.world.network().cut(member.id(), late.id());
        }
        late.start();
        apart.until(late::isServing);
        CompletableFuture<Bucket> created = late.cluster().createBucketAsync("late");
        apart.pass(Duration.ofSeconds(1));
        assertThat(created).isNotDone();

        apart.meet();
        apart.pass(Duration.ofSeconds(5));

        assertThat(created).isCompleted();
    }

    @Tag("long")
    @Tag("busy")
    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2})
    void aQuietBucketLagsBelowFifteenSecondsAndAnotherNodeGoesOnWithinTwenty(long seed) throws Exception {
        ClustersApart apart = new ClustersApart(seed, List.of(3, 1));
        List<WholeNode> source = apart.clusters.get(0);
        WholeNode site = apart.clusters.get(1).get(0);
        WholeNode first = source.get(0);
        List<Throwable> bugs = new ArrayList<>();
        try (SimThreads threads = new SimThreads()) {
            startMirror(apart, threads, bugs);
            apart.put(first, "before", "1");
            apart.until(() -> apart.read(site, "before").equals("1"));
            apart.until(() -> state(apart, first).completeMillis().isPresent());

            for (int second = 0; second < 30 + seed; second++) {
                apart.pass(Duration.ofSeconds(1));
                long completeMillis = state(apart, first).completeMillis().orElseThrow();
                assertThat(first.life().time().millis() - completeMillis)
                        .as("lag in ms")
                        .isLessThan(15_000);
            }

            int holder = source.stream()
                    .map(WholeNode::name)
                    .toList()
                    .indexOf(state(apart, first).node());
            source.get(holder).crash();
            var put = ClustersApart.files(source.get((holder + 1) % 3)).putAsync("after", "2".getBytes(UTF_8));
            apart.pass(Duration.ofSeconds(20));

            assertThat(put).isCompleted();
            assertThat(apart.read(site, "after"))
                    .as("the copy, 20 s after the crash")
                    .isEqualTo("2");
        }
        assertThat(bugs).isEmpty();
    }

    @Test
    void afterTheLossOfAllNodesTheMirrorHasEveryFileThatWasOlderThanTheLag() throws Exception {
        ClustersApart apart = new ClustersApart(0, List.of(3, 1));
        List<WholeNode> source = apart.clusters.get(0);
        WholeNode first = source.get(0);
        WholeNode site = apart.clusters.get(1).get(0);
        List<Long> acknowledgedMillis = new ArrayList<>();
        List<Throwable> bugs = new ArrayList<>();
        try (SimThreads threads = new SimThreads()) {
            startMirror(apart, threads, bugs);
            for (int file = 0; file < 60; file++) {
                if (file == 40) {
                    // The mirror falls behind, and must not claim otherwise.
                    site.crash();
                }
                apart.put(source.get(file % 3), "file " + file, "content " + file);
                acknowledgedMillis.add(first.life().time().millis());
                apart.pass(Duration.ofMillis(700));
            }
            long completeMillis = state(apart, first).completeMillis().orElseThrow();

            source.forEach(WholeNode::crash);
            site.start();
            apart.until(site::isServing);

            int older = (int) acknowledgedMillis.stream()
                    .filter(millis -> millis < completeMillis)
                    .count();
            assertThat(older).isPositive();
            for (int file = 0; file < older; file++) {
                assertThat(apart.read(site, "file " + file)).isEqualTo("content " + file);
            }
        }
        assertThat(bugs).isEmpty();
    }

    static void startMirror(ClustersApart apart, SimThreads threads, List<Throwable> bugs)
            throws ReflectiveOperationException {
        WholeNode first = apart.clusters.get(0).get(0);
        KeplerCluster site = threads.blocking(apart.clusters.get(1).get(0).cluster());
        MirrorOptions options = MirrorOptions.defaults().withHistory(false);
        apart.await(threads.start(
                first.life(),
                () -> threads.blocking(first.cluster())
                        .changeBucket(BUCKET, FollowRule.mirror(OFFSITE.name(), 1, options)::addTo)));
        SimFollowers followers = new SimFollowers(threads, BUCKET, bugs::add);
        followers.ttl = ttlOfRealNodes();
        for (WholeNode node : apart.clusters.get(0)) {
            SourceNode start = new SourceNode(node.life().random().nextLong(), () -> 0);
            followers.start(
                    node,
                    OFFSITE,
                    (cluster, bucket, rule, link) ->
                            new MirrorDelivery(cluster, bucket, options, new KeplerSite(site, BUCKET), link, start));
        }
    }

    private static Duration ttlOfRealNodes() throws ReflectiveOperationException {
        Field ttl = Class.forName("io.keplerfs.backup.TargetFollower").getDeclaredField("TTL");
        ttl.setAccessible(true);
        return (Duration) ttl.get(null);
    }

    private static FollowerState state(ClustersApart apart, WholeNode node) {
        CompletableFuture<byte[]> stored =
                node.cluster().bucket(SystemBucket.NAME).getAsync(SystemBucket.state(OFFSITE.name(), BUCKET));
        apart.loop.runUntil(stored::isDone, Duration.ofHours(1));
        return FollowerState.fromBytes(stored.join()).orElseThrow();
    }
}
