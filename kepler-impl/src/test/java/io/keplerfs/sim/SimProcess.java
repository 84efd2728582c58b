package io.keplerfs.sim;

import io.keplerfs.base.async.ClusterTime;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.base.async.Thresholds;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Runs the loop of a simulated node until the node is killed. Its scheduled tasks die with it. While it is paused, no
 * task runs. Tasks that became due run at the end of the pause.
 */
public final class SimProcess implements Loop {
    private final SimLoop world;
    private final SplittableRandom random;
    private final ClusterTime time;
    private final Thresholds thresholds;
    private final Scheduler jobs = new Scheduler(this);
    private long skewMillis;
    private long pausedUntilNanos;
    private boolean dead;

    /** @param skewMillis how far the wall clock of this node is ahead */
    public SimProcess(SimLoop world, long skewMillis) {
        this(world, skewMillis, Thresholds.PRODUCTION);
    }

    public SimProcess(SimLoop world, long skewMillis, Thresholds thresholds) {
        this.thresholds = thresholds;
        this.world = world;
        this.random = world.fork();
        this.skewMillis = skewMillis;
        this.time = new ClusterTime(world::nowNanos, wallMillis());
    }

    /** Makes this node the first of a cluster, so that its wall clock is the time of the cluster. For tests without views. */
    public SimProcess founding() {
        time.advanceTo(wallMillis());
        return this;
    }

    public void kill() {
        dead = true;
    }

    /** Pauses the process, like a signal or a long garbage collection. Tasks that become due run afterwards. */
    public void pause(Duration time) {
        pausedUntilNanos = Math.max(pausedUntilNanos, world.nowNanos() + time.toNanos());
    }

    public boolean isPaused() {
        return world.nowNanos() < pausedUntilNanos;
    }

    /** Sets its wall clock this far ahead of the true time. */
    public void setSkew(long millis) {
        skewMillis = millis;
    }

    /** Moves its wall clock forward. */
    public void jump(Duration forward) {
        skewMillis += forward.toMillis();
    }

    /** Makes everything older by this time, as if it had passed. */
    public void age(Duration passed) {
        jump(passed);
        time.advanceTo(time.millis() + passed.toMillis());
    }

    /** Runs the task now, or when the pause is over. Never runs it if the process is dead by then. */
    public void whenAwake(Runnable task) {
        if (!dead && isPaused()) {
            world.after(pausedUntilNanos - world.nowNanos(), () -> whenAwake(task));
        } else if (!dead) {
            task.run();
        }
    }

    public boolean isDead() {
        return dead;
    }

    @Override
    public void execute(Runnable task) {
        world.after(0, () -> whenAwake(task));
    }

    @Override
    public Timer schedule(Duration delay, Runnable task) {
        boolean[] cancelled = {false};
        boolean isNextPage = delay.isZero() && task.getClass().getNestHost() == Scheduler.class;
        world.after(isNextPage ? world.pageTime : delay, () -> {
            if (!cancelled[0]) {
                whenAwake(task);
            }
        });
        return () -> cancelled[0] = true;
    }

    @Override
    public long nanoTime() {
        return world.nowNanos();
    }

    @Override
    public long wallMillis() {
        return SimLoop.EPOCH_MILLIS + world.nowNanos() / 1_000_000 + skewMillis;
    }

    @Override
    public Scheduler jobs() {
        return jobs;
    }

    @Override
    public Thresholds thresholds() {
        return thresholds;
    }

    @Override
    public ClusterTime time() {
        return time;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }
}
