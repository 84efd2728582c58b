package io.keplerfs.admin;

import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import java.util.Optional;

/**
 * Administers the node in this process: its cluster secrets, backups of its metadata, new members, and its last seconds. Thread-safe.
 *
 * <pre>{@code
 * MetadataBackup backup = node.admin().backup(directory.resolve("node-a.db"));
 * System.out.println("saved " + backup.registers() + " files and buckets in " + backup.file());
 * }</pre>
 */
public interface NodeAdmin extends NodeMaintenance {
    /**
     * Returns the administration of this node. You need not close it.
     *
     * @param node a node from {@link KeplerNode#start}, or a proxy of it
     * @throws IllegalArgumentException if the node is another implementation, such as a fake in a test
     */
    static NodeAdmin of(KeplerNode node) {
        return find(node)
                .orElseThrow(() -> new IllegalArgumentException(node.getClass().getName()
                        + " does not implement NodeAdmin: pass the node that KeplerNode.start returned"));
    }

    /** As {@link #of}, but empty for a node without an administration, such as a fake in a test. */
    static Optional<NodeAdmin> find(KeplerNode node) {
        return AdminLookup.find(NodeAdmin.class, node, node::admin);
    }

    /**
     * Announces that this node will be closed within seconds. It goes on serving, but is no longer {@linkplain
     * io.keplerfs.NodeHealth#ready ready}. So load balancers that ask {@code /health/ready} send their requests to other nodes
     * before this one refuses them. Only a restart takes it back. The node begins its hand-over, unless it only leaves.
     */
    void announceStop();

    /**
     * Has this member propose the next view now, with the new nodes that it sees. By itself it waits a second or more, so that
     * nodes that start together share one view. Returns at once. Nothing happens while ownership moves, or if no node waits.
     */
    void admitNewNodes();

    /**
     * Lets this empty node adopt and restore the {@linkplain io.keplerfs.KeplerOptions.Builder#backup backup}, although the database of its
     * discovery does not know that backup. Call it only in the environment that owns the backup. It returns at once. The restore still waits
     * until the lease of the former owner has ended, and a restart of the node forgets the call.
     *
     * @throws io.keplerfs.PreconditionFailedException if the node has no backup, or serves files already
     */
    void adoptBackup() throws KeplerException;

    /**
     * Says why a rolling update must not go on to the next node yet. Let the readiness probe ask only this method. It includes {@link
     * io.keplerfs.NodeHealth#ready} until it has passed once.
     *
     * <p>The update may go on once all holds that {@link io.keplerfs.NodeHealth#redundant} asks for except the number of nodes,
     * and no node is being drained. A node that has restarted with its disk waits for that for 30 s at most. While
     * another member has a full disk, which only the update may cure, it is enough that the others have their replicas. Until then each call
     * asks all members, which takes up to half a second.
     *
     * <p>In Spring, a node joins only after the application has started. If the starting thread polls this method, the node joins earlier.
     *
     * @return empty if the update may go on. It then stays empty until this node stops or fails, whatever happens to other nodes
     */
    Optional<String> rolloutObstacle();

    /** Tells the listener of every call that begins from now on. */
    void addCallListener(CallListener listener);

    /** Ends {@link #addCallListener}. A call that is just ending may still reach the listener. */
    void removeCallListener(CallListener listener);
}
