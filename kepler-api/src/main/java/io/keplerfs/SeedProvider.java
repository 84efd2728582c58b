package io.keplerfs;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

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

    /**
     * Returns whether this provider enters its node into a registry, as {@link io.keplerfs.jdbc.JdbcSeeds} does. Default false. The
     * answer must not change. If it is true:
     *
     * <ul>
     *   <li>Each address stands for one node, which may have crashed. So the node calls up to 64 of them at once.
     *   <li>A node with data and the autopilot must state the kind of its {@link KeplerOptions.Builder#disks}.
     *   <li>After a call has failed, the node asks once a second, also among members.
     *   <li>While the node is alone and not ready, its health shows the message of an IOException of {@link #seeds}. Keep secrets out of it.
     *   <li>An empty node that expects only itself founds no cluster while another address is silent. So entries must expire.
     *   <li>In Spring, the default label of a new data directory gets a random suffix. Set {@code kepler.label} if a node with a new disk
     *       should take the place of its predecessor.
     * </ul>
     */
    default boolean registersNodes() {
        return false;
    }

    /**
     * Tells the provider where its node listens, before the first call of {@link #seeds}.
     * It runs on the thread that starts the node, so it should not wait. An exception fails the start.
     *
     * @param gossipAddress the advertised {@code host:port}. The port is bound already
     */
    default void nodeStarts(KeplerOptions options, String gossipAddress) {}

    /**
     * Tells the provider that the node closes, if {@link #nodeStarts} has returned. It runs on a thread of its own, which the node
     * interrupts and leaves behind after 2 s. A call of {@link #seeds} may overlap or follow it, and must not register the node again.
     *
     * @throws IOException if the registry does not answer. The node logs that
     */
    default void nodeCloses() throws IOException {}

    /**
     * Returns what else the last call of {@link #seeds} has read, without asking the registry again. The node calls it after each such
     * call, also after one that has failed, if the provider {@linkplain #registersNodes registers nodes}. Default {@link History#NONE}.
     */
    default History history() {
        return History.NONE;
    }

    /**
     * Records that this cluster has files, in an entry that never expires. A member calls it whenever {@link #history} lacks its
     * cluster, and before {@link #nodeCloses}. Several nodes and threads may call it at once. By default nothing is recorded.
     *
     * @throws IOException if the registry does not answer. The node tries again
     */
    default void rememberCluster(UUID cluster) throws IOException {}

    /**
     * Deletes the entry of a cluster that has merged into another one.
     *
     * @throws IOException if the registry does not answer. The node tries again
     */
    default void forgetCluster(UUID cluster) throws IOException {}

    /**
     * Lets the registry choose the node that bootstraps a cluster alone. A node asks before it does that, if it
     * expects no number of nodes. With a provider that lacks this method, it waits for three nodes instead. The
     * node calls it on the thread of {@link #seeds}, and uses the answer for ten seconds. Default false.
     *
     * @return true for at most one node within 30 s. That node may get true again
     * @throws IOException if the registry does not answer. The node tries again
     */
    default boolean claimBootstrap() throws IOException {
        return false;
    }

    /**
     * Returns the name that the cluster has in the registry. Together with the cluster secret, it proves that a {@linkplain
     * KeplerOptions.Builder#backup backup} is the cluster's own, so the answer must never change. Empty by default.
     */
    default String clusterName() {
        return "";
    }

    /**
     * Returns the text of the last {@link #rememberBackup} by any node, as the last call of {@link #seeds} has read it. An empty cluster
     * adopts a {@linkplain KeplerOptions.Builder#backup backup} by itself only if this text or a {@linkplain #rememberCluster remembered
     * cluster} shows that the backup belongs to its environment. Empty by default.
     */
    default Optional<String> rememberedBackup() {
        return Optional.empty();
    }

    /**
     * Records which backup this cluster writes, in an entry that never expires and that stays when a cluster is forgotten. Several nodes
     * may call it at once. By default nothing is recorded.
     *
     * @param lineage at most 100 characters. It replaces the earlier text
     * @throws IOException if the registry does not answer. The node tries again
     */
    default void rememberBackup(String lineage) throws IOException {}

    /**
     * Returns whether a node with these options stays out of the registry and alone, as on a developer's machine. Such a node does not
     * start with a {@linkplain KeplerOptions.Builder#backup backup} or temporary disks. The node asks before {@link #nodeStarts}. Default false.
     */
    default boolean ignores(KeplerOptions options) {
        return false;
    }

    /**
     * What a registry knows besides the current seeds. It keeps empty nodes from founding a second cluster.
     *
     * @param otherAddresses {@code host:port} of further entries, such as outdated ones. Their nodes may still run, and only have lost
     *     the registry. A node without a cluster calls them, but does not wait for them
     * @param clusters the {@linkplain SeedProvider#rememberCluster remembered} clusters. While there is one, an empty node
     *     founds no other. A member of another cluster logs an error, and names them in its health
     * @param remedy tells an operator how to do without these clusters. It ends the sentence "If those files are not needed, ..."
     */
    record History(List<String> otherAddresses, Set<UUID> clusters, String remedy) {
        /** The history of a registry that keeps none. */
        public static final History NONE = new History(List.of(), Set.of(), "");

        /** Copies the collections. */
        public History {
            otherAddresses = List.copyOf(otherAddresses);
            clusters = Set.copyOf(clusters);
        }
    }
}
