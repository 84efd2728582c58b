package io.keplerfs.disk;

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
record ReferenceTable(SqlConnection sql, DigestTable digests) {
    private static final String COLUMNS = "SELECT chunk_id, upload_id, bucket, key, state, since FROM ";
    private static final String SELECT = COLUMNS + "chunk_refs ";
    /**
     * Names the partial index, so that no query scans released references. The condition is that of the index, word for word.
     */
    static final String LIVE = "chunk_refs INDEXED BY chunk_refs_live WHERE state <> 'DROPPED' AND ";

    private static final String PUT =
            "INSERT INTO chunk_refs(chunk_id, upload_id, bucket, key, state, since) VALUES (?, ?, ?, ?, ?, ?)"
                    + " ON CONFLICT (chunk_id, upload_id) DO NOTHING";

    List<Reference> of(ChunkId chunk, int limit) {
        String order = " ORDER BY upload_id LIMIT ?";
        List<Reference> found = new ArrayList<>(
                sql.list(COLUMNS + LIVE + "chunk_id = ?" + order, ReferenceTable::fromRow, chunk, limit));
        if (found.size() < limit) {
            found.addAll(sql.list(
                    SELECT + "WHERE chunk_id = ? AND state = 'DROPPED'" + order,
                    ReferenceTable::fromRow,
                    chunk,
                    limit - found.size()));
        }
        return found;
    }

    Optional<Reference> of(ChunkId chunk, VersionId upload) {
        return sql.first(SELECT + "WHERE chunk_id = ? AND upload_id = ?", ReferenceTable::fromRow, chunk, upload);
    }

    List<Pin> pins(ChunkId chunk) {
        return sql.list(
                "SELECT upload_id, bucket, key FROM " + LIVE + "chunk_id = ? ORDER BY upload_id",
                row -> new Pin(row.version(1), row.text(2), row.text(3)),
                chunk);
    }

    List<Reference> after(@Nullable Reference cursor, int limit) {
        String order = "ORDER BY chunk_id, upload_id LIMIT ?";
        return cursor == null
                ? sql.list(SELECT + order, ReferenceTable::fromRow, limit)
                : sql.list(
                        SELECT + "WHERE (chunk_id, upload_id) > (?, ?) " + order,
                        ReferenceTable::fromRow,
                        cursor.chunk(),
                        cursor.pin().upload(),
                        limit);
    }

    /** Groups only the oldest references. An upload may have a million chunks, and one row of it is enough. */
    List<Pin> uploadsIn(State state, long untilMillis, int limit) {
        return sql.list(
                "SELECT upload_id, bucket, key FROM (SELECT upload_id, bucket, key, since FROM chunk_refs"
                        + " WHERE state = ? AND since <= ? ORDER BY since LIMIT ?)"
                        + " GROUP BY upload_id ORDER BY min(since) LIMIT ?",
                row -> new Pin(row.version(1), row.text(2), row.text(3)),
                state,
                untilMillis,
                limit * 10,
                limit);
    }

    boolean has(VersionId upload, State state) {
        return sql.number("SELECT EXISTS(SELECT 1 FROM chunk_refs WHERE upload_id = ? AND state = ?)", upload, state)
                == 1;
    }

    void pin(ChunkId chunk, Pin pin, long nowMillis) {
        put(new Reference(chunk, pin, State.INTENT, nowMillis));
    }

    void copy(Reference reference, long nowMillis) {
        boolean isNew = put(new Reference(reference.chunk(), reference.pin(), reference.state(), nowMillis));
        if (!isNew && reference.state() == State.REF) {
            sql.update(
                    "UPDATE chunk_refs SET state = 'REF', since = ?"
                            + " WHERE chunk_id = ? AND upload_id = ? AND state = 'INTENT'",
                    nowMillis,
                    reference.chunk(),
                    reference.pin().upload());
        }
    }

