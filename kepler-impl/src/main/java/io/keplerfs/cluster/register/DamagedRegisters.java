package io.keplerfs.cluster.register;

import static com.google.common.base.Preconditions.checkState;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.cluster.register.RegisterAnswer.Found;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces damaged rows of registers in this node's store. Confined to the loop.
 *
 * <p>If only the value is damaged, the copy of any other owner or of a draining member that fits the row's checksum restores it. That needs no majority.
 *
 * <p>Otherwise this owner may have accepted a value that only one other owner has, so it must not simply forget the row. As long as the
 * row is damaged, this owner answers no request for the register. First a majority, which can only be other owners, accepts the
 * current value again, above every ballot of the damaged row. After that no majority needs what this owner forgets. Then a row
 * without a value takes the place of the damaged one. It keeps the promise, and says that any earlier write may have happened.
 * Another round brings the value back.
 *
 * <p>If the other owners are no majority, or are damaged too, the {@link LastResort} decides.
 *
 * <p>See docs/internals/protocol.md#damaged-registers.
 */
public record DamagedRegisters(Loop loop, Store store, Registers registers, LastResort lastResort) {
    private static final Duration CHECK_EVERY = Duration.ofSeconds(10);
    /** The search reads the whole table. It finds nothing new while too few other owners answer. */
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger(DamagedRegisters.class);

    /** What a {@link LastResort} has done about a damaged row. */
    public enum Outcome {
        REPAIRED,
        STILL_DAMAGED,
        /** A majority of the other owners should write the value again. */
        LEFT_TO_OWNERS
    }

    /** Repairs the rows that no majority can write again. The default leaves all rows to the owners. */
    public interface LastResort {
        /** Is told all rows that are damaged now, each as its {@linkplain Store#damagedRegisters replacement}. */
        default void found(List<RegisterRow> replacements) {}

        /** Is called on the loop, when no copy fits the checksum of the row. */
        default CompletableFuture<Outcome> repair(RegisterRow replacement) {
            return completedFuture(Outcome.LEFT_TO_OWNERS);
        }

        /** Is told how an attempt to repair a row has ended. */
        default void tried(RegisterKey key, boolean isRepaired) {}
    }

    /** Without a last resort. */
    public DamagedRegisters(Loop loop, Store store, Registers registers) {
        this(loop, store, registers, new LastResort() {});
    }

    /** Starts to look for them. Call once, on the loop. */
    public void start() {
        loop.jobs()
                .selfPaced("damaged-registers", DamagedRegisters::backoff, this::repairAll)
                .start();
    }

    /** The pause grows from failure to failure. It begins short, because a node that has just started reaches no other owner. */
    private static Duration backoff(long failures) {
        return Times.min(CHECK_EVERY.multipliedBy(1L << Math.min(failures - 1, 16)), LONGEST_PAUSE);
    }

    /** A round that has repaired a row is no failure. Each repair can reveal the next damaged row, for which a move may wait. */
    private CompletableFuture<Duration> repairAll() {
        return store.damagedRegisters().thenCompose(this::repairEach).thenApply(round -> {
            checkState(round.left() == 0 || round.repaired() > 0, "too few other owners answer");
            return CHECK_EVERY;
        });
    }

    /** Completes with whether none is left. */
    public CompletableFuture<Boolean> replaceAll() {
        return store.damagedRegisters().thenCompose(this::repairEach).thenApply(round -> round.left() == 0);
    }

    private record Round(int repaired, int left) {}

    private CompletableFuture<Round> repairEach(List<RegisterRow> replacements) {
        AtomicInteger count = new AtomicInteger();
        lastResort.found(replacements);
        return loop.forEach(
                        replacements,
                        row -> repair(row).thenAccept(repaired -> {
                            lastResort.tried(row.key(), repaired);
                            count.addAndGet(repaired ? 1 : 0);
                        }))
                .thenApply(done -> new Round(count.get(), replacements.size() - count.get()));
    }

    private CompletableFuture<Boolean> repair(RegisterRow replacement) {
        return registers
                .tryOtherCopies(replacement.key(), TIMEOUT, copy -> restore(replacement.key(), copy))
                .thenCompose(restored -> restored ? completedFuture(true) : replace(withLostMemory(replacement)));
    }

    private static RegisterRow withLostMemory(RegisterRow found) {
        byte[] memory = WriteHistory.lost(found.promised().time()).encode();
        return new RegisterRow(found.key(), found.promised(), found.accepted(), found.value(), memory);
    }

    private CompletableFuture<Boolean> replace(RegisterRow row) {
        return completedFuture(row)
                .thenComposeAsync(lastResort::repair, loop::execute)
                .thenCompose(outcome -> outcome == Outcome.LEFT_TO_OWNERS
                        ? replaceAfterOwners(row)
                        : completedFuture(outcome == Outcome.REPAIRED))
                .exceptionally(failure -> {
                    log.error("the damaged row of register {} cannot be replaced: {}", row.key(), failure.toString());
                    return false;
                });
    }

    private CompletableFuture<Boolean> restore(RegisterKey key, Found copy) {
        return store.restoreDamaged(key, copy.accepted(), copy.value()).thenApply(restored -> {
            if (restored) {
                log.warn("restored the damaged row of register {} from another owner; check the disk", key);
            }
            return restored;
        });
    }

    private CompletableFuture<Boolean> replaceAfterOwners(RegisterRow row) {
        // A write that needs the damaged row would only wait for its timeout, and delay the other rows.
        boolean isHopeless = !BallotFloor.isFloor(row.key()) && !registers.othersAreMajority(row.key());
        return (isHopeless ? completedFuture(false) : writeAgain(row))
                .thenCompose(written -> written ? store.replaceDamaged(row) : completedFuture(false))
                .thenApply(replaced -> {
                    if (replaced) {
                        log.warn("replaced the damaged row of register {}; check the disk", row.key());
                        // This time the round includes this owner, which gets the value.
                        writeAgain(row);
                    } else {
                        log.error(
                                "the row of register {} is damaged, and too few other owners answer to replace it",
                                row.key());
                    }
                    return replaced;
                });
    }

    /**
     * Has a majority accept the current value under a new ballot. Completes with whether it did. The floor of a shard has no value,
     * and its promise is all that this owner knows.
     */
    private CompletableFuture<Boolean> writeAgain(RegisterRow row) {
        if (BallotFloor.isFloor(row.key())) {
            return completedFuture(true);
        }
        return registers.writeAgain(row.key(), BallotWindow.from(row.promised().time()), TIMEOUT);
    }
}
