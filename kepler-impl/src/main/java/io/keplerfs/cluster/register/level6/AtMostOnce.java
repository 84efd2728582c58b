package io.keplerfs.cluster.register.level6;

import io.keplerfs.cluster.register.level6.Memories.Memory;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteFateResult.Fate;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;

/**
 * Decides whether a write has happened already: its attempts and the promises of a majority go in, and a verdict comes out. It has no
 * clock, network or thread. The package tells its rules.
 *
 * @param attempts the accepts of this node that an owner may have taken
 * @param sends number of all its accepts, also of those that can never be chosen
 */
public record AtMostOnce(Write write, List<Attempt> attempts, int sends, Findings findings) {
    public static final long NEVER = Long.MAX_VALUE;
    /** The nodes tell each other the time of the cluster once a second. */
    private static final long CLOCKS_DIFFER_MILLIS = 1_000;

    /** How far the time in an id can be ahead, because the clock of its maker was wrong. */
    private static final Duration MOST_AHEAD = Duration.ofDays(1);

    /**
     * @param timeOfId when the id was made, 0 if it does not tell
     * @param unconditional whether the write depended on no value when it began
     * @param isRetry whether the caller says that this or another node may have tried it before
     * @param withdrawn whether an owner may remember an attempt of it that can never be chosen
     */
    public record Write(VersionId id, long timeOfId, boolean unconditional, boolean isRetry, boolean withdrawn) {}

    /**
     * @param chosen whether a majority has accepted it
     * @param newestOfMajority the time above which some majority had accepted nothing but this attempt
     */
    public record Attempt(Ballot ballot, long stage, boolean chosen, long newestOfMajority) {}

    /**
     * What earlier prepare rounds have shown.
     *
     * @param repeated whether a repetition of the write has arrived before it
     * @param newestBefore no write that had happened when this one began has a later time
     * @param neverBefore the write has not happened under a ballot below this time
     * @param doubtSince takes the place of attempts that can never be chosen, because a repetition through another node still can
     */
    public record Findings(boolean repeated, long newestBefore, long neverBefore, long doubtSince) {
        public static final Findings NONE = new Findings(false, NEVER, 0, NEVER);

        /** Whether another node may have sent the write. */
        public boolean leaveDoubt() {
            return repeated || doubtSince != NEVER;
        }

        public Findings asRepeated() {
            return new Findings(true, newestBefore, neverBefore, doubtSince);
        }
    }

    public enum Verdict {
        /** No owner can have accepted the write. */
        NEW,
        /** It seemed new, but an owner remembers it. The next round asks as a retry does. */
        REPEATED,
        /** Rules a, b and e. */
        HAPPENED,
        /** Rule c. */
        UNKNOWN,
        /** Rule d, while an earlier attempt may still surface. */
        NOT_YET,
        /** Rule d, and the earlier attempts are over for good. */
        OVER
    }

    public record Step(Verdict verdict, Fate fate, Findings findings) {}

    /**
     * @param current the value that the promises tell
     * @param ballot the ballot that they promise
     * @param isNew whether nobody can have repeated the write before that ballot
     * @param isSettled whether a majority agrees on a ballot that is not below any attempt, so that none can surface
     */
    public Step judge(Memories promises, RegisterValue current, Ballot ballot, boolean isNew, boolean isSettled) {
        Fate fate = fate(promises, current);
        Verdict verdict = mayHaveBeenAccepted()
                ? ofRetry(fate, promises, current, isSettled)
                : ofFirstAttempt(promises, current, isNew);
        boolean neverHappened = (verdict == Verdict.NOT_YET || verdict == Verdict.OVER) && !isRepeated();
        return new Step(
                verdict,
                fate,
                new Findings(
                        findings.repeated || verdict == Verdict.REPEATED,
                        verdict == Verdict.REPEATED
                                ? findings.newestBefore
                                : Math.min(findings.newestBefore, current.time()),
                        neverHappened ? ballot.time() : findings.neverBefore,
                        verdict == Verdict.OVER ? ballot.time() : findings.doubtSince));
    }

    private Verdict ofFirstAttempt(Memories promises, RegisterValue current, boolean isNew) {
        boolean isRemembered = promises.answers().values().stream().anyMatch(Memory::knowsWrite);
        // The owners may remember a withdrawn attempt. But a repetition may have happened too, unless it would be in
        // the value.
        boolean knowsItsAttempts = write.withdrawn
                && isNew
                && !current.names(write.id)
                && !(write.unconditional && promises.isMajorityOfAny(promises.told(Memory::knowsWrite)));
        return isRemembered && !knowsItsAttempts ? Verdict.REPEATED : Verdict.NEW;
    }

    private Verdict ofRetry(Fate fate, Memories promises, RegisterValue current, boolean isSettled) {
        if (isChosen() || fate == Fate.CURRENT || fate == Fate.SUPERSEDED) {
            return Verdict.HAPPENED;
        } else if (fate == Fate.PERHAPS) {
            return isOverwritten(promises, current) ? Verdict.HAPPENED : Verdict.UNKNOWN;
        } else if (hasArrivedBefore(promises)) {
            return Verdict.REPEATED;
        }
        return !isRepeated() && isSettled ? Verdict.OVER : Verdict.NOT_YET;
    }

