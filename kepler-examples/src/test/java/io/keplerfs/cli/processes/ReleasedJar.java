package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * The jar of an earlier release. Its nodes start from an archive of its classes, which lies beside the jar. If there is none yet, one node
 * writes it when it stops.
 */
final class ReleasedJar {
    /** The JVM takes further options from this variable. */
    private static final String OPTIONS = "JAVA_TOOL_OPTIONS";

    private final Path jar;
    private final Path archive;
    private final Path draft;

    private ReleasedJar(Path jar) throws IOException {
        this.jar = jar;
        this.archive = Path.of(jar + "-" + Runtime.version() + "-"
                + Files.getLastModifiedTime(jar).toMillis() + ".jsa");
        this.draft = Path.of(archive + "." + ProcessHandle.current().pid());
    }

    static ReleasedJar last() throws IOException, InterruptedException {
        return of("last");
    }

    static ReleasedJar of(String name) throws IOException, InterruptedException {
        Process script = new ProcessBuilder("../.ci/build-last-release", "--path", name)
                .redirectErrorStream(true)
                .start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertThat(script.waitFor()).as(output).isZero();
        ToolCheck.require(Files.exists(Path.of(output)), "build the release first: .ci/build-last-release " + name);
        return new ReleasedJar(Path.of(output));
    }

    Path path() {
        return jar;
    }

    /** Chooses this release for the next start of the node. */
    Daemon install(Daemon node) {
        return node.withJar(jar).with(OPTIONS, Files.exists(archive) ? "\"-XX:SharedArchiveFile=" + archive + '"' : "");
    }

    /** Chooses the jar of this build for the next start of the node. */
    static Daemon uninstall(Daemon node) {
        return node.withJar(Daemon.JAR).with(OPTIONS, "");
    }

    /** Has a node of this release archive its classes when it stops, unless there is an archive. */
    void recordClassesOf(Daemon node) {
        if (!Files.exists(archive)) {
            node.with(OPTIONS, "\"-XX:ArchiveClassesAtExit=" + draft + "\" -Xlog:cds*=off");
        }
    }

    /** Call when that node has ended regularly. */
    void keepRecordedClasses() throws IOException {
        if (Files.exists(draft)) {
            Files.move(draft, archive, StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
