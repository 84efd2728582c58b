package io.keplerfs.disk;

import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps fast writes that are not delivered yet, in the table {@code intents}. Queries leave out a row that does not match its
 * checksum, because its delivery would replace a good version on all owners.
 */
final class PendingWriteTable {
    private static final Logger log = LoggerFactory.getLogger(PendingWriteTable.class);

    private static final String COLUMNS = "bucket, shard, key, id, ballot_time, ballot_node, value, checksum";
    private static final String SELECT = "SELECT " + COLUMNS + " FROM intents ";
    private static final String ORDER = " ORDER BY bucket, shard, key, ballot_time, ballot_node, id";

    private final SqlConnection sql;
    private final Set<VersionId> reported = new HashSet<>();

    /** Rows of schemas up to 10 have an empty checksum. */
    private record Stored(PendingWriteRow write, byte[] checksum) {
        boolean isWhole() {
            return checksum.length == 0 || Arrays.equals(checksum, checksumOf(write));
        }

        /** The damage is in the write or in its checksum, so the other one still matches. */
        boolean isRowOf(PendingWriteRow original) {
            return Arrays.equals(checksum, checksumOf(original))
                    || Arrays.equals(checksumOf(write), checksumOf(original));
        }
    }

    PendingWriteTable(SqlConnection sql) {
        this.sql = sql;
    }

    List<PendingWriteRow> of(RegisterKey key) {
        return whole("WHERE bucket = ? AND shard = ? AND key = ?", key.bucket(), key.shard(), key.key());
    }

    List<PendingWriteRow> all(@Nullable String bucket) {
        return bucket == null ? whole("") : whole("WHERE bucket = ?", bucket);
    }

    private List<PendingWriteRow> whole(String condition, Object... values) {
        List<PendingWriteRow> whole = new ArrayList<>();
        for (Stored row : sql.list(SELECT + condition + ORDER, PendingWriteTable::fromRow, values)) {
            if (row.isWhole()) {
                whole.add(row.write());
            } else if (reported.add(row.write().id())) {
                log.error(
                        "a fast write of {} is damaged and is not delivered. Check the disk. A restart restores the write if the journal still has it",
                        row.write().key());
            }
        }
        return whole;
    }

    /** Gives damaged rows their content back from the journal. Called at the start, before a checkpoint can replace the journal. */
    void restoreDamaged(Path manifests) throws IOException {
        List<Stored> damaged = sql
                .list(SELECT + "WHERE length(id) = 16 AND length(ballot_node) = 16", PendingWriteTable::fromRow)
                .stream()
                .filter(row -> !row.isWhole())
                .toList();
        if (damaged.isEmpty()) {
            return;
        }
        for (JournalFile file : JournalFile.current(JournalFile.list(manifests))) {
            file.read((entry, at) -> {
                if (entry instanceof JournalEntry.Fast fast) {
                    damaged.stream()
                            .filter(row -> row.isRowOf(fast.row()))
                            .forEach(row -> replace(row.write(), fast.row()));
                }
            });
        }
    }

    private void replace(PendingWriteRow damaged, PendingWriteRow original) {
        put(original);
        if (!damaged.key().equals(original.key()) || !damaged.id().equals(original.id())) {
            remove(damaged.key(), damaged.id());
        }
        log.warn("restored a damaged fast write of {} from the journal; check the disk", original.key());
    }

    void put(PendingWriteRow write) {
        sql.update(
                "INSERT OR REPLACE INTO intents(" + COLUMNS + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
                write.key().bucket(),
                write.key().shard(),
                write.key().key(),
                write.id(),
                write.ballot().time(),
                write.ballot().node(),
                write.value(),
                checksumOf(write));
    }

    /** False if there is none. */
    boolean remove(RegisterKey key, VersionId id) {
        String statement = "DELETE FROM intents WHERE bucket = ? AND shard = ? AND key = ? AND id = ?";
        return sql.update(statement, key.bucket(), key.shard(), key.key(), id) == 1;
    }

    /** The frame of its journal entry: length and CRC-32C. */
    private static byte[] checksumOf(PendingWriteRow write) {
        return Arrays.copyOf(new JournalEntry.Fast(write).framed(), JournalEntry.FRAME_BYTES);
    }

    private static Stored fromRow(SqlRow row) throws SQLException {
        RegisterKey key = new RegisterKey(row.text(1), row.int32(2), row.text(3));
        return new Stored(new PendingWriteRow(key, row.version(4), row.ballot(5), row.bytes(7)), row.bytes(8));
    }
}
