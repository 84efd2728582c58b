package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_READ_COMMITTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.jdbc.DatabaseServer;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.UploadSweeper;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Lets the rows of PostgreSQL and MariaDB decide which uploads stay. The first tests run an application with Hibernate and {@code
 * kepler.uploads}. The others try queries and connections on the bucket {@code aged}, in which the table {@code used} names all files but
 * one.
 */
@Tag("long")
class SweptRowsIT {
    private static final String PETS = "SELECT photo, passport FROM pet";
    private static final String KEYS = "SELECT file_key FROM used";
    private static final String UNUSED = "docs/unused";
    private static final List<String> USED = List.of("docs/a", "docs/Größe ü.pdf", "docs/報告📎.txt", "docs/z");

    private static final Map<Product, Database> databases = new EnumMap<>(Product.class);
    private static KeplerNode node;
    private static Bucket aged;

    private Database database;
    private JdbcTemplate sql;
    private EntityManager entities;
    private KeplerTemplate kepler;
    private Bucket files;
    private Bucket trash;
    private UploadSweeper ofApplication;

    enum Product {
        POSTGRES,
        MARIADB
    }

    private record Database(DatabaseServer server, DataSource source, LocalContainerEntityManagerFactoryBean factory) {}

    @Entity(name = "pet")
    static class Pet {
        @Id
        int id;

        int household;

        @Nullable
        String photo;

        @Nullable
        String passport;
    }

    @BeforeAll
    static void start() throws Exception {
        node = Applications.node("a", InMemoryNetwork.create());
        aged = node.cluster().createBucket("aged");
        for (String key : USED) {
            aged.put(key, new byte[1]);
        }
        aged.put(UNUSED, new byte[1]);
        prepare(Product.POSTGRES, DatabaseServer.postgres());
        prepare(Product.MARIADB, DatabaseServer.mariaDb());
        UploadSweeper sweeper =
                UploadSweeper.of(node.cluster(), "aged/docs/", USED::stream).withAfter(Duration.ofSeconds(1));
        await().until(() -> sweeper.dryRun().unclaimed() == 1);
    }

