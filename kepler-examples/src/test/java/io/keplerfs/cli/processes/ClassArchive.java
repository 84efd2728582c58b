package io.keplerfs.cli.processes;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Archives the classes and lambdas that busy nodes and commands load, once for each jar. The tests start hundreds of processes, and the archive saves
 * 40 % of each start.
 */
final class ClassArchive {
    /** A JVM with this option lists its classes, and runs without the archive. */
    static final String RECORD = "-XX:DumpLoadedClassList=";

    private static final Path DIRECTORY = Daemon.JAR.resolveSibling("class-archive");

    private ClassArchive() {}

    /** Returns the option of the JVM that uses the archive. The first call makes the archive. */
    static synchronized String option() throws IOException {
        try (FileChannel forks = FileChannel.open(
                Files.createDirectories(DIRECTORY).resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE)) {
            forks.lock();
            Path archive = DIRECTORY.resolve(Runtime.version() + "-"
                    + Files.getLastModifiedTime(Daemon.JAR).toMillis() + ".jsa");
            if (!Files.exists(archive)) {
                Path home = Files.createTempDirectory(DIRECTORY, "run-");
                Files.move(dump(loadedClasses(home), home), archive, StandardCopyOption.ATOMIC_MOVE);
            }
            return "-XX:SharedArchiveFile=" + archive;
        }
    }

    private static List<String> loadedClasses(Path home) throws IOException {
        Path keys = Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E=");
        Daemons nodes = Daemons.prepare(home, 2, Map.of("S3_KEY_FILE", keys.toString()));
        nodes.all().forEach(node -> node.withJvmOptions(List.of(RECORD + home.resolve(node.label() + ".txt"))));
        try (S3Daemons cluster = S3Daemons.start(nodes);
                EveryWrite writes = EveryWrite.create(cluster)) {
            writes.round(0, nodes.a(), nodes.b(), true);
            writes.round(1, nodes.b(), nodes.a(), true);
            writes.verify(nodes.a());
            record(home, "status", "--url", nodes.a().url());
            record(home, "ls", "files", "--url", nodes.a().url());
        }
        Set<String> classes = new LinkedHashSet<>();
        for (String list : List.of("node-a", "node-b", "status", "ls")) {
            List<String> lines = Files.readAllLines(home.resolve(list + ".txt"));
            // A process may end in the middle of its last line. The numbers of the classes in two lists would collide.
            lines.subList(0, lines.size() - 1).forEach(line -> classes.add(line.replaceFirst(" id: .*", "")));
        }
        return List.copyOf(classes);
    }

    private static void record(Path home, String... arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(RECORD + home.resolve(arguments[0] + ".txt"), "-jar", Daemon.JAR.toString()));
        command.addAll(List.of(arguments));
        run(command, home);
    }

    private static void run(List<String> command, Path home) throws IOException {
        if (Daemon.java(command, Map.of(), home.resolve("log")).onExit().join().exitValue() != 0) {
            throw new IOException("the classes cannot be archived. See " + home.resolve("log"));
        }
    }

    private static Path dump(List<String> classes, Path home) throws IOException {
        Path list = Files.write(home.resolve("classes.txt"), classes);
        Path archive = home.resolve("classes.jsa");
        List<String> command = List.of(
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + list,
                "-XX:SharedArchiveFile=" + archive,
                "-cp",
                Daemon.JAR.toString());
        run(command, home);
        return archive;
    }
}
