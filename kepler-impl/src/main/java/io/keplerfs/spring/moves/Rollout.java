package io.keplerfs.spring.moves;

import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.NodeHealth;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.values.MemberState;
import java.util.Optional;

/**
 * Says whether the instances of the former release are gone, as far as a node can know that.
 *
 * @param node empty for a remote client, which does not see the other instances
 * @param instances how many the application runs
 */
public record Rollout(Optional<KeplerNode> node, int instances) {
    /** Fewer nodes are never redundant. */
    private static final int REDUNDANT_NODES = 3;

    /** Empty if a move may begin. */
    Optional<String> obstacle() throws KeplerException {
        if (node.isEmpty()) {
            return Optional.empty();
        }
        KeplerNode own = node.get();
        long running = own.cluster().status().members().stream()
                .filter(member -> member.state() == MemberState.ALIVE)
                .count();
        if (running < instances) {
            return Optional.of("only " + running + " of " + instances
                    + " instances run KeplerFS. If the application has no more, call FileMove.withInstances");
        }
        NodeHealth health = own.health();
        return !health.ready() || (instances >= REDUNDANT_NODES && !health.redundant())
                ? Optional.of(health.reason())
                : NodeAdmin.find(own).flatMap(NodeAdmin::rolloutObstacle);
    }
}
