package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;

/**
 * Locks a file until a transaction of the application ends. A put takes the lock before it inserts its row, so the ids of the rows of
 * one file rise in the order of their commits. The database releases the lock, and nothing stays on the connection.
 *
 * <p>The only unique column of the table is its id. So the lock is a row whose id is a negative hash of the file's name. The transaction
 * inserts that row and deletes it at once. Nobody else ever sees it, but another insert of that id waits for the transaction.
 */
final class OutboxLock {
    /**
     * If the transaction of an insert rolls back, InnoDB gives each waiting insert a lock on the gap, and two of them deadlock. So MariaDB
     * first tries for 10 s without joining the queue. Only then does it wait, which lets it detect a real deadlock. It must not try if
     * a failed attempt would roll back the whole transaction.
     */
    private static final String TRY_ON_MARIADB = """
            BEGIN NOT ATOMIC
              DECLARE tries INT DEFAULT IF(@@innodb_rollback_on_timeout, 0, 1000);
              WHILE tries > 0 DO BEGIN
                DECLARE EXIT HANDLER FOR 1205 DO SLEEP(0.01);
                SET tries = tries - 1;
                SET STATEMENT innodb_lock_wait_timeout = 0 FOR %s;
                SET tries = 0;
              END; END WHILE;
            END""";

    /** The query begins the transaction, if the put is its first statement. */
    private static final String LOCK_ON_SQL_SERVER = """
            DECLARE @result INT;
            SELECT @result = 0 FROM %s WHERE 1 = 0;
            EXEC @result = sp_getapplock @Resource = 'kepler_outbox %s', @LockMode = 'Exclusive';
            IF @result < 0 THROW 50000, 'another transaction has put this file, and the wait for it has failed', 1;""";

    private OutboxLock() {}

    /** Waits for any other open transaction that has locked the file, as long as the database lets a statement wait. */
    static void take(Connection transaction, String table, String file) throws SQLException {
        long id = UUID.nameUUIDFromBytes(file.getBytes(UTF_8)).getMostSignificantBits() | Long.MIN_VALUE;
        String row =
                " INTO " + table + " (id, bucket, file_key, upload_id, writer) VALUES (" + id + ", '-', '-', '-', '-')";
        String delete = "DELETE FROM " + table + " WHERE id = " + id;
        switch (transaction.getMetaData().getDatabaseProductName()) {
            case "SQLite" -> {
                // Only one transaction writes at a time.
            }
            // The delete of a row would count as a read, and serializable transactions with different files would
            // conflict.
            case "PostgreSQL" -> run(transaction, "SELECT pg_advisory_xact_lock(" + id + ")");
            // An identity column takes a given id only after a change of the session.
            case "Microsoft SQL Server" -> run(transaction, LOCK_ON_SQL_SERVER.formatted(table, id));
            // An INSERT would wait for a shared lock first, and two that get it deadlock.
            case "MySQL" -> run(transaction, "REPLACE" + row, delete);
            case "MariaDB" -> {
                tryOnMariaDb(transaction, "REPLACE" + row);
                run(transaction, "REPLACE" + row, delete);
            }
            default -> run(transaction, "INSERT" + row, delete);
        }
    }

    private static void tryOnMariaDb(Connection transaction, String replace) throws SQLException {
        try {
            run(transaction, TRY_ON_MARIADB.formatted(replace));
        } catch (SQLException failed) {
            // The mode ORACLE has another syntax. The statement that waits also reports a missing right.
            if (!SqlErrors.isBadStatement(failed)) {
                throw failed;
            }
        }
    }

    private static void run(Connection transaction, String... statements) throws SQLException {
        try (Statement statement = transaction.createStatement()) {
            for (String sql : statements) {
                // A driver may report an error only with a later result.
                boolean hasRows = statement.execute(sql);
                while (hasRows || statement.getUpdateCount() != -1) {
                    hasRows = statement.getMoreResults();
                }
            }
        }
    }
}
