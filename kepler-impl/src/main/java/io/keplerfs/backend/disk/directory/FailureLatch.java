package io.keplerfs.backend.disk.directory;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a store for good when its disk may hold something else than callers were told. Every later call fails until the node
 * restarts.
 */
public final class FailureLatch {
    private static final Logger log = LoggerFactory.getLogger(FailureLatch.class);

    private final AtomicReference<@Nullable String> reason = new AtomicReference<>();

    /** @return the exception that every call gets from now on */
    public IOException trip(String why, @Nullable Throwable cause) {
        if (reason.compareAndSet(null, why)) {
            log.error("store failed, every call fails until the node restarts: {}", why, cause);
        }
        return refusal();
    }

    public Optional<String> reason() {
        return Optional.ofNullable(reason.get());
    }

    public void check() throws IOException {
        if (reason.get() != null) {
            throw refusal();
        }
    }

    private IOException refusal() {
        return new IOException("store failed: " + reason.get() + "; free or replace the disk and restart the node");
    }
}
