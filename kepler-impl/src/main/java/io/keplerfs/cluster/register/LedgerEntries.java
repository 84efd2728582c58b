package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.Ledger.Verdict;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Looks the writes of one {@link WriteTask} up in ledgers, and adds their entries. It has no network or thread. */
final class LedgerEntries {
    private final WriteTask task;
    private final long beganMillis;
    private final int mostEntries;
    private final long historyBeganMillis;
    private final Map<VersionId, WriteRequest> requests = new HashMap<>(2);
    private long mergedMillis;

    /**
     * What the proposer knows beside the value.
     *
     * @param isSent whether an owner may have accepted one of its attempts
     * @param isNeverChosen whether it has sent a first value that no majority can accept
     */
    record Attempts(boolean isSent, boolean isNeverChosen) {}

    /**
     * @param historyBeganMillis see {@link OwnerLookup#historyBeganMillis}
     * @param triedAtMillis the lowest ballot of the attempts that were sent before the cluster had ledgers
     */
    LedgerEntries(
            WriteTask task, int mostEntries, long historyBeganMillis, long nowMillis, OptionalLong triedAtMillis) {
        this.historyBeganMillis = historyBeganMillis;
        this.mostEntries = mostEntries;
        this.task = task;
        this.beganMillis = nowMillis;
        for (WriteTask one : task.all()) {
            requests.put(one.write(), one.request(nowMillis).triedAt(triedAtMillis.orElse(Long.MAX_VALUE)));
        }
    }

    private WriteRequest requestOf(WriteTask one) {
        return requests.computeIfAbsent(one.write(), id -> one.request(beganMillis));
    }

    /** The owners may know of a merge that this node has missed. */
    void noteMerge(long millis) {
        mergedMillis = Math.max(mergedMillis, millis);
    }

    /** Whether a request is so old that it may be from before such a merge. It then needs the promises of a majority. */
    boolean hasOldRequest() {
        return task.any(one -> isFromBefore(requestOf(one), beganMillis - WriteRequest.NEW.toMillis(), beganMillis));
    }

    /** A request without a time would be unknown for a day after each merge, and on every node that joins after a forced view. */
    private static boolean isFromBefore(WriteRequest request, long millis, long nowMillis) {
        return request.isRepeatable() && request.tellsItsAge(nowMillis) && request.notBeforeMillis() < millis;
    }

    /** Whether only this proposer can have sent the writes. */
    boolean areOnlyCopies() {
        return !task.any(one -> requestOf(one).isRepeatable());
    }

    /** The verdict about all writes of the task, which is never {@code HIDDEN}. Empty if they have different ones. */
    Optional<Verdict> judge(RegisterValue current, Attempts attempts) {
        Verdict last = judge(task, current, attempts);
        return task.earlier().stream().allMatch(one -> judge(one, current, attempts) == last)
                ? Optional.of(last)
                : Optional.empty();
    }

    private Verdict judge(WriteTask one, RegisterValue current, Attempts attempts) {
        if (one.write().equals(VersionId.NONE)) {
            return Verdict.NEW;
        }
        if (!attempts.isSent) {
            requests.put(one.write(), unsent(requestOf(one), current));
        }
        return judge(
                requestOf(one),
                current,
                attempts.isNeverChosen,
                missedBefore(task.key(), historyBeganMillis, mergedMillis),
                beganMillis);
    }

    /** The verdict that a commit of this request would reach on this value, before it has sent anything. */
    static Verdict judgeUnsent(
            RegisterKey key, WriteRequest request, RegisterValue current, OwnerLookup owners, long nowMillis) {
        long missedBeforeMillis = missedBefore(key, owners.historyBeganMillis(), owners.mergedMillis());
        return judge(unsent(request, current), current, false, missedBeforeMillis, nowMillis);
    }

