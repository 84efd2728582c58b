package io.keplerfs.node;

import io.keplerfs.KeplerEvent;
import io.keplerfs.access.SignedLink;
import io.keplerfs.files.ApplicationCalls;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.files.NodeContext;
import io.keplerfs.files.ReplacedVersionCleanup;
import io.keplerfs.listen.Listeners;
import io.keplerfs.loop.Loop;
import io.keplerfs.monitor.ClusterMonitor;
import io.keplerfs.register.AcceptorServer;
import io.keplerfs.register.DamagedRegisters;
import io.keplerfs.register.HybridClock;
import io.keplerfs.register.Registers;
import io.keplerfs.register.TombstoneRemovalRpc;
import io.keplerfs.repair.AntiEntropy;
import io.keplerfs.repair.ChunkExplainer;
import io.keplerfs.repair.CopyReporter;
import io.keplerfs.repair.Drain;
import io.keplerfs.repair.GarbageCollector;
import io.keplerfs.repair.Handover;
import io.keplerfs.repair.ManifestAudit;
import io.keplerfs.repair.OwnershipChange;
import io.keplerfs.repair.RedundancyCheck;
import io.keplerfs.repair.RepairContext;
import io.keplerfs.repair.RepairControlClient;
import io.keplerfs.repair.RepairControlServer;
import io.keplerfs.repair.ReplicationQueueControl;
import io.keplerfs.repair.RetentionTimes;
import io.keplerfs.repair.Scrub;
import io.keplerfs.repair.TombstoneSweep;
import io.keplerfs.replication.Bandwidth;
import io.keplerfs.replication.ChunkHandoff;
import io.keplerfs.replication.ChunkServer;
import io.keplerfs.replication.ChunkWriter;
import io.keplerfs.replication.DiskUsageRpc;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.Measure;
import io.keplerfs.view.ClusterFounding;
import io.keplerfs.view.ClusterMerge;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.RegisterTransfer;
import io.keplerfs.view.ViewAdmin;
import io.keplerfs.view.ViewMember;
import io.keplerfs.view.ViewPolicy;
import io.keplerfs.view.ViewProposer;
import io.keplerfs.view.Views;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Builds all parts of a node and connects them, except threads, sockets, disk and clocks.
 *
 * <p>Those come from {@link NodeStartup} in a real node and from the simulator in tests, so both run the same wiring.
 */
public final class NodeParts {
    private final Environment environment;
    private final Policy policy;
    private final NodeRpc rpc;
    private final LateBound<ClusterFounding> founding = new LateBound<>();
    private final LateBound<ClusterMerge> merge = new LateBound<>();
    private final Views views;
    private final Members members;
    private final ReplicationQueue queue;
    private final HealthService health;
    private final RepairControlServer repairServer;
    private final EmbeddedCluster cluster;
    private final ViewProposer proposer;
    private final TombstoneSweep tombstoneSweep;
    private final CopyReporter copyReporter;

    /** Starts the parts that work by themselves, in this order, on the loop. */
    private final List<Runnable> starts;

    /**
     * What a node gets from the machine, or from the simulator.
     *
     * @param loop protocol thread with its clock and random source
     * @param store disk, from which the records of earlier runs can be read at once
     * @param clock hybrid clock on that loop and store
     * @param transport transport that is not started yet
     * @param membership membership that is not started yet
     * @param listeners listeners of the application
     * @param workers threads for hashing and for streams of the application
     * @param limits sizes and buffers
     * @param calls running calls of the application
     * @param links signs the links of the application
     * @param callbacks executor that completes the futures of the application
     */
    public record Environment(
            Loop loop,
            Store store,
            HybridClock clock,
            Transport transport,
            Membership membership,
            Listeners listeners,
            NodeContext.Workers workers,
            NodeContext.Limits limits,
            ApplicationCalls calls,
            SignedLink.Signer links,
            Executor callbacks) {}

