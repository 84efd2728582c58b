package io.keplerfs.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.keplerfs.Durability;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends single chunks from a coordinator that is no owner along the owners A, B and C, and checks which answers count. */
@NullMarked
class ChainTest {
    private static final NodeId COORDINATOR = id(9);
    private static final NodeId A = id(1);
    private static final NodeId B = id(2);
    private static final NodeId C = id(3);
    private static final int CHUNK_BYTES = 100_000;
    private static final Pin PIN = pinOf(6);
    private static final Ownership OWNERSHIP = new Ownership(
            new View(new UUID(7, 7), 3, 5, List.of(member(A), member(B), member(C))), Optional.empty(), Set.of());

    private final SimLoop world = new SimLoop(1);
    private final SimNetwork network = new SimNetwork(world, SimNetwork.Weather.FINE);
    private final Map<NodeId, Rpc> rpcs = new HashMap<>();
    private final Map<NodeId, Store> stores = new HashMap<>();
    private final Map<NodeId, Long> stages = new HashMap<>();
    private final Set<NodeId> full = new HashSet<>();
    private final Set<NodeId> hanging = new HashSet<>();
    private final CompletableFuture<Void> disksGoOn = new CompletableFuture<>();
    private final List<NodeId> passedTo = new ArrayList<>();
    private ChunkWriter writer = startCoordinator();
    private int chunks;

    private static NodeId id(int number) {
        return new NodeId(new UUID(0, number));
    }

    private static Pin pinOf(int upload) {
        return new Pin(new VersionId(new UUID(5, upload)), "b", "k");
    }

    private static ViewMember member(NodeId id) {
        String label = "n" + id.uuid().getLeastSignificantBits();
        return ViewMember.of(new MemberInfo(id, label, "", 1, new NodeAddress(label, 0, 1, 1), 1, MemberState.ALIVE));
    }

    private ChunkWriter startCoordinator() {
        SimProcess process = new SimProcess(world, 0);
        Rpc rpc = network.attach(COORDINATOR, process);
        rpcs.put(COORDINATOR, rpc);
        ChunkWriter started = new ChunkWriter(process, rpc, new Bandwidth(process, 1 << 30));
        started.start();
        return started;
    }

    private void startOwners(long receiveBudgetBytes) {
        for (NodeId owner : List.of(A, B, C)) {
            Store store = new MemoryStore(owner, Runnable::run, () -> 1);
            Store troubled = Reflection.newProxy(Store.class, (proxy, method, given) -> {
                if (method.getName().matches("write(Hashed)?Chunk") && hanging.contains(owner)) {
                    return disksGoOn.thenCompose(go -> store.writeChunk((ChunkId) given[0], (ByteBuffer) given[1]));
                }
                return method.getName().equals("usage") && full.contains(owner)
                        ? new Store.Usage(0, 0, 0, Long.MAX_VALUE)
                        : method.invoke(store, given);
            });
            Rpc rpc = network.attach(owner, new SimProcess(world, 0));
            ChunkServer server = new ChunkServer(
                    rpc, troubled, (tables, upload) -> false, chunk -> {}, () -> stages.getOrDefault(owner, 0L));
            server.start();
            new ChainServer(rpc, server, receiveBudgetBytes).start();
            rpcs.put(owner, rpc);
            stores.put(owner, store);
        }
        network.courier((from, to, kind) -> {
            if (kind == MessageKind.CHUNK_CHAIN && !from.equals(COORDINATOR)) {
                passedTo.add(to);
            }
            return 0;
        });
    }

    private void startOwners() {
        startOwners(1 << 30);
    }

    private ByteBuffer freshBytes() {
        return ByteBuffer.allocate(CHUNK_BYTES).putInt(0, chunks++);
    }

    private ChunkWrite write(Pin pin) {
        ByteBuffer bytes = freshBytes();
        return writer.write(HashedChunk.of(bytes), bytes, CHUNK_BYTES, pin, Durability.QUORUM, OWNERSHIP);
    }

    /** The first chunk finds all owners alike, so its chain is A, B, C. The change comes after their answers to the pin. */
    private ChunkWrite writeAndThen(Runnable change) {
        ChunkWrite write = write(PIN);
        assertThat(world.runUntil(this::hasBegun, Duration.ofSeconds(1))).isTrue();
        change.run();
        pass(100);
        return write;
    }

