package io.keplerfs.sim.backups;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.CorruptFileException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.BlockingClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Runs the commands of an operator who restores into the cluster of a {@link Simulation}, and repeats those that a fault has spoilt. */
final class FaultyDestination {
    /** Later calls of that attempt fail at once, because a tool would wait for each of its files. */
    private static final int MOST_FAILED_CALLS = 4;

    /** After a failed call, the node stays away for so long. That outlasts the retries of one file, and spares the next ones. */
    private static final Duration OUTAGE = Duration.ofSeconds(4);

    private static final int MOST_ATTEMPTS_AFTER_THE_FAULTS = 5;

    private final Simulation run;
    private final World world;
    private final BlockingClient client;
    private final boolean isAtRest;

    /** Ends a story that cannot be judged. */
    static final class Abandoned extends RuntimeException {
        private static final long serialVersionUID = 1;

        Abandoned(String why) {
            super(why);
        }
    }

    /** @param isAtRest whether all faults and orders have ended, so that nothing more can be lost */
    FaultyDestination(Simulation run, boolean isAtRest) {
        this.run = run;
        this.world = run.world;
        this.client = new BlockingClient(run);
        this.isAtRest = isAtRest;
    }

    /** Whether the cluster can store all kinds of files, and must keep what it acknowledges. */
    boolean isFit() {
        boolean mayLoseFiles = run.losses.any()
                || (run.plan.clusters.size() > 1 && !run.areApart())
                || world.nodes.stream()
                        .flatMap(node -> node.lastOwnership().stream())
                        .anyMatch(known -> known.current().lineage() != 0);
        return isAtRest || !mayLoseFiles;
    }

    /** Returns the first result that claims success, or that no fault has touched. */
    <T> T repeat(BlockingClient.Call<T> command, Predicate<T> claimsSuccess) throws IOException {
        for (int late = 0; late < MOST_ATTEMPTS_AFTER_THE_FAULTS; late += run.isOver() ? 1 : 0) {
            Attempt attempt = new Attempt(client.someNode());
            try {
                T result = attempt.run(command);
                if (attempt.failedCalls == 0 || claimsSuccess.test(result)) {
                    return result;
                }
            } catch (IOException | UncheckedIOException failure) {
                if (attempt.failedCalls == 0) {
                    throw failure;
                }
            }
            world.note("backup command repeated", attempt.node.name());
            world.threads.sleep(world.upTo(run.isOver() ? 10_000 : 2_000));
        }
        throw new Abandoned("the cluster does not take the files");
    }

    private final class Attempt implements SimThreads.Gate {
        final WholeNode node;
        final int lives;
        int failedCalls;
        long awayUntilNanos;

        Attempt(WholeNode node) {
            this.node = node;
            this.lives = node.lives();
        }

        <T> T run(BlockingClient.Call<T> command) throws IOException {
            try {
                if (!node.isServing()) {
                    failedCalls++;
                    throw new UnavailableException(node.name() + " is down");
                }
                return command.on(world.threads.blocking(node.cluster(), this));
            } finally {
                requireFit();
            }
        }

        private void requireFit() {
            if (!isFit()) {
                throw new Abandoned("the cluster may have lost files");
            }
        }

        @Override
        public CompletableFuture<?> pass(Callable<CompletableFuture<?>> call) throws Exception {
            // Otherwise most commands would fit between two faults.
            world.threads.sleep(isAtRest ? Duration.ZERO : world.upTo(60));
            boolean isGone = !node.isServing() || node.lives() != lives;
            if (isGone || failedCalls >= MOST_FAILED_CALLS || run.now() < awayUntilNanos) {
                failedCalls += isGone ? 1 : 0;
                return failedFuture(new UnavailableException(node.name() + " does not answer"));
            }
            CompletableFuture<?> ended = call.call();
            Throwable failure = ended.handle((result, failed) -> CompletionFailures.unwrap(failed))
                    .join();
            // At rest, no fault makes a write indeterminate. An id from before a forced view does, and the tool must
            // cope with that.
            if (failure instanceof UnavailableException
                    || (failure instanceof IndeterminateException && !isAtRest)
                    || failure instanceof CorruptFileException) {
                failedCalls++;
                world.note("backup call failed", String.valueOf(failure.getMessage()));
                awayUntilNanos = run.now() + OUTAGE.toNanos();
            }
            return ended;
        }
    }
}
