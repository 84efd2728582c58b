package io.keplerfs.node.jfr;

import io.keplerfs.spi.QueueRow;
import java.util.function.Consumer;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Enabled;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import org.jspecify.annotations.Nullable;

@Name("io.keplerfs.Repair")
@Label("Repair")
@Description("One attempt to bring a chunk or a manifest to a node that lacks it")
@Category("KeplerFS")
@Enabled(false)
@StackTrace(false)
final class RepairEvent extends Event {
    @Label("Node")
    String node = "";

    @Label("Id of the Target")
    String target = "";

    @Label("Kind of Task")
    String kind = "";

    @Label("Reason")
    String reason = "";

    @Label("Size of the Chunk")
    @DataAmount
    long size;

    @Label("Failure")
    @Nullable
    String failure;

    static Consumer<@Nullable Throwable> open(String node, QueueRow task) {
        RepairEvent event = new RepairEvent();
        if (!event.isEnabled()) {
            return failure -> {};
        }
        event.begin();
        return failure -> {
            event.end();
            if (event.shouldCommit()) {
                event.node = node;
                event.target = task.target().toString();
                event.kind = task.kind();
                event.reason = task.reason();
                event.size = task.bytes();
                event.failure = failure == null ? null : failure.toString();
                event.commit();
            }
        };
    }
}
