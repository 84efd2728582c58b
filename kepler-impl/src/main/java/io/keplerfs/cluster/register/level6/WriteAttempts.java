package io.keplerfs.cluster.register.level6;

import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.cluster.register.level6.AtMostOnce.Attempt;
import io.keplerfs.cluster.register.level6.AtMostOnce.Findings;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.RegisterValue.PastWrite;
import io.keplerfs.cluster.register.value.WriteFateResult.Fate;
import io.keplerfs.spi.Ballot;
import io.keplerfs.values.VersionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Remembers what the attempts of one write have sent and found, and tells its proposer what follows each prepare round. {@link AtMostOnce}
 * has the rules. Confined to the loop.
 */
public final class WriteAttempts {
    /**
     * What the caller has asked for.
     *
     * @param goesOnInDoubt whether to apply the change if the owners cannot tell whether the write has happened
     * @param sharesAccept whether earlier writes go into the same accept
     */
    public record Asked(AtMostOnce.Write write, boolean requireAll, boolean goesOnInDoubt, boolean sharesAccept) {}

    /**
     * The result of a prepare round.
     *
     * @param current the value that the promises tell
     * @param isNew whether nobody can have repeated the write before this ballot
     * @param isSettled whether a majority agrees on a ballot that is not below any attempt
     * @param wasRefused whether an owner has refused the ballot
     */
    public record Prepared(
            Memories promises,
            RegisterValue current,
            Ballot ballot,
            boolean isNew,
            boolean isSettled,
            boolean wasRefused) {}

    /** What the proposer does next. */
    public enum Next {
        /** It applies the change. No attempt can surface. */
        DECIDE,
        /** It applies the change, although an attempt may still surface. */
        DECIDE_IN_DOUBT,
        /** It treats the write as a new one. */
        BEGIN_ANEW,
        /** It prepares again at once, because an owner remembers the write. */
        ASK_NOW,
        /** It prepares again after a pause. */
        ASK_LATER,
        /** It reports that the write has happened and was replaced. */
        REPORT_SUPERSEDED,
        /** It writes the current value back, and then reports that the write has happened. */
        WRITE_BACK,
        /** It reports the write as indeterminate. */
        REPORT_UNKNOWN,
        /** It lets each write of a shared accept go again by itself. None was sent. */
        SPLIT,
        /** The same after the accept was sent. */
        SPLIT_IN_DOUBT
    }

    public record Step(Next next, Fate fate) {}

    private final VersionId id;
    private final ChangeFunction change;

    /** What each attempt was built on, by the time of its ballot. */
    private final Map<Long, RegisterValue> bases = new HashMap<>();

    private Findings findings = Findings.NONE;

    /** The time of the current value when the owners last could not tell the fate. */
    private long undecidedAt = AtMostOnce.NEVER;

    private int sends;

    public WriteAttempts(VersionId id, ChangeFunction change) {
        this.id = id;
        this.change = change;
    }

    /** Whether another node may have sent the write. */
    public boolean leaveDoubt() {
        return findings.leaveDoubt();
    }

    /** For an attempt before which no owner can have accepted the write. */
    public void forgetFindings() {
        findings = Findings.NONE;
    }

    /** A late copy counts as a retry, so it is not done again if the owners have forgotten writes of its age. */
    public void noteRequest(Optional<ClientRequest> client, long nowMillis) {
        if (!change.namesItsBase() && LateCopies.mayBeOne(client, id, nowMillis)) {
            findings = findings.asRepeated();
        }
    }

    /** An owner has refused an accept because it remembers the write. After a second accept, it may remember the first one. */
    public void noteRefusedAsRepetition() {
        if (sends == 1) {
            findings = findings.asRepeated();
        }
    }

    public void noteBase(Ballot ballot, RegisterValue base) {
        bases.put(ballot.time(), base);
    }

    public void noteSent() {
        sends++;
    }

    /** Whether the write may be a copy of one that has led to this cached value. Only a prepare round can tell then. */
    public boolean mayRepeat(RegisterValue cached, long nowMillis) {
        return AtMostOnce.mayBeRepetition(id, change.namesItsBase(), cached, nowMillis);
    }

    /** Whether these promises tell the fate of the write, so that the proposer need not wait for further ones. */
    public boolean tellFate(Asked asked, List<Attempt> open, Memories promises, RegisterValue current) {
        return new AtMostOnce(asked.write, open, sends, findings).fate(promises, current) != Fate.PERHAPS;
    }

    /** @param open the accepts that an owner may have taken */
    public Step after(Asked asked, List<Attempt> open, Prepared round) {
        AtMostOnce.Step step = new AtMostOnce(asked.write, open, sends, findings)
                .judge(round.promises, round.current, round.ballot, round.isNew, round.isSettled);
        findings = step.findings();
        if (asked.sharesAccept && (findings.repeated() || wasCommittedElsewhere(round.current))) {
            // The fate of that request says nothing about the writes that share this turn.
            return new Step(sends == 0 ? Next.SPLIT : Next.SPLIT_IN_DOUBT, step.fate());
        }
        Next next = switch (step.verdict()) {
            case NEW -> Next.DECIDE;
            case REPEATED -> Next.ASK_NOW;
            case HAPPENED -> confirm(asked, round, step.fate());
            case UNKNOWN -> stayInDoubt(asked, round);
            case NOT_YET -> Next.DECIDE_IN_DOUBT;
            case OVER -> {
                bases.clear();
                yield Next.BEGIN_ANEW;
            }
        };
        return new Step(next, step.fate());
    }

    private boolean wasCommittedElsewhere(RegisterValue current) {
        return timesIn(current).anyMatch(time -> !bases.containsKey(time));
    }

    /** An earlier attempt than the last one may have happened. The change must not remember a value that it has not replaced. */
    private Next confirm(Asked asked, Prepared round, Fate fate) {
        timesIn(round.current)
                .filter(bases::containsKey)
                .findFirst()
                .map(bases::get)
                .ifPresent(change::apply);
        return fate != Fate.CURRENT && !asked.requireAll && round.isSettled ? Next.REPORT_SUPERSEDED : Next.WRITE_BACK;
    }

    /** Rule c. Another round may tell more: an owner that refused this one, or rule e while the key is being written. */
    private Next stayInDoubt(Asked asked, Prepared round) {
        boolean moves = asked.write.unconditional() && round.current.time() != undecidedAt;
        undecidedAt = round.current.time();
        if (asked.goesOnInDoubt) {
            return Next.DECIDE_IN_DOUBT;
        }
        return !asked.write.isRetry() && (moves || round.wasRefused) ? Next.ASK_LATER : Next.REPORT_UNKNOWN;
    }

    /** The times under which this value names the write. */
    private Stream<Long> timesIn(RegisterValue value) {
        return Stream.concat(Stream.of(value.asPastWrite()), value.ancestors().stream())
                .filter(past -> past.id().equals(id))
                .map(PastWrite::time);
    }
}
