package io.keplerfs.node;

import io.keplerfs.NodeHealth;
import io.keplerfs.gateway.http.call.HealthCheck;
import java.util.concurrent.CompletableFuture;

/** Answers the probes at the gateway. {@code /health/ready} follows the {@link Readiness}. Thread-safe. */
record ProbedHealth(NodeParts parts) implements HealthCheck {
    @Override
    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        return forPlatform(withRedundant).thenCompose(own -> parts.mirroring().addTo(own, /* withCauses= */ false));
    }

    private CompletableFuture<NodeHealth> forPlatform(boolean withRedundant) {
        CompletableFuture<NodeHealth> health = parts.health().health(withRedundant);
        return withRedundant
                ? health
                : health.thenCombine(
                        parts.rolloutObstacle(),
                        (own, obstacle) -> with(own, obstacle.isEmpty(), obstacle.orElse(own.reason())));
    }

    private static NodeHealth with(NodeHealth own, boolean ready, String reason) {
        return new NodeHealth(own.live(), ready, own.writableShare(), /* redundant= */ false, reason, own.keyProblem());
    }

    @Override
    public CompletableFuture<NodeHealth> liveness() {
        return parts.health().liveness();
    }
}
