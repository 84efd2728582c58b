package io.keplerfs.cluster.repair.compare;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.OwnershipStageGate;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.BallotWindow;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.repair.compare.DigestMessages.RegisterEntry;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the value of a register to an owner that lacks it, which may be this node.
 *
 * <p>A value arrives as a late accept. The acceptor refuses it where it would undo something: below a promise, below an accepted
 * value, or below the floor that removed tombstones leave.
 *
 * @param insists whether a refused value is written again even while it is young
 */
record RegisterRepair(Loop loop, Store store, Registers registers, OwnershipStageGate gate, boolean insists) {
    /** A younger value is probably still arriving by itself. */
    static final Duration YOUNG = Duration.ofMinutes(1);

    /** A writer that lives sends its value within this time after it has got a promise. */
    private static final Duration WRITE_UNDER_WAY = Duration.ofMillis(250);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger(RegisterRepair.class);

    /**
     * Counts what was done about some differences.
     *
     * @param taken registers and references stored
     * @param retry differences that are young or were refused for now, so that another comparison should follow soon
     * @param skipped differences that the removal of tombstones or the check of old references decides
     */
    record ImportResult(int taken, int retry, int skipped) {
        static final ImportResult NOTHING = new ImportResult(0, 0, 0);
        static final ImportResult TAKEN = new ImportResult(1, 0, 0);
        static final ImportResult RETRY = new ImportResult(0, 1, 0);
        static final ImportResult SKIPPED = new ImportResult(0, 0, 1);

        ImportResult plus(ImportResult other) {
            return new ImportResult(taken + other.taken, retry + other.retry, skipped + other.skipped);
        }
    }

    RegisterRepair(Loop loop, Store store, Registers registers, OwnershipStageGate gate) {
        this(loop, store, registers, gate, false);
    }

    /** For a comparison that must leave nothing out. Under constant writes, each one may meet a young value. */
    RegisterRepair insisting() {
        return new RegisterRepair(loop, store, registers, gate, true);
    }

    /** @param stage in which the row was read. In a later one it is ignored */
    CompletableFuture<ImportResult> take(long stage, RegisterEntry row) {
        RegisterValue value;
        try {
            value = RegisterValue.decode(row.value());
        } catch (MalformedMessageException damaged) {
            log.warn("another owner's value of {} is unreadable: {}", row.key(), damaged.getMessage());
            return CompletableFuture.completedFuture(ImportResult.SKIPPED);
        }
        return registers
                .offerIn(stage, row.key(), row.accepted(), value, store.nodeId(), TIMEOUT)
                .thenCompose(offered -> switch (offered) {
                    case TAKEN -> CompletableFuture.completedFuture(ImportResult.TAKEN);
                    // This disk is full, so writing the value again on every owner would not help.
                    case TURNED_AWAY -> CompletableFuture.completedFuture(ImportResult.RETRY);
                    case REFUSED -> handleRefusal(stage, row, value, false);
                });
    }

    private CompletableFuture<ImportResult> handleRefusal(
            long stage, RegisterEntry theirs, RegisterValue value, boolean hasWaited) {
        return store.read(tables -> explainRefusal(tables, stage, theirs, value, hasWaited))
                .thenCompose(result -> {
                    if (insists && !hasWaited && result.equals(Optional.of(ImportResult.RETRY))) {
                        return loop.elapsed(WRITE_UNDER_WAY)
                                .thenCompose(over -> handleRefusal(stage, theirs, value, true));
                    }
                    return result.map(CompletableFuture::completedFuture).orElseGet(() -> writeAgain(theirs));
                });
    }

    /** Empty if only a promise or the floor is in the way. */
    private Optional<ImportResult> explainRefusal(
            Store.Snapshot tables, long stage, RegisterEntry theirs, RegisterValue value, boolean hasWaited) {
        RegisterRow mine = tables.register(theirs.key());
        long ageMillis = loop.time().millis() - HybridClock.upperBoundMillis(mine.promised(), theirs.accepted());
        if (has(tables, theirs)) {
            return Optional.of(ImportResult.NOTHING);
        } else if (gate.stage(tables) != stage || (!hasWaited && ageMillis < YOUNG.toMillis())) {
            return Optional.of(ImportResult.RETRY);
        } else if (mine.promised().isZero() && mine.accepted().isZero() && value.absent()) {
            // A tombstone that this node has removed. The other owners remove it too once all agree.
            return Optional.of(ImportResult.SKIPPED);
        }
        // On a full disk only tombstones are accepted. Any other value would be written on every owner but this one.
        boolean room = value.absent() || store.usage().hasRoomForCopy(theirs.value().length);
        return room ? Optional.empty() : Optional.of(ImportResult.RETRY);
    }

    /** A full round writes the current value under a higher ballot. It may succeed on a majority without this node. */
    private CompletableFuture<ImportResult> writeAgain(RegisterEntry theirs) {
        return registers
                .writeAgain(theirs.key(), BallotWindow.ANY, TIMEOUT)
                .thenCompose(
                        result -> store.read(tables -> has(tables, theirs) ? ImportResult.TAKEN : ImportResult.RETRY));
    }

    private static boolean has(Store.Snapshot tables, RegisterEntry theirs) {
        return tables.register(theirs.key()).accepted().compareTo(theirs.accepted()) >= 0;
    }

    /** Completes with whether the owner has this value of a draining node now, or a newer one. */
    CompletableFuture<Boolean> give(long stage, RegisterEntry row, NodeId owner) {
        return registers
                .offerIn(stage, row.key(), row.accepted(), RegisterValue.decode(row.value()), owner, TIMEOUT)
                .thenCompose(offered -> switch (offered) {
                    case TAKEN -> CompletableFuture.completedFuture(true);
                    case TURNED_AWAY -> CompletableFuture.completedFuture(false);
                    // A promise to a writer that has died makes an owner refuse. A full round overrides it.
                    case REFUSED ->
                        registers
                                .writeAgain(row.key(), BallotWindow.ANY, TIMEOUT)
                                .thenApply(result -> false);
                });
    }
}
