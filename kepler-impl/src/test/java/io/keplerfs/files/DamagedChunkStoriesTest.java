package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.BUCKET;
import static io.keplerfs.files.VirtualCluster.CHUNK;
import static io.keplerfs.files.VirtualCluster.NO_PERIODIC_JOBS;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.content.StreamChunker;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Damages new chunks between their hash on node 1 and the disks of their three owners, whose stores trust a hashed chunk. */
class DamagedChunkStoriesTest {
    private static final PutOptions USUAL = PutOptions.defaults();
    private static final int IDS_PER_INDEX = CHUNK / ChunkId.BYTES;

    enum Damage {
        IN_TRANSIT,
        /** The buffer of the coordinator changes after its hash. */
        IN_THE_BUFFER,
        /** Bytes and CRC arrive intact, but under the id of another chunk. */
        OTHER_ID
    }

    enum Write {
        /** One chunk that is too small for a chain. */
        SMALL_CHUNK,
        STREAM,
        BYTES,
        APPEND,
        PART,
        /** The new chunks at the edges of a range. */
        JOIN,
        ENCRYPTED,
        /** Only the index chunks of a long file are damaged. */
        CHUNK_LIST
    }

    /** The chunks that a store has accepted under a wrong id. */
    private final List<ChunkId> misnamed = new ArrayList<>();

    private final Set<MessageKind> damagedKinds = EnumSet.noneOf(MessageKind.class);
    private final Random random = new Random(1);
    private final VirtualCluster cluster = new VirtualCluster(3, NO_PERIODIC_JOBS, this::watched);
    private Predicate<ByteBuffer> isTarget = body -> true;
    private int hashed;
    private int trusted;

