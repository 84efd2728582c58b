package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.audit.ManifestAudit;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.node.NodeInternals;
import io.keplerfs.node.NodeParts;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Sets a {@link World} up for scripted tests: chunks are tiny, disks are fast, and each node knows at once who has crashed. Nodes are
 * counted from 1.
 */
public final class VirtualCluster {
    static final String BUCKET = "files";
    static final int CHUNK = 100;

    /** A planted bug of the first node: as a coordinator it ignores the ballot limits of its uploads. */
    static final String COMMITS_WHENEVER = "COMMITS_WHENEVER";

    /** No fault: each node runs its queue, and none of the jobs that compare and check by the clock. */
    static final String NO_PERIODIC_JOBS = "NO_PERIODIC_JOBS";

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

    private final World world = new World(1);
    final SimLoop loop = world.loop;
    public final FaultyNetwork network = world.network();
    final List<Node> nodes = new ArrayList<>();
    private String fault;
    private final UnaryOperator<Store> disk;

    /** A node that shows the parts of its present run. */
    public final class Node extends WholeNode {
        /** Counts from the next start. */
        Optional<EncryptionKeyProvider> keys = Optional.empty();

        /** The largest file that is stored within its manifest. Counts from the next start. */
        int inlineBytes = 10;

        /** The same for a later version of a key, and the size of a chunk. */
        int smallBytes = 10;

        /** The same for an ordinary put, if it is above {@link #inlineBytes}. */
        int largeBytes;

        int chunkBytes = VirtualCluster.CHUNK;

        SimProcess process;
        Views views;
        Rpc rpc;
        Bandwidth bandwidth;
        TombstoneRemovalRpc tombstones;
        public EmbeddedCluster cluster;
        AntiEntropy antiEntropy;
        ViewAdmin viewAdmin;
        NodeContext parts;
        ManifestAudit audit;

        private Node() {
            super(world, nodes.size(), nodes.isEmpty() && !fault.equals(NO_PERIODIC_JOBS));
            retention = AGES;
            storeWrapper = disk;
            rebalanceBytesPerSecond = 1 << 30;
            syncWithin(Duration.ofNanos(50_000));
            nodes.add(this);
            world.nodes.add(this);
        }

        @Override
        protected NodeContext.Limits limits() {
            boolean commitsWhenever = fault.equals(COMMITS_WHENEVER) && this == node(1);
            Duration longestUpload = commitsWhenever ? Duration.ofDays(10_000) : AGES.upload();
            return new NodeContext.Limits(
                    smallBytes,
                    inlineBytes,
                    Math.max(inlineBytes, largeBytes),
                    OptionalInt.empty(),
                    TestCalls.budget(chunkBytes, 64),
                    longestUpload,
                    Duration.ofDays(7),
                    DAY,
                    WEEK);
        }

        @Override
        protected WrappingKeys keys(SimProcess life) {
            WrappingKeys loaded = new WrappingKeys(keys, new SplittableRandom(1));
            loaded.loadOn(Runnable::run).join();
            return loaded;
        }

        @Override
        protected void built(NodeParts built) {
            NodeInternals internals = new NodeInternals(built);
            process = life();
            cluster = built.cluster();
            parts = internals.context();
            views = parts.views();
            rpc = parts.rpc();
            bandwidth = internals.bandwidth();
            tombstones = internals.tombstones();
            antiEntropy = internals.antiEntropy();
            viewAdmin = internals.viewAdmin();
            audit = internals.audit();
            internals.wrapServers((kind, server) -> network.watchOwnCalls(id(), process, kind, server));
        }

        @Override
        protected void startJobs(NodeParts built, Membership.Local local) {
            if (fault.equals(NO_PERIODIC_JOBS)) {
                process.execute(() -> new NodeInternals(built).startQuietly(World.REPLICATION, local));
            } else {
                super.startJobs(built, local);
            }
        }

        /** The parts exist when it returns, and serve as soon as they have found no twin. */
        void restart() {
            crash();
            start();
            until(() -> process == life());
        }

        MemberInfo info() {
            return info(1);
        }

        @Override
        public Store store() {
            return process == life() && isUp() && !process.isPaused() ? parts.store() : openDisk();
        }

        public Bucket bucket() {
            return cluster.bucket(BUCKET);
        }
    }

    public VirtualCluster(int size) {
        this(size, "NONE");
    }

    VirtualCluster(int size, String fault) {
        this(size, fault, UnaryOperator.identity());
    }

