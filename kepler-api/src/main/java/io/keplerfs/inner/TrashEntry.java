package io.keplerfs.inner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * Tells whether an entry in the trash of uploads may still come back. It is <i>superseded</i> once a later file has had its key. It then
 * expires like any other entry, but never comes back. Sweeps and nodes share these rules.
 */
@NullMarked
public final class TrashEntry {
    /** This note has the version of its entry, so that it means nothing on a copy. */
    private static final String SUPERSEDED = "superseded-in-trash";

    /** This note has the version of the later file. So each further file changes the notes, which stops the copy of a sweep. */
    private static final String LATER_FILE = "superseded-by";

    private static final String RESERVATION = "reserved-by-sweep";

    /** An empty entry with these notes holds the place of a file that a sweep is moving. */
    public static final Notes OF_RESERVATION = Notes.NONE.with(RESERVATION, "true");

    private static final int HASH_BITS = 31;

    private TrashEntry() {}

    /**
     * A restore by hand gives an entry a new version, and keeps the mark of its former one. A mark without a later file may instead have
     * been inherited by a copy, so it counts only if the id proves a restore.
     */
    public static boolean isSuperseded(FileInfo entry, boolean hasRestoredId) {
        return entry.notes().pairs().containsKey(SUPERSEDED)
                && (isSuperseded(entry.version(), entry.notes())
                        || (entry.notes().pairs().containsKey(LATER_FILE)
                                ? !namesOriginal(entry.version())
                                : hasRestoredId));
    }

    /** A copy is another file, so it does not get the mark. */
    public static Notes withoutMark(Notes notes) {
        return notes.without(SUPERSEDED).without(LATER_FILE);
    }

    public static boolean isSuperseded(VersionId entry, Notes notes) {
        return entry.toString().equals(notes.pairs().get(SUPERSEDED));
    }

    public static boolean isReservation(FileInfo entry) {
        return entry.sizeBytes() == 0 && entry.notes().pairs().containsKey(RESERVATION);
    }

    /** Adds the mark to the notes of an entry. */
    public static Notes superseded(VersionId entry, Notes notes, VersionId laterFile) {
        return notes.with(SUPERSEDED, entry.toString()).with(LATER_FILE, laterFile.toString());
    }

    /**
     * Makes the id of the copy that a sweep puts into the trash.
     *
     * <pre>
     * the 62 random bits = first 31 bits of SHA-256("trash " milliseconds)  first 31 bits of SHA-256(original id " " milliseconds)
     * </pre>
     */
    public static VersionId idOfCopy(VersionId original, long nowMillis) {
        return VersionId.notBefore(nowMillis, (checkOf(nowMillis) << HASH_BITS) | hash(original + " " + nowMillis));
    }

    /** Whether {@link #idOfCopy} has made this id for this original. */
    public static boolean isCopyOf(VersionId entry, VersionId original) {
        return entry.notBeforeMillis().stream().anyMatch(millis -> entry.equals(idOfCopy(original, millis)));
    }

    /**
     * Whether the current file of a key is another one than the original of its entry. The ids of earlier releases and of restores name no
     * original. Then the times decide, because an original is older than its copy.
     *
     * @param file must have been read after the entry
     */
    public static boolean isSupersededBy(VersionId entry, VersionId file, boolean isFileLater) {
        return namesOriginal(entry) ? !isCopyOf(entry, file) : isFileLater;
    }

    private static boolean namesOriginal(VersionId entry) {
        long check = (entry.uuid().getLeastSignificantBits() >>> HASH_BITS) & ((1L << HASH_BITS) - 1);
        return entry.notBeforeMillis().stream().anyMatch(millis -> check == checkOf(millis));
    }

    private static long checkOf(long millis) {
        return hash("trash " + millis);
    }

    private static long hash(String text) {
        return ByteBuffer.wrap(Hashes.sha256().digest(text.getBytes(UTF_8))).getLong() >>> (Long.SIZE - HASH_BITS);
    }
}
