package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.DirectoryLock;
import io.keplerfs.backend.disk.directory.NodeFile;
import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.WipeTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;

/**
 * Deletes the registers that a stopped node has set aside.
 *
 * <p>It does not open the store, which would need the node's chunk storage and would convert an older directory. It may bypass the
 * commit log, because no other table refers to these rows.
 */
public final class SetAsideDiscard {
    private SetAsideDiscard() {}

    /** Returns the number of deleted registers. */
    public static long run(Path directory, long nowMillis) throws IOException {
        Path root = directory.toAbsolutePath().normalize();
        Path file = root.resolve("meta.db");
        if (!Files.exists(root.resolve(NodeFile.FILE)) || !Files.exists(file)) {
            throw new IOException(
                    directory + " is not a data directory with a meta.db. Name the DATA_DIR of a stopped node");
        }
        NodeFile.refuseNewer(root);
        DirectoryLock lock = DirectoryLock.take(root, "rebuild", nowMillis);
        try (lock) {
            return hasAny(file) ? delete(file) : 0;
        } catch (SQLException | MetadataException failed) {
            throw new IOException(
                    "nothing was discarded, because " + file + " cannot be changed: " + failed.getMessage(), failed);
        }
    }

    private static boolean hasAny(Path file) throws IOException {
        try (ReadOnlyDatabase database = ReadOnlyDatabase.open(file)) {
            return database.hasSetAside();
        }
    }

    private static long delete(Path file) throws SQLException {
        try (SqlConnection sql = MetadataDatabase.connectToChange(file)) {
            sql.pragma("synchronous = FULL");
            sql.run("BEGIN");
            long rows = sql.update("DELETE FROM files_aside");
            new WipeTable(sql).demandPass();
            sql.run("COMMIT");
            return rows;
        }
    }
}
