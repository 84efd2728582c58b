package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Runs nodes under virtual time, for tests that follow chunks through their life. Nodes are counted from 1. */
public final class VirtualCluster {
    static final String BUCKET = "files";
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    /** In a settled cluster of up to so many nodes, each pair has had its first contact, which costs a round trip. */
    private static final int MOST_ACQUAINTED = 50;
    /** An hour of a real cluster is a minute here, and a day is ten minutes, because days make long traces. */
    static final Duration HOUR = Duration.ofMinutes(1);

    static final Duration DAY = Duration.ofMinutes(10);
    static final Duration WEEK = DAY.multipliedBy(7);

    static final RetentionTimes AGES = new RetentionTimes(
            Duration.ofSeconds(5),
            HOUR,
            DAY,
            HOUR,
            DAY,
            DAY.multipliedBy(7),
            HOUR,
            Duration.ofSeconds(10),
            DAY.multipliedBy(30));

    final SimLoop loop;
    public final SimNetwork network;
    final List<VirtualNode> nodes = new ArrayList<>();
    private final VirtualNode.World world;

    public VirtualCluster(int size) {
        this(size, "NONE");
    }

    VirtualCluster(int size, String fault) {
        this(size, fault, UnaryOperator.identity());
    }

    /** Settled at this level, and without periodic jobs. */
    VirtualCluster(int size, FormatLevel level) {
        this(size, VirtualNode.NO_PERIODIC_JOBS, UnaryOperator.identity(), level);
    }

    /** @param disk wraps the store of every node */
    VirtualCluster(int size, String fault, UnaryOperator<Store> disk) {
        this(size, fault, disk, FormatLevel.NEWEST);
    }

    private VirtualCluster(int size, String fault, UnaryOperator<Store> disk, FormatLevel level) {
        loop = new SimLoop(1);
        network = new SimNetwork(loop, Weather.FINE);
        world = new VirtualNode.World(loop, network, AGES, new VirtualMembers(), fault, disk);
        if (fault.equals(VirtualNode.NO_PERIODIC_JOBS)) {
            startSettled(size, level);
        }
        while (nodes.size() < size) {
            join();
        }
        await(node(1).cluster.createBucketAsync(BUCKET));
    }

    private static MemberInfo member(int number) {
        return new MemberInfo(
                new NodeId(new UUID(0, number)),
                "n" + number,
                "",
                1,
                new NodeAddress("host" + number, 0, 1, 1),
                1,
                MemberState.ALIVE);
    }

    /** Starts all nodes with the same view on their disks, because a thousand joins would take long. */
    private void startSettled(int size, FormatLevel level) {
        List<MemberInfo> members =
                IntStream.rangeClosed(1, size).mapToObj(VirtualCluster::member).toList();
        View view = new View(
                        new UUID(7, 7),
                        3,
                        5,
                        members.stream().map(ViewMember::of).toList())
                .at(level);
        WireWriter ownership = new WireWriter();
        view.write(ownership);
        byte[] settled = ownership.bool(false).uint(0).toBytes();
        UnaryOperator<Store> prepared = store -> {
            store.write(tables -> {
                tables.putSetting(
                        "cluster", new WireWriter().uuid(view.clusterId()).toBytes());
                tables.putSetting("ownership", settled);
                HybridClock.begin(tables, new SimProcess(loop, 0).founding());
                return true;
            });
            return world.disk().apply(store);
        };
        VirtualNode.World founded =
                new VirtualNode.World(loop, network, AGES, world.members(), world.fault(), prepared);
        world.members().introduces = false;
        members.forEach(member -> nodes.add(new VirtualNode(founded, member, false, 0)));
        pass(Duration.ofMillis(500));
        world.members().introduces = true;
        if (size <= MOST_ACQUAINTED) {
            nodes.forEach(node -> node.rpc.compareRuns());
        }
        pass(Duration.ofMillis(500));
    }

    /** Adds a node, and waits until it owns its share. */
    VirtualNode join() {
        int number = nodes.size() + 1;
        MemberInfo info = member(number);
        NodeId id = info.id();
        VirtualNode joined = new VirtualNode(world, info, nodes.isEmpty(), 0);
        nodes.add(joined);
        until(() -> nodes.stream()
                .filter(VirtualNode::isUp)
                .allMatch(node -> node.views.ownership().isPresent()
                        && node.views.ownership().get().next().isEmpty()
                        && node.views.ownership().get().current().has(id)));
        return joined;
    }

