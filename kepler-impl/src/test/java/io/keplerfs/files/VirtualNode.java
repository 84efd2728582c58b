package io.keplerfs.files;

import static org.mockito.Mockito.mock;

import io.keplerfs.Bucket;
import io.keplerfs.access.SignedLink;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.cluster.register.AcceptorServer;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.ChunkExplainer;
import io.keplerfs.cluster.repair.Drain;
import io.keplerfs.cluster.repair.GarbageCollector;
import io.keplerfs.cluster.repair.Handover;
import io.keplerfs.cluster.repair.ManifestAudit;
import io.keplerfs.cluster.repair.OwnershipChange;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ChunkServer;
import io.keplerfs.cluster.replication.ChunkWriter;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.FormerRegisters;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.RegisterTransfer;
import io.keplerfs.cluster.view.Release;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.ViewPolicy;
import io.keplerfs.cluster.view.ViewProposer;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.cleanup.ReplacedVersionCleanup;
import io.keplerfs.files.context.AsyncSemaphore;
import io.keplerfs.files.context.ChunkBufferPool;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Runs a whole node without sockets, disk and gateway, under virtual time. Its store survives restarts. */
public final class VirtualNode {
    private static final ViewPolicy POLICY = new ViewPolicy(Duration.ofMinutes(10), true, OptionalInt.empty());