    private static long missedBefore(RegisterKey key, long historyBeganMillis, long mergedMillis) {
        return Math.max(Math.max(historyBeganMillis, mergedMillis), WriteRequest.recreatedMillis(key.bucket()));
    }

    /** Nothing that the ledger has dropped can be the only copy of a write, however long ago its id was made. */
    private static WriteRequest unsent(WriteRequest request, RegisterValue current) {
        return request.isOnlyCopy() ? request.after(current.ledger().horizonFor(request.id())) : request;
    }

    /** @param missedBeforeMillis the ledger may lack the requests from before this time, as after a merge or a forced view */
    private static Verdict judge(
            WriteRequest request,
            RegisterValue current,
            boolean isNeverChosen,
            long missedBeforeMillis,
            long nowMillis) {
        Verdict verdict = current.ledger().judge(request);
        if (verdict == Verdict.DONE || verdict == Verdict.REFUSED) {
            return verdict;
        } else if (current.names(request.id())) {
            return Verdict.DONE;
        } else if (verdict == Verdict.HIDDEN) {
            return isNeverChosen ? Verdict.NEW : Verdict.UNKNOWN;
        }
        return isFromBefore(request, missedBeforeMillis, nowMillis) ? Verdict.UNKNOWN : verdict;
    }

    /** The ledger of the value that this write makes of the base. */
    Ledger afterWrite(WriteTask one, RegisterValue base, ChangeFunction.Write write) {
        byte[] outcome = one.change().outcomeOf(write).orElseThrow();
        return with(one, missed(base.ledger()), Verdict.DONE, outcome);
    }

    /**
     * The ledger after a decision that leaves the version as it is. Empty if the ledger stays too.
     *
     * @param isNew false if the write may have happened before, so that this decision is not its outcome
     */
    Optional<Ledger> afterNoWrite(RegisterValue current, ChangeFunction.Decision decision, boolean isNew) {
        Ledger ledger = missed(current.ledger());
        Verdict kind = decision instanceof ChangeFunction.Keep ? Verdict.DONE : Verdict.REFUSED;
        // Writes that cannot share an accept go again one by one.
        boolean isAnswer = isNew
                && task.earlier().isEmpty()
                && requestOf(task).isRepeatable()
                && !(kind == Verdict.REFUSED && requestOf(task).isStep());
        return task.change()
                .outcomeOf(decision)
                .filter(outcome -> isAnswer)
                .map(outcome -> with(task, ledger, kind, outcome))
                .or(() -> Optional.of(ledger)
                        .filter(raised -> !current.ledger().covers(task.change().missedRequests())));
    }

    private Ledger missed(Ledger ledger) {
        return ledger.forgetting(task.change().missedRequests());
    }

    private Ledger with(WriteTask one, Ledger before, Verdict kind, byte[] outcome) {
        Ledger ledger = before;
        for (VersionId replaced : one.change().replacedWrites()) {
            WriteRequest request = WriteRequest.retry(replaced, beganMillis);
            if (ledger.judge(request) == Verdict.NEW) {
                ledger = ledger.with(new Ledger.Entry(replaced, request.timeMillis(), Verdict.DONE));
            }
        }
        WriteRequest own = requestOf(one);
        long timeMillis = kind == Verdict.REFUSED ? own.refusedMillis(beganMillis) : own.timeMillis();
        return ledger.with(new Ledger.Entry(one.write(), timeMillis, kind, outcome));
    }

    /**
     * Trims the ledger of this value. The writes that the value names keep their outcomes, even if their slots have moved on. So do those
     * from before a forced view, by which a node that returns finds out that the cluster has had its values.
     */
    Ledger trimmed(Ledger ledger, RegisterValue of) {
        return ledger.oneForEachSlot(entry -> requests.containsKey(entry.id())
                        || of.names(entry.id())
                        || entry.timeMillis() < historyBeganMillis)
                .trimmed(mostEntries, beganMillis, requests::containsKey, historyBeganMillis);
    }
}
