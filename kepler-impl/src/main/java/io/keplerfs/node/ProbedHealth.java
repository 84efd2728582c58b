package io.keplerfs.node;

import io.keplerfs.NodeHealth;
import io.keplerfs.cluster.view.policy.Candidacy;
import io.keplerfs.gateway.http.call.HealthCheck;
import java.util.concurrent.CompletableFuture;

/**
 * Answers the probes at the gateway. A platform stops the next node as soon as {@code /health/ready} passes, so that check fails for a
 * candidate, and includes the {@link RolloutGate} if the node has an autopilot. With a kind of disks, it passes during an outage of files. Thread-safe.
 */
record ProbedHealth(NodeParts parts) implements HealthCheck {
    @Override
    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        return forPlatform(withRedundant).thenCompose(own -> parts.mirroring().addTo(own, /* withCauses= */ false));
    }

    private CompletableFuture<NodeHealth> forPlatform(boolean withRedundant) {
        Candidacy candidacy = parts.views().candidacy();
        CompletableFuture<NodeHealth> health = parts.health().health(withRedundant);
        if (!withRedundant && parts.hasKindOfDisks()) {
            return health.thenCompose(own -> own.ready()
                    ? parts.rolloutObstacle()
                            .thenApply(obstacle ->
                                    obstacle.map(why -> with(own, false, why)).orElse(own))
                    : parts.staysReady(own).thenApply(stays -> with(own, stays, own.reason())));
        } else if (withRedundant
                || !(candidacy.isCandidate() || candidacy.autopilot().isOn())) {
            return health;
        }
        return health.thenCombine(
                parts.rolloutObstacle(),
                (own, obstacle) -> own.ready() && obstacle.isPresent() ? with(own, false, obstacle.get()) : own);
    }

    private static NodeHealth with(NodeHealth own, boolean ready, String reason) {
        return new NodeHealth(own.live(), ready, own.writableShare(), /* redundant= */ false, reason, "");
    }

    @Override
    public CompletableFuture<NodeHealth> liveness() {
        return parts.health().liveness();
    }
}
