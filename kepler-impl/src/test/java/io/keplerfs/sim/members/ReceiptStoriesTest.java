package io.keplerfs.sim.members;

import static io.keplerfs.sim.whole.ChangingOwners.commits;
import static io.keplerfs.sim.whole.ChangingOwners.storesChunks;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.whole.ChangingOwners;
import io.keplerfs.sim.whole.ChangingOwners.Change;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes and reads of chunks whose owners change in the middle of the call, in virtual time. */
@Tag("long")
@Tag("busy")
@Isolated
class ReceiptStoriesTest {
    private static final String KEY = "file";
    private static final PutOptions PATIENT = PutOptions.defaults().withTimeout(Duration.ofMinutes(5));
    private static final PutOptions FAST = PATIENT.withDurability(Durability.FAST);

    /** The survivor of a shrink did not own its first chunk. The last one is so small that it travels with its pin. */
    private static final String CONTENT = content(4 * WholeNode.CHUNK + 100);

    enum Way {
        PUT,
        PUT_WITH_INDEX,
        PART,
        COMPLETION,
        COPY,
        JOIN
    }

    private static String content(int bytes) {
        return IntStream.range(0, bytes / 4 + 1)
                .mapToObj(number -> Integer.toString(1_001_280 + number, 36))
                .collect(Collectors.joining())
                .substring(0, bytes);
    }

    /** Holds up some calls of a coordinator, and keeps news of views from one without data. */
    private static final class Stall implements FaultyNetwork.Gate {
        private final WholeNode coordinator;
        private final IntPredicate held;
        private boolean reached;
        private boolean over;
        private boolean uninformed;
        private Runnable atNextCommit = () -> {};

        Stall(ChangingOwners cluster, WholeNode coordinator, IntPredicate held) {
            this.coordinator = coordinator;
            this.held = held;
            this.uninformed = !coordinator.ownsData;
            cluster.network.gate = this;
        }

        @Override
        public boolean holds(NodeId from, NodeId to, int kind) {
            if (kind == MessageKind.VIEW_OFFER.code()) {
                return uninformed && (from.equals(coordinator.id()) || to.equals(coordinator.id()));
            } else if (from.equals(coordinator.id()) && over && commits(kind)) {
                atNextCommit.run();
                atNextCommit = () -> {};
            }
            boolean holds = !over && from.equals(coordinator.id()) && held.test(kind);
            reached |= holds;
            return holds;
        }

        /** The held calls are answered before the coordinator hears of the new view. */
        void end() {
            over = true;
            coordinator.life().schedule(Duration.ofMillis(500), () -> uninformed = false);
        }
    }

    /** @param content of the file afterwards */
    private record Write(Stall stall, CompletableFuture<?> call, String content) {}

    private static Write begin(ChangingOwners cluster, WholeNode coordinator, Way way, IntPredicate held) {
        Bucket files = ClustersApart.files(coordinator);
        String content = way == Way.PUT_WITH_INDEX ? content(1001 * WholeNode.CHUNK) : CONTENT;
        byte[] bytes = content.getBytes(UTF_8);
        PartUpload parts = cluster.world.await(files.beginPartsAsync(KEY, PATIENT));
        if (way == Way.COMPLETION) {
            cluster.world.await(parts.putAsync(1, new ByteArrayInputStream(bytes), PATIENT));
        } else if (way == Way.COPY || way == Way.JOIN) {
            cluster.world.put(coordinator, "source", content);
        }
        cluster.world.pass(Duration.ofSeconds(1));
        Stall stall = new Stall(cluster, coordinator, held);
        Piece source = Piece.of(World.BUCKET, "source");
        CompletableFuture<?> call = switch (way) {
            case PUT, PUT_WITH_INDEX -> files.putAsync(KEY, bytes, PATIENT);
            case PART -> parts.putAsync(1, new ByteArrayInputStream(bytes), PATIENT);
            case COMPLETION -> parts.completeAsync(PATIENT);
            case COPY -> files.copyAsync("source", KEY, PATIENT);
            case JOIN -> files.joinAsync(KEY, List.of(source, source), PATIENT);
        };
        cluster.world.until(() -> stall.reached);
        return new Write(
                stall, call, way == Way.PART ? ClustersApart.MISSING : way == Way.JOIN ? content + content : content);
    }

    private static Predicate<Pin> uploadsOf(Way way) {
        return pin -> way == Way.PART || pin.key().equals(KEY);
    }

    private static void assertAcknowledgedByNewOwners(ChangingOwners cluster, Write write, Way way) {
        write.stall().end();
        List<ChunkId> misplaced = cluster.world.await(write.call().thenApply(acknowledged -> {
            cluster.stopLeavingNodes();
            return cluster.misplaced(uploadsOf(way));
        }));

        assertThat(misplaced).as("misplaced at the acknowledgement").isEmpty();
        assertThat(cluster.world.read(cluster.survivor(), KEY)).isEqualTo(write.content());
    }

