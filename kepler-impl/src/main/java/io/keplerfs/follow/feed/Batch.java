package io.keplerfs.follow.feed;

import io.keplerfs.Change;
import io.keplerfs.CorruptFileException;
import io.keplerfs.follow.targets.KeyRefusedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes that are delivered side by side, each with another key. After a failure it keeps only the rest, so a target that fails now
 * and then still gets all of them. Used by one thread at a time.
 */
final class Batch {
    private static final Logger log = LoggerFactory.getLogger(Batch.class);

    private final Runnable whenDone;
    private List<Change> left;

    /** @param whenDone moves the state past these changes */
    Batch(List<Change> changes, Runnable whenDone) {
        this.left = changes;
        this.whenDone = whenDone;
    }

    int size() {
        return left.size();
    }

    /** Returns when each change is delivered or recorded as failed. */
    void deliver(Delivery delivery, Crew crew, SendPermit permit, FollowerState state, FailedChanges failed)
            throws IOException, InterruptedException {
        if (!left.isEmpty()) {
            permit.require();
            delivery.beforeChanges(left);
            AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
            List<Attempt> attempts = left.stream()
                    .map(change -> new Attempt(delivery, permit, change, failure))
                    .toList();
            crew.runAll(List.copyOf(attempts));
            record(attempts, delivery, state, failed);
            if (!left.isEmpty()) {
                throw Objects.requireNonNullElseGet(failure.get(), () -> new IOException("a delivery has not ended"));
            }
        }
        whenDone.run();
        delivery.positionMoved();
    }

    /** A change that has failed goes last, so that it does not keep the others from their turn. */
    private void record(List<Attempt> attempts, Delivery delivery, FollowerState state, FailedChanges failed) {
        List<Change> skipped = new ArrayList<>();
        List<Change> again = new ArrayList<>();
        for (Attempt attempt : attempts) {
            switch (attempt.outcome) {
                case DELIVERED -> {
                    if (failed.remove(attempt.change.key())) {
                        delivery.positionMoved();
                    }
                    state.changes++;
                    state.bytes += attempt.bytes;
                }
                case REFUSED ->
                    failed.add(attempt.change, attempt.reason, !delivery.mayLackAcknowledged(attempt.change.key()));
                case FAILED -> again.add(attempt.change);
                case SKIPPED -> skipped.add(attempt.change);
            }
        }
        skipped.addAll(again);
        left = skipped;
    }

    private enum Outcome {
        SKIPPED,
        DELIVERED,
        REFUSED,
        FAILED
    }

    private static final class Attempt implements Runnable {
        private final Delivery delivery;
        private final SendPermit permit;
        private final Change change;

        /** The first one of the batch. No attempt begins after it. */
        private final AtomicReference<@Nullable IOException> failure;

        private volatile Outcome outcome = Outcome.SKIPPED;
        private volatile long bytes;
        private volatile String reason = "";

        Attempt(Delivery delivery, SendPermit permit, Change change, AtomicReference<@Nullable IOException> failure) {
            this.delivery = delivery;
            this.permit = permit;
            this.change = change;
            this.failure = failure;
        }

        @Override
        public void run() {
            try {
                if (failure.get() == null) {
                    permit.require();
                    bytes = delivery.deliver(change);
                    outcome = Outcome.DELIVERED;
                }
            } catch (KeyRefusedException | CorruptFileException refused) {
                refuse(String.valueOf(refused.getMessage()));
            } catch (IOException down) {
                fail(down);
            } catch (UncheckedIOException down) {
                fail(Objects.requireNonNull(down.getCause()));
            } catch (RuntimeException bug) {
                // One odd file must not keep all others from their backup.
                log.debug("the delivery of {} has failed", change.key(), bug);
                refuse(bug.toString());
            }
        }

        private void refuse(String why) {
            reason = why;
            outcome = Outcome.REFUSED;
        }

        private void fail(IOException cause) {
            failure.compareAndSet(null, cause);
            outcome = Outcome.FAILED;
        }
    }
}
