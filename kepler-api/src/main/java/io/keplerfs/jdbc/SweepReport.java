package io.keplerfs.jdbc;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Says what one sweep of an {@link UploadSweeper} has found and done, or what a dry run would do. Immutable.
 *
 * <p>Each list has the first 1,000 keys of its count. The lists of {@link UploadSweeper#lastSweep} are empty.
 */
public final class SweepReport {
    /** What a sweep counts. The names are stored in the notes of its state. */
    enum Count {
        FILES,
        UNUSED,
        UNCLAIMED,
        TRASHED,
        RESTORED,
        DELETED,
        MISSING,
        ASKED_FOR,
        ERASED,
        HELD,
        SPARED,
        OPEN_ERASURES,
        UNCONFIRMED_ERASURES,
        TRASH_FILES,
        TRASH_BYTES;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Instant time;
    private final Duration duration;
    private final Map<Count, Long> counts;
    private final Map<Count, List<String>> keys;
    private final String problem;

    SweepReport(
            Instant time, Duration duration, Map<Count, Long> counts, Map<Count, List<String>> keys, String problem) {
        this.time = time;
        this.duration = duration;
        this.counts = Map.copyOf(counts);
        this.keys = Map.copyOf(keys);
        this.problem = problem;
    }

    /** Describes a sweep that has not begun. */
    static SweepReport failed(Instant now, String problem) {
        SweepTally nothing = new SweepTally();
        nothing.stopBecause(problem);
        return nothing.report(now, now);
    }

    SweepReport withOpenErasures(long open) {
        Map<Count, Long> changed = new HashMap<>(counts);
        changed.put(Count.OPEN_ERASURES, open);
        return new SweepReport(time, duration, changed, keys, problem);
    }

    /** When the sweep began. */
    public Instant time() {
        return time;
    }

    /** How long it took, with the pauses that it leaves to other calls. */
    public Duration duration() {
        return duration;
    }

    /** Why the sweep has left work undone, and what to do about that. Empty if it was sound and complete. */
    public Optional<String> problem() {
        return Optional.of(problem).filter(text -> !text.isEmpty());
    }

    /** How many files it has found below the path. */
    public long files() {
        return count(Count.FILES);
    }

    /**
     * How many of these have gone out of use, and are old enough for the trash. In a confirmed sweep, these are all old files that no row
     * names.
     */
    public long unused() {
        return count(Count.UNUSED);
    }

    /** The keys of {@link #unused()}. */
    public List<String> unusedKeys() {
        return keysOf(Count.UNUSED);
    }

    /**
     * How many old files no row names, although the query has never returned their keys. They come from a crash, or belong to a table that
     * the query lacks. They stay where they are until a sweep is {@linkplain UploadSweeper#confirm confirmed}.
     */
    public long unclaimed() {
        return count(Count.UNCLAIMED);
    }

    /** The keys of {@link #unclaimed()}. */
    public List<String> unclaimedKeys() {
        return keysOf(Count.UNCLAIMED);
    }

    /** How many files it has moved to the trash. It is 0 if the keys looked wrong. */
    public long trashed() {
        return count(Count.TRASHED);
    }

    /** How many files it has brought back from the trash, because a row names them again. */
    public long restored() {
        return count(Count.RESTORED);
    }

    /** The keys of {@link #restored()}. */
    public List<String> restoredKeys() {
        return keysOf(Count.RESTORED);
    }

    /** How many files it has deleted from the trash for good. */
    public long deleted() {
        return count(Count.DELETED);
    }

    /** The keys of {@link #deleted()}. */
    public List<String> deletedKeys() {
        return keysOf(Count.DELETED);
    }

    /** How many keys the rows name whose file is neither below the path nor in the trash. */
    public long missing() {
        return count(Count.MISSING);
    }

    /** The keys of {@link #missing()}. */
    public List<String> missingKeys() {
        return keysOf(Count.MISSING);
    }

    /**
     * How many files of the trash downloads still ask for, although the query does not return their keys. The query may lack their rows, so
     * they stay for up to twelve times {@link UploadSweeper#withKeep keep}.
     */
    public long askedFor() {
        return count(Count.ASKED_FOR);
    }

    /** The keys of {@link #askedFor()}. */
    public List<String> askedForKeys() {
        return keysOf(Count.ASKED_FOR);
    }

    /** How many files it has {@linkplain UploadSweeper#erase erased}. */
    public long erased() {
        return count(Count.ERASED);
    }

    /** The keys of {@link #erased()}. */
    public List<String> erasedKeys() {
        return keysOf(Count.ERASED);
    }

    /** How many files a hold has kept from an erasure. A sweep erases them when the hold has ended. */
    public long held() {
        return count(Count.HELD);
    }

    /** The keys of {@link #held()}. */
    public List<String> heldKeys() {
        return keysOf(Count.HELD);
    }

    /**
     * How many files an erasure has left because rows named them, as after a soft delete. It stays open while they are in the bucket or the
     * trash, and does not erase them. Delete their rows for good, and {@linkplain UploadSweeper#erase repeat} it.
     */
    public long spared() {
        return count(Count.SPARED);
    }

    /** The keys of {@link #spared()}. */
    public List<String> sparedKeys() {
        return keysOf(Count.SPARED);
    }

    /**
     * How many erasures are not complete. Each waits for the commit of its transaction, for its turn, for its files' time in the trash, for a
     * hold, or for its {@linkplain #spared() spared} files to go.
     */
    public long openErasures() {
        return count(Count.OPEN_ERASURES);
    }

    /**
     * The keys and folders of the open erasures that delete nothing, although they have files. Nobody has noted their commit,
     * as after a crash, or they were ordered under another query, or before a restore. {@linkplain UploadSweeper#erase Repeat} those that are
     * still wanted.
     */
    public List<String> unconfirmedErasures() {
        return keysOf(Count.UNCONFIRMED_ERASURES);
    }

    /** How many files of this path the trash holds after the sweep. */
    public long trashFiles() {
        return count(Count.TRASH_FILES);
    }

    /** The size of {@link #trashFiles()}, without their replicas. */
    public long trashBytes() {
        return count(Count.TRASH_BYTES);
    }

    long count(Count what) {
        return counts.getOrDefault(what, 0L);
    }

    private List<String> keysOf(Count what) {
        return List.copyOf(keys.getOrDefault(what, List.of()));
    }

    @Override
    public String toString() {
        return "SweepReport[" + summary() + (problem.isEmpty() ? "" : ", problem=" + problem) + "]";
    }

    String summary() {
        return "files=" + files() + ", unused=" + unused() + ", trashed=" + trashed() + ", restored=" + restored()
                + ", deleted=" + deleted() + ", missing=" + missing() + ", unclaimed=" + unclaimed() + ", askedFor="
                + askedFor() + ", erased=" + erased() + ", held=" + held() + ", spared=" + spared() + ", openErasures="
                + openErasures();
    }
}
