package io.keplerfs.admin;

import io.keplerfs.text.Description;
import io.keplerfs.values.NodeId;
import java.util.List;

/**
 * The repair status of all members that answered.
 *
 * @param nodes status of each node that answered, by label, then by id
 * @param silent members that did not answer. They may have more to repair, and a change did not reach them
 */
public record RepairReport(List<RepairStatus> nodes, List<NodeId> silent) {
    public RepairReport {
        nodes = List.copyOf(nodes);
        silent = List.copyOf(silent);
    }

    @Override
    public String toString() {
        return new Description("RepairReport")
                .with("nodes", nodes)
                .with("silent", silent)
                .toString();
    }
}