    private static void sendChunksLate(Change change, Way way, boolean withData) {
        ChangingOwners cluster = new ChangingOwners(change);
        WholeNode coordinator = withData ? cluster.survivor() : cluster.startNonOwner();
        Write write = begin(cluster, coordinator, way, ChangingOwners::storesChunks);
        cluster.change();
        List<List<ChunkId>> atCommit = new ArrayList<>();
        write.stall().atNextCommit = () -> atCommit.add(cluster.misplaced(uploadsOf(way)));

        assertAcknowledgedByNewOwners(cluster, write, way);
        assertThat(atCommit).as("misplaced at the commit").allMatch(List::isEmpty);
    }

    @ParameterizedTest
    @CsvSource({
        "FOUR_SHRINK_TO_ONE, PUT, false",
        "FOUR_SHRINK_TO_ONE, PUT, true",
        "THREE_REPLACE_THREE, PUT, false",
        "ONE_GROWS_TO_THREE, PUT, false",
        "ONE_REPLICA_IS_REPLACED, PUT, false",
        "ONE_REPLICA_SPREADS, PUT, false",
        "ONE_REPLICA_IS_REPLACED, PART, false",
        "ONE_REPLICA_IS_REPLACED, COMPLETION, false",
        "ONE_GROWS_TO_THREE, COPY, false",
        "ONE_REPLICA_IS_REPLACED, JOIN, false"
    })
    void chunksThatArriveAfterAChangeGoToTheNewOwners(Change change, Way way, boolean withData) {
        sendChunksLate(change, way, withData);
    }

    @Test
    @Tag("promise")
    void aPutFindsTheNewOwnersWhenAllThatItKnewAreStopped() {
        ChangingOwners cluster = new ChangingOwners(Change.ONE_REPLICA_IS_REPLACED);
        Write write = begin(cluster, cluster.startNonOwner(), Way.PUT, ChangingOwners::storesChunks);
        cluster.change();
        cluster.stopLeavingNodes();

        assertAcknowledgedByNewOwners(cluster, write, Way.PUT);
    }

    /** The new owners have the references by then, but repair has brought them no bytes. */
    private static void commitLate(Change change, Way way) {
        ChangingOwners cluster = new ChangingOwners(change);
        WholeNode coordinator = cluster.startNonOwner();
        Write write = begin(cluster, coordinator, way, ChangingOwners::commits);
        cluster.network.gate = (from, to, kind) -> write.stall().holds(from, to, kind)
                || (kind == MessageKind.CHUNK_GET.code()
                        && !from.equals(coordinator.id())
                        && !write.call().isDone());
        cluster.change();

        assertAcknowledgedByNewOwners(cluster, write, way);
    }

    @ParameterizedTest
    @CsvSource({"ONE_GROWS_TO_THREE, PUT", "ONE_REPLICA_SPREADS, PUT_WITH_INDEX"})
    void aCommitInALaterViewIsAcknowledgedWhenTheNewOwnersHaveItsChunks(Change change, Way way) {
        commitLate(change, way);
    }

