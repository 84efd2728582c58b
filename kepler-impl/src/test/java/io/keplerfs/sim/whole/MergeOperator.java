package io.keplerfs.sim.whole;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.MergeAdvice;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs {@code kepler merge} whenever the health of a node asks for it. It asks the nodes in turn, and draws no random number. */
public final class MergeOperator {
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** While this is false, no command is given. */
    public boolean isOnDuty = true;

    /** The nodes whose health the operator reads. */
    public Supplier<List<? extends WholeNode>> watched;

    private final World world;
    private int turn;

    MergeOperator(World world) {
        this.world = world;
        watched = () -> world.nodes(node -> true);
    }

    void watch() {
        List<? extends WholeNode> asking = watched.get().stream()
                .filter(node -> node.awaitsMergeOrder() && !node.isPaused())
                .toList();
        if (isOnDuty && !asking.isEmpty()) {
            WholeNode node = asking.get(turn++ % asking.size());
            world.note("merge command", node.name());
            var unused = world.call(node, MergeOperator::followAdvice);
        }
        world.loop.after(LOOK_EVERY, this::watch);
    }

    private static CompletableFuture<Void> followAdvice(KeplerCluster cluster) {
        return cluster.statusAsync()
                .thenCompose(status -> MergeAdvice.in(status.health())
                        .map(cluster.admin().views()::mergeAsync)
                        .orElse(completedFuture(null)));
    }
}
