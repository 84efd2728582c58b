package io.keplerfs.backend.disk.tables;

import io.keplerfs.spi.QueueRow;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the tasks of the replication queue in the table {@code replication_queue}.
 *
 * <p>A task that copies no chunk has the priority SMALL and 0 {@code bytes}. The id of every other task begins with the
 * 32 bytes of its chunk.
 */
interface QueueTable extends SqlTable {
    String COLUMNS = "kind, id, target_node_id, epoch, reason, attempts, last_attempt, next_attempt, priority, bytes";
    String SELECT = "SELECT " + COLUMNS + " FROM replication_queue ";
    String FOR_TARGET = SELECT + "WHERE target_node_id = ? AND";
    String DUE = " next_attempt <= ? ORDER BY next_attempt, kind, id, target_node_id LIMIT ?";
    String PUT = "INSERT OR REPLACE INTO replication_queue(" + COLUMNS + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

    /** The id of a task that copies a chunk begins with the 32 bytes of the chunk's id. */
    String SUMS_OF_COPIES = """
            SELECT priority, count(*), count(DISTINCT substr(id, 1, 32)), sum(bytes)
              FROM replication_queue WHERE priority <> 'SMALL'""";

    String COPIES_FOR = """
            SELECT count(*) FROM (SELECT 1 FROM replication_queue
              WHERE target_node_id = ? AND priority IN ('ONE_COPY_LEFT', 'UNDER_REPLICATED', 'MOVE', 'OTHER') LIMIT ?)""";

    /** Finds the targets one by one in the index, however many tasks each has. A damaged id must not hide the others. */
    String NEXT_TARGET = """
            SELECT target_node_id FROM replication_queue
            WHERE target_node_id > ? AND length(target_node_id) = 16 ORDER BY target_node_id LIMIT 1""";

    /** SQLite 3.55 scans the whole table unless the limited query is nested once more. */
    String REMOVE_FOR = """
            DELETE FROM replication_queue WHERE (kind, id, target_node_id) IN (SELECT * FROM
              (SELECT kind, id, target_node_id FROM replication_queue WHERE target_node_id = ?
                ORDER BY priority, next_attempt, kind, id LIMIT ?))""";

    @Override
    default List<QueueRow> due(@Nullable NodeId target, long nowMillis, int limit) {
        if (target == null) {
            return sql().list(SELECT + "WHERE" + DUE, QueueTable::fromRow, nowMillis, limit);
        }
        // The index sorts the tasks of a target by priority first, so one statement would read them all.
        return Arrays.stream(Priority.values())
                .flatMap(priority -> due(target, priority, nowMillis, limit).stream())
                .sorted(Comparator.comparingLong(QueueRow::nextAttemptMillis)
                        .thenComparing(QueueRow::kind)
                        .thenComparing(QueueRow::id, Arrays::compareUnsigned))
                .limit(limit)
                .toList();
    }

    @Override
    default List<QueueRow> due(NodeId target, Priority priority, long nowMillis, int limit) {
        return sql().list(
                        FOR_TARGET + " priority = ? AND" + DUE,
                        QueueTable::fromRow,
                        target,
                        priority,
                        nowMillis,
                        limit);
    }

    /** Counts small tasks in an index. An outage leaves a million of them, and their sums are 0. */
    @Override
    default List<Backlog> backlog() {
        Set<NodeId> targets = queuedTargets();
        String query = "SELECT count(*) FROM replication_queue WHERE target_node_id = ? AND priority = 'SMALL'";
        long small = targets.stream()
                .mapToLong(target -> sql().number(query, target))
                .sum();
        return withSmall(
                small,
                copiesQueued(targets, 1) == 0
                        ? List.of()
                        : sql().list(SUMS_OF_COPIES + " GROUP BY priority", QueueTable::sums));
    }

    @Override
    default List<Backlog> backlogOf(String kind) {
        return withSmall(
                sql().number("SELECT count(*) FROM replication_queue WHERE kind = ? AND priority = 'SMALL'", kind),
                sql().list(SUMS_OF_COPIES + " AND kind = ? GROUP BY priority", QueueTable::sums, kind));
    }

    private static List<Backlog> withSmall(long small, List<Backlog> copies) {
        List<Backlog> all = new ArrayList<>(copies);
        if (small > 0) {
            all.add(new Backlog(Priority.SMALL, small, 0, 0));
        }
        return all;
    }

    private static Backlog sums(SqlRow row) throws SQLException {
        return new Backlog(row.constant(1, Priority.class), row.int64(2), row.int64(3), row.int64(4));
    }

    @Override
    default void makeAllDue(long nowMillis) {
        sql().update("UPDATE replication_queue SET next_attempt = ? WHERE next_attempt > ?", nowMillis, nowMillis);
    }

    @Override
    default long queued() {
        return sql().number("SELECT count(*) FROM replication_queue");
    }

    @Override
    default Optional<QueueRow> task(QueueRow like) {
        String query = "SELECT " + COLUMNS + " FROM replication_queue WHERE kind = ? AND id = ? AND target_node_id = ?";
        return sql().first(query, QueueTable::fromRow, like.kind(), like.id(), like.target());
    }

    @Override
    default boolean isQueued(String kind) {
        return sql().number("SELECT EXISTS (SELECT 1 FROM replication_queue WHERE kind = ?)", kind) > 0;
    }

    @Override
    default long copiesQueued(Set<NodeId> targets, long most) {
        long copies = 0;
        for (NodeId target : targets) {
            if (copies < most) {
                copies += sql().number(COPIES_FOR, target, most - copies);
            }
        }
        return copies;
    }

    @Override
    default Set<NodeId> queuedTargets() {
        Set<NodeId> targets = new LinkedHashSet<>();
        Optional<NodeId> target = sql().first(NEXT_TARGET, row -> row.node(1), new byte[0]);
        while (target.isPresent() && targets.add(target.get())) {
            target = sql().first(NEXT_TARGET, row -> row.node(1), target.get());
        }
        return targets;
    }

    @Override
    default int dequeueAllBut(Set<NodeId> kept, int limit) {
        int removed = 0;
        for (NodeId target : queuedTargets()) {
            if (!kept.contains(target)) {
                removed += sql().update(REMOVE_FOR, target, limit - removed);
            }
        }
        return deleted(removed);
    }

    @Override
    default void enqueue(QueueRow task) {
        sql().update(
                        PUT,
                        task.kind(),
                        task.id(),
                        task.target(),
                        task.epoch(),
                        task.reason(),
                        task.attempts(),
                        task.lastAttemptMillis(),
                        task.nextAttemptMillis(),
                        task.priority(),
                        task.bytes());
    }

    @Override
    default void dequeue(String kind, byte[] id, NodeId target) {
        String statement = "DELETE FROM replication_queue WHERE kind = ? AND id = ? AND target_node_id = ?";
        deleted(sql().update(statement, kind, id, target));
    }

    private static QueueRow fromRow(SqlRow row) throws SQLException {
        return new QueueRow(
                row.text(1),
                row.bytes(2),
                row.node(3),
                row.int64(4),
                row.text(5),
                row.int32(6),
                row.int64(7),
                row.int64(8),
                row.constant(9, Priority.class),
                row.int64(10));
    }
}
