package io.keplerfs.layers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A project of a few files, in which real scripts of {@code .ci} run. A shell script of the test stands in for Maven. */
final class SampleProject {
    static final String TESTS = "kepler-impl/src/test/java/io/keplerfs/";

    private final Path root;

    SampleProject(Path root, String maven, String... scripts) throws IOException {
        this.root = root;
        for (String script : scripts) {
            write(".ci/" + script, Files.readString(Path.of("../.ci", script)));
        }
        script("target/bin/mvn", maven);
        for (String test : List.of("FirstTest", "SecondTest")) {
            write(TESTS + test + ".java", "class " + test + " {}\n");
        }
    }

    void script(String path, String body) throws IOException {
        write(path, "#!/usr/bin/env bash\n" + body + "\n");
    }

    /** Every file becomes executable. */
    void write(String path, String text) throws IOException {
        Path file = root.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    /** Runs a line of the shell without the variables of CI and git, and returns its output. */
    String run(int exitCode, String command) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", command);
        builder.directory(root.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.equals("CI") || name.startsWith("GIT_"));
        builder.environment().put("PATH", root.resolve("target/bin") + ":" + System.getenv("PATH"));
        Process shell = builder.start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(shell.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
