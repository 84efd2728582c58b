package io.keplerfs.files.fast;

import io.keplerfs.Conflict;
import io.keplerfs.Notes;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Decides what becomes of a fast delete that has lost against a later version. */
final class LostDeletes {
    /** The clocks of two nodes differ by less. */
    static final long CLOCK_MARGIN_MILLIS = 1_000;

    private LostDeletes() {}

    /**
     * Whether the file is as it would be if the delete had arrived in time. Otherwise the winner may be a version from before the delete,
     * or be built on one, as an append or a conditional put is. The delete then becomes a conflict.
     */
    static boolean hasLostNothing(RegisterValue delete, RegisterValue winner) {
        WriteTime deleted = Manifest.writtenOf(delete);
        return winner.absent()
                || deleted.isTakenOver()
                || winner.descendsFrom(delete.id())
                || freshAt(winner) > deleted.clusterMillis() + CLOCK_MARGIN_MILLIS;
    }

    /** A value of format level 6 keeps no such time. It only tells whether its own write has depended on no version. */
    private static long freshAt(RegisterValue value) {
        boolean isFresh = Manifest.isFast(value) || value.isOverwrite();
        return value.freshAt() == 0 && isFresh ? Manifest.writtenOf(value).clusterMillis() : value.freshAt();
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
