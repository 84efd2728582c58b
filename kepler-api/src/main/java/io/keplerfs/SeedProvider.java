package io.keplerfs;

import java.io.IOException;
import java.util.List;

/**
 * Finds the other nodes where no list and no DNS name does, for example in a service registry.
 *
 * <p>Pass one to {@link KeplerOptions.Builder#seedProvider}, or register its class for the {@link java.util.ServiceLoader}. A node
 * uses a registered one if it has no seeds and other machines can reach it. So the nodes of your tests stay alone.
 *
 * <p>The node asks once a second until it has met another member, and then every 30 s. It asks on a thread of its own, one call
 * at a time, and interrupts a call after 10 s. If a call throws or does not return, the node logs that and goes on with the last
 * answer. It founds no cluster before an answer contains its own address.
 */
@FunctionalInterface
public interface SeedProvider {
    /**
     * Returns the gossip addresses of the nodes as {@code host:port}, <b>with the node that asks</b> and with nodes that are not
     * ready yet. They serve as {@link KeplerOptions.Builder#seeds} do. Empty if none is known yet.
     *
     * @throws IOException if the source of the addresses does not answer
     */
    List<String> seeds() throws IOException;
}
