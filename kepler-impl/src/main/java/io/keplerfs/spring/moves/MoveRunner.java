package io.keplerfs.spring.moves;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.work.IsolatedThreads;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * Runs one move on its own thread: it waits for the rollout, takes the lock, and makes a pass, again and again. The lock only saves work.
 * If two instances move the same row, the update lets one of them win, and the other deletes its file. Thread-safe.
 */
public final class MoveRunner implements AutoCloseable {
    /** Has the files of the bucket. */
    public interface Storage {
        /** Stores a file under a new key. */
        FileInfo store(String prefix, @Nullable String name, @Nullable String contentType, InputStream content);

        /** Tells the sweep that a row no longer has this key. */
        void giveUp(String key);
    }

    /** The locks are in the trash of the bucket, where the application does not list them. */
    private static final String LOCKS = ".kepler-moves/";

    private static final String MARKS = ".kepler-move-marks/";

    /** A pass reads all old content. If it changes nothing, the instance rests for so many times as long. */
    private static final int REST_PER_CHECK = 10;

    /** A waiting instance takes over only if it has watched a silent holder for longer than the ttl. */
    private static final LeaseOptions LOCK =
            LeaseOptions.of("move", Duration.ofSeconds(10)).withPatience(Duration.ofSeconds(15));

    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);
    private static final Duration LONGEST_REST = Duration.ofMinutes(10);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private static final Logger log = LoggerFactory.getLogger(MoveRunner.class);

    private final String name;
    private final MovePlan plan;
    private final KeplerCluster cluster;
    private final Rollout rollout;
    private final Storage storage;
    private final MoveProgress progress = new MoveProgress();
    private final IsolatedThreads threads = new IsolatedThreads();
    private final Thread thread;
    private volatile boolean isClosed;

    // Confined to the thread.
    private Duration shortestRest = Duration.ZERO;

    /** @param name is the same on all instances */
    public MoveRunner(String name, MovePlan plan, KeplerCluster cluster, Rollout rollout, Storage storage) {
        this.name = name;
        this.plan = plan;
        this.cluster = cluster;
        this.rollout = rollout;
        this.storage = storage;
        this.thread = threads.newThread("kepler-move", this::run);
    }

    public void start() {
        thread.start();
    }

    public Map<String, Object> progress() {
        return progress.details();
    }

    /** The pause doubles while nothing moves. */
    private void run() {
        try {
            for (Duration pause = SHORTEST_PAUSE; !isClosed; pause = pause.multipliedBy(2)) {
                long movedBefore = progress.moved();
                shortestRest = Duration.ZERO;
                Duration longest = tryStep();
                pause = progress.moved() > movedBefore ? SHORTEST_PAUSE : Collections.min(List.of(pause, longest));
                TimeUnit.MILLISECONDS.sleep(Math.max(pause.toMillis(), shortestRest.toMillis()));
            }
        } catch (InterruptedException closing) {
            log.debug("the move '{}' has stopped", name);
        }
    }

    /** Returns the longest pause before the next step. */
    private Duration tryStep() {
        try {
            return step();
        } catch (KeplerException unavailable) {
            progress.showChecked(Optional.empty());
            become("waiting for the cluster", String.valueOf(unavailable.getMessage()));
            return LONGEST_WAIT;
        } catch (RuntimeException failure) {
            progress.showChecked(Optional.empty());
            String cause = failure instanceof InvalidDataAccessApiUsageException
                    ? String.valueOf(failure.getMessage())
                    : failure.getClass().getSimpleName() + ", as the log of this instance explains";
            if (!isClosed && progress.become("failed", cause)) {
                log.error("the move '{}' has failed, and tries again later", name, failure);
            }
            return LONGEST_REST;
        }
    }

    private Duration step() throws KeplerException {
        Optional<String> obstacle = rollout.obstacle();
        if (obstacle.isPresent()) {
            progress.showChecked(Optional.empty());
            become("waiting for the rollout", obstacle.get());
            return LONGEST_WAIT;
        }
        Optional<Lease> lock = lock(Duration.ZERO);
        if (lock.isEmpty()) {
            becomeUnlessDone("another instance moves the files");
            lock = lock(LOCK.patience());
        }
        return lock.isEmpty() ? SHORTEST_PAUSE : pass(lock.get());
    }

    private Optional<Lease> lock(Duration patience) throws KeplerException {
        try {
            return Optional.of(
                    Lease.acquire(cluster.bucket(plan.folder().trash()), LOCKS + name, LOCK.withPatience(patience)));
        } catch (PreconditionFailedException taken) {
            return Optional.empty();
        }
    }

    private Duration pass(Lease lock) throws KeplerException {
        ScheduledExecutorService renewals =
                Executors.newSingleThreadScheduledExecutor(work -> threads.newThread("kepler-move-lock", work));
        try (lock) {
            var unused = lock.keepRenewing(renewals, lost -> log.info("the move '{}' has lost its lock", name));
            becomeUnlessDone("moving");
            Instant began = Instant.now();
            long movedBefore = progress.moved();
            MoveMarks marks = new MoveMarks(cluster.bucket(plan.folder().trash()), MARKS + name + "/");
            boolean isDone = new MovePass(plan, cluster.bucket(plan.folder().bucket()), storage, marks, progress)
                    .run(() -> !isClosed && lock.isHeld());
            progress.showChecked(Optional.of(began).filter(time -> isDone));
            become(isDone ? "done" : "resting before the next pass");
            if (progress.moved() == movedBefore && lock.isHeld()) {
                shortestRest = Duration.between(began, Instant.now()).abs().multipliedBy(REST_PER_CHECK);
            }
            return lock.isHeld() ? LONGEST_REST : LONGEST_WAIT;
        } finally {
            renewals.shutdownNow();
        }
    }

    private void become(String state) {
        become(state, "");
    }

    private void becomeUnlessDone(String state) {
        if (!progress.isDone()) {
            become(state);
        }
    }

    private void become(String state, String why) {
        if (progress.become(state, why) && !isClosed) {
            log.info("the move '{}' to {}: {}", name, plan.folder(), progress.details());
        }
    }

    /** Interrupts the present file. Another instance, or the next start, moves it. */
    @Override
    public void close() {
        isClosed = true;
        thread.interrupt();
        Uninterruptibles.joinUninterruptibly(thread, STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
}