    private boolean hasBegun() {
        return writer.measures().get(0).value() > 0;
    }

    private void pass(int millis) {
        world.runUntil(() -> false, Duration.ofMillis(millis));
    }

    private CompletableFuture<Message> call(NodeId from, NodeId to, WireWriter head, ByteBuffer body) {
        CompletableFuture<Message> answer = Objects.requireNonNull(rpcs.get(from))
                .call(to, Lane.BULK, new Message(head.toBuffer(), body), Duration.ofSeconds(30));
        pass(20);
        return answer;
    }

    private CompletableFuture<Message> sendChain(HashedChunk chunk, ByteBuffer bytes, NodeId... behind) {
        WireWriter head = MessageKind.CHUNK_CHAIN.request();
        new ChainRequest(chunk, PIN, COORDINATOR, 1, List.of(behind)).write(head);
        return call(COORDINATOR, A, head, bytes);
    }

    private void sendReceipt(NodeId from, Pin pin, long number) {
        WireWriter head = MessageKind.CHUNK_RECEIPT.request();
        new ChainRequest.Ticket(pin.upload(), number).write(head);
        assertThat(call(from, COORDINATOR, head.u8(ChunkMessages.HAVE).int64(0), ByteBuffer.allocate(0)))
                .isCompleted();
    }

    @Test
    void theMajorityDoesNotWaitForTheEndOfTheChainButTheBufferDoes() {
        startOwners();
        ChunkWrite write = writeAndThen(() -> hanging.add(C));

        assertThat(write.durable()).isCompleted();
        assertThat(write.acked()).containsExactly(A, B);
        assertThat(write.finished()).isNotDone();
        disksGoOn.complete(null);
        pass(100);
        assertThat(write.acked()).containsExactly(A, B, C);
        assertThat(write.finished()).isCompleted();
    }

    @Test
    void theBufferIsKeptWhileTheCallToTheHeadRunsAlthoughAllOwnersHaveAnswered() {
        startOwners();
        ChunkWrite write = writeAndThen(() -> hanging.add(A));
        sendReceipt(A, PIN, 1);

        assertThat(write.acked()).containsExactly(A, B, C);
        assertThat(write.finished()).isNotDone();
        disksGoOn.complete(null);
        pass(100);
        assertThat(write.finished()).isCompleted();
    }

    @Test
    void aHeadWhoseDiskHangsOrIsFullPassesTheChunkOn() {
        startOwners();
        ChunkWrite write = writeAndThen(() -> {
            hanging.add(B);
            full.add(A);
        });

        assertThat(write.acked()).containsExactly(C);
        assertThat(write.durable()).isNotDone();
    }

    @Test
    void aReceiptFromALaterStageDoesNotCount() {
        startOwners();
        ChunkWrite write = writeAndThen(() -> stages.put(B, OWNERSHIP.stage() + 1));

        assertThat(write.isOutdated()).isTrue();
        assertThat(write.durable()).isCompletedExceptionally();
        assertThat(write.acked()).doesNotContain(B);
    }

    @Test
    void theAnswerOfTheHeadIsNoAckOfAnother() {
        startOwners();
        ChunkWrite write = writeAndThen(() -> List.of(A, COORDINATOR).forEach(from -> {
            network.cut(from, B);
            network.cut(from, C);
        }));

        assertThat(write.acked()).containsExactly(A);
        assertThat(write.durable()).isCompletedExceptionally();
    }

    @Test
    void aReceiptCountsOnceAndOnlyForItsSender() {
        startOwners();
        network.weather(new SimNetwork.Weather(0, 1, 1));
        ChunkWrite write = writeAndThen(() -> hanging.addAll(List.of(B, C)));
        sendReceipt(A, PIN, 1);
        rpcs.put(id(4), network.attach(id(4), new SimProcess(world, 0)));
        sendReceipt(id(4), PIN, 1);

        assertThat(write.acked()).containsExactly(A);
        assertThat(write.durable()).isNotDone();
    }