    /**
     * Reads no other reference. Content that many keys share has a million of them, and every other change waits for this one.
     */
    private boolean put(Reference reference) {
        boolean isNew = sql.update(
                        PUT,
                        reference.chunk(),
                        reference.pin().upload(),
                        reference.pin().bucket(),
                        reference.pin().key(),
                        reference.state(),
                        reference.sinceMillis())
                == 1;
        if (isNew && reference.isLive()) {
            digests.referenced(reference.chunk(), reference.pin().upload());
            sql.update(
                    "UPDATE chunks SET unreferenced_since = 0 WHERE id = ? AND unreferenced_since > 0",
                    reference.chunk());
        }
        return isNew;
    }

    Optional<ChunkId> confirm(VersionId upload, @Nullable ChunkId after, int limit, long nowMillis) {
        byte[] from = after == null ? new byte[0] : after.bytes();
        List<ChunkId> chunks = Stream.of(State.INTENT, State.REF)
                .flatMap(state -> in(state, upload, from, limit).stream())
                .sorted()
                .limit(limit)
                .toList();
        chunks.forEach(chunk -> change(chunk, upload, State.REF, nowMillis));
        return chunks.size() < limit ? Optional.empty() : Optional.of(chunks.get(limit - 1));
    }

    List<ChunkId> release(VersionId upload, int limit, long nowMillis) {
        List<ChunkId> chunks = new ArrayList<>(in(State.REF, upload, new byte[0], limit));
        chunks.addAll(in(State.INTENT, upload, new byte[0], limit - chunks.size()));
        for (ChunkId chunk : chunks) {
            change(chunk, upload, State.DROPPED, nowMillis);
            digests.released(chunk, upload);
            updateUnreferencedSince(chunk, nowMillis);
        }
        return chunks;
    }

    /** Chunks of the upload's references in this state, by id. The index has them in this order. */
    private List<ChunkId> in(State state, VersionId upload, byte[] after, int limit) {
        return sql.list(
                "SELECT chunk_id FROM chunk_refs INDEXED BY chunk_refs_by_upload"
                        + " WHERE upload_id = ? AND state = ? AND chunk_id > ? ORDER BY chunk_id LIMIT ?",
                row -> row.chunk(1),
                upload,
                state,
                after,
                limit);
    }

    private void change(ChunkId chunk, VersionId upload, State state, long nowMillis) {
        sql.update(
                "UPDATE chunk_refs SET state = ?, since = ? WHERE chunk_id = ? AND upload_id = ?",
                state,
                nowMillis,
                chunk,
                upload);
    }

    int remove(ChunkId chunk, int limit, long nowMillis) {
        List<Reference> references = of(chunk, limit);
        for (Reference reference : references) {
            VersionId upload = reference.pin().upload();
            if (reference.isLive()) {
                digests.released(chunk, upload);
            }
            sql.update("DELETE FROM chunk_refs WHERE chunk_id = ? AND upload_id = ?", chunk, upload);
        }
        updateUnreferencedSince(chunk, nowMillis);
        return references.size();
    }

    /** Notes the time if the chunk has just lost its last live reference. */
    private void updateUnreferencedSince(ChunkId chunk, long nowMillis) {
        sql.update(
                "UPDATE chunks SET unreferenced_since = ? WHERE id = ?" + ChunkTable.HAS_NO_REFERENCE,
                Math.max(1, nowMillis),
                chunk);
    }

    int removeDropped(long untilMillis, int limit) {
        return sql.update(
                "DELETE FROM chunk_refs WHERE (chunk_id, upload_id) IN (SELECT chunk_id, upload_id FROM chunk_refs"
                        + " WHERE state = 'DROPPED' AND since <= ? ORDER BY since, chunk_id, upload_id LIMIT ?)",
                untilMillis,
                limit);
    }

    static Reference fromRow(SqlRow row) throws SQLException {
        return new Reference(
                row.chunk(1),
                new Pin(row.version(2), row.text(3), row.text(4)),
                row.constant(5, State.class),
                row.int64(6));
    }
}
