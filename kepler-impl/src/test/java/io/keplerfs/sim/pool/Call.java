package io.keplerfs.sim.pool;

import io.keplerfs.history.Operation;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.VersionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One call about a file, and what its caller has learned. The {@link Caller} fills it in. */
final class Call {
    enum Outcome {
        OPEN,
        DONE,
        /** Its condition did not hold, or its file was missing. */
        REFUSED,
        /** It has failed, and changed nothing. */
        NOTHING,
        /** It may take effect at any later time. */
        MAYBE
    }

    /**
     * What a read has found. A part that the read could not tell is null.
     *
     * @param mark the number of the last change of notes, or 0
     */
    record Seen(
            boolean exists,
            @Nullable List<Integer> records,
            @Nullable VersionId version,
            @Nullable Integer mark) {
        static final Seen ABSENT = new Seen(false, null, null, null);
        static final Seen PRESENT = new Seen(true, null, null, null);

        @Override
        public String toString() {
            if (!exists) {
                return "absent";
            }
            return (records == null ? "present" : Records.describe(records))
                    + (version == null ? "" : " " + version)
                    + (mark == null || mark == 0 ? "" : " mark " + mark);
        }
    }

    /** Counts the calls of its pair, from 1. */
    final int number;

    final Kind kind;
    final Way way;
    /** Which file of the pair it is about. */
    final int file;

    final WholeNode through;
    final long calledNanos;
    /** When its caller began to read what it changes. */
    long baseNanos;

    long returnedNanos = Operation.NEVER;
    /** When a fast write had left the disk of its node. */
    long deliveredNanos = Operation.NEVER;
    /** Until when its node has run a change of a path after the death of the caller, or 0. */
    long abandonedUntilNanos;

    Outcome outcome = Outcome.OPEN;
    /** What it writes or adds. */
    List<Integer> records = List.of();
    /** What a read has found, or what a change expects. Null if it has no condition. */
    @Nullable
    Seen seen;
    /** The date that a read through a bucket has found, or 0. A change of notes through a path sets it to the number of its call. */
    long dateMillis;
    /** Its fencing token, or 0. */
    long token;
    /** The version that it makes, holds or removes, if the caller knows that. */
    @Nullable
    VersionId version;
    /** Whether a copy or a move takes whatever its file has, and writes it to the other file of the pair. */
    boolean transfers;
    /** Whether a copy or move leaves its source, as {@code Bucket.move} does if that has changed. */
    boolean keepsSource;
    /** Whether a move needs a free target. */
    boolean createsTarget;
    /** Whether a removal is about the newest version. */
    boolean removesNewest;
    /** Whether it has failed with a refusal that only a rival or an existing target can explain. */
    boolean isBlocked;
    /** Whether a restore has found the content of its backup in place. */
    boolean findsEqual;
    /** Whether a read is a listing, which may miss a file that changes meanwhile. */
    boolean isListing;
    /** Whether its version must stay when it is replaced. */
    boolean isKept;
    /** Whether one of its requests has failed, so that a move may have left its last step to others. */
    boolean isTroubled;

    /** Whether its cluster kept the outcomes of writes when it began, which it does from format level 7. */
    boolean hasLedger;

    /** Whether it has sent a write to its node. */
    boolean hasWritten;

    String remarks = "";

    Call(int number, Kind kind, Way way, int file, WholeNode through, long calledNanos) {
        this.number = number;
        this.kind = kind;
        this.way = way;
        this.file = file;
        this.through = through;
        this.calledNanos = calledNanos;
        this.baseNanos = calledNanos;
    }

    boolean mayHaveChanged() {
        return kind != Kind.READ && outcome != Outcome.REFUSED && outcome != Outcome.NOTHING;
    }

    /** The time after which it has no effect. */
    long endNanos() {
        if (outcome == Outcome.MAYBE || (kind == Kind.MOVE && isTroubled && outcome == Outcome.DONE)) {
            return Operation.NEVER;
        }
        return kind.isFast() && outcome == Outcome.DONE ? deliveredNanos : returnedNanos;
    }

    /** Whether it has made a version through a path, which does not tell the id. */
    boolean isStoreOfPath() {
        return way == Way.PATH
                && outcome == Outcome.DONE
                && kind != Kind.READ
                && kind != Kind.DELETE
                && kind != Kind.NOTES;
    }

    /** The file that it writes. */
    int target() {
        return transfers ? 1 - file : file;
    }

    boolean touches(int other) {
        return file == other || transfers;
    }

    /** Whether the two may have taken effect on one file in either order. */
    boolean races(Call other) {
        return other != this
                && (touches(other.file) || other.touches(file))
                && calledNanos <= other.endNanos()
                && other.calledNanos <= endNanos();
    }

    /** Whether it began on the file of the other call while that was running or pending. */
    boolean meets(Call other) {
        long otherEnd =
                other.kind.isFast() && other.outcome == Outcome.DONE ? other.deliveredNanos : other.returnedNanos;
        return races(other) && other.calledNanos <= calledNanos && calledNanos < otherEnd;
    }

    @Override
    public String toString() {
        return "#%d [%.4f, %s] %s %s %s of %s %s%s%s%s %s%s"
                .formatted(
                        number,
                        calledNanos / 1e9,
                        seconds(returnedNanos) + (kind.isFast() ? ", delivered " + seconds(deliveredNanos) : ""),
                        through.name(),
                        way,
                        kind,
                        FilePair.NAMES.get(file),
                        records.isEmpty() ? "" : Records.describe(records),
                        seen == null ? "" : (kind == Kind.READ ? "finds " : " if ") + seen,
                        token == 0 ? "" : " token " + token,
                        version == null ? "" : " as " + version,
                        outcome,
                        remarks);
    }

    private static String seconds(long nanos) {
        return nanos == Operation.NEVER ? "never" : "%.4f".formatted(nanos / 1e9);
    }
}
