package io.keplerfs.files;

import io.keplerfs.Bucket;
import io.keplerfs.access.SignedLink;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.async.Listeners;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.ManifestAudit;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewPolicy;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.node.NodeInternals;
import io.keplerfs.node.NodeParts;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimNetwork;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.Network;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Runs the {@link NodeParts} of a real node without sockets, disk and gateway, under virtual time. Its store survives restarts. */
public final class VirtualNode {
    private static final int REPLICATION = 3;
    private static final ViewPolicy POLICY = new ViewPolicy(Duration.ofMinutes(10), true, OptionalInt.empty());

    static final int CHUNK = 100;
    static final String COMMITS_WHENEVER = "COMMITS_WHENEVER";

    /** No fault: the node runs its queue, and none of the jobs that compare and check by the clock. */
    static final String NO_PERIODIC_JOBS = "NO_PERIODIC_JOBS";

    /** The parts that all nodes of a run share. */
    record World(
            SimLoop loop,
            SimNetwork network,
            RetentionTimes ages,
            VirtualMembers members,
            String fault,
            UnaryOperator<Store> disk) {}

    private final World world;
    private final MemberInfo info;
    private final long skewMillis;
    private final Store store;
    private final Queue<Runnable> diskWork = new ArrayDeque<>();
    /** Whether the store answers at once, because a start waits for it. */
    private boolean direct = true;

    private int runs;
    /** Duration of every read of a caller's stream. */
    Duration readDelay = Duration.ZERO;

    /** Counts from the next start. */
    Optional<EncryptionKeyProvider> keys = Optional.empty();

    /** The largest file that is stored within its manifest. Counts from the next start. */
    int inlineBytes = 10;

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

    VirtualNode(World world, MemberInfo info, boolean founds, long skewMillis) {
        this.world = world;
        this.info = info;
        this.skewMillis = skewMillis;
        this.process = new SimProcess(world.loop(), skewMillis);
        this.store = world.disk()
                .apply(new MemoryStore(
                        info.id(), this::onDisk, () -> process.time().millis()));
        boot(founds);
    }

    private void onDisk(Runnable work) {
        diskWork.add(work);
        if (direct) {
            finishDiskWork();
        } else {
            world.loop().after(Duration.ofNanos(50_000), this::finishDiskWork);
        }
    }

    /** The store hands over one piece of work at a time. */
    private void finishDiskWork() {
        Runnable work = diskWork.poll();
        if (work != null) {
            work.run();
        }
    }

    /** Takes the steps of a real start. The parts exist when it returns, and serve as soon as they have found no twin. */
    private void boot(boolean founds) {
        direct = true;
        finishDiskWork();
        process = new SimProcess(world.loop(), skewMillis);
        long incarnation = store.write(NodeParts::nextIncarnation).join();
        Transport transport = world.network().transport(id(), process);
        NodeParts built = new NodeParts(
                environment(transport),
                new NodeParts.Policy(POLICY, 1 << 30, world.ages(), 0, Duration.ofSeconds(30), true, true, false));
        direct = false;
        NodeInternals internals = new NodeInternals(built);
        show(internals);
        internals.wrapServers((kind, server) -> world.network().watchOwnCalls(id(), process, kind, server));
        try {
            transport.start(new Transport.Local(id(), "", 0, "", Thread::new), built.handler());
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        Membership.Local local = local(incarnation, founds);
        built.isAlone(info.address().host(), info.address().transferPort())
                .thenRunAsync(
                        () -> {
                            if (world.fault().equals(NO_PERIODIC_JOBS)) {
                                internals.startQuietly(REPLICATION, local);
                            } else {
                                built.start(local.self(), REPLICATION, local);
                            }
                        },
                        process::execute);
    }

    private NodeParts.Environment environment(Transport transport) {
        SimProcess loop = process;
        Run run = Run.begin(store, ++runs).join();
        CompletableFuture<HybridClock> clock = HybridClock.open(loop, store, id());
        if (!world.loop().runUntil(clock::isDone, Duration.ofSeconds(10))) {
            throw new IllegalStateException("the clock of " + info.label() + " has not opened");
        }
        NodeBudget budget = TestCalls.budget(CHUNK, 64);
        return new NodeParts.Environment(
                loop,
                store,
                clock.join(),
                run,
                transport,
                world.members().of(loop),
                new Listeners(task -> {
                    throw new IllegalStateException("virtual nodes have no event listeners");
                }),
                new NodeContext.Workers(loop::execute, read -> loop.schedule(readDelay, read), loop::execute),
                limits(budget),
                TestCalls.of(info.label(), budget),
                SignedLink.Signer.NONE,
                Runnable::run,
                loadKeys());
    }

    private WrappingKeys loadKeys() {
        WrappingKeys loaded = new WrappingKeys(keys, new SplittableRandom(1));
        loaded.loadOn(Runnable::run).join();
        return loaded;
    }

    private NodeContext.Limits limits(NodeBudget budget) {
        return new NodeContext.Limits(
                10,
                inlineBytes,
                OptionalInt.empty(),
                budget,
                commitsWhenever() ? Duration.ofDays(10_000) : world.ages().upload(),
                Duration.ofDays(7),
                VirtualCluster.DAY,
                VirtualCluster.WEEK);
    }

    /** Plants a bug in the first node: as a coordinator it ignores the ballot limits of its uploads. */
    private boolean commitsWhenever() {
        return world.fault().equals(COMMITS_WHENEVER) && info.label().equals("n1");
    }

    private Membership.Local local(long incarnation, boolean founds) {
        return new Membership.Local(
                new MemberInfo(
                        id(), info.label(), info.zone(), info.weight(), info.address(), incarnation, MemberState.ALIVE),
                founds ? List.of() : List.of("seed:1"),
                List.of(),
                "",
                Network.LAN,
                Duration.ofSeconds(1),
                Duration.ofMillis(500),
                process.random(),
                Thread::new);
    }

    private void show(NodeInternals internals) {
        cluster = internals.parts().cluster();
        parts = internals.context();
        views = parts.views();
        rpc = parts.rpc();
        bandwidth = internals.bandwidth();
        tombstones = internals.tombstones();
        antiEntropy = internals.antiEntropy();
        viewAdmin = internals.viewAdmin();
        audit = internals.audit();
    }

    void crash() {
        process.kill();
        world.members().crashed(id());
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
