package io.keplerfs.backend.memory;

import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * One node's list of members, after the {@link MemoryMembership} was started.
 *
 * <p>The list changes only on this node's executor, which compares it with the present network. Each difference is one event.
 * So the events of a member come in order, whichever thread caused them, and a change that was undone at once causes none.
 */
final class StartedMembership {
    /** Time between hellos to nodes of another cluster or of none. */
    private static final Duration HELLO_PERIOD = Duration.ofSeconds(1);
    /** How long a member that left stays in the list, so that every node can see it. */
    private static final Duration LEFT_KEPT = Duration.ofMinutes(1);

    private final MemoryNetwork network;
    private final String address;
    private final Membership.Local local;
    private final Membership.Host host;
    private final SerialExecutor executor;
    /** Changed on the executor only. */
    private final Map<NodeId, MemberInfo> known = new ConcurrentHashMap<>();

    private volatile boolean left;
    private volatile Keyring keys;

    StartedMembership(MemoryNetwork network, String address, Membership.Local local, Membership.Host host) {
        this.network = network;
        this.address = address;
        this.local = local;
        this.keys = local.keys();
        this.host = host;
        this.executor = new SerialExecutor(local.threads());
        known.put(id(), self());
    }

    NodeId id() {
        return local.self().id();
    }

    MemberInfo self() {
        return local.self().withState(MemberState.ALIVE);
    }

    Keyring keys() {
        return keys;
    }

    void use(Keyring newKeys) {
        keys = newKeys;
    }

    List<MemberInfo> members() {
        return List.copyOf(known.values());
    }

    List<Membership.Seed> seeds() {
        return local.seeds().stream().flatMap(this::nodesAt).toList();
    }

    private Stream<Membership.Seed> nodesAt(String seed) {
        List<Membership.Seed> nodes = network.memberships()
                .filter(node -> node.address.equals(seed))
                .map(node -> new Membership.Seed(
                        seed,
                        Optional.of(node.id()).filter(id -> node == this || network.linked(this, id)),
                        !keys.accepts(node.keys) || !node.keys.accepts(keys)))
                .toList();
        return nodes.isEmpty() ? Stream.of(new Membership.Seed(seed, Optional.empty(), false)) : nodes.stream();
    }

    /** Reports contact with every live member at this moment, because messages take no time here. */
    Membership.Report report() {
        Map<NodeId, Contact> contacts = new HashMap<>();
        for (MemberInfo member : known.values()) {
            if (!member.id().equals(id()) && member.state() == MemberState.ALIVE && network.linked(this, member.id())) {
                contacts.put(member.id(), new Contact(Duration.ZERO, Optional.of(Duration.ZERO)));
            }
        }
        return new Membership.Report(0, contacts, List.of());
    }

    /** Starts to greet nodes of other clusters, once a second. */
    void start() {
        executor.execute(this::helloPeriodically);
    }

    private void helloPeriodically() {
        if (!left) {
            executor.schedule(HELLO_PERIOD, this::helloPeriodically);
            refresh();
            reportOtherClusters();
        }
    }

    /** Greets nodes of other clusters now. */
    void hello() {
        executor.execute(() -> {
            refresh();
            reportOtherClusters();
        });
    }

    /**
     * Compares the list with the network soon.
     *
     * @return done when that has happened, or when this node has ended
     */
    CompletableFuture<Void> refreshSoon() {
        CompletableFuture<Void> refreshed = new CompletableFuture<>();
        boolean running = executor.execute(() -> {
            try {
                refresh();
            } finally {
                refreshed.complete(null);
            }
        });
        if (!running) {
            refreshed.complete(null);
        }
        return refreshed;
    }

    /** Ends all events for this node's host. */
    void leave() {
        left = true;
    }

    void end() {
        leave();
        executor.end();
    }

    private void refresh() {
        if (left) {
            return;
        }
        for (MemberInfo member : known.values()) {
            if (!member.id().equals(id()) && member.state() != MemberState.LEFT && !network.linked(this, member.id())) {
                update(member.withState(network.isCut(id(), member.id()) ? MemberState.DEAD : MemberState.LEFT));
            }
        }
        for (StartedMembership other : network.linkedTo(this)) {
            if (sameCluster(host.card(), other.host.card())) {
                update(other.self());
            }
        }
    }

    /** All changes of the list go through here. */
    private void update(MemberInfo now) {
        MemberInfo before = known.put(now.id(), now);
        if (now.equals(before)) {
            return;
        }
        if (now.state() == MemberState.LEFT) {
            executor.schedule(LEFT_KEPT, () -> known.remove(now.id(), now));
        }
        host.memberChanged(before == null ? now.state() : before.state(), now);
    }

    private void reportOtherClusters() {
        for (StartedMembership other : network.linkedTo(this)) {
            ClusterCard theirs = other.host.card();
            if (!left && !sameCluster(host.card(), theirs)) {
                host.clusterMet(other.self(), theirs);
            }
        }
    }

    private static boolean sameCluster(ClusterCard one, ClusterCard other) {
        return one.clusterId().isPresent() && one.clusterId().equals(other.clusterId());
    }
}
