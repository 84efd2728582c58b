package io.keplerfs.node;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.node.host.RequiredLibraries;
import io.keplerfs.values.OnShutdown;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Lets a framework tell its node how far the start and the stop of the application have come. Thread-safe. */
public interface HostedNode {
    /**
     * What the host has decided beside the options.
     *
     * @param reportsStart whether the node stays out of the view until the host has started
     * @param onShutdown empty for that of the options
     * @param handOverTimeout empty for that of the options
     */
    record Rules(boolean reportsStart, Optional<OnShutdown> onShutdown, Optional<Duration> handOverTimeout) {
        static final Rules PLAIN_JAVA = new Rules(false, Optional.empty(), Optional.empty());
    }

    /** As {@link KeplerNode#start}. */
    static KeplerNode start(KeplerOptions options, Rules rules) throws IOException {
        RequiredLibraries.check();
        return new NodeStartup(options).start(rules);
    }

    /** Looks through proxies. Empty for another implementation, such as a fake in a test. */
    static Optional<HostedNode> of(KeplerNode node) {
        return node instanceof HostedNode hosted
                ? Optional.of(hosted)
                : NodeAdmin.find(node).filter(HostedNode.class::isInstance).map(HostedNode.class::cast);
    }

    /** The host has built all its parts, and now runs tasks that can still make its start fail. */
    void hostRunsTasks();

    void hostIsReady();

    /** The node no longer joins, and begins its hand-over. It serves calls until it is closed. */
    void hostStops();

    /**
     * As {@link #hostStops}, with {@link OnShutdown#DRAIN} even if the node was started without it. Returns when the hand-over has ended.
     *
     * @param timeout empty for that of the node
     */
    void hostDrains(Optional<Duration> timeout);
}
