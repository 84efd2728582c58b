package io.keplerfs.backup.restore;

import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.backup.site.HoldMerge;
import io.keplerfs.backup.site.Origin;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Gives files the holds of their originals, and remembers whether one may lack its hold. Thread-safe. */
final class RestoredHolds {
    private final boolean hadHolds;
    private final boolean allowsHolds;
    private final boolean hasLastWord;
    private final AtomicBoolean mayLackOne = new AtomicBoolean();

    /**
     * @param hadHolds whether the original bucket allowed holds
     * @param allowsHolds whether the files can get holds
     * @param hasLastWord whether the files that are there keep their holds, because the copies are those of an earlier time
     */
    RestoredHolds(boolean hadHolds, boolean allowsHolds, boolean hasLastWord) {
        this.hasLastWord = hasLastWord;
        this.hadHolds = hadHolds;
        this.allowsHolds = allowsHolds;
    }

    /** Compares the hold of a file with that of its copy. */
    HoldMerge merge(Notes file, Optional<Origin> copy, Instant now) {
        Optional<Hold> saved = copy.flatMap(Origin::hold);
        HoldMerge merge = new HoldMerge(file.hold(), saved.orElse(Hold.NONE), now);
        boolean isPossible = allowsHolds || merge.changesNothing();
        if ((hadHolds && saved.isEmpty()) || !isPossible || !merge.isWhole()) {
            mayLackOne.set(true);
        }
        return isPossible ? merge : new HoldMerge(file.hold(), Hold.NONE, now);
    }

    /** As {@link #merge}, for a file that is there already. */
    HoldMerge mergeWithPresent(Notes file, Optional<Origin> copy, Instant now) {
        return hasLastWord ? new HoldMerge(file.hold(), Hold.NONE, now) : merge(file, copy, now);
    }

    boolean mayLackOne() {
        return mayLackOne.get();
    }
}
