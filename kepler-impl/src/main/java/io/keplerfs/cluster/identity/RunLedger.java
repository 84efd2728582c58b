package io.keplerfs.cluster.identity;

import com.google.common.collect.ImmutableSortedMap;
import com.google.common.collect.Maps;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What a node knows of the {@link Progress} of the members. Each method takes news and returns the next ledger, and has no disk, clock
 * or thread. Nodes can send each other their entries in any order and repeat them. See
 * docs/internals/protocol.md#members-that-have-forgotten.
 *
 * <pre>
 * told     list of ( uuid node | progress )
 * stored   the same | [ for each entry: list of unchecked marks ]
 * </pre>
 */
record RunLedger(SortedMap<NodeId, Progress> entries) {
    static final RunLedger EMPTY = new RunLedger(new TreeMap<>());

    RunLedger {
        entries = ImmutableSortedMap.copyOfSorted(entries);
    }

    static RunLedger of(NodeId node, Progress progress) {
        return new RunLedger(ImmutableSortedMap.of(node, progress));
    }

    Optional<Progress> find(NodeId node) {
        return Optional.ofNullable(entries.get(node));
    }

    boolean hasForgotten(NodeId node) {
        Progress known = entries.get(node);
        return known != null && known.forgotten();
    }

    List<NodeId> forgetful() {
        return entries.keySet().stream().filter(this::hasForgotten).toList();
    }

    RunLedger merge(RunLedger told) {
        SortedMap<NodeId, Progress> merged = new TreeMap<>(entries);
        told.entries.forEach((node, progress) -> merged.merge(node, progress, Progress::merge));
        return new RunLedger(merged);
    }

    /**
     * Compares the entry of a node with its own past. Only that node can tell a mark that it has lost from news that is late.
     *
     * @param hasPassed see {@link Run#hasPassed}
     */
    RunLedger checkedBy(NodeId self, Predicate<Run.Mark> hasPassed) {
        return find(self)
                .filter(known -> !hasPassed.test(known.latest()))
                .map(lost -> merge(of(self, lost.asForgotten())))
                .orElse(this);
    }

    /** Whether a node has yet to confirm one of its old marks. */
    boolean hasUnchecked(NodeId node) {
        Progress known = entries.get(node);
        return known != null && !known.unchecked().isEmpty();
    }

    /** Changes the entry of a node, if there is one. */
    RunLedger change(NodeId node, UnaryOperator<Progress> change) {
        SortedMap<NodeId, Progress> changed = new TreeMap<>(entries);
        changed.computeIfPresent(node, (same, progress) -> change.apply(progress));
        return new RunLedger(changed);
    }

    RunLedger filter(BiPredicate<NodeId, Progress> kept) {
        return new RunLedger(Maps.filterEntries(entries, entry -> kept.test(entry.getKey(), entry.getValue())));
    }

    WireWriter write(WireWriter out) {
        return out.list(
                List.copyOf(entries.entrySet()),
                (writer, entry) -> entry.getValue().write(writer.node(entry.getKey())));
    }

    WireWriter writeStored(WireWriter out) {
        write(out);
        entries.values().forEach(progress -> out.list(progress.unchecked(), (writer, mark) -> mark.write(writer)));
        return out;
    }

    static RunLedger readStored(WireReader in) {
        SortedMap<NodeId, Progress> entries = new TreeMap<>(read(in).entries);
        if (in.remaining() > 0) {
            entries.replaceAll((node, progress) -> progress.withUnchecked(in.list(Run.Mark::read)));
        }
        return new RunLedger(entries);
    }

    static RunLedger read(WireReader in) {
        SortedMap<NodeId, Progress> entries = new TreeMap<>();
        in.list(entry -> Map.entry(entry.node(), Progress.read(entry)))
                .forEach(entry -> entries.put(entry.getKey(), entry.getValue()));
        return new RunLedger(entries);
    }
}
