package io.keplerfs.folder;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the names of one directory in the order of keys, with bounded memory. For one thread.
 *
 * <p>Names beyond the budget are sorted in a temporary file. Where none can be written, as in a read-only container, it keeps the lowest
 * names that fit, and reads the directory again for the next ones. That takes quadratic time.
 */
final class SortedNames implements Closeable {
    /** Holds some 70,000 usual names. */
    static final int BUDGET_BYTES = 8 << 20;

    /** What a string and its place in the tree take, besides the characters. */
    private static final int OVERHEAD_BYTES = 80;

    private final Path directory;
    private final int budgetBytes;
    private final TreeSet<String> batch = new TreeSet<>(StoredFiles::compare);
    private long batchBytes;

    /** Has all names, if they did not fit into the batch. */
    private @Nullable NameRuns runs;

    /** The lowest name that is neither in the batch nor in a run. Null if there is none. */
    private @Nullable String leftOut;

    /**
     * @param scratch the directory for the temporary file
     * @param strays gets each entry that has no name for a key: it cannot be decoded, or it is a temporary file
     */
    SortedNames(Path directory, int budgetBytes, Path scratch, Consumer<Path> strays) throws IOException {
        this.directory = directory;
        this.budgetBytes = budgetBytes;
        try {
            forEachName(strays, name -> {
                if (leftOut == null) {
                    add(name);
                    if (batchBytes > budgetBytes) {
                        spill(scratch);
                    }
                }
            });
            if (runs != null) {
                spill(scratch);
            }
        } catch (IOException | RuntimeException failure) {
            close();
            throw failure;
        }
    }

    /** Null after the last name. */
    @Nullable
    String peek() throws IOException {
        if (runs != null) {
            return runs.peek();
        } else if (batch.isEmpty() && leftOut != null) {
            readLowestFrom(leftOut);
        }
        return batch.isEmpty() ? null : batch.first();
    }

    void drop() throws IOException {
        if (runs != null) {
            runs.drop();
        } else {
            batch.pollFirst();
        }
    }

    private void spill(Path scratch) throws IOException {
        try {
            runs = runs == null ? new NameRuns(scratch) : runs;
            runs.add(batch);
        } catch (IOException noTemporaryFile) {
            close();
            leftOut = "";
        }
        batch.clear();
        batchBytes = 0;
    }

    private void readLowestFrom(String lowest) throws IOException {
        leftOut = null;
        batchBytes = 0;
        forEachName(toldBefore -> {}, name -> {
            if (StoredFiles.compare(name, lowest) >= 0 && (leftOut == null || StoredFiles.compare(name, leftOut) < 0)) {
                add(name);
            }
            while (batchBytes > budgetBytes && batch.size() > 1) {
                leftOut = Objects.requireNonNull(batch.pollLast());
                batchBytes -= bytesOf(leftOut);
            }
        });
    }

    private void add(String name) {
        batchBytes += batch.add(name) ? bytesOf(name) : 0;
    }

    private interface Visitor {
        void visit(String name) throws IOException;
    }

    private void forEachName(Consumer<Path> strays, Visitor visitor) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                Optional<String> name = LocalNames.decode(entry);
                if (name.isEmpty() || LocalNames.isTemporary(name.get())) {
                    strays.accept(entry);
                } else {
                    visitor.visit(name.get());
                }
            }
        } catch (DirectoryIteratorException failure) {
            throw Objects.requireNonNull(failure.getCause());
        }
    }

    private static int bytesOf(String name) {
        return OVERHEAD_BYTES + 2 * name.length();
    }

    @Override
    public void close() throws IOException {
        NameRuns open = runs;
        runs = null;
        if (open != null) {
            open.close();
        }
    }
}
