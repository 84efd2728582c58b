package io.keplerfs.backend.memory;

import com.google.common.collect.ForwardingNavigableMap;
import io.keplerfs.backend.memory.MemoryTables.IdAt;
import io.keplerfs.backend.memory.MemoryTables.TaskId;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Keeps the tasks of the replication queue, and finds those that are due. Only put and remove may change it. */
final class QueueIndex extends ForwardingNavigableMap<TaskId, QueueRow> {
    private final NavigableMap<TaskId, QueueRow> byId = new TreeMap<>();
    private final Map<Line, NavigableMap<IdAt<TaskId>, QueueRow>> lines = new HashMap<>();

    /** The tasks of one priority for one node wait in one line. */
    private record Line(NodeId target, Priority priority) {}

    @Override
    protected NavigableMap<TaskId, QueueRow> delegate() {
        return byId;
    }

    @Override
    public @Nullable QueueRow put(@Nullable TaskId key, @Nullable QueueRow value) {
        TaskId id = Objects.requireNonNull(key);
        QueueRow task = Objects.requireNonNull(value);
        QueueRow before = remove(id);
        byId.put(id, task);
        lines.computeIfAbsent(new Line(task.target(), task.priority()), first -> new TreeMap<>())
                .put(new IdAt<>(task.nextAttemptMillis(), id), task);
        return before;
    }

    @Override
    public void putAll(Map<? extends TaskId, ? extends QueueRow> more) {
        standardPutAll(more);
    }

    @Override
    public @Nullable QueueRow remove(@Nullable Object key) {
        QueueRow before = byId.remove(key);
        if (before != null) {
            lines.computeIfPresent(new Line(before.target(), before.priority()), (line, tasks) -> {
                tasks.remove(new IdAt<>(before.nextAttemptMillis(), TaskId.of(before)));
                return tasks.isEmpty() ? null : tasks;
            });
        }
        return before;
    }

    /** Tasks for this node at this priority that are due, the first due first. */
    List<QueueRow> due(NodeId target, Priority priority, long nowMillis, int limit) {
        NavigableMap<IdAt<TaskId>, QueueRow> line = lines.get(new Line(target, priority));
        return line == null
                ? List.of()
                : MemorySnapshot.stream(line)
                        .takeWhile(task -> task.nextAttemptMillis() <= nowMillis)
                        .limit(limit)
                        .toList();
    }

    Set<NodeId> targets() {
        return lines.keySet().stream().map(Line::target).collect(Collectors.toSet());
    }
}
