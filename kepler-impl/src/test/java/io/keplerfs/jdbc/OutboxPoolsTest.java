package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the outbox with data sources that hand out connections in the middle of a transaction. */
@Tag("long")
@Tag("promise")
class OutboxPoolsTest {
    private final DataSource direct = UrlDataSource.of("jdbc:h2:mem:" + UUID.randomUUID());
    private KeplerNode node;
    private Bucket bucket;
    private Connection pooled;

    /** Has one connection with REPEATABLE_READ, and ends no transaction when it comes back, as the pool of Tomcat. */
    private DataSource pool;

    @BeforeEach
    void start() throws Exception {
        node = KeplerNode.start(
                KeplerOptions.inMemory("outbox", InMemoryNetwork.create()).build());
        bucket = node.cluster().createBucket("invoices");
        pooled = direct.getConnection();
        pooled.createStatement().execute("CREATE TABLE invoices (id INT)");
        pooled.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        pooled.setAutoCommit(false);
        BlockingQueue<Connection> idle = new ArrayBlockingQueue<>(1);
        idle.add(pooled);
        pool = source(() -> lent(idle.take(), () -> idle.add(pooled)));
    }

    @AfterEach
    void stop() throws SQLException {
        pooled.close();
        node.close();
    }

    private static DataSource source(Callable<Connection> connections) {
        return (DataSource) Proxy.newProxyInstance(
                OutboxPoolsTest.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, getConnection, arguments) -> connections.call());
    }

    private static Connection lent(Connection connection, Runnable close) {
        return (Connection) Proxy.newProxyInstance(
                OutboxPoolsTest.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        close.run();
                        return null;
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
    }

    private static long rows(Connection connection, String table) throws SQLException {
        try (ResultSet count = connection.createStatement().executeQuery("SELECT COUNT(*) FROM " + table)) {
            count.next();
            return count.getLong(1);
        }
    }

    /** Another instance commits a put, and ends before it has completed it. */
    private void commitElsewhere(String key) throws SQLException {
        try (Connection transaction = direct.getConnection()) {
            transaction.setAutoCommit(false);
            try (KeplerOutbox other = KeplerOutbox.start(direct, node.cluster())) {
                other.put(transaction, bucket, key, InputStream.nullInputStream());
            }
            transaction.commit();
        }
    }

    @Test
    void aConnectionToAnotherDatabaseWithTheSameTablesIsRefused() throws Exception {
        DataSource ofTenant = UrlDataSource.of("jdbc:h2:mem:" + UUID.randomUUID());
        KeplerOutbox.createTable(direct);
        try (Connection foreign = ofTenant.getConnection();
                KeplerOutbox outbox = KeplerOutbox.start(direct, node.cluster())) {
            KeplerOutbox.createTable(ofTenant);
            foreign.setAutoCommit(false);

            assertThatThrownBy(() -> outbox.put(foreign, bucket, "a", InputStream.nullInputStream()))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("not of the database of this outbox");
            assertThat(rows(foreign, "kepler_outbox")).isZero();
        }
    }

    @Test
    void anotherAddressOfTheSameDatabaseIsAccepted(@TempDir Path directory) throws Exception {
        DataSource own = UrlDataSource.of("jdbc:h2:" + directory.resolve("shop"));
        try (Connection transaction =
                UrlDataSource.of("jdbc:h2:file:" + directory.resolve("shop")).getConnection()) {
            KeplerOutbox.createTable(own);
            try (KeplerOutbox outbox = KeplerOutbox.start(own, node.cluster())) {
                transaction.setAutoCommit(false);
                outbox.put(transaction, bucket, "a", InputStream.nullInputStream());
                transaction.commit();

                assertThat(outbox.flush()).isTrue();
                assertThat(bucket.find("a")).isPresent();
            }
        }
    }

    @Test
    void aFlushSeesWhatWasCommittedAfterTheSnapshotOfAnEarlierUser() throws Exception {
        KeplerOutbox.createTable(pool);
        try (KeplerOutbox outbox = KeplerOutbox.start(pool, node.cluster())) {
            try (Connection earlier = pool.getConnection()) {
                assertThat(rows(earlier, "kepler_outbox")).isZero();
                commitElsewhere("42.pdf");
            }

            assertThat(outbox.flush()).isTrue();
            assertThat(bucket.find("42.pdf")).isPresent();
        }
    }

    @Test
    void pendingReadsNoOldSnapshotAndLeavesNone() throws Exception {
        KeplerOutbox.createTable(pool);
        KeplerOutbox outbox = KeplerOutbox.start(pool, node.cluster());
        outbox.close();
        assertThat(outbox.pending()).isZero();

        commitElsewhere("42.pdf");
        assertThat(rows(pooled, "kepler_outbox"))
                .as("the next user of the pool")
                .isOne();
        commitElsewhere("43.pdf");

        assertThat(outbox.pending()).isEqualTo(2);
    }

    @Test
    void aPutThatWasNeverCommittedDoesNotAppear() throws Exception {
        KeplerOutbox.createTable(pool);
        try (KeplerOutbox outbox = KeplerOutbox.start(pool, node.cluster())) {
            try (Connection abandoned = pool.getConnection()) {
                outbox.put(abandoned, bucket, "42.pdf", InputStream.nullInputStream());
            }

            assertThat(outbox.flush()).isTrue();
            assertThat(bucket.find("42.pdf")).isEmpty();
        }
    }

    @Test
    void noCallEndsTheTransactionThatTheDataSourceBindsToTheCaller() throws Exception {
        Thread application = Thread.currentThread();
        DataSource bound = source(
                () -> Thread.currentThread().equals(application) ? lent(pooled, () -> {}) : direct.getConnection());
        pooled.createStatement().execute("INSERT INTO invoices VALUES (42)");

        KeplerOutbox.createTable(bound);
        try (KeplerOutbox outbox = KeplerOutbox.start(bound, node.cluster());
                Connection other = direct.getConnection()) {
            outbox.put(pooled, bucket, "42.pdf", InputStream.nullInputStream());

            assertThat(outbox.pending()).isZero();
            assertThat(outbox.flush()).isTrue();
            assertThat(rows(pooled, "invoices")).as("not rolled back").isOne();
            assertThat(rows(other, "invoices")).as("not committed").isZero();
        }
    }
}