    @Test
    void aPageOfVersionsIsAtItsNewOwnersBeforeItIsCommitted() {
        ChangingOwners cluster = new ChangingOwners(Change.FOUR_SHRINK_TO_ONE);
        WholeNode node = cluster.leaving.get(0);
        cluster.world.await(
                node.cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        List<Stall> stalls = cluster.members.stream()
                .map(member -> new Stall(cluster, member, ChangingOwners::storesChunks))
                .toList();
        cluster.network.gate = (from, to, kind) -> stalls.stream().anyMatch(stall -> stall.holds(from, to, kind));
        PutOptions heavy = PATIENT.withMetadata(Map.of("padding", "x".repeat(1500)));
        while (stalls.stream().noneMatch(stall -> stall.reached)) {
            cluster.world.await(ClustersApart.files(node).putAsync(KEY, new byte[1], heavy));
        }
        Stall writer =
                stalls.stream().filter(stall -> stall.reached).findFirst().orElseThrow();
        cluster.network.gate = writer;
        cluster.change();
        CompletableFuture<List<ChunkId>> atCommit = new CompletableFuture<>();
        writer.atNextCommit = () -> atCommit.complete(cluster.misplaced(uploadsOf(Way.PUT)));
        writer.end();

        assertThat(cluster.world.await(atCommit)).isEmpty();
    }

    private static void readWithOldView(Change change) {
        ChangingOwners cluster = new ChangingOwners(change);
        WholeNode reader = cluster.startNonOwner();
        cluster.world.put(reader, KEY, CONTENT);
        FileSnapshot file = cluster.world.await(ClustersApart.files(reader).snapshotAsync(KEY, GetOptions.defaults()));
        Stall stall = new Stall(cluster, reader, kind -> false);
        cluster.change();
        cluster.stopLeavingNodes();
        // Former owners free their replicas.
        cluster.world.pass(Duration.ofMinutes(1));
        stall.end();

        CompletableFuture<String> read = file.readAsync(0, CONTENT.length())
                .handle((bytes, failure) -> failure == null ? new String(bytes, UTF_8) : failure.toString());

        assertThat(cluster.world.await(read)).isEqualTo(CONTENT);
    }

    @ParameterizedTest
    @EnumSource(names = {"ONE_REPLICA_IS_REPLACED", "ONE_REPLICA_SPREADS"})
    void aReaderWithAnOldViewFindsTheChunks(Change change) {
        readWithOldView(change);
    }

    private static void writeFastOnDrainedNode() {
        ChangingOwners cluster = new ChangingOwners(Change.FOUR_SHRINK_TO_ONE);
        cluster.world.put(cluster.survivor(), "deleted", "old");
        cluster.change();
        List<Bucket> files = cluster.leaving.stream().map(ClustersApart::files).toList();

        cluster.world.await(CompletableFuture.allOf(
                files.get(0).putAsync("small", "new".getBytes(UTF_8), FAST).thenRun(cluster.leaving.get(0)::crash),
                files.get(1).putAsync(KEY, CONTENT.getBytes(UTF_8), FAST).thenRun(cluster.leaving.get(1)::crash),
                files.get(2)
                        .deleteAsync("deleted", DeleteOptions.defaults().withDurability(Durability.FAST))
                        .thenRun(cluster.leaving.get(2)::crash)));

        assertThat(List.of("small", KEY, "deleted"))
                .map(key -> cluster.world.read(cluster.survivor(), key))
                .containsExactly("new", CONTENT, ClustersApart.MISSING);
    }

    @Test
    void aFastWriteThroughADrainedNodeOutlivesIt() {
        writeFastOnDrainedNode();
    }

    @Test
    void aFastUploadOutlivesANodeThatIsDrainedMeanwhile() {
        CompletableFuture<Void> drained = new CompletableFuture<>();
        ChangingOwners cluster = new ChangingOwners(
                Change.ONE_REPLICA_IS_REPLACED,
                node -> node.storeWrapper = store -> Reflection.newProxy(
                        Store.class,
                        (self, method, given) -> method.getName().equals("writeHashedChunk")
                                ? drained.thenCompose(
                                        now -> store.writeHashedChunk((ChunkId) given[0], (ByteBuffer) given[1]))
                                : method.invoke(store, given)));
        CompletableFuture<?> put =
                ClustersApart.files(cluster.leaving.get(0)).putAsync(KEY, CONTENT.getBytes(UTF_8), FAST);
        cluster.change();
        drained.complete(null);

        cluster.world.await(put.thenRun(cluster::stopLeavingNodes));

        assertThat(cluster.world.read(cluster.survivor(), KEY)).isEqualTo(CONTENT);
    }

    /** Owner 1 was slow a moment ago, and owner 2 is dead or has fallen silent. */
    private static void putBesideSlowOwner(boolean isDead) {
        ClustersApart world = new ClustersApart(1, List.of(3));
        List<WholeNode> nodes = world.nodes;
        List<NodeId> stalled = new ArrayList<>(List.of(nodes.get(1).id()));
        world.world.network().gate = (from, to, kind) -> storesChunks(kind) && stalled.contains(to);
        world.put(nodes.get(0), "first", "x".repeat(WholeNode.CHUNK));
        world.pass(Duration.ofSeconds(1));
        if (isDead) {
            nodes.get(2).crash();
        } else {
            stalled.add(nodes.get(2).id());
        }

        CompletableFuture<?> put = ClustersApart.files(nodes.get(0)).putAsync(KEY, CONTENT.getBytes(UTF_8));
        world.pass(Duration.ofMillis(500));
        stalled.remove(nodes.get(1).id());
        world.pass(Duration.ofSeconds(isDead ? 1 : 4));

        assertThat(put).isCompleted();
        assertThat(world.read(nodes.get(1), KEY)).isEqualTo(CONTENT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSkippedOwnerIsAskedWhenAnotherOneFails(boolean isDead) {
        putBesideSlowOwner(isDead);
    }

    private static void assertFound(String patch, String symptom, PatchedCode.Scenario story) {
        PatchedCode planted = Patch.named(patch).plant().inPlace();
        assertThatThrownBy(() -> planted.run(story))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(symptom);
    }

    @Test
    void plantedBugsAreFound() {
        assertFound(
                "FORMER_OWNERS_RECEIPT_COUNTS",
                "misplaced at the acknowledgement",
                () -> sendChunksLate(Change.ONE_REPLICA_IS_REPLACED, Way.PUT, false));
        assertFound(
                "RECEIPT_WITHOUT_STAGE",
                "misplaced at the commit",
                () -> sendChunksLate(Change.ONE_REPLICA_IS_REPLACED, Way.PUT, false));
        assertFound(
                "UPLOAD_STAYS_AT_FORMER_OWNERS",
                "misplaced at the acknowledgement",
                () -> commitLate(Change.ONE_GROWS_TO_THREE, Way.PUT));
        assertFound("READER_KEEPS_ITS_VIEW", "CorruptFileException", () -> readWithOldView(Change.ONE_REPLICA_SPREADS));
        assertFound("DRAINED_NODE_KEEPS_FAST_WRITES", "missing", ReceiptStoriesTest::writeFastOnDrainedNode);
        assertFound("SKIPPED_OWNER_IS_NOT_ASKED", "too few owners answer", () -> putBesideSlowOwner(true));
    }
}
