package io.keplerfs.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Function;

/**
 * Lends the read connections to {@code meta.db}. Each query is one read transaction: a consistent snapshot with every commit
 * before it. A caller waits until a connection is free.
 *
 * <p>While a query reads an older state, SQLite cannot reuse its log, and the cleaner deletes no segment of the commit log. So a
 * query fails when the two have grown too much since it began.
 */
final class ReadConnectionPool {

    private final List<Reader> readers;
    private final ArrayBlockingQueue<Reader> idle;
    private final Path writeAheadLog;
    private final long mostGrowth;

    /** Bytes of both logs after the last group. */
    private volatile long logBytes;

    /**
     * @param mostGrowth bytes by which the log may grow during a query
     */
    ReadConnectionPool(List<Tables> connections, Path writeAheadLog, long mostGrowth) {
        this.readers = connections.stream().map(Reader::new).toList();
        this.idle = new ArrayBlockingQueue<>(readers.size(), false, readers);
        this.writeAheadLog = writeAheadLog;
        this.mostGrowth = mostGrowth;
    }

    /** A connection. Only its query is interrupted, not the next one. */
    private static final class Reader {
        private static final long IDLE = Long.MAX_VALUE;

        private final Tables tables;
        private final SqlConnection sql;

        @GuardedBy("this")
        private long logBytesBefore = IDLE;

        private volatile boolean interrupted;

        Reader(Tables tables) {
            this.tables = tables;
            this.sql = tables.sql();
        }

        synchronized void begin(long logBytes) {
            logBytesBefore = logBytes;
            interrupted = false;
        }

        synchronized void end() {
            logBytesBefore = IDLE;
        }

        synchronized void interruptIfBegunBelow(long logBytes) {
            if (logBytesBefore < logBytes) {
                interrupted = true;
                sql.interrupt();
            }
        }
    }

    /** Called by the writer after each group, with all that it has appended to the commit log since the start. */
    void committed(long appendedBytes) {
        long bytes = writeAheadLog.toFile().length() + appendedBytes;
        logBytes = bytes;
        if (bytes > mostGrowth) {
            readers.forEach(reader -> reader.interruptIfBegunBelow(bytes - mostGrowth));
        }
    }

    <T> T query(Function<SqlSnapshot, T> function) throws IOException, SQLException {
        Reader reader = Uninterruptibles.takeUninterruptibly(idle);
        try {
            return query(reader, function);
        } finally {
            idle.add(reader);
        }
    }

    private <T> T query(Reader reader, Function<SqlSnapshot, T> function) throws IOException, SQLException {
        SqlSnapshot snapshot = new SqlSnapshot(reader.tables, Set.of());
        reader.begin(logBytes);
        try {
            reader.sql.run("BEGIN");
            return snapshot.run(() -> function.apply(snapshot));
        } catch (SQLException failed) {
            if (reader.interrupted) {
                throw new IOException(
                        "meta.db cannot be read: its log grew by " + mostGrowth
                                + " bytes during the query, so the query was ended",
                        failed);
            }
            throw failed;
        } finally {
            // An interrupted rollback would leave the transaction open.
            reader.end();
            reader.sql.rollBack();
        }
    }
}
