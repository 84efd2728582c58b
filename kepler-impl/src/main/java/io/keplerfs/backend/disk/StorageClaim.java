package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.FailureLatch;
import io.keplerfs.backend.disk.directory.NodeFile;
import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Ties a data directory to the space of its {@link ChunkStorage}. Both have the same line of UTF-8: the directory in the file
 * {@code chunk-storage}, and the storage under the id of 32 zeros, which is no known hash.
 *
 * <pre>
 * 2f1c0e64-6d5b-4c8e-9d0a-0f6a3f7b1c22 node-a     id and label of the node that first used the storage
 * </pre>
 *
 * <p>The label alone would not do, because two clusters may have the same labels. The file outlives a {@link DirectoryReset}.
 */
final class StorageClaim {
    static final ChunkId ID = ChunkId.ofHash(new byte[ChunkId.BYTES]);

    private static final String FILE = "chunk-storage";

    /** Far more than an id and a label. */
    private static final int MAX_BYTES = 1_024;

    private final DataDirectory directory;
    private final ChunkStorage storage;
    private final Disk disk;
    private final String line;

    StorageClaim(DataDirectory directory, ChunkStorage storage, Disk disk) throws IOException {
        this.directory = directory;
        this.storage = storage;
        this.disk = disk;
        Path root = directory.root();
        this.line = isIn(root)
                ? new String(Files.readAllBytes(root.resolve(FILE)), StandardCharsets.UTF_8).strip()
                : (directory.nodeId() + " " + NodeFile.read(root).label()).strip();
    }

    /** Whether the chunks of this data directory are in a storage. */
    static boolean isIn(Path root) {
        return Files.exists(root.resolve(FILE));
    }

    /** Refuses a start without a storage if the directory has one, unless the operator has given that up. */
    static void requireNone(DataDirectory directory, Disk disk) throws IOException {
        if (!isIn(directory.root())) {
            return;
        }
        if (!Files.exists(directory.lossFile())) {
            throw new IOException("data directory " + directory.root()
                    + " keeps its chunks in a ChunkStorage, but this node has none:" + " start it with that storage. "
                    + lossAdvice(directory));
        }
        Files.delete(directory.root().resolve(FILE));
        disk.forceDirectory(directory.root());
    }

    private static String lossAdvice(DataDirectory directory) {
        return "If its chunks are lost for good, create the file " + directory.lossFile()
                + " and start again. This node then fetches them from the other owners";
    }

    /** Claims the storage at the start. See {@link ChunkBytes#open}. */
    boolean take(long expected) throws IOException {
        Path root = directory.root();
        if (!isIn(root) && expected > 0) {
            throw new IOException(
                    "data directory " + root + " has " + expected + " chunks in files, so it cannot use a ChunkStorage."
                            + " Start it without one. To move the chunks, add a new node with the storage, and drain this one");
        }
        Optional<String> holder = holder();
        if (holder.isPresent() && !holder.get().equals(line)) {
            throw new IOException(takenBy(holder.get()));
        }
        boolean lost = holder.isEmpty() && expected > 0;
        if (lost && !Files.exists(directory.lossFile())) {
            throw new IOException("meta.db in " + root + " lists " + expected
                    + " chunks, but its chunk storage is empty or another one:"
                    + " give this node the storage that it had. " + lossAdvice(directory));
        }
        // The file comes first. A claim without it would keep this directory out after a reset.
        if (!isIn(root)) {
            writeFile();
        }
        if (holder.isEmpty()) {
            storage.put(ID, encoded());
        }
        return lost;
    }

    private void writeFile() throws IOException {
        Path temporary = directory.temporary().resolve(FILE);
        try (Disk.Output out = disk.create(temporary)) {
            out.write(encoded());
            out.force();
        }
        disk.rename(temporary, directory.root().resolve(FILE));
        disk.forceDirectory(directory.root());
    }

    private ByteBuffer encoded() {
        return ByteBuffer.wrap((line + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Fails the store if the storage was emptied, or if another node has claimed it at the same moment. An outage only throws.
     */
    void check(FailureLatch failure) throws IOException {
        Optional<String> holder = holder();
        if (holder.isEmpty()) {
            throw failure.trip(
                    "the chunk storage of " + directory.root()
                            + " has lost the claim of this node: was it emptied or replaced?",
                    null);
        }
        if (!holder.get().equals(line)) {
            throw failure.trip(takenBy(holder.get()), null);
        }
    }

    private Optional<String> holder() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
        return storage.read(ID, 0, bytes)
                ? Optional.of(
                        StandardCharsets.UTF_8.decode(bytes.flip()).toString().strip())
                : Optional.empty();
    }

    private String takenBy(String holder) {
        return "the chunk storage of " + directory.root() + " belongs to another data directory (" + Excerpt.of(holder)
                + "): give each node a space of its own. If that directory is gone for good, delete the entry " + ID
                + " from the storage, and start again";
    }
}
