package io.keplerfs.admin;

import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.nio.file.Path;

/** Changes the cluster secrets of one node and backs up its metadata, in this process ({@link NodeAdmin}) or over HTTP. Thread-safe. */
public interface NodeMaintenance {
    /**
     * Returns the maintenance of the node that a remote client calls. Its key needs {@link Right#OPERATE}. Each refusal is a {@link
     * io.keplerfs.KeplerException}, and paths are on the node's machine.
     *
     * @param client a cluster from {@link KeplerCluster#connect} with one address. With several, all calls are refused
     * @throws IllegalArgumentException if the cluster is no remote client
     */
    static NodeMaintenance of(KeplerCluster client) {
        return AdminLookup.find(NodeMaintenance.class, client, client::admin)
                .orElseThrow(() -> new IllegalArgumentException(client.getClass()
                                .getName() + " is no remote client. For a node in this process use NodeAdmin.of"));
    }

    /** Shows and changes the cluster secrets of this node. */
    ClusterKeys keys();

    /**
     * Writes a consistent copy of this node's metadata to a new file while the node runs. Returns when the file is durable.
     *
     * <p>{@link Salvage} can read the file. It contains no chunks. Never start a node with it, because the node has promised
     * more to other nodes since. The file contains the cluster secrets, so protect it. Only the user who runs the node may read
     * it.
     *
     * @param to path of the new file, outside the data directory
     * @throws IOException if the file exists or cannot be written, or if this node does not keep its metadata in a data
     *     directory
     */
    MetadataBackup backup(Path to) throws IOException;
}
