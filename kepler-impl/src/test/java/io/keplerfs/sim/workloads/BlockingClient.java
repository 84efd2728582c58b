package io.keplerfs.sim.workloads;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Runs blocking calls of a workload through any node. While clusters are apart, it stays with one of them. */
public final class BlockingClient {
    private static final int ATTEMPTS = 100;

    private final Simulation run;
    private final World world;
    private final WholeNode home;

    public interface Call<T> {
        T on(KeplerCluster cluster) throws IOException;
    }

    public BlockingClient(Simulation run) {
        this.run = run;
        world = run.world;
        home = world.someNode();
    }

    public List<WholeNode> nodes() {
        return world.running(node -> !run.areApart() || run.sideOf(node) == run.sideOf(home));
    }

    public WholeNode someNode() {
        List<WholeNode> near = nodes();
        return near.isEmpty() ? home : world.anyOf(near);
    }

    /** Tries once. The result is empty if the product has refused the call, and fails only for a bug. */
    public <T> CompletableFuture<Optional<T>> attempt(Call<T> call) {
        return world.threads.start(world.outside(), () -> {
            try {
                return Optional.of(call.on(connect(someNode())));
            } catch (KeplerException refused) {
                return Optional.empty();
            }
        });
    }

    /** Lets time pass, and repeats the call until it succeeds. */
    public <T> T insist(Call<T> call) {
        return insist(world, () -> call.on(connect(someNode())));
    }

    /** As {@link #insist(Call)}, in a world without a plan. */
    public static <T> T insist(World world, SimThreads.Work<T> work) {
        for (int attempt = 1; ; attempt++) {
            CompletableFuture<T> result = world.threads.start(world.outside(), work);
            if (world.failureOf(result)
                            .filter(KeplerException.class::isInstance)
                            .isEmpty()
                    || attempt == ATTEMPTS) {
                return result.join();
            }
            world.pass(Duration.ofSeconds(1));
        }
    }

    public KeplerCluster connect(WholeNode node) throws UnavailableException {
        if (!node.isServing()) {
            throw new UnavailableException(node.name() + " is down");
        }
        return world.threads.blocking(node.cluster());
    }
}
