package io.keplerfs.junit;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Waits until the nodes of a test cluster are owners, or redundant. Nodes pause for seconds before they admit a node or compare their
 * files, which suits a large cluster. This class tells them to do it now, as an operator can.
 */
record Recovery(List<TestNode> nodes) {
    /** Only a bug or a starved machine makes a wait this long. */
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** Only a member can admit a node. */
    private static final Comparator<TestNode> OUTSIDERS_LAST = Comparator.comparing(TestNode::isOutsider);

    private static final int FEWEST_COPIES = 3;
    private static final long LONGEST_PAUSE_MILLIS = 50;

    /** Looks once, and returns what is missing. */
    private interface Check {
        Optional<String> missing(int round) throws KeplerException;
    }

    /** Names a node that is stopped or isolated, and the remedy. */
    Optional<String> fault() {
        return nodes.stream()
                .filter(node -> !node.isConnected())
                .findFirst()
                .map(node ->
                        node + (node.isRunning() ? " is isolated. Call heal() first" : " is stopped. Start it first"));
    }

    /** Says why not even a healthy cluster of these nodes is redundant. */
    Optional<String> neverRedundant() {
        int copies = nodes.get(0).options().replicationFactor();
        return copies >= FEWEST_COPIES && nodes.size() >= copies
                ? Optional.empty()
                : Optional.of("that takes 3 or more copies and as many nodes, but there are " + nodes.size()
                        + " nodes for " + copies + " copies");
    }

    /** Waits for the nodes that are connected, unless they lack the majority that a write or a new view needs. */
    void awaitOwnersIfPossible() throws InterruptedException {
        long absent = nodes.stream()
                .filter(node -> !node.isConnected() || node.isOutsider())
                .count();
        int copies = Math.min(nodes.size(), nodes.get(0).options().replicationFactor());
        if (2 * absent < copies) {
            awaitOwners();
        }
    }

    /** Waits until each connected node sees all of them as owners in a settled view. */
    void awaitOwners() throws InterruptedException {
        List<TestNode> connected = nodes.stream().filter(TestNode::isConnected).toList();
        Set<NodeId> ids = connected.stream().map(node -> node.current().id()).collect(Collectors.toSet());
        for (TestNode node : connected.stream().sorted(OUTSIDERS_LAST).toList()) {
            await(round -> lacksOwners(node.current(), ids));
        }
        connected.forEach(TestNode::becameOwner);
    }

    private static Optional<String> lacksOwners(KeplerNode node, Set<NodeId> ids) throws KeplerException {
        ClusterStatus status = node.cluster().status();
        List<Member> seen = status.members().stream()
                .filter(member -> ids.contains(member.id()) && member.state() == MemberState.ALIVE)
                .toList();
        if (seen.size() < ids.size()) {
            return Optional.of(node.label() + " sees " + seen.size() + " of " + ids.size() + " nodes");
        } else if (!seen.stream().allMatch(Member::owner)) {
            NodeAdmin.of(node).admitNewNodes();
            return Optional.of(node.label() + " sees nodes that own no data");
        }
        return status.settled() && status.health().ready()
                ? Optional.empty()
                : Optional.of(node.label() + " is not settled and ready: "
                        + status.health().reason());
    }

    /** All nodes must be connected. */
    void awaitRedundant() throws InterruptedException {
        awaitOwners();
        KeplerNode first = nodes.get(0).current();
        await(round -> {
            NodeHealth health = first.health();
            // Each start sets the comparisons back. So the starts become rarer, until one has time to finish.
            if (!health.redundant() && Integer.bitCount(round) == 1) {
                ClusterAdmin.of(first.cluster()).repair().start(RepairJob.ANTI_ENTROPY);
                ClusterAdmin.of(first.cluster()).repair().start(RepairJob.QUEUE);
            }
            return health.redundant() ? Optional.empty() : Optional.of(health.reason());
        });
        nodes.forEach(TestNode::becameRedundant);
    }

    /** Waits until the cluster is as healthy as its size allows. All nodes must be connected. */
    void awaitCalm() throws InterruptedException {
        if (neverRedundant().isEmpty()) {
            awaitRedundant();
        } else {
            awaitOwners();
        }
    }

    /** Takes back the nodes that a test has drained or evicted, and returns whether there were any. */
    boolean cancelDrains() throws KeplerException {
        TestNode member = nodes.stream().min(OUTSIDERS_LAST).orElseThrow();
        ViewStatus view = ClusterAdmin.of(member.current().cluster()).views().status();
        boolean found = false;
        for (TestNode node : nodes) {
            NodeId id = node.current().id();
            if (view.departed().contains(id)
                    || view.members().stream()
                            .anyMatch(other -> other.id().equals(id) && other.state() == ViewStatus.State.DRAINING)) {
                ClusterAdmin.of(node.current().cluster()).views().cancelDrain(id);
                found = true;
            }
        }
        return found;
    }

    private static void await(Check check) throws InterruptedException {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        for (int round = 1; ; round++) {
            Optional<String> missing;
            try {
                missing = check.missing(round);
            } catch (KeplerException notYet) {
                missing = Optional.of(notYet.toString());
            }
            if (missing.isEmpty()) {
                return;
            } else if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException(
                        "the test cluster has not recovered within " + LIMIT.toSeconds() + " s: " + missing.get());
            }
            TimeUnit.MILLISECONDS.sleep(Math.min(round, LONGEST_PAUSE_MILLIS));
        }
    }
}
