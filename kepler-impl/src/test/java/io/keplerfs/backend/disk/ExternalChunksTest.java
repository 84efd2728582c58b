package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static io.keplerfs.backend.disk.DiskFixture.failure;
import static io.keplerfs.backend.disk.DiskFixture.idOf;
import static io.keplerfs.backend.disk.DiskFixture.randomBytes;
import static io.keplerfs.backend.disk.DiskFixture.readAll;
import static io.keplerfs.backend.disk.DiskFixture.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BuiltIns;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a store whose storage fails, fills up, or is the wrong one. */
class ExternalChunksTest {
    private static final byte[] BYTES = randomBytes(100_000, 1);
    private static final ChunkId ID = idOf(BYTES);
    private static final int SLICE = Byte.toUnsignedInt(ID.bytes()[0]);

    private final MapStorage storage = new MapStorage();
    private final AtomicLong now = new AtomicLong(DiskFixture.NOON);

    @TempDir
    private Path directory;

    private DiskStore open(ChunkStorage with) throws IOException {
        return DiskStore.openWith(DiskFixture.options(directory, "node-a", now::get), with);
    }

    private DiskStore withChunk() throws IOException {
        DiskStore store = open(storage);
        stored(store, BYTES);
        return store;
    }

    private static void assertReadable(Store store) {
        assertThat(done(readAll(store, ID, BYTES.length, true))).isEqualTo(ByteBuffer.wrap(BYTES));
    }

    @Test
    void anOutageLosesNothingAndEndsWithoutARestart() throws IOException {
        try (DiskStore store = withChunk()) {
            ChunkId trashed = stored(store, new byte[] {1});
            done(store.collect(List.of(trashed)));
            storage.down = true;
            for (int i = 0; i < 3; i++) {
                Stream.of(
                                readAll(store, ID, 1, true),
                                store.isWhole(ID),
                                store.reconcile(SLICE),
                                store.purge(now.get()),
                                store.restore(trashed),
                                store.writeChunk(ID, ByteBuffer.wrap(BYTES)))
                        .forEach(call -> assertThat(failure(call))
                                .isExactlyInstanceOf(IOException.class)
                                .hasMessageContaining("no connection"));
            }
            storage.down = false;

            assertReadable(store);
            assertThat(done(store.purge(now.get()))).isOne();
            assertThat(storage.chunks).containsOnlyKeys(StorageClaim.ID, ID);
        }
    }

    @Test
    void oneUnreadableCopyIsReplaced() throws IOException {
        try (DiskStore store = withChunk()) {
            storage.unreadable.add(ID);
            assertThat(failure(store.isWhole(ID))).isInstanceOf(UnreadableChunkException.class);
            assertThat(done(store.isWhole(ID))).isFalse();
            stored(store, BYTES);
            assertReadable(store);
        }
    }

    @Test
    void aQuarantinedCopyReturnsWhenTheStorageHasItRightAgain() throws IOException {
        try (DiskStore store = withChunk()) {
            storage.chunks.get(ID)[70_000]++;
            assertThat(failure(store.readChunk(ID, 66_000, ByteBuffer.allocate(1), false)))
                    .isInstanceOf(MissingChunkException.class);
            assertThat(done(store.reconcile(SLICE))).isZero();

            storage.chunks.put(ID, BYTES);
            assertThat(done(store.reconcile(SLICE))).isOne();
            now.addAndGet(Duration.ofDays(31).toMillis());
            done(store.purge(now.get()));

            assertReadable(store);
            assertThat(directory.resolve("quarantine")).isEmptyDirectory();
        }
    }

    @Test
    void wrongBytesWithoutARowAreReportedOnceAndStayAsLongAsTheTrash() throws IOException {
        try (DiskStore store = open(storage)) {
            storage.chunks.put(ID, new byte[] {1});
            assertThat(done(store.reconcile(SLICE))).isOne();
            assertThat(done(store.reconcile(SLICE))).isZero();
            assertThat(done(store.reconcile(0))).isZero();
            done(store.purge(now.get() - 1));
            assertThat(storage.chunks).containsKey(ID);

            done(store.purge(now.get()));
            assertThat(storage.chunks).containsOnlyKeys(StorageClaim.ID);
        }
    }

