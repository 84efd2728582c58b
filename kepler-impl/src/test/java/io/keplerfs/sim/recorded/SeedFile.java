package io.keplerfs.sim.recorded;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The recorded seeds of one test class. Each line has a name and its seeds, with spaces between them. */
record SeedFile(Path file) {
    static final Path FOLDER = Path.of("src/test/resources/seeds");

    private static final String HEADER = "# .ci/record-seeds writes this file.";

    static SeedFile of(Path folder, String test) {
        return new SeedFile(folder.resolve(test + ".txt"));
    }

    SortedMap<String, List<Long>> read() {
        SortedMap<String, List<Long>> seeds = new TreeMap<>();
        try {
            for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
                String[] words = line.strip().split("\\s+");
                if (!line.isBlank() && !line.startsWith("#")) {
                    seeds.put(
                            words[0],
                            Stream.of(words).skip(1).map(Long::valueOf).toList());
                }
            }
        } catch (IOException | NumberFormatException failure) {
            throw new IllegalStateException("cannot read the seeds in " + file, failure);
        }
        return seeds;
    }

    List<Long> seedsOf(String name) {
        return read().getOrDefault(name, List.of());
    }

    /** Replaces the whole file in one step, so that an interrupt leaves no half of it. Two callers must not overlap. */
    void put(String name, Collection<Long> seeds) {
        SortedMap<String, List<Long>> all = read();
        if (all.getOrDefault(name, List.of()).equals(List.copyOf(seeds))) {
            return;
        }
        all.put(name, List.copyOf(seeds));
        Stream<String> lines = all.entrySet().stream()
                .filter(line -> !line.getValue().isEmpty())
                .map(line -> line.getKey() + " " + text(line.getValue()));
        Path next = file.resolveSibling(file.getFileName() + ".new");
        try {
            Files.writeString(next, Stream.concat(Stream.of(HEADER), lines).collect(joining("\n", "", "\n")));
            Files.move(next, file, ATOMIC_MOVE);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    static String text(Collection<Long> seeds) {
        return seeds.stream().map(String::valueOf).collect(joining(" "));
    }
}
