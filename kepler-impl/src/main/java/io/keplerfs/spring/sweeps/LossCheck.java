package io.keplerfs.spring.sweeps;

import io.keplerfs.KeplerException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.SweptPath.FirstRows;
import io.keplerfs.inner.UploadPath;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out at the start whether this cluster is the one that has the files of the rows. A forgotten volume, a second cluster and a changed
 * name of the discovery all give an empty cluster, which would say of every file that it does not exist. Thread-safe.
 *
 * <p>Two clusters that start with an empty table both pass. So a pass for lack of rows is provisional, and writes and misses renew it.
 * Both may also get a file before the first row. So that pass becomes final only when the first rows have their files here.
 */
public final class LossCheck implements SweptPath.Verdict {
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(500);

    /** While the instance is not ready, its readings take at most this fraction of the time. */
    private static final int REST_PER_READING = 20;

    /** Misses cause readings as seldom as uploads do: a minute apart, and for at most 1 % of the time. */
    private static final Duration SHORTEST_REST_OF_MISSES = Duration.ofMinutes(1);

    private static final int REST_PER_READING_OF_MISSES = 99;

    private static final Logger log = LoggerFactory.getLogger(LossCheck.class);

    private final UploadPath path;
    private final String property;
    private final CompletableFuture<Boolean> decided = new CompletableFuture<>();
    private final Semaphore renewals = new Semaphore(0);
    private volatile Optional<String> obstacle = Optional.empty();
    private volatile boolean isFinal = true;
    private volatile long readingNanos;
    private volatile long lookedNanos;

    /** This cluster has a file, so that only the comparison with the first rows is left. */
    private volatile boolean awaitsFirstRows;

    // Guarded by this.
    private CompletableFuture<Boolean> present = decided;
    private boolean hasMissed;
    private long missedNanos;

    /** @param property accepts the loss */
    public LossCheck(UploadPath path, String property) {
        this.path = path;
        this.property = property;
    }

    /**
     * Until this call, nothing waits for the check. The returned work ends when the check has passed for good, or its thread is interrupted.
     *
     * @param all the sweepers of all paths of the application
     */
    public Runnable begin(SweptPath.Listener sweeper, List<SweptPath.Listener> all) {
        obstacle = Optional.of(unknown());
        isFinal = false;
        return () -> {
            try {
                for (look(sweeper, all); !isFinal; look(sweeper, all)) {
                    if (obstacle.isEmpty()) {
                        renewals.acquire();
                    } else {
                        long restNanos = decided.isDone() ? readingNanos * REST_PER_READING : 0;
                        var unused = renewals.tryAcquire(SHORTEST_PAUSE.toNanos() + restNanos, TimeUnit.NANOSECONDS);
                    }
                }
            } catch (InterruptedException | IllegalStateException closing) {
                log.debug("the check of {} has stopped: {}", path, closing.toString());
            } finally {
                isFinal = obstacle.isEmpty();
                endRenewal();
            }
        };
    }

    /** Replaces {@link #begin}. The returned work ends when the cluster has noted that later starts pass too, or its thread is interrupted. */
    public Runnable skip(SweptPath.Listener sweeper) {
        return () -> {
            try {
                while (!accept(sweeper)) {
                    Thread.sleep(SHORTEST_PAUSE.toMillis());
                }
            } catch (InterruptedException | IllegalStateException closing) {
                log.debug("the loss in {} is not noted: {}", path, closing.toString());
            }
        };
    }

    private boolean accept(SweptPath.Listener sweeper) {
        try {
            sweeper.acceptLoss();
            return true;
        } catch (KeplerException failure) {
            log.debug("the loss in {} is not noted yet: {}", path, failure.toString());
            return false;
        }
    }

    private void look(SweptPath.Listener sweeper, List<SweptPath.Listener> all) throws InterruptedException {
        long beganNanos = System.nanoTime();
        try {
            FirstRows rows = judge(sweeper, all);
            Optional<String> found = rows == FirstRows.NAME_OTHER_FILES ? Optional.of(loss()) : Optional.empty();
            if (!found.equals(obstacle)) {
                found.ifPresent(log::error);
            }
            obstacle = found;
            isFinal = rows == FirstRows.HAVE_THEIR_FILES;
        } catch (KeplerException failure) {
            if (isUnknown()) {
                obstacle = Optional.of(unknown() + ": " + failure.getMessage());
            }
        }
        lookedNanos = System.nanoTime();
        readingNanos = lookedNanos - beganNanos;
        endRenewal();
    }

    private FirstRows judge(SweptPath.Listener sweeper, List<SweptPath.Listener> all)
            throws KeplerException, InterruptedException {
        if (!sweeper.isHome()) {
            if (sweeper.lacksAllFiles()) {
                return FirstRows.NAME_OTHER_FILES;
            } else if (!isAnyHome(all)) {
                return FirstRows.NONE;
            }
            sweeper.markAsHome(); // A new path belongs where the files of the others are.
        }
        awaitsFirstRows = true;
        if (isUnknown()) {
            // The start of a cluster that has files must not depend on the database.
            obstacle = Optional.empty();
            endRenewal();
        }
        return sweeper.compareFirstRows();
    }

    private static boolean isAnyHome(List<SweptPath.Listener> sweepers) throws KeplerException {
        for (SweptPath.Listener sweeper : sweepers) {
            if (sweeper.isHome()) {
                return true;
            }
        }
        return false;
    }

    private synchronized void endRenewal() {
        if (!isUnknown()) {
            present.complete(true);
        }
    }

    private boolean isUnknown() {
        return obstacle.isPresent() && knownLoss().isEmpty();
    }

    @Override
    public synchronized CompletableFuture<Boolean> renew(boolean isMiss) {
        long now = System.nanoTime();
        long restNanos = Math.max(SHORTEST_REST_OF_MISSES.toNanos(), readingNanos * REST_PER_READING_OF_MISSES);
        // In a cluster that has a file, a write hides nothing. So it neither waits nor keeps the database busy.
        boolean isInPassing = !isMiss && awaitsFirstRows && obstacle.isEmpty();
        boolean isTooEarly = isInPassing
                ? now - lookedNanos < readingNanos * REST_PER_READING_OF_MISSES
                : isMiss && hasMissed && now - missedNanos < restNanos;
        if (!isFinal && (obstacle.isEmpty() || !isMiss) && present.isDone() && !isTooEarly) {
            if (isMiss) {
                hasMissed = true;
                missedNanos = now;
            }
            present = new CompletableFuture<>();
            renewals.release();
        }
        return isInPassing ? decided : present;
    }

    @Override
    public boolean isFinal() {
        return isFinal;
    }

    /** The obstacle, unless that only says that the check has yet to end. */
    public Optional<String> knownLoss() {
        return obstacle.filter(loss()::equals);
    }

    private String unknown() {
        return "it is not known yet whether this cluster has the files that rows name in " + path;
    }

    private String loss() {
        return "rows name files in " + path
                + ", but this cluster lacks them. If an earlier instance had them, mount its volume at"
                + " kepler.data-directory. If other instances have them, give all the same kepler.discovery and kepler.discovery-name."
                + " If the files are gone, set " + property + "=true";
    }

    @Override
    public Optional<String> obstacle() {
        return obstacle;
    }

    @Override
    public CompletableFuture<Boolean> decided() {
        return decided;
    }
}
