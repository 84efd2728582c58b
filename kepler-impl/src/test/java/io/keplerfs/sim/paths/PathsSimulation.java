package io.keplerfs.sim.paths;

import com.google.common.base.Throwables;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.plans.SeedRuns;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Runs the {@link PathsWorkload} alone, on one node or on three. Only its callers have faults, so a seed is cheap. */
final class PathsSimulation {
    private static final int ROUNDS = 4;
    private static final String BUCKET = "shared";

    private PathsSimulation() {}

    /** Returns the workload after its check. Its world has the violations. */
    static PathsWorkload run(long seed) {
        return runOnNewNodes(seed, Release.THIS, new PathsWorkload(new World(seed), BUCKET, Optional.empty()));
    }

    static PathsWorkload run(long seed, Focus focus) {
        return runOnNewNodes(seed, Release.THIS, new PathsWorkload(new World(seed), BUCKET, Optional.of(focus)));
    }

    static PathsWorkload run(long seed, ScriptedRace race) {
        return runOnNewNodes(
                seed, race.release(), new PathsWorkload(new World(seed), BUCKET, Optional.of(race.focus())) {
                    @Override
                    public CompletableFuture<?> step() {
                        return race.run(newRound());
                    }
                });
    }

    private static PathsWorkload runOnNewNodes(long seed, Release release, PathsWorkload workload) {
        World world = workload.world;
        return run(workload, () -> {
            found(world, release, seed % 8 == 2 ? 3 : 1);
            if (seed % 16 == 2) {
                WholeNode visitor = world.newNode(false);
                visitor.ownsData = false;
                visitor.hasKeys = true;
                visitor.start();
                world.require(() -> visitor.ownership() != null, Duration.ofMinutes(1), "no member without data joins");
            }
        });
    }

    private static void found(World world, Release release, int size) {
        for (int number = 0; number < size; number++) {
            WholeNode node = world.newNode(number == 0);
            node.release = release;
            node.hasKeys = true;
            node.start();
        }
        world.require(
                () -> world.nodes.stream()
                        .map(WholeNode::ownership)
                        .allMatch(view -> view != null
                                && view.next().isEmpty()
                                && view.allMembers().size() == size),
                Duration.ofMinutes(10),
                "the nodes found no cluster");
    }

    static PathsWorkload run(PathsWorkload workload, Runnable startNodes) {
        World world = workload.world;
        try {
            SeedRuns.quietly(() -> {
                startNodes.run();
                workload.begin();
                for (int round = 0; round < ROUNDS; round++) {
                    CompletableFuture<?> step = workload.step();
                    world.require(step::isDone, PathsWorkload.ANSWERED_WITHIN, "a call is never answered");
                    step.join();
                }
                workload.check();
            });
        } catch (AssertionError | RuntimeException failure) {
            if (world.violations.isEmpty()) {
                world.violation("the run has failed: " + Throwables.getStackTraceAsString(failure));
            }
        } finally {
            world.threads.close();
        }
        return workload;
    }
}
