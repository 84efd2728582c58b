package io.keplerfs.base.async;

import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs a task at the earliest of the times that it was set to. So one timer serves thousands of deadlines. Thread-safe. */
public final class Alarm {
    private final Consumer<Loop> task;

    /** Null while the alarm is off. */
    private volatile @Nullable Setting setting;

    private record Setting(long atNanos, Loop.Timer timer) {}

    /** @param task runs on the loop. The alarm is off by then, so the task must set it for what is left */
    public Alarm(Consumer<Loop> task) {
        this.task = task;
    }

    /** Takes no lock if the alarm rings soon enough already. */
    public void ringBy(Loop loop, long atNanos) {
        if (!ringsBy(atNanos)) {
            set(loop, atNanos);
        }
    }

    private boolean ringsBy(long atNanos) {
        Setting now = setting;
        return now != null && now.atNanos - atNanos <= 0;
    }

    private synchronized void set(Loop loop, long atNanos) {
        if (ringsBy(atNanos)) {
            return;
        }
        Setting later = setting;
        if (later != null) {
            later.timer.cancel();
        }
        Duration delay = Duration.ofNanos(Math.max(0, atNanos - loop.nanoTime()));
        setting = new Setting(atNanos, loop.schedule(delay, () -> ring(loop)));
    }

    private void ring(Loop loop) {
        synchronized (this) {
            setting = null;
        }
        task.accept(loop);
    }
}
