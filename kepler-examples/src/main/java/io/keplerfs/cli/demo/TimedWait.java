package io.keplerfs.cli.demo;

import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Waits for a condition until a timeout, and prints what is missing. */
final class TimedWait {
    private static final long POLL_MILLIS = 200;
    private static final long NOTE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Output output;
    private final Duration timeout;

    TimedWait(Output output, Duration timeout) {
        this.output = output;
        this.timeout = timeout;
    }

    /** Checks the condition. */
    @FunctionalInterface
    interface Check {
        /** Returns what is missing, or an empty text if the condition holds. */
        String missing() throws IOException;
    }

    /** Polls until nothing is missing. Throws an IOException after the timeout. */
    void until(String what, Check check) throws IOException, InterruptedException {
        long started = System.nanoTime();
        long nextNote = started + NOTE_NANOS;
        String missing = check.missing();
        while (!missing.isEmpty()) {
            long now = System.nanoTime();
            if (now - started > timeout.toNanos()) {
                throw new IOException(
                        "waited " + timeout.toSeconds() + " s without success for " + what + " (" + missing + ")");
            }
            if (now - nextNote >= 0) {
                nextNote = now + NOTE_NANOS;
                output.note("waiting for " + what + ", " + Amounts.seconds(now - started) + " so far: " + missing);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            missing = check.missing();
        }
    }
}
