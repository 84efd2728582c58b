package io.keplerfs.sim.uploads;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Method;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the sweeper of one instance of the application. While the workload has faults, the instance is killed before any request and
 * starts again, loses answers, and stalls for longer than its claim, so that two sweep at once.
 */
final class SweepingInstance {
    private static final class Killed extends Error {}

    private final UploadsWorkload workload;
    private final World world;
    private VirtualSweeper sweeper;
    private WholeNode node;
    private int lives;
    private boolean isConfirmed;

    SweepingInstance(UploadsWorkload workload) {
        this.workload = workload;
        this.world = workload.world;
    }

    void miss(String key) {
        if (sweeper != null) {
            sweeper.miss(key);
        }
    }

    /** An operator reads that in the health of the instance. */
    void confirmIfAsked() {
        isConfirmed = sweeper != null
                && sweeper.lastSweep()
                        .flatMap(SweepReport::problem)
                        .filter(problem -> problem.contains("confirm"))
                        .isPresent();
    }

    /** Runs on a simulated thread until the workload ends. */
    boolean run() throws InterruptedException {
        while (workload.isSweeping()) {
            try {
                if (sweeper == null) {
                    start();
                }
                if (isConfirmed || (workload.hasFaults() && world.oneIn(20))) {
                    sweepByHand();
                }
                world.threads.sleep(sweeper.step());
            } catch (Killed killed) {
                world.note("kill of a sweeper", "");
                sweeper = null;
                world.threads.sleep(world.upTo(5_000));
            }
        }
        return true;
    }

    private void sweepByHand() throws InterruptedException {
        try {
            SweepReport report = isConfirmed ? sweeper.confirm() : world.oneIn(2) ? sweeper.sweep() : sweeper.dryRun();
            world.note(isConfirmed ? "confirmed sweep" : "sweep or dry run by hand", report);
        } catch (KeplerException unavailable) {
            world.count("failed sweep by hand");
        }
        isConfirmed = false;
    }

    private void start() {
        node = world.someNode();
        lives = node.lives();
        if (!node.isServing()) {
            throw new Killed();
        }
        KeplerCluster cluster = world.threads.carried(node.cluster(), this::send);
        sweeper = new VirtualSweeper(
                cluster,
                UploadsWorkload.PATH,
                keys -> workload.database.select(keys, () -> world.threads.sleep(world.upTo(500))),
                workload.after,
                workload.keep,
                () -> Instant.ofEpochMilli(world.outside().wallMillis()),
                world.threads::sleep);
    }

    private CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
        boolean movesFiles = method.getName().endsWith("BatchAsync");
        boolean writes = movesFiles || method.getName().equals("putAsync");
        int rate = workload.hasFaults() ? workload.faultRate * (movesFiles ? 1 : 20) : 0;
        if (strikes(rate)) {
            world.note("stall of a sweeper", method.getName());
            world.threads.sleep(world.upTo(workload.longestStallMillis));
        }
        if (movesFiles && workload.hasFaults()) {
            workload.beforeBatch((List<?>) arguments[0]);
        }
        if (strikes(rate) || !node.isServing() || node.lives() != lives || !workload.isSweeping()) {
            throw new Killed();
        } else if (strikes(rate)) {
            return CompletableFuture.failedFuture(new UnavailableException("the test has lost a request"));
        }
        CompletableFuture<?> answer = world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments));
        world.count("sweep request " + method.getName());
        return writes && strikes(rate)
                ? CompletableFuture.failedFuture(
                        new IndeterminateException("the test has lost an answer", VersionId.NONE))
                : answer;
    }

    private boolean strikes(int oneIn) {
        return oneIn > 0 && world.oneIn(oneIn);
    }
}
