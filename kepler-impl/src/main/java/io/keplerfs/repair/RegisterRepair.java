package io.keplerfs.repair;

import io.keplerfs.loop.Loop;
import io.keplerfs.register.OwnershipStageGate;
import io.keplerfs.register.RegisterValue;
import io.keplerfs.register.Registers;
import io.keplerfs.register.WriteFateResult;
import io.keplerfs.repair.DigestMessages.RegisterEntry;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import io.keplerfs.wire.MalformedMessageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the value of a register to an owner that lacks it, which may be this node.
 *
 * <p>A value arrives as a late accept. The acceptor refuses it where it would undo something: below a promise, below an accepted
 * value, or below the floor that removed tombstones leave.
 */
final class RegisterRepair {
    /** A younger value is probably still arriving by itself. */
    static final Duration YOUNG = Duration.ofMinutes(1);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger(RegisterRepair.class);

    private final Loop loop;
    private final Store store;
    private final Registers registers;
    private final OwnershipStageGate gate;

    /**
     * Counts what was done about some differences.
     *
     * @param taken registers and references stored
     * @param retry differences that are young or were refused for now, so that another comparison should follow soon
     * @param skipped differences that the removal of tombstones or the check of old references decides
     */
    record ImportResult(int taken, int retry, int skipped) {
        static final ImportResult NOTHING = new ImportResult(0, 0, 0);

        ImportResult plus(ImportResult other) {
            return new ImportResult(taken + other.taken, retry + other.retry, skipped + other.skipped);
        }
    }

    RegisterRepair(Loop loop, Store store, Registers registers, OwnershipStageGate gate) {
        this.loop = loop;
        this.store = store;
        this.registers = registers;
        this.gate = gate;
    }

    /** @param stage in which the rows were read. In a later one they are ignored. */
    CompletableFuture<ImportResult> importRegisters(long stage, List<RegisterEntry> rows) {
        List<CompletableFuture<ImportResult>> each = new ArrayList<>();
        rows.forEach(row -> each.add(offer(stage, row)));
        return CompletableFuture.allOf(each.toArray(CompletableFuture[]::new))
                .thenApply(all ->
                        each.stream().map(CompletableFuture::join).reduce(ImportResult.NOTHING, ImportResult::plus));
    }

    private CompletableFuture<ImportResult> offer(long stage, RegisterEntry row) {
        RegisterValue value;
        try {
            value = RegisterValue.decode(row.value());
        } catch (MalformedMessageException damaged) {
            log.warn("another owner's value of {} is unreadable: {}", row.key(), damaged.getMessage());
            return CompletableFuture.completedFuture(new ImportResult(0, 0, 1));
        }
        return registers
                .offerIn(stage, row.key(), row.accepted(), value, store.nodeId(), TIMEOUT)
                .thenCompose(offered -> switch (offered) {
                    case TAKEN -> CompletableFuture.completedFuture(new ImportResult(1, 0, 0));
                    // This disk is full, so writing the value again on every owner would not help.
                    case TURNED_AWAY -> retry();
                    case REFUSED -> handleRefusal(stage, row, value);
                });
    }

    private enum RefusalReason {
        STAGE_ENDED,
        NEWER_NOW,
        BUSY,
        NO_ROOM,
        BELOW_FLOOR,
        PROMISED
    }

    private CompletableFuture<ImportResult> handleRefusal(long stage, RegisterEntry theirs, RegisterValue value) {
        long young = loop.time().millis() - YOUNG.toMillis();
        return store.read(tables -> reasonOf(tables, stage, theirs, value, young))
                .thenCompose(reason -> switch (reason) {
                    case NEWER_NOW -> CompletableFuture.completedFuture(ImportResult.NOTHING);
                    case BUSY, NO_ROOM, STAGE_ENDED -> retry();
                    // A tombstone that this node has removed. The other owners remove it too once all agree.
                    case BELOW_FLOOR -> CompletableFuture.completedFuture(new ImportResult(0, 0, 1));
                    // A full round writes the current value again, above the promise or the floor.
                    case PROMISED ->
                        registers
                                .resolve(theirs.key(), RegisterValue.NONE.id(), TIMEOUT)
                                .thenCompose(result ->
                                        result instanceof WriteFateResult.Resolved ? countIfStored(theirs) : retry());
                });
    }

    /** The round may have succeeded on a majority without this node. */
    private CompletableFuture<ImportResult> countIfStored(RegisterEntry theirs) {
        return store.read(tables -> tables.register(theirs.key()).accepted().compareTo(theirs.accepted()) >= 0
                ? new ImportResult(1, 0, 0)
                : new ImportResult(0, 1, 0));
    }

    private static CompletableFuture<ImportResult> retry() {
        return CompletableFuture.completedFuture(new ImportResult(0, 1, 0));
    }

    private RefusalReason reasonOf(
            Store.Snapshot tables, long stage, RegisterEntry theirs, RegisterValue value, long youngMillis) {
        RegisterRow mine = tables.register(theirs.key());
        boolean untouched = mine.promised().isZero() && mine.accepted().isZero();
        if (gate.stage(tables) != stage) {
            return RefusalReason.STAGE_ENDED;
        } else if (mine.accepted().compareTo(theirs.accepted()) >= 0) {
            return RefusalReason.NEWER_NOW;
        } else if (Math.max(mine.promised().millis(), theirs.accepted().millis()) > youngMillis) {
            return RefusalReason.BUSY;
        } else if (untouched && value.absent()) {
            return RefusalReason.BELOW_FLOOR;
        }
        // On a full disk only tombstones are accepted. Any other value would be written on every owner but this one.
        boolean room = value.absent() || store.usage().hasRoomForCopy(theirs.value().length);
        return room ? RefusalReason.PROMISED : RefusalReason.NO_ROOM;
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
                                .resolve(row.key(), RegisterValue.NONE.id(), TIMEOUT)
                                .thenApply(result -> false);
                });
    }
}
