package io.keplerfs.cluster.view;

import com.google.common.collect.Maps;
import io.keplerfs.base.async.Loop;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hides new nodes from the rules for the next view while their disks are too small for it. Confined to the loop. */
final class JoinGate {
    private static final Duration ASK_AGAIN = Duration.ofSeconds(10);
    private static final Logger log = LoggerFactory.getLogger(JoinGate.class);

    private final Loop loop;
    private final ViewProposer.JoinCheck check;
    private final Map<NodeId, Long> refusedNanos = new HashMap<>();

    JoinGate(Loop loop, ViewProposer.JoinCheck check) {
        this.loop = loop;
        this.check = check;
    }

    /** Leaves out the nodes that were just refused. */
    Map<NodeId, MemberInfo> filter(View view, Map<NodeId, MemberInfo> nodes) {
        refusedNanos.keySet().removeIf(id -> view.has(id) || !nodes.containsKey(id));
        return Maps.filterKeys(
                nodes,
                id -> !refusedNanos.containsKey(id) || loop.nanoTime() - refusedNanos.get(id) >= ASK_AGAIN.toNanos());
    }

    /** Completes on the loop with whether all new nodes of the proposal may join. */
    CompletableFuture<Boolean> admits(View current, View proposal) {
        CompletableFuture<Map<NodeId, String>> refusals = check.refusals(current, proposal);
        return (refusals.isDone() ? refusals : loop.onLoop(refusals)).thenApply(refused -> {
            refused.forEach((node, why) -> {
                if (refusedNanos.put(node, loop.nanoTime()) == null) {
                    log.warn("{}", why);
                }
            });
            return refused.isEmpty();
        });
    }
}
