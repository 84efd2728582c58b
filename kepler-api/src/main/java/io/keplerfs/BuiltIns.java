package io.keplerfs;

import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import java.io.IOException;

/**
 * Makes the built-in store, transport and membership without a node, so that a wrapper can run in a contract suite. In a node,
 * use {@link KeplerOptions.Builder#wrapStore} and its siblings, which keep all options. The caller closes what it gets.
 */
public final class BuiltIns {
    private BuiltIns() {}

    /**
     * Opens the store in a data directory, which is created if it is missing.
     *
     * @throws IOException if the directory is in use, belongs to another label, or holds other files
     */
    public static Store store(Store.Local local) throws IOException {
        return KeplerProvider.find().diskStore(local);
    }

    /** Returns a TCP transport that is not started yet. */
    public static Transport transport() {
        return KeplerProvider.find().tcpTransport();
    }

    /** Returns a gossip membership that is not bound yet. */
    public static Membership membership() {
        return KeplerProvider.find().gossipMembership();
    }
}
