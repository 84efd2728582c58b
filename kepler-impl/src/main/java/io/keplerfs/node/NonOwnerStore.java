package io.keplerfs.node;

import io.keplerfs.KeplerOptions;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.settings.StoredLabel;
import io.keplerfs.values.NodeId;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the little state of a node without data in memory, under a new id at each start. The guards against cloned and restored
 * nodes cover only members of the view, and two processes with one id could make the same ballot.
 */
final class NonOwnerStore {
    private static final Logger log = LoggerFactory.getLogger(NonOwnerStore.class);

    private NonOwnerStore() {}

    /** Replaces whatever store the options have, so that all instances of a service can share their other options. */
    static KeplerOptions usedBy(KeplerOptions options) {
        StoredLabel.in(options.dataDirectory())
                .ifPresent(label -> log.warn(
                        "{} has the data of node {}, and stays unused because OWNS_DATA (ownsData) is false. Unless that node was "
                                + "drained, the cluster lacks an owner now: start it with OWNS_DATA=true, and drain it first",
                        options.dataDirectory(),
                        label));
        return options.toBuilder()
                .openStore(
                        local -> new MemoryStore(new NodeId(UUID.randomUUID()), Runnable::run, local.clusterMillis()))
                .build();
    }
}
