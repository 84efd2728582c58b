package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.support.AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.jdbc.DatabaseServer;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceException;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.hibernate5.HibernateTransactionManager;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Ends transactions whose outcome Spring misreports, on three databases. Each test begins with the rows and files "a" and "b". */
@Tag("long")
class UncertainCommitsIT {
    enum Manager {
        JDBC,
        LAZY_JDBC,
        JPA,
        JPA_WITHOUT_DATA_SOURCE,
        HIBERNATE
    }

    @Nested
    class OnH2 extends Cases {
        @Override
        String url() {
            return "jdbc:h2:mem:uncertain;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=20000";
        }

        @Override
        String waiters() {
            return "SELECT COUNT(*) FROM INFORMATION_SCHEMA.SESSIONS WHERE BLOCKER_ID IS NOT NULL";
        }
    }

    @Nested
    class OnPostgres extends Cases {
        @Override
        String url() throws Exception {
            servers.add(DatabaseServer.postgres());
            return servers.get(0).url();
        }

        @Override
        String waiters() {
            return "SELECT COUNT(*) FROM pg_locks WHERE NOT granted";
        }

        /** The session that looks first loses the deadlock. */
        @Override
        void prepare(Statement rival) throws Exception {
            rival.execute("SET deadlock_timeout = '1min'");
        }
    }

    @Nested
    class OnMariaDb extends Cases {
        @Override
        String url() throws Exception {
            servers.add(DatabaseServer.mariaDb());
            return servers.get(0).url();
        }

        @Override
        String waiters() {
            return "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'UPDATE locks%'";
        }
    }

