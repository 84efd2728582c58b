package io.keplerfs.disk;

import io.keplerfs.wire.WireWriter;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;

/** All tables, as one connection sees them. */
record Tables(
        SqlConnection sql,
        RegisterTable registers,
        ChunkTable chunks,
        ReferenceTable references,
        QueueTable queue,

        PendingWriteTable pendingWrites,
        PeerTable peers,
        SettingTable settings,
        DigestTable digests,
        LoggedValues values) {
    static Tables over(SqlConnection sql, OpenSegments segments) {
        LoggedValues values = new LoggedValues(sql, segments);
        DigestTable digests = new DigestTable(sql);
        return new Tables(
                sql,
                new RegisterTable(sql, digests, values, new HashMap<>()),
                new ChunkTable(sql, digests),
                new ReferenceTable(sql, digests),
                new QueueTable(sql),
                new PendingWriteTable(sql, values),
                new PeerTable(sql),
                new SettingTable(sql),
                digests,
                values);
    }

    /** Commits the open transaction, which has all groups of the log before this position. */
    void commitAt(long position, Disk disk) throws SQLException {
        try {
            digests.flush();
            sql.updateUnlogged(
                    SettingTable.PUT,
                    List.of(CommitLog.POSITION, new WireWriter().int64(position).toBytes()));
        } catch (MetadataException failed) {
            throw failed.sqlCause();
        }
        disk.commit(sql);
        registers.recent().clear();
    }

    /** Discards the open transaction, if there is one. */
    void rollBack() {
        registers.recent().clear();
        digests.discard();
        sql.rollBack();
    }
}
