package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.RegisterAnswer.Accepted;
import io.keplerfs.cluster.register.RegisterAnswer.Found;
import io.keplerfs.cluster.register.RegisterAnswer.Horizons;
import io.keplerfs.cluster.register.RegisterAnswer.Promised;
import io.keplerfs.cluster.register.RegisterAnswer.Refused;
import io.keplerfs.cluster.register.level6.AcceptedWrites;
import io.keplerfs.cluster.register.value.Delta;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Answers the messages of Paxos for one register (CASPaxos). Each method is a function from a row to a row, without
 * side effects. The answer may be sent only after the new row is durable. See docs/internals/protocol.md#a-write-in-two-rounds.
 */
public final class Acceptor {
    private Acceptor() {}

    /**
     * The result of one request: the new row and the answer.
     *
     * @param changed whether the row differs from the one before
     */
    record Step(RegisterRow row, boolean changed, RegisterAnswer answer) {
        static Step to(RegisterRow row, RegisterAnswer answer) {
            return new Step(row, true, answer);
        }

        static Step none(RegisterRow row, RegisterAnswer answer) {
            return new Step(row, false, answer);
        }
    }

    /**
     * Promises the ballot if it is above every ballot promised or accepted before. The promise tells the accepted value
     * and whether this owner remembers the write.
     */
    static Step prepare(RegisterRow row, Ballot ballot, VersionId write) {
        if (ballot.compareTo(highestBallot(row)) <= 0) {
            return refuse(row);
        }
        WriteHistory history = WriteHistory.decode(row.memory());
        return Step.to(
                promising(row, ballot),
                new Promised(
                        row.accepted(),
                        !history.inherited(),
                        row.value(),
                        AcceptedWrites.remembers(history, write),
                        history.forgottenUpTo(),
                        history.fence()));
    }

    /** The answer of a promise at format level 7, without the promise. */
    static Promised look(RegisterRow row, LongSupplier floorMillis) {
        WriteHistory history = WriteHistory.decode(row.memory());
        return new Promised(
                row.accepted(),
                !history.inherited(),
                row.value(),
                false,
                0,
                history.fence(),
                horizons(row, floorMillis));
    }

    /** As {@link #prepare}, at format level 7. */
    static Step promise(RegisterRow row, Ballot ballot, LongSupplier floorMillis) {
        return ballot.compareTo(highestBallot(row)) <= 0
                ? refuse(row)
                : Step.to(promising(row, ballot), look(row, floorMillis));
    }

    static RegisterRow promising(RegisterRow row, Ballot ballot) {
        return new RegisterRow(row.key(), ballot, row.accepted(), row.value(), row.memory(), row.listedBytes());
    }

    /** A register that has lost its tombstone starts from the floor, and a first value knows nothing of that. */
    private static Horizons horizons(RegisterRow row, LongSupplier floorMillis) {
        if (!RegisterValue.headOf(row.value()).mayHideOthers()) {
            return Horizons.NONE;
        }
        return new Horizons(
                floorMillis.getAsLong(),
                row.value().length == 0 ? 0 : WriteHistory.decode(row.memory()).latestMillis());
    }

    /**
     * Refuses a first value unless this owner has no row. So it can replace no value here, also if it comes as a late accept. A repeated
     * accept is left to {@link #accept}.
     */
    static Optional<Step> refuseIfOccupied(
            RegisterRow row, Ballot ballot, RegisterValue first, LongSupplier floorMillis) {
        if (row.accepted().equals(ballot)
                || (BallotFloor.isUntouched(row)
                        && (row.promised().isZero()
                                || floorMillis.getAsLong() < first.ledger().latestMillis()))) {
            return Optional.empty();
        }
        RegisterValue own = RegisterValue.headOf(row.value());
        // A later value that has seen a chosen first value has its entry.
        boolean isOccupied = row.accepted().compareTo(ballot) < 0
                || own.isFirstValue()
                || first.ledger().entries().stream()
                        .allMatch(entry -> own.ledger().judge(entry) == Ledger.Verdict.NEW);
        // A row without a file can be removed. The promise then raises the floor, which refuses a copy of this accept.
        boolean promises = !row.live() && ballot.compareTo(highestBallot(row)) > 0;
        RegisterRow next = promises ? promising(row, ballot) : row;
        return Optional.of(new Step(next, promises, new Refused(highestBallot(next), row.accepted(), isOccupied)));
    }

