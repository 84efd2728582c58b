package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the table {@code digests}: sums over registers and references, by which owners find out where their data differs. A
 * partition has one row of each kind, or none if it is empty.
 *
 * <pre>
 * id      kind * 16384 + partition; kind 0 = registers, 1 = chunks
 * root    16 bytes, the sum of the cells
 * cells   64 sums of 16 bytes
 * </pre>
 *
 * <p>Changes go into the commit log and are collected here. They are written when SQLite commits, so thousands of puts rewrite
 * each row once. Used by one thread at a time.
 *
 * <p>Digests cover registers with an accepted ballot, except those of {@code $view}. They also cover all references
 * except DROPPED ones.
 */
public final class DigestTable {
    private static final int CELLS_BYTES = DigestCell.PER_PARTITION * Digest.BYTES;
    private static final String ACCEPTED = "SELECT bucket, shard, key, accepted_time, accepted_node FROM files ";
    private static final Logger log = LoggerFactory.getLogger(DigestTable.class);
    /** Higher than every chunk id. */
    private static final byte[] ABOVE_ALL = HexFormat.of().parseHex("ff".repeat(ChunkId.BYTES + 1));

    private final SqlConnection sql;
    /** Changes that the table lacks, by {@link #position}. */
    private final NavigableMap<Integer, Digest> pending = new TreeMap<>();

    public DigestTable(SqlConnection sql) {
        this.sql = sql;
    }

    private static int row(DigestKind kind, int partition) {
        return kind.code() * DigestCell.PARTITIONS + partition;
    }

    private static int position(DigestCell cell) {
        return row(cell.kind(), cell.partition()) * DigestCell.PER_PARTITION + cell.number();
    }

    private void add(DigestCell cell, Digest difference) {
        if (!difference.isZero()) {
            log(new LogEntry.DigestChange(position(cell), difference));
        }
    }

    private void log(LogEntry entry) {
        sql.log(entry);
        apply(entry);
    }

    /** Also repeats the entries of a replay. It ignores those of other tables. */
    public void apply(LogEntry entry) {
        if (entry instanceof LogEntry.DigestChange change) {
            pending.merge(change.cell(), change.difference(), Digest::plus);
        } else if (entry instanceof LogEntry.DigestFlush) {
            flush();
        }
    }

    /** Counts a change of a register. A zero ballot stands for no row. */
    void registerChanged(DigestCell cell, RegisterKey key, Ballot before, Ballot after) {
        if (!before.equals(after)) {
            add(cell, item(key, after).minus(item(key, before)));
        }
    }

    private static Digest item(RegisterKey key, Ballot accepted) {
        return DigestCell.counts(key, accepted) ? Digest.of(key, accepted) : Digest.ZERO;
    }

    /** Runs a change of one chunk's row, and counts the difference. It reads all references of the chunk, which may be a million. */
    <T> T changeCounted(ChunkId chunk, Supplier<T> change) {
        boolean wasLive = isLive(chunk);
        T result = change.get();
        if (isLive(chunk) != wasLive) {
            String uploads = "SELECT upload_id FROM " + ReferenceTable.LIVE + "chunk_id = ?";
            Digest difference = Digest.ZERO;
            for (VersionId upload : sql.list(uploads, row -> row.version(1), chunk)) {
                difference =
                        difference.plus(Digest.of(chunk, upload, !wasLive)).minus(Digest.of(chunk, upload, wasLive));
            }
            add(DigestCell.of(chunk), difference);
        }
        return result;
    }

    /** Counts a new live reference. */
    void referenced(ChunkId chunk, VersionId upload) {
        add(DigestCell.of(chunk), Digest.of(chunk, upload, isLive(chunk)));
    }

    /** Counts that an upload has released its reference. */
    void released(ChunkId chunk, VersionId upload) {
        add(DigestCell.of(chunk), Digest.ZERO.minus(Digest.of(chunk, upload, isLive(chunk))));
    }

    private boolean isLive(ChunkId chunk) {
        return sql.number("SELECT EXISTS(SELECT 1 FROM chunks WHERE id = ? AND state = 'LIVE')", chunk) == 1;
    }

    /** Forgets the collected changes, when SQLite rolls back. */
    void discard() {
        pending.clear();
    }

    /** Writes the collected changes. */
    public void flush() {
        pending.keySet().stream()
                .map(position -> position / DigestCell.PER_PARTITION)
                .distinct()
                .forEach(this::write);
        pending.clear();
    }

    private void write(int row) {
        List<Digest> cells = current(row);
        if (cells.stream().allMatch(Digest::isZero)) {
            sql.updateUnlogged("DELETE FROM digests WHERE id = ?", List.of(row));
        } else {
            ByteBuffer sum = ByteBuffer.allocate(Digest.BYTES);
            cells.stream().reduce(Digest.ZERO, Digest::plus).write(sum);
            ByteBuffer bytes = ByteBuffer.allocate(CELLS_BYTES);
            cells.forEach(cell -> cell.write(bytes));
            sql.updateUnlogged(
                    "INSERT OR REPLACE INTO digests(id, root, cells) VALUES (?, ?, ?)",
                    List.of(row, sum.array(), bytes.array()));
        }
    }

    SortedMap<Integer, Digest> roots(DigestKind kind, int from, int to) {
        SortedMap<Integer, Digest> roots = new TreeMap<>();
        int first = row(kind, 0);
        sql.forEach(
                "SELECT id, root FROM digests WHERE id >= ? AND id < ?",
                row -> roots.put(row.int32(1) - first, Digest.read(ByteBuffer.wrap(row.bytes(2)))),
                first + from,
                first + to);
        pending.subMap((first + from) * DigestCell.PER_PARTITION, (first + to) * DigestCell.PER_PARTITION)
                .forEach((position, difference) ->
                        roots.merge(position / DigestCell.PER_PARTITION - first, difference, Digest::plus));
        roots.values().removeIf(Digest::isZero);
        return roots;
    }

