package io.keplerfs.sim.whole;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.spi.QueueRow;
import java.util.List;
import java.util.stream.Collectors;

/** Describes the state of every node for the message of a failed run. */
public final class ClusterDescription {
    private ClusterDescription() {}

    public static String of(List<WholeNode> nodes) {
        return nodes.stream()
                .map(node -> node.name()
                        + (node.destroyed ? " destroyed" : node.isServing() ? " up " : " down ")
                        + (node.destroyed
                                ? ""
                                : node.lastOwnership()
                                                .map(known -> known.current()
                                                        + known.next()
                                                                .map(next -> " to " + next)
                                                                .orElse(""))
                                                .orElse("no view")
                                        + " queue "
                                        + node.onDisk(tables -> tables.due(null, Long.MAX_VALUE, 5).stream()
                                                .map(ClusterDescription::described)
                                                .toList())
                                        + " intents "
                                        + node.onDisk(tables -> tables.pendingWrites((String) null))
                                                .size()))
                .collect(Collectors.joining("; "));
    }

    private static String described(QueueRow task) {
        WireReader id = new WireReader(task.id());
        boolean hasPin = task.kind().equals("chunk");
        return task.kind() + ">" + FaultyNetwork.shortName(task.target()) + " " + task.reason() + " x" + task.attempts()
                + (hasPin || task.kind().equals("move") ? " " + id.chunk() + " +" + id.uint() : "")
                + (hasPin ? " of " + id.version() + " " + id.text() + "/" + id.text() : "");
    }
}
