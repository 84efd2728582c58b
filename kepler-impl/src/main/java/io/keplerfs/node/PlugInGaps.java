package io.keplerfs.node;

import io.keplerfs.KeplerOptions;
import io.keplerfs.SeedProvider;
import io.keplerfs.spi.Transport;
import java.util.ArrayList;
import java.util.List;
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

    /** Whether the provider lets one node claim the bootstrap. Otherwise the usual number of nodes must meet. */
    static boolean canChooseFounder(SeedProvider provider) {
        return Stream.of(provider.getClass().getMethods())
                .noneMatch(method ->
                        method.getName().equals("claimBootstrap") && method.getDeclaringClass() == SeedProvider.class);
    }
}
