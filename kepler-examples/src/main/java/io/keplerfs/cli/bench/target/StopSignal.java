package io.keplerfs.cli.bench.target;

import io.keplerfs.cli.console.Output;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Turns Ctrl-C and SIGTERM into a request to stop, and keeps the process alive until the benchmark has cleaned up. */
public final class StopSignal implements AutoCloseable {
    private final CountDownLatch raised = new CountDownLatch(1);
    private final CompletableFuture<Boolean> cleanedUp = new CompletableFuture<>();

    public StopSignal(Output output) {
        Runnable stop = () -> {
            if (!cleanedUp.isDone()) {
                raised.countDown();
                output.note("stopping, and deleting the files of the benchmark");
                cleanedUp.join();
            }
        };
        Runtime.getRuntime().addShutdownHook(new Thread(stop, "kepler-shutdown"));
    }

    public boolean isRaised() {
        return raised.getCount() == 0;
    }

    public void throwIfRaised() {
        if (isRaised()) {
            throw new CancellationException("stopped");
        }
    }

    public void sleep(long millis) throws InterruptedException {
        if (raised.await(millis, TimeUnit.MILLISECONDS)) {
            throwIfRaised();
        }
    }

    @Override
    public void close() {
        cleanedUp.complete(true);
    }
}
