package io.keplerfs.sim.recorded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keplerfs.sim.Seeds;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The seeds with which a test finds a planted bug, or reaches rare cases. They are a line of a file in {@code src/test/resources/seeds}.
 * A change of the protocol gives each seed another run. The test then {@linkplain Seeds#expectReached warns}, and
 * {@code .ci/record-seeds} searches for other seeds. A failure of a run itself always fails the test.
 *
 * <p>The test method needs the tag {@code recorded}. It calls {@link #of} before any costly work, and then one of the other methods once.
 * A story of a patch may capture the result.
 */
public final class RecordedSeeds implements Serializable {
    private static final long serialVersionUID = 1;

    private final String test;
    private final String name;

    /** Chooses the seed that a search runs next. Several processes share a search, so it must depend on its arguments alone. */
    public interface Search {
        long next(Set<String> missingCases, Set<Long> tried);

        /** Takes the promising seeds in their order. */
        static Search inOrder(LongPredicate isPromising) {
            // A tried seed stays tried, so each search goes on where the last one has ended.
            AtomicLong last = new AtomicLong(firstToSearch());
            return (missing, tried) -> last.updateAndGet(from -> LongStream.iterate(from, seed -> seed + 1)
                    .filter(seed -> !tried.contains(seed) && isPromising.test(seed))
                    .findFirst()
                    .orElseThrow());
        }
    }

    private RecordedSeeds(String test, String name) {
        this.test = test;
        this.name = name;
    }

    /**
     * Skips the test unless {@code -Dbug=REGEX} is absent, or matches the name or the class.
     *
     * @param name a word that is unique in the class, and that occurs in its source
     */
    public static RecordedSeeds of(Class<?> test, String name) {
        if (!name.matches("[\\w-]+")) {
            throw new IllegalArgumentException("the name of recorded seeds must be one word: " + name);
        }
        String chosen = System.getProperty(SeedRecorder.CHOSEN, ".*");
        assumeTrue(name.matches(chosen) || test.getSimpleName().matches(chosen));
        RecordedSeeds seeds = new RecordedSeeds(test.getSimpleName(), name);
        seeds.recording().ifPresent(Recording::enter);
        return seeds;
    }

    /** Whether {@code .ci/record-seeds} runs the test. */
    public static boolean areBeingRecorded() {
        return System.getProperty(SeedRecorder.LEDGERS) != null;
    }

    /** The planted bugs for which {@code .ci/record-seeds --count} counts the drawn plans. Empty in any other run. */
    public static List<String> countedBugs() {
        return Stream.ofNullable(System.getProperty(SeedRecorder.COUNTED))
                .flatMap(names -> Stream.of(names.split(",")))
                .toList();
    }

    /** The seed with which a search begins. */
    public static long firstToSearch() {
        return Long.getLong(SeedRecorder.FROM, 0);
    }

    /** Whether a search has brought up this seed, so that nobody has checked yet that it passes without the planted bug. */
    public boolean isNew(long seed) {
        return !file().seedsOf(name).contains(seed);
    }

    /**
     * Expects that the recorded seed finds the planted bug.
     *
     * @param most how many seeds a search may run
     * @param violations runs one seed with the bug
     */
    public void hunt(long most, LongFunction<List<String>> violations) {
        hunt(most, any -> true, violations);
    }

    /** @param isPromising whether a search should run this seed. It must be cheap */
    public void hunt(long most, LongPredicate isPromising, LongFunction<List<String>> violations) {
        String found = "the bug";
        cover(Set.of(found), most, Search.inOrder(isPromising), seed -> {
            Optional<String> first = violations.apply(seed).stream().findFirst();
            first.ifPresent(violation -> System.out.println(name + " found by seed " + seed + ": "
                    + violation.lines().findFirst().orElse("")));
            return first.isPresent() ? Set.of(found) : Set.of();
        });
    }

    /**
     * Runs the seeds of {@link Seeds#each}. If those are the fixed ones, it also runs the recorded ones, and expects that all of them
     * together reach every case.
     *
     * @param run checks one seed, and returns the cases that it has reached
     */
    public void each(long count, Set<String> cases, long most, LongFunction<Set<String>> run) {
        if (Seeds.areFixed()) {
            List<Long> fixed = Seeds.range(count).boxed().toList();
            reach(new Recording.Goal(cases, fixed, limited(most), Search.inOrder(any -> true)), seed -> {
                Set<String> reached = new TreeSet<>();
                Seeds.run(seed, same -> reached.addAll(run.apply(seed)));
                return reached;
            });
        } else {
            Seeds.each(count, seed -> {
                var unused = run.apply(seed);
            });
        }
    }

    /**
     * Expects that the recorded seeds together reach every case.
     *
     * @param run checks one seed, and returns the cases that it has reached
     * @return the cases of each recorded seed
     */
    public Map<Long, Set<String>> cover(Set<String> cases, long most, Search search, LongFunction<Set<String>> run) {
        return reach(new Recording.Goal(cases, List.of(), limited(most), search), run);
    }

    private static long limited(long most) {
        return Long.getLong(SeedRecorder.MOST, most);
    }

    private Map<Long, Set<String>> reach(Recording.Goal goal, LongFunction<Set<String>> run) {
        return recording().map(recording -> recording.work(goal, run)).orElseGet(() -> check(goal, run));
    }

    private Map<Long, Set<String>> check(Recording.Goal goal, LongFunction<Set<String>> run) {
        List<Long> recorded = file().seedsOf(name);
        Map<Long, Set<String>> reached = new TreeMap<>();
        Stream.concat(goal.fixed().stream(), recorded.stream())
                .forEach(seed -> reached.computeIfAbsent(seed, run::apply));
        Set<String> missing = new TreeSet<>(goal.cases());
        reached.values().forEach(missing::removeAll);
        Seeds.expectReached(() -> assertThat(missing)
                .withFailMessage(
                        "the recorded seeds %s of %s in %s miss %s. Record others with: .ci/record-seeds %s",
                        recorded, name, test, missing, name)
                .isEmpty());
        return reached;
    }

    /** A count must neither use a recorded seed nor change one. */
    private SeedFile file() {
        return SeedFile.of(countedBugs().isEmpty() ? SeedFile.FOLDER : ledgers(), test);
    }

    private static Path ledgers() {
        return Path.of(System.getProperty(SeedRecorder.LEDGERS));
    }

    private Optional<Recording> recording() {
        return areBeingRecorded()
                ? Optional.of(new Recording(
                        ledgers().resolve(test + " " + name + SeedLedger.SUFFIX),
                        file(),
                        name,
                        Long.getLong(SeedRecorder.SEARCH_LIMIT)))
                : Optional.empty();
    }
}