    public VirtualNode node(int number) {
        return nodes.get(number - 1);
    }

    /** Cuts a node off from all others, until the network heals. */
    void isolate(int number) {
        NodeId alone = node(number).id();
        nodes.stream()
                .map(VirtualNode::id)
                .filter(other -> !other.equals(alone))
                .forEach(other -> {
                    network.cut(alone, other);
                    network.cut(other, alone);
                });
    }

    void pass(Duration time) {
        loop.runUntil(() -> false, time);
    }

    void until(java.util.function.BooleanSupplier condition) {
        assertThat(loop.runUntil(condition, PATIENCE)).isTrue();
    }

    public <T> T await(CompletableFuture<T> future) {
        assertThat(loop.runUntil(future::isDone, PATIENCE)).as("done in time").isTrue();
        return future.join();
    }

    /** The failure of the future. */
    Throwable failureOf(CompletableFuture<?> future) {
        assertThat(loop.runUntil(future::isDone, PATIENCE)).isTrue();
        assertThat(future).isCompletedExceptionally();
        return future.handle((result, failure) -> io.keplerfs.base.async.CompletionFailures.unwrap(failure))
                .join();
    }

    public static byte[] content(int seed) {
        byte[] bytes = new byte[3 * VirtualNode.CHUNK + 50];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    /** Whether a request of this kind brings the bytes of a chunk. */
    static boolean carriesChunk(MessageKind kind) {
        return kind == MessageKind.CHUNK_PUT || kind == MessageKind.CHUNK_CHAIN;
    }

    static List<ChunkId> chunks(byte[] content) {
        List<ChunkId> ids = new ArrayList<>();
        for (int from = 0; from < content.length; from += VirtualNode.CHUNK) {
            int to = Math.min(content.length, from + VirtualNode.CHUNK);
            ids.add(ChunkId.of(ByteBuffer.wrap(Arrays.copyOfRange(content, from, to))));
        }
        return ids;
    }

    CompletableFuture<FileInfo> putLater(int node, String key, byte[] content) {
        return putLater(node, key, content, PutOptions.defaults());
    }

    CompletableFuture<FileInfo> putLater(int node, String key, byte[] content, PutOptions options) {
        return node(node).bucket().putAsync(key, new ByteArrayInputStream(content), options);
    }

    public FileInfo put(int node, String key, byte[] content) {
        return await(putLater(node, key, content));
    }

    void delete(int node, String key) {
        await(node(node).bucket().deleteAsync(key, DeleteOptions.defaults()));
    }

    public byte[] get(int node, String key) {
        FileSnapshot snapshot = await(node(node).bucket().snapshotAsync(key, GetOptions.defaults()));
        return await(snapshot.readAsync(0, (int) snapshot.info().sizeBytes()));
    }

    <T> T look(int node, Function<Store.Snapshot, T> query) {
        return await(node(node).store().read(query));
    }

    /** Makes all tombstones look so old that no change feed needs them. */
    void ageTombstones() {
        nodes.stream()
                .filter(VirtualNode::isUp)
                .forEach(node -> await(node.store().write(tables -> {
                    tables.tombstonesAfter(null, 1000).stream()
                            .filter(row -> tables.stampOf(row.key()) > 0)
                            .forEach(row -> tables.restamp(row.key(), 1));
                    return true;
                })));
    }

    List<Reference> references(int node, ChunkId chunk) {
        return look(node, tables -> tables.references(chunk));
    }

    /** Checks a majority of three nodes now, because the audit would restore missing pins later. */
    void assertPinned(String key, byte[] content) {
        assertThat(chunks(content))
                .allSatisfy(chunk -> assertThat(IntStream.rangeClosed(1, 3)
                                .filter(node -> references(node, chunk).stream()
                                        .anyMatch(reference ->
                                                reference.pin().key().equals(key))))
                        .hasSizeGreaterThan(1));
    }

    /** Bytes of chunks on all nodes, LIVE or in the trash. */
    long liveBytes() {
        return nodes.stream()
                .mapToLong(node -> node.store().usage().chunkBytes())
                .sum();
    }

    long trashBytes() {
        long bytes = 0;
        for (int i = 1; i <= nodes.size(); i++) {
            bytes += look(i, Store.Snapshot::space).trashBytes();
        }
        return bytes;
    }

    boolean isLive(int node, ChunkId chunk) {
        return look(node, tables -> tables.chunk(chunk))
                .filter(row -> row.state() == ChunkRow.State.LIVE)
                .isPresent();
    }
}