    /** SQLite stands for the databases that have no rule of their own. It has no deadlocks, but can undo a transaction at a conflict. */
    @ParameterizedTest
    @CsvSource({"ROLLBACK, 1", "ABORT, 0"})
    void aSavepointTellsWhetherAnotherDatabaseHasUndoneTheRow(String onConflict, int left, @TempDir Path directory)
            throws Exception {
        DataSource database = new DriverManagerDataSource("jdbc:sqlite:" + directory.resolve("rows"));
        JdbcTemplate sql = new JdbcTemplate(database);
        sql.execute("CREATE TABLE document (name TEXT PRIMARY KEY)");
        sql.update("INSERT INTO document VALUES ('a')");
        try (KeplerNode node = Applications.node("a", InMemoryNetwork.create())) {
            Bucket files = node.cluster().createBucket("files");
            files.put("a", new byte[1]);
            Cases.in(new JdbcTransactionManager(database), status -> {
                sql.update("DELETE FROM document");
                new KeplerTemplate(node.cluster()).deleteAfterCommit(files, "a");
                assertThatThrownBy(() -> sql.update("INSERT OR " + onConflict + " INTO document VALUES ('b'), ('b')"))
                        .hasMessageContaining("UNIQUE");
            });
            assertThat(sql.queryForList("SELECT name FROM document")).hasSize(left);
            assertThat(files.list("")).hasSize(left);
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Cases {
        final List<DatabaseServer> servers = new ArrayList<>();
        private final DriverManagerDataSource database = new DriverManagerDataSource();
        private final DataSource lazy = new LazyConnectionDataSourceProxy(database);
        private final LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        private final JdbcTransactionManager audit =
                new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:audit"));
        private KeplerNode node;
        private KeplerTemplate kepler;
        private Bucket files;
        private Manager kind = Manager.JDBC;

        abstract String url() throws Exception;

        /** A query for the number of sessions that wait for a lock. */
        abstract String waiters();

        void prepare(Statement rival) throws Exception {}

        @BeforeAll
        void start() throws Exception {
            database.setUrl(url());
            sql().execute("CREATE TABLE document (name VARCHAR(255) PRIMARY KEY)");
            sql().execute("CREATE TABLE locks (id INT PRIMARY KEY, n INT)");
            for (int id = 0; id < 20; id++) {
                sql().update("INSERT INTO locks VALUES (?, 0)", id);
            }
            factory.setDataSource(database);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of());
            factory.afterPropertiesSet();
            node = Applications.node("a", InMemoryNetwork.create());
            kepler = new KeplerTemplate(node.cluster());
        }

        @AfterAll
        void stop() throws Exception {
            if (node != null) {
                node.close();
                factory.destroy();
            }
            for (DatabaseServer server : servers) {
                server.stop();
            }
        }

        @BeforeEach
        void addDocuments() throws Exception {
            kind = Manager.JDBC;
            files = node.cluster().createBucket("files-" + UUID.randomUUID());
            sql().execute("DELETE FROM document");
            for (String name : List.of("a", "b")) {
                files.put(name, new byte[1]);
                sql().update("INSERT INTO document VALUES (?)", name);
            }
        }

        private AbstractPlatformTransactionManager use(Manager chosen) {
            kind = chosen;
            return switch (chosen) {
                case JDBC -> new JdbcTransactionManager(database);
                case LAZY_JDBC -> new JdbcTransactionManager(lazy);
                case JPA -> new JpaTransactionManager(factory.getObject());
                case JPA_WITHOUT_DATA_SOURCE -> {
                    JpaTransactionManager jpa = new JpaTransactionManager(factory.getObject());
                    jpa.setDataSource(null);
                    yield jpa;
                }
                case HIBERNATE ->
                    new HibernateTransactionManager(
                            factory.getNativeEntityManagerFactory().unwrap(SessionFactory.class));
            };
        }

        private JdbcTemplate sql() {
            if (kind == Manager.JPA_WITHOUT_DATA_SOURCE) {
                Connection hidden = Objects.requireNonNull(
                                EntityManagerFactoryUtils.getTransactionalEntityManager(factory.getObject()))
                        .unwrap(org.hibernate.Session.class)
                        .doReturningWork(connection -> connection);
                return new JdbcTemplate(new SingleConnectionDataSource(hidden, true) {
                    @Override
                    public Connection getConnection() {
                        return getCloseSuppressingConnectionProxy(hidden);
                    }
                });
            }
            return new JdbcTemplate(kind == Manager.LAZY_JDBC ? lazy : database);
        }

        @SuppressWarnings("deprecation")
        private static PlatformTransactionManager chain(PlatformTransactionManager... managers) {
            return new org.springframework.data.transaction.ChainedTransactionManager(managers);
        }

        private static void in(PlatformTransactionManager manager, Consumer<TransactionStatus> work) {
            new TransactionTemplate(manager).executeWithoutResult(work);
        }

        private static void nested(PlatformTransactionManager manager, Consumer<TransactionStatus> work) {
            TransactionTemplate template = new TransactionTemplate(manager);
            template.setPropagationBehavior(PROPAGATION_NESTED);
            template.executeWithoutResult(work);
        }

        private void remove(String key) {
            sql().update("DELETE FROM document WHERE name = ?", key);
            kepler.deleteAfterCommit(files, key);
        }

        private void add() {
            FileInfo file = kepler.storeStream(files, "n", null, null, InputStream.nullInputStream());
            sql().update("INSERT INTO document VALUES (?)", file.key());
        }

        /** Each letter is the start of a key. */
        private void expect(String rows, String keys) {
            List<String> names = new JdbcTemplate(database).queryForList("SELECT name FROM document", String.class);
            assertThat(letters(names)).as("rows").isEqualTo(rows);
            assertThat(letters(files.stream("").map(FileInfo::key).toList()))
                    .as("files")
                    .isEqualTo(keys);
        }

        private static String letters(List<String> keys) {
            return String.join(
                    "", keys.stream().map(key -> key.substring(0, 1)).sorted().toList());
        }

        /** Runs the work, and lets it lose a deadlock when it asks. The rival is older and has changed more rows, so it wins. */
        private void withRival(Consumer<Runnable> work) throws Exception {
            try (Connection connection = database.getConnection();
                    Statement rival = connection.createStatement();
                    Connection observer = database.getConnection()) {
                prepare(rival);
                connection.setAutoCommit(false);
                rival.executeUpdate("UPDATE locks SET n = n + 1 WHERE id > 0");
                FutureTask<Integer> waiting =
                        new FutureTask<>(() -> rival.executeUpdate("UPDATE locks SET n = 0 WHERE id = 0"));
                JdbcTemplate watch = new JdbcTemplate(new SingleConnectionDataSource(observer, true));
                work.accept(() -> {
                    sql().update("UPDATE locks SET n = n + 1 WHERE id = 0");
                    new Thread(waiting).start();
                    Awaitility.await().until(() -> Objects.equals(watch.queryForObject(waiters(), Integer.class), 1));
                    sql().update("UPDATE locks SET n = n + 1 WHERE id = 1");
                });
                waiting.get();
                connection.rollback();
            }
        }

        private static void catchDeadlock(Runnable deadlock) {
            assertThatThrownBy(deadlock::run).isInstanceOf(PessimisticLockingFailureException.class);
        }

        @ParameterizedTest
        @EnumSource
        void aCaughtDeadlockKeepsTheFileAndAPlainCommitDeletesIt(Manager chosen) throws Exception {
            PlatformTransactionManager manager = use(chosen);
            withRival(deadlock -> in(manager, status -> {
                remove("a");
                catchDeadlock(deadlock);
            }));
            expect("ab", "ab");
            in(manager, status -> remove("a"));
            expect("b", "b");
        }

        @Test
        void aDeadlockIsNoticedIfTheRowChangesOnlyAfterTheCall() throws Exception {
            withRival(deadlock -> in(use(Manager.JPA), status -> {
                kepler.deleteAfterCommit(files, "a");
                sql().update("DELETE FROM document WHERE name = 'a'");
                catchDeadlock(deadlock);
            }));
            expect("ab", "ab");
        }

        @Test
        void aDeadlockAfterAReleasedSavepointKeepsTheFile() throws Exception {
            PlatformTransactionManager manager = use(Manager.JDBC);
            withRival(deadlock -> in(manager, status -> {
                nested(manager, inner -> remove("a"));
                catchDeadlock(deadlock);
            }));
            expect("ab", "ab");
        }

        /** Only PostgreSQL can return to the savepoint. */
        @Test
        void aDeadlockInALaterSavepointKeepsTheFileIfItKeepsTheRow() throws Exception {
            PlatformTransactionManager manager = use(Manager.JDBC);
            withRival(deadlock -> in(manager, status -> {
                nested(manager, inner -> remove("a"));
                Object savepoint = status.createSavepoint();
                catchDeadlock(deadlock);
                try {
                    status.rollbackToSavepoint(savepoint);
                } catch (TransactionException gone) {
                    assertThat(this).isNotInstanceOf(OnPostgres.class);
                }
            }));
            String left = this instanceof OnPostgres ? "b" : "ab";
            expect(left, left);
        }

        @Test
        void deletesInReleasedSavepointsHappenBesideFailedOnes() {
            PlatformTransactionManager manager = use(Manager.JDBC);
            Runnable failing = () -> assertThatThrownBy(() -> nested(manager, inner -> {
                        remove("b");
                        sql().update("INSERT INTO locks VALUES (1, 1)");
                    }))
                    .isInstanceOf(DuplicateKeyException.class);
            in(manager, status -> {
                failing.run();
                nested(manager, inner -> remove("a"));
                failing.run();
            });
            expect("b", "b");
        }

        @Test
        void aSavepointOfTheApplicationDoesNotCostItsCommit() {
            in(
                    use(Manager.JDBC),
                    status -> sql().execute((ConnectionCallback<Boolean>) connection -> {
                        var own = connection.setSavepoint();
                        remove("a");
                        connection.releaseSavepoint(own);
                        return true;
                    }));
            expect("b", this instanceof OnMariaDb ? "ab" : "b");
        }

        @ParameterizedTest
        @EnumSource
        void aChainKeepsTheFileUntilItsRowHasCommitted(Manager chosen) {
            in(chain(use(chosen), audit), status -> remove("a"));
            in(chain(use(chosen), new EmptyTransactions()), status -> remove("b"));
            expect("", "ab");
        }

        @ParameterizedTest
        @EnumSource
        void aChainWhoseOnlyDatabaseHasCommittedDeletes(Manager chosen) {
            in(chain(new EmptyTransactions(), use(chosen)), status -> remove("a"));
            expect("b", "b");
        }

        @ParameterizedTest
        @EnumSource
        void aChainThatRollsBackRemovesItsUploads(Manager chosen) {
            for (var both : List.of(chain(use(chosen), audit), chain(audit, use(chosen)))) {
                assertThatThrownBy(() -> in(both, status -> {
                            add();
                            throw new IllegalStateException("invalid");
                        }))
                        .hasMessage("invalid");
            }
            expect("ab", "ab");
        }

        @ParameterizedTest
        @EnumSource
        void aChainThatHasCommittedHalfKeepsItsUploads(Manager chosen) {
            AbstractPlatformTransactionManager silent = use(chosen);
            silent.setTransactionSynchronization(SYNCHRONIZATION_NEVER);
            assertThatThrownBy(() -> in(chain(audit, silent), status -> {
                        add();
                        in(audit, TransactionStatus::setRollbackOnly);
                    }))
                    .isInstanceOf(TransactionException.class);
            expect("abn", "abn");
        }

        @ParameterizedTest
        @EnumSource
        void anInnerTransactionOfAnotherManagerDoesNotDecideForTheOuterOne(Manager chosen) {
            in(use(chosen), outer -> {
                in(audit, inner -> remove("a"));
                outer.setRollbackOnly();
            });
            in(
                    use(chosen),
                    outer -> in(audit, inner -> {
                        add();
                        inner.setRollbackOnly();
                    }));
            expect("abn", "abn");
        }

        @ParameterizedTest
        @EnumSource
        void aTransactionWithoutCallbacksKeepsTheFile(Manager chosen) {
            AbstractPlatformTransactionManager silent = use(chosen);
            silent.setTransactionSynchronization(SYNCHRONIZATION_NEVER);
            in(silent, status -> {
                remove("a");
                status.setRollbackOnly();
            });
            expect("ab", "ab");
        }

        @Test
        void aCaughtErrorThatUndoesOnlyItsStatementHindersNoDelete() {
            in(use(Manager.JDBC), status -> {
                kepler.deleteAfterCommit(files, "a");
                sql().update("DELETE FROM document WHERE name = 'a'");
                assertThatThrownBy(() -> sql().update("INSERT INTO locks VALUES (1, 1)"))
                        .isInstanceOf(DuplicateKeyException.class);
            });
            String left = this instanceof OnPostgres ? "ab" : "b";
            expect(left, left);
        }

        /** Hibernate answers the commit with a silent rollback, and Spring's manager for Hibernate reports a commit. */
        @Test
        void anErrorOfHibernateThatIsCaughtKeepsTheFile() {
            in(use(Manager.HIBERNATE), status -> {
                remove("a");
                EntityManager session = Objects.requireNonNull(
                                (EntityManagerHolder) TransactionSynchronizationManager.getResource(
                                        factory.getNativeEntityManagerFactory().unwrap(SessionFactory.class)))
                        .getEntityManager();
                assertThatThrownBy(() -> session.createNativeQuery("INSERT INTO locks VALUES (1, 1)")
                                .executeUpdate())
                        .isInstanceOf(PersistenceException.class);
            });
            expect("ab", "ab");
        }

        /** Only the manager for JPA still rolls back then. The others commit, and report a rollback. */
        @ParameterizedTest
        @EnumSource
        void aFailureThatACallbackCatchesBeforeTheCommitKeepsTheUploadIfItKeepsTheRow(Manager chosen) {
            PlatformTransactionManager manager = use(chosen);
            assertThatThrownBy(() -> in(manager, status -> {
                        add();
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void beforeCommit(boolean isReadOnly) {
                                in(manager, TransactionStatus::setRollbackOnly);
                            }
                        });
                    }))
                    .isInstanceOf(UnexpectedRollbackException.class);
            String left = manager instanceof JpaTransactionManager ? "ab" : "abn";
            expect(left, left);
        }

        @Test
        void anOuterTransactionThatOnlyReadsHindersNoDelete() {
            files.putAsync("c", new byte[1]).join();
            TransactionTemplate reading = new TransactionTemplate(use(Manager.JPA));
            reading.setReadOnly(true);
            reading.executeWithoutResult(outer -> in(audit, inner -> kepler.deleteAfterCommit(files, "c")));
            expect("ab", "ab");
        }

        @Test
        void aSecondDataSourceWithoutATransactionHindersNoDelete() {
            in(audit, status -> remove("a"));
            expect("b", "b");
        }
    }
}