    private static void prepare(Product product, DatabaseServer server) {
        DataSource source = new DriverManagerDataSource(server.url());
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        databases.put(product, new Database(server, source, factory));
        JdbcTemplate sql = new JdbcTemplate(source);
        sql.execute("CREATE TABLE household (id INT PRIMARY KEY)");
        sql.execute("CREATE TABLE pet (id INT PRIMARY KEY, household INT, photo VARCHAR(255), passport VARCHAR(255),"
                + " FOREIGN KEY (household) REFERENCES household (id) ON DELETE CASCADE)");
        sql.execute("CREATE TABLE used (id INT PRIMARY KEY, file_key VARCHAR(255))");
        for (int id = 0; id < USED.size(); id++) {
            sql.update("INSERT INTO used VALUES (?, ?)", id, USED.get(id));
        }
        factory.setDataSource(source);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Pet.class.getName()));
        factory.afterPropertiesSet();
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
        for (Database each : databases.values()) {
            each.server().stop();
            each.factory().destroy();
        }
    }

    private void use(Product product) {
        database = Objects.requireNonNull(databases.get(product));
        sql = new JdbcTemplate(database.source());
        entities = SharedEntityManagerCreator.createSharedEntityManager(
                database.factory().getObject());
    }

    private ApplicationContextRunner application(String query) {
        return Applications.inMemory()
                .withBean(DataSource.class, database::source)
                .withPropertyValues(
                        "kepler.buckets=files",
                        "kepler.uploads.pets.path=files/pets/",
                        "kepler.uploads.pets.keys=" + query,
                        "kepler.uploads.pets.after=1s");
    }

    /** Runs a scene while the application sweeps by itself. The pet 0 keeps the query from ever being empty. */
    private void inApplication(Product product, Executable scene) {
        use(product);
        sql.execute("DELETE FROM household");
        sql.execute("INSERT INTO household VALUES (0), (1), (2)");
        application(PETS).run(context -> {
            kepler = context.getBean(KeplerTemplate.class);
            files = context.getBean(KeplerCluster.class).createBucket("files");
            trash = kepler.bucket("kepler-trash.files");
            ofApplication = context.getBean(UploadSweeper.class);
            addPet(0, 0, "rex");
            scene.execute();
        });
    }

    private void transaction(Runnable work) {
        TransactionTemplate template = new TransactionTemplate(
                new JpaTransactionManager(database.factory().getObject()));
        template.setPropagationBehavior(PROPAGATION_REQUIRES_NEW);
        template.setIsolationLevel(ISOLATION_READ_COMMITTED);
        template.executeWithoutResult(status -> work.run());
    }

    private String store(String name) {
        return kepler.store(
                        files,
                        "pets/" + name + "/",
                        new MockMultipartFile("file", name, "image/png", name.getBytes(UTF_8)))
                .key();
    }

    private void addPet(int id, int household, String photo) {
        transaction(() -> {
            Pet pet = new Pet();
            pet.id = id;
            pet.household = household;
            pet.photo = store(photo);
            entities.persist(pet);
        });
    }

    private void changePet(int id, Consumer<Pet> change) {
        transaction(() -> change.accept(entities.find(Pet.class, id)));
    }

    private void replacePhoto(Pet pet, String name) {
        kepler.deleteAfterCommit(files, Objects.requireNonNull(pet.photo));
        pet.photo = store(name);
    }

    private static List<String> names(Bucket bucket) {
        return bucket.stream("pets/").map(file -> nameIn(file.key())).toList();
    }

    private static String nameIn(String key) {
        return key.substring(key.indexOf('/') + 1, key.lastIndexOf('/'));
    }

    private void awaitTrashed(String name) {
        await().ignoreExceptions()
                .until(() -> names(trash).contains(name) && !names(files).contains(name));
    }

    private void awaitFiles(String... expected) {
        await().ignoreExceptions().untilAsserted(() -> assertFilesAndRowsAre(expected));
    }

    private void assertFilesAndRowsAre(String... expected) throws Exception {
        assertThat(names(files)).containsExactlyInAnyOrder(expected);
        List<String> rows = sql.queryForList(
                "SELECT photo FROM pet UNION SELECT passport FROM pet WHERE passport IS NOT NULL", String.class);
        assertThat(files.stream("").map(FileInfo::key)).containsExactlyInAnyOrderElementsOf(rows);
        for (String key : rows) {
            assertThat(files.get(key)).asString(UTF_8).isEqualTo(nameIn(key));
            assertThat(files.find(key).orElseThrow().contentType()).isEqualTo("image/png");
        }
    }

    /** Hibernate writes every column, so the later commit brings the key of the old photo back. */
    @ParameterizedTest
    @EnumSource
    void aLostUpdateGetsItsFileBack(Product product) {
        inApplication(product, () -> {
            changePet(0, slow -> {
                changePet(0, fast -> replacePhoto(fast, "lost"));
                awaitTrashed("rex");
                await().until(() -> ofApplication.sweep().problem().isEmpty());
                slow.passport = store("passport");
            });
            awaitFiles("rex", "passport");
            assertThat(names(trash)).contains("lost");
        });
    }

    @ParameterizedTest
    @EnumSource
    void filesFollowACascadeAndABulkDelete(Product product) {
        inApplication(product, () -> {
            addPet(1, 1, "cascade");
            addPet(2, 2, "bulk");
            addPet(3, 2, "Kätzchen 猫");
            ofApplication.sweep();
            sql.update("DELETE FROM household WHERE id = 1");
            transaction(() ->
                    entities.createQuery("DELETE FROM pet p WHERE p.id = 2").executeUpdate());

            awaitFiles("rex", "Kätzchen 猫");
            assertThat(names(trash)).contains("cascade", "bulk");
        });
    }

    @ParameterizedTest
    @EnumSource
    void filesFollowARestoreOfTheDatabase(Product product) {
        inApplication(product, () -> {
            addPet(1, 1, "removed");
            ofApplication.sweep();
            sql.execute("CREATE TABLE backup AS SELECT * FROM pet");
            changePet(0, pet -> replacePhoto(pet, "newer"));
            changePet(1, entities::remove);
            addPet(2, 1, "added");
            awaitFiles("newer", "added");
            ofApplication.sweep();

            sql.execute("DELETE FROM pet");
            sql.execute("INSERT INTO pet SELECT * FROM backup");

            awaitFiles("rex", "removed");
            assertThat(names(trash)).containsExactlyInAnyOrder("newer", "added");
        });
    }

    @ParameterizedTest
    @EnumSource
    void aWrongQueryFailsTheStartButAMissingTableDoesNot(Product product) {
        use(product);
        for (String query : List.of("SELECT photo FROM pet WHERE", "SELECT foto FROM pet")) {
            application(query)
                    .run(context -> assertThat(Applications.analysis(context.getStartupFailure()))
                            .contains("kepler.uploads.pets", "the database rejects the query"));
        }
        application("SELECT photo FROM not_migrated").run(context -> {
            context.getBean(KeplerCluster.class).createBucket("files");
            assertThat(context.getBean(UploadSweeper.class).sweep().problem().orElseThrow())
                    .contains("could not be read", "not_migrated");
        });
    }

    private static UploadSweeper sweeper(DataSource source, String query) {
        return UploadSweeper.of(node.cluster(), "aged/docs/", source, query).withAfter(Duration.ofSeconds(1));
    }

    private static void assertSeesAllRows(UploadSweeper sweeper) throws Exception {
        SweepReport report = sweeper.dryRun();
        assertThat(report.problem()).isEmpty();
        assertThat(report.unclaimedKeys()).containsExactly(UNUSED);
        assertThat(report.missingKeys()).isEmpty();
    }

    private static void assertRemovesNothing(UploadSweeper sweeper, String cause) throws Exception {
        SweepReport report = sweeper.confirm();
        assertThat(report.problem().orElse("no problem")).contains("could not be read", cause);
        assertThat(aged.stream("")).hasSize(USED.size() + 1);
    }

    /** A pool of one connection, which resets nothing. */
    private SingleConnectionDataSource pool() {
        return new SingleConnectionDataSource(database.server().url(), true);
    }

    @ParameterizedTest
    @EnumSource
    void everyColumnCountsWithPaddingNullsAndAnyLetters(Product product) throws Exception {
        use(product);
        sql.execute("CREATE TABLE wide (padded CHAR(100), other TEXT)");
        sql.update(
                "INSERT INTO wide VALUES (?, NULL), (NULL, ?), (?, ?), (NULL, NULL), ('', 'elsewhere/a')",
                USED.toArray());

        assertSeesAllRows(sweeper(database.source(), "SELECT padded, other FROM wide"));
    }

    @Test
    void everyElementOfAnArrayCounts() throws Exception {
        use(Product.POSTGRES);
        sql.execute("CREATE TABLE album (file_keys TEXT[])");
        sql.update("INSERT INTO album VALUES (ARRAY[?, NULL, ?]), (NULL), ('{}'), (ARRAY[[?], [?]])", USED.toArray());

        assertSeesAllRows(sweeper(database.source(), "SELECT file_keys FROM album"));
    }

    /** The result is larger than the buffers of a socket, so the server is still sending when its session ends. */
    @ParameterizedTest
    @EnumSource
    void aConnectionThatIsKilledAmongTheRowsRemovesNothing(Product product) throws Exception {
        use(product);
        boolean isPostgres = product == Product.POSTGRES;
        String query = KEYS + " WHERE id = 0 UNION ALL SELECT REPEAT('x', 200) FROM "
                + (isPostgres ? "generate_series(1, 300000)" : "seq_1_to_300000") + " UNION ALL " + KEYS;
        try (SingleConnectionDataSource pool = pool()) {
            Long session = new JdbcTemplate(pool)
                    .queryForObject(isPostgres ? "SELECT pg_backend_pid()" : "SELECT CONNECTION_ID()", Long.class);
            AtomicInteger read = new AtomicInteger();
            DataSource killed = watching(pool, query, row -> {
                read.set(row);
                if (row == 10) {
                    sql.execute(isPostgres ? "SELECT pg_terminate_backend(" + session + ", 9000)" : "KILL " + session);
                }
            });

            assertRemovesNothing(sweeper(killed, query), "");
            assertThat(read).hasValueBetween(10, 300_000);
        }
    }

    @Test
    void aRowLimitThatIsLeftInTheSessionHidesNoKey() throws Exception {
        use(Product.MARIADB);
        try (SingleConnectionDataSource pool = pool()) {
            JdbcTemplate session = new JdbcTemplate(pool);
            session.execute("SET SESSION sql_select_limit = 2");

            assertSeesAllRows(sweeper(pool, KEYS));

            assertThat(session.queryForList(KEYS)).hasSize(2);
        }
    }

    @Test
    void aResultThatMariaDbCutsOffWithAWarningRemovesNothing() throws Exception {
        use(Product.MARIADB);
        String query = KEYS + " LIMIT ROWS EXAMINED 2";
        assertThat(sql.queryForList(query)).isNotEmpty().hasSizeLessThan(USED.size());

        assertRemovesNothing(sweeper(database.source(), query), "cut off");
    }

    @ParameterizedTest
    @EnumSource
    void whatATenantLeavesOnAConnectionHidesNoKeyAndStays(Product product) throws Exception {
        use(product);
        boolean isPostgres = product == Product.POSTGRES;
        if (!isPostgres) {
            administerMariaDb("GRANT ALL ON tenant.* TO kepler@'127.0.0.1'");
        }
        sql.execute("CREATE SCHEMA tenant");
        sql.execute("CREATE TABLE tenant.used AS SELECT * FROM used WHERE id = 0");
        try (SingleConnectionDataSource pool = pool()) {
            Connection connection = pool.getConnection();
            JdbcTemplate session = new JdbcTemplate(pool);
            UploadSweeper sweeper = sweeper(pool, KEYS);
            List<Object> fresh = settingsOf(connection);
            assertSeesAllRows(sweeper);
            assertThat(settingsOf(connection)).isEqualTo(fresh);

            session.execute(isPostgres ? "SET search_path = tenant" : "USE tenant");
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            connection.setNetworkTimeout(Runnable::run, 77_000);
            connection.setAutoCommit(false);
            List<Object> ofTenant = settingsOf(connection);
            session.update("DELETE FROM " + (isPostgres ? "public" : "kepler") + ".used WHERE id = 1");

            assertSeesAllRows(sweeper);

            assertThat(settingsOf(connection)).isEqualTo(ofTenant);
            assertThat(session.queryForList(KEYS)).as("the rows of the tenant").hasSize(1);
            assertThat(sql.queryForList(KEYS)).as("the committed rows").hasSameSizeAs(USED);
        }
    }

    private static List<Object> settingsOf(Connection connection) throws SQLException {
        return Arrays.asList(
                connection.getAutoCommit(),
                connection.getTransactionIsolation(),
                connection.getNetworkTimeout(),
                connection.isReadOnly(),
                connection.getCatalog(),
                connection.getSchema());
    }

    /** MariaDB locks each row that it reads at the level SERIALIZABLE, and shows open deletes at the lowest level. */
    @ParameterizedTest
    @EnumSource
    void aSweepNeitherWaitsForRowLocksNorHoldsAny(Product product) throws Exception {
        use(product);
        for (int level : List.of(Connection.TRANSACTION_SERIALIZABLE, Connection.TRANSACTION_READ_UNCOMMITTED)) {
            try (SingleConnectionDataSource pool = pool();
                    SingleConnectionDataSource writer = pool()) {
                pool.getConnection().setTransactionIsolation(level);
                writer.getConnection().setAutoCommit(false);
                new JdbcTemplate(writer).update("DELETE FROM used WHERE id = 3");
                AtomicInteger locked = new AtomicInteger();
                IntConsumer lockAnother =
                        row -> locked.addAndGet(sql.queryForList(KEYS + " WHERE id = 0 FOR UPDATE NOWAIT")
                                .size());

                assertSeesAllRows(sweeper(watching(pool, KEYS, lockAnother), KEYS));

                assertThat(locked).hasValue(USED.size());
            }
        }
    }

    @Test
    void aReadOnlyMariaDbIsRefused() throws Exception {
        use(Product.MARIADB);
        administerMariaDb("SET GLOBAL read_only = ON");
        try {
            assertRemovesNothing(sweeper(database.source(), KEYS), "read-only replica");
        } finally {
            administerMariaDb("SET GLOBAL read_only = OFF");
        }
        assertSeesAllRows(sweeper(database.source(), KEYS));
    }

    /** PostgreSQL starts anew when one of its sessions crashes, and then obeys the file {@code standby.signal}. */
    @Test
    void aStandbyOfPostgresIsRefused() throws Exception {
        use(Product.POSTGRES);
        sql.execute("CHECKPOINT");
        Files.createFile(Path.of(sql.queryForObject("SHOW data_directory", String.class), "standby.signal"));
        try (SingleConnectionDataSource pool = pool()) {
            long session = new JdbcTemplate(pool).queryForObject("SELECT pg_backend_pid()", Long.class);
            ProcessHandle server =
                    ProcessHandle.of(Long.parseLong(database.server().pid())).orElseThrow();
            server.children().filter(child -> child.pid() == session).forEach(ProcessHandle::destroyForcibly);
            await().ignoreExceptions().until(() -> sql.queryForObject("SELECT pg_is_in_recovery()", Boolean.class));
        }
        try {
            assertRemovesNothing(sweeper(database.source(), KEYS), "read-only replica");
        } finally {
            sql.execute("SELECT pg_promote()");
        }
        assertSeesAllRows(sweeper(database.source(), KEYS));
    }

    /** The user who has started the server is its administrator. */
    private void administerMariaDb(String statement) throws Exception {
        String socket = sql.queryForObject("SELECT @@socket", String.class);
        Process client = new ProcessBuilder("mariadb", "--no-defaults", "--socket=" + socket, "-e", statement)
                .redirectErrorStream(true)
                .start();
        String output = new String(client.getInputStream().readAllBytes(), UTF_8);
        assertThat(client.waitFor()).as(output).isZero();
    }

    /** Tells the listener the number of each row of this query, before the sweep sees it. */
    private static DataSource watching(DataSource real, String query, IntConsumer listener) {
        return new Watcher(query, listener, new AtomicInteger()).wrap(DataSource.class, real);
    }

    private record Watcher(String query, IntConsumer listener, AtomicInteger rows) {
        <T> T wrap(Class<T> type, T real) {
            return Reflection.newProxy(type, (proxy, method, arguments) -> {
                Object result;
                try {
                    result = method.invoke(real, arguments);
                } catch (InvocationTargetException failed) {
                    throw failed.getCause();
                }
                String name = method.getName();
                if (name.equals("next") && result.equals(true)) {
                    listener.accept(rows.incrementAndGet());
                }
                return switch (name) {
                    case "getConnection" -> wrap(Connection.class, (Connection) result);
                    case "createStatement" -> wrap(Statement.class, (Statement) result);
                    case "executeQuery" ->
                        query.equals(arguments[0]) || arguments[0].toString().startsWith("FETCH ")
                                ? wrap(ResultSet.class, (ResultSet) result)
                                : result;
                    default -> result;
                };
            });
        }
    }
}