    /**
     * Options of the operator.
     *
     * @param views rules for members that come and go
     * @param rebalanceBytesPerSecond limit for repair traffic
     * @param retention times for which unused chunks are kept
     * @param expectedNodes number of nodes that found a cluster together, 0 for a majority of the seeds
     * @param foundAfter time after which a seed no longer waits for the others
     */
    public record Policy(
            ViewPolicy views,
            long rebalanceBytesPerSecond,
            RetentionTimes retention,
            int expectedNodes,
            Duration foundAfter) {}

    /** Must be called before any message can arrive, and not on the loop. */
    public NodeParts(Environment environment, Policy policy) {
        this.environment = environment;
        this.policy = policy;
        Loop loop = environment.loop();
        Store store = environment.store();
        Membership membership = environment.membership();
        Listeners listeners = environment.listeners();
        RetentionTimes retention = policy.retention();
        // The RPC needs the addresses of the members, and the members need views, which need the RPC.
        LateBound<Members> addresses = new LateBound<>();
        DiskWatch disk = new DiskWatch(loop, store);
        rpc = new NodeRpc(
                store.nodeId(),
                loop,
                disk,
                environment.transport(),
                id -> addresses.get().find(id));
        views = new Views(loop, rpc, store);
        members = new Members(loop, store, disk, views, listeners, founding, merge);
        addresses.set(members);
        views.load();
        queue = new ReplicationQueue(
                loop,
                rpc,
                store,
                () -> views.ownership().map(Ownership::allMembers).orElse(Set.of()));
        ReplacedVersionCleanup replacedVersions = new ReplacedVersionCleanup(rpc, views, queue);
        new AcceptorServer(rpc, store, views, replacedVersions).start();
        Registers registers = new Registers(loop, rpc, environment.clock(), views);
        TombstoneRemovalRpc tombstones = new TombstoneRemovalRpc(
                loop, rpc, store, views, views, environment.limits().cursorLife());
        tombstones.start();
        tombstoneSweep = new TombstoneSweep(loop, store, views, tombstones);
        RegisterTransfer registerTransfer = new RegisterTransfer(loop, rpc, store, views);
        proposer = new ViewProposer(loop, rpc, views, registers, membership::members, policy.views());
        merge.set(new ClusterMerge(loop, views, proposer));
        Bandwidth bandwidth = new Bandwidth(loop, policy.rebalanceBytesPerSecond());
        ChunkHandoff handoff = new ChunkHandoff(loop, rpc, store, queue, views, bandwidth);
        RepairContext repair = new RepairContext(
                loop,
                rpc,
                store,
                views,
                handoff,
                queue,
                bandwidth,
                retention,
                () -> cluster().uploadNeedCheck());

        AntiEntropy antiEntropy = new AntiEntropy(repair, registers);
        Handover handover = new Handover(repair, antiEntropy);
        RedundancyCheck redundancy = new RedundancyCheck(repair, antiEntropy);
        copyReporter = new CopyReporter(repair, antiEntropy);
        ViewAdmin viewAdmin = new ViewAdmin(loop, rpc, views, proposer, membership::members, policy.views());
        Drain drain = new Drain(repair, antiEntropy, handover, viewAdmin);
        new DiskUsageRpc(rpc).serve(store);
        ClusterContact contact = new ClusterContact(rpc, membership, members, founding::find);
        health = new HealthService(rpc, store, disk, environment.clock(), views, redundancy, contact);
        StatusService status = new StatusService(rpc, views, membership, members, queue, listeners, health);
        NodeContext node = new NodeContext(
                loop,
                rpc,
                store,
                views,
                registers,
                new ChunkWriter(loop, rpc, bandwidth),
                handoff,
                queue,
                environment.workers(),
                environment.limits());

        cluster = new EmbeddedCluster(
                node,
                environment.clock(),
                new EmbeddedCluster.Admin(
                        new ChunkExplainer(repair, antiEntropy),
                        status,
                        new NodeViews(rpc, views, viewAdmin, redundancy),
                        new RepairControlClient(
                                repair,
                                id -> members.find(id).map(MemberInfo::label).orElse("")),
                        environment.links()),
                environment.calls(),
                environment.callbacks());
        new ChunkServer(rpc, store, cluster.uploadRetention());
        GarbageCollector collector = new GarbageCollector(repair, antiEntropy, handover);
        ReplicationQueueControl queueJob = new ReplicationQueueControl(loop, queue);
        ManifestAudit audit = new ManifestAudit(repair, cluster.versionChunks());
        Scrub scrub = new Scrub(repair);
        repairServer = new RepairControlServer(repair, List.of(queueJob, audit, scrub, antiEntropy), listeners::tell);
        AtomicReference<KeplerEvent> told = new AtomicReference<>();
        views.onChange(ownership -> {
            KeplerEvent event = new KeplerEvent.ViewChanged(
                    ownership.newest().epoch(),
                    ownership.next().isEmpty(),
                    ownership.newest().owners());
            // Ownership also changes when a new owner has read its registers, which is no event.
            if (!event.equals(told.getAndSet(event))) {
                listeners.tell(event);
            }
        });
        starts = List.of(
                disk::start,
                views::start,
                new OwnershipChange(views, registerTransfer, antiEntropy, handover, drain)::start,
                proposer::start,
                viewAdmin::rejoin,
                queue::start,
                queueJob::start,
                repairServer::start,
                tombstoneSweep::start,
                collector::start,
                audit::start,
                scrub::start,
                antiEntropy::start,
                new DamagedRegisters(loop, store, registers)::start,
                cluster::start);
    }

