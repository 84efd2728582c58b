package io.keplerfs.sim.recorded;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.sim.recorded.SeedLedger.Event;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * The part that one worker has in recording the seeds of one name. Workers visit all tests in rounds. In the first round, the first
 * visitor runs the recorded seeds. Each later round lets all of them search longer, so a rare case holds up no common one.
 *
 * @param ledger the file of the {@link SeedLedger}
 * @param searchLimit how many seeds all workers together may have searched at the end of this round
 */
record Recording(Path ledger, SeedFile file, String name, long searchLimit) {
    /** So many seeds with violations mean that the product is broken, and end a search. */
    private static final int MOST_FAILED = 10;

    /**
     * @param fixed the seeds that the test runs anyway
     * @param most how many further seeds the search may run
     */
    record Goal(Set<String> cases, List<Long> fixed, long most, RecordedSeeds.Search search) {}

    /** Skips the test if this round has no work in it for this worker. */
    void enter() {
        boolean hasWork = SeedLedger.locked(ledger, known -> {
            if (!known.hasBegun) {
                known.add(Event.BEGIN, file.seedsOf(name));
                return true;
            }
            return known.outcome.isEmpty() && known.searched.size() < searchLimit;
        });
        assumeTrue(hasWork);
    }

    /** Returns the cases of each fixed or recorded seed if this worker has completed the recording. Otherwise it skips the test. */
    Map<Long, Set<String>> work(Goal goal, LongFunction<Set<String>> run) {
        for (OptionalLong next = claim(goal); next.isPresent(); next = claim(goal)) {
            long seed = next.getAsLong();
            List<Object> fields = new ArrayList<>(List.of(seed));
            try {
                fields.addAll(run.apply(seed));
                note(Event.REACHED, fields, goal);
            } catch (AssertionError | RuntimeException failure) {
                failure.printStackTrace(System.out);
                String first = failure.toString().lines().limit(2).toList().toString();
                SeedRecorder.tell(title() + ": seed " + seed + " FAILS: " + first);
                note(Event.FAILED, List.of(seed, first), goal);
            }
        }
        Optional<Map<Long, Set<String>>> kept = SeedLedger.locked(ledger, known -> conclude(known, goal));
        assumeTrue(kept.isPresent());
        return kept.orElseThrow();
    }

    private OptionalLong claim(Goal goal) {
        return SeedLedger.locked(ledger, known -> {
            OptionalLong unchecked = Stream.concat(goal.fixed.stream(), known.recorded.stream())
                    .mapToLong(seed -> seed)
                    .filter(seed -> !known.tried.contains(seed))
                    .findFirst();
            unchecked.ifPresent(seed -> known.add(Event.CHECK, List.of(seed)));
            if (unchecked.isPresent() || isOver(known, goal) || known.searched.size() >= searchLimit) {
                return unchecked;
            }
            long seed = goal.search.next(known.missing(goal.cases), known.tried);
            known.add(Event.SEARCH, List.of(seed));
            return OptionalLong.of(seed);
        });
    }

    private static boolean isOver(SeedLedger known, Goal goal) {
        return known.missing(goal.cases).isEmpty()
                || known.searched.size() >= goal.most
                || known.failed.size() >= MOST_FAILED;
    }

    private void note(Event result, List<Object> fields, Goal goal) {
        SeedLedger.locked(ledger, known -> {
            known.add(result, fields);
            file.put(name, known.seedsToKeep(goal.cases, goal.fixed));
            return true;
        });
    }

    private Optional<Map<Long, Set<String>>> conclude(SeedLedger known, Goal goal) {
        if (known.outcome.isPresent() || known.isRunning()) {
            return Optional.empty();
        }
        Set<String> missing = known.missing(goal.cases);
        String misses = "misses " + missing.stream().limit(5).toList()
                + (missing.size() > 5 ? " and " + (missing.size() - 5) + " more" : "") + " after a search of "
                + known.searched.size() + " seeds";
        if (!isOver(known, goal)) {
            SeedRecorder.tell(title() + ": " + misses + ", which goes on");
            return Optional.empty();
        }
        SortedSet<Long> kept = known.seedsToKeep(goal.cases, goal.fixed);
        int needed = kept.stream().mapToInt(known.searched::indexOf).max().orElse(-1) + 1;
        String found = needed == 0 ? "unchanged" : "needed " + needed + " seeds, and keeps " + SeedFile.text(kept);
        known.add(Event.END, List.of(missing.isEmpty(), missing.isEmpty() ? found : misses));
        SeedRecorder.tell(title() + ": " + known.outcome.orElseThrow().text());
        Map<Long, Set<String>> cases = new TreeMap<>(known.reached);
        cases.keySet().removeIf(seed -> !kept.contains(seed) && !goal.fixed.contains(seed));
        return missing.isEmpty() ? Optional.of(cases) : Optional.empty();
    }

    private String title() {
        return SeedRecorder.titleOf(ledger);
    }
}
