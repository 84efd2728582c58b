package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.recorded.RecordedSeeds;
import io.keplerfs.sim.whole.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the recorded seeds let each pair of features, faults and orders overlap in time, except those that {@code pairs.txt} names. */
@Tag("long")
@Tag("busy")
class PairsTest {
    private static final Path TABLE = Path.of("src/test/resources/pairs.txt");
    private static final String END_OF_ROW = "\\";
    private static final Pattern NEVER = Pattern.compile("never (\\w+) with (\\w+): .+");
    private static final long MOST_SEEDS = 1_000;
    /** A search chooses among the scripts of so many seeds. */
    private static final long CANDIDATES = 20_000;

    /** An aimed plan reaches one pair. Drawn plans are cheaper only while more pairs than these are missing. */
    private static final int MOST_AIMS = 60;

    private static final int TRIES_OF_AN_AIM = 10;

    private final List<Enum<?>> subjects = Plan.subjects();
    private final List<String> lines = new ArrayList<>();
    private final Map<Long, Promise> promises = new TreeMap<>();

    private record Pair(Enum<?> one, Enum<?> other) {
        @Override
        public String toString() {
            return one + " with " + other;
        }
    }

    /** What the script of a seed lets expect. */
    private record Promise(long[] seconds, int steps) {}

    @Test
    @Tag("recorded")
    void theRecordedSeedsReachEveryPairThatCanOccur() throws IOException {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), "pairs");
        lines.addAll(Files.readAllLines(TABLE));
        Set<String> wanted = names(pair -> !isExcused(pair));

        Map<Long, Set<String>> reached = seeds.cover(wanted, MOST_SEEDS, this::next, seed -> {
            Overlaps overlaps = SeedRuns.check(seed).overlaps;
            return names(pair -> overlaps.have(pair.one(), pair.other()));
        });

        if (RecordedSeeds.areBeingRecorded()) {
            write(reached.values());
        }
        assertThat(pairs().filter(pair -> isExcused(pair) && count(pair, reached.values()) > 0))
                .as("pairs that the table calls impossible")
                .isEmpty();
    }

    private Stream<Pair> pairs() {
        return subjects.stream()
                .flatMap(one ->
                        subjects.subList(0, subjects.indexOf(one)).stream().map(other -> new Pair(one, other)));
    }

    private Set<String> names(Predicate<Pair> which) {
        return pairs().filter(which).map(Pair::toString).collect(Collectors.toSet());
    }

    private static long count(Pair pair, Collection<Set<String>> runs) {
        return runs.stream().filter(pairs -> pairs.contains(pair.toString())).count();
    }

    private boolean isExcused(Pair pair) {
        return lines.stream()
                .map(NEVER::matcher)
                .anyMatch(never -> never.matches()
                        && Set.of(never.group(1), never.group(2))
                                .equals(Set.of(pair.one().name(), pair.other().name())));
    }

    private long next(Set<String> missing, Set<Long> tried) {
        List<String> aims =
                tried.stream().filter(seed -> seed < 0).map(this::aimOf).toList();
        return missing.stream()
                .filter(pair -> missing.size() <= MOST_AIMS && Collections.frequency(aims, pair) < TRIES_OF_AN_AIM)
                .min(Comparator.comparing(pair -> Collections.frequency(aims, pair)))
                .map(pair -> LongStream.iterate(-1 - RecordedSeeds.firstToSearch(), seed -> seed - 1)
                        .filter(seed -> !tried.contains(seed) && aimOf(seed).equals(pair))
                        .findFirst()
                        .orElseThrow())
                .orElseGet(() -> mostPromising(missing, tried));
    }

    private String aimOf(long seed) {
        Aim aim = Aim.of(seed);
        boolean isInOrder = subjects.indexOf(aim.leader()) > subjects.indexOf(aim.follower());
        return (isInOrder ? new Pair(aim.leader(), aim.follower()) : new Pair(aim.follower(), aim.leader())).toString();
    }

    /** Returns the seed whose script promises the most missing pairs. */
    private long mostPromising(Set<String> missing, Set<Long> tried) {
        List<int[]> wanted = pairs().filter(pair -> missing.contains(pair.toString()))
                .map(pair -> new int[] {subjects.indexOf(pair.one()), subjects.indexOf(pair.other())})
                .toList();
        // Some orders take effect only in a calm cluster, so every other search prefers a short script.
        boolean prefersCalm = tried.size() % 2 == 0;
        Map<Long, Double> promised = new TreeMap<>();
        LongStream.iterate(RecordedSeeds.firstToSearch(), seed -> seed + 1)
                .filter(seed -> !tried.contains(seed))
                .limit(CANDIDATES)
                .forEach(seed -> {
                    Promise promise = promises.computeIfAbsent(seed, this::promiseOf);
                    double overlaps = wanted.stream()
                            .mapToInt(at -> Math.min(4, Long.bitCount(promise.seconds[at[0]] & promise.seconds[at[1]])))
                            .sum();
                    promised.put(seed, overlaps / (prefersCalm ? 1 + promise.steps : 1));
                });
        return Collections.max(promised.keySet(), Comparator.comparing(promised::get));
    }

    private Promise promiseOf(long seed) {
        Plan plan = Plan.of(seed);
        return new Promise(seconds(plan), plan.script().size());
    }

    /** Guesses for each subject in which seconds it is in effect, with one bit for each second. */
    private long[] seconds(Plan plan) {
        long all = (1L << plan.length.toSeconds()) - 1;
        long[] bits = subjects.stream()
                .mapToLong(one ->
                        one instanceof Feature feature && (plan.has(one) || feature.comesFromThresholds()) ? all : 0)
                .toArray();
        List<Plan.Step> script = plan.script();
        for (Plan.Step step :
                script.stream().filter(one -> one.subject() != Order.FORCE).toList()) {
            Enum<?> subject = step.subject();
            boolean awaitsCalm = subject == Order.STOP || subject == Order.SCRAP;
            if (awaitsCalm
                    && (plan.clusters.get(0) < World.REPLICATION
                            || script.stream()
                                    .anyMatch(other ->
                                            other.at().compareTo(step.at()) < 0 && other.subject() != subject))) {
                continue;
            }
            boolean lasts =
                    awaitsCalm || subject == Order.UPDATE || (subject instanceof Fault && subject != Fault.HICCUP);
            long from = step.at()
                    .plus(subject == Order.EVICT ? Operator.DEAD_AFTER : Duration.ZERO)
                    .toSeconds();
            bits[subjects.indexOf(subject)] |= (((2L << (lasts ? step.time().toSeconds() : 0)) - 1) << from) & all;
            if (subject == Fault.DISK_LOSS) {
                bits[subjects.indexOf(Order.FORCE)] |= (3L << (from + Operator.DEAD_AFTER.toSeconds())) & all;
            }
        }
        return bits;
    }

    private void write(Collection<Set<String>> runs) throws IOException {
        List<String> text = new ArrayList<>(
                lines.stream().takeWhile(line -> !line.endsWith(END_OF_ROW)).toList());
        for (Enum<?> one : subjects) {
            StringBuilder row = new StringBuilder("%-19s".formatted(one));
            for (Enum<?> other : subjects.subList(0, subjects.indexOf(one))) {
                Pair pair = new Pair(one, other);
                long seeds = count(pair, runs);
                row.append(seeds > 0 ? Long.toString(Math.min(9, seeds)) : "-");
            }
            text.add(row + END_OF_ROW);
        }
        Files.write(TABLE, text);
    }
}
