package io.keplerfs.sim;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.AcceptorServer;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.ReplacedValueListener;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.UploadsElsewhere;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.repair.ownership.Drain;
import io.keplerfs.cluster.repair.ownership.OwnershipChange;
import io.keplerfs.cluster.repair.redundancy.UniqueData;
import io.keplerfs.cluster.repair.space.Handover;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.FormerRegisters;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.RegisterTransfer;
import io.keplerfs.cluster.view.SetAsideFiles;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.ViewPolicy;
import io.keplerfs.cluster.view.ViewProposer;
import io.keplerfs.cluster.view.ViewProposer.EvictionCheck;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A node of the view simulation, made of the same parts as a real one. Its disk survives restarts. */
final class ViewNode implements SimHost {
    /** Bugs that tests plant around the production code. A bug inside it is a {@link Patch}. */
    enum ViewBug {
        NONE,
        /** While ownership moves, a majority of the old owners is enough. */
        OLD_MAJORITY_ONLY,
        /** An old owner hands over no registers. */
        NOTHING_SYNCED,
        /** A drained member is removed before its owners have all its data. */
        DRAINS_UNSEEN
    }

    /** The limit for the registers that a node gains. */
    static final long BYTES_PER_SECOND = Bandwidth.LEAST;

    /** What all nodes of a run share. */
    interface World {
        SimLoop loop();

        SimNetwork network();

        ViewBug bug();

        Duration evictAfter();

        /** Owners that must remain. Empty: as many as copies. */
        default OptionalInt minimumOwners() {
            return OptionalInt.empty();
        }

        /** Returns what the membership tells this node. */
        List<MemberInfo> membersAsSeenBy(ViewNode node);

        /** Is told what a node knows when it starts, and each time it has stored something new. */
        void knows(ViewNode node, Ownership ownership);

        /** Whether clients may begin, because all nodes are in one cluster. */
        boolean isOpen();

        default void cardChanged(ViewNode node) {}
    }

    private final World world;
    private MemberInfo info;
    private final long skewMillis;
    private final ClusterFounding.Rules rules;
    private SimStore store;
    private SimProcess process;
    private @Nullable Views views;
    private @Nullable ClusterFounding founding;
    private @Nullable Registers registers;
    private @Nullable ViewAdmin viewAdmin;
    private @Nullable ViewProposer viewProposer;
    private int lives;

    /** @param founds whether it founds a cluster when it has none. Other nodes wait until they meet one */
    ViewNode(World world, MemberInfo info, long skewMillis, boolean founds, SimStore store) {
        this(
                world,
                info,
                skewMillis,
                new ClusterFounding.Rules(founds ? List.of() : List.of("seed:1"), List::of, 0, Optional.empty()),
                store);
    }

    ViewNode(World world, MemberInfo info, long skewMillis, ClusterFounding.Rules rules, SimStore store) {
        this.world = world;
        this.info = info;
        this.skewMillis = skewMillis;
        this.rules = rules;
        this.store = store;
        this.process = new SimProcess(world.loop(), skewMillis);
        process.kill();
    }

