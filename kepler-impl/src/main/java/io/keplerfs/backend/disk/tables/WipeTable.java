package io.keplerfs.backend.disk.tables;

import com.google.common.primitives.Longs;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.spi.RegisterKey;
import java.util.List;
import java.util.Optional;

/**
 * Keeps what the {@link io.keplerfs.backend.disk.Wiper} must know after a restart. Earlier releases must open the database, so
 * these are settings, each of one long. Used by one thread at a time.
 *
 * <pre>
 * "deleted since"    time of the first deletion since the last pass began. Missing if there was none
 * "wiping"           1 during a pass, otherwise 0. Missing if an earlier release has made the directory, which needs a pass too
 * "wiped SEGMENT"    the live bytes of a closed segment when it was wiped. They fall with each value that dies
 * </pre>
 */
public final class WipeTable {
    private static final String DELETED_SINCE = "deleted since";
    private static final String WIPING = "wiping";
    private static final String REMOVE = "DELETE FROM settings WHERE name = ?";

    private final SqlConnection sql;
    private final SettingTable settings;

    /** Whether {@link #DELETED_SINCE} is known to exist, which spares all but the first deletion a query. */
    private boolean isNoted;

    public WipeTable(SqlConnection sql) {
        this.sql = sql;
        this.settings = new SettingTable(sql);
    }

    /** Records that a new database has nothing to wipe. It has no commit log yet. */
    public void create() {
        sql.updateUnlogged(SettingTable.PUT, List.of(WIPING, Longs.toByteArray(0)));
    }

    /** Records that the open transaction leaves deleted data on the disk. */
    public void noteDeletion(long nowMillis) {
        if (!isNoted && settings.find(DELETED_SINCE).isEmpty()) {
            settings.put(DELETED_SINCE, Longs.toByteArray(nowMillis));
        }
        isNoted = true;
    }

    void noteReplacement(RegisterKey key, long nowMillis) {
        if (!isNoted && !isRenewedWhileIdle(key)) {
            noteDeletion(nowMillis);
        }
    }

    /** Leases, counts and the states of sweeps hold no content, so their old values wait for a pass that has another cause. */
    private static boolean isRenewedWhileIdle(RegisterKey key) {
        return key.bucket().startsWith(ReservedNotes.SYSTEM_BUCKET)
                || key.bucket().equals("$usage")
                || (key.bucket().startsWith(UploadPath.TRASH) && key.key().startsWith(UploadPath.STATES));
    }

    /** Forgets what it knows of the table, when SQLite rolls back. */
    void discard() {
        isNoted = false;
    }

    /** Whether a pass is unfinished, or something was deleted at this time or before. A later time than now was a wrong one. */
    public boolean isDue(long untilMillis, long nowMillis) {
        return number(WIPING).orElse(1L) != 0
                || number(DELETED_SINCE)
                        .filter(since -> since <= untilMillis || since > nowMillis)
                        .isPresent();
    }

    /** Later deletions count for the next pass. */
    public void beginPass() {
        sql.update(REMOVE, DELETED_SINCE);
        isNoted = false;
        settings.put(WIPING, Longs.toByteArray(1));
    }

    public void endPass() {
        settings.put(WIPING, Longs.toByteArray(0));
    }

    /** Makes a pass due at once. */
    public void demandPass() {
        sql.update(REMOVE, WIPING);
    }

    public boolean isWiped(long segment, long liveBytes) {
        return number(nameOf(segment)).equals(Optional.of(liveBytes));
    }

    public void noteWiped(long segment, long liveBytes) {
        settings.put(nameOf(segment), Longs.toByteArray(liveBytes));
    }

    public void forget(long segment) {
        sql.update(REMOVE, nameOf(segment));
    }

    /** Makes the next pass look at every segment. */
    static void forgetAll(SqlConnection sql) {
        sql.update("DELETE FROM settings WHERE name >= 'wiped ' AND name < 'wiped!'");
    }

    /** What a whole value or a split adds to the live bytes of its segment. 0 if no row points to it. */
    public int liveBytes(LogEntry.Kept value, LogSpan span) {
        long position = value instanceof LogEntry.Fast fast
                ? sql.number("SELECT log_position FROM intents" + PendingWriteTable.THIS_WRITE, fast.key(), fast.id())
                : sql.number("SELECT log_position FROM files" + RegisterTable.THIS_KEY, value.key());
        return position == span.position() ? LoggedValues.weight(value.key(), span) : 0;
    }

    private static String nameOf(long segment) {
        return "wiped " + segment;
    }

    private Optional<Long> number(String name) {
        return settings.find(name).filter(bytes -> bytes.length == Long.BYTES).map(Longs::fromByteArray);
    }
}
