package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Refuses late writes to files after their tombstones were removed. There is one floor per shard: a ballot above all
 * removed tombstones, from which every register without a row starts. A write from before the delete that arrives late
 * is refused, as the tombstone would have refused it.
 *
 * <p>The floor is stored as the promise of a register with an empty key, which no file has. So it becomes durable
 * together with the removal, and it moves to new owners with the other registers, where {@link Acceptor#merge} keeps
 * the higher one. See docs/internals/protocol.md#tombstones-and-floors.
 *
 * <p>The floor is also the horizon of every register without a row. If a removed ledger had a later time than the ballots of its row,
 * the history of the floor keeps that time.
 *
 * <p>The floor also has the highest stamp of the removed tombstones. A change feed that meets it knows that it has missed one.
 */
final class BallotFloor {
    private BallotFloor() {}

    static boolean isFloor(RegisterKey key) {
        return key.key().isEmpty();
    }

    private static RegisterKey keyOf(RegisterKey register) {
        return new RegisterKey(register.bucket(), register.shard(), "");
    }

    /** Returns the ballot below which a register of this shard without a row accepts nothing. */
    static Ballot of(Store.Snapshot tables, RegisterKey register) {
        return tables.register(keyOf(register)).promised();
    }

    /** Returns the row as the acceptor must see it: with the floor as its promise if there is no row. */
    static RegisterRow register(Store.Snapshot tables, RegisterKey key) {
        RegisterRow row = tables.register(key);
        boolean untouched = row.promised().isZero() && row.accepted().isZero();
        return untouched ? new RegisterRow(key, of(tables, key), Ballot.ZERO, row.value(), row.memory(), false) : row;
    }

    /** Whether {@link #register} has found no row. No node makes the ballot of a floor, and the replacement of a damaged row has a history. */
    static boolean isUntouched(RegisterRow row) {
        return row.accepted().isZero() && row.promised().node().equals(Ballot.ZERO.node()) && row.memory().length == 0;
    }

    /** No request that was in a removed row of this shard has a later time. */
    static long horizonMillis(Store.Snapshot tables, RegisterKey register) {
        RegisterRow floor = tables.register(keyOf(register));
        return Math.max(
                HybridClock.upperBoundMillis(floor.promised().time()),
                WriteHistory.decode(floor.memory()).hiddenUpToMillis());
    }

    private static void raiseHorizon(Store.Transaction tables, RegisterRow removed) {
        RegisterValue value = RegisterValue.headOf(removed.value());
        long latestMillis = value.hasLedger() ? value.ledger().latestMillis() : 0;
        if (latestMillis > 0 && latestMillis > horizonMillis(tables, removed.key())) {
            RegisterRow floor = tables.register(keyOf(removed.key()));
            byte[] memory =
                    WriteHistory.decode(floor.memory()).hiding(latestMillis).encode();
            tables.putRegister(
                    new RegisterRow(floor.key(), floor.promised(), Ballot.ZERO, floor.value(), memory, false));
        }
    }

    /** Raises the floors of their shards above every ballot that the rows have promised or accepted. */
    static void raiseAbove(Store.Transaction tables, List<RegisterRow> rows) {
        Map<RegisterKey, Long> highest = new TreeMap<>();
        rows.forEach(row -> highest.merge(
                keyOf(row.key()), Math.max(row.promised().time(), row.accepted().time()), Math::max));
        highest.forEach((key, time) -> {
            RegisterRow floor = tables.register(key);
            if (time >= floor.promised().time()) {
                Ballot raised = new Ballot(time + 1, Ballot.ZERO.node());
                tables.putRegister(new RegisterRow(key, raised, Ballot.ZERO, floor.value(), floor.memory(), false));
            }
        });
        for (RegisterRow row : rows) {
            raiseHorizon(tables, row);
            long stamp = tables.stampOf(row.key());
            if (stamp > tables.stampOf(keyOf(row.key()))) {
                tables.restamp(keyOf(row.key()), stamp);
            }
        }
    }
}
