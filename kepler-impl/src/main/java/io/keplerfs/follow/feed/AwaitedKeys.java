package io.keplerfs.follow.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.follow.feed.AwaitedWrites.Answer;
import io.keplerfs.follow.feed.AwaitedWrites.Round;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.follow.targets.OperatorNeededException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the keys of one bucket that writers wait for, beside the batches of its {@link BucketFollower}. A delivery that has begun may
 * have read the key before a writer changed it, so that writer gets the next round. Thread-safe.
 */
final class AwaitedKeys {
    /** Far more than the threads can send within the timeout of a write. */
    private static final int MOST_KEYS = 20_000;

    static final Answer STARTING = new Answer(Status.WAITING, "the mirror is starting");

    private static final Logger log = LoggerFactory.getLogger(AwaitedKeys.class);

    /** Returns when the target has the present state of the key. */
    interface Sender {
        void send(String key) throws IOException;
    }

    private static final class Rounds {
        Round current;
        boolean hasBegun;

        @Nullable
        Round next;

        Rounds(Round first) {
            current = first;
        }
    }

    private final Executor threads;
    private final Supplier<Optional<Answer>> obstacle;
    private final AtomicLong numbers;
    private final AtomicBoolean wasAsked = new AtomicBoolean();
    private volatile boolean isWanted;

    @GuardedBy("this")
    private final Map<String, Rounds> byKey = new HashMap<>();

    /** Null while requests get {@link #refusal}. */
    @GuardedBy("this")
    private @Nullable Sender sender;

    @GuardedBy("this")
    private Answer refusal = STARTING;

    /** The first failure of the present sender that concerns the whole target. */
    @GuardedBy("this")
    private @Nullable IOException failure;

    /** @param obstacle tells why this node may neither send nor confirm a key */
    AwaitedKeys(Executor threads, Supplier<Optional<Answer>> obstacle, AtomicLong numbers, boolean isWanted) {
        this.threads = threads;
        this.obstacle = obstacle;
        this.numbers = numbers;
        this.isWanted = isWanted;
    }

    /** Whether writers are expected or have asked, and nothing is sent for them. */
    synchronized boolean needsSender() {
        return isWanted && sender == null;
    }

    boolean isWanted() {
        return isWanted;
    }

    synchronized void open(Sender next) {
        sender = next;
    }

    /** Gives this answer to all requests whose delivery has not begun. */
    synchronized void close(Answer why) {
        sender = null;
        failure = null;
        refusal = why;
    }

    /** Whether no delivery runs or is about to. */
    synchronized boolean isIdle() {
        return byKey.isEmpty();
    }

    /** Whether a writer has asked since the last call. */
    boolean pollRequest() {
        return wasAsked.getAndSet(false);
    }

    /** Lets the follower handle the failure of a delivery as if it were its own. */
    synchronized void rethrowFailure() throws IOException {
        if (failure != null) {
            throw failure;
        }
    }

    /** A node that was frozen past its lease could replace a copy that its successor has confirmed. */
    void requireLease() throws IOException {
        if (isWanted && obstacle.get().equals(Optional.of(Answer.ELSEWHERE))) {
            throw new IOException("this node has lost the lease of the target");
        }
    }

    Round ask(String key, long number) {
        isWanted = true;
        wasAsked.set(true);
        Round first;
        synchronized (this) {
            Rounds rounds = byKey.get(key);
            if (rounds != null && rounds.current.number() == number) {
                return rounds.current;
            } else if (sender == null || key.isEmpty()) {
                return Round.of(sender == null ? refusal : Answer.DONE);
            } else if (rounds != null) {
                return rounds.hasBegun ? nextOf(rounds) : rounds.current;
            } else if (byKey.size() >= MOST_KEYS) {
                return Round.of(new Answer(Status.WAITING, "too many writes wait for the target"));
            }
            first = newRound();
            byKey.put(key, new Rounds(first));
        }
        start(key);
        return first;
    }

    private Round nextOf(Rounds rounds) {
        rounds.next = Objects.requireNonNullElseGet(rounds.next, this::newRound);
        return rounds.next;
    }

    private Round newRound() {
        return new Round(numbers.incrementAndGet(), new CompletableFuture<>());
    }

    private void start(String key) {
        try {
            threads.execute(() -> end(key, deliver(key)));
        } catch (RejectedExecutionException endOfTerm) {
            end(key, Answer.ELSEWHERE);
        }
    }

    private Answer deliver(String key) {
        Sender own;
        synchronized (this) {
            Objects.requireNonNull(byKey.get(key)).hasBegun = true;
            own = sender;
            if (own == null) {
                return refusal;
            }
        }

        try {
            own.send(key);
            // While the lease holds, no other node has read an earlier state of the key to send it.
            return obstacle.get().orElse(Answer.DONE);
        } catch (KeyRefusedException refused) {
            return new Answer(Status.STOPPED, BucketFollower.describe(refused));
        } catch (IOException down) {
            return failed(own, down);
        } catch (UncheckedIOException down) {
            return failed(own, Objects.requireNonNull(down.getCause()));
        } catch (RuntimeException bug) {
            log.debug("the delivery of {} has failed", key, bug);
            return new Answer(Status.STOPPED, BucketFollower.describe(bug));
        }
    }

    private synchronized Answer failed(Sender own, IOException cause) {
        if (own.equals(sender) && failure == null) {
            failure = cause;
        }
        Status status = cause instanceof OperatorNeededException ? Status.STOPPED : Status.WAITING;
        return new Answer(status, BucketFollower.describe(cause));
    }

    private void end(String key, Answer answer) {
        Round ended;
        Round next;
        synchronized (this) {
            Rounds rounds = Objects.requireNonNull(byKey.remove(key));
            ended = rounds.current;
            next = rounds.next;
            if (next != null) {
                byKey.put(key, new Rounds(next));
            }
        }

        ended.answer().complete(answer);
        if (next != null) {
            start(key);
        }
    }
}
