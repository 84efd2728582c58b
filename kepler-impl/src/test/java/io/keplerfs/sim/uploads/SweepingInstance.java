package io.keplerfs.sim.uploads;

import io.keplerfs.Bucket;
import io.keplerfs.Copy;
import io.keplerfs.Deletion;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.sim.uploads.ShopDatabase.Release;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Runs the sweeper of one instance of the application. While the workload has faults, the instance is killed before any request and
 * starts again, loses answers, and stalls for longer than its claim, so that two sweep at once. After a deploy it goes on with its
 * former release for a while.
 */
final class SweepingInstance {
    private static final class Killed extends Error {}

    private final UploadsWorkload workload;
    private final World world;
    private VirtualSweeper sweeper;
    private WholeNode node;
    private int lives;
    private Release release;
    private boolean isConfirmed;
    private boolean isConfirming;

    // What the running step has met.
    private Optional<List<String>> firstReading = Optional.empty();
    private boolean isDisturbed;

    SweepingInstance(UploadsWorkload workload) {
        this.workload = workload;
        this.world = workload.world;
        this.release = workload.release();
    }

    Release release() {
        return release;
    }

    void requestReading() {
        if (sweeper != null) {
            sweeper.requestReading();
        }
    }

    void miss(String key) {
        if (sweeper != null) {
            sweeper.miss(key);
        }
    }

    /** An operator reads that in the health of the instance. */
    boolean doubtsItsKeys() {
        return lastSweep()
                .flatMap(SweepReport::problem)
                .filter(problem -> problem.contains("confirm"))
                .isPresent();
    }

    void confirmIfAsked() {
        isConfirmed = release == Release.COMPLETE
                && (doubtsItsKeys()
                        || lastSweep().filter(last -> last.unclaimed() > 0).isPresent());
    }

    private Optional<SweepReport> lastSweep() {
        return sweeper == null ? Optional.empty() : sweeper.lastSweep();
    }

    /** Runs on a simulated thread until the workload ends. */
    boolean run() throws InterruptedException {
        while (workload.isSweeping()) {
            try {
                if (sweeper == null || (release != workload.release() && (!workload.hasFaults() || world.oneIn(2)))) {
                    start();
                }
                if (isConfirmed || (workload.hasFaults() && world.oneIn(20))) {
                    sweepByHand();
                }
                world.threads.sleep(step());
            } catch (Killed killed) {
                world.note("kill of a sweeper", "");
                sweeper = null;
                world.threads.sleep(world.upTo(5_000));
            }
        }
        return true;
    }

    private Duration step() throws InterruptedException {
        long began = world.loop.nowNanos();
        firstReading = Optional.empty();
        isDisturbed = false;
        Duration pause = sweeper.step();
        if (!isDisturbed) {
            firstReading.ifPresent(keys -> workload.ledgers.hasLearned(release, keys, began));
        }
        return pause;
    }

    private void sweepByHand() throws InterruptedException {
        isConfirming = isConfirmed;
        try {
            SweepReport report = isConfirming ? sweeper.confirm() : world.oneIn(2) ? sweeper.sweep() : sweeper.dryRun();
            world.note(isConfirming ? "confirmed sweep" : "sweep or dry run by hand", report);
        } catch (KeplerException unavailable) {
            world.count("failed sweep by hand");
        } finally {
            isConfirming = false;
        }
        isConfirmed = false;
    }

    private void start() throws InterruptedException {
        node = world.someNode();
        lives = node.lives();
        if (!node.isServing()) {
            throw new Killed();
        }
        release = workload.release();
        sweeper = newSweeper(world.threads.carried(node.cluster(), this::send), release);
        try {
            workload.hasStarted(sweeper.lacksAllFiles());
        } catch (KeplerException unavailable) {
            world.count("failed check at a start");
        }
    }

    VirtualSweeper newSweeper(KeplerCluster cluster, Release of) {
        return newSweeper(cluster, of, this::select);
    }

    VirtualSweeper newSweeper(KeplerCluster cluster, Release of, VirtualSweeper.Keys keys) {
        return new VirtualSweeper(
                cluster,
                UploadsWorkload.PATH,
                of.sql,
                keys,
                workload.after,
                workload.keep,
                () -> Instant.ofEpochMilli(world.outside().wallMillis()),
                world.threads::sleep);
    }

    private void select(Consumer<String> result) throws SQLException {
        List<String> keys = new ArrayList<>();
        Consumer<String> noted = key -> {
            if (key != null) {
                keys.add(key);
                workload.ledgers.mayLearn(release, key);
            }
        };
        workload.database.select(release, noted.andThen(result), () -> world.threads.sleep(world.upTo(500)));
        firstReading = firstReading.or(() -> Optional.of(keys));
    }

    private CompletableFuture<?> send(Object target, Method method, Object[] arguments) throws Exception {
        if (method.getName().equals("deleteBatchAsync")
                && ((Bucket) target).name().equals(UploadsWorkload.BUCKET)
                && !isConfirming) {
            ((List<?>) arguments[0]).forEach(move -> workload.isMoving(release, ((Deletion) move).key()));
        }
        try {
            CompletableFuture<?> answer = sendWithFaults(target, method, arguments);
            isDisturbed |= answer.handle((result, failure) ->
                            failure != null && !(Waiting.unwrap(failure) instanceof NotFoundException))
                    .join();
            return answer;
        } finally {
            workload.ledgers.isActive(release, world.loop.nowNanos());
        }
    }

    private CompletableFuture<?> sendWithFaults(Object target, Method method, Object[] arguments) throws Exception {
        boolean movesFiles = method.getName().endsWith("BatchAsync");
        boolean writes = movesFiles || method.getName().equals("putAsync");
        int rate = workload.hasFaults() ? workload.faultRate * (movesFiles ? 1 : 20) : 0;
        if (strikes(rate)) {
            world.note("stall of a sweeper", method.getName());
            world.threads.sleep(world.upTo(workload.longestStallMillis));
        }
        if (movesFiles && workload.hasFaults()) {
            List<?> batch = (List<?>) arguments[0];
            workload.beforeBatch(batch);
            if (batch.get(0) instanceof Copy copy && workload.delaysReturn(copy)) {
                return CompletableFuture.failedFuture(new IndeterminateException("the node is slow", VersionId.NONE));
            }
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
