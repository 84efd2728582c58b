package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.cluster.view.Survivors;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.LoggerFactory;

/** Loses disks, lets their replacements found a cluster, and brings the other nodes back. Each letter is a node. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class SurvivorsTest {
    private static final byte[] OLD = DiskCluster.content(1, 1);
    private static final byte[] NEW = DiskCluster.content(2, 1);
    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger(Survivors.class);
    private static final ListAppender<ILoggingEvent> LOG = new ListAppender<>();

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    private List<KeplerNode> survivors;
    private List<KeplerNode> replacements;

    @BeforeAll
    static void recordWarnings() {
        LOG.list = new CopyOnWriteArrayList<>();
        LOG.start();
        LOGGER.addAppender(LOG);
        // A simulation that runs meanwhile silences the loggers above this one.
        LOGGER.setLevel(Level.WARN);
    }

    @AfterAll
    static void stopRecording() {
        LOGGER.detachAppender(LOG);
        LOGGER.setLevel(null);
    }

    private static List<String> warningsOf(String clusterId) {
        return LOG.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains(clusterId))
                .toList();
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    private static ConditionFactory eventually() {
        return Awaitility.await().atMost(Duration.ofSeconds(90));
    }

    /** Starts nodes that see each other and no other node. They are in three zones. */
    private List<KeplerNode> found(String labels, int gossipPort) throws IOException {
        List<Store> stores =
                labels.chars().mapToObj(label -> network.newStore()).toList();
        network.split(stores.stream().map(Store::nodeId).collect(Collectors.toSet()));
        List<KeplerNode> cluster = new ArrayList<>();
        for (Store store : stores) {
            char label = labels.charAt(cluster.size());
            var options = KeplerOptions.inMemory(String.valueOf(label), network)
                    .zone("hall-" + label % 3)
                    .gossipPort(gossipPort)
                    .seeds(Stream.of(4000, gossipPort)
                            .distinct()
                            .map(port -> "127.0.0.1:" + port)
                            .toList())
                    .expectedNodes(stores.size())
                    .store(() -> store);
            cluster.add(KeplerNode.start(options.build()));
            nodes.add(cluster.get(cluster.size() - 1));
        }
        awaitOwners(cluster);
        return cluster;
    }

    private static void awaitOwners(List<KeplerNode> cluster) {
        eventually().ignoreExceptions().untilAsserted(() -> {
            for (KeplerNode node : cluster) {
                assertThat(node.health().ready()).isTrue();
                assertThat(node.cluster().status().settled()).isTrue();
                assertThat(node.cluster().status().members())
                        .filteredOn(member -> member.owner())
                        .extracting(member -> member.id())
                        .containsExactlyInAnyOrderElementsOf(
                                cluster.stream().map(KeplerNode::id).toList());
            }
        });
    }

    /** Stores the old file, loses all nodes but the first ones, and starts the replacements where those cannot see them. */
    private void lose(String before, int surviving, String replacing) throws IOException {
        List<KeplerNode> old = found(before, 4000);
        old.get(0)
                .cluster()
                .createBucket("files")
                .put("old", OLD, PutOptions.defaults().withDurability(Durability.ALL));
        // So each of five nodes has some registers.
        Bucket spread = old.get(0).cluster().createBucket("spread");
        for (int i = 0; i < 64; i++) {
            spread.put("file-" + i, new byte[1], PutOptions.defaults().withDurability(Durability.ALL));
        }
        survivors = old.subList(0, surviving);
        old.subList(surviving, old.size()).forEach(KeplerNode::close);
        replacements = found(replacing, 4001);
    }

    private Bucket writeNewFile() throws IOException {
        Bucket bucket = replacements.get(0).cluster().createBucket("files");
        bucket.put("new", NEW);
        return bucket;
    }

    private void awaitSuspended(String advice) {
        network.unite();
        for (KeplerNode node : replacements) {
            eventually().untilAsserted(() -> assertThat(node.health().reason()).contains(advice));
            assertThat(node.health().ready()).isFalse();
            assertThat(node.health().live()).isTrue();
        }
    }

    private void force() throws IOException {
        ClusterAdmin.of(survivors.get(0).cluster())
                .views()
                .force(survivors.stream().map(KeplerNode::id).toList());
    }

    private List<KeplerNode> all() {
        return Stream.concat(survivors.stream(), replacements.stream()).toList();
    }

    /** A suspended node takes the command too. */
    private void orderMerge() {
        eventually()
                .ignoreExceptions()
                .until(() -> MergeAdvice.follow(replacements.get(0).cluster()));
    }

    /** No node may deny the old file on the way. */
    private void awaitMerged(Optional<UUID> cluster, String... keys) throws IOException {
        eventually()
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptionsInstanceOf(UnavailableException.class)
                .until(() -> {
                    for (KeplerNode node : replacements) {
                        assertThat(node.cluster().bucket("files").get("old")).isEqualTo(OLD);
                    }
                    return true;
                });
        awaitOwners(all());
        for (KeplerNode node : all()) {
            assertThat(node.cluster().status().clusterId()).isEqualTo(cluster);
            eventually()
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(node.cluster().bucket("files").list(""))
                                    .extracting(FileInfo::key)
                                    .containsExactly(keys));
        }
    }

    @Test
    void replacementsServeNothingUntilTheSurvivorIsForcedAndThenEverything() throws IOException {
        lose("abc", 1, "bc");
        Bucket bucket = writeNewFile();
        Optional<UUID> cluster = survivors.get(0).cluster().status().clusterId();

        awaitSuspended("run on a: kepler force-view --survivors a --i-accept-data-loss");

        assertThat(survivors.get(0).health().reason()).contains("force-view");
        eventually()
                .untilAsserted(() -> assertThat(survivors.get(0).health().reason())
                        .contains("Nodes outside this cluster have called"));
        assertThatThrownBy(() -> ClusterAdmin.of(replacements.get(0).cluster())
                        .views()
                        .force(replacements.stream().map(KeplerNode::id).toList()))
                .hasMessageContaining("Run the command on the survivor");
        assertThat(List.<ThrowingCallable>of(
                        () -> bucket.get("old"),
                        () -> bucket.head("old", GetOptions.defaults().withConsistency(Consistency.LOCAL)),
                        () -> bucket.listPage(ListOptions.prefix("")),
                        () -> bucket.listPage(ListOptions.prefix("").withConsistency(Consistency.LOCAL)),
                        () -> bucket.changePage(Optional.empty()),
                        () -> bucket.put("old", NEW, PutOptions.ifAbsent()),
                        () -> bucket.delete("old"),
                        () -> replacements.get(1).cluster().buckets(),
                        () -> replacements.get(1).cluster().bucket("other").get("old")))
                .allSatisfy(call -> assertThatThrownBy(call)
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("force-view"));
        force();
        orderMerge();
        awaitMerged(cluster, "new", "old");
        assertThat(survivors.get(0).cluster().bucket("files").get("new")).isEqualTo(NEW);
    }

    @Test
    void replacementsJoinASurvivorThatWasForcedBeforeTheyMet() throws IOException {
        lose("abc", 1, "bc");
        writeNewFile();
        Optional<UUID> cluster = survivors.get(0).cluster().status().clusterId();
        force();
        awaitOwners(survivors);

        network.unite();
        orderMerge();

        awaitOwners(all());
        awaitMerged(cluster, "new", "old");
    }

    @Test
    void emptyReplacementsAreSuspendedHoweverManyTheyAre() throws IOException {
        lose("abc", 1, "bcd");
        // Nodes do this at their start if their settings name the bucket.
        replacements.get(0).cluster().createBucket("files");
        Optional<UUID> cluster = survivors.get(0).cluster().status().clusterId();

        awaitSuspended("--survivors a ");
        assertThat(ClusterAdmin.of(replacements.get(0).cluster())
                        .upgrade()
                        .status()
                        .members())
                .hasSize(3);
        assertThat(ClusterAdmin.of(replacements.get(0).cluster())
                        .views()
                        .status()
                        .obstacle())
                .contains("force-view");
        force();

        awaitMerged(cluster, "old");
    }

    @Test
    void theAdviceNamesAllSurvivorsOfFiveNodes() throws IOException {
        lose("abcde", 2, "cde");
        writeNewFile();
        Optional<UUID> cluster = survivors.get(0).cluster().status().clusterId();

        awaitSuspended("If the disks of c,d,e are lost for good, run on a: kepler force-view --survivors a,b ");
        force();
        orderMerge();

        // The lost nodes may have had all copies of the old file.
        awaitOwners(all());
        assertThat(replacements.get(0).cluster().status().clusterId()).isEqualTo(cluster);
        eventually()
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(
                                survivors.get(0).cluster().bucket("files").get("new"))
                        .isEqualTo(NEW));
    }

    @Test
    void oneReplacementJoinsTheMajorityWithoutAForcedView() throws IOException {
        lose("abc", 2, "c");
        writeNewFile();
        Optional<UUID> cluster = survivors.get(0).cluster().status().clusterId();

        network.unite();

        eventually()
                .untilAsserted(() -> assertThat(warningsOf(cluster.orElseThrow().toString()))
                        .anyMatch(line -> line.contains("serves no calls: the files are in the earlier cluster")));
        orderMerge();

        awaitMerged(cluster, "new", "old");
    }

    @Test
    void replacementsServeAgainWhenTheSurvivorIsStopped() throws IOException {
        lose("abc", 1, "bc");
        Bucket bucket = writeNewFile();
        awaitSuspended("force-view");

        survivors.get(0).close();

        awaitOwners(replacements);
        assertThat(bucket.get("new")).isEqualTo(NEW);
        assertThatThrownBy(() -> bucket.get("old")).isInstanceOf(NotFoundException.class);
    }

    @Test
    void aNodeThatWasGivenUpStopsNoCluster() throws IOException {
        lose("abcde", 1, "abc");
        Bucket bucket = writeNewFile();
        String stale =
                survivors.get(0).cluster().status().clusterId().orElseThrow().toString();

        network.unite();

        eventually()
                .untilAsserted(() -> assertThat(warningsOf(stale))
                        .hasSameSizeAs(replacements)
                        .allMatch(line -> line.contains("stays in service")));
        assertThat(replacements).allMatch(node -> node.health().ready());
        assertThat(bucket.get("new")).isEqualTo(NEW);
    }
}
