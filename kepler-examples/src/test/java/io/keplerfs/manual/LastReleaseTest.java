package io.keplerfs.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.manual.Manual.Block;
import io.keplerfs.manual.Samples.Outcome;
import io.keplerfs.manual.Samples.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A program that follows the manual of the last release keeps working: the Java samples give the same results, and the names
 * exist. A break is allowed only if an upgrade step of the changelog names it, spelled as this test reports it.
 */
@Tag("long")
@Tag("gate")
class LastReleaseTest {
    /** What the samples did on the code of their own release. */
    private static final Path RESULTS = Path.of("src/test/resources/manual/results.txt");

    private static final Pattern RESULT = Pattern.compile("(?m)^== (\\S+)\n((?:  .*\n)*)");

    private final Manual.Release release = Manual.Release.last();
    private final Manual manual = Manual.ofLastRelease();
    private final ManualNames documented = new ManualNames(manual);
    private final UpgradeSteps steps =
            UpgradeSteps.since(release.name(), Files.readString(Manual.ROOT.resolve("CHANGELOG.md")));

    @TempDir
    private Path folder;

    LastReleaseTest() throws IOException {}

    @Test
    void theSamplesGiveTheSameResults() throws Exception {
        Map<Block, Outcome> outcomes = Samples.run(manual.javaSamples(), folder);
        Map<String, String> recorded = recordedResults(outcomes);

        Map<String, String> breaks = new TreeMap<>();
        outcomes.forEach((sample, outcome) -> {
            String before = recorded.get(sample.name());
            if (outcome.verdict() == Verdict.FAILED) {
                breaks.put(sample.name(), outcome.text());
            } else if (!outcome.text().indent(2).equals(before)) {
                breaks.put(
                        sample.name(),
                        "its result was\n" + before + "and is\n"
                                + outcome.text().indent(2));
            }
        });
        System.out.printf(
                "%s: of %d Java samples, %d ran, %d were only compiled, and %d failed. Broken: %s. %d blocks in other languages did not run%n",
                release.name(),
                outcomes.size(),
                count(outcomes, Verdict.RAN),
                count(outcomes, Verdict.ONLY_COMPILED),
                count(outcomes, Verdict.FAILED),
                breaks.keySet(),
                manual.blocks().stream()
                        .filter(block -> !block.language().matches("java|text|mermaid"))
                        .count());
        assertExcused(breaks);
    }

    private static long count(Map<Block, Outcome> outcomes, Verdict verdict) {
        return outcomes.values().stream()
                .filter(outcome -> outcome.verdict() == verdict)
                .count();
    }

    private Map<String, String> recordedResults(Map<Block, Outcome> outcomes) throws IOException {
        String heading =
                "# The results of the samples of " + release.name() + " on that release. See LastReleaseTest.\n";
        if (Boolean.getBoolean("rewrite")) {
            assertThat(outcomes.values()).noneMatch(outcome -> outcome.verdict() == Verdict.FAILED);
            StringBuilder text = new StringBuilder(heading);
            manual.javaSamples()
                    .forEach(sample -> text.append("== " + sample.name() + "\n")
                            .append(outcomes.get(sample).text().indent(2)));
            Files.writeString(RESULTS, text);
        }
        String text = Files.readString(RESULTS).replace("\r", "");
        assertThat(text)
                .withFailMessage(
                        "%s is not of %s. On the code of that release, run: .ci/quick LastReleaseTest -Drewrite=true",
                        RESULTS, release.name())
                .startsWith(heading);
        Map<String, String> results = new TreeMap<>();
        RESULT.matcher(text).results().forEach(result -> results.put(result.group(1), result.group(2)));
        return results;
    }

    @Test
    void theCommandsFlagsAndExitCodesExist() {
        assertExist("commands and flags", counted(documented.commandsAndFlags(), 500), ProductNames.commandsAndFlags());
        assertExist("exit codes", counted(documented.exitCodes(), 5), ProductNames.exitCodes());
    }

    @Test
    void theVariablesAndPropertiesExist() throws IOException {
        assertExist("variables of a node", counted(documented.nodeVariables(), 30), ProductNames.nodeVariables());
        assertExist("properties", counted(documented.properties(), 40), ProductNames.properties());
    }

    /** A word counts as the product's if the sources of the release had it. */
    @Test
    void theHeadersEventsAndOtherVariablesAreInTheSources() throws IOException {
        Set<String> released = ProductNames.words(release.commit());

        assertExist(
                "words", counted(documented.words().filter(released::contains), 40), ProductNames.words("--untracked"));
    }

    @Test
    void theRoutesAndMetricsExist() throws Exception {
        List<String> routes = counted(documented.routes(), 80);
        List<String> metrics = counted(documented.metrics(), 30);
        try (ProductNames product = new ProductNames(folder)) {
            assertExist("routes and parameters", routes, product.routes(routes));
            await().untilAsserted(() -> assertExist("metrics", metrics, product.metrics()));
        }
    }

    /** A page with a new layout must not empty the check. */
    private static List<String> counted(Stream<String> names, int least) {
        List<String> found = names.distinct().toList();
        assertThat(found).as("the names that ManualNames has found").hasSizeGreaterThan(least);
        return found;
    }

    private void assertExist(String kind, List<String> names, Collection<String> today) {
        Map<String, String> breaks = new TreeMap<>();
        names.stream()
                .filter(name -> !today.contains(name))
                // The flags of a command go with it, and so do the parameters of a route and the labels of a metric.
                .filter(name -> names.stream().noneMatch(whole -> !today.contains(whole) && isPartOf(name, whole)))
                .forEach(name -> breaks.put(name, "it is gone"));
        assertExcused(breaks);
        System.out.printf("%s: %d %s. Gone: %s%n", release.name(), names.size(), kind, breaks.keySet());
    }

    private static boolean isPartOf(String name, String whole) {
        return Stream.of(" ", "?", "{").anyMatch(separator -> name.startsWith(whole + separator))
                && !whole.endsWith("/");
    }

    private void assertExcused(Map<String, String> breaks) {
        List<String> unexcused = steps.unexcused(breaks);
        assertThat(unexcused)
                .withFailMessage(
                        "The manual of %s shows the following. Keep it working. If users gain from the break, name it in the bold"
                                + " title of a bullet below '### Upgrade steps' in CHANGELOG.md.%n%s",
                        release.name(), String.join("\n", unexcused))
                .isEmpty();
    }
}
