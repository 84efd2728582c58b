package io.keplerfs.cli.admin;

import io.keplerfs.KeplerException;
import io.keplerfs.Member;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.admin.ViewStatus.State;
import io.keplerfs.cli.console.Table;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Formats the agreed view for people: its members, whether one may be stopped, and the nodes that were drained and removed.
 *
 * @param labels the known labels of nodes that are no members any more
 */
record ViewText(ViewStatus view, Map<NodeId, String> labels) {
    /** With fewer replicas, a majority of the owners is all of them, so no node may ever be stopped. */
    private static final int FEWEST_REPLICAS = 3;

    /** @param known labels that the command has seen */
    static ViewText of(ClusterViews views, ViewStatus view, Map<NodeId, String> known) {
        Map<NodeId, String> labels = new HashMap<>(known);
        if (!labels.keySet().containsAll(view.departed())) {
            labels.putAll(formerMembers(views));
        }
        return new ViewText(view, labels);
    }

    /** Empty if the node cannot tell. A report is still useful without these names. */
    static Map<NodeId, String> formerMembers(ClusterViews views) {
        try {
            return views.formerMembers();
        } catch (KeplerException unknown) {
            return Map.of();
        }
    }

    /**
     * The text for {@code kepler status}, which says what to do next.
     *
     * @param writableShare the share of the files that can be written, 0 to 1
     */
    String forStatus(List<Member> nodes, double writableShare) {
        return table()
                + stopAdvice("do not stop any of these nodes now: ")
                + nextStep(nodes, writableShare)
                + removed();
    }

    /** The text for a command that has changed the view, and may have said that a removed node can be stopped. */
    String afterOrder() {
        return table() + stopAdvice("keep the nodes of this view running: ") + removed();
    }

    private String table() {
        Table table = new Table("VIEW " + view.epoch(), "STATE", "ZONE", "WEIGHT", "TO HAND OVER");
        view.members()
                .forEach(member -> table.row(
                        member.label(),
                        member.state().name().toLowerCase(Locale.ROOT),
                        member.zone().isEmpty() ? "-" : member.zone(),
                        Integer.toString(member.weight()),
                        member.leftToHandOver() < 0 ? "-" : Long.toString(member.leftToHandOver())));
        return table + (view.settled() ? "" : "\nownership is moving to this view") + "\n";
    }

    private String stopAdvice(String warning) {
        if (view.obstacle().isEmpty()) {
            return "any one of these nodes may be stopped now";
        }
        return isSingleNode()
                ? "this is the only node: each file has one copy, and is unavailable while the node is stopped"
                : warning + view.obstacle();
    }

    private boolean isSingleNode() {
        return view.settled() && view.members().size() == 1;
    }

    private String nextStep(List<Member> nodes, double writableShare) {
        if (view.obstacle().isEmpty() || isSingleNode()) {
            return "";
        }
        List<NodeId> down = nodes.stream()
                .filter(node -> node.state() != MemberState.ALIVE)
                .map(Member::id)
                .filter(id -> view.members().stream()
                        .anyMatch(member -> member.id().equals(id) && member.state() != State.LEAVING))
                .toList();
        List<ViewStatus.Member> draining = view.members().stream()
                .filter(member -> member.state() == State.DRAINING)
                .toList();
        String risk = writableShare < 1
                ? "\nSome or all calls are failing already. "
                : "\nIf another node stops, reads or writes may fail. ";
        if (!down.isEmpty()) {
            return risk + "Start " + view.labels(down)
                    + " again, or check the network. If a disk is lost, see docs/operating/recovery.md.";
        } else if (!draining.isEmpty()) {
            return "\nA draining node may have the only replicas of some files, so keep its disk. To wait for the drain, run 'kepler drain "
                    + draining.get(0).label() + " --wait'.";
        } else if (view.replicationFactor() < FEWEST_REPLICAS) {
            return "";
        }
        return "\nIf a node stops, reads or writes may fail. "
                + (owners(view) < view.replicationFactor()
                        ? "Add nodes until there are " + view.replicationFactor() + ". "
                        : "")
                + "To wait until it is safe, run " + awaitRedundant(Math.max(owners(view), view.replicationFactor()))
                + ".";
    }

    /** The number of members that own data once the view is settled. */
    static int owners(ViewStatus view) {
        return (int) view.members().stream()
                .filter(member -> member.state() == State.ACTIVE || member.state() == State.JOINING)
                .count();
    }

    /** Says how to wait until each file has all its replicas on so many nodes. */
    static String howToAwaitReplicas(ViewStatus view, int nodes) {
        return view.replicationFactor() < FEWEST_REPLICAS
                ? "'kepler repair --wait'"
                : awaitRedundant(Math.max(nodes, view.replicationFactor()));
    }

    private static String awaitRedundant(int nodes) {
        return "'kepler status --await-redundant " + nodes + "'";
    }

    /** The id stays, because commands find a removed node only by it. */
    private String removed() {
        return view.departed().isEmpty()
                ? ""
                : view.departed().stream()
                        .map(id -> labels.containsKey(id) ? labels.get(id) + " (" + id + ")" : id.toString())
                        .collect(Collectors.joining(", ", "\n\ndrained and removed, until they start again: ", ""));
    }
}