    List<Digest> cells(DigestKind kind, int partition) {
        return current(row(kind, partition));
    }

    private List<Digest> current(int row) {
        ByteBuffer stored =
                ByteBuffer.wrap(sql.first("SELECT cells FROM digests WHERE id = ?", found -> found.bytes(1), row)
                        .orElseGet(() -> new byte[CELLS_BYTES]));
        if (stored.limit() != CELLS_BYTES) {
            // A damaged row counts as zero. The owners' sums then differ, and that starts a recount.
            log.warn("row {} of digests in meta.db has {} bytes of cells; recounting it", row, stored.limit());
            stored = ByteBuffer.allocate(CELLS_BYTES);
        }
        List<Digest> cells = new ArrayList<>();
        while (stored.hasRemaining()) {
            cells.add(Digest.read(stored));
        }
        int first = row * DigestCell.PER_PARTITION;
        pending.subMap(first, first + DigestCell.PER_PARTITION)
                .forEach((at, change) ->
                        cells.set(at - first, cells.get(at - first).plus(change)));
        return cells;
    }

    List<AcceptedBallot> registers(DigestCell cell) {
        return sql.list(
                ACCEPTED + "INDEXED BY files_cell WHERE cell = ? AND cell >= 0",
                row -> new AcceptedBallot(row.register(1), row.ballot(4)),
                cell.index());
    }

    List<Reference> references(DigestCell cell, @Nullable Reference cursor, int limit) {
        return sql.list(
                ReferenceTable.COLUMNS + ReferenceTable.LIVE
                        + "(chunk_id, upload_id) > (?, ?) AND chunk_id < ? ORDER BY chunk_id, upload_id LIMIT ?",
                ReferenceTable::fromRow,
                cursor == null ? firstBytes(cell.index()) : cursor.chunk(),
                cursor == null ? new byte[0] : cursor.pin().upload(),
                firstBytes(cell.index() + 1),
                limit);
    }

    /** The lowest chunk id of a cell. Ids of its chunks begin with the 20 bits of the cell's index. */
    static byte[] firstBytes(int index) {
        if (index == DigestCell.PARTITIONS * DigestCell.PER_PARTITION) {
            return ABOVE_ALL;
        }
        return new byte[] {(byte) (index >>> 12), (byte) (index >>> 4), (byte) (index << 4)};
    }

    /** Recounts one cell. The other cells of the row stay as they are until their own recount. */
    boolean recount(DigestCell cell) {
        List<Digest> known = cells(cell.kind(), cell.partition());
        Digest root =
                roots(cell.kind(), cell.partition(), cell.partition() + 1).getOrDefault(cell.partition(), Digest.ZERO);
        Digest counted = cell.kind() == DigestKind.REGISTERS ? sumOfRegisters(cell) : sumOfReferences(cell);
        Digest difference = counted.minus(known.get(cell.number()));
        boolean rootIsWrong = !known.stream().reduce(Digest.ZERO, Digest::plus).equals(root);
        if (rootIsWrong) {
            // A change of zero writes the row again, with a new root.
            log(new LogEntry.DigestChange(position(cell), Digest.ZERO));
            log(new LogEntry.DigestFlush());
        }
        add(cell, difference);
        return rootIsWrong || !difference.isZero();
    }

    private Digest sumOfRegisters(DigestCell cell) {
        return registers(cell).stream().map(AcceptedBallot::digest).reduce(Digest.ZERO, Digest::plus);
    }

    private Digest sumOfReferences(DigestCell cell) {
        return references(cell, null, Integer.MAX_VALUE).stream()
                .map(reference -> Digest.of(reference.chunk(), reference.pin().upload(), isLive(reference.chunk())))
                .reduce(Digest.ZERO, Digest::plus);
    }

    /** Counts all registers for the first time, in the transaction of a schema step. */
    public void countRegisters() {
        // A scan may meet an updated row again, so it takes only those without a cell.
        sql.forEach(ACCEPTED + "WHERE cell < 0 ORDER BY bucket, shard, key", row -> {
            RegisterKey key = row.register(1);
            DigestCell cell = DigestCell.of(key);
            if (DigestCell.counts(key, row.ballot(4))) {
                add(cell, Digest.of(key, row.ballot(4)));
                sql.update("UPDATE files SET cell = ?4" + RegisterTable.THIS_KEY, key, cell.index());
            }
        });
    }

    /** Replaces the sums of all references. The log gets one entry for each cell, because a group must fit into the heap. */
    public void recountAllReferences() {
        log(new LogEntry.DigestFlush());
        sql.update("DELETE FROM digests WHERE id >= ?", row(DigestKind.CHUNKS, 0));
        sql.forEach(
                "SELECT chunk_id, upload_id FROM chunk_refs WHERE +state <> 'DROPPED'"
                        + " AND length(chunk_id) = 32 AND length(upload_id) = 16",
                row -> {
                    ChunkId chunk = row.chunk(1);
                    pending.merge(
                            position(DigestCell.of(chunk)),
                            Digest.of(chunk, row.version(2), isLive(chunk)),
                            Digest::plus);
                });
        pending.forEach((cell, sum) -> sql.log(new LogEntry.DigestChange(cell, sum)));
    }
}
