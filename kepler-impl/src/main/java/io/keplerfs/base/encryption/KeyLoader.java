package io.keplerfs.base.encryption;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the keys of a running node again. A key service that hangs holds one thread, and no caller for long. Thread-safe. */
public final class KeyLoader {
    /** Shorter than the time for which another node waits for the fingerprints. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(KeyLoader.class);

    private final WrappingKeys keys;
    private final Loop loop;
    private final Executor blocking;
    private final Runnable afterLoad;
    private volatile Optional<String> failure = Optional.empty();

    /** This and the following fields are confined to the loop. */
    private boolean isLoading;

    private long begunNanos;

    /** Of the callers that came during a load, which may have read its keys before their change. */
    private @Nullable CompletableFuture<Void> next;

    /** @param afterLoad runs on the loop after each load that succeeds, before its callers continue */
    public KeyLoader(WrappingKeys keys, Loop loop, Executor blocking, Runnable afterLoad) {
        this.keys = keys;
        this.loop = loop;
        this.blocking = blocking;
        this.afterLoad = afterLoad;
    }

    /** Why the last load has failed. Empty if it has not. */
    public Optional<String> failure() {
        return failure;
    }

    /** Completes on the loop after a load that began after this call. Fails as unavailable, at the latest after {@link #TIMEOUT}. */
    public CompletableFuture<Void> reload() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        loop.execute(() -> {
            if (!keys.hasProvider()) {
                result.complete(null);
                return;
            } else if (isLoading && loop.nanoTime() - begunNanos >= TIMEOUT.toNanos()) {
                result.completeExceptionally(hangs());
                return;
            }
            Loop.Timer limit = loop.schedule(TIMEOUT, () -> result.completeExceptionally(hangs()));
            loop.when(enqueue(), (loaded, cause) -> {
                limit.cancel();
                if (cause == null) {
                    result.complete(null);
                } else {
                    result.completeExceptionally(cause);
                }
            });
        });
        return result;
    }

    private CompletableFuture<Void> enqueue() {
        CompletableFuture<Void> load = next == null ? new CompletableFuture<>() : next;
        next = load;
        if (!isLoading) {
            begin(load);
        }
        return load;
    }

    private void begin(CompletableFuture<Void> load) {
        next = null;
        isLoading = true;
        begunNanos = loop.nanoTime();
        loop.when(keys.loadOn(blocking), (loaded, cause) -> {
            isLoading = false;
            if (cause == null) {
                failure.ifPresent(before -> log.info("the encryption keys can be loaded again"));
                failure = Optional.empty();
                afterLoad.run();
                load.complete(null);
            } else {
                load.completeExceptionally(failed(
                        cause instanceof UnavailableException known
                                ? known
                                : new UnavailableException(
                                        "this node cannot load its encryption keys: " + cause, cause)));
            }
            if (next != null) {
                begin(next);
            }
        });
    }

    private UnavailableException hangs() {
        return failed(new UnavailableException(
                "this node cannot load its encryption keys: the key service or key file has not responded for "
                        + TIMEOUT.toSeconds()
                        + " s or more. Check it, and restart the node if the call never returns"));
    }

    private UnavailableException failed(UnavailableException cause) {
        Optional<String> now = Optional.of(String.valueOf(cause.getMessage()));
        if (!now.equals(failure)) {
            log.warn("{}. It keeps the keys that it has", now.get());
        }
        failure = now;
        return cause;
    }
}
