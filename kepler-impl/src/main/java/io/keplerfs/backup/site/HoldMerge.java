package io.keplerfs.backup.site;

import io.keplerfs.Hold;
import java.time.Instant;

/**
 * Adds the hold that a file has elsewhere to the one that it has here. It ends no hold, because that may have been placed here. It makes
 * none longer in COMPLIANCE than one of the sides has it, because nobody could take that back.
 */
public record HoldMerge(Hold ours, Hold theirs, Instant now) {
    /** The hold that the file gets. */
    public Hold result() {
        boolean takesTheirs = !retains(ours, theirs) && (retains(theirs, ours) || !runs(ours));
        return (takesTheirs ? theirs : ours).withLegal(ours.legal() || theirs.legal());
    }

    public boolean changesNothing() {
        return result().equals(ours);
    }

    /** Whether the other side has a legal hold or a running retention that the file lacks now. */
    public boolean isWeakerHere() {
        return (theirs.legal() && !ours.legal()) || (runs(theirs) && !retains(ours, theirs));
    }

    /** Whether the change needs the right to override a retention. */
    public boolean changesMode() {
        return ours.mode() == Hold.Mode.GOVERNANCE && result().mode() == Hold.Mode.COMPLIANCE;
    }

    /** False if one retention is longer and the other is stricter. The file then keeps its own. */
    public boolean isWhole() {
        return !runs(theirs) || retains(result(), theirs);
    }

    private boolean runs(Hold hold) {
        return hold.until().isAfter(now);
    }

    /** Whether the first retention is at least as long and as strict as the second. */
    private static boolean retains(Hold one, Hold other) {
        return one.mode().compareTo(other.mode()) >= 0 && !one.until().isBefore(other.until());
    }
}
