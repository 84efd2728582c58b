package io.keplerfs.backup.index;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The one object of an index that changes. A line of a later run replaces that of an earlier one, and the lines of the head are the
 * latest.
 *
 * @param id is new each time that the mirror begins the index anew
 * @param serial counts the writes with this id
 * @param runs the oldest first
 * @param lines in the order of their keys
 */
record IndexHead(String id, long serial, Coverage coverage, List<Run> runs, List<IndexLine> lines) {
    /** Lines in the order of their keys, in objects that never change. */
    record Run(String name, int parts, long lines) {
        String part(int number) {
            return "part-" + name + "-" + number;
        }

        Stream<String> partNames() {
            return IntStream.range(0, parts).mapToObj(this::part);
        }
    }

    IndexHead {
        runs = List.copyOf(runs);
        lines = List.copyOf(lines);
    }

    Stream<String> partNames() {
        return runs.stream().flatMap(Run::partNames);
    }
}
