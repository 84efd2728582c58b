package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Reads the current row of a result. Columns count from 1. A value of a wrong type or length is an SQLException that names the
 * column.
 */
public record SqlRow(ResultSet results) {
    private static final int UUID_BYTES = 16;
    private static final byte[] NONE = new byte[0];

    public long int64(int column) throws SQLException {
        return results.getLong(column);
    }

    public int int32(int column) throws SQLException {
        return results.getInt(column);
    }

    public String text(int column) throws SQLException {
        String text = results.getString(column);
        if (text == null) {
            throw damaged(column, "is NULL");
        }
        return text;
    }

    public byte[] bytes(int column) throws SQLException {
        byte[] bytes = results.getBytes(column);
        return bytes == null ? NONE : bytes;
    }

    ChunkId chunk(int column) throws SQLException {
        return ChunkId.ofHash(sized(column, ChunkId.BYTES));
    }

    NodeId node(int column) throws SQLException {
        return new NodeId(uuid(column));
    }

    public VersionId version(int column) throws SQLException {
        return new VersionId(uuid(column));
    }

    /** Reads three columns: bucket, shard and key. */
    public RegisterKey register(int column) throws SQLException {
        return new RegisterKey(text(column), int32(column + 1), text(column + 2));
    }

    /** Reads two columns, the position and then the length. */
    public LogSpan span(int column) throws SQLException {
        return new LogSpan(int64(column), int32(column + 1));
    }

    /** Reads two columns, the time and then the node. */
    public Ballot ballot(int column) throws SQLException {
        return new Ballot(int64(column), node(column + 1));
    }

    <E extends Enum<E>> E constant(int column, Class<E> type) throws SQLException {
        String name = text(column);
        try {
            return Enum.valueOf(type, name);
        } catch (IllegalArgumentException unknown) {
            throw damaged(column, "is '" + name + "', no " + type.getSimpleName());
        }
    }

    private UUID uuid(int column) throws SQLException {
        ByteBuffer bytes = ByteBuffer.wrap(sized(column, UUID_BYTES));
        return new UUID(bytes.getLong(), bytes.getLong());
    }

    private byte[] sized(int column, int length) throws SQLException {
        byte[] bytes = bytes(column);
        if (bytes.length != length) {
            throw damaged(column, "has " + bytes.length + " bytes, not " + length);
        }
        return bytes;
    }

    private SQLException damaged(int column, String how) throws SQLException {
        return new SQLException(
                "meta.db is damaged: column " + results.getMetaData().getColumnName(column) + " " + how);
    }
}
