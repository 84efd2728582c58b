package io.keplerfs.node;

import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.work.IsolatedThreads;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the data of a node over before it is closed. If that fails, the node is only stopped, and the others evict it later.
 *
 * <p>While too few nodes would remain, it waits for another one. Kubernetes starts the replacement of a deleted pod at once.
 */
public final class DrainAtShutdown {
    public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Logger log = LoggerFactory.getLogger(DrainAtShutdown.class);

    private final KeplerNode node;
    private final Duration timeout;
    private final UnaryOperator<String> inHostsWords;
    private volatile String obstacle = "the other nodes have not agreed to it";

    /** @param inHostsWords puts the names that the host has for settings into a message */
    public DrainAtShutdown(KeplerNode node, Duration timeout, UnaryOperator<String> inHostsWords) {
        this.inHostsWords = inHostsWords;
        this.node = node;
        this.timeout = timeout;
    }

    public void run() throws InterruptedException, ExecutionException {
        FutureTask<Boolean> drain = new FutureTask<>(this::drain);
        new IsolatedThreads()
                .newThread("kepler-" + node.label() + "-drain", drain)
                .start();
        try {
            if (drain.get(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                log.info("node {} is drained", node.label());
            }
        } catch (TimeoutException late) {
            log.warn(
                    "node {} stops without a complete drain after {} ms ({}): {}. Keep its disk if you can",
                    node.label(),
                    timeout.toMillis(),
                    inHostsWords.apply("DRAIN_TIMEOUT_S, drainTimeout"),
                    obstacle);
        } finally {
            drain.cancel(true);
        }
    }

    /** Returns false if the node is no member, and so has nothing to hand over. */
    private boolean drain() throws KeplerException, InterruptedException, ExecutionException {
        if (ClusterAdmin.of(node.cluster()).views().status().members().stream()
                .noneMatch(member -> member.id().equals(node.id()))) {
            return false;
        }
        log.info("node {} hands its data over before it stops", node.label());
        HostedNode hosted = HostedNode.of(node).orElse(null);
        if (hosted != null) {
            hosted.hostDrains().get();
        }
        while (true) {
            try {
                node.drain(left -> obstacle = left + " chunks and manifests are still to be handed over");
                return true;
            } catch (KeplerException refused) {
                String why = inHostsWords.apply(String.valueOf(refused.getMessage()));
                if (!why.equals(obstacle)) {
                    log.info("the drain waits: {}", why);
                }
                obstacle = why;
                TimeUnit.MILLISECONDS.sleep(PAUSE.toMillis());
            }
        }
    }
}
