package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the commands of docs/operating/backup.md, and the output that the page shows for them. */
enum BackupPage {
    /** The sections that {@link BackupPageIT} runs, in its order. */
    MIRROR("Add a mirror", "Test the backup", "Without an export", "Undo a delete"),
    /** The sections that {@link SiteLossPageIT} runs. */
    EXPORT("Export the configuration", "With an export");

    private static final Path PAGE = Path.of("..", "docs", "operating", "backup.md");

    /** Counts, sizes and times differ between the page and a test. */
    private static final String FIGURE = "\\d[\\d.:TZ-]*(?: [kMG]?B)?";

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> headings;

    BackupPage(String... headings) {
        this.headings = List.of(headings);
    }

    List<String> commands() throws IOException {
        assertThat(Files.readString(PAGE).split("(?m)^#+ ", -1))
                .filteredOn(section -> section.contains("```sh"))
                .extracting(section -> section.lines().findFirst().orElseThrow())
                .as("a test runs each section with commands")
                .containsExactlyInAnyOrderElementsOf(Stream.of(values())
                        .flatMap(part -> part.headings.stream())
                        .toList());
        return linesOfBlocks("sh");
    }

    /** @param output what all commands have printed */
    void assertShows(CharSequence output) throws IOException {
        assertThat(linesOfBlocks("text"))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(output)
                        .containsPattern(Stream.of(line.split(FIGURE, -1))
                                .map(Pattern::quote)
                                .collect(Collectors.joining(FIGURE))));
    }

    private List<String> linesOfBlocks(String language) throws IOException {
        List<String> sections = List.of(Files.readString(PAGE).split("(?m)^#+ ", -1));
        Pattern block = Pattern.compile("(?s)```" + language + "\n(.*?)```");
        List<String> lines = new ArrayList<>();
        for (String heading : headings) {
            sections.stream()
                    .filter(section -> section.startsWith(heading + "\n"))
                    .flatMap(section -> block.matcher(section).results())
                    .forEach(found -> lines.addAll(found.group(1).lines().toList()));
        }
        return lines;
    }
}
