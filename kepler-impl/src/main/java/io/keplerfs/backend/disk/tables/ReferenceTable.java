package io.keplerfs.backend.disk.tables;

import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Reference.State;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps references in the table {@code chunk_refs}. Every change also updates {@code chunks.unreferenced_since} in the same
 * transaction, so that the collector finds its chunks without a scan.
 */
interface ReferenceTable extends SqlTable {
    String COLUMNS = "SELECT chunk_id, upload_id, bucket, key, state, since FROM ";
    String SELECT = COLUMNS + "chunk_refs ";
    /** Names the partial index, so that no query scans released references. The condition is that of the index, word for word. */
    String LIVE = "chunk_refs INDEXED BY chunk_refs_live WHERE state <> 'DROPPED' AND ";

    String PUT = "INSERT INTO chunk_refs(chunk_id, upload_id, bucket, key, state, since) VALUES (?, ?, ?, ?, ?, ?)"
            + " ON CONFLICT (chunk_id, upload_id) DO NOTHING";

    @Override
    default List<Reference> references(ChunkId chunk, int limit) {
        String order = " ORDER BY upload_id LIMIT ?";
        List<Reference> found = new ArrayList<>(
                sql().list(COLUMNS + LIVE + "chunk_id = ?" + order, ReferenceTable::fromRow, chunk, limit));
        if (found.size() < limit) {
            String released = SELECT + "WHERE chunk_id = ? AND state = 'DROPPED'" + order;
            found.addAll(sql().list(released, ReferenceTable::fromRow, chunk, limit - found.size()));
        }
        return found;
    }

    @Override
    default Optional<Reference> reference(ChunkId chunk, VersionId upload) {
        return sql().first(SELECT + "WHERE chunk_id = ? AND upload_id = ?", ReferenceTable::fromRow, chunk, upload);
    }

    @Override
    default List<Pin> pins(ChunkId chunk) {
        String query = "SELECT upload_id, bucket, key FROM " + LIVE + "chunk_id = ? ORDER BY upload_id";
        return sql().list(query, row -> pinAt(row, 1), chunk);
    }

    @Override
    default List<Reference> referencesAfter(@Nullable Reference cursor, int limit) {
        String query = SELECT + "WHERE (chunk_id, upload_id) > (?, ?) ORDER BY chunk_id, upload_id LIMIT ?";
        Object chunk = cursor == null ? new byte[0] : cursor.chunk();
        Object upload = cursor == null ? new byte[0] : cursor.pin().upload();
        return sql().list(query, ReferenceTable::fromRow, chunk, upload, limit);
    }

    /** Groups only the oldest references. An upload may have a million chunks, and one row of it is enough. */
    @Override
    default List<Pin> uploadsIn(State state, long untilMillis, int limit) {
        String query = "SELECT upload_id, bucket, key FROM (SELECT upload_id, bucket, key, since FROM chunk_refs"
                + " WHERE state = ? AND since <= ? ORDER BY since LIMIT ?)"
                + " GROUP BY upload_id ORDER BY min(since) LIMIT ?";
        return sql().list(query, row -> pinAt(row, 1), state, untilMillis, limit * 10, limit);
    }

    @Override
    default boolean hasReference(VersionId upload, State state) {
        return sql().exists("SELECT 1 FROM chunk_refs WHERE upload_id = ? AND state = ? LIMIT 1", upload, state);
    }

    @Override
    default boolean pin(ChunkId chunk, Pin pin) {
        add(chunk, pin, State.INTENT);
        return isLive(chunk);
    }

    @Override
    default void copyReference(Reference reference) {
        boolean isNew = add(reference.chunk(), reference.pin(), reference.state());
        if (!isNew && reference.state() == State.REF) {
            String statement = "UPDATE chunk_refs SET state = 'REF', since = ?"
                    + " WHERE chunk_id = ? AND upload_id = ? AND state = 'INTENT'";
            VersionId upload = reference.pin().upload();
            sql().update(statement, nowMillis(), reference.chunk(), upload);
        }
    }

