package io.keplerfs.sim.recorded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.recorded.RecordedSeeds.Search;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

/** Checks the recording of seeds with runs that cost nothing, and that no recorded seed escapes it. */
@Isolated
class RecordedSeedsTest {
    private static final String NAME = "BUG";
    private static final Set<String> FOUND = Set.of("found");
    private static final long MOST = 50;

    private final List<Long> runs = new ArrayList<>();

    @TempDir
    private Path folder;

    @Test
    void aRecordedSeedThatStillFindsItsBugIsTheOnlyRun() throws IOException {
        file().put(NAME, List.of(41L));

        visit(0, FOUND, seed -> FOUND);
        visit(MOST, FOUND, seed -> FOUND);

        assertThat(runs).containsExactly(41L);
        assertThat(file().seedsOf(NAME)).containsExactly(41L);
        assertThat(problems()).isEmpty();
    }

    @Test
    void aSearchGoesOnFromRoundToRoundAndCountsItsSeeds() throws IOException {
        file().put(NAME, List.of(41L));
        file().put("OTHER", List.of(7L));
        LongFunction<Set<String>> third = seed -> seed == 2 ? FOUND : Set.of();

        visit(0, FOUND, third);
        visit(2, FOUND, third);
        assertThat(runs).containsExactly(41L, 0L, 1L);
        assertThat(problems()).hasSize(1);
        visit(MOST, FOUND, third);

        assertThat(runs).containsExactly(41L, 0L, 1L, 2L);
        assertThat(file().read()).isEqualTo(Map.of(NAME, List.of(2L), "OTHER", List.of(7L)));
        assertThat(outcome()).isEqualTo("needed 3 seeds, and keeps 2");
        assertThat(problems()).isEmpty();
    }

    @Test
    void twoWorkersRunNoSeedTwiceAndTheEarlierSeedWinsAlthoughItEndsLater() {
        visit(MOST, FOUND, seed -> {
            visit(MOST, FOUND, other -> other == 3 ? FOUND : Set.of());
            assertThat(file().seedsOf(NAME)).containsExactly(3L);
            return FOUND;
        });

        assertThat(runs).containsExactly(0L, 1L, 2L, 3L);
        assertThat(file().seedsOf(NAME)).containsExactly(0L);
        assertThat(outcome()).isEqualTo("needed 1 seeds, and keeps 0");
    }

    @Test
    void eachFindIsSavedAtOnceAndSeedsThatAddNothingGo() {
        file().put(NAME, List.of(40L, 41L));
        Map<Long, Set<String>> cases = Map.of(40L, Set.of("a"), 1L, Set.of("b"), 4L, Set.of("b", "c"));

        visit(3, Set.of("a", "b", "c"), seed -> cases.getOrDefault(seed, Set.of()));
        assertThat(file().seedsOf(NAME)).containsExactly(1L, 40L);
        visit(MOST, Set.of("a", "b", "c"), seed -> cases.getOrDefault(seed, Set.of()));

        assertThat(file().seedsOf(NAME)).containsExactly(4L, 40L);
    }

    @Test
    void aSearchInVainKeepsTheOldSeedAndIsReported() throws IOException {
        file().put(NAME, List.of(99L));

        visit(Long.MAX_VALUE, FOUND, seed -> Set.of());

        assertThat(file().seedsOf(NAME)).containsExactly(99L);
        assertThat(problems()).containsExactly("SomeTest BUG: misses [found] after a search of 50 seeds");
    }

    @Test
    void aRecordedSeedWithAViolationStaysAndIsReported() throws IOException {
        file().put(NAME, List.of(41L));

        visit(MOST, FOUND, seed -> {
            assertThat(seed).as("a file is lost").isNotEqualTo(41);
            return FOUND;
        });

        assertThat(file().seedsOf(NAME)).containsExactly(0L, 41L);
        assertThat(problems()).singleElement().asString().contains("seed 41 has a violation", "a file is lost");
    }

    @Test
    void aNameThatNoTestHasIsReported() throws IOException {
        visit(MOST, FOUND, seed -> FOUND);

        assertThat(SeedRecorder.problemsIn(folder, List.of("SomeTest", "B.*", "TYPO")))
                .containsExactly("none of the chosen tests has seeds with the name TYPO");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--all", "--workers=0", "--most=many", "--from=", "--count", "BUG("})
    void aWrongArgumentIsRefused(String argument) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new SeedRecorder(List.of(argument)))
                .withMessageContaining(argument);
    }

