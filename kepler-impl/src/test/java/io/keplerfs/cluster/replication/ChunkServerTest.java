package io.keplerfs.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the put of a chunk at an owner whose store does its work in the order that the test chooses. */
class ChunkServerTest {
    private static final NodeId OWNER = new NodeId(new UUID(0, 1));
    private static final Pin PIN = new Pin(new VersionId(new UUID(5, 6)), "files", "key");
    private static final ByteBuffer BYTES = ByteBuffer.wrap(new byte[] {1, 2, 3});
    private static final ChunkId CHUNK = ChunkId.of(BYTES);

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final Rpc owner = network.attach(OWNER, new SimProcess(world, 0));
    private final ChunkClient other =
            new ChunkClient(network.attach(new NodeId(new UUID(0, 2)), new SimProcess(world, 0)));
    private final Store store = new MemoryStore(OWNER, Runnable::run, () -> 1);

    /** The writes that wait, by the name of their method. */
    private final Map<String, CompletableFuture<Void>> waiting = new HashMap<>();

    private Store.Usage usage = store.usage();

    @BeforeEach
    void serve() {
        Store held = Reflection.newProxy(
                Store.class,
                (proxy, method, given) -> method.getName().startsWith("write")
                        ? waiting.computeIfAbsent(method.getName(), name -> new CompletableFuture<>())
                                .thenCompose(go -> call(method, given))
                        : method.getName().equals("usage") ? usage : method.invoke(store, given));
        new ChunkServer(owner, held, (tables, upload) -> false).start();
    }

    private CompletableFuture<?> call(Method method, Object[] given) {
        try {
            return (CompletableFuture<?>) method.invoke(store, given);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private void settle() {
        world.runUntil(() -> false, Duration.ofSeconds(1));
    }

    private void allow(String write) {
        settle();
        waiting.remove(write).complete(null);
        settle();
    }

    @ParameterizedTest
    @CsvSource({"write,writeChunk", "writeChunk,write"})
    void pinAndBytesAreWrittenTogetherAndTheAnswerWaitsForBoth(String first, String second) {
        CompletableFuture<Void> stored = other.store(OWNER, CHUNK, PIN, BYTES, false);
        allow(first);
        assertThat(stored).isNotDone();
        allow(second);

        assertThat(stored).isCompleted();
        assertThat(store.read(tables -> tables.pins(CHUNK)).join()).containsExactly(PIN);
    }

    @Test
    void aFailedPinDoesNotFreeTheBufferThatTheDiskStillReads() {
        CompletableFuture<Void> stored = other.store(OWNER, CHUNK, PIN, BYTES, false);
        settle();
        waiting.remove("write").completeExceptionally(new IOException("overloaded"));
        settle();
        assertThat(stored).isNotDone();
        allow("writeChunk");

        assertThat(stored).isCompletedExceptionally();
    }

    @Test
    void bytesThatWereCollectedBeforeThePinAreWrittenAgain() {
        CompletableFuture<Void> stored = other.store(OWNER, CHUNK, PIN, BYTES, false);
        allow("writeChunk");
        assertThat(store.collect(List.of(CHUNK)).join()).isOne();
        allow("write");
        assertThat(stored).isNotDone();
        allow("writeChunk");

        assertThat(stored).isCompleted();
        assertThat(store.isWhole(CHUNK).join()).isTrue();
    }

    @Test
    void newBytesThatNobodyAskedForLeaveTheRoomOfCopies() {
        usage = new Store.Usage(0, 0, usage.newBytesFloor());
        CompletableFuture<Void> stored = other.put(OWNER, CHUNK, Optional.of(PIN), BYTES);
        allow("write");

        assertThatThrownBy(() -> stored.getNow(null)).hasCauseInstanceOf(NoRoomException.class);
        assertThat(waiting).isEmpty();
    }

    @Test
    void aFullOwnerConfirmsTheCopyThatItHas() {
        store.writeChunk(CHUNK, BYTES).join();
        usage = new Store.Usage(0, 0, 0);
        CompletableFuture<Void> stored = other.put(OWNER, CHUNK, Optional.of(PIN), BYTES);
        allow("write");

        assertThat(stored).isCompleted();
        assertThat(store.read(tables -> tables.pins(CHUNK)).join()).containsExactly(PIN);
    }

    @Test
    void bytesThatNobodyAskedForDoNotReviveAReleasedUpload() {
        store.write(tables -> tables.pin(CHUNK, PIN)).join();
        store.write(tables -> UploadReferences.release(tables, PIN.upload(), 1)).join();
        CompletableFuture<Void> stored = other.put(OWNER, CHUNK, Optional.of(PIN), BYTES);
        allow("write");
        allow("writeChunk");

        assertThatThrownBy(() -> stored.getNow(null)).hasCauseInstanceOf(UploadReleasedException.class);
        assertThat(store.collect(List.of(CHUNK)).join()).isOne();
    }

    @Test
    void onlyTheOwnUploadsOfANodeAreNotHashedAgain() {
        new ChunkClient(owner).put(OWNER, CHUNK, Optional.empty(), BYTES);
        other.store(OWNER, CHUNK, PIN, BYTES, false);
        settle();
        assertThat(waiting).doesNotContainKey("writeHashedChunk");

        new ChunkClient(owner).store(OWNER, CHUNK, PIN, BYTES, false);
        settle();
        assertThat(waiting).containsKey("writeHashedChunk");
    }
}
