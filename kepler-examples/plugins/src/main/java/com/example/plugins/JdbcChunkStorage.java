package com.example.plugins;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;

/** Keeps the chunks of one node in a table of H2 or PostgreSQL. Nodes may share the table, because each has its own rows. */
public final class JdbcChunkStorage implements ChunkStorage {
    private static final String ONE = " WHERE node = ? AND id = ?";

    private final Sql sql;
    private final String node;

    private JdbcChunkStorage(Sql sql, String node) {
        this.sql = sql;
        this.node = node;
    }

    /** Creates the table if it is missing, and returns the space of the node with this label. */
    public static JdbcChunkStorage open(DataSource pool, String node) throws IOException {
        Sql sql = new Sql(pool);
        sql.createTable("kepler_chunks (node VARCHAR(255), id BYTEA, content BYTEA NOT NULL, PRIMARY KEY (node, id))");
        return new JdbcChunkStorage(sql, node);
    }

    /** The node never changes one chunk on two threads, so this needs no upsert. */
    @Override
    public void put(ChunkId id, ByteBuffer bytes) throws IOException {
        byte[] content = new byte[bytes.remaining()];
        bytes.get(content);
        boolean isNew = sql.query("SELECT 1 FROM kepler_chunks" + ONE, row -> true, node, id.bytes())
                .isEmpty();
        if (isNew || sql.update("UPDATE kepler_chunks SET content = ?" + ONE, content, node, id.bytes()) == 0) {
            sql.update("INSERT INTO kepler_chunks VALUES (?, ?, ?)", node, id.bytes(), content);
        }
    }

    @Override
    public boolean read(ChunkId id, int offset, ByteBuffer into) throws IOException {
        String query = "SELECT SUBSTRING(content FROM ? FOR ?) FROM kepler_chunks" + ONE;
        List<byte[]> found = sql.query(query, row -> row.getBytes(1), offset + 1, into.remaining(), node, id.bytes());
        found.forEach(into::put);
        return !found.isEmpty();
    }

    @Override
    public void delete(ChunkId id) throws IOException {
        sql.update("DELETE FROM kepler_chunks" + ONE, node, id.bytes());
    }

    @Override
    public Set<ChunkId> list(String prefix) throws IOException {
        byte[] first = ChunkId.parse(prefix + "0".repeat(62)).bytes();
        byte[] last = ChunkId.parse(prefix + "f".repeat(62)).bytes();
        String query = "SELECT id FROM kepler_chunks WHERE node = ? AND id BETWEEN ? AND ?";
        return Set.copyOf(sql.query(query, row -> ChunkId.ofHash(row.getBytes(1)), node, first, last));
    }
}