    /** Reads no other reference. Content that many keys share has a million of them, and every other change waits for this one. */
    private boolean add(ChunkId chunk, Pin pin, State state) {
        boolean isNew = sql().update(PUT, chunk, pin.upload(), pin.bucket(), pin.key(), state, nowMillis()) == 1;
        if (isNew && state != State.DROPPED) {
            tables().digests().referenced(chunk, pin.upload());
            sql().update("UPDATE chunks SET unreferenced_since = 0 WHERE id = ? AND unreferenced_since > 0", chunk);
        }
        return isNew;
    }

    @Override
    default Optional<ChunkId> confirm(VersionId upload, @Nullable ChunkId after, int limit) {
        List<ChunkId> chunks = Stream.of(State.INTENT, State.REF)
                .flatMap(state -> in(state, upload, ChunkTable.above(after), limit).stream())
                .sorted()
                .limit(limit)
                .toList();
        chunks.forEach(chunk -> change(chunk, upload, State.REF));
        return chunks.size() < limit ? Optional.empty() : Optional.of(chunks.get(limit - 1));
    }

    @Override
    default List<ChunkId> release(VersionId upload, int limit) {
        List<ChunkId> chunks = new ArrayList<>(in(State.REF, upload, new byte[0], limit));
        chunks.addAll(in(State.INTENT, upload, new byte[0], limit - chunks.size()));
        for (ChunkId chunk : chunks) {
            change(chunk, upload, State.DROPPED);
            tables().digests().released(chunk, upload);
            noteIfUnreferenced(chunk);
        }
        return chunks;
    }

    /** Chunks of the upload's references in this state, by id. The index has them in this order. */
    private List<ChunkId> in(State state, VersionId upload, byte[] after, int limit) {
        String query = "SELECT chunk_id FROM chunk_refs INDEXED BY chunk_refs_by_upload"
                + " WHERE upload_id = ? AND state = ? AND chunk_id > ? ORDER BY chunk_id LIMIT ?";
        return sql().list(query, row -> row.chunk(1), upload, state, after, limit);
    }

    private void change(ChunkId chunk, VersionId upload, State state) {
        String statement = "UPDATE chunk_refs SET state = ?, since = ? WHERE chunk_id = ? AND upload_id = ?";
        sql().update(statement, state, nowMillis(), chunk, upload);
    }

    @Override
    default int removeReferences(ChunkId chunk, int limit) {
        List<Reference> references = references(chunk, limit);
        for (Reference reference : references) {
            VersionId upload = reference.pin().upload();
            if (reference.isLive()) {
                tables().digests().released(chunk, upload);
            }
            sql().update("DELETE FROM chunk_refs WHERE chunk_id = ? AND upload_id = ?", chunk, upload);
        }
        noteIfUnreferenced(chunk);
        return deleted(references.size());
    }

    /** Notes the time if the chunk has just lost its last live reference. */
    private void noteIfUnreferenced(ChunkId chunk) {
        String statement = "UPDATE chunks SET unreferenced_since = ? WHERE id = ?" + ChunkTable.HAS_NO_REFERENCE;
        sql().update(statement, Math.max(1, nowMillis()), chunk);
    }

    @Override
    default int removeDroppedReferences(long untilMillis, int limit) {
        // SQLite 3.55 scans the whole table unless the limited query is nested once more.
        String statement = "DELETE FROM chunk_refs WHERE (chunk_id, upload_id) IN (SELECT * FROM"
                + " (SELECT chunk_id, upload_id FROM chunk_refs"
                + " WHERE state = 'DROPPED' AND since <= ? ORDER BY since, chunk_id, upload_id LIMIT ?))";
        return deleted(sql().update(statement, untilMillis, limit));
    }

    static Reference fromRow(SqlRow row) throws SQLException {
        return new Reference(row.chunk(1), pinAt(row, 2), row.constant(5, State.class), row.int64(6));
    }

    private static Pin pinAt(SqlRow row, int column) throws SQLException {
        return new Pin(row.version(column), row.text(column + 1), row.text(column + 2));
    }
}