    /** Both runs give their first chain the same number. */
    @Test
    void aReceiptForAnEarlierRunOfTheCoordinatorIsIgnored() {
        startOwners();
        write(pinOf(5));
        pass(100);
        writer = startCoordinator();
        hanging.addAll(List.of(A, B, C));
        ChunkWrite write = write(PIN);
        pass(100);

        sendReceipt(A, pinOf(5), 1);
        sendReceipt(B, PIN, 2);
        sendReceipt(C, PIN, 1);

        assertThat(write.acked()).containsExactly(C);
    }

    @ParameterizedTest
    @CsvSource({"1000000, 5", "100000000, 16"})
    void chunksThatArePassedOnGetHalfOfTheMemoryAndOfTheRequests(long budgetBytes, int passing) {
        startOwners(budgetBytes);
        hanging.add(B);

        List<CompletableFuture<Message>> answers = IntStream.range(0, 20)
                .mapToObj(number -> freshBytes())
                .map(bytes -> sendChain(HashedChunk.of(bytes), bytes, B))
                .toList();

        assertThat(passedTo).hasSize(passing);
        assertThat(answers).filteredOn(CompletableFuture::isDone).hasSize(20 - passing);
        assertThat(Objects.requireNonNull(stores.get(A)).usage().chunks()).isEqualTo(20);
        disksGoOn.complete(null);
        pass(100);
        ByteBuffer later = freshBytes();
        var unused = sendChain(HashedChunk.of(later), later, B);
        assertThat(passedTo).hasSize(passing + 1);
    }

    @Test
    void ownersBehindANodeWithoutRoomToPassOnAreServedDirectly() {
        startOwners(CHUNK_BYTES);
        ChunkWrite write = writeAndThen(() -> {});

        assertThat(passedTo).isEmpty();
        assertThat(write.acked()).containsExactly(A, B, C);
        assertThat(write.finished()).isCompleted();
    }

    @Test
    void eachOwnerChecksTheHashItself() {
        startOwners();

        var unused = sendChain(HashedChunk.of(freshBytes()), freshBytes(), B, C);

        assertThat(passedTo).containsExactly(B, C);
        assertThat(network.bytes(MessageKind.CHUNK_RECEIPT)).isZero();
        assertThat(stores.values())
                .allSatisfy(store -> assertThat(store.usage().chunks()).isZero());
    }

    @Test
    void theMessagesKeepTheirBytes() {
        String zeros = "00".repeat(32);
        ChainRequest request = new ChainRequest(
                new HashedChunk(ChunkId.ofHash(new byte[32]), Optional.of(0xcafef00dL)),
                PIN,
                COORDINATOR,
                7,
                List.of(B));
        WireWriter chain = MessageKind.CHUNK_CHAIN.request();
        request.write(chain);
        List<String> receipts = new ArrayList<>();
        startOwners();
        stages.put(A, 10L);
        network.attach(COORDINATOR, new SimProcess(world, 0))
                .serve(MessageKind.CHUNK_RECEIPT, (from, head, body, to) -> {
                    receipts.add(HexFormat.of().formatHex(head.raw(head.remaining())));
                });
        ByteBuffer bytes = freshBytes();
        var unused = sendChain(HashedChunk.of(bytes), bytes);

        String upload = "00000000000000050000000000000006";
        assertThat(HexFormat.of().formatHex(chain.toBytes()))
                .isEqualTo("5a" + zeros + upload + "0162" + "016b" + "00".repeat(15) + "09" + "0000000000000007" + "01"
                        + "00".repeat(15) + "02" + "01" + "00000000cafef00d");
        ByteBuffer ofEarlierRelease = chain.toBuffer().slice(1, chain.size() - 10);
        assertThat(ChainRequest.read(new WireReader(ofEarlierRelease)))
                .isEqualTo(new ChainRequest(
                        HashedChunk.withoutCrc(request.chunk().id()), PIN, COORDINATOR, 7, List.of(B)));
        assertThat(ChainRequest.read(new WireReader(chain.toBuffer().position(1))))
                .isEqualTo(request);
        assertThat(MessageKind.CHUNK_RECEIPT.code()).isEqualTo(91);
        assertThat(receipts).containsExactly(upload + "0000000000000001" + "01" + "000000000000000a");
    }
}
