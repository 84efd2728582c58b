package io.keplerfs.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a filter reads beyond git, and what it refuses. GitPatternsTest compares the rest with git itself. */
class NameFilterTest {
    private static final String COMPOSED = "caf\u00e9";
    private static final String DECOMPOSED = "cafe\u0301";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            [^k]*         | other ^x          | keep k/k
            [[:digit:]]*  | 2026.log d/1      | a1 d
            '#recycle'    | '#recycle/a'      | recycle
            {1B4A}        | {1B4A}/a 1B4A     | 1B4
            {a/b,c}       | a/b c             | d/c d/a/b
            {**/a,b}      | a d/e/a b         | da
            logs/{a,}     | logs/a            | logs/b
            **.jpg        | a.jpg d/a.jpg     | a.png
            **/**.jpg     | a.jpg d/a.jpg     | a.png
            a**b          | ab axb d/axb/c    | a/b ax/xb
            {d/a**b,c}    | d/axb c           | d/a/b
            logs/*        | logs/ logs/a/b    | logs d/logs/a
            """)
    void aGlobMatches(String glob, String matching, String others) {
        assertThat(matching.split(" "))
                .allMatch(NameFilter.ALL.withInclude(glob))
                .noneMatch(NameFilter.ALL.withExclude(glob));
        assertThat(others.split(" "))
                .noneMatch(NameFilter.ALL.withInclude(glob))
                .allMatch(NameFilter.ALL.withExclude(glob));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "a\rb",
                "a/\r/b\r",
                "/",
                "./",
                "!a",
                "\\/a",
                "a\nb",
                "a\r\nb\r\n",
                "work\\private",
                "cache\\",
                "logs/**.gz",
                "a**/b",
                "{a/**b,c}",
                "[[:digits:]]",
                "[z-a]"
            })
    void aGlobWithoutOneClearMeaningIsRefused(String glob) {
        assertThatThrownBy(() -> NameFilter.ALL.withExclude(glob)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> NameFilter.ALL.withInclude("*.txt", glob))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "*, *.jpg",
        "**, a/",
        "*.*, *.jpg",
        "*.log, important.log",
        "logs/*, logs/*.gz",
        "/logs, logs/**/a",
        "'*.{a,b}', x.a"
    })
    void anIncludeThatCanTakeNothingIsRefused(String exclude, String include) {
        assertThatThrownBy(() -> NameFilter.ALL.withExclude(exclude).withInclude("other", include))
                .hasMessageContaining("can take no file");
        assertThatThrownBy(() -> NameFilter.ALL.withInclude(include).withExclude(exclude))
                .hasMessageContaining("can take no file");
    }

    @ParameterizedTest
    @CsvSource({
        "cache/, *.txt, a.txt",
        "[!k]*, *, keep",
        "?.txt, *.txt, ab.txt",
        "/a, a, d/a",
        "a/, a, a",
        "*/, *.jpg, a.jpg",
        "a?*, a*, a",
        "*/*/, **/a, a",
        "x/*/a, x/**/a, x/a"
    })
    void anIncludeThatTakesSomethingStays(String exclude, String include, String name) {
        assertThat(NameFilter.ALL.withExclude(exclude).withInclude(include)).accepts(name);
    }

    @Test
    void aDirectoryIsEnteredIfSomethingInItIsTakenBack() {
        NameFilter filter = NameFilter.ALL.withExclude("logs/*", "!logs/keep", "cache/");

        assertThat(filter).accepts("logs/keep").rejects("logs/other", "logs/");
        assertThat(filter.excludes("logs/")).isFalse();
        assertThat(filter.excludes("cache/")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {COMPOSED, DECOMPOSED, "caf?", "caf[\u00e9]", "caf[e\u0301]"})
    void bothUnicodeFormsMatchEachOther(String glob) {
        assertThat(NameFilter.ALL.withExclude(glob)).rejects(COMPOSED, DECOMPOSED, DECOMPOSED + "/a");
        assertThat(NameFilter.ALL.withInclude(glob)).accepts(COMPOSED, DECOMPOSED);
        assertThat(NameFilter.ALL.withInclude("caf[^\u00e9]*")).rejects(COMPOSED, DECOMPOSED);
        assertThat(finds(FileQuery.ALL.named(glob), DECOMPOSED)).isTrue();
    }

    @Test
    void aQueryReadsBracketsAsFindDoes() {
        assertThat(finds(FileQuery.ALL.named("[^k]*"), "d/keep")).isFalse();
        assertThat(finds(FileQuery.ALL.named("[[:digit:]]*"), "d/2026")).isTrue();
        assertThat(finds(FileQuery.ALL.named("!a "), "!a ")).isTrue();
        assertThat(finds(FileQuery.ALL.namedIgnoringCase("[A-C]*.{JPG,png}"), "b.jpg"))
                .isTrue();
        assertThatThrownBy(() -> FileQuery.ALL.named("")).hasMessageContaining("names no file");
    }

    private static boolean finds(FileQuery query, String name) {
        return query.matches(
                name,
                new FileInfo(
                        "box",
                        name,
                        0,
                        VersionId.notBefore(1, 1),
                        "",
                        Map.of(),
                        Instant.EPOCH,
                        Optional.empty(),
                        Notes.NONE,
                        false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s\r", "%s\r\n", "%s\n", "%s  \r", "\uFEFF%s", "\uFEFF%s \r\n"})
    void whatAFileAddsToALineDoesNotCount(String line) {
        NameFilter filter = NameFilter.ALL.withExclude(
                line.formatted("uploads/"), line.formatted(""), line.formatted("*.db"), line.formatted("!old.db"));

        assertThat(filter).rejects("uploads/a", "main.db").accepts("old.db", "other", "d/");
        assertThatThrownBy(() -> GlobArguments.refuseSlips("--exclude", List.of(line.formatted("'*.db'"))))
                .hasMessageContaining("quotes");
        assertThatThrownBy(() -> GlobArguments.refuseOwnPath("--exclude", List.of(line.formatted("box/a")), "box", ""))
                .hasMessageContaining("begins with box/");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Icon\r\r", "Icon[\r]", "Icon?\r"})
    void aNameThatEndsWithACarriageReturnIsWrittenAsForGit(String glob) {
        assertThat(NameFilter.ALL.withExclude(glob)).rejects("Icon\r").accepts("Icon");
    }

    @Test
    void aLineOfBlanksIsSkipped() {
        assertThat(NameFilter.ALL.withExclude(" ").withExclude("*.db", "  "))
                .rejects("a.db")
                .accepts("a", " ");
        assertThat(NameFilter.ALL.withInclude("*.db", "  ")).accepts("a.db").rejects("a");
        assertThatThrownBy(() -> NameFilter.ALL.withInclude(" ")).isInstanceOf(IllegalArgumentException.class);
    }
}
