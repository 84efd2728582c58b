package io.keplerfs.files.fast;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.cache.CacheBuilder;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.level6.FastWriteDoubts;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps a fast write from happening twice. A proxy can repeat a request through any node, and that node answers before it asks anybody. So
 * the delivery finds out whether the write is new, as a retry does. This class remembers what the deliveries have found. Thread-safe.
 */
final class RepeatedFastWrites {
    /** A write that is forgotten here is still in the ledger. */
    private static final int MOST_WRITES = 10_000;

    private enum State {
        /** The owners have shown that it is no repetition. */
        NEW,
        /** This node has delivered it, kept it as a conflict, or taken a write that replaces it. */
        ENDED
    }

    private final Loop loop;
    private final Registers registers;
    private final FastWriteDoubts withoutLedgers;
    private final Map<Map.Entry<RegisterKey, VersionId>, State> states = CacheBuilder.newBuilder()
            .maximumSize(MOST_WRITES)
            .<Map.Entry<RegisterKey, VersionId>, State>build()
            .asMap();

    RepeatedFastWrites(Loop loop, Registers registers) {
        this.withoutLedgers = new FastWriteDoubts(loop);
        this.loop = loop;
        this.registers = registers;
    }

    void noteFirstAttempt(RegisterKey key, VersionId write) {
        if (!registers.hasLedgers()) {
            withoutLedgers.noteFirstAttempt(key, write);
        }
    }

    void noteEnded(PendingWriteRow pending) {
        states.put(nameOf(pending), State.ENDED);
        withoutLedgers.noteEnded(pending.key(), pending.id());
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
     */
    CompletableFuture<ChangeResult> deliver(
            PendingWriteRow pending, DeliveryChange change, Terms terms, Runnable whenNew) {
        DeliveryChange asNew = change.asNew(current -> {
            if (!StoredVersion.idOf(current).equals(pending.id())
                    && states.compute(nameOf(pending), (name, old) -> old == State.ENDED ? old : State.NEW)
                            == State.NEW) {
                whenNew.run();
            }
            return change.apply(current);
        });
        ChangeFunction inDoubt = change.with(current -> inDoubt(pending, change.apply(current), current));
        Supplier<CompletableFuture<ChangeResult>> repeat = () -> choose(pending, asNew, inDoubt, terms.timeout())
                .thenCompose(chosen -> registers.repeat(pending.key(), pending.id(), chosen, terms));
        if (isNew(pending) || withoutLedgers.isOlderThanMemory(pending.key(), pending.id())) {
            return repeat.get();
        }
        Deadline deadline = Deadline.after(loop, terms.timeout());
        // An attempt that has used up its time has found too few owners, and their silence proves nothing.
        return registers
                .change(pending.key(), pending.id(), asNew, terms.then(true, terms.route(), terms.timeout()))
                .thenCompose(result -> result instanceof ChangeResult.Indeterminate
                                && deadline.left().compareTo(terms.timeout().dividedBy(2)) >= 0
                        ? repeat.get()
                        : completedFuture(result));
    }

    /** For a write that the promises of its owners have not judged. */
    private CompletableFuture<ChangeFunction> choose(
            PendingWriteRow pending, ChangeFunction asNew, ChangeFunction inDoubt, Duration timeout) {
        if (isNew(pending) || registers.hasLedgers()) {
            return completedFuture(isNew(pending) ? asNew : inDoubt);
        }
        return registers
                .recall(pending.key(), pending.id(), timeout)
                .thenApply(known -> withoutLedgers.choose(pending.key(), pending.id(), known, asNew, inDoubt));
    }

    /**
     * Enters a pending write into the ledger as done, because a later write through this node has replaced it. That includes the writes
     * that it has replaced itself, which rely on its delivery for their entries. Never fails.
     */
    CompletableFuture<?> noteReplaced(PendingWriteRow pending, Duration timeout) {
        if (!registers.hasLedgers()) {
            return completedFuture(true);
        }
        ChangeFunction keep = current -> new ChangeFunction.Keep();
        DeliveryChange change = new DeliveryChange(RegisterValue.decode(pending.value()), OptionalLong.empty(), keep);
        return registers
                .change(pending.key(), pending.id(), true, change.asNew(keep), false, timeout)
                .handle((noted, failure) -> true);
    }

    /** A write that may have happened gives way to every version that may have followed it, and becomes a conflict. */
    private static ChangeFunction.Decision inDoubt(
            PendingWriteRow write, ChangeFunction.Decision decision, RegisterValue current) {
        boolean mayHaveFollowed = !current.isNone() && !precedes(current, RegisterValue.decode(write.value()));
        return mayHaveFollowed && !(decision instanceof ChangeFunction.Keep)
                ? new ChangeFunction.Refuse("it may have happened before " + current.id())
                : decision;
    }

    /** The clocks of two nodes differ a little, so a version that the writer did not know must be clearly older than its id. */
    private static boolean precedes(RegisterValue version, RegisterValue write) {
        WriteTime written = Manifest.writtenOf(version);
        long marginMillis = write.descendsFrom(version.id()) ? 0 : LostDeletes.CLOCK_MARGIN_MILLIS;
        return written.isTakenOver()
                ? FastWriteAncestors.certain(write).stream()
                        .anyMatch(known -> known.id().equals(version.id()))
                : written.clusterMillis() + marginMillis
                        <= write.id().notBeforeMillis().orElse(0);
    }

    private static Map.Entry<RegisterKey, VersionId> nameOf(PendingWriteRow pending) {
        return Map.entry(pending.key(), pending.id());
    }
}