    /**
     * Whether an owner remembers the write although it has accepted none of this node's attempts. An attempt that has skipped the promises
     * of the other owners has not asked them about a repetition.
     */
    private boolean hasArrivedBefore(Memories promises) {
        if (isRepeated() || write.withdrawn || sends > attempts.size()) {
            return false;
        }
        return promises.answers().values().stream()
                .filter(Memory::knowsWrite)
                .anyMatch(promise ->
                        attempts.stream().allMatch(attempt -> promise.accepted().compareTo(attempt.ballot) < 0));
    }

    /** Rules a to d. */
    public Fate fate(Memories promises, RegisterValue current) {
        if (current.id().equals(write.id)) {
            return Fate.CURRENT;
        } else if (current.descendsFrom(write.id)) {
            return Fate.SUPERSEDED;
        } else if (current.namesAllSince(lowestBallotTime())) {
            return Fate.NEVER;
        } else if (isForgotten(current.forgottenUpTo())) {
            return Fate.PERHAPS;
        }
        // A write that has happened was accepted by a majority, itself or in the ancestors of a later value.
        boolean possible = promises.isMajorityOfAny(
                promises.told(promise -> !mayKnow(promise)).negate());
        return possible && !current.namesAllSince(findings.neverBefore) ? Fate.PERHAPS : Fate.NEVER;
    }

    /**
     * Rule e. Whether an unconditional write has happened since this one began, which is unconditional too. If this one never was
     * current, it counts as the write just before that one, and nobody can tell the difference. The owners that have answered must be
     * enough for the doubt, so that a later retry does not take the write for a new one.
     */
    private boolean isOverwritten(Memories promises, RegisterValue current) {
        boolean mayBeKnown =
                isForgotten(current.forgottenUpTo()) || promises.isMajorityOfAny(promises.told(this::mayKnow));
        return write.unconditional && !write.isRetry && mayBeKnown && current.overwrittenAt() > newestBefore(promises);
    }

    private long newestBefore(Memories promises) {
        return attempts.stream()
                .map(attempt -> Math.max(
                        attempt.ballot.time(),
                        isOnlyAttemptOnMajority(attempt, promises) ? 0 : attempt.newestOfMajority))
                .reduce(findings.newestBefore, Math::min);
    }

    /**
     * Whether a majority remembers the write although it was sent once. They have accepted that ballot, or a proposer has found it to
     * be the highest of a majority. So it is above all that had happened before.
     */
    private boolean isOnlyAttemptOnMajority(Attempt attempt, Memories promises) {
        return sends == 1
                && !isRepeated()
                && !write.withdrawn
                && attempt.stage == promises.stage()
                && promises.sets().size() == 1
                && promises.isMajorityOfAny(promises.told(Memory::knowsWrite));
    }

    private boolean isChosen() {
        return attempts.stream().anyMatch(Attempt::chosen);
    }

    private boolean mayHaveBeenAccepted() {
        return !attempts.isEmpty() || write.isRetry || findings.leaveDoubt();
    }

    /** Whether a write on a cached promise may be a copy of an earlier request. Only a prepare round can tell then. */
    public static boolean mayBeRepetition(
            VersionId write, boolean namesItsBase, RegisterValue current, long nowMillis) {
        boolean namesEveryWrite = current.forgottenUpTo() == 0 && current.overwrittenAt() == 0;
        return (namesEveryWrite || namesItsBase) ? current.names(write) : !isRuledOut(write, current, nowMillis);
    }

    /** Whether the ancestors prove that a write has not led to this value. An id from a clock that is over a second ahead proves nothing. */
    private static boolean isRuledOut(VersionId write, RegisterValue value, long nowMillis) {
        long madeMillis = write.notBeforeMillis().orElse(0);
        if (value.names(write) || madeMillis > nowMillis + CLOCKS_DIFFER_MILLIS) {
            return false;
        }
        long made = HybridClock.stamp(madeMillis);
        long earliest = HybridClock.stamp(Math.max(0, madeMillis - CLOCKS_DIFFER_MILLIS));
        boolean mayBeOverwritten = value.overwrittenAt() > 0 && value.overwrittenAt() >= earliest;
        // A write can be older than its id. If it was left out of the ancestors, forgottenUpTo has the time of that id.
        return value.namesAllSince(earliest)
                || (value.namesAllSince(made) && value.forgottenUpTo() < made && !mayBeOverwritten);
    }

    private boolean isRepeated() {
        return write.isRetry || findings.repeated;
    }

    private boolean mayKnow(Memory promise) {
        return promise.knowsWrite() || isForgotten(promise.forgottenUpTo());
    }

    /**
     * Whether this write can be among those that were forgotten. Their {@link RegisterValue.PastWrite#latestTime} is not below
     * the first ballot they were sent with, nor below the time in their ids. The id tells more if the ballot is that of a
     * cached promise, which can be older than many writes of other nodes.
     */
    private boolean isForgotten(long forgottenUpTo) {
        return forgottenUpTo > 0 && forgottenUpTo >= write.timeOfId && forgottenUpTo >= firstSent();
    }

    /** Since when an owner may have accepted this write. Of attempts through other nodes, only the id tells the time. */
    private long firstSent() {
        long first = isRepeated() ? write.timeOfId : findings.doubtSince;
        for (Attempt attempt : attempts) {
            first = Math.min(first, attempt.ballot.time());
        }
        return first;
    }

    /** The lowest ballot time under which an owner may have accepted this write. The time in its id can be ahead of that. */
    private long lowestBallotTime() {
        return isRepeated() ? Math.max(0, firstSent() - HybridClock.stamp(MOST_AHEAD.toMillis())) : firstSent();
    }
}
