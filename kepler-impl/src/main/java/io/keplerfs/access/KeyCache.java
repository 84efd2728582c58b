package io.keplerfs.access;

import static com.google.common.base.Preconditions.checkState;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.base.async.Loop;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps all access keys of the cluster in memory, so that a request costs no message to other nodes. While no majority answers,
 * the last known keys count for a minute. After that, only those with {@link Right#OFFLINE} do. Thread-safe.
 */
public final class KeyCache {
    /** Time within which every node that reaches a majority refuses a revoked key. */
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    /** Time within which every other node does. It bridges a short outage, such as a restart of two nodes. */
    private static final Duration MAX_AGE_IN_OUTAGE = Duration.ofMinutes(1);

    /** Leaves two seconds for the read, so that no request waits for one. */
    private static final Duration PERIOD = Duration.ofSeconds(3);

    /** Pause after a read, because strangers can ask for the next one. */
    private static final Duration PAUSE = Duration.ofMillis(100);

    /** Requests that may wait for the keys to be read. Strangers can make them, and each holds its headers in memory. */
    private static final int MAX_WAITING = 128;

    private static final Logger log = LoggerFactory.getLogger(KeyCache.class);

    private final Loop loop;
    private final Supplier<CompletableFuture<KeyTable>> registers;
    private final Semaphore waiting = new Semaphore(MAX_WAITING);
    private volatile KeyTable keys = new KeyTable();

    /** When the last read began, or when it failed. Written after {@link #keys}. */
    private volatile long checkedNanos;

    /** When the last read began that a majority has answered. Written after {@link #keys}. */
    private volatile long confirmedNanos;

    /** Completes after the next read. Null if nobody has asked for one. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Boolean> next;

    /** Whether a read runs, or the pause after it. */
    @GuardedBy("this")
    private boolean busy;

    /** @param registers brings the keys up to date with a majority, or fails within seconds */
    public KeyCache(Loop loop, Supplier<CompletableFuture<KeyTable>> registers) {
        this.loop = loop;
        this.registers = registers;
        this.checkedNanos = loop.nanoTime() - MAX_AGE.toNanos();
        this.confirmedNanos = loop.nanoTime() - MAX_AGE_IN_OUTAGE.toNanos();
    }

    /** Reads the keys now and every few seconds, as long as the loop runs. */
    public void keepFresh() {
        Supplier<CompletableFuture<?>> read =
                () -> refresh().thenAccept(answered -> checkState(answered, "too few nodes answer"));
        loop.execute(loop.jobs().atRate("access-keys", () -> PERIOD, read)::start);
    }

    /** Whether the keys may be used without a {@link #refresh}. False after this process was paused, for example. */
    public boolean isFresh() {
        return loop.nanoTime() - checkedNanos < MAX_AGE.toNanos();
    }

    /** Empty also for a key that this node has not been able to confirm for too long. */
    public Optional<StoredKey> find(String id) {
        boolean isConfirmed = isConfirmed();
        return keys.find(id)
                .filter(stored -> isConfirmed || stored.key().rights().allows(Right.OFFLINE, Rights.EVERY_BUCKET));
    }

    private boolean isConfirmed() {
        return loop.nanoTime() - confirmedNanos < MAX_AGE_IN_OUTAGE.toNanos();
    }

    /** The users of the keys in memory. After a {@link #refresh}, a user that was made a moment ago is among them. */
    public Users users() {
        return keys.users();
    }

    /**
     * Runs the check of a request, which depends on one key. Before a refusal counts, the keys are read and the check runs again. So a
     * new key or right works at once on every node. Fails with {@link UnavailableException} if {@link #find} lacks the key, and it cannot be read.
     *
     * @param check may run on the loop, and must not block
     */
    public <T> CompletableFuture<T> decide(String id, Supplier<T> check, Predicate<T> passed) {
        boolean fresh = isFresh();
        T outcome = check.get();
        if ((fresh && passed.test(outcome)) || !StoredKey.isId(id)) {
            return CompletableFuture.completedFuture(outcome);
        } else if (!waiting.tryAcquire()) {
            return fresh && find(id).isPresent()
                    ? CompletableFuture.completedFuture(outcome)
                    : cannotCheck("too many other requests wait for that");
        }
        return refresh().thenCompose(answered -> {
            waiting.release();
            return (answered && isConfirmed()) || find(id).isPresent()
                    ? CompletableFuture.completedFuture(check.get())
                    : cannotCheck("too few nodes answer. After a minute of that, a key needs the right 'offline'");
        });
    }

    /** Reads the keys, so that a user whom {@link #users} lacks afterwards does not exist. Fails with {@link UnavailableException}. */
    public CompletableFuture<Void> catchUp() {
        if (!waiting.tryAcquire()) {
            return cannotCheck("too many other requests wait for that");
        }
        return refresh().thenCompose(answered -> {
            waiting.release();
            return answered ? CompletableFuture.completedFuture(null) : cannotCheck("too few nodes answer");
        });
    }

    private static <T> CompletableFuture<T> cannotCheck(String why) {
        return CompletableFuture.failedFuture(new UnavailableException(
                "this node cannot check the key now, because " + why + ". Nothing was changed, so try again"));
    }

    /** Completes after a read that begins after this call, with whether a majority has answered. Callers share that read. */
    public synchronized CompletableFuture<Boolean> refresh() {
        if (next == null) {
            next = new CompletableFuture<>();
        }
        CompletableFuture<Boolean> asked = next;
        if (!busy) {
            busy = true;
            loop.execute(this::read);
        }
        return asked;
    }

    private synchronized @Nullable CompletableFuture<Boolean> takeNext() {
        CompletableFuture<Boolean> asked = next;
        next = null;
        busy = asked != null;
        return asked;
    }

    private void read() {
        CompletableFuture<Boolean> asked = takeNext();
        if (asked == null) {
            return;
        }
        long began = loop.nanoTime();
        // A read that throws must end too, or no other one would follow.
        loop.when(CompletableFuture.completedFuture(registers).thenCompose(Supplier::get), (found, failure) -> {
            if (found == null) {
                log.debug("the access keys cannot be read: {}", String.valueOf(failure));
            } else {
                keys = found;
                confirmedNanos = began;
            }
            checkedNanos = found == null ? loop.nanoTime() : began;
            loop.schedule(PAUSE, this::read);
            asked.complete(found != null);
        });
    }
}
