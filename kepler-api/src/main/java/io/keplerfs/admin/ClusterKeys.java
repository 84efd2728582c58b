package io.keplerfs.admin;

import java.io.IOException;
import java.util.List;

/**
 * Changes the cluster secrets of one node while it runs. Nodes prove with a secret that they belong to the cluster.
 *
 * <p>To replace a secret without a restart:
 *
 * <ol>
 *   <li>{@link #add} the new secret on every node.
 *   <li>{@link #use} it on every node.
 *   <li>{@link #remove} the old secret on every node.
 * </ol>
 *
 * <p>Finish each step on every node before the next one. Otherwise nodes refuse each other.
 *
 * <p>A change is durable when the call returns. The node also accepts the secrets in its {@link io.keplerfs.KeplerOptions}.
 * After a restart with the same options, the choice made here still holds. If the options name a new first secret, it becomes
 * the primary.
 *
 * <p>Thread-safe. Every method but {@link #list} waits for the disk.
 */
public interface ClusterKeys {
    /**
     * One secret, without its text.
     *
     * @param fingerprint eight hexadecimal digits that name the secret, the same on every node
     * @param primary whether this node uses the secret for its own messages. One secret is the primary
     * @param configured true if the options name the secret, false if it was added while the node ran
     */
    record Key(String fingerprint, boolean primary, boolean configured) {}

    /** Lists the secrets, the primary first. Empty if the node was started without a secret. */
    List<Key> list() throws IOException;

    /**
     * Accepts a new secret from now on. Adding a known secret changes nothing.
     *
     * @throws IllegalArgumentException if the secret is weak (below 20 characters), or if the node knows too many secrets
     * @throws IllegalStateException if the node was started without a secret. Restart all nodes with one instead
     * @throws IOException if the disk fails. Nothing was changed
     */
    Key add(String secret) throws IOException;

    /**
     * Makes a known secret the primary.
     *
     * @throws IllegalArgumentException if the node does not know the secret
     * @throws IOException if the disk fails. Nothing was changed
     */
    void use(String fingerprint) throws IOException;

    /**
     * Refuses a secret from now on, for new connections and packets. If the options name the secret, it is refused until the
     * options change. Removing an unknown secret changes nothing.
     *
     * @throws IllegalArgumentException if the secret is the primary
     * @throws IOException if the disk fails. Nothing was changed
     */
    void remove(String fingerprint) throws IOException;
}