    /** Chooses an incarnation above that of every earlier run. It is durable after the transaction. */
    public static long nextIncarnation(Store.Transaction tables) {
        return IncarnationRecord.next(tables);
    }

    /** Starts the node. Call once, after the transport and the membership have their ports. Thread-safe. */
    public void start(MemberInfo self, int replication, Membership.Local local) {
        start(self, replication, local.seeds(), local);
    }

    /** @param seeds the seeds as messages name them. Empty if this node needs none */
    void start(MemberInfo self, int replication, List<String> seeds, Membership.Local local) {
        founding.set(new ClusterFounding(
                environment.loop(),
                environment.store(),
                views,
                ViewMember.of(self),
                replication,
                new ClusterFounding.Rules(
                        seeds,
                        environment.membership()::seeds,
                        policy.expectedNodes(),
                        policy.foundAfter(),
                        local.keys().weakness()),
                environment.membership()::cardChanged));
        environment.membership().start(local, members);
        environment.loop().execute(() -> {
            founding.get().start();
            starts.forEach(Runnable::run);
        });
    }

    /** Answers the requests of other nodes. */
    public Transport.Handler handler() {
        return rpc;
    }

    /** The cluster as the application uses it. */
    public EmbeddedCluster cluster() {
        return cluster;
    }

    /** The agreed views. */
    public Views views() {
        return views;
    }

    /** Tasks that this node still has to deliver. */
    public ReplicationQueue queue() {
        return queue;
    }

    /** Metrics of repair. Thread-safe. */
    List<Measure> repairMeasures() {
        return repairServer.measures();
    }

    /** Call once, before any message can arrive. Simulated nodes have no monitor. */
    ClusterMonitor startMonitor(String label) {
        NodeMonitor monitor =
                new NodeMonitor(label, environment, rpc, views, proposer, copyReporter, cluster.forGateway());
        monitor.start();
        return monitor;
    }

    Environment environment() {
        return environment;
    }

    TombstoneSweep tombstoneSweep() {
        return tombstoneSweep;
    }

    ViewProposer proposer() {
        return proposer;
    }

    HealthService health() {
        return health;
    }

    /** Reads the other members that earlier runs knew. */
    public static List<MemberInfo> known(Store.Snapshot tables, MemberInfo self) {
        return tables.peers().stream()
                .filter(peer -> !peer.id().equals(self.id()))
                .toList();
    }
}
