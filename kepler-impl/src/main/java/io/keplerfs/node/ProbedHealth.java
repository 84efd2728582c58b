package io.keplerfs.node;

import io.keplerfs.NodeHealth;
import io.keplerfs.cluster.view.policy.Candidacy;
import io.keplerfs.gateway.http.call.HealthCheck;
import java.util.concurrent.CompletableFuture;

/**
 * Answers the probes at the gateway. A platform stops the next node as soon as {@code /health/ready} passes, so that check fails for a
 * candidate, and includes the {@link RolloutGate} if the node has an autopilot. Thread-safe.
 */
record ProbedHealth(NodeParts parts) implements HealthCheck {
    @Override
    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        Candidacy candidacy = parts.views().candidacy();
        CompletableFuture<NodeHealth> health = parts.health().health(withRedundant);
        if (withRedundant || !(candidacy.isCandidate() || candidacy.autopilot().isOn())) {
            return health;
        }
        return health.thenCombine(
                parts.rolloutObstacle(),
                (own, obstacle) -> own.ready() && obstacle.isPresent()
                        ? new NodeHealth(
                                own.live(),
                                /* ready= */ false,
                                own.writableShare(),
                                /* redundant= */ false,
                                obstacle.get())
                        : own);
    }

    @Override
    public CompletableFuture<NodeHealth> liveness() {
        return parts.health().liveness();
    }
}
