package io.keplerfs.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the steps of docs/java/spring.md and the project kepler-examples/spring-start the same. CI builds that project. */
class SpringPageTest {
    private static final Path PROJECT = Path.of("../kepler-examples/spring-start");

    private final String page = Files.readString(Path.of("../docs/java/spring.md"));

    SpringPageTest() throws IOException {}

    private List<String> blocks(String language) {
        return blocks(page, language);
    }

    private static List<String> blocks(String page, String language) {
        return Pattern.compile("```" + language + "\\R(.*?)```", Pattern.DOTALL)
                .matcher(page)
                .results()
                .map(block -> block.group(1))
                .toList();
    }

    private static String file(String name) throws IOException {
        return Files.readString(PROJECT.resolve(name));
    }

    @Test
    void theStepsAreTheFilesOfTheProject() throws IOException {
        assertThat(file("pom.xml")).containsIgnoringWhitespaces(blocks("xml").get(0));
        assertThat(file("src/main/resources/application.yaml"))
                .isEqualTo(blocks("yaml").get(0))
                .hasLineCount(2);
        assertThat(file("src/main/java/com/example/files/DocumentController.java"))
                .isEqualToIgnoringNewLines(
                        "package com.example.files;" + blocks("java").get(0));
        assertThat(PROJECT.resolve("src/test/resources"))
                .as("settings for tests")
                .doesNotExist();
    }

    /** .ci/deploys runs the configuration for several instances. */
    @Test
    void theReadmeQuotesTheUploadAndTheConfigurationForSeveralInstances() throws IOException {
        String readme = Files.readString(Path.of("../README.md"));
        assertThat(blocks("java").get(0))
                .contains(
                        blocks(readme, "java").get(1),
                        blocks(readme, "java").get(2).indent(4));
        assertThat(blocks(readme, "yaml").get(0)).contains("max-file-size", "max-request-size");
        assertThat(blocks(readme, "yaml"))
                .containsExactly(blocks(page.substring(page.indexOf("## Several instances")), "yaml")
                        .get(0));
    }

    @Test
    void everyNamedPropertyExists() throws IOException {
        String metadata = Files.readString(Path.of("src/main/resources/META-INF/spring-configuration-metadata.json"));
        assertThat(Pattern.compile("(?<=`)kepler\\.[a-z0-9.-]+")
                        .matcher(page)
                        .results()
                        .map(MatchResult::group))
                .isNotEmpty()
                .allSatisfy(name -> assertThat(metadata).contains("\"name\": \"" + name + '"'));
    }
}
