package io.keplerfs.files.fast;

import io.keplerfs.Conflict;
import io.keplerfs.Notes;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Decides what becomes of a fast delete that has lost against a later version. */
final class LostDeletes {
    private LostDeletes() {}

    /**
     * Whether the winner is a version from before the delete, or may be built on one, as an append or a conditional put is.
     * Otherwise the file is as it would be if the delete had arrived in time.
     */
    static boolean isConflict(RegisterValue delete, RegisterValue winner) {
        WriteTime deleted = Manifest.writtenOf(delete);
        if (winner.absent() || deleted.isTakenOver()) {
            return false;
        } else if (precedesEveryAttempt(winner, delete)) {
            return true;
        } else if (Manifest.isFast(winner)
                || winner.overwrittenAt() == winner.time()
                || winner.ancestors().isEmpty()) {
            return false;
        }
        // After a crash, the ballot of an earlier version can be ahead of the time.
        long after = delete.ancestors().stream()
                .mapToLong(known -> known.time() + 1)
                .reduce(HybridClock.stamp(deleted.clusterMillis() + 1), Math::max);
        boolean isOverwrittenSince = winner.overwrittenAt() >= after;
        // The ballot of a fast put has the time of its delivery. Only its id tells that it was not taken earlier.
        boolean isCreatedSince = winner.forgottenUpTo() == 0
                && !winner.namesAllSince(after)
                && winner.ancestors().stream()
                        .allMatch(past -> past.id().notBeforeMillis().orElse(0) > deleted.clusterMillis());
        return !isOverwrittenSince && !isCreatedSince;
    }

    /** A delete that may be a repetition also gives way to an earlier version whose ballot is ahead of the time, as after a crash. */
    private static boolean precedesEveryAttempt(RegisterValue winner, RegisterValue delete) {
        long firstAttemptMillis = Math.min(
                delete.id().notBeforeMillis().orElse(0),
                Manifest.writtenOf(delete).clusterMillis());
        return Manifest.writtenOf(winner).clusterMillis() < firstAttemptMillis && !Manifest.follows(winner, delete);
    }

    /** The empty version that stands for the delete in a conflict. Every release can list, read and drop it. */
    static RegisterValue asLoser(RegisterValue delete) {
        Manifest empty = new Manifest(
                delete.id(),
                0,
                OptionalLong.empty(),
                Manifest.writtenOf(delete),
                Conflict.DELETE_CONTENT_TYPE,
                Map.of(),
                Notes.NONE,
                new Manifest.Inline(new byte[0]).withoutCrc());
        return new RegisterValue(delete.id(), delete.time(), List.of(), 0, false, empty.toBytes());
    }
}
