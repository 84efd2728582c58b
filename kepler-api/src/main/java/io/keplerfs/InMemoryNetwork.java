package io.keplerfs;

import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Connects nodes in memory, for tests of applications. Nodes of one network form a cluster without sockets and files.
 * The test can cut nodes off and split the network. The package {@code io.keplerfs.junit} has a ready-made cluster.
 *
 * <pre>{@code
 * KeplerOptions options =
 *         KeplerOptions.inMemory("node-a", InMemoryNetwork.create()).build();
 * try (KeplerNode node = KeplerNode.start(options)) {
 *     Bucket bucket = node.cluster().createBucket("reports");
 *     bucket.put("q3.txt", "hello".getBytes(UTF_8));
 *     assertThat(bucket.get("q3.txt")).asString(UTF_8).isEqualTo("hello");
 * }
 * }</pre>
 */
public interface InMemoryNetwork {
    /** Makes a network without nodes. Start nodes with {@link KeplerOptions#inMemory}. */
    static InMemoryNetwork create() {
        return KeplerProvider.find().inMemoryNetwork();
    }

    /** Makes the transport of one node. {@link KeplerOptions#inMemory} calls it. */
    Transport newTransport();

    /** Makes the membership of one node. Every node sees at once that another was started or closed. */
    Membership newMembership();

    /** Makes an empty store for one node. */
    Store newStore();

    /**
     * Makes an empty disk for {@link KeplerOptions.Builder#store(Supplier)}. A node that is closed and started again on it has its id and its
     * data back. One node at a time may use it.
     */
    Supplier<Store> newDisk();

    /** Cuts a node off until {@link #heal}. No message reaches or leaves it, and other nodes see it as dead. */
    void isolate(NodeId node);

    /** Connects a node again after {@link #isolate}. */
    void heal(NodeId node);

    /**
     * Splits the network in two until {@link #unite}. A node reaches only nodes on its own side. A new split replaces
     * the last one.
     *
     * @param side the nodes of one side. All others are on the other side
     */
    void split(Set<NodeId> side);

    /** Connects both sides again after {@link #split}. */
    void unite();
}
