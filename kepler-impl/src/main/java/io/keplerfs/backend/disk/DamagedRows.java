package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.tables.ChunkTable;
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

    /** Finds and removes them. The caller then compares {@link #slices} with their files, and calls {@link #recount}. */
    DamagedRows(MetadataDatabase metadata) throws IOException {
        this.metadata = metadata;
        remove("chunks", "id, id", CHUNKS);
        remove("chunk_refs", "chunk_id, upload_id", REFERENCES);
    }

    private record Key(byte[] chunk, byte[] second) {}

    private void remove(String table, String keyColumns, String condition) throws IOException {
        String query = "SELECT " + keyColumns + " FROM " + table + " WHERE " + condition;
        String delete = "DELETE FROM " + table + " WHERE (" + keyColumns + ") = (?, ?)";
        for (Key key : metadata.read(tables -> tables.sql().list(query, row -> new Key(row.bytes(1), row.bytes(2))))) {
            metadata.change(transaction -> transaction.sql().update(delete, key.chunk(), key.second()));
            ChunkId id = ChunkId.ofHash(Arrays.copyOf(key.chunk(), ChunkId.BYTES));
            removed.add(id);
            log.warn("removed a damaged row of chunk {} from the table {}; check the disk", id, table);
        }
    }

    /** The parts of the chunks that lost a row, by the first byte of their ids. */
    Set<Integer> slices() {
        return removed.stream().map(id -> Byte.toUnsignedInt(id.bytes()[0])).collect(Collectors.toSet());
    }

    void recount() throws IOException {
        for (ChunkId id : removed) {
            metadata.writeNow(transaction -> {
                transaction.updateUnreferencedSince(id, transaction.nowMillis());
                return transaction.recountDigests(DigestCell.of(id));
            });
        }
        metadata.change(ChunkTable::recountChunks);
    }
}