    void start() {
        if (!process.isDead()) {
            return;
        }
        lives++;
        world.loop().note("start " + info.label());
        SimProcess life = new SimProcess(world.loop(), skewMillis);
        process = life;
        Rpc rpc = world.network().attach(info.id(), life);
        Views own = new Views(life, rpc, store, Release.THIS, true);
        store.whileStarting(own::load);
        own.ownership().ifPresent(known -> world.knows(this, known));
        own.onChange(known -> world.knows(this, known));
        views = own;
        new AcceptorServer(
                        rpc, store, own, ReplacedValueListener.IGNORED, (anyKey, anyValue) -> false, Optional.empty())
                .start();
        rpc.serve(MessageKind.COMPARE, (from, head, body, responder) -> responder.fail("still starting"));
        Bandwidth bandwidth = new Bandwidth(life, BYTES_PER_SECOND);
        RegisterTransfer transfer = new RegisterTransfer(
                life,
                world.bug() == ViewBug.NOTHING_SYNCED ? new MeanRpc(rpc) : rpc,
                store,
                own,
                (source, bytes) -> bandwidth.take(Priority.UNDER_REPLICATED, bytes));
        ClusterFounding first = new ClusterFounding(
                life,
                store,
                own,
                ViewMember.of(info),
                ViewSimulation.REPLICATION,
                rules,
                () -> world.cardChanged(this),
                nodes -> viewProposer.expectFirstMembers(nodes));
        founding = first;
        HybridClock.open(life, store, info.id()).thenAccept(clock -> {
            Registers made = new Registers(life, rpc, clock, ownerLookup(own));
            registers = made;
            ViewPolicy policy = new ViewPolicy(world.evictAfter(), true, world.minimumOwners(), Autopilot.LEAVING);
            ViewProposer proposer = new ViewProposer(
                    life,
                    rpc,
                    own,
                    made,
                    () -> world.membersAsSeenBy(this),
                    policy,
                    (current, next) -> CompletableFuture.completedFuture(Map.of()),
                    new NoSoleHolders(),
                    (current, next) -> CompletableFuture.completedFuture(Optional.empty()));
            ViewAdmin asked = new ViewAdmin(life, rpc, own, proposer, () -> world.membersAsSeenBy(this), policy);
            viewAdmin = asked;
            viewProposer = proposer;
            first.start();
            own.start();
            followChanges(life, rpc, own, made, asked, transfer);
            proposer.start();
            asked.rejoin();
        });
    }

    /** Reports a change of another node, as the membership does. */
    void memberChanged(NodeId other) {
        if (viewProposer != null) {
            viewProposer.memberChanged(other);
        }
    }

    @Override
    public long wallMillis() {
        return process.wallMillis();
    }

