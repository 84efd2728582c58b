package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.slf4j.LoggerFactory;

/** Tests that nodes say truthfully when the next one may be stopped, and that the cluster then survives its stop. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class RollingUpdateTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final List<String> LABELS = List.of("a", "b", "c");

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    private KeplerNode start(KeplerOptions.Builder options) throws IOException {
        if (!nodes.isEmpty()) {
            options.seeds("127.0.0.1:4000");
        }
        KeplerNode node = KeplerNode.start(options.chunkSizeBytes(64 * 1024).build());
        nodes.add(node);
        return node;
    }

    private void startThree() throws Exception {
        for (String label : LABELS) {
            start(KeplerOptions.inMemory(label, network));
        }
        awaitRedundant();
    }

    private void awaitRedundant() throws InterruptedException {
        for (KeplerNode node : nodes) {
            assertThat(node.awaitRedundant(3, PATIENCE))
                    .as(() -> node.health().reason())
                    .isTrue();
        }
    }

    @Test
    @Tag("promise")
    void emptyNodesReplaceAllOthersOneByOneWithoutLosingAFile() throws Exception {
        startThree();
        nodes.get(0).cluster().createBucket(Load.BUCKET).put("base", new byte[100_000]);
        Load load = Load.start(nodes, List.of("base"));
        try {
            for (String label : LABELS) {
                KeplerNode old = nodes.remove(0);
                load.use(nodes);
                old.close();
                start(KeplerOptions.inMemory(label, network));
                awaitRedundant();
                load.use(nodes);
            }
        } finally {
            load.stop();
        }

        assertThat(load.errors()).isEmpty();
        assertThat(load.writes()).isPositive();
        assertThat(nodes.get(0).cluster().members())
                .filteredOn(member -> member.owner())
                .hasSize(3);
        load.written()
                .forEach((key, bytes) -> nodes.forEach(
                        node -> assertThat(Load.readNow(node, key)).isEqualTo(bytes)));
    }

    /** Its directory may be empty because the disk is not mounted. */
    @Test
    void theLogWarnsWhenAnEmptyNodeTakesThePlaceOfAnOlderOne() throws Exception {
        startThree();
        Logger logger = (Logger) LoggerFactory.getLogger("io.keplerfs.cluster.view.Views");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        KeplerNode old = nodes.remove(1);
        try {
            old.close();
            start(KeplerOptions.inMemory("b", network));
            awaitRedundant();
        } finally {
            logger.detachAppender(log);
        }

        String place = "new node " + nodes.get(2).id() + " takes the place of node " + old.id();
        assertThat(log.list)
                .filteredOn(event -> event.getLevel() == Level.WARN)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anySatisfy(line -> assertThat(line).startsWith(place).contains("not mounted"));
    }

    @Test
    void noNodeMayBeStoppedWhileOneIsDownOrHasNotCompared() throws Exception {
        startThree();
        KeplerNode other = nodes.get(0);
        KeplerNode gone = nodes.remove(2);

        gone.close();
        assertThat(other.health().redundant()).isFalse();
        assertThat(other.health().ready()).isTrue();
        assertThat(other.health().reason()).isEqualTo("no answer from c");

        KeplerNode back = start(KeplerOptions.inMemory("c", network));
        assertThat(back.health().redundant()).isFalse();
        assertThat(other.health().redundant()).isFalse();
        awaitRedundant();
    }

    @Test
    void aNodeThatAnnouncesItsStopIsNotReadyButGoesOnServing() throws Exception {
        startThree();
        KeplerNode stopping = nodes.get(2);

        NodeAdmin.of(stopping).announceStop();

        assertThat(stopping.health().ready()).isFalse();
        assertThat(stopping.health().live()).isTrue();
        assertThat(stopping.health().reason()).isEqualTo("this node is stopping");
        assertThat(nodes.get(0).health().ready()).isTrue();
        assertThat(nodes.get(0).health().redundant()).isFalse();
        assertThat(nodes.get(0).health().reason()).isEqualTo("c is stopping");
        stopping.cluster().createBucket(Load.BUCKET).put("late", new byte[100_000]);
        assertThat(Load.read(stopping, "late")).hasSize(100_000);
    }

    @Test
    void allSilentNodesAreNamedByTheirLabels() throws Exception {
        startThree();
        nodes.get(1).close();
        nodes.get(2).close();

        assertThat(ClusterAdmin.of(nodes.get(0).cluster()).views().status().obstacle())
                .contains("no answer from b", "no answer from c");
        assertThatThrownBy(() -> nodes.get(0).cluster().createBucket(Load.BUCKET))
                .isInstanceOf(UnavailableException.class)
                .hasMessageMatching(".*2 of 3 owners are needed, but these cannot be reached: (b, c|c, b)\\..*");
    }

    @Test
    void noNodeMayBeStoppedWhileAnyNodeOwesACopy() throws Exception {
        Store store = new MemoryStore(new NodeId(UUID.randomUUID()), Runnable::run, () -> 1);
        start(KeplerOptions.inMemory("a", network));
        start(KeplerOptions.inMemory("b", network).store(() -> store));
        start(KeplerOptions.inMemory("c", network));
        awaitRedundant();
        QueueRow hint = new QueueRow("manifest", new byte[0], store.nodeId(), 1, "test", 0, 0, Long.MAX_VALUE);

        store.write(tables -> {
            tables.enqueue(hint);
            return true;
        });
        assertThat(nodes.get(0).health().redundant()).isFalse();
        assertThat(nodes.get(0).health().reason()).isEqualTo("b has files that another node lacks");

        store.write(tables -> {
            tables.dequeue(hint.kind(), hint.id(), hint.target());
            return true;
        });
        assertThat(nodes.get(0).health().redundant()).isTrue();
    }

    /** The first owner that remains should send a chunk to a new owner. Here it has lost it, and another one must. */
    @Test
    void noNodeMayBeStoppedBeforeANewOwnerHasTheChunksThatOnlyOneNodeHas() throws Exception {
        startThree();
        Store forgetful = new MemoryStore(new NodeId(UUID.randomUUID()), Runnable::run, () -> 1);
        nodes.remove(0).close();
        start(KeplerOptions.inMemory("a", network).store(() -> forgetful));
        awaitRedundant();
        Bucket bucket = nodes.get(0).cluster().createBucket(Load.BUCKET);
        List<ChunkId> chunks = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            byte[] content = new byte[20_000 + i];
            bucket.put("file-" + i, content, PutOptions.defaults().withDurability(Durability.ALL));
            chunks.add(ChunkId.of(ByteBuffer.wrap(content)));
        }
        forgetful.write(tables -> {
            chunks.forEach(chunk -> tables.removeReferences(chunk, 1));
            return true;
        });
        Store empty = new MemoryStore(new NodeId(UUID.randomUUID()), Runnable::run, () -> 1);

        nodes.remove(0).close();
        start(KeplerOptions.inMemory("b", network).store(() -> empty));
        awaitRedundant();

        assertThat(chunks)
                .allMatch(chunk ->
                        empty.read(tables -> tables.chunk(chunk).isPresent()).join());
    }

    @Test
    void aSecondLiveNodeOfTheSameNameIsToldWhyItStaysOut() throws Exception {
        startThree();

        KeplerNode second = start(KeplerOptions.inMemory("b", network));

        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(second.health().reason())
                        .startsWith("node " + nodes.get(1).id())
                        .contains("has the same name b and still answers"));
        assertThat(second.health().ready()).isFalse();
        nodes.get(1).close();
        assertThat(second.awaitReady(PATIENCE)).isTrue();
    }

    /** Drained nodes keep their disks, and bring back the missing copies when they are started again. */
    @Test
    void threeNodesBecomeOneAndThreeAgain(@TempDir Path home) throws Exception {
        for (String label : LABELS) {
            start(onDisk(home, label));
        }
        awaitRedundant();
        KeplerNode stays = nodes.get(0);
        stays.cluster().createBucket(Load.BUCKET).put("three", new byte[100_000]);

        for (int left = 2; left > 0; left--) {
            KeplerNode leaving = nodes.remove(left);
            leaving.drain(chunks -> {});
            leaving.close();
        }
        stays.cluster().bucket(Load.BUCKET).put("one", new byte[200_000]);
        assertThat(Load.read(stays, "three")).hasSize(100_000);
        assertThat(stays.health().reason()).isEqualTo("1 of 3 nodes own data");
        assertThatThrownBy(() -> stays.drain(chunks -> {})).hasMessageContaining("the only node that owns data");

        start(onDisk(home, "b"));
        start(onDisk(home, "c"));
        awaitRedundant();
        nodes.remove(stays);
        stays.close();
        assertThat(Load.read(nodes.get(0), "three")).hasSize(100_000);
        assertThat(Load.read(nodes.get(1), "one")).hasSize(200_000);
    }

    @Test
    void aNodeThatRestartsAloneIsNotReadyBeforeAMajorityIsBack(@TempDir Path home) throws Exception {
        for (String label : LABELS) {
            start(onDisk(home, label));
        }
        awaitRedundant();
        nodes.forEach(KeplerNode::close);
        nodes.clear();

        KeplerNode alone = start(onDisk(home, "a"));
        assertThat(alone.awaitReady(Duration.ofSeconds(1))).isFalse();
        assertThat(alone.health().reason()).startsWith("no answer from ").contains("b", "c");

        start(onDisk(home, "b"));
        assertThat(alone.awaitReady(PATIENCE)).isTrue();
    }

    @Test
    void aNewNodeNamesTheMembersWithoutWhichItCannotJoin() throws Exception {
        startThree();
        nodes.get(1).close();
        nodes.get(2).close();

        KeplerNode empty = start(KeplerOptions.inMemory("b", network));

        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(empty.health().reason())
                        .startsWith("waiting until the cluster of 3 nodes lets this one in")
                        .contains("no answer from c.", "force-view"));
    }

    private KeplerOptions.Builder onDisk(Path home, String label) {
        return KeplerOptions.local(label, home.resolve(label))
                .transport(network::newTransport)
                .membership(network::newMembership)
                .httpPort(KeplerOptions.NO_HTTP)
                .minimumOwners(1);
    }
}
