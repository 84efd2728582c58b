package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests three nodes of which some have full disks: which calls work, which are refused, and the messages. */
@Tag("long")
class FullDisksTest {
    private static final int CHUNK = 64 * 1024;
    private static final long TOTAL = 1L << 30;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final RetentionTimes HASTY = new RetentionTimes(
            Duration.ofMillis(200),
            Duration.ofDays(1),
            Duration.ofDays(1),
            Duration.ofSeconds(1),
            Duration.ofDays(1),
            Duration.ofDays(7),
            Duration.ofDays(1),
            Duration.ofMinutes(5),
            Duration.ofDays(30));

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();
    private final List<Store> stores = new ArrayList<>();
    private final List<AtomicLong> free = new ArrayList<>();

    @BeforeEach
    void startThreeNodes() throws Exception {
        for (int i = 0; i < 3; i++) {
            AtomicLong room = new AtomicLong(TOTAL);
            NodeId id = new NodeId(new UUID(7, i));
            Store memory = new MemoryStore(id, Runnable::run, System::currentTimeMillis);
            free.add(room);
            stores.add(memory);
            KeplerOptions.Builder options = KeplerOptions.inMemory("n" + i, network)
                    .store(() -> limited(memory, room))
                    .chunkSizeBytes(CHUNK);
            if (i > 0) {
                options.seeds("127.0.0.1:4000");
            }
            nodes.add(new NodeStartup(options.build(), HASTY).start());
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(nodes).allSatisfy(node -> {
                    assertThat(ClusterAdmin.of(node.cluster()).views().status().settled())
                            .isTrue();
                    assertThat(ClusterAdmin.of(node.cluster()).views().status().members())
                            .hasSize(3);
                }));
        nodes.get(0).cluster().createBucket("files");
    }

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    /** Creates a store on a disk with this much free space. */
    private static Store limited(Store memory, AtomicLong room) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, given) -> {
                    Store.Usage used = memory.usage();
                    Store.Usage usage = new Store.Usage(used.chunks(), used.chunkBytes(), room.get(), TOTAL);
                    if (method.getName().equals("usage")) {
                        return usage;
                    }
                    if (method.getName().equals("write") && room.get() < 0) {
                        return CompletableFuture.failedFuture(new DiskFullException("disk full"));
                    }
                    if (method.getName().matches("write(Hashed)?Chunk")
                            && !usage.hasRoomForCopy(((ByteBuffer) given[1]).remaining())) {
                        return CompletableFuture.failedFuture(new DiskFullException("disk full"));
                    }
                    try {
                        return method.invoke(memory, given);
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                });
    }

    private void fill(int node) {
        free.get(node).set(0);
    }

    /** Leaves no room for metadata either, as another program can. */
    private void useUp(int node) {
        free.get(node).set(-1);
    }

    private void empty(int node) {
        free.get(node).set(TOTAL);
    }

    private Bucket bucket(int node) {
        return nodes.get(node).cluster().bucket("files");
    }

    private static byte[] content(int seed) {
        byte[] bytes = new byte[5 * CHUNK];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    private static byte[] read(Bucket bucket, String key) throws Exception {
        try (InputStream in = bucket.open(key)) {
            return in.readAllBytes();
        }
    }

    @Test
    void oneFullOwnerOfThreeGetsItsCopyWhenThereIsSpace() throws Exception {
        fill(2);

        FileInfo throughAnother = bucket(0).put("a", content(1));
        FileInfo throughTheFullOne = bucket(2).put("b", content(2));

        assertThat(throughAnother.receipt().orElseThrow().fsyncedCopies()).isEqualTo(2);
        assertThat(throughTheFullOne.receipt().orElseThrow().fsyncedCopies()).isEqualTo(2);
        assertThat(bucket(2).put("small", new byte[6]).sizeBytes()).isEqualTo(6);
        assertThat(stores.get(2).usage().chunks()).isZero();
        assertThat(read(bucket(2), "a")).isEqualTo(content(1));

        empty(2);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(stores.get(2).usage().chunks()).isEqualTo(10));
    }

    @Test
    void aFastPutNeedsRoomOnItsOwnNode() throws Exception {
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
        fill(2);

        assertThat(bucket(0).put("a", new byte[6], fast).sizeBytes()).isEqualTo(6);
        assertThatThrownBy(() -> bucket(2).put("b", new byte[6], fast))
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        refused -> assertThat(refused.isNoSpace()).isTrue())
                .hasMessageContaining("the disk of this node is full")
                .hasMessageContaining("ask another node");
    }

    @Test
    void healthNamesFullDisksAndTheShareThatCanBeWritten() throws Exception {
        KeplerNode node = nodes.get(0);
        assertThat(node.awaitRedundant(3, TIMEOUT)).isTrue();

        fill(2);
        bucket(0).put("a", content(1));
        assertThat(node.health().redundant()).isFalse();
        assertThat(node.health().reason()).isEqualTo("n2 has a full disk");
        assertThat(node.health().writableShare()).isEqualTo(1);

        fill(1);
        assertThat(node.health().writableShare()).isZero();
        assertThat(node.health().ready())
                .as("it still serves reads and deletes")
                .isTrue();
    }

    @Test
    void aNodeWithoutRoomForMetadataLeavesRequestsToTheOthersWhileTheyCanWrite() throws Exception {
        KeplerNode node = nodes.get(2);
        useUp(2);

        await().atMost(TIMEOUT).until(() -> !node.health().ready());
        assertThat(node.health().reason()).contains("this node cannot write to its disk");
        assertThat(node.health().writableShare()).isZero();
        assertThat(node.health().live()).isTrue();
        assertThat(nodes.get(0).health().ready()).isTrue();
        assertThat(nodes.get(0).health().writableShare()).isEqualTo(1);

        fill(0);
        fill(1);
        assertThat(node.health().ready())
                .as("reads need it as much as the others")
                .isTrue();

        empty(0);
        empty(1);
        empty(2);
        await().atMost(TIMEOUT).until(() -> node.health().ready());
        assertThat(node.health().writableShare()).isEqualTo(1);
    }

    @Test
    void twoFullOwnersOfThreeRefuseNewBytesAndNothingElse() throws Exception {
        bucket(0).put("before", content(1));
        bucket(0).put("unneeded", content(2));
        bucket(0).put("small", new byte[100]);
        fill(1);
        fill(2);

        for (int node = 0; node < 3; node++) {
            Bucket asked = bucket(node);
            assertThatThrownBy(() -> asked.put("new", content(3)))
                    .isInstanceOfSatisfying(
                            UnavailableException.class,
                            refused -> assertThat(refused.isNoSpace()).isTrue())
                    .hasMessageContaining("has no room")
                    .hasMessageContaining("n1 (" + nodes.get(1).id() + ")")
                    .hasMessageContaining("Delete files, or add disks or nodes");
        }
        assertThatThrownBy(() -> bucket(1).put("new", new byte[100]))
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        refused -> assertThat(refused.isNoSpace()).isTrue())
                .hasMessageContaining("the disks of 2 of its 3 owners are full");

        assertThat(read(bucket(1), "before")).isEqualTo(content(1));
        assertThat(bucket(1).delete("unneeded")).isTrue();
        assertThat(bucket(2).listPageAsync(ListOptions.prefix("")).join().files())
                .extracting(FileInfo::key)
                .containsExactly("before", "small");
    }

    @Test
    void aNearlyFullDiskFreesSpaceEarly() throws Exception {
        bucket(0).put("unneeded", content(2));
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(stores)
                        .allSatisfy(store -> assertThat(store.usage().chunks()).isEqualTo(5)));
        fill(1);

        bucket(1).delete("unneeded");

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(stores.get(1).usage().chunks()).isZero());
        assertThat(stores.get(0).usage().chunks())
                .as("kept for a day where there is room")
                .isEqualTo(5);
    }

    @Test
    void writesResumeByThemselvesWhenThereIsSpace() throws Exception {
        fill(1);
        fill(2);
        assertThatThrownBy(() -> bucket(1).put("new", content(3))).isInstanceOf(UnavailableException.class);

        empty(1);
        empty(2);

        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(KeplerException.class)
                .untilAsserted(() -> bucket(1).put("new", content(3)));
        assertThat(read(bucket(2), "new")).isEqualTo(content(3));
    }

    @Test
    void anUploadThatWasRefusedLeavesNothingBehind() {
        free.forEach(room -> room.set(0));
        assertThatThrownBy(() -> bucket(0).put("new", content(3))).isInstanceOf(UnavailableException.class);

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(stores).allSatisfy(store -> {
                    assertThat(store.usage().chunks()).isZero();
                    assertThat(store.read(tables -> tables.referencesAfter(null, 100))
                                    .join())
                            .noneMatch(Reference::isLive);
                }));
    }
}
