package io.keplerfs.lock;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Subscription;
import io.keplerfs.lock.file.LeaseFile;
import io.keplerfs.lock.file.LeaseRecord;
import io.keplerfs.work.Interrupts;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets one process at a time do a job. A lease is a lock that ends when its holder stops renewing it.
 *
 * <pre>{@code
 * LeaseOptions options = LeaseOptions.of("host-a", Duration.ofSeconds(15)).withPatience(Duration.ofMinutes(1));
 * try (Lease lease = Lease.acquire(bucket, "import.lock", options)) {
 *     lease.keepRenewing(renewals, lost -> job.stop()); // run() must then throw, and return no partial result
 *     byte[] result = job.run();
 *     bucket.put("result", result, PutOptions.defaults().withFencingToken(lease.token()));
 * }
 * }</pre>
 *
 * <p><b>Send the {@link #token()} with every put and delete of the files that the lock protects.</b> The time alone does not
 * protect them, because a paused process cannot know that it has lost its lease:
 *
 * <pre>
 * holder A   acquires, token 7 .. computes .. | long pause (GC, SIGSTOP, a sleeping laptop) | .. writes with token 7
 *                                                                                                  |
 * lock file  held by A, 7 ------------- A is silent for its ttl --> held by B, 8                   |
 *                                                                                                  v
 * result                                                    B writes with token 8 --> [8]     refused: 8 is stored
 * </pre>
 *
 * The cluster compares the tokens before it stores the file. See {@link io.keplerfs.PutOptions#withFencingToken} and {@link
 * io.keplerfs.DeleteOptions#withFencingToken}. Each new holder has a higher token than all before it. Tokens keep up with
 * the time in microseconds. So they keep rising after the lock file was deleted, and after its bucket was created anew.
 *
 * <p><b>Taking over.</b> A waiting process takes over when the lock file has not changed for the holder's ttl and a tenth more.
 * It measures this with its own monotonic clock, from the moment when it first saw that version, so wall clocks do not matter.
 * {@link LeaseOptions#patience()} must be longer than that.
 *
 * <p>The lock is one file that is changed with conditional puts. It works the same through embedded nodes and remote clients,
 * and between them. Thread-safe. Calls that do I/O block.
 */
public final class Lease implements AutoCloseable {
    private enum Phase {
        HELD,
        RELEASED,
        LOST
    }

    /** @param confirmedAt when the last successful renewal was sent. No other process began to measure before */
    private record State(Phase phase, String etag, long confirmedAt) {}

    private final LeaseFile file;
    private final LeaseRecord record;
    private final LeaseEnvironment environment;
    private final AtomicReference<@Nullable LeaseRenewals> renewals = new AtomicReference<>();
    /** Held while the lock file is changed. Methods that only read do not wait for it. */
    private final ReentrantLock changing = new ReentrantLock();

    private volatile State state;

    Lease(LeaseFile file, LeaseRecord record, String etag, long sentAt, LeaseEnvironment environment) {
        this.file = file;
        this.record = record;
        this.environment = environment;
        this.state = new State(Phase.HELD, etag, sentAt);
    }

    /**
     * Acquires the lease. Waits up to {@link LeaseOptions#patience()} while another process holds it.
     *
     * @param key key of the lock file. The file is created if it does not exist. Use it for nothing else
     * @throws PreconditionFailedException if another process still holds the lease
     * @throws io.keplerfs.UnavailableException if too few nodes answered
     * @throws IndeterminateException if the lease may have been acquired. It then ends after its ttl
     */
    public static Lease acquire(Bucket bucket, String key, LeaseOptions options) throws KeplerException {
        return acquire(bucket, key, options, LeaseEnvironment.PROCESS);
    }

    static Lease acquire(Bucket bucket, String key, LeaseOptions options, LeaseEnvironment environment)
            throws KeplerException {
        LeaseFile file = LeaseFile.of(bucket, key, options.ttl());
        return new LeaseRequest(file, options, environment, environment.newId()).run();
    }

    /** The fencing token. It is higher than the tokens of all earlier holders. */
    public long token() {
        return record.token();
    }

    /**
     * The time for which other processes respect this lease. Zero if it is lost or released.
     *
     * <p>Use it to decide whether a step is worth starting. Do not use it to decide whether a write is allowed, because the
     * time may be over before the write.
     */
    public Duration remaining() {
        State now = state;
        Duration left = record.ttl().minusNanos(environment.nanoTime() - now.confirmedAt());
        return now.phase() != Phase.HELD || left.isNegative() ? Duration.ZERO : left;
    }

    /** Whether {@link #remaining()} is more than zero. */
    public boolean isHeld() {
        return !remaining().isZero();
    }

    /**
     * Extends the lease to one ttl from now. This also works after the ttl has passed, as long as no other process has taken
     * over.
     *
     * @throws PreconditionFailedException if the lease was released, or lost to another process. Acquire a new one
     * @throws io.keplerfs.UnavailableException if too few nodes answer. The lease lasts as long as before. Try again
     * @throws IndeterminateException if the renewal may have succeeded. Try again
     */
    public void renew() throws KeplerException {
        changing.lock();
        try {
            requireHeld();
            long sent = environment.nanoTime();
            try {
                hold(file.replace(state.etag(), record).etag(), sent);
            } catch (IndeterminateException | PreconditionFailedException unclear) {
                renewAfter(unclear, sent);
            }
        } finally {
            changing.unlock();
        }
    }

    /** A renewal of this process whose answer was lost may have replaced the version that it knows. */
    private void renewAfter(KeplerException unclear, long sent) throws KeplerException {
        FileInfo now = requireStillMine(unclear);
        if (unclear instanceof IndeterminateException maybe && maybe.version().equals(now.version())) {
            hold(now.etag(), sent);
            return;
        }
        long sentAgain = environment.nanoTime();
        hold(file.replace(now.etag(), record).etag(), sentAgain);
    }

    private void hold(String etag, long sent) {
        state = new State(Phase.HELD, etag, sent);
    }

    private FileInfo requireStillMine(KeplerException unclear) throws KeplerException {
        Optional<FileInfo> found = file.read();
        if (found.isPresent() && LeaseRecord.of(found.get()).holder().equals(record.holder())) {
            return found.get();
        }
        state = new State(Phase.LOST, state.etag(), state.confirmedAt());
        throw new PreconditionFailedException(
                "the lease of " + file + " with token " + token() + " is lost: "
                        + (found.isPresent()
                                ? "another process holds it with token "
                                        + LeaseRecord.of(found.get()).token()
                                : "the lock file was deleted")
                        + ". Acquire a new lease",
                unclear);
    }

    private void requireHeld() throws PreconditionFailedException {
        if (state.phase() != Phase.HELD) {
            throw new PreconditionFailedException("the lease of " + file + " with token " + token() + " is "
                    + (state.phase() == Phase.LOST ? "lost" : "released") + ". Acquire a new lease");
        }
    }

    /**
     * Renews the lease three times per ttl, until the lease is released or lost, or the subscription is closed.
     *
     * @param executor runs the renewals. Each blocks a thread for as long as a put takes. With a second thread, {@code lost} is
     *     called in time even while a renewal hangs
     * @param lost called once, on a thread of the executor, when the lease is lost or its ttl has passed without a renewal
     */
    public Subscription keepRenewing(ScheduledExecutorService executor, Consumer<KeplerException> lost) {
        LeaseRenewals next = new LeaseRenewals(this, record.ttl(), executor, lost);
        end(renewals.getAndSet(next));
        return new Subscription() {
            @Override
            public void close() {
                next.end();
            }

            @Override
            public String toString() {
                return "Subscription[renewals of " + file + "]";
            }
        };
    }

    private static void end(@Nullable LeaseRenewals running) {
        if (running != null) {
            running.end();
        }
    }

    /**
     * Ends the lease, so that another process can acquire it at once. Releasing it twice is harmless. It also works on an
     * interrupted thread, which stays interrupted. Only a further interrupt ends the wait for the cluster.
     *
     * @return whether this process still held it
     * @throws io.keplerfs.UnavailableException if too few nodes answer. Try again, or let the lease end after its ttl
     * @throws IndeterminateException if the release may have succeeded. Try again, or let the lease end after its ttl
     */
    public boolean release() throws KeplerException {
        return Interrupts.deferred(() -> Interrupts.allowed(this::releaseIfHeld));
    }

    private boolean releaseIfHeld() throws KeplerException {
        end(renewals.getAndSet(null));
        changing.lock();
        try {
            if (state.phase() != Phase.HELD) {
                return false;
            }
            boolean wasHeld = isHeld();
            try {
                file.replace(state.etag(), record.released());
            } catch (PreconditionFailedException | IndeterminateException unclear) {
                if (!releaseAfter(unclear, wasHeld)) {
                    return false;
                }
            }
            state = new State(Phase.RELEASED, state.etag(), state.confirmedAt());
            return true;
        } finally {
            changing.unlock();
        }
    }

    private boolean releaseAfter(KeplerException unclear, boolean wasHeld) throws KeplerException {
        Optional<FileInfo> now = file.read();
        if (unclear instanceof IndeterminateException maybe
                && now.isPresent()
                && now.get().version().equals(maybe.version())) {
            return true;
        }
        if (now.isEmpty() || !LeaseRecord.of(now.get()).holder().equals(record.holder())) {
            state = new State(Phase.LOST, state.etag(), state.confirmedAt());
            // The next holder may have followed this very release.
            return wasHeld && unclear instanceof IndeterminateException;
        }
        file.replace(now.get().etag(), record.released());
        return true;
    }

    /**
     * Releases the lease if the cluster answers. Otherwise the lease ends after its ttl. So a job that is done does not fail
     * here. {@link #release} tells the outcome.
     */
    @Override
    public void close() {
        try {
            release();
        } catch (KeplerException endsByItself) {
            // Nobody renews it any more.
        }
    }

    @Override
    public String toString() {
        return "Lease[" + file + ", token " + token() + ", " + state.phase() + ", "
                + remaining().toMillis() + " ms]";
    }
}
