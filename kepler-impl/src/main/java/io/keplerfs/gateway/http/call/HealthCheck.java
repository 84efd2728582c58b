package io.keplerfs.gateway.http.call;

import io.keplerfs.NodeHealth;
import java.util.concurrent.CompletableFuture;

/** Tells the gateway the health of its node. Must not block. */
@FunctionalInterface
public interface HealthCheck {
    /** @param withRedundant whether {@link NodeHealth#redundant} is wanted. Otherwise it is false */
    CompletableFuture<NodeHealth> health(boolean withRedundant);

    /** Like {@link #health}, but only {@link NodeHealth#live} and the reason count. So a node need not ask any other. */
    default CompletableFuture<NodeHealth> liveness() {
        return health(false);
    }
}
