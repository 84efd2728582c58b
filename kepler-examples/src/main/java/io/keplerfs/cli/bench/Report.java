package io.keplerfs.cli.bench;

import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Table;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** The results of a benchmark, with all that is needed to repeat it. */
record Report(
        String command,
        Instant startedAt,
        String machine,
        int runs,
        List<TargetSummary> targets,
        List<Comparison> comparisons) {
    /** The figures of a target that belong to no step. Memory is the resident size of its largest process. */
    record TargetSummary(
            String name, String description, double startSeconds, double idleMegabytes, double peakMegabytes) {}

    List<String> errors() {
        return comparisons.stream()
                .flatMap(comparison -> comparison.errors().stream())
                .toList();
    }

    /** Returns what a reader must know to read the figures correctly. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        notes.add("Figures are medians of " + Amounts.of(runs, "run", "runs")
                + ", and written bytes are means. A dash means not measured.");
        notes.add("'All disks' counts every process of this machine. Writes with O_DSYNC are flushes, but no fsyncs.");
        if (comparisons.stream().anyMatch(comparison -> comparison.workload().rate() == 0)) {
            notes.add(
                    "A closed loop sends nothing while a server stalls, so its percentiles are too low. Use rate=N to judge latency.");
        }
        if (targets.stream().anyMatch(target -> target.description().startsWith("embedded"))) {
            notes.add("CPU and memory of an embedded target are those of all its nodes and the clients together.");
        }
        return notes;
    }

    List<List<String>> targetRows() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("", "start to ready, s", "memory idle, MB", "memory peak, MB"));
        for (TargetSummary target : targets) {
            rows.add(List.of(
                    target.name(),
                    Figure.format(target.startSeconds()),
                    Figure.format(target.idleMegabytes()),
                    Figure.format(target.peakMegabytes())));
        }
        return rows;
    }

    String asText() {
        List<String> lines = new ArrayList<>();
        comparisons.forEach(comparison -> lines.add(table(comparison.title(), comparison.rows())));
        lines.add(table("targets", targetRows()));
        lines.add(machine);
        lines.addAll(notes());
        lines.addAll(errors());
        return String.join("\n", lines);
    }

    private static String table(String title, List<List<String>> rows) {
        Table table = new Table(rows.get(0).toArray(String[]::new));
        rows.stream().skip(1).forEach(row -> table.row(row.toArray(String[]::new)));
        return title + "\n" + table.toString().indent(2);
    }
}
