package io.keplerfs.node.discovery;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.net.SeedHistory;
import io.keplerfs.cluster.autopilot.CandidateEntry;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.ClusterEntry;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.NonOwnerEntry;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.ViewProposer;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.node.backup.NodeBackup;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Disks;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Chooses how a node enters its cluster, and keeps that entry. Thread-safe. */
public final class Discovery {
    /**
     * A seed provider in which nodes register.
     *
     * @param problem says why the node gets no seeds, or returns an empty text
     * @param canChooseFounder whether it lets one node claim the bootstrap
     */
    public record Registry(SeedHistory history, Supplier<String> problem, boolean canChooseFounder) {}

    /** @param expectedNodes number of nodes that found a cluster together, 0 for the default */
    public record Settings(int expectedNodes, Disks disks, Optional<Registry> registry) {}

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    private final Views views;
    private final Membership membership;
    private final Settings settings;
    private final Optional<ClusterMemory> memory;

    /** Empty until {@link #chooseEntry}, because a founder needs the ports of its node. */
    private volatile Optional<ClusterEntry> entry = Optional.empty();

    /** Must be called before the membership starts. */
    public Discovery(
            Loop loop,
            Rpc rpc,
            Store store,
            Views views,
            Membership membership,
            Settings settings,
            Optional<NodeBackup> backup) {
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
        this.views = views;
        this.membership = membership;
        this.settings = settings;
        this.memory = settings.registry().map(registry -> remember(registry, backup));
    }

    private ClusterMemory remember(Registry registry, Optional<NodeBackup> backup) {
        boolean hasTemporaryDisks = settings.disks() == Disks.TEMPORARY;
        ClusterMemory own = new ClusterMemory(
                loop,
                store,
                views,
                registry.history(),
                registry.canChooseFounder() && settings.expectedNodes() == 0,
                backup.map(known -> new ClusterMemory.Succession(known, hasTemporaryDisks)));
        backup.ifPresent(known -> known.follow(own));
        registry.history().follow(own);
        return own;
    }

    /**
     * Call once, when the node has its ports.
     *
     * @param seeds the seeds as messages name them. Empty if this node needs none
     * @param mayOnlyJoin why this node must not found a cluster, if so
     */
    public ClusterEntry chooseEntry(
            MemberInfo self,
            int replication,
            List<String> seeds,
            Membership.Local local,
            Optional<String> mayOnlyJoin,
            ViewProposer proposer) {
        ClusterFounding.Rules rules = new ClusterFounding.Rules(
                seeds,
                membership::seeds,
                memory.filter(ClusterMemory::choosesFounder).isPresent() ? 1 : settings.expectedNodes(),
                mayOnlyJoin.or(local.keys()::weakness),
                memory.map(ClusterFounding.Registry.class::cast));
        ClusterEntry founder = views.ownsData()
                ? new ClusterFounding(
                        loop,
                        store,
                        views,
                        ViewMember.of(self),
                        replication,
                        rules,
                        membership::cardChanged,
                        proposer::expectFirstMembers)
                : new NonOwnerEntry(loop, rpc, views, membership, memory.isPresent());
        if (views.candidacy().isDelayed()) {
            founder = new CandidateEntry(loop, rpc.self(), views, membership, founder);
        }
        entry = Optional.of(founder);
        return founder;
    }

    /** Still empty when the first health check of a starting node comes. */
    public Optional<ClusterEntry> entry() {
        return entry;
    }

    /** Call it on the loop, once, after {@link #chooseEntry}. */
    public void start() {
        entry.orElseThrow().start();
        memory.ifPresent(ClusterMemory::start);
    }

    /** Says why a node that has met nobody gets no seeds. Empty if it gets them, or has no registry. */
    public String registryProblem() {
        return settings.registry().map(registry -> registry.problem().get()).orElse("");
    }

    /** Names the other clusters with files that the registry remembers. Empty if there is none. */
    public String warning() {
        return memory.map(ClusterMemory::warning).orElse("");
    }

    /** Lets a closing node tell its registry of a file that it has stored a moment ago. Waits for the disk. */
    public void lookForFirstFile() {
        memory.ifPresent(ClusterMemory::lookOnceMore);
    }
}