    @Test
    void aFullStorageIsAFullDiskUntilItHasRoom() throws IOException {
        storage.free = 0;
        try (DiskStore store = open(storage)) {
            assertThat(store.usage().isNearlyFull()).isTrue();
            assertThat(failure(store.writeChunk(ID, ByteBuffer.wrap(BYTES)))).isInstanceOf(DiskFullException.class);
            storage.free = 1L << 40;
            now.addAndGet(1_000);
            await().atMost(Duration.ofMinutes(1)).until(() -> !store.usage().isFull());

            storage.full = true;
            assertThat(failure(store.writeChunk(ID, ByteBuffer.wrap(BYTES)))).hasMessage("the map is full");
            assertThat(store.usage().isFull()).isTrue();
            storage.full = false;
            now.addAndGet(10_000);
            stored(store, BYTES);
            assertReadable(store);
        }
    }

    @Test
    void aStartWithoutTheRightStorageIsRefusedAndChangesNothing() throws IOException {
        withChunk().close();
        MapStorage empty = new MapStorage();
        assertThatThrownBy(() -> open(null)).hasMessageContaining("this node has none");
        assertThatThrownBy(() -> open(empty)).hasMessageContainingAll("empty or another one", "chunks.lost");
        assertThat(empty.chunks).isEmpty();
        storage.down = true;
        assertThatThrownBy(() -> open(storage)).hasMessageContaining("no connection");
        storage.down = false;

        Files.createFile(directory.resolve("chunks.lost"));
        try (DiskStore store = open(storage)) {
            assertReadable(store);
        }
        assertThat(directory.resolve("chunks.lost")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOperatorCanGiveUpTheStorage(boolean forAnother) throws IOException {
        withChunk().close();
        Files.createFile(directory.resolve("chunks.lost"));
        ChunkStorage next = forAnother ? new MapStorage() : null;
        try (DiskStore store = open(next)) {
            assertThat(store.usage().chunks()).isZero();
            stored(store, BYTES);
        }
        try (DiskStore store = open(next)) {
            assertReadable(store);
        }
    }

    @Test
    void chunksThatAnOlderReleaseWroteAsFilesMoveToTheStorage(@TempDir Path aside) throws IOException {
        open(storage).close();
        // That release does not look at the claim.
        Path claim = Files.move(directory.resolve("chunk-storage"), aside.resolve("claim"));
        Path damaged;
        try (DiskStore older = open(null)) {
            stored(older, BYTES);
            damaged = Files.write(DiskFixture.fileOf(directory, stored(older, new byte[] {1})), new byte[] {2});
        }
        Files.move(claim, directory.resolve("chunk-storage"));

        try (DiskStore store = open(storage)) {
            assertReadable(store);
        }

        assertThat(storage.chunks).containsOnlyKeys(StorageClaim.ID, ID);
        assertThat(DiskFixture.fileOf(directory, ID)).doesNotExist();
        assertThat(damaged).exists();
    }

    @Test
    void aDirectoryWithChunkFilesTakesNoStorage() throws IOException {
        try (DiskStore store = open(null)) {
            stored(store, BYTES);
        }
        assertThatThrownBy(() -> open(storage)).hasMessageContaining("1 chunks in files");
        try (DiskStore store = open(null)) {
            assertReadable(store);
        }
    }

    @Test
    void anotherDirectoryGetsTheSpaceOnlyByHandAndTheFirstThenDeletesNothing(@TempDir Path other) throws IOException {
        try (DiskStore first = withChunk()) {
            done(first.collect(List.of(ID)));
            assertThatThrownBy(() -> DiskStore.openWith(DiskFixture.options(other), storage))
                    .hasMessageContainingAll(
                            "another data directory", first.nodeId().toString());

            storage.chunks.remove(StorageClaim.ID);
            try (DiskStore second = DiskStore.openWith(DiskFixture.options(other), storage)) {
                done(second.reconcile(SLICE));
                assertThat(failure(first.purge(now.get()))).hasMessageContaining("another data directory");
                assertThat(first.failed()).isPresent();
                assertReadable(second);
            }
        }
    }

    @Test
    void aStorageThatLooksEmptyFailsTheStoreAndNoChunk() throws IOException {
        try (DiskStore store = withChunk()) {
            Map<ChunkId, byte[]> all = Map.copyOf(storage.chunks);
            storage.chunks.clear();
            assertThat(failure(store.reconcile(SLICE))).hasMessageContaining("emptied");
            storage.chunks.putAll(all);
        }
        try (DiskStore store = open(storage)) {
            assertReadable(store);
        }
    }

    @Test
    void aResetDirectoryKeepsItsStorageAndAdoptsTheChunks() throws IOException {
        withChunk().close();
        new DirectoryReset(Thread::new, UUID::randomUUID, now::get).reset(directory, slice -> {});
        try (DiskStore store = open(storage)) {
            assertThat(done(store.reconcile(SLICE))).isOne();
            assertReadable(store);
        }
    }

    @Test
    void aRebuildSaysWhereToCopyTheChunksAndReadsThemThere() throws IOException {
        withChunk().close();
        Path file = DiskFixture.fileOf(directory, ID);
        Files.createDirectories(file.getParent());
        Files.write(file, storage.chunks.get(ID));
        try (OfflineDirectory source = OfflineDirectory.open(directory, now.get())) {
            assertThat(source.notes()).singleElement().asString().contains("ChunkStorage");
            assertThat(source.chunk(ID, BYTES.length)).contains(ByteBuffer.wrap(BYTES));
        }
    }

    @Test
    void anotherStoreTakesNoStorage() {
        assertThatThrownBy(() -> KeplerOptions.local("a", directory)
                        .openStore(BuiltIns::store)
                        .chunkStorage(storage)
                        .build())
                .hasMessageContaining("chunkStorage needs the built-in store");
    }

    private KeplerNode start(String label, MapStorage with, String... seeds) throws IOException {
        return KeplerNode.start(KeplerOptions.local(label, directory.resolve(label))
                .gossipPort(0)
                .httpPort(KeplerOptions.NO_HTTP)
                .seeds(seeds)
                .chunkStorage(with)
                .wrapStore(inner -> new ForwardingStore(inner) {})
                .build());
    }

    @Test
    @Tag("long")
    void aClusterWorksThroughAnOutageAndRepairsTheStorage() throws Exception {
        Duration patience = Duration.ofMinutes(3);
        try (KeplerNode a = start("a", storage);
                KeplerNode b =
                        start("b", new MapStorage(), "127.0.0.1:" + a.address().gossipPort());
                KeplerNode c =
                        start("c", new MapStorage(), "127.0.0.1:" + a.address().gossipPort())) {
            for (KeplerNode node : List.of(a, b, c)) {
                assertThat(node.awaitRedundant(3, patience)).isTrue();
            }
            Bucket bucket = a.cluster().createBucket("photos");
            storage.down = true;
            bucket.put("cat", BYTES);
            assertThat(bucket.get("cat")).isEqualTo(BYTES);
            await().atMost(patience).untilAsserted(() -> {
                assertThat(a.health().reason()).startsWith("on this node, the chunk storage fails in");
                assertThat(b.health().reason()).isEqualTo("a has an outage of its chunk storage");
            });
            assertThat(List.of(a.health(), b.health())).allMatch(health -> health.ready() && !health.redundant());
            storage.down = false;
            await().atMost(patience).until(() -> storage.chunks.containsKey(ID));
            assertThat(a.awaitRedundant(3, patience)).isTrue();

            storage.chunks.put(ID, new byte[BYTES.length]);
            await().atMost(patience).until(() -> {
                assertThat(bucket.get("cat")).isEqualTo(BYTES);
                return Arrays.equals(storage.chunks.get(ID), BYTES);
            });
            assertThat(NodeAdmin.of(a).backup(directory.resolve("a.db")).registers())
                    .isPositive();
            assertThat(directory.resolve("a/chunks")).isEmptyDirectory();
        }
    }
}