    private void followChanges(
            SimProcess life, Rpc rpc, Views own, Registers made, ViewAdmin asked, RegisterTransfer transfer) {
        if (world.bug() == ViewBug.DRAINS_UNSEEN) {
            own.onChange(known -> {
                if (known.next().isEmpty()) {
                    asked.removeDrained(id(), known.current());
                }
            });
        }
        ReplicationQueue noChunks = new ReplicationQueue(life, rpc, store, Set::of, Long.MAX_VALUE);
        Bandwidth bandwidth = new Bandwidth(life, 1 << 20);
        ChunkHandoff handoff = new ChunkHandoff(life, rpc, store, noChunks, own, bandwidth);

        RetentionTimes times = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));
        RepairContext node =
                new RepairContext(life, rpc, store, own, handoff, noChunks, bandwidth, times, UploadsElsewhere::new);
        AntiEntropy antiEntropy = new AntiEntropy(node, made);
        // It runs only for a drain. Its rounds would repair what a planted bug breaks.
        antiEntropy.pause();
        CompletableFuture<Ownership> drains = new CompletableFuture<>();
        drains.thenRun(antiEntropy::start);
        Consumer<Ownership> watch = known ->
                known.current().member(id()).filter(ViewMember::draining).ifPresent(self -> drains.complete(known));
        own.ownership().ifPresent(watch);
        own.onChange(watch);
        Handover handover = new Handover(node, antiEntropy, store::collect);
        SetAsideFiles setAside = new SetAsideFiles(
                life, store, own, made, (key, aside, isCovered, keep) -> CompletableFuture.completedFuture(false));
        FormerRegisters former = new FormerRegisters(life, store, own, made, setAside, times.surplusCopy());
        UniqueData unique = new UniqueData(store);
        EnumSet.complementOf(EnumSet.of(UniqueData.Kind.CHUNKS, UniqueData.Kind.REGISTERS))
                .forEach(kind -> unique.register(kind, tables -> false));
        Drain drain = new Drain(node, antiEntropy, handover, asked, unique);
        new OwnershipChange(own, transfer, antiEntropy, handover, drain, former).start();
    }

    /** These nodes have no chunks, and every register has a majority. */
    private static final class NoSoleHolders implements EvictionCheck {
        @Override
        public boolean hasOnlyReplicas(NodeId member) {
            return false;
        }

        @Override
        public CompletableFuture<Void> askMembers() {
            return CompletableFuture.completedFuture(null);
        }
    }

    private OwnerLookup ownerLookup(Views own) {
        return world.bug() == ViewBug.OLD_MAJORITY_ONLY ? new OldOnly(own) : own;
    }

    void crash() {
        if (!process.isDead()) {
            world.loop().note("crash " + info.label());
            process.kill();
            registers = null;
            views = null;
            founding = null;
            viewAdmin = null;
            store = store.crash();
        }
    }

    /** Is told that the membership of this node has found the other one. */
    void meets(ViewNode other) {
        if (founding != null && other.founding != null) {
            founding.met(other.info, other.founding.card());
        }
    }

    /** Null while the node is down. */
    @Nullable
    ClusterFounding founding() {
        return founding;
    }

    MemberInfo info() {
        return info;
    }

    /** Changes its settings, which takes a restart in a real node. */
    void becomes(MemberInfo other) {
        info = other;
    }

    /** Null while the node is down or starting. */
    @Nullable
    ViewAdmin viewAdmin() {
        return viewAdmin;
    }

    /** The ballot of the accepted value on its disk. */
    Ballot accepted(RegisterKey key) {
        return store.onDisk(key).accepted();
    }

    /** The text of the accepted value on its disk. */
    String text(RegisterKey key) {
        return new String(RegisterValue.decode(store.onDisk(key).value()).payload(), StandardCharsets.UTF_8);
    }

    @Nullable
    Views views() {
        return views;
    }

    @Nullable
    Ownership ownership() {
        return views == null ? null : views.ownership().orElse(null);
    }

    boolean founds() {
        return rules.seeds().isEmpty();
    }

    boolean hasBeenStarted() {
        return lives > 0;
    }

    @Override
    public NodeId id() {
        return info.id();
    }

    @Override
    public int lives() {
        return lives;
    }

    @Override
    public boolean isUp() {
        return !process.isDead();
    }

    @Override
    public @Nullable Registers registers() {
        return world.isOpen() ? registers : null;
    }

    private record OldOnly(Views views) implements OwnerLookup {
        @Override
        public OwnerSets ownersOf(RegisterKey key) {
            OwnerSets whole = views.ownersOf(key);
            return new OwnerSets(
                    whole.cluster(),
                    whole.stage(),
                    whole.sets().stream().limit(1).toList());
        }

        @Override
        public void peerIsAhead(NodeId peer, long stage) {
            views.peerIsAhead(peer, stage);
        }

        @Override
        public void peerIsBehind(NodeId peer, long stage) {
            views.peerIsBehind(peer, stage);
        }
    }

    private record MeanRpc(Rpc rpc) implements Rpc {
        @Override
        public NodeId self() {
            return rpc.self();
        }

        @Override
        public void serve(MessageKind kind, Server server) {
            // A last page of this stage, with no rows and no stamps.
            WireWriter nothing = new WireWriter()
                    .bool(false)
                    .list(List.<NodeId>of(), WireWriter::node)
                    .bool(false)
                    .list(List.<Long>of(), WireWriter::int64);
            rpc.serve(kind, (from, head, body, responder) -> responder.respond(Message.of(nothing.toBuffer())));
        }

        @Override
        public CompletableFuture<Message> call(NodeId to, Lane lane, Message request, Duration timeout) {
            return rpc.call(to, lane, request, timeout);
        }

        @Override
        public boolean reachable(NodeId node) {
            return rpc.reachable(node);
        }
    }
}
