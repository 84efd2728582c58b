package io.keplerfs.nio.protocol;

import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Repeats the writes of a file system: those whose answer was lost, and those that have lost a race. */
public record Repeats(Environment environment) {
    /** Each lost race means that another writer has succeeded. */
    private static final int MOST_RACES = 1000;

    private static final Backoff AFTER_RACE = new Backoff(Duration.ofMillis(2), Duration.ofMillis(200));
    private static final Backoff AFTER_FAILURE = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1));

    /** The pauses between them add up to the time of a put. */
    private static final int MOST_WHILE_UNAVAILABLE = 36;

    /** If the cluster answers, and still cannot tell the outcome, waiting does not help. */
    private static final int MOST_IN_DOUBT = 8;

    /** One attempt of a write. */
    public interface Write<T> {
        T send(PutOptions options) throws IOException;
    }

    /** One attempt of a read and a conditional write. Empty if another writer has come in between. */
    public interface Race<T> {
        Optional<T> run() throws IOException;
    }

    /** Repeats a write under its id while its outcome is unknown. Any other exception than that means that it has not happened. */
    public <T> T untilKnown(PutOptions options, Write<T> write) throws IOException {
        return repeat(doubt -> write.send(attempt(options, doubt)), options.timeout(), false);
    }

    /** Repeats a change of notes or a delete while its outcome is unknown. Its condition must let it happen only once. */
    public <T> T untilKnown(Retry.Call<T> write) throws IOException {
        return repeat(doubt -> write.run(), PutOptions.DEFAULT_TIMEOUT, false);
    }

    /** As {@link #untilKnown(PutOptions, Write)}, and also waits for a cluster that is unavailable. For writes that are expensive to begin anew. */
    public <T> T whileUnavailable(PutOptions options, Write<T> write) throws IOException {
        return repeat(doubt -> write.send(attempt(options, doubt)), options.timeout(), true);
    }

    private interface Attempt<T> {
        T send(@Nullable IndeterminateException earlier) throws IOException;
    }

    private <T> T repeat(Attempt<T> write, Duration timeout, boolean waitsForCluster) throws IOException {
        IndeterminateException doubt = null;
        long firstFailureNanos = 0;
        for (int attempt = 1; ; attempt++) {
            try {
                return write.send(doubt);
            } catch (PreconditionFailedException | NotFoundException refused) {
                throw refused;
            } catch (KeplerException failure) {
                doubt = failure instanceof IndeterminateException maybe ? maybe : doubt;
                firstFailureNanos = attempt == 1 ? environment.nanoTime() : firstFailureNanos;
                boolean goesOn = mayPass(failure)
                        && (waitsForCluster
                                ? attempt < MOST_WHILE_UNAVAILABLE
                                : doubt != null && attempt < MOST_IN_DOUBT)
                        && environment.nanoTime() - firstFailureNanos < timeout.toNanos();
                if (!goesOn || !pause(AFTER_FAILURE.after(attempt))) {
                    throw doubt == null ? failure : doubt;
                }
            }
        }
    }

    private static PutOptions attempt(PutOptions options, @Nullable IndeterminateException doubt) {
        return doubt == null ? options : options.retryOf(options.version().orElse(doubt.version()));
    }

    private static boolean mayPass(KeplerException failure) {
        return failure instanceof IndeterminateException
                || (failure instanceof UnavailableException unavailable && !unavailable.isNoSpace());
    }

    /**
     * Repeats an attempt until it has a result.
     *
     * @param file its name, for messages
     */
    public <T> T untilWon(Object file, Race<T> race) throws IOException {
        for (int attempt = 1; attempt <= MOST_RACES; attempt++) {
            Optional<T> result = race.run();
            if (result.isPresent()) {
                return result.get();
            }
            long longest = AFTER_RACE.after(attempt).toNanos();
            if (!pause(Duration.ofNanos(Math.floorMod(environment.random(), longest)))) {
                throw new UnavailableException(file + " is unchanged, because the calling thread was interrupted");
            }
        }
        throw new UnavailableException(
                file + " is unchanged, because other writers were first " + MOST_RACES + " times. Try again");
    }

    /** Returns false if the thread is interrupted, which it then stays. */
    private boolean pause(Duration time) {
        try {
            environment.pause(time);
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
        }
        return !Thread.currentThread().isInterrupted();
    }
}
