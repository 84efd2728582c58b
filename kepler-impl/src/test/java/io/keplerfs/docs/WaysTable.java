package io.keplerfs.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads a table of docs/reference/ways.md. */
public final class WaysTable {
    private WaysTable() {}

    /** The head and the rows of the table whose first cell has this text. Each way gets a row of its own. */
    public static List<List<String>> read(String firstCell) throws IOException {
        return Files.readAllLines(Path.of("../docs/reference/ways.md")).stream()
                .dropWhile(line -> !line.startsWith("| " + firstCell + " |"))
                .takeWhile(line -> line.startsWith("|"))
                .filter(line -> !line.startsWith("|-"))
                .map(line -> Stream.of(line.substring(1).split("\\|"))
                        .map(cell -> cell.replace("**", "").strip())
                        .toList())
                .flatMap(WaysTable::rowForEachWay)
                .toList();
    }

    /** The manual lists ways with the same cells in one row, separated by semicolons. */
    private static Stream<List<String>> rowForEachWay(List<String> row) {
        return Stream.of(row.get(0).split("; ", -1))
                .map(way -> Stream.concat(Stream.of(way), row.stream().skip(1)).toList());
    }
}
