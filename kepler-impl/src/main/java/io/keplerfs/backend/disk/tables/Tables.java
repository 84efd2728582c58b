package io.keplerfs.backend.disk.tables;

import com.google.common.primitives.Longs;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.OpenSegments;
import java.sql.SQLException;
import java.util.List;

/** One connection, and the tables that keep something in memory or in the commit log. For the others see {@link SqlTable}. */
public record Tables(
        SqlConnection sql,
        RegisterTable registers,
        PendingWriteTable pendingWrites,
        SettingTable settings,
        DigestTable digests,
        LoggedValues values,
        WipeTable wipes) {
    public static Tables over(SqlConnection sql, OpenSegments segments) {
        return over(sql, segments, new RegisterCache());
    }

    /** @param cache shared by all connections of a store */
    public static Tables over(SqlConnection sql, OpenSegments segments, RegisterCache cache) {
        LoggedValues values = new LoggedValues(sql, segments);
        DigestTable digests = new DigestTable(sql);
        RegisterTable registers = new RegisterTable(sql, digests, values, cache);
        return new Tables(
                sql,
                registers,
                new PendingWriteTable(sql, values),
                new SettingTable(sql),
                digests,
                values,
                new WipeTable(sql));
    }

    /** Commits the open transaction, which has all groups of the log before this position. */
    public void commitAt(long position, Disk disk) throws SQLException {
        try {
            digests.flush();
            values.flush();
            lookForPendingWrites();
            sql.updateUnlogged(SettingTable.PUT, List.of(CommitLog.POSITION, Longs.toByteArray(position)));
        } catch (MetadataException failed) {
            throw failed.sqlCause();
        }
        disk.commit(() -> sql.run("COMMIT"));
    }

    /** Call it only while all changes are durable. */
    public void lookForPendingWrites() {
        registers.cache().notePendingWrites(!pendingWrites.isEmpty());
    }

    /** Discards the open transaction, if there is one. */
    public void rollBack() {
        digests.discard();
        values.discard();
        wipes.discard();
        sql.rollBack();
    }
}
