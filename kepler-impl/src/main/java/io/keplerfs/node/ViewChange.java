package io.keplerfs.node;

import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The difference between two views, for people.
 *
 * @param member the member that came or went, if the change makes data move for its sake
 * @param text what has changed
 */
record ViewChange(Optional<NodeId> member, String text) {
    static ViewChange between(View before, View after) {
        List<ViewMember> lost = ownersOnlyOf(before, after);
        List<ViewMember> gained = ownersOnlyOf(after, before);
        if (!lost.isEmpty()) {
            return new ViewChange(Optional.of(lost.get(0).id()), "the others take over the share of " + names(lost));
        } else if (!gained.isEmpty()) {
            String verb = gained.size() == 1 ? " takes over its share" : " take over their shares";
            return new ViewChange(Optional.of(gained.get(0).id()), names(gained) + verb);
        }
        List<ViewMember> removed = before.members().stream()
                .filter(member -> !after.has(member.id()))
                .toList();
        return new ViewChange(
                Optional.empty(),
                removed.isEmpty()
                        ? "the settings of a node have changed"
                        : "the cluster goes on without " + names(removed));
    }

    private static List<ViewMember> ownersOnlyOf(View view, View other) {
        Set<NodeId> others = Set.copyOf(other.owners());
        return view.members().stream()
                .filter(member -> !member.draining() && !others.contains(member.id()))
                .toList();
    }

    private static String names(List<ViewMember> members) {
        return members.size() > 3
                ? members.size() + " nodes"
                : members.stream().map(ViewMember::label).sorted().collect(Collectors.joining(", "));
    }
}
