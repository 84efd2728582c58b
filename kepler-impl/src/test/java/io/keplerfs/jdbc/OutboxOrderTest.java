package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.ByteArrayInputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets transactions with puts overlap. This class uses H2, and its subclasses use servers. */
@Tag("long")
class OutboxOrderTest {
    /** Time for other threads to reach the lock. If they are slower, a test proves less, but still passes. */
    private static final long HEAD_START_MILLIS = 500;

    private final DataSource database = UrlDataSource.of(url());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Connection> connections = new ArrayList<>();
    private final List<String> commits = new CopyOnWriteArrayList<>();
    private KeplerNode node;
    private Bucket bucket;
    private KeplerOutbox outbox;

    String url() {
        return "jdbc:h2:mem:order;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000";
    }

    @BeforeEach
    void start() throws Exception {
        node = KeplerNode.start(
                KeplerOptions.inMemory("outbox", InMemoryNetwork.create()).build());
        bucket = node.cluster().createBucket("invoices");
        KeplerOutbox.createTable(database);
        outbox = KeplerOutbox.start(database, node.cluster());
    }

    @AfterEach
    void stop() throws SQLException {
        threads.shutdownNow();
        for (Connection connection : connections) {
            connection.close();
        }
        outbox.close();
        node.close();
    }

    private Connection begin(int isolation) throws SQLException {
        Connection connection = database.getConnection();
        connections.add(connection);
        connection.setTransactionIsolation(isolation);
        connection.setAutoCommit(false);
        return connection;
    }

    private void put(Connection transaction, String key, String content) {
        outbox.put(transaction, bucket, key, new ByteArrayInputStream(content.getBytes(UTF_8)));
    }

    private void commit(Connection transaction, String content) throws SQLException {
        synchronized (commits) {
            transaction.commit();
            commits.add(content);
        }
    }

    private Future<?> putAndCommit(Connection transaction, String content) {
        return threads.submit(() -> {
            put(transaction, "a", content);
            commit(transaction, content);
            return null;
        });
    }

    private void assertLastCommitIsTheFile() throws Exception {
        assertThat(outbox.flush()).isTrue();
        assertThat(outbox.pending()).isZero();
        assertThat(bucket.get("a")).asString(UTF_8).isEqualTo(commits.get(commits.size() - 1));
    }

    @Test
    void theLastCommitWins() throws Exception {
        Connection first = begin(Connection.TRANSACTION_READ_COMMITTED);
        put(first, "a", "first");
        Connection second = begin(Connection.TRANSACTION_READ_COMMITTED);
        Future<?> overtaking = threads.submit(() -> {
            put(second, "a", "second");
            return null;
        });
        MILLISECONDS.sleep(HEAD_START_MILLIS);
        assertThat(overtaking)
                .as("a put while another transaction has put the key")
                .isNotDone();

        commit(first, "first");
        overtaking.get();
        commit(second, "second");

        assertLastCommitIsTheFile();
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void allWaitingPutsGoOnAfterACommitAndAfterARollback(int isolation) throws Exception {
        Connection first = begin(isolation);
        for (boolean rollsBack : List.of(true, false)) {
            put(first, "a", "first");
            List<Future<?>> waiting = new ArrayList<>();
            for (int other = 0; other < 4; other++) {
                waiting.add(putAndCommit(begin(isolation), "other " + other));
            }
            MILLISECONDS.sleep(HEAD_START_MILLIS);
            put(first, "a", "first again");
            if (rollsBack) {
                first.rollback();
            } else {
                commit(first, "first again");
            }
            for (Future<?> put : waiting) {
                put.get();
            }
            assertLastCommitIsTheFile();
        }
        assertThat(first.getAutoCommit()).isFalse();
        assertThat(first.getTransactionIsolation()).isEqualTo(isolation);
    }

    /** One thread runs both transactions, so any wait would fail the test. */
    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_REPEATABLE_READ, Connection.TRANSACTION_SERIALIZABLE})
    void putsOfOtherKeysNeitherWaitNorConflict(int isolation) throws Exception {
        List<Connection> both = List.of(begin(isolation), begin(isolation));
        for (int key = 0; key < 20; key++) {
            put(both.get(key % 2), "key " + key / 4 + " of " + key % 2, "content");
        }
        for (Connection transaction : both) {
            transaction.commit();
        }

        assertThat(outbox.flush()).isTrue();
        assertThat(bucket.list("")).hasSize(10);
    }
}
