package io.keplerfs.work;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Repeats a blocking call that fails.
 *
 * @param attempts the most calls, with the first one
 */
public record Retry(int attempts, Sleeper sleeper, Rule rule) {
    /** A call that may run again after a failure. */
    public interface Call<T> {
        T run() throws IOException;
    }

    /** Blocks the calling thread. */
    public interface Sleeper {
        void pause(Duration time) throws InterruptedException, InterruptedIOException;
    }

    /** Tells which failures may pass. */
    public interface Rule {
        /** Empty if another attempt is of no use. Attempts count from 1. */
        Optional<Duration> pauseAfter(IOException failure, int attempt) throws IOException;
    }

    /** Repeats after one type of failure, without a pause. */
    public static Retry atOnce(int attempts, Class<? extends IOException> passing) {
        return new Retry(
                attempts,
                time -> {},
                (failure, attempt) -> passing.isInstance(failure) ? Optional.of(Duration.ZERO) : Optional.empty());
    }

    /** Throws the last failure, also after an InterruptedException of the sleeper. The thread then stays interrupted. */
    public <T> T call(Call<T> call) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return call.run();
            } catch (IOException failure) {
                Optional<Duration> pause = attempt < attempts ? rule.pauseAfter(failure, attempt) : Optional.empty();
                try {
                    sleeper.pause(pause.orElseThrow(() -> failure));
                } catch (InterruptedException interrupt) {
                    Thread.currentThread().interrupt();
                    throw failure;
                }
            }
        }
    }
}
