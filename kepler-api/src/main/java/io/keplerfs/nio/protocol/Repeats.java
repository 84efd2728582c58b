package io.keplerfs.nio.protocol;

import io.keplerfs.Bucket;
import io.keplerfs.PendingFile;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Repeats the writes of a file system: those whose answer was lost, and those that have lost a race. */
public record Repeats(Environment environment) {
    /** Each lost race means that another writer has succeeded. */
    private static final int MOST_RACES = 1000;

    private static final Backoff AFTER_RACE = new Backoff(Duration.ofMillis(2), Duration.ofMillis(200));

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
        return Waiting.forOutcome(
                inDoubt -> () -> write.send(attempt(options, inDoubt)),
                options.timeout(),
                environment::nanoTime,
                this::pause);
    }

    /** Repeats a change of notes or a delete while its outcome is unknown. Its condition must let it happen only once. */
    public <T> T untilKnown(Retry.Call<T> write) throws IOException {
        return untilKnown(PutOptions.defaults(), unused -> write.run());
    }

    private static PutOptions attempt(PutOptions options, Optional<VersionId> inDoubt) {
        return inDoubt.map(id -> options.retryOf(options.version().orElse(id))).orElse(options);
    }

    /**
     * Returns a multipart upload whose steps wait for a cluster that is unavailable, because it is expensive to begin anew.
     *
     * @param file the options of its completion, as far as they are known
     */
    public PendingFile upload(Bucket bucket, String key, PutOptions file) {
        return new PendingFile(bucket, key, FileNotes.forUpload(file), environment::nanoTime, this::pause);
    }

    /**
     * Repeats an attempt until it has a result.
     *
     * @param file its name, for messages
     */
    public <T> T untilWon(Object file, Race<T> race) throws IOException {
        return untilWon(file, Duration.ofNanos(Long.MAX_VALUE), race);
    }

    /** As {@link #untilWon(Object, Race)}, for attempts that may each send much. The timeout begins with the first lost race. */
    public <T> T untilWon(Object file, Duration timeout, Race<T> race) throws IOException {
        long lostNanos = 0;
        for (int attempt = 1; attempt <= MOST_RACES; attempt++) {
            Optional<T> result = race.run();
            if (result.isPresent()) {
                return result.get();
            } else if (attempt == 1) {
                lostNanos = environment.nanoTime();
            } else if (environment.nanoTime() - lostNanos >= timeout.toNanos()) {
                throw new UnavailableException(file + " is unchanged, because other writers were first for "
                        + timeout.toSeconds() + " s. Try again");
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
    public boolean pause(Duration time) {
        try {
            environment.pause(time);
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
        }
        return !Interrupts.mustStop();
    }
}