    /**
     * Accepts the value unless a newer ballot is promised or accepted. The same accept again gives the same success, so
     * an accept can be repeated, or handed over by anti-entropy, any number of times.
     *
     * <p>The proposer can ask for the promise of its next ballot in the same request. This has the effect of a prepare
     * right after the accept, which would return this very value. A success says that both have happened.
     *
     * @param next ballot to promise once the value is accepted, zero for none
     * @param value its payload does not matter
     * @param encoded the bytes of the value, which are stored as they came
     */
    static Step accept(RegisterRow row, Ballot ballot, Ballot next, RegisterValue value, byte[] encoded) {
        WriteHistory history = WriteHistory.decode(row.memory());
        if (ballot.compareTo(row.promised()) >= 0 && ballot.compareTo(row.accepted()) > 0) {
            byte[] voted = (value.hasLedger()
                            ? WriteHistory.of(value, false)
                            : hiding(AcceptedWrites.voted(history, value), row.value()))
                    .encode();
            return Step.to(
                    new RegisterRow(
                            row.key(), later(ballot, next), ballot, encoded, voted, RegisterValue.listedBytes(encoded)),
                    new Accepted());
        }
        boolean again = ballot.equals(row.accepted())
                && !history.inherited()
                && RegisterValue.decode(row.value()).id().equals(value.id());
        if (!again) {
            return refuse(row);
        }
        return next.compareTo(row.promised()) > 0
                ? Step.to(
                        new RegisterRow(row.key(), next, ballot, row.value(), row.memory(), row.listedBytes()),
                        new Accepted())
                : Step.none(row, new Accepted());
    }

    /** Keeps the horizon of a value that gives way to one which may not have seen it. The history itself covers those without a ledger. */
    private static WriteHistory hiding(WriteHistory history, byte[] replaced) {
        RegisterValue hidden = RegisterValue.headOf(replaced);
        return hidden.hasLedger() ? history.hiding(hidden.ledger().latestMillis()) : history;
    }

    /**
     * As {@link #addsNothing}, for a base that may hide others. An older value of this owner may be among those, and only a prepare round
     * would add it to the ledger.
     */
    static boolean hasNothingHidden(
            RegisterRow row, Ballot ballot, Ballot base, RegisterValue value, LongSupplier floorMillis) {
        return row.accepted().equals(ballot)
                || ((row.accepted().isZero() || row.accepted().equals(base))
                        && value.ledger().covers(horizons(row, floorMillis).latestMillis()));
    }

    /**
     * Whether the promise of this owner would have told the proposer nothing new: no later value than the one it has built on, no
     * higher token, and no earlier attempt. Then an accept can stand for that promise too. A repeated accept is left to {@link #accept}.
     */
    static boolean addsNothing(RegisterRow row, Ballot ballot, Ballot base, RegisterValue value) {
        WriteHistory history = WriteHistory.decode(row.memory());
        return row.accepted().equals(ballot)
                || (row.accepted().compareTo(base) <= 0
                        && history.fence() <= value.fence()
                        && (value.hasLedger() || !AcceptedWrites.remembers(history, value.id())));
    }

    /** Makes the value of a delta. A ballot has only one value, and the checksum finds a base that was damaged on either side. */
    static Optional<byte[]> expand(RegisterRow row, Ballot base, byte[] delta) {
        return row.accepted().equals(base) ? Delta.apply(delta, row.value()) : Optional.empty();
    }

    /** Answers a delta that this owner cannot expand. It asks for the whole value, unless it would refuse that for a newer one. */
    static Step lackBase(RegisterRow row, Ballot ballot, Optional<Ballot> onlyOn) {
        boolean hasNewer = row.accepted().compareTo(onlyOn.orElse(ballot)) > 0
                && !row.accepted().equals(ballot);
        return hasNewer ? refuse(row) : Step.none(row, new RegisterAnswer.LacksBase());
    }

    static Found query(RegisterRow row, boolean withValue) {
        boolean voted = !WriteHistory.decode(row.memory()).inherited();
        return new Found(row.accepted(), voted, withValue, withValue ? row.value() : Found.NO_VALUE);
    }

    /** As {@link #query}, with only the listed bytes of the value. A tombstone has none, and is told whole. */
    static Found querySummary(RegisterRow row) {
        Found whole = query(row, true);
        return row.listedBytes() == 0
                ? whole
                : new Found(whole.accepted(), whole.voted(), true, Arrays.copyOf(row.value(), row.listedBytes()));
    }

