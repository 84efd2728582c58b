package io.keplerfs.cli.console;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Aligns rows of text in columns. Numbers are aligned to the right. */
public final class Table {
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... header) {
        rows.add(List.of(header));
    }

    /** Adds a row with as many cells as the header. */
    public Table row(String... cells) {
        if (cells.length != rows.get(0).size()) {
            throw new IllegalArgumentException("the row has " + cells.length + " cells, the header "
                    + rows.get(0).size());
        }
        rows.add(Stream.of(cells).map(Visible::name).toList());
        return this;
    }

    @Override
    public String toString() {
        String format =
                IntStream.range(0, rows.get(0).size()).mapToObj(this::format).collect(Collectors.joining("  "));
        return rows.stream()
                .map(row -> String.format(format, row.toArray()).stripTrailing())
                .collect(Collectors.joining("\n"));
    }

    private String format(int column) {
        int width =
                rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
        return width == 0 ? "%s" : (isNumeric(column) ? "%" : "%-") + width + "s";
    }

    private boolean isNumeric(int column) {
        return rows.size() > 1
                && rows.stream().skip(1).map(row -> row.get(column)).allMatch(cell -> cell.matches("-|[0-9.]+.{0,5}"));
    }
}
