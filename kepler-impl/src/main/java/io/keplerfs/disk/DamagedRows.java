package io.keplerfs.disk;

import io.keplerfs.spi.DigestCell;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the rows of chunks and references whose values cannot be read, because each of them fails every query that meets it.
 * A chunk gets a new row from its file. The digests are counted again, so that the other owners notice what this node lacks.
 *
 * <p>{@link ValueRepair} restores registers and fast writes.
 */
final class DamagedRows {
    private static final Logger log = LoggerFactory.getLogger(DamagedRows.class);

    private static final String CHUNKS = "length(id) <> 32 OR state NOT IN ('LIVE', 'TRASH', 'QUARANTINE')";
    private static final String REFERENCES =
            "length(chunk_id) <> 32 OR length(upload_id) <> 16 OR state NOT IN ('INTENT', 'REF', 'DROPPED')";

    private final MetadataDatabase metadata;
    /** Ids of the removed rows. One of a wrong length has zeros at its end, or lacks its last bytes. */
    private final List<ChunkId> removed = new ArrayList<>();

    private DamagedRows(MetadataDatabase metadata) {
        this.metadata = metadata;
    }

    /** Finds and removes them. The caller then compares {@link #slices} with their files, and calls {@link #recount}. */
    static DamagedRows remove(MetadataDatabase metadata) throws IOException {
        DamagedRows rows = new DamagedRows(metadata);
        rows.remove("chunks", "id", "id", CHUNKS);
        rows.remove("chunk_refs", "chunk_id", "upload_id", REFERENCES);
        return rows;
    }

    private record Key(byte[] chunk, byte[] second) {}

    private void remove(String table, String chunk, String second, String condition) throws IOException {
        List<Key> damaged = metadata.read(snapshot -> snapshot.tables()
                .sql()
                .list(
                        "SELECT " + chunk + ", " + second + " FROM " + table + " WHERE " + condition,
                        row -> new Key(row.bytes(1), row.bytes(2))));
        for (Key key : damaged) {
            ChunkId id = ChunkId.ofHash(Arrays.copyOf(key.chunk(), ChunkId.BYTES));
            metadata.writeNow(transaction -> {
                transaction
                        .writable()
                        .sql()
                        .update(
                                "DELETE FROM " + table + " WHERE " + chunk + " = ? AND " + second + " = ?",
                                key.chunk(),
                                key.second());
                return true;
            });
            removed.add(id);
            log.warn("removed a damaged row of chunk {} from the table {}; check the disk", id, table);
        }
    }

    /** The parts of the chunks that lost a row, by the first byte of their ids. */
    Set<Integer> slices() {
        return removed.stream().map(id -> Byte.toUnsignedInt(id.bytes()[0])).collect(Collectors.toSet());
    }

    void recount(long nowMillis) throws IOException {
        for (ChunkId id : removed) {
            metadata.writeNow(transaction -> {
                transaction.writable().chunks().updateUnreferencedSince(id, nowMillis);
                return transaction.recountDigests(DigestCell.of(id));
            });
        }
    }
}
