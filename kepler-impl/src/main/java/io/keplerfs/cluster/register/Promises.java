package io.keplerfs.cluster.register;

import com.google.common.collect.Maps;
import io.keplerfs.cluster.register.RegisterAnswer.Horizons;
import io.keplerfs.cluster.register.RegisterAnswer.Promised;
import io.keplerfs.cluster.register.level6.Memories;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** What the owners have told in a prepare round. An owner that has not promised is missing. */
record Promises(OwnerSets owners, Map<NodeId, Promised> answers) {
    static Promises of(Round round) {
        Map<NodeId, Promised> told = round.answers(Promised.class);
        return new Promises(
                round.ownerSets(),
                Maps.transformValues(told, one -> told.values().stream().reduce(one, Promised::completedBy)));
    }

    /** Whether a value lacks its content. Then none of these values may be written back, or be shown to a caller. */
    boolean areCut() {
        return answers.values().stream().anyMatch(Promised::isCut);
    }

    /** The highest ballot that one of them has accepted. */
    Ballot newest() {
        return answers.values().stream()
                .map(Promised::accepted)
                .max(Ballot::compareTo)
                .orElse(Ballot.ZERO);
    }

    /** The value of that ballot at format level 6, with the highest fencing token of all. */
    RegisterValue withHighestFence() {
        return accepted().fenced(highestFence());
    }

    private long highestFence() {
        long fence = 0;
        for (Promised promise : answers.values()) {
            fence = Math.max(fence, promise.fence());
        }
        return fence;
    }

    /** The value of that ballot as the owners have it. */
    RegisterValue accepted() {
        return answers.values().stream()
                .max(Comparator.comparing(Promised::accepted))
                .map(promise -> RegisterValue.decode(promise.value()))
                .orElse(RegisterValue.NONE);
    }

    /** The value of that ballot, with a ledger and a fencing token that cover every value which may have been chosen before it. */
    RegisterValue current() {
        RegisterValue newest = accepted();
        if (!newest.mayHideOthers()) {
            return newest;
        }
        Horizons horizons = Horizons.NONE;
        for (Promised promise : answers.values()) {
            horizons = new Horizons(
                    Math.max(horizons.floorMillis(), promise.horizons().floorMillis()),
                    Math.max(horizons.hiddenUpToMillis(), promise.horizons().hiddenUpToMillis()));
        }
        if (newest.isNone()) {
            return newest.withLedger(Ledger.EMPTY.forgetting(horizons.floorMillis()));
        }
        List<RegisterValue> hidden = olderValues();
        boolean hasAllLedgers = newest.hasLedger()
                && horizons.hiddenUpToMillis() == 0
                && hidden.stream().allMatch(RegisterValue::hasLedger);
        RegisterValue whole = hidden.stream()
                .filter(older -> !older.isFirstValue())
                .reduce((earlier, later) -> later)
                .filter(newest::isOvertakenIn)
                .orElseGet(() -> covering(hidden, newest, hasAllLedgers));
        return whole.withLedger(whole.ledger().forgetting(horizons.latestMillis()))
                .fenced(highestFence());
    }

    /** Without all ledgers, nobody can tell which of the older values was chosen. */
    private static RegisterValue covering(List<RegisterValue> hidden, RegisterValue newest, boolean hasAllLedgers) {
        return hasAllLedgers
                ? after(hidden, newest)
                : newest.withLedger(hidden.stream()
                        .map(older -> older.ledger().latestMillis())
                        .reduce(Math::max)
                        .map(newest.ledger()::forgetting)
                        .orElse(newest.ledger()));
    }

    /** Whether the promises have two first values, of which the older may have been chosen. A further promise may rule that out. */
    boolean mayHideFirstValue() {
        return !agree() && accepted().isFirstValue() && olderValues().stream().anyMatch(RegisterValue::isFirstValue);
    }

    /** An owner that has promised with another value has never accepted this first value. */
    private boolean mayBeChosen(Promised first) {
        return owners.isMajorityOfAny(
                told(other -> !other.accepted().equals(first.accepted())).negate());
    }

    /** The values of lower ballots than the newest, the oldest first, without the first values that were certainly never chosen. */
    private List<RegisterValue> olderValues() {
        Ballot newest = newest();
        return answers.values().stream()
                .filter(promise ->
                        promise.value().length > 0 && promise.accepted().compareTo(newest) < 0)
                .filter(promise -> !RegisterValue.headOf(promise.value()).isFirstValue() || mayBeChosen(promise))
                .sorted(Comparator.comparing(Promised::accepted))
                .map(promise -> RegisterValue.decode(promise.value()))
                .toList();
    }

    /**
     * Makes a first value the successor of the values that it hides. That is what its put would have been in two rounds, because a value
     * with promises had them before any majority could accept the first value. Of two first values, either may have been chosen.
     */
    private static RegisterValue after(List<RegisterValue> hidden, RegisterValue first) {
        Ledger ledger = Ledger.EMPTY;
        for (RegisterValue older : hidden) {
            if (!older.isFirstValue()) {
                ledger = older.ledger();
                continue;
            }
            for (Ledger.Entry entry : older.ledger().entries()) {
                if (ledger.judge(entry) == Ledger.Verdict.NEW) {
                    ledger = ledger.with(new Ledger.Entry(entry.id(), entry.timeMillis(), Ledger.Verdict.HIDDEN));
                }
            }
        }
        for (Ledger.Entry entry : first.ledger().entries()) {
            ledger = ledger.with(entry);
        }
        return first.withLedger(ledger);
    }

    /** The latest merge of clusters that one of the owners knows of. */
    long mergedMillis() {
        return answers.values().stream()
                .mapToLong(promise -> promise.horizons().mergedMillis())
                .max()
                .orElse(0);
    }

    /** Whether a majority has accepted the current value, which is then chosen. */
    boolean agree() {
        Ballot newest = newest();
        return owners.isMajority(
                told(promise -> promise.voted() && promise.accepted().equals(newest)));
    }

    Memories memories() {
        return new Memories(
                owners.stage(),
                owners.sets(),
                Maps.transformValues(
                        answers,
                        promise -> new Memories.Memory(
                                promise.accepted(), promise.knowsWrite(), promise.forgottenUpTo())));
    }

    /** Tests whether an owner has made such a promise. */
    private Predicate<NodeId> told(Predicate<Promised> test) {
        return owner -> answers.containsKey(owner) && test.test(answers.get(owner));
    }
}