    static final int CHUNK = 100;
    static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));
    static final String COMMITS_WHENEVER = "COMMITS_WHENEVER";

    /** No fault: the node runs its queue, and none of the jobs that compare and check by the clock. */
    static final String NO_PERIODIC_JOBS = "NO_PERIODIC_JOBS";

    /** The parts that all nodes of a run share. */
    record World(
            SimLoop loop,
            SimNetwork network,
            RetentionTimes ages,
            Supplier<List<MemberInfo>> members,
            String fault,
            UnaryOperator<Store> disk) {}

    private final World world;
    private final MemberInfo info;
    private final long skewMillis;
    private final Store store;
    private boolean direct = true;
    private int runs;
    /** Duration of every read of a caller's stream. */
    Duration readDelay = Duration.ZERO;

    SimProcess process;
    Views views;
    ClusterFounding founding;
    Rpc rpc;
    Bandwidth bandwidth;
    TombstoneRemovalRpc tombstones;
    public EmbeddedCluster cluster;
    AntiEntropy antiEntropy;
    ViewAdmin viewAdmin;
    NodeContext parts;
    ManifestAudit audit;

    VirtualNode(World world, MemberInfo info, boolean founds, long skewMillis) {
        this.world = world;
        this.info = info;
        this.skewMillis = skewMillis;
        Executor work = task -> {
            if (direct) {
                task.run();
            } else {
                world.loop().after(Duration.ofNanos(50_000), task);
            }
        };
        this.process = new SimProcess(world.loop(), skewMillis);
        this.store = world.disk()
                .apply(new MemoryStore(info.id(), work, () -> process.time().millis()));
        boot(founds);
    }

    /** Plants a bug in the first node: as a coordinator it ignores the ballot limits of its uploads. */
    private boolean commitsWhenever() {
        return world.fault().equals(COMMITS_WHENEVER);
    }

    private void boot(boolean founds) {
        boolean commitsWhenever = commitsWhenever() && info.label().equals("n1");
        direct = true;
        process = new SimProcess(world.loop(), skewMillis);
        rpc = world.network().attach(info.id(), process);
        views = new Views(process, rpc, store, Release.THIS, true);
        views.load();
        ReplicationQueue queue = new ReplicationQueue(
                process,
                rpc,
                store,
                () -> views.ownership().map(Ownership::allMembers).orElse(Set.of()),
                Long.MAX_VALUE);
        ReplacedVersionCleanup replaced = new ReplacedVersionCleanup(rpc, views, queue);
        Run run = Run.begin(store, ++runs).join();
        new AcceptorServer(rpc, store, views, replaced, new HiddenValues(views), Optional.of(run)).start();
        tombstones = new TombstoneRemovalRpc(process, rpc, store, views, views, VirtualCluster.WEEK);
        tombstones.start();
        bandwidth = new Bandwidth(process, 1 << 30);
        ChunkHandoff delivery = new ChunkHandoff(process, rpc, store, queue, views, bandwidth);
        RegisterTransfer sync = new RegisterTransfer(process, rpc, store, views, delivery::turnToFetch);
        RepairContext repair = new RepairContext(
                process, rpc, store, views, delivery, queue, bandwidth, world.ages(), () -> cluster.uploadNeedCheck());
        ClusterFounding.Rules rules = new ClusterFounding.Rules(
                founds ? List.of() : List.of("seed:1"), List::of, 0, Duration.ofSeconds(30), Optional.empty());
        founding = new ClusterFounding(process, store, views, ViewMember.of(info), 3, rules, () -> {});
        rpc.serve(MessageKind.COMPARE, (from, head, body, responder) -> responder.fail("still starting"));
        direct = false;
        HybridClock.open(process, store, info.id()).thenAccept(clock -> {
            Registers registers = new Registers(process, rpc, clock, views);
            ViewProposer proposer = new ViewProposer(process, rpc, views, registers, world.members(), POLICY);
            parts = new NodeContext(
                    process,
                    rpc,
                    store,
                    views,
                    registers,
                    new ChunkWriter(process, rpc, bandwidth),
                    delivery,
                    queue,
                    new NodeContext.Workers(
                            process::execute, read -> process.schedule(readDelay, read), process::execute),
                    new NodeContext.Limits(
                            10,
                            10,
                            OptionalInt.empty(),
                            new ChunkBufferPool(CHUNK, 64, TEMPORARY),
                            new Semaphore(64),
                            new AsyncSemaphore(64, "too many reads"),
                            new AsyncSemaphore(2, "too many listings"),
                            commitsWhenever
                                    ? Duration.ofDays(10_000)
                                    : world.ages().upload(),
                            Duration.ofDays(7),
                            VirtualCluster.DAY,
                            VirtualCluster.WEEK),
                    new WrappingKeys(Optional.empty(), new SplittableRandom(1)));
            antiEntropy = new AntiEntropy(repair, registers);
            cluster = new EmbeddedCluster(
                    parts,
                    clock,
                    new EmbeddedCluster.Admin(
                            new ChunkExplainer(repair, antiEntropy),
                            noStatus(),
                            mock(ClusterViews.class),
                            mock(ClusterUpgrade.class),
                            mock(ClusterRepair.class),
                            SignedLink.Signer.NONE,
                            files -> mock(Mirrors.class)),
                    TestCalls.of(info.label()),
                    Runnable::run);
            new ChunkServer(rpc, store, cluster.uploadRetention()).start();
            audit = new ManifestAudit(repair, cluster.versionChunks());
            if (world.fault().equals(NO_PERIODIC_JOBS)) {
                queue.start();
                cluster.start();
                return;
            }
            founding.start();
            views.start();
            viewAdmin = new ViewAdmin(process, rpc, views, proposer, world.members(), POLICY);
            Handover handover = new Handover(repair, antiEntropy);
            Drain drain = new Drain(repair, antiEntropy, handover, viewAdmin);
            FormerRegisters former = new FormerRegisters(
                    process, store, views, registers, world.ages().surplusCopy());
            new OwnershipChange(views, sync, antiEntropy, handover, drain, former).start();
            proposer.start();
            queue.start();
            cluster.start();
            process.execute(audit::start);
            antiEntropy.start();
            process.execute(new GarbageCollector(repair, antiEntropy, handover)::start);
        });
    }

    /** These tests ask for no status and listen to no events. */
    private static ClusterStatusSource noStatus() {
        return (ClusterStatusSource) Proxy.newProxyInstance(
                ClusterStatusSource.class.getClassLoader(),
                new Class<?>[] {ClusterStatusSource.class},
                (self, method, arguments) -> {
                    if (method.getName().equals("emit")) {
                        return null;
                    } else if (method.getName().equals("peers")) {
                        return Set.of();
                    }
                    throw new UnsupportedOperationException(method.getName());
                });
    }

    void crash() {
        process.kill();
    }

    void restart() {
        boot(false);
    }

    boolean isUp() {
        return !process.isDead();
    }

    public NodeId id() {
        return info.id();
    }

    MemberInfo info() {
        return info;
    }

    Store store() {
        return store;
    }

    public Bucket bucket() {
        return cluster.bucket(VirtualCluster.BUCKET);
    }
}
