package io.keplerfs.cli.content;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The directory of a demo or benchmark. A temporary one is deleted at the end, also after Ctrl-C. */
public final class WorkDirectory implements AutoCloseable {
    private final Path path;
    private final boolean temporary;

    private WorkDirectory(Path path, boolean temporary) {
        this.path = path;
        this.temporary = temporary;
    }

    /**
     * Creates the directory.
     *
     * @param prefix start of the name of a temporary directory
     * @param given directory to use and keep. Empty for a temporary one
     */
    public static WorkDirectory at(String prefix, Optional<Path> given) throws IOException {
        return given.isPresent()
                ? new WorkDirectory(Files.createDirectories(given.get()), false)
                : new WorkDirectory(Files.createTempDirectory(prefix), true);
    }

    /** Creates a new directory inside the parent, and leaves everything else there alone. */
    public static WorkDirectory inside(Path parent, String prefix, boolean keep) throws IOException {
        return new WorkDirectory(Files.createTempDirectory(Files.createDirectories(parent), prefix), !keep);
    }

    public Path path() {
        return path;
    }

    /** Stops the writers and then deletes the directory if the process ends early. */
    public void closeAtShutdown(Runnable stopWriters) {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> {
                            stopWriters.run();
                            close();
                        },
                        "kepler-shutdown"));
    }

    /** The hook and the thread of the command may both call it. */
    @Override
    public synchronized void close() {
        if (!temporary || !Files.exists(path)) {
            return;
        }
        try (Stream<Path> walk = Files.walk(path)) {
            List<Path> deepestFirst = walk.sorted(Comparator.reverseOrder()).toList();
            for (Path each : deepestFirst) {
                Files.deleteIfExists(each);
            }
        } catch (IOException | java.io.UncheckedIOException failure) {
            System.err.println("cannot delete " + path + ": " + failure.getMessage());
        }
    }
}
