package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.Terminal;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WildcardsTest {
    @Test
    void onlyStarAndQuestionMarkAreSpecialAndCaseDoesNotCount(@TempDir Path directory) throws IOException {
        for (String name : List.of("a.jpg", "[b].JPG", "cjpg")) {
            Files.createFile(directory.resolve(name));
        }
        String in = directory + File.separator;

        assertThat(Wildcards.matches(in + "*.jpg")).containsExactly(in + "[b].JPG", in + "a.jpg");
        assertThat(Wildcards.matches(in + "[?].*")).containsExactly(in + "[b].JPG");
        assertThat(Wildcards.matches(in + "*.png")).containsExactly(in + "*.png");
        assertThat(Wildcards.matches("s3://photos/*")).containsExactly("s3://photos/*");
    }

    @ParameterizedTest
    @CsvSource({"demo,--small", "rebuild,--list"})
    @EnabledOnOs(OS.WINDOWS)
    void aListOfLocalPathsGetsEveryMatch(String command, String option, @TempDir Path directory) throws IOException {
        Path a = Files.createFile(directory.resolve("a"));
        Path b = Files.createFile(directory.resolve("b"));

        List<Path> paths = Terminal.model()
                .parseArgs(command, directory + "/*", "c", option, directory + "/?")
                .subcommand()
                .commandSpec()
                .positionalParameters()
                .get(0)
                .getValue();

        assertThat(paths).containsExactly(a, b, Path.of("c"), a, b);
    }
}
