package io.keplerfs.spring.sweeps;

import io.keplerfs.KeplerException;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out at the start whether this cluster is the one that has the files of the rows. A forgotten volume, a second cluster and a changed
 * name of the discovery all give an empty cluster, which would say of every file that it does not exist. Thread-safe.
 */
public final class LossCheck implements SweptPath.Verdict {
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(500);

    /** While the instance is not ready, its readings take at most this fraction of the time. */
    private static final int REST_PER_READING = 20;

    private static final Logger log = LoggerFactory.getLogger(LossCheck.class);

    private final UploadPath path;
    private final String property;
    private final CompletableFuture<Boolean> decided = new CompletableFuture<>();
    private volatile Optional<String> obstacle = Optional.empty();

    /** @param property accepts the loss */
    public LossCheck(UploadPath path, String property) {
        this.path = path;
        this.property = property;
    }

    /** Until this call, nothing waits for the check. The returned work ends when the check has passed, or its thread is interrupted. */
    public Runnable begin(SweptPath.Listener sweeper) {
        obstacle = Optional.of(unknown());
        return () -> {
            try {
                while (true) {
                    long beganNanos = System.nanoTime();
                    look(sweeper);
                    if (obstacle.isEmpty()) {
                        return;
                    }
                    long restNanos = (System.nanoTime() - beganNanos) * REST_PER_READING;
                    TimeUnit.NANOSECONDS.sleep(SHORTEST_PAUSE.toNanos() + (decided.isDone() ? restNanos : 0));
                }
            } catch (InterruptedException | IllegalStateException closing) {
                log.debug("the check of {} has stopped: {}", path, closing.toString());
            }
        };
    }

    private void look(SweptPath.Listener sweeper) throws InterruptedException {
        try {
            obstacle = sweeper.lacksAllFiles() ? Optional.of(loss()) : Optional.empty();
            if (decided.complete(true)) {
                obstacle.ifPresent(log::error);
            }
        } catch (KeplerException failure) {
            obstacle = decided.isDone() ? obstacle : Optional.of(unknown() + ": " + failure.getMessage());
        }
    }

    private String unknown() {
        return "it is not known yet whether this cluster has the files that rows name in " + path;
    }

    private String loss() {
        return "rows name files in " + path
                + ", but this cluster has none there. If an earlier instance had them, mount its volume at"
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
