package io.keplerfs.backend.disk.directory;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a data directory that an earlier version, a restore or a container platform has left open to other accounts.
 *
 * <p>A directory is corrected after its content. So a closed directory need not be searched, and an ordinary start looks at a dozen
 * names. A path that belongs to another account, such as a mount point, only causes a warning.
 */
final class ModeCorrection {
    private static final Logger log = LoggerFactory.getLogger(ModeCorrection.class);

    private final Path chunks;
    private long corrected;
    private @Nullable IOException firstFailure;

    private ModeCorrection(Path root) {
        this.chunks = root.resolve(DataDirectory.CHUNKS);
    }

    static void run(Path root) throws IOException {
        if (ignoresModes(root.resolve(DirectoryLock.FILE))) {
            log.warn(
                    "the file system of {} keeps no modes, so other users may read the files. Restrict its mount",
                    root);
            return;
        }
        ModeCorrection correction = new ModeCorrection(root);
        correction.correctContent(root);
        correction.correct(root);
        if (correction.corrected > 0) {
            log.info("{} paths in {} were open to other users. They are private now", correction.corrected, root);
        }
        if (correction.firstFailure != null) {
            log.warn(
                    "some paths in {} stay open to other users ({}). Give them to user {}",
                    root,
                    correction.firstFailure.toString(),
                    System.getProperty("user.name"));
        }
    }

    /** On such a file system, each start would visit every chunk in vain. */
    private static boolean ignoresModes(Path file) {
        try {
            return PrivateFiles.restrict(file) && PrivateFiles.isOpen(file);
        } catch (IOException ofAnotherAccount) {
            return false;
        }
    }

    /** Follows no link but that of chunks/, which may be on a disk of its own. */
    private void correctContent(Path directory) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                if ((!Files.isSymbolicLink(entry) || entry.equals(chunks)) && !SystemFiles.includes(entry)) {
                    correct(entry);
                }
            }
        }
    }

    private void correct(Path path) {
        try {
            if (Files.isDirectory(path) && PrivateFiles.isOpen(path)) {
                correctContent(path);
            }
            if (PrivateFiles.restrict(path)) {
                corrected++;
            }
        } catch (IOException denied) {
            firstFailure = Objects.requireNonNullElse(firstFailure, denied);
        }
    }
}
