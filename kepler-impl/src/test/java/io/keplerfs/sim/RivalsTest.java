package io.keplerfs.sim;

import static io.keplerfs.sim.SimCluster.KEY;
import static io.keplerfs.sim.SimCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Lets callers on three nodes replace one value, each as fast as it can and only if no other came first. */
class RivalsTest {
    private static final int CALLERS = 8;
    private static final int CALLS = 100;

    private final SimCluster cluster = new SimCluster();
    private final List<ChangeResult> results = new ArrayList<>();

    @Test
    void rivalsLearnWhatBecameOfTheirWrites() {
        for (int caller = 0; caller < CALLERS; caller++) {
            replace(1 + caller % 3, CALLS);
        }

        assertThat(cluster.loop.runUntil(() -> results.size() == CALLERS * CALLS, Duration.ofMinutes(1)))
                .isTrue();
        assertThat(results).filteredOn(ChangeResult.Done.class::isInstance).hasSizeGreaterThan(CALLS);
        assertThat(results)
                .filteredOn(result -> !(result instanceof ChangeResult.Done || result instanceof ChangeResult.Refused))
                .hasSizeLessThan(results.size() / 100);
    }

    private void replace(int node, int calls) {
        if (calls > 0) {
            cluster.at(node)
                    .read(KEY, TIMEOUT)
                    .thenCompose(read -> replace(node, read.value()))
                    .thenAccept(result -> {
                        results.add(result);
                        replace(node, calls - 1);
                    });
        }
    }

    private CompletableFuture<ChangeResult> replace(int node, RegisterValue base) {
        ChangeFunction change = current -> current.id().equals(base.id())
                ? SimCluster.written(1)
                : new ChangeFunction.Refuse("another came first");
        return cluster.at(node)
                .newVersion()
                .thenCompose((VersionId id) -> cluster.at(node).change(KEY, id, false, change, false, TIMEOUT));
    }
}
