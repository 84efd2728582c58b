package io.keplerfs.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
}