    /**
     * Merges the row of an old owner into the row of a new owner when ownership moves.
     *
     * <ul>
     *   <li>The new owner takes the newer accepted value <em>even below a ballot it has promised</em>, because a
     *       majority may have accepted that value. It marks the value as inherited and does not vote for it. The
     *       proposer of the promised ballot was told that the value is missing here, so it must not count towards a
     *       majority now.
     *   <li>The new owner takes over the promise. A single old owner may have accepted a write that was prepared there.
     *       No lower ballot may win among the new owners while that write can still surface. So the new owner
     *       also gives up its vote for a value that the old owner lacked when it promised.
     *   <li>If the newer value {@linkplain RegisterValue#mayHideOthers may hide others}, the row keeps the horizon and the fencing token
     *       of the older one. They stand beside the value, because a ballot has only one value.
     *   <li>A first value that a retry has {@linkplain RegisterValue#isOvertakenIn overtaken} leaves only its promise.
     * </ul>
     *
     * <p>See docs/internals/protocol.md#moving-registers.
     *
     * @return {@code row} itself if the old row adds nothing
     */
    public static RegisterRow merge(RegisterRow row, RegisterRow old) {
        if (!row.key().equals(old.key())) {
            throw new IllegalArgumentException("cannot merge " + old.key() + " into " + row.key());
        }
        boolean newer = old.accepted().compareTo(row.accepted()) > 0 ? !isOvertaken(old, row) : isOvertaken(row, old);
        RegisterRow source = newer ? old : row;
        Ballot promised = later(row.promised(), old.promised());
        WriteHistory known = WriteHistory.decode(row.memory());
        boolean inherited = newer
                ? promised.compareTo(source.accepted()) > 0
                : known.inherited() || promisedWithout(old, row.accepted());
        RegisterValue value = RegisterValue.headOf(source.value());
        WriteHistory history = value.mayHideOthers()
                ? AcceptedWrites.merged(known, WriteHistory.decode(old.memory()), inherited)
                : WriteHistory.of(value, inherited);
        if (value.mayHideOthers() && !row.accepted().equals(old.accepted())) {
            history = hiding(history, (newer ? row : old).value());
        }
        if (!newer && promised.equals(row.promised()) && history.equals(known)) {
            return row;
        }
        return new RegisterRow(
                row.key(),
                promised,
                source.accepted(),
                source.value(),
                history.encode(),
                RegisterValue.listedBytes(source.value()));
    }

    private static boolean isOvertaken(RegisterRow higher, RegisterRow lower) {
        return RegisterValue.headOf(higher.value()).isOvertakenIn(RegisterValue.headOf(lower.value()));
    }

    /** Whether {@link #merge} needs the value of an old row that has accepted this ballot. */
    public static boolean needsValue(RegisterRow row, Ballot accepted) {
        int order = accepted.compareTo(row.accepted());
        return order > 0 || (order < 0 && RegisterValue.headOf(row.value()).isFirstValue());
    }

    /** The row of an owner that has accepted this value and no other, to {@linkplain #merge merge} a value that was read. */
    public static RegisterRow chosen(RegisterKey key, Ballot ballot, RegisterValue value) {
        RegisterRow empty = new RegisterRow(key, Ballot.ZERO, Ballot.ZERO, new byte[0], new byte[0]);
        return accept(empty, ballot, Ballot.ZERO, value, value.encode()).row();
    }

    /** Whether the row tells that its owner has accepted the write, itself or as an ancestor. */
    public static boolean remembers(RegisterRow row, VersionId write) {
        return AcceptedWrites.remembers(WriteHistory.decode(row.memory()), write)
                || RegisterValue.headOf(row.value()).ledger().isDone(write);
    }

    /** Whether the owner has promised a ballot above this one, and has not voted for this one. */
    private static boolean promisedWithout(RegisterRow row, Ballot accepted) {
        return row.promised().compareTo(accepted) > 0
                && (!row.accepted().equals(accepted)
                        || WriteHistory.decode(row.memory()).inherited());
    }

    static Step refuse(RegisterRow row) {
        return Step.none(row, new Refused(highestBallot(row), row.accepted()));
    }

    private static Ballot highestBallot(RegisterRow row) {
        return later(row.promised(), row.accepted());
    }

    private static Ballot later(Ballot a, Ballot b) {
        return a.compareTo(b) >= 0 ? a : b;
    }
}
