package io.keplerfs.cluster.register.value;

import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The result of changing a register. The reasons name the key, the write
 * and the answers of the owners.
 */
public sealed interface ChangeResult {
    /** Why the write is not done. Empty if it is. */
    default String reason() {
        return "";
    }

    /** Whether the write could not be tried, which says nothing about earlier attempts. */
    default boolean isUnavailable() {
        return this instanceof Unavailable
                || (this instanceof Rejected rejected && rejected.error instanceof UnavailableException);
    }

    /** Makes a result of the failure of a step before the write, such as the lookup of its bucket. */
    static CompletableFuture<ChangeResult> orRejected(CompletableFuture<ChangeResult> write) {
        return write.exceptionallyCompose(Futures.recover(
                KeplerException.class, error -> CompletableFuture.completedFuture(new Rejected(error))));
    }

    /** Fails as unavailable unless the write is done. For a change that keeps the value, and so leaves no doubt. */
    default CompletableFuture<Done> requireDone() {
        return this instanceof Done done
                ? CompletableFuture.completedFuture(done)
                : CompletableFuture.failedFuture(new UnavailableException(reason()));
    }

    /**
     * The write happened. A majority of every set of owners has it on disk.
     *
     * @param value the value when the write was finished: this write, or a later one built on it
     * @param ballot the ballot under which a majority accepted {@code value}
     * @param superseded whether {@code value} is a later write
     * @param acked owners that have {@code value} so far
     * @param unacked owners that had refused or not answered when the majority was complete
     * @param missing completes on the loop when every owner has answered or timed out, with the owners that lack
     *     {@code value} and need repair
     */
    record Done(
            RegisterValue value,
            Ballot ballot,
            boolean superseded,
            List<NodeId> acked,
            List<NodeId> unacked,
            CompletionStage<List<NodeId>> missing)
            implements ChangeResult {
        /** The details that the ledger has about this write. Empty if it has none, as below format level 7. */
        public Optional<byte[]> outcomeOf(VersionId write) {
            return value.ledger().find(write).map(Ledger.Entry::outcome).filter(bytes -> bytes.length > 0);
        }

        /** The result of a write that {@code value} was built on. */
        public Done asSuperseded() {
            return new Done(value, ballot, true, acked, unacked, missing);
        }
    }

    /**
     * The condition does not hold. The write did not happen and never will.
     *
     * @param current the value that the condition was checked against
     */
    record Refused(String reason, RegisterValue current, boolean forNow) implements ChangeResult {
        public Refused(String reason, RegisterValue current) {
            this(reason, current, false);
        }
    }

    /** A check of the caller has failed with this error. The write did not happen. */
    record Rejected(KeplerException error) implements ChangeResult {}

    /** The write did not happen. It can be tried again after this work. */
    record NeedsPreparation(Supplier<CompletableFuture<?>> work) implements ChangeResult {}

    /**
     * The write did not happen, and another node should do it. Only for a write whose route has rivals.
     *
     * @param withdrawn whether an owner may remember an attempt of it, which can never be chosen
     */
    record Forward(boolean withdrawn) implements ChangeResult {}

    /** The write did not happen and never will, because no owner can have accepted it. */
    record Unavailable(String reason) implements ChangeResult {}

    /**
     * The write may have happened or may still happen. It can be retried under the same id.
     *
     * @param isForgotten whether the owners have answered, and no longer know its outcome
     */
    record Indeterminate(String reason, boolean isForgotten) implements ChangeResult {
        public Indeterminate(String reason) {
            this(reason, false);
        }
    }
}
