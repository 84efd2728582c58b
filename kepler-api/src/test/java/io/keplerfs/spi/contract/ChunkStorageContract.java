package io.keplerfs.spi.contract;

import static io.keplerfs.spi.contract.StoreUnderTest.absentChunk;
import static io.keplerfs.spi.contract.StoreUnderTest.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what every {@link ChunkStorage} promises, except that its bytes survive a power cut. */
@Timeout(300)
public abstract class ChunkStorageContract {
    private static final ChunkId ID = absentChunk(0);

    private ChunkStorage storage;

    /** Creates a storage on an empty space. Called once before each test. */
    protected abstract ChunkStorage create() throws Exception;

    /** Opens the space of this test once more, as a restarted application would. Empty skips the test of that. */
    protected Optional<ChunkStorage> reopen() throws Exception {
        return Optional.empty();
    }

    /** Makes the storage of this test unreachable, for example by closing its pool. False skips the test of an outage. */
    protected boolean cutOff() throws Exception {
        return false;
    }

    @BeforeEach
    final void createStorage() throws Exception {
        storage = create();
    }

    private void put(ChunkId id, byte[] bytes) throws IOException {
        storage.put(id, ByteBuffer.wrap(bytes).asReadOnlyBuffer());
    }

    private byte[] read(ChunkId id, int offset, int room) throws IOException {
        ByteBuffer into = ByteBuffer.allocateDirect(room);
        assertThat(storage.read(id, offset, into)).as("chunk %s is found", id).isTrue();
        return TransportNodes.bytes(into.flip());
    }

    private static String prefixOf(ChunkId id) {
        return id.toString().substring(0, 2);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 65_537, 4 << 20})
    void chunksOfEverySizeComeBack(int size) throws IOException {
        byte[] bytes = randomBytes(size, 1);
        put(ID, bytes);
        assertThat(Arrays.mismatch(read(ID, 0, size + 1), bytes))
                .as("first wrong byte")
                .isEqualTo(-1);
    }

    @Test
    void aReadEndsWithItsBufferOrWithTheChunk() throws IOException {
        put(ID, new byte[] {0, 1, 2, 3, 4});
        assertThat(read(ID, 1, 2)).containsExactly(1, 2);
        assertThat(read(ID, 4, 2)).containsExactly(4);
        assertThat(read(ID, 5, 2)).isEmpty();
        assertThat(read(ID, 100_000, 2)).isEmpty();
    }

    @Test
    void onlyBytesBetweenPositionAndLimitCountAndNoBufferIsKept() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocateDirect(4).put(new byte[] {9, 1, 2, 9});
        storage.put(ID, bytes.position(1).limit(3));
        bytes.clear().put(new byte[4]);
        byte[] into = {7, 7, 7, 7, 7};

        storage.read(ID, 0, ByteBuffer.wrap(into).slice(1, 4).position(1));

        assertThat(into).containsExactly(7, 7, 1, 2, 7);
    }

    /** That is how a damaged copy is repaired. */
    @Test
    void aPutReplacesWhatTheIdHad() throws IOException {
        put(ID, new byte[] {1, 2, 3});
        put(ID, new byte[] {4});
        assertThat(read(ID, 0, 9)).containsExactly(4);
    }

    @Test
    void aDeleteRemovesOneChunkAndMayBeRepeated() throws IOException {
        storage.delete(ID);
        put(ID, new byte[] {1});
        put(absentChunk(1), new byte[] {2});
        storage.delete(ID);
        storage.delete(ID);

        assertThat(storage.read(ID, 0, ByteBuffer.allocate(1))).isFalse();
        assertThat(storage.list(prefixOf(ID))).doesNotContain(ID);
        assertThat(read(absentChunk(1), 0, 1)).containsExactly(2);
    }

    @Test
    void aListHasTheIdsOfItsPrefixAndNoOthers() throws IOException {
        List<ChunkId> ids = Stream.of("00", "09", "0a", "7f", "80", "ff")
                .map(digits -> ChunkId.parse(digits.repeat(32)))
                .toList();
        for (ChunkId id : ids) {
            put(id, new byte[] {1});
        }
        for (ChunkId id : ids) {
            assertThat(storage.list(prefixOf(id))).containsExactly(id);
        }
        assertThat(storage.list("01")).isEmpty();
    }

    /** Object stores answer in pages of 1,000. */
    @Test
    void aListDoesNotEndWithItsFirstPage() throws IOException {
        Set<ChunkId> ids = new HashSet<>();
        for (int i = 0; i < 1_001; i++) {
            ChunkId id = ChunkId.parse("ab" + absentChunk(i).toString().substring(2));
            put(id, new byte[] {1});
            ids.add(id);
        }
        assertThat(storage.list("ab")).hasSameSizeAs(ids).isEqualTo(ids);
    }

    @Test
    void severalThreadsWorkAtOnce() throws Exception {
        List<Callable<Boolean>> tasks = new ArrayList<>();
        for (int i = 0; i < 64; i++) {
            ChunkId id = absentChunk(i);
            byte[] bytes = randomBytes(20_000, i);
            tasks.add(() -> {
                put(id, bytes);
                assertThat(storage.list(prefixOf(id))).contains(id);
                assertThat(read(id, 0, bytes.length)).isEqualTo(bytes);
                storage.delete(id);
                return storage.read(id, 0, ByteBuffer.allocate(1));
            });
        }
        ExecutorService workers = Executors.newFixedThreadPool(8);
        try {
            for (Future<Boolean> found : workers.invokeAll(tasks)) {
                assertThat(found.get()).as("found after its delete").isFalse();
            }
        } finally {
            workers.shutdownNow();
        }
    }

    @Test
    void anEmptyStorageHasRoom() throws IOException {
        assertThat(storage.freeBytes()).isPositive();
    }

    @Test
    void chunksOutliveTheInstance() throws Exception {
        put(ID, new byte[] {1});
        Optional<ChunkStorage> again = reopen();
        assumeTrue(again.isPresent(), "reopen() is not overridden");
        storage = again.get();
        assertThat(read(ID, 0, 9)).containsExactly(1);
    }

    @Test
    void anOutageIsNeitherAMissingChunkNorASuccess() throws Exception {
        put(ID, new byte[] {1});
        assumeTrue(cutOff(), "cutOff() is not overridden");
        assertThatThrownBy(() -> storage.read(absentChunk(1), 0, ByteBuffer.allocate(1)), "read")
                .isInstanceOf(Exception.class);
        assertThatThrownBy(() -> storage.list(prefixOf(ID)), "list").isInstanceOf(Exception.class);
        assertThatThrownBy(() -> put(absentChunk(1), new byte[1]), "put").isInstanceOf(Exception.class);
        assertThatThrownBy(() -> storage.delete(ID), "delete").isInstanceOf(Exception.class);
    }
}
