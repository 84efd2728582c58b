package io.keplerfs.node;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.KeplerOptions;
import io.keplerfs.base.encryption.KeyFile;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.spi.EncryptionKeyProvider;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the encryption keys at the start of a node, within a time limit.
 *
 * @param warnAfter the time after which a load is logged as slow
 * @param limit the time after which the start fails
 */
record KeyStartup(ThreadFactory threads, Duration warnAfter, Duration limit) {
    private static final Logger log = LoggerFactory.getLogger(KeyStartup.class);

    KeyStartup(ThreadFactory threads) {
        this(threads, Duration.ofSeconds(10), Duration.ofMinutes(1));
    }

    WrappingKeys load(KeplerOptions options, RandomGenerator random) throws IOException {
        Optional<EncryptionKeyProvider> provider =
                options.encryptionKeys().or(() -> options.s3().keyFile().map(KeyFile::new));
        WrappingKeys keys = new WrappingKeys(provider, random);
        if (options.encryptionKeys().isPresent()) {
            loadHere(keys);
        } else if (provider.isPresent()) {
            loadAside(keys);
        }
        return keys;
    }

    /** A provider may need a lock that the caller holds, such as that of a class or a bean. So it runs here, and is interrupted. */
    private void loadHere(WrappingKeys keys) throws IOException {
        Thread caller = Thread.currentThread();
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        Thread watcher = start(() -> {
            if (!endsInTime(inTime) && inTime.complete(false)) {
                caller.interrupt();
            }
        });
        try {
            keys.load();
        } catch (IOException | RuntimeException failure) {
            if (inTime.complete(true)) {
                throw failure;
            }
            throw new IOException(tooLate(), failure);
        } finally {
            inTime.complete(true);
            Uninterruptibles.joinUninterruptibly(watcher);
            if (!inTime.join()) {
                Thread.interrupted();
            }
        }
    }

    /** No interrupt ends the read of a file on a mount that hangs. */
    private void loadAside(WrappingKeys keys) throws IOException {
        CompletableFuture<Boolean> loaded = new CompletableFuture<>();
        start(() -> {
            try {
                keys.load();
                loaded.complete(true);
            } catch (IOException | RuntimeException failure) {
                loaded.completeExceptionally(failure);
            }
        });
        if (!endsInTime(loaded)) {
            throw new IOException(tooLate());
        }
        try {
            loaded.join();
        } catch (CompletionException failure) {
            Throwable cause = failure.getCause() == null ? failure : failure.getCause();
            Throwables.throwIfUnchecked(cause);
            throw new IOException(cause.getMessage(), cause);
        }
    }

    private Thread start(Runnable task) {
        Thread thread = threads.newThread(task);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private boolean endsInTime(CompletableFuture<?> load) {
        if (endsWithin(load, warnAfter)) {
            return true;
        }
        log.warn(
                "the start waits for the encryption keys: the key service or key file has not responded for {} s",
                warnAfter.toSeconds());
        return endsWithin(load, limit.minus(warnAfter));
    }

    private static boolean endsWithin(CompletableFuture<?> load, Duration time) {
        try {
            Uninterruptibles.getUninterruptibly(load, time.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException | TimeoutException failedOrLate) {
            return load.isDone();
        }
    }

    private String tooLate() {
        return "the encryption keys cannot be loaded: the key service or key file has not responded for "
                + limit.toSeconds() + " s. Check it, and start the node again";
    }
}
