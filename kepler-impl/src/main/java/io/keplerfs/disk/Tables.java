package io.keplerfs.disk;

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
        DigestTable digests) {
    static Tables over(SqlConnection sql) {
        DigestTable digests = new DigestTable(sql);
        return new Tables(
                sql,
                new RegisterTable(sql, digests),
                new ChunkTable(sql, digests),
                new ReferenceTable(sql, digests),
                new QueueTable(sql),
                new PendingWriteTable(sql),
                new PeerTable(sql),
                new SettingTable(sql),
                digests);
    }
}
