package io.keplerfs.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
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
    private static final HashedChunk HASHED = HashedChunk.of(BYTES);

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
    @CsvSource({"write,writeHashedChunk", "writeHashedChunk,write"})
    void pinAndBytesAreWrittenTogetherAndTheAnswerWaitsForBoth(String first, String second) {
        CompletableFuture<Void> stored = other.store(OWNER, HASHED, PIN, BYTES, false);
        allow(first);
        assertThat(stored).isNotDone();
        allow(second);

        assertThat(stored).isCompleted();
        assertThat(store.read(tables -> tables.pins(CHUNK)).join()).containsExactly(PIN);
    }

    @Test
    void aFailedPinDoesNotFreeTheBufferThatTheDiskStillReads() {
        CompletableFuture<Void> stored = other.store(OWNER, HASHED, PIN, BYTES, false);
        settle();
        waiting.remove("write").completeExceptionally(new IOException("overloaded"));
        settle();
        assertThat(stored).isNotDone();
        allow("writeHashedChunk");

        assertThat(stored).isCompletedExceptionally();
    }

    @Test
    void bytesThatWereCollectedBeforeThePinAreWrittenAgain() {
        CompletableFuture<Void> stored = other.store(OWNER, HASHED, PIN, BYTES, false);
        allow("writeHashedChunk");
        assertThat(store.collect(List.of(CHUNK)).join()).isOne();
        allow("write");
        assertThat(stored).isNotDone();
        allow("writeChunk");

        assertThat(stored).isCompleted();
        assertThat(store.isWhole(CHUNK).join()).isTrue();
    }

    @Test
    void newBytesThatNobodyAskedForLeaveTheRoomOfCopies() {
        usage = new Store.Usage(0, 0, usage.newBytesFloor(), Long.MAX_VALUE);
        CompletableFuture<Void> stored = other.put(OWNER, HASHED, PIN, BYTES);
        allow("write");

        assertThatThrownBy(() -> stored.getNow(null)).hasCauseInstanceOf(NoRoomException.class);
        assertThat(waiting).isEmpty();
    }

    @Test
    void aFullOwnerConfirmsTheCopyThatItHas() {
        store.writeChunk(CHUNK, BYTES).join();
        usage = new Store.Usage(0, 0, 0, Long.MAX_VALUE);
        CompletableFuture<Void> stored = other.put(OWNER, HASHED, PIN, BYTES);
        allow("write");

        assertThat(stored).isCompleted();
        assertThat(store.read(tables -> tables.pins(CHUNK)).join()).containsExactly(PIN);
    }

    @Test
    void bytesThatNobodyAskedForDoNotReviveAReleasedUpload() {
        store.write(tables -> tables.pin(CHUNK, PIN)).join();
        store.write(tables -> UploadReferences.release(tables, PIN.upload(), 1)).join();
        CompletableFuture<Void> stored = other.put(OWNER, HASHED, PIN, BYTES);
        allow("write");
        allow("writeHashedChunk");

        assertThatThrownBy(() -> stored.getNow(null)).hasCauseInstanceOf(UploadReleasedException.class);
        assertThat(store.collect(List.of(CHUNK)).join()).isOne();
    }

    @Test
    void copiesAndChunksWithoutACrcAreHashed() {
        for (ChunkClient sender : List.of(other, new ChunkClient(owner))) {
            var unusedCopy = sender.putCopy(OWNER, HashedChunk.withoutCrc(CHUNK), BYTES);
            var unusedNew = sender.put(OWNER, HashedChunk.withoutCrc(CHUNK), PIN, BYTES);
        }
        settle();

        assertThat(waiting).containsOnlyKeys("write", "writeChunk");
    }

    @Test
    void theChunkOfAnEarlierReleaseIsHashed() {
        WireWriter head =
                MessageKind.CHUNK_PUT.request().chunk(CHUNK).bool(true).pin(PIN);
        CompletableFuture<Message> answer = other.rpc()
                .call(OWNER, Lane.BULK, new Message(head.toBuffer(), BYTES.duplicate()), Duration.ofMinutes(1));
        allow("write");
        allow("writeChunk");

        assertThat(answer).isCompleted();
    }

    @Test
    void aGetRefusesDamagedBytesAndTakesTheAnswerOfTheLastRelease() {
        NodeId sender = new NodeId(new UUID(0, 3));
        WireWriter found = new WireWriter().u8(ChunkMessages.FOUND);
        network.attach(sender, new SimProcess(world, 0))
                .answer(
                        MessageKind.CHUNK_GET,
                        (from, head, body) ->
                                CompletableFuture.completedFuture(new Message(found.toBuffer(), BYTES.duplicate())));
        var withoutCrc = other.get(sender, CHUNK, 0, 3, false);
        settle();
        found.int64(ChunkMessages.crcOf(ByteBuffer.wrap(new byte[] {1, 2, 4}), CHUNK, 0));
        var damaged = other.get(sender, CHUNK, 0, 3, false);
        settle();

        assertThat(withoutCrc.getNow(null).bytes()).isEqualTo(BYTES);
        assertThatThrownBy(() -> damaged.getNow(null)).hasMessageContaining("damaged on the network");
    }

    @Test
    void thePutKeepsItsBytes() {
        List<String> heads = new ArrayList<>();
        NodeId listener = new NodeId(new UUID(0, 3));
        network.attach(listener, new SimProcess(world, 0)).serve(MessageKind.CHUNK_PUT, (from, head, body, to) -> {
            heads.add(HexFormat.of().formatHex(head.raw(head.remaining())));
        });
        var unusedNew = other.put(listener, HASHED, PIN, BYTES);
        settle();
        var unusedCopy = other.putCopy(listener, HashedChunk.withoutCrc(CHUNK), BYTES);
        settle();

        String id = "039058c6f2c0cb492c533b0a4d14ef77cc0f78abccced5287d84a1a2011cfb81";
        String pin = "00000000000000050000000000000006" + "0566696c6573" + "036b6579";
        assertThat(heads).containsExactly(id + "01" + pin + "01" + "00000000f46dc86a", id + "00");
    }
}
