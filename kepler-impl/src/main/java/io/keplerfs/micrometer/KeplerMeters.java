package io.keplerfs.micrometer;

import io.keplerfs.KeplerNode;
import io.keplerfs.admin.NodeAdmin;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Shows the metrics of a node in Micrometer: {@code new KeplerMeters(node).bindTo(registry)}. Thread-safe.
 *
 * <p>Each of the {@linkplain KeplerNode#measures measures} becomes a counter or a gauge, with dots in its name and without
 * {@code _total}. The timers {@code kepler.calls} have the tags {@code call} and {@code outcome}. All meters have the label of the node
 * as their tag {@code node}.
 *
 * <p>This class has no thread. The node is asked when the registry reads a meter, at most once a second. A series that is new by then is
 * registered, so the next scrape has it. One that has ended is removed.
 */
@SuppressWarnings("exports") // users of this class require Micrometer themselves
public final class KeplerMeters implements MeterBinder, AutoCloseable {
    private final KeplerNode node;

    /** What removes the meters from each registry. Guarded by this. */
    private final Map<MeterRegistry, List<Runnable>> removals = new HashMap<>();

    /** Nothing happens before {@link #bindTo}. */
    public KeplerMeters(KeplerNode node) {
        this.node = Objects.requireNonNull(node, "node");
    }

    /** Registers the meters. Binding to the same registry twice is harmless. */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        List<Runnable> removal = new ArrayList<>();
        if (removals.putIfAbsent(registry, removal) != null) {
            return;
        }
        Tags tags = Tags.of("node", node.label());
        MeasureMeters measures = new MeasureMeters(registry, tags, node::measures);
        removal.add(measures::remove);
        measures.refresh();
        // A fake node of a test has no calls to time.
        NodeAdmin.find(node).ifPresent(admin -> {
            CallTimers timers = new CallTimers(registry, tags);
            admin.addCallListener(timers);
            removal.add(() -> admin.removeCallListener(timers));
            removal.add(timers::remove);
        });
    }

    /**
     * Removes the meters from all registries, and leaves the node alone. Call it before you bind another node with the same label, because
     * a registry keeps the first meter of a name.
     */
    @Override
    public synchronized void close() {
        removals.values().forEach(removal -> removal.forEach(Runnable::run));
        removals.clear();
    }
}
