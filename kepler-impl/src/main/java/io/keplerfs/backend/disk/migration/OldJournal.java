package io.keplerfs.backend.disk.migration;

import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads {@code manifests/}, where releases without a {@link CommitLog} kept a second copy of each value. The conversion of a
 * directory and a rebuild need it. A file {@code <number>.all} replaces all files up to its number, and the files {@code
 * <number>.log} continue it. Each has a header and then {@linkplain LogEntry entries}.
 */
public record OldJournal(Path root) {
    public static final String DIRECTORY = "manifests";

    /** Setting of a long: number of the last group of transactions in {@code meta.db}. */
    public static final String SEQUENCE = "journal";

    private Path directory() {
        return root.resolve(DIRECTORY);
    }

    /** The files that count, oldest first. */
    public List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path file : LogFile.list(directory(), "\\.(log|all)")) {
            if (file.toString().endsWith(".all")) {
                files.clear();
            }
            files.add(file);
        }
        return files;
    }

    /** The number of the last group, 0 for none. */
    private long sequence() throws IOException {
        List<Path> files = files();
        long[] last = {0};
        for (int i = files.size() - 1; i >= 0 && last[0] == 0; i--) {
            LogFile.read(files.get(i), 0, (entry, span) -> {
                if (entry instanceof LogEntry.OldGroup group) {
                    last[0] = group.sequence();
                }
            });
        }
        return last[0];
    }

    /** Refuses a {@code meta.db} with this last group if it may be an older copy. */
    public void refuseOlder(long sequence) throws IOException {
        if (sequence > 0 && !Files.isDirectory(directory())) {
            throw DataDirectory.lostPromises(root, directory() + " is missing, so meta.db may be an older copy");
        }
        if (sequence < sequence()) {
            throw DataDirectory.lostPromises(root, "meta.db in " + root + " is older than the journal beside it");
        }
    }

    public void delete() throws IOException {
        for (Path file : LogFile.list(directory(), "\\.(log|all|new)")) {
            Files.delete(file);
        }
        // A directory with an operator's own files stays.
        directory().toFile().delete();
    }
}
