package io.keplerfs.sim.recorded;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * What the workers of one recording have found out about the seeds of one name. They share it as a file, with a line for each {@link
 * Event} and tabs between its fields. A ledger is valid only within {@link #locked}.
 */
final class SeedLedger {
    static final String SUFFIX = ".ledger";

    enum Event {
        /** Has the seeds that were recorded before. */
        BEGIN,
        /** A worker runs this fixed or recorded seed. */
        CHECK,
        /** A worker runs this further seed. */
        SEARCH,
        /** Has a seed and the cases that it has reached. */
        REACHED,
        /** Has a seed and its violation. */
        FAILED,
        /** Has whether all cases are reached, and a sentence. */
        END
    }

    record Outcome(boolean isComplete, String text) {}

    final List<Long> recorded = new ArrayList<>();
    final Set<Long> tried = new LinkedHashSet<>();
    final List<Long> searched = new ArrayList<>();
    final Map<Long, Set<String>> reached = new TreeMap<>();
    final Map<Long, String> failed = new TreeMap<>();
    boolean hasBegun;
    Optional<Outcome> outcome = Optional.empty();

    private final Path file;

    private SeedLedger(Path file) {
        this.file = file;
    }

    /** One lock covers all ledgers of the folder, and the files of seeds. */
    static synchronized <T> T locked(Path file, Function<SeedLedger, T> work) {
        try (FileChannel lock = FileChannel.open(file.resolveSibling("lock"), CREATE, WRITE)) {
            var unused = lock.lock();
            SeedLedger ledger = new SeedLedger(file);
            if (Files.exists(file)) {
                Files.readAllLines(file).forEach(line -> ledger.apply(List.of(line.split("\t", -1))));
            }
            return work.apply(ledger);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    void add(Event event, Collection<?> fields) {
        List<String> line = new ArrayList<>(List.of(event.name()));
        fields.forEach(field -> line.add(field.toString().replaceAll("[\t\r\n]", " ")));
        try {
            Files.writeString(file, String.join("\t", line) + "\n", CREATE, APPEND);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        apply(line);
    }

    private void apply(List<String> line) {
        switch (Event.valueOf(line.get(0))) {
            case BEGIN -> {
                hasBegun = true;
                line.stream().skip(1).map(Long::valueOf).forEach(recorded::add);
            }
            case CHECK -> tried.add(Long.valueOf(line.get(1)));
            case SEARCH -> {
                tried.add(Long.valueOf(line.get(1)));
                searched.add(Long.valueOf(line.get(1)));
            }
            case REACHED -> reached.put(Long.valueOf(line.get(1)), Set.copyOf(line.subList(2, line.size())));
            case FAILED -> failed.put(Long.valueOf(line.get(1)), line.get(2));
            case END -> outcome = Optional.of(new Outcome(Boolean.parseBoolean(line.get(1)), line.get(2)));
        }
    }

    boolean isRunning() {
        return tried.size() > reached.size() + failed.size();
    }

    Set<String> missing(Set<String> cases) {
        Set<String> missing = new TreeSet<>(cases);
        reached.values().forEach(missing::removeAll);
        return missing;
    }

    /**
     * Returns the seeds to record: those that were recorded if they still do, and else few that reach as much as all that have run. A
     * recorded seed with a violation stays, so that its test goes on failing.
     *
     * @param fixed the seeds that the test runs anyway
     */
    SortedSet<Long> seedsToKeep(Set<String> cases, List<Long> fixed) {
        Set<String> left = new HashSet<>(Sets.difference(cases, missing(cases)));
        fixed.forEach(seed -> left.removeAll(reached.getOrDefault(seed, Set.of())));
        Set<String> beyondRecorded = new HashSet<>(left);
        recorded.forEach(seed -> beyondRecorded.removeAll(reached.getOrDefault(seed, Set.of())));
        SortedSet<Long> kept = new TreeSet<>(recorded);
        if (beyondRecorded.isEmpty()) {
            return kept;
        }
        kept.removeAll(reached.keySet());
        // Of equally good seeds the first one wins, so the speed of the workers decides nothing.
        List<Long> passed = tried.stream().filter(reached::containsKey).toList();
        while (!left.isEmpty()) {
            long best = Collections.max(
                    passed,
                    Comparator.comparing(
                            seed -> Sets.intersection(left, reached.get(seed)).size()));
            kept.add(best);
            left.removeAll(reached.get(best));
        }
        return kept;
    }
}