    private Store watched(Store disk) {
        return new ForwardingStore(disk) {
            @Override
            public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
                hashed++;
                return super.writeChunk(id, bytes);
            }

            @Override
            public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
                trusted++;
                if (!ChunkId.of(bytes).equals(id)) {
                    misnamed.add(id);
                }
                return super.writeHashedChunk(id, bytes);
            }
        };
    }

    @AfterEach
    void noStoreHasAcceptedWrongBytes() {
        assertThat(misnamed).isEmpty();
    }

    private NodeId id(int node) {
        return cluster.node(node).id();
    }

    private Bucket bucket() {
        return cluster.node(1).bucket();
    }

    private byte[] fresh(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    private InputStream stream(int size) {
        return new ByteArrayInputStream(fresh(size));
    }

    /** Does what must come before the damage, and returns the write. */
    private Supplier<CompletableFuture<?>> prepare(Write write) {
        return switch (write) {
            case SMALL_CHUNK -> () -> bucket().putAsync("file", stream(CHUNK / 5), USUAL);
            case STREAM -> () -> bucket().putAsync("file", stream(3 * CHUNK), USUAL);
            case BYTES -> () -> bucket().putAsync("file", fresh(3 * CHUNK), USUAL);
            case APPEND ->
                () -> ((AsyncAppends) bucket()).appendAsync("file", stream(3 * CHUNK), USUAL, AsyncAppends.Guard.OPEN);
            case PART -> {
                var upload = cluster.await(bucket().beginPartsAsync("file", USUAL));
                yield () -> upload.putAsync(1, stream(3 * CHUNK), USUAL);
            }
            case JOIN -> {
                Piece range =
                        Piece.of(cluster.put(1, "source", fresh(3 * CHUNK))).withRange(30, 2 * CHUNK);
                yield () -> bucket().joinAsync("file", List.of(range), USUAL);
            }
            case ENCRYPTED -> {
                encryptBucket();
                yield prepare(Write.STREAM);
            }
            case CHUNK_LIST -> {
                isTarget = body -> body.remaining() == IDS_PER_INDEX * ChunkId.BYTES;
                yield () -> bucket().putAsync("file", new byte[(StreamChunker.MOST_DIRECT_IDS + 1) * CHUNK], USUAL);
            }
        };
    }

    private void encryptBucket() {
        for (VirtualCluster.Node node : cluster.nodes) {
            node.keys = Optional.of(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
            node.restart();
            cluster.pass(Duration.ofSeconds(5));
        }
        BucketInfo info = cluster.await(cluster.node(1).cluster.bucketInfoAsync(BUCKET));
        cluster.await(cluster.node(1)
                .cluster
                .replaceSettingsAsync(info, info.settings().withEncryption()));
    }

    private boolean hits(int code, ByteBuffer body) {
        MessageKind kind = SimNetwork.kind(code);
        boolean hits = VirtualCluster.carriesChunk(kind) && isTarget.test(body);
        if (hits) {
            damagedKinds.add(kind);
        }
        return hits;
    }

    /** A second change does not undo the first, so a chunk stays damaged along a chain. */
    private static void change(ByteBuffer bytes, int at) {
        bytes.put(bytes.position() + at, (byte) (bytes.get(bytes.position() + at) + 1));
    }

    /** @param where chooses the requests by their receiver and kind. A buffer changes for all of them */
    private void plant(Damage damage, BiPredicate<NodeId, MessageKind> where) {
        cluster.pass(Duration.ofSeconds(2));
        if (damage == Damage.IN_THE_BUFFER) {
            cluster.network.departures = (from, to, kind, body) -> {
                if (from.equals(id(1)) && hits(kind, body)) {
                    change(body, 3);
                }
            };
        } else {
            cluster.network.watcher = (to, kind, isAnswer, message) -> {
                if (!isAnswer && where.test(to, SimNetwork.kind(kind)) && hits(kind, message.body())) {
                    change(damage == Damage.IN_TRANSIT ? message.body() : message.head(), 3);
                }
            };
        }
    }

    private void assertFails(CompletableFuture<?> write) {
        assertThat(cluster.failureOf(write)).isInstanceOf(UnavailableException.class);
        assertThat(cluster.failureOf(bucket().snapshotAsync("file", GetOptions.defaults())))
                .isInstanceOf(NotFoundException.class);
    }

    static Stream<Arguments> eachDamageOfEachWrite() {
        return Stream.of(Write.values())
                .flatMap(write -> Stream.of(Damage.values()).map(damage -> Arguments.of(write, damage)));
    }

    @ParameterizedTest
    @MethodSource("eachDamageOfEachWrite")
    void damageFailsTheWrite(Write write, Damage damage) {
        Supplier<CompletableFuture<?>> start = prepare(write);
        plant(damage, (to, kind) -> true);

        assertFails(start.get());

        assertThat(damagedKinds).contains(write == Write.SMALL_CHUNK ? MessageKind.CHUNK_PUT : MessageKind.CHUNK_CHAIN);
    }

    @ParameterizedTest
    @EnumSource(Write.class)
    void withoutDamageTheOwnersHashOnlySamples(Write write) {
        cluster.await(prepare(write).get());
        cluster.pass(Duration.ofSeconds(2));

        assertThat(trusted).isGreaterThanOrEqualTo(3);
        assertThat(hashed).isLessThanOrEqualTo(trusted / 12);
    }

    @Test
    void aFastWriteFailsIfItsBufferChangesOnTheWayToItsOnlyReplica() {
        plant(Damage.IN_THE_BUFFER, (to, kind) -> true);

        assertFails(bucket().putAsync("file", stream(3 * CHUNK), USUAL.withDurability(Durability.FAST)));
        assertThat(cluster.liveBytes()).isZero();
    }

    @Test
    void theDeliveryOfAFastWriteStoresNoDamagedCopy() {
        byte[] content = fresh(3 * CHUNK);
        plant(Damage.IN_TRANSIT, (to, kind) -> true);
        cluster.await(cluster.putLater(1, "file", content, USUAL.withDurability(Durability.FAST)));
        cluster.pass(Duration.ofSeconds(10));
        assertThat(damagedKinds).isNotEmpty();
        assertThat(cluster.liveBytes()).isEqualTo(content.length);

        assertRepairedWhenTheDamageEnds(content);
    }

    private void assertRepairedWhenTheDamageEnds(byte[] content) {
        cluster.network.watcher = (to, kind, isAnswer, message) -> {};
        cluster.until(() -> cluster.liveBytes() == 3L * content.length);
        assertThat(cluster.get(3, "file")).isEqualTo(content);
    }

    @ParameterizedTest
    @EnumSource(names = {"IN_TRANSIT", "OTHER_ID"})
    void oneDamagedCopyIsNeitherStoredNorCounted(Damage damage) {
        plant(damage, (to, kind) -> to.equals(id(3)));
        byte[] content = fresh(3 * CHUNK);

        assertFails(cluster.putLater(1, "file", content, USUAL.withDurability(Durability.ALL)));
        cluster.put(1, "file", content);

        assertThat(cluster.node(3).store().usage().chunks()).isZero();
        assertRepairedWhenTheDamageEnds(content);
    }

    @ParameterizedTest
    @EnumSource(names = {"IN_TRANSIT", "OTHER_ID"})
    void theCoordinatorServesTheOwnersOfADamagedChainDirectly(Damage damage) {
        plant(damage, (to, kind) -> kind == MessageKind.CHUNK_CHAIN);
        byte[] content = fresh(3 * CHUNK);

        cluster.await(cluster.putLater(1, "file", content, USUAL.withDurability(Durability.ALL)));

        assertThat(damagedKinds).containsExactly(MessageKind.CHUNK_CHAIN);
        assertThat(cluster.liveBytes()).isEqualTo(3L * content.length);
    }

    /** Gives a request another id with the CRC that fits it. Doing it again changes nothing, so a chain keeps that id. */
    private static void miscalculate(Message request) {
        byte[] wrong = ChunkId.of(request.body()).bytes();
        wrong[ChunkId.BYTES - 1]++;
        CRC32C crc = new CRC32C();
        crc.update(request.body().duplicate());
        crc.update(wrong);
        request.head().put(1, wrong).putLong(request.head().limit() - Long.BYTES, crc.getValue());
    }

    @Test
    void eachOwnerOfAChainFindsTheCoordinatorThatMiscalculatesAndTrustsTheOthers() {
        cluster.network.watcher = (to, kind, isAnswer, message) -> {
            if (!isAnswer && hits(kind, message.body())) {
                miscalculate(message);
            }
        };
        assertFails(cluster.putLater(1, "file", fresh(40 * CHUNK)));
        assertThat(misnamed).hasSize(2 * 15);
        misnamed.clear();

        assertFails(cluster.putLater(1, "file", fresh(3 * CHUNK)));

        cluster.network.watcher = (to, kind, isAnswer, message) -> {};
        cluster.pass(Duration.ofSeconds(20));
        hashed = 0;
        cluster.put(2, "second", fresh(10 * CHUNK));
        cluster.put(3, "third", fresh(10 * CHUNK));
        assertThat(hashed).isLessThanOrEqualTo(3);
    }
}
