package io.keplerfs.node.jfr;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerEvent;
import io.keplerfs.spi.QueueRow;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import jdk.jfr.FlightRecorder;
import org.jspecify.annotations.Nullable;

/**
 * Writes the events of one node. Thread-safe.
 *
 * <p>No class of an event is loaded before somebody starts the recorder. The first one would make the JVM set up the recorder, which
 * delays the start. And the JVM may lack the module jdk.jfr.
 *
 * @param node label of the node
 */
public record FlightEvents(String node) {
    private static final boolean HAS_RECORDER = ModuleLayer.boot()
            .findModule("jdk.jfr")
            .filter(FlightEvents.class.getModule()::canRead)
            .isPresent();

    private static boolean mayRecord() {
        return HAS_RECORDER && FlightRecorder.isInitialized();
    }

    /** Returns what gets the outcome of this call and its file, if it has one. Null if no recording wants the call. */
    public @Nullable BiConsumer<String, @Nullable FileInfo> beginCall(String call, String bucket, String key) {
        if (!mayRecord()) {
            return null;
        }
        return switch (call) {
            case "put" -> new CallEvent.Put().open(node, bucket, key);
            case "get" -> new CallEvent.Get().open(node, bucket, key);
            default -> null;
        };
    }

    /** Returns what gets the failure of this task, or null after its success. */
    public Consumer<@Nullable Throwable> beginRepair(QueueRow task) {
        return mayRecord() ? RepairEvent.open(node, task) : failure -> {};
    }

    /** Ignores all but new members and their changes of state. */
    public void tell(KeplerEvent event) {
        if (!mayRecord()) {
            return;
        }
        if (event instanceof KeplerEvent.MemberJoined joined) {
            MemberChangedEvent.write(node, joined, "unknown", word(joined.state()));
        } else if (event instanceof KeplerEvent.MemberChanged changed) {
            MemberChangedEvent.write(node, changed, word(changed.before()), word(changed.now()));
        }
    }

    private static String word(Enum<?> state) {
        return state.name().toLowerCase(Locale.ROOT);
    }
}
