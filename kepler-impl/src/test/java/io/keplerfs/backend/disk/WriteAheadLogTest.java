package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.tables.SqlConnection;
import java.io.File;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.jdbc4.JDBC4Connection;

/** {@code .ci/user-projects} also runs this class with the versions of sqlite-jdbc that Spring Boot 3.5 and 4.0 manage. */
class WriteAheadLogTest {
    @TempDir
    Path directory;

    private SqlConnection writer;
    private SqlConnection copier;
    private SqlConnection guard;
    private WriteAheadLog wal;

    @BeforeEach
    void open() throws SQLException {
        writer = connect();
        writer.run("CREATE TABLE files (content BLOB)");
        copier = connect();
        guard = connect();
        wal = new WriteAheadLog(new File(directory.resolve("meta.db") + "-wal"), copier, guard);
    }

    private SqlConnection connect() throws SQLException {
        SqlConnection sql = MetadataDatabase.connectToChange(directory.resolve("meta.db"));
        assertThat(sql.text("PRAGMA journal_mode = WAL")).isEqualTo("wal");
        sql.pragma("synchronous = OFF");
        return sql;
    }

    @AfterEach
    void close() throws SQLException {
        guard.close();
        copier.close();
        writer.close();
    }

    private void commitRow() {
        writer.update("INSERT INTO files VALUES (randomblob(3000))");
    }

    @Test
    void theLogIsReusedAfterACopy() throws SQLException {
        writer.pragma("journal_size_limit = 0");
        for (int i = 0; i < 20; i++) {
            commitRow();
        }
        long grown = wal.sizeBytes();

        assertThat(wal.copy()).isTrue();
        assertThat(wal.copy()).as("with nothing left to copy").isTrue();
        commitRow();

        assertThat(wal.sizeBytes()).isPositive().isLessThan(grown / 10);
    }

    @Test
    void aTruncationLosesNothingAndWaitsForNoQuery() throws SQLException {
        commitRow();
        guard.run("BEGIN");
        guard.number("SELECT count(*) FROM files");
        wal.truncate(0);
        assertThat(wal.sizeBytes()).isPositive();

        guard.rollBack();
        wal.truncate(0);
        assertThat(wal.sizeBytes()).isZero();
        commitRow();
        assertThat(guard.number("SELECT count(*) FROM files")).isEqualTo(2);
        assertThat(copier.number("SELECT * FROM pragma_busy_timeout")).isPositive();
    }

    @Test
    void aCheckpointCopiesNothingIfTheWriterStartsTheLogAnewAsItBegins() throws SQLException {
        assertThat(wal.copy()).isTrue();
        String file = directory.resolve("meta.db").toString();
        Connection slow = new JDBC4Connection("jdbc:sqlite:" + file, file, new Properties()) {
            @Override
            public PreparedStatement prepareStatement(String checkpoint) throws SQLException {
                commitRow();
                return super.prepareStatement(checkpoint);
            }
        };

        try (SqlConnection overtaken = new SqlConnection(slow)) {
            assertThat(new WriteAheadLog(new File(file + "-wal"), overtaken, guard).copy())
                    .isFalse();
        }
        assertThat(wal.copy()).as("the next one").isTrue();
    }

    /** Without the read transaction, SQLite 3.49.1 damages the file in some runs. */
    @Test
    @Tag("long")
    @Tag("busy")
    void checkpointsBesideTheWriterLoseNoCommit() throws SQLException {
        int rows = 10_000;
        // A checkpoint unmaps the file right after it has read the header of the log, and that widens the window of the
        // race.
        copier.number("PRAGMA mmap_size = 1000000000");
        CompletableFuture<Void> written = CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; i < rows; i++) {
                        commitRow();
                    }
                },
                task -> new Thread(task).start());
        while (!written.isDone()) {
            wal.copy();
        }
        written.join();

        assertThat(writer.text("PRAGMA integrity_check")).isEqualTo("ok");
        assertThat(writer.number("SELECT count(*) FROM files")).isEqualTo(rows);
    }

    @Test
    void syncsReachTheDriveOnMacOs() {
        assertThat(copier.number("PRAGMA fullfsync")).isOne();
        assertThat(copier.number("PRAGMA checkpoint_fullfsync")).isOne();
    }

    @Test
    void versionsAreComparedByTheirNumbers() {
        assertThat(SqliteLibrary.hasWalResetBug("3.49.1")).isTrue();
        assertThat(SqliteLibrary.hasWalResetBug("3.51.2")).isTrue();
        assertThat(SqliteLibrary.hasWalResetBug("3.51.3")).isFalse();
        assertThat(SqliteLibrary.hasWalResetBug("3.100.0")).isFalse();
    }
}
