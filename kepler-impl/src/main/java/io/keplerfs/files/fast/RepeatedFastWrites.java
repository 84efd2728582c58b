package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.cache.CacheBuilder;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a fast write from happening twice. A proxy can repeat a request through any node, and that node answers before it asks anybody. So
 * the delivery finds out whether the write is new. Its prepare round tells that, unless the owners remember the write or have forgotten
 * writes of its age. Only then are they asked again. Thread-safe.
 */
final class RepeatedFastWrites {
    /** A write that is forgotten here is still known to the owners, unless a later write replaced it before its delivery. */
    private static final int MOST_WRITES = 10_000;

    private enum State {
        /** Its request claimed to be the first attempt, and this node has not sent it to any owner. */
        UNSENT,
        /** The owners have shown that it is no repetition. */
        NEW,
        /** This node has delivered it, kept it as a conflict, or taken a write that replaces it. */
        ENDED
    }

    private final Loop loop;
    private final Registers registers;
    private final Map<Map.Entry<RegisterKey, VersionId>, State> states = CacheBuilder.newBuilder()
            .maximumSize(MOST_WRITES)
            .<Map.Entry<RegisterKey, VersionId>, State>build()
            .asMap();

    /** The pending writes whose ids are from before this node's start. An earlier run may have taken them and seen them replaced. */
    private final Set<Map.Entry<RegisterKey, VersionId>> olderThanMemory = ConcurrentHashMap.newKeySet();

    private final long startNanos;

    RepeatedFastWrites(Loop loop, Registers registers) {
        this.startNanos = loop.nanoTime();
        this.loop = loop;
        this.registers = registers;
    }

    void noteFirstAttempt(RegisterKey key, VersionId write) {
        states.put(Map.entry(key, write), State.UNSENT);
        long startMillis = loop.time().millis() - TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - startNanos);
        if (write.notBeforeMillis().orElse(startMillis) < startMillis) {
            olderThanMemory.add(Map.entry(key, write));
        }
    }

    void noteEnded(PendingWriteRow pending) {
        states.put(nameOf(pending), State.ENDED);
        olderThanMemory.remove(nameOf(pending));
    }

    boolean hasEnded(RegisterKey key, VersionId write) {
        return states.get(Map.entry(key, write)) == State.ENDED;
    }

    boolean isNew(PendingWriteRow pending) {
        return states.get(nameOf(pending)) == State.NEW;
    }

    /**
     * Applies the change that delivers a pending write.
     *
     * @param whenNew runs before the change of a write that has turned out to be new
     * @return empty if the write is the repetition of one that a majority has accepted
     */
    CompletableFuture<Optional<ChangeResult>> deliver(
            PendingWriteRow pending, ChangeFunction change, Terms terms, Runnable whenNew) {
        ChangeFunction asNew = current -> {
            if (!StoredVersion.idOf(current).equals(pending.id())
                    && states.compute(nameOf(pending), (name, old) -> old == State.ENDED ? old : State.NEW)
                            == State.NEW) {
                whenNew.run();
            }
            return change.apply(current);
        };
        if (isNew(pending)) {
            return repeat(pending, asNew, terms);
        } else if (olderThanMemory.contains(nameOf(pending))) {
            return askOwners(pending, change, asNew, terms);
        }
        Deadline deadline = Deadline.after(loop, terms.timeout());
        return registers
                .change(pending.key(), pending.id(), asNew, terms.then(true, terms.route(), terms.timeout()))
                .thenCompose(result -> {
                    // An attempt that has used up its time has found too few owners, and their silence proves nothing.
                    if (!(result instanceof ChangeResult.Indeterminate)
                            || deadline.left().compareTo(terms.timeout().dividedBy(2)) < 0) {
                        return completedFuture(Optional.of(result));
                    }
                    return isNew(pending) ? repeat(pending, asNew, terms) : askOwners(pending, change, asNew, terms);
                });
    }

    private CompletableFuture<Optional<ChangeResult>> askOwners(
            PendingWriteRow pending, ChangeFunction change, ChangeFunction asNew, Terms terms) {
        return registers.recall(pending.key(), pending.id(), terms.timeout()).thenCompose(known -> {
            if (known == Registers.Recollection.NONE && !olderThanMemory.contains(nameOf(pending))) {
                return repeat(pending, asNew, terms);
            } else if (known == Registers.Recollection.REMEMBERED && states.get(nameOf(pending)) == State.UNSENT) {
                return registers
                        .witnesses(pending.key(), pending.id(), terms.timeout())
                        .thenCompose(witnesses -> witnesses == Registers.Witnesses.MAJORITY
                                ? completedFuture(Optional.empty())
                                : repeatInDoubt(pending, change, terms));
            }
            return repeatInDoubt(pending, change, terms);
        });
    }

    private CompletableFuture<Optional<ChangeResult>> repeatInDoubt(
            PendingWriteRow pending, ChangeFunction change, Terms terms) {
        states.remove(nameOf(pending), State.UNSENT);
        return repeat(pending, current -> inDoubt(pending.id(), change.apply(current), current), terms);
    }

    /** A write that may have happened gives way to every version that may have followed it, and becomes a conflict. */
    private static ChangeFunction.Decision inDoubt(
            VersionId write, ChangeFunction.Decision decision, RegisterValue current) {
        boolean mayHaveFollowed =
                !current.isNone() && current.millis() >= write.notBeforeMillis().orElse(0);
        return mayHaveFollowed && !(decision instanceof ChangeFunction.Keep)
                ? new ChangeFunction.Refuse("it may have happened before " + current.id())
                : decision;
    }

    private CompletableFuture<Optional<ChangeResult>> repeat(
            PendingWriteRow pending, ChangeFunction change, Terms terms) {
        return registers.repeat(pending.key(), pending.id(), change, terms).thenApply(Optional::of);
    }

    private static Map.Entry<RegisterKey, VersionId> nameOf(PendingWriteRow pending) {
        return Map.entry(pending.key(), pending.id());
    }
}
