package io.keplerfs.cluster.identity;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.run.Run;
import java.util.List;
import java.util.stream.Stream;

/**
 * How far the runs of one member have come. Immutable, and without disk, clock or thread.
 *
 * <pre>
 * long since | list of marks | bool forgotten
 * </pre>
 *
 * @param since the epoch in which the member has last got its registers from the others. What it lost before does not matter
 * @param marks the last mark of each of its latest runs, the oldest first. With them a third node can compare two reports
 * @param forgotten whether the member was seen with less than it had before
 * @param unchecked marks that are too old to be compared with {@code marks}. Only the member can tell whether it has passed them, so
 *     this node keeps them until it has asked. Reports do not have them
 */
record Progress(long since, List<Run.Mark> marks, boolean forgotten, List<Run.Mark> unchecked) {
    /** With so many, this node takes no news that would add one. Whoever has told the news keeps it. */
    static final int MOST_UNCHECKED = 8;

    Progress {
        marks = List.copyOf(marks);
        unchecked = List.copyOf(unchecked);
        if (marks.isEmpty()) {
            throw new IllegalArgumentException("progress without a mark");
        }
    }

    Progress(long since, List<Run.Mark> marks, boolean forgotten) {
        this(since, marks, forgotten, List.of());
    }

    Run.Mark latest() {
        return marks.get(marks.size() - 1);
    }

    Progress asForgotten() {
        return new Progress(since, marks, true);
    }

    /** Takes a report about the member. If neither continues the other, its store has gone two ways. */
    Progress merge(Progress told) {
        if (since != told.since) {
            return since > told.since ? this : told;
        } else if (forgotten || told.forgotten) {
            return forgotten ? this : told;
        } else if (told.latest().isReachedBy(marks)) {
            return this;
        } else if (latest().isReachedBy(told.marks)) {
            return told.withUnchecked(unchecked);
        } else if (endsBefore(told)) {
            return keep(told, latest());
        }
        return told.endsBefore(this) ? keep(this, told.latest()) : asForgotten();
    }

    private boolean endsBefore(Progress other) {
        return latest().number() < other.marks.get(0).number();
    }

    private Progress keep(Progress newer, Run.Mark old) {
        List<Run.Mark> kept =
                Stream.concat(unchecked.stream(), Stream.of(old)).distinct().toList();
        return kept.size() > MOST_UNCHECKED ? this : newer.withUnchecked(kept);
    }

    Progress withUnchecked(List<Run.Mark> kept) {
        return new Progress(since, marks, forgotten, kept);
    }

    /** What the member itself is told. It checks the latest mark of that, so the unchecked marks come first, one at a time. */
    Progress asQuestion() {
        return unchecked.isEmpty() ? this : new Progress(since, unchecked.subList(0, 1), forgotten);
    }

    /** The member has said that it has passed this mark. */
    Progress confirmed(Run.Mark passed) {
        return withUnchecked(
                unchecked.stream().filter(mark -> !mark.equals(passed)).toList());
    }

    void write(WireWriter out) {
        out.int64(since).list(marks, (writer, mark) -> mark.write(writer)).bool(forgotten);
    }

    static Progress read(WireReader in) {
        return in.value(() -> new Progress(in.int64(), in.list(Run.Mark::read), in.bool()));
    }
}
