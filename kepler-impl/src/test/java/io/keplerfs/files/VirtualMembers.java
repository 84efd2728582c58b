package io.keplerfs.files;

import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Replaces the failure detector with one that is never late and never wrong. A node is dead from its crash to its next start, whatever
 * the network does. So a story decides alone who is evicted.
 */
final class VirtualMembers {
    private final Map<NodeId, Running> nodes = new TreeMap<>();
    private List<MemberInfo> members = List.of();

    /** False while nodes start that know each other from their view, because a thousand nodes would exchange a million greetings. */
    boolean introduces = true;

    private record Running(MemberInfo info, SimProcess process, Membership.Host host) {
        MemberInfo now() {
            return process.isDead() ? info.withState(MemberState.DEAD) : info;
        }
    }

    /** Tells the others that the process of this node has ended. */
    void crashed(NodeId id) {
        list();
        Running crashed = nodes.get(id);
        if (crashed != null) {
            living().forEach(other -> other.host().memberChanged(MemberState.ALIVE, crashed.now()));
        }
    }

    private void started(Running node) {
        MemberState before = nodes.put(node.info().id(), node) == null ? MemberState.ALIVE : MemberState.DEAD;
        list();
        if (introduces) {
            living().forEach(other -> other.host().memberChanged(before, node.info()));
            // The node starts its jobs first.
            node.process().schedule(Duration.ofNanos(1), () -> greet(node));
        }
    }

    private void greet(Running node) {
        if (node.host().card().clusterId().isEmpty()) {
            living().stream()
                    .filter(other -> other.host().card().clusterId().isPresent())
                    .findFirst()
                    .ifPresent(member ->
                            node.host().clusterMet(member.info(), member.host().card()));
        }
        members.forEach(member -> node.host().memberChanged(member.state(), member));
    }

    private void list() {
        members = nodes.values().stream().map(Running::now).toList();
    }

    private List<Running> living() {
        return nodes.values().stream().filter(node -> !node.process().isDead()).toList();
    }

    /** The membership of one node, from its start to its crash. */
    Membership of(SimProcess process) {
        return new Membership() {
            @Override
            public int bind(String host, int port) {
                return 1;
            }

            @Override
            public void start(Local local, Host host) {
                started(new Running(local.self(), process, host));
            }

            @Override
            public List<MemberInfo> members() {
                return members;
            }

            @Override
            public List<Seed> seeds() {
                return List.of();
            }

            @Override
            public Report report() {
                return Report.NONE;
            }

            @Override
            public void cardChanged() {}

            @Override
            public void use(Keyring keys) {}

            @Override
            public void leave(Duration timeout) {}

            @Override
            public void close() {}
        };
    }
}
