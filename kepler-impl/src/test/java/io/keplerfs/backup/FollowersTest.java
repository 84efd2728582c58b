package io.keplerfs.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.DefaultWait;
import io.keplerfs.Durability;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Right;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs followers on whole nodes, with their threads, leases and real deliveries. */
@Tag("long")
class FollowersTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final MirrorOptions OPTIONS = MirrorOptions.defaults().withHistory(false);
    private static final byte[] CONTENT = {1};

    private static Mirrors mirrors(KeplerCluster cluster) {
        return ClusterAdmin.of(cluster).mirrors();
    }

    private static List<String> threadsOf(String label) {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("kepler-" + label + "-follow"))
                .toList();
    }

    @Test
    void aClientManagesMirrorsAndEachWayToWatchNamesATargetThatRefusesTheKey() throws Exception {
        try (RealGateways site = RealGateways.withSecret(1);
                RealGateways source = new RealGateways(
                        1,
                        options -> options.clusterSecret(RealGateways.SECRET)
                                .targets(List.of(
                                        Target.kepler("offsite", site.url(0), "nobody", "TOP-SECRET-0123456789")
                                                .withBuckets(List.of("box", "none")),
                                        Target.webhook("hook", site.url(0), "TOP-SECRET"))));
                KeplerCluster client = KeplerCluster.connect(source.url(0), RealGateways.ROOT)) {
            Mirrors mirrors = mirrors(client);
            client.createBucket("other");
            assertThatThrownBy(() -> mirrors.add("box", "ofsite", OPTIONS))
                    .isInstanceOf(NotFoundException.class)
                    .hasMessageContaining("This node has hook, offsite");
            assertThatThrownBy(() -> mirrors.add("none", "offsite", OPTIONS)).isInstanceOf(NotFoundException.class);
            assertThatThrownBy(() -> mirrors.add("other", "offsite", OPTIONS))
                    .isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> mirrors.add("box", "hook", OPTIONS)).hasMessageContaining("takes no mirror");
            assertThatThrownBy(() -> mirrors.pause("box", "offsite")).isInstanceOf(NotFoundException.class);

            assertThat(mirrors.add("box", "offsite", OPTIONS).options()).hasValue(OPTIONS);

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(source.get(0, "/v1/cluster", RealGateways.ROOT).text())
                        .contains("the mirror of box to offsite is retrying")
                        .doesNotContain("TOP-SECRET");
                assertThat(source.get(0, "/metrics", RealGateways.ROOT).text())
                        .contains("kepler_follower_lag_seconds{bucket=\"box\",target=\"offsite\"} +Inf\n")
                        .contains("kepler_follower_stalled{bucket=\"box\",target=\"offsite\"} 1\n");
            });
            assertThat(source.get(
                                    0,
                                    "/v1/mirrors",
                                    source.key(Right.READ, "other").credentials())
                            .text())
                    .isEqualTo("{\"followers\":[]}\n");
            assertThatThrownBy(() -> mirrors.restart("box", "offsite", Mirrors.Start.NOW))
                    .isInstanceOf(InvalidRequestException.class);
            assertThat(mirrors.pause("box", "offsite").state()).isEqualTo(State.PAUSED);
            assertThat(mirrors.resume("box", "offsite").state()).isNotEqualTo(State.PAUSED);
            assertThat(mirrors.remove("box", "offsite")).isTrue();
            assertThat(mirrors.list()).isEmpty();
        }
    }

    @Test
    void aTargetThatNeverAnswersHoldsUpNoPutNoOtherTargetAndNoClose() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                RealGateways site = new RealGateways(1, options -> options)) {
            site.nodes.get(0).cluster().createBucket("photos");
            silent.setSoTimeout((int) PATIENCE.toMillis());
            String url = "http://127.0.0.1:" + silent.getLocalPort();
            KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("held", InMemoryNetwork.create())
                    .targets(List.of(Target.kepler("silent", url, "", ""), Target.kepler("sound", site.url(0), "", "")))
                    .build());
            try (node) {
                Bucket photos = node.cluster().createBucket("photos");
                mirrors(node.cluster()).add("photos", "silent", OPTIONS);
                mirrors(node.cluster()).add("photos", "sound", OPTIONS);
                try (Socket trial = silent.accept();
                        Socket waiting = silent.accept()) {
                    assertThat(trial.getInputStream().read()).isPositive();
                    assertThat(waiting.getInputStream().read()).isPositive();

                    photos.put("file", CONTENT);

                    await().atMost(PATIENCE)
                            .until(() ->
                                    site.nodes.get(0).cluster().bucket("photos").exists("file"));
                    assertThat(mirrors(node.cluster()).list().get(0).warning())
                            .get()
                            .asString()
                            .contains("to silent");
                    assertThat(threadsOf("held")).isNotEmpty();
                    node.close();
                    // The default wait is shorter than the timeout of the request.
                    await().until(() -> threadsOf("held").isEmpty());
                    for (Socket request : List.of(trial, waiting)) {
                        request.setSoTimeout((int) DefaultWait.PATIENCE.toMillis());
                        assertThat(request.getInputStream().readAllBytes())
                                .as("the rest of a request that was broken off")
                                .isNotEmpty();
                    }
                }
            }
        }
    }

    @Test
    void aBucketWithoutARuleCostsNoFurtherMessageAndAnotherNodeTakesOverAfterAClose() throws Exception {
        Queue<String> without = new ConcurrentLinkedQueue<>();
        try (RealGateways plain = counted("plain", without, List.of())) {
            putTwenty(plain);
            assertThat(threadsOf("plain")).isEmpty();
            assertThat(without).noneMatch(message -> message.contains(SystemBucket.NAME));
        }
        Queue<String> with = new ConcurrentLinkedQueue<>();
        try (RealGateways site = new RealGateways(1, options -> options);
                RealGateways source = counted("source", with, List.of(Target.kepler("offsite", site.url(0), "", "")))) {
            Bucket copy = site.nodes.get(0).cluster().createBucket("followed");
            KeplerCluster cluster = source.nodes.get(0).cluster();
            cluster.createBucket("followed");
            mirrors(cluster).add("followed", "offsite", OPTIONS);

            putTwenty(source);
            cluster.bucket("followed").put("first", CONTENT);
            await().atMost(PATIENCE).until(() -> copy.exists("first"));

            // A put that a busy machine stalls needs further rounds. FollowerCostTest counts every put, in virtual
            // time.
            assertThat(Collections.min(messagesOfEachPut(with)))
                    .isPositive()
                    .isEqualTo(Collections.min(messagesOfEachPut(without)));

            FollowerStatus status = mirrors(cluster).list().get(0);
            KeplerNode holder = source.nodes.stream()
                    .filter(node -> node.label().equals(status.node()))
                    .findAny()
                    .orElseThrow();
            holder.close();
            source.nodes.remove(holder);
            source.nodes.get(0).cluster().bucket("followed").put("second", CONTENT);
            await().atMost(PATIENCE).until(() -> copy.exists("second"));
        }
    }

    private static void putTwenty(RealGateways cluster) throws IOException {
        Bucket box = cluster.nodes.get(0).cluster().bucket("box");
        for (int i = 0; i < 20; i++) {
            box.put(unfollowedKey(i), CONTENT, PutOptions.defaults().withDurability(Durability.ALL));
        }
    }

    private static String unfollowedKey(int number) {
        return "unfollowed-key-" + number + ".bin";
    }

    private static List<Long> messagesOfEachPut(Queue<String> requests) {
        return IntStream.range(0, 20)
                .mapToObj(number -> requests.stream()
                        .filter(message -> message.contains(unfollowedKey(number)))
                        .count())
                .toList();
    }

    /** Three nodes, whose requests to each other go into the queue. */
    private static RealGateways counted(String label, Queue<String> requests, List<Target> targets) throws Exception {
        int[] number = {0};
        return new RealGateways(3, options -> {
            Transport real = options.build().transport().orElseThrow().get();
            Transport counting = (Transport) Proxy.newProxyInstance(
                    Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("call")) {
                            requests.add(ISO_8859_1
                                    .decode(((Message) arguments[2]).head().duplicate())
                                    .toString());
                        }
                        return method.invoke(real, arguments);
                    });
            return options.label(label + (number[0]++ == 0 ? "" : number[0]))
                    .transport(() -> counting)
                    .targets(targets);
        });
    }
}
