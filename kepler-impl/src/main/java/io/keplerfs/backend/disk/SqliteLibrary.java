package io.keplerfs.backend.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.backend.disk.tables.SqlConnection;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteJDBCLoader;
import org.sqlite.SQLiteOpenMode;
import org.sqlite.jdbc4.JDBC4Connection;

/** Loads sqlite-jdbc and checks its version, which the build of the host application may have chosen. */
final class SqliteLibrary {
    private static final Logger log = LoggerFactory.getLogger(SqliteLibrary.class);

    /**
     * System property of the directory where the driver unpacks its native library. The system's temporary directory may be
     * small or shared.
     */
    private static final String UNPACK_DIRECTORY = "org.sqlite.tmpdir";

    /** The first SQLite without the bug that {@link WriteAheadLog} avoids. */
    private static final int[] MENDED = {3, 51, 3};

    private static final String ADVICE =
            "Use sqlite-jdbc 3.51.3.0 or newer. With Spring Boot, set the property sqlite-jdbc.version";

    @GuardedBy("SqliteLibrary.class")
    private static boolean loaded;

    private SqliteLibrary() {}

    /**
     * Loads the library from the node's own directory, or else from the system's temporary one.
     *
     * @param ownLast whether to spare the own directory, for example because it is full
     * @throws IOException if the driver is too old for a node, or its native library cannot be loaded
     */
    static void load(Path own, boolean ownLast) throws IOException {
        // Windows deletes no loaded library, so the data directory could not be removed while this JVM runs.
        boolean isWindows = File.separatorChar == '\\';
        load(ownLast || isWindows ? List.of(systemTemporary(), own) : List.of(own, systemTemporary()));
    }

    /** Loads the library for a reader of a directory, who must not write there. */
    static void load() throws IOException {
        load(List.of(systemTemporary()));
    }

    private static Path systemTemporary() {
        return Path.of(System.getProperty("java.io.tmpdir"));
    }

    private static void load(List<Path> directories) throws IOException {
        try {
            // The newest method that the store calls. A driver in a shaded jar may not know its version.
            new SQLiteConfig().setGetGeneratedKeys(false);
        } catch (NoSuchMethodError missing) {
            throw new IOException(
                    "sqlite-jdbc " + SQLiteJDBCLoader.getVersion() + " is too old for a node. " + ADVICE, missing);
        }
        unpack(directories);
    }

    /** Loads the native library, once per JVM. The property is set only during the loading, and an operator's own value stays. */
    private static synchronized void unpack(List<Path> usual) throws IOException {
        if (loaded) {
            return;
        }
        String chosen = System.getProperty(UNPACK_DIRECTORY);
        List<Path> directories = chosen == null ? usual : List.of(Path.of(chosen));
        // The driver logs a stack trace for each failure, so the promising directories come first.
        List<Path> ordered = new ArrayList<>(
                directories.stream().filter(SqliteLibrary::runsPrograms).toList());
        directories.stream().filter(directory -> !ordered.contains(directory)).forEachOrdered(ordered::add);
        IOException refusal = new IOException("the SQLite library cannot be loaded from "
                + directories.stream().map(Path::toString).collect(Collectors.joining(" or "))
                + ". It needs a directory that is writable, has 2 MB free and is not mounted noexec: name one with -D"
                + UNPACK_DIRECTORY + "=DIRECTORY, for example in JAVA_TOOL_OPTIONS");
        for (Path directory : ordered) {
            System.setProperty(UNPACK_DIRECTORY, chosen == null ? directory.toString() : chosen);
            try {
                loaded = SQLiteJDBCLoader.initialize();
                return;
            } catch (Exception failed) {
                refusal.addSuppressed(failed);
            } finally {
                if (chosen == null) {
                    System.clearProperty(UNPACK_DIRECTORY);
                }
            }
        }
        throw refusal;
    }

    /** On a noexec mount, no file counts as executable. */
    private static boolean runsPrograms(Path directory) {
        try {
            Path trial = Files.createTempFile(directory, "kepler-", null);
            try {
                return trial.toFile().setExecutable(true) && Files.isExecutable(trial);
            } finally {
                Files.delete(trial);
            }
        } catch (IOException unwritable) {
            return false;
        }
    }

    /** Avoids the class {@code org.sqlite.JDBC}. It registers with the DriverManager, which would hold our class loader. */
    static SQLiteConnection connect(String file, SQLiteConfig config) throws SQLException {
        // The driver locks the connection for each call, so SQLite need not lock it too.
        config.setOpenMode(SQLiteOpenMode.NOMUTEX);
        return new JDBC4Connection("jdbc:sqlite:" + file, file, config.toProperties());
    }

    static void warnOfKnownBug(SqlConnection sql) {
        String version = sql.text("SELECT sqlite_version()");
        if (hasWalResetBug(version)) {
            log.info(
                    "SQLite {} has the WAL-reset bug. The node avoids it, as long as other programs open meta.db read-only. {}",
                    version,
                    ADVICE);
        }
    }

    static boolean hasWalResetBug(String version) {
        int[] numbers =
                Arrays.stream(version.split("\\.")).mapToInt(Integer::parseInt).toArray();
        return Arrays.compare(numbers, MENDED) < 0;
    }
}
