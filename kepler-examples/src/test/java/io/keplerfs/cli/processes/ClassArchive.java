package io.keplerfs.cli.processes;

import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Archives the classes that a node and a command load, once for each jar. The tests start hundreds of processes, and the archive saves
 * 40 % of each start.
 */
final class ClassArchive {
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
        Daemon node = new Daemon("archive", home, FreePorts.next(), FreePorts.next(), FreePorts.next());
        Process running = record(home, "node.txt", node.settings(), "node", "--exit-with-stdin");
        try {
            await().atMost(Daemons.PATIENCE)
                    .failFast(() -> !running.isAlive())
                    .until(() -> record(home, "command.txt", Map.of(), "mb", "files", "--url", node.url())
                                    .waitFor()
                            == 0);
            useFiles(node);
        } finally {
            running.destroy();
            running.onExit().join();
        }
        // The numbers of the classes in two lists would collide.
        return Stream.concat(
                        Files.readAllLines(home.resolve("node.txt")).stream(),
                        Files.readAllLines(home.resolve("command.txt")).stream())
                .map(line -> line.replaceFirst(" id: .*", ""))
                .distinct()
                .toList();
    }

    /** Lets the node load the classes that most tests need. */
    private static void useFiles(Daemon node) throws IOException {
        try (KeplerCluster cluster = node.connect()) {
            Bucket bucket = cluster.bucket("files");
            for (int sizeBytes : List.of(1, 300_000)) {
                bucket.put("file", new byte[sizeBytes]);
                try (InputStream content = bucket.open("file")) {
                    content.readAllBytes();
                }
            }
            bucket.list("").forEach(file -> {});
            bucket.delete("file");
            cluster.status();
        }
    }

    private static Process record(Path home, String list, Map<String, String> settings, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(
                List.of("-XX:DumpLoadedClassList=" + home.resolve(list), "-jar", Daemon.JAR.toString()));
        command.addAll(List.of(arguments));
        return Daemon.java(command, settings, home.resolve("log"));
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
        if (Daemon.java(command, Map.of(), home.resolve("log")).onExit().join().exitValue() != 0) {
            throw new IOException("the classes cannot be archived. See " + home.resolve("log"));
        }
        return archive;
    }
}
