package io.keplerfs.cluster.autopilot;

import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs why this node has been unready for a while, because a platform that waits for it shows no reason. Confined to the loop. */
public final class UnreadyLog {
    private static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** This line is no warning, because a new owner may need minutes for its copies. */
    private static final Duration TELL_AFTER = Duration.ofSeconds(30);

    private static final Duration WARN_EVERY = Duration.ofMinutes(5);
    private static final Logger log = LoggerFactory.getLogger(UnreadyLog.class);

    private final Loop loop;
    private final BooleanSupplier seemsReady;
    private final Supplier<CompletableFuture<Optional<String>>> reason;
    private Duration unreadyFor = Duration.ZERO;

    /**
     * @param seemsReady sends no message
     * @param reason may ask the members. Empty if the node is ready after all
     */
    public UnreadyLog(Loop loop, BooleanSupplier seemsReady, Supplier<CompletableFuture<Optional<String>>> reason) {
        this.loop = loop;
        this.seemsReady = seemsReady;
        this.reason = reason;
    }

    /** Thread-safe. */
    public void start() {
        loop.schedule(LOOK_EVERY, this::look);
    }

    private void look() {
        unreadyFor = seemsReady.getAsBoolean() ? Duration.ZERO : unreadyFor.plus(LOOK_EVERY);
        long seconds = unreadyFor.toSeconds();
        if (unreadyFor.equals(TELL_AFTER)) {
            var unused = reason.get()
                    .thenAccept(why -> why.ifPresent(
                            text -> log.info("this node has not been ready for {} s: {}", seconds, text)));
        } else if (seconds > 0 && seconds % WARN_EVERY.toSeconds() == 0) {
            var unused = reason.get()
                    .thenAccept(why -> why.ifPresent(
                            text -> log.warn("this node has not been ready for {} s: {}", seconds, text)));
        }
        start();
    }
}
