package io.keplerfs.backup.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Makes one run of several neighbours, a part at a time, so that the mirror can deliver changes in between. */
final class RunMerge {
    /** A run is merged when the later ones are three times as large together. So a line is rewritten a few times only. */
    private static final int GROWTH = 3;

    private static final int LEAST_RUNS = 4;
    private static final int MOST_RUNS = 16;

    private final List<IndexHead.Run> inputs;
    private final MergedLines lines;

    /** No earlier run has a line that these would have to replace. */
    private final boolean dropsDeleted;

    private final List<IndexLine> part = new ArrayList<>();
    private IndexHead.Run result;

    private RunMerge(List<IndexHead.Run> inputs, boolean dropsDeleted, String name) {
        this.inputs = List.copyOf(inputs);
        this.lines = new MergedLines(inputs, List.of());
        this.dropsDeleted = dropsDeleted;
        this.result = new IndexHead.Run(name, 0, 0);
    }

    /** Empty if no merge is due. */
    static Optional<RunMerge> dueIn(List<IndexHead.Run> runs, Supplier<String> name) {
        for (int first = 0; first + LEAST_RUNS <= runs.size(); first++) {
            List<IndexHead.Run> inputs = runs.subList(first, Math.min(runs.size(), first + MOST_RUNS));
            long later = inputs.stream().skip(1).mapToLong(IndexHead.Run::lines).sum();
            if (GROWTH * inputs.get(0).lines() <= later) {
                return Optional.of(new RunMerge(inputs, first == 0, name.get()));
            }
        }
        return Optional.empty();
    }

    /** Writes the next part, and returns whether that was the last. After a failure, the call may be repeated. */
    boolean step(IndexObjects objects) throws IOException {
        boolean isAtEnd = false;
        while (!isAtEnd && part.size() < IndexFormat.PART_LINES) {
            Optional<IndexLine> line = lines.next(name -> objects.getPart(name, Optional.empty()));
            isAtEnd = line.isEmpty();
            line.filter(found -> !dropsDeleted || !found.isDeleted()).ifPresent(part::add);
        }
        if (!part.isEmpty()) {
            objects.put(result.part(result.parts()), IndexFormat.encodePart(part));
            result = new IndexHead.Run(result.name(), result.parts() + 1, result.lines() + part.size());
            part.clear();
        }
        return isAtEnd;
    }

    /** The runs with the result in place of the inputs. */
    List<IndexHead.Run> appliedTo(List<IndexHead.Run> runs) {
        List<IndexHead.Run> merged = new ArrayList<>(runs);
        int first = merged.indexOf(inputs.get(0));
        merged.removeAll(inputs);
        if (result.parts() > 0) {
            merged.add(first, result);
        }
        return merged;
    }

    /** The parts that it has written so far. */
    Stream<String> partNames() {
        return result.partNames();
    }
}