    @Test
    void aTestWhoseSeedsMissFailsBeforeAReleaseAndNamesTheCommand() {
        assertThatThrownBy(() -> warningsOf(true, this::huntWithoutASeed))
                .isInstanceOf(AssertionError.class)
                .hasMessageEndingWith(".ci/record-seeds NEW_BUG");
    }

    @Test
    void aTestWhoseSeedsMissWarnsInAnOrdinaryBuild() {
        assertThat(warningsOf(false, this::huntWithoutASeed))
                .contains("WARNING: shifted seed in RecordedSeedsTest.java", ".ci/record-seeds NEW_BUG");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aViolationFailsEveryBuild(boolean areRequired) {
        RecordedSeeds seeds = RecordedSeeds.of(getClass(), "NEW_CASE");
        LongFunction<Set<String>> losesAFile = seed -> {
            throw new AssertionError("a file is lost");
        };

        assertThatThrownBy(() -> warningsOf(areRequired, () -> seeds.each(1, FOUND, MOST, losesAFile)))
                .hasMessageContaining("a file is lost");
    }

    private void huntWithoutASeed() {
        RecordedSeeds.of(getClass(), "NEW_BUG").hunt(MOST, seed -> List.of("a violation"));
    }

    private static String warningsOf(boolean areRequired, Runnable test) {
        String before = System.getProperty(Seeds.REQUIRED, "false");
        PrintStream err = System.err;
        ByteArrayOutputStream warnings = new ByteArrayOutputStream();
        System.setProperty(Seeds.REQUIRED, Boolean.toString(areRequired));
        System.setErr(new PrintStream(warnings, true, UTF_8));
        try {
            test.run();
        } finally {
            System.setErr(err);
            System.setProperty(Seeds.REQUIRED, before);
        }
        return warnings.toString(UTF_8);
    }

    @Test
    void theRecorderFindsEveryTestWithRecordedSeedsAndEveryLineHasItsTest() throws IOException {
        Map<String, String> sources = SeedRecorder.filesIn(SeedRecorder.SOURCES).stream()
                .filter(source -> source.toString().endsWith("Test.java") && !source.endsWith("RecordedSeedsTest.java"))
                .filter(source -> SeedRecorder.read(source).contains("RecordedSeeds.of("))
                .collect(Collectors.toMap(
                        source -> source.getFileName().toString().replace(".java", ".txt"), SeedRecorder::read));

        assertThat(sources)
                .allSatisfy((test, source) -> assertThat(source.contains(SeedRecorder.TAG))
                        .as("whether the test of %s has the tag", test)
                        .isTrue());
        assertThat(SeedRecorder.filesIn(SeedFile.FOLDER)).isNotEmpty().allSatisfy(file -> {
            String source = sources.getOrDefault(file.getFileName().toString(), "");
            assertThat(new SeedFile(file).read().keySet())
                    .as("the names in %s, which its test must use", file)
                    .allMatch(name -> source.contains(name.replaceFirst("\\d+$", "")));
        });
    }

    private void visit(long searchLimit, Set<String> cases, LongFunction<Set<String>> run) {
        Recording recording = new Recording(ledger(), file(), NAME, searchLimit);
        try {
            recording.enter();
            recording.work(new Recording.Goal(cases, List.of(), MOST, Search.inOrder(any -> true)), seed -> {
                runs.add(seed);
                return run.apply(seed);
            });
        } catch (TestAbortedException nothingMoreInThisRound) {
            // A worker goes on with the next test.
        }
    }

    private Path ledger() {
        return folder.resolve("SomeTest " + NAME + SeedLedger.SUFFIX);
    }

    private SeedFile file() {
        return SeedFile.of(folder, "SomeTest");
    }

    private String outcome() {
        return SeedLedger.locked(ledger(), known -> known.outcome.orElseThrow().text());
    }

    private List<String> problems() throws IOException {
        return SeedRecorder.problemsIn(folder, List.of());
    }
}
