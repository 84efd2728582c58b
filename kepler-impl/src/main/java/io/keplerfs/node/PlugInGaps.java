package io.keplerfs.node;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.spi.Transport;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names what a node loses through its plug-ins. These are warnings, because such a node works, and the loss may be intended. */
final class PlugInGaps {
    private PlugInGaps() {}

    /** One sentence for each option that a plug-in cannot honour. */
    static List<String> ofOptions(KeplerOptions options, Transport transport) {
        List<String> gaps = new ArrayList<>();
        String name = transport.getClass().getName();
        if (options.transport().isPresent() && options.nodeTls().isPresent()) {
            gaps.add("nodeTls has no effect, because the transport " + name + " does not get the certificates. "
                    + "Set up TLS in that transport, or wrap the built-in one with wrapTransport");
        }
        if (options.transport().isPresent() && options.clusterSecret().isPresent() && !transport.encrypts()) {
            gaps.add("clusterSecret does not protect files between nodes, because the transport " + name
                    + " does not encrypt. If it does, override Transport.encrypts()");
        }
        if (options.store().isPresent() && !options.fsync()) {
            gaps.add("fsync(false) has no effect, because a store from a Supplier does not get it. Use openStore");
        }
        return gaps;
    }

    /** Autopilot relies on the history of a seed provider that registers nodes. */
    static Optional<String> ofRegistry(KeplerOptions options, SeedProvider registry) {
        Set<String> lost = defaultsIn(SeedProvider.class, registry);
        lost.retainAll(Set.of("history", "rememberCluster"));
        return !options.autopilot() || lost.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "the seed provider " + registry.getClass().getName() + " does not implement "
                                + String.join(", ", lost)
                                + ", so nodes with empty disks can found a second cluster. A wrapper must pass on all methods of SeedProvider");
    }

    /** This gap is no warning, because each empty node could bootstrap a cluster of its own. */
    static void requireFounderChoice(KeplerOptions options, SeedProvider provider) {
        if (options.ownsData()
                && options.disks().isPresent()
                && options.expectedNodes() == 0
                && (!provider.registersNodes()
                        || defaultsIn(SeedProvider.class, provider).contains("claimBootstrap"))) {
            throw new IllegalArgumentException(
                    "the seed provider " + provider.getClass().getName()
                            + " cannot choose the node that bootstraps the cluster, so DISKS (disks) needs EXPECTED_NODES (expectedNodes). "
                            + "Set it to 3, or to the number of instances if you run fewer. A wrapper must pass on all methods of SeedProvider");
        }
    }

    /** The compiler demands only abstract methods of a wrapper. Repair and the format mark are among the others. */
    static <T> Optional<String> ofWrapper(Class<T> spi, T inner, T wrapper) {
        Set<String> lost = defaultsIn(spi, wrapper);
        lost.removeAll(defaultsIn(spi, inner));
        return lost.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        "the wrapper " + wrapper.getClass().getName() + " does not pass on " + String.join(", ", lost)
                                + ", so the node works without these. Extend Forwarding" + spi.getSimpleName());
    }

    private static <T> Set<String> defaultsIn(Class<T> spi, T plugIn) {
        return Stream.of(plugIn.getClass().getMethods())
                .filter(method -> method.isDefault() && method.getDeclaringClass() == spi)
                .map(Method::getName)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