    /** Settled at this level, and without periodic jobs. */
    public VirtualCluster(int size, FormatLevel level) {
        this(size, NO_PERIODIC_JOBS, UnaryOperator.identity(), level);
    }

    /** @param disk wraps the store of every node */
    VirtualCluster(int size, String fault, UnaryOperator<Store> disk) {
        this(size, fault, disk, FormatLevel.NEWEST);
    }

    private VirtualCluster(int size, String fault, UnaryOperator<Store> disk, FormatLevel level) {
        this.fault = fault;
        this.disk = disk;
        world.evictAfter = Duration.ofMinutes(10);
        world.membership().isExact = true;
        network.noticesCutsAtOnce = true;
        if (fault.equals(NO_PERIODIC_JOBS)) {
            startSettled(size, level);
        }
        while (nodes.size() < size) {
            join();
        }
        await(node(1).cluster.createBucketAsync(BUCKET));
    }

    /** Without periodic jobs. Small files lie within their manifests up to the sizes of a real node. */
    public static VirtualCluster withUsualSizes(int size, UnaryOperator<Store> disk) {
        VirtualCluster cluster = new VirtualCluster(size, NO_PERIODIC_JOBS, disk);
        for (Node node : cluster.nodes) {
            node.smallBytes = 16 << 10;
            node.inlineBytes = 64 << 10;
            node.chunkBytes = 256 << 10;
            node.restart();
            cluster.pass(Duration.ofSeconds(5));
        }
        cluster.nodes.forEach(node -> node.rpc.compareRuns());
        cluster.pass(Duration.ofMinutes(1));
        return cluster;
    }

    /** Starts all nodes with the same view on their disks, because a thousand joins would take long. */
    private void startSettled(int size, FormatLevel level) {
        List<ViewMember> members = IntStream.range(0, size)
                .mapToObj(i -> ViewMember.of(new Node().info()))
                .toList();
        View view = new View(new UUID(7, 7), 3, 5, members).at(level);
        WireWriter ownership = new WireWriter();
        view.write(ownership);
        byte[] settled = ownership.bool(false).uint(0).toBytes();
        world.membership().introduces = false;
        nodes.forEach(node -> await(node.store().write(tables -> {
            tables.putSetting("cluster", new WireWriter().uuid(view.clusterId()).toBytes());
            tables.putSetting("ownership", settled);
            HybridClock.begin(tables, new SimProcess(loop, 0).founding());
            return true;
        })));
        nodes.forEach(Node::start);
        pass(Duration.ofMillis(500));
        world.membership().introduces = true;
        if (size <= MOST_ACQUAINTED) {
            nodes.forEach(node -> node.rpc.compareRuns());
        }
        pass(Duration.ofMillis(500));
    }

    /** Restarts the nodes with all their jobs, because a rise needs a change of the view. */
    void raiseLevel() {
        fault = "";
        nodes.forEach(Node::restart);
        pass(Duration.ofSeconds(10));
        await(node(1).levels().finish());
        pass(Duration.ofSeconds(5));
    }

    /** Adds a node, which has yet to join. */
    Node startNode() {
        Node added = new Node();
        added.restart();
        return added;
    }

    /** Adds a node, and waits until it owns its share. */
    Node join() {
        Node joined = startNode();
        until(() -> nodes.stream()
                .filter(Node::isUp)
                .allMatch(node -> node.views.ownership().isPresent()
                        && node.views.ownership().get().next().isEmpty()
                        && node.views.ownership().get().current().has(joined.id())));
        return joined;
    }

    public Node node(int number) {
        return nodes.get(number - 1);
    }

    /** Cuts a node off from all others, until the network heals. */
    void isolate(int number) {
        NodeId alone = node(number).id();
        nodes.stream().map(Node::id).filter(other -> !other.equals(alone)).forEach(other -> {
            network.cut(alone, other);
            network.cut(other, alone);
        });
    }

    /** The time of the cluster, as the first node knows it. */
    public long millis() {
        return node(1).process.time().millis();
    }

    public void pass(Duration time) {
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
        byte[] bytes = new byte[3 * CHUNK + 50];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    /** Whether a request of this kind brings the bytes of a chunk. */
    static boolean carriesChunk(MessageKind kind) {
        return kind == MessageKind.CHUNK_PUT || kind == MessageKind.CHUNK_CHAIN;
    }

    static List<ChunkId> chunks(byte[] content) {
        List<ChunkId> ids = new ArrayList<>();
        for (int from = 0; from < content.length; from += CHUNK) {
            int to = Math.min(content.length, from + CHUNK);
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
                .filter(Node::isUp)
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
