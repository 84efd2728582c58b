package io.keplerfs.micrometer;

import io.keplerfs.KeplerCluster;
import io.keplerfs.micrometer.observed.ObservedKeplerCluster;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Shows the calls of a cluster in the traces of the application. Immutable.
 *
 * <pre>{@code
 * KeplerCluster cluster = KeplerObservations.of(registry).observe(node.cluster());
 * }</pre>
 *
 * <p>Each call is an observation named {@code kepler.operations}, below the one that is current on the caller's thread. It has the
 * low-cardinality values {@code kepler.operation} and {@code kepler.outcome}, and the high-cardinality value {@code kepler.bucket}. The
 * callbacks of an async call run in the scope of the caller's observation.
 */
@SuppressWarnings("exports") // users of this class require Micrometer themselves
public final class KeplerObservations {
    private final Supplier<ObservationRegistry> registry;
    private final boolean showsKeys;

    private KeplerObservations(Supplier<ObservationRegistry> registry, boolean showsKeys) {
        this.registry = registry;
        this.showsKeys = showsKeys;
    }

    /** Reports to this registry, without the keys of files. */
    public static KeplerObservations of(ObservationRegistry registry) {
        Objects.requireNonNull(registry, "registry");
        return ofCurrent(() -> registry);
    }

    /** As {@link #of}, for a registry that is ready later than the cluster. Each call asks for it, and may get {@link ObservationRegistry#NOOP}. */
    public static KeplerObservations ofCurrent(Supplier<ObservationRegistry> registry) {
        return new KeplerObservations(Objects.requireNonNull(registry, "registry"), false);
    }

    /**
     * Adds the high-cardinality value {@code kepler.key}, and reports exceptions with their messages, which name keys too. Both are off
     * by default, because keys often contain personal data.
     */
    public KeplerObservations withKeys() {
        return new KeplerObservations(registry, true);
    }

    /**
     * Returns a cluster whose calls are observed, as are those of its buckets and all other handles. Closing it closes the given one.
     * A cluster that is observed already gets these settings in place of its former ones.
     */
    public KeplerCluster observe(KeplerCluster cluster) {
        Objects.requireNonNull(cluster, "cluster");
        return ObservedKeplerCluster.of(cluster, registry, showsKeys);
    }
}
