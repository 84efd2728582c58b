package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Checks on real servers what the query of a sweep, discovery and the outbox ask of the application's connections, and leave on them. */
@Tag("long")
class BorrowedConnectionsIT {
    private static final String KEYS = "SELECT file_key FROM used";
    private static final List<String> USED = List.of("docs/a", "docs/b", "docs/c");

    /** MySQL and MariaDB change these variables with each statement or insert. */
    private static final Set<String> COUNTERS = Set.of("timestamp", "statement_id", "last_insert_id", "identity");

    private static final Map<Product, DatabaseServer> servers = new EnumMap<>(Product.class);
    private static KeplerNode node;

    private final List<SingleConnectionDataSource> pools = new ArrayList<>();

    enum Product {
        POSTGRES,
        PGBOUNCER,
        MARIADB,
        MYSQL;

        boolean isPostgres() {
            return this == POSTGRES || this == PGBOUNCER;
        }

        DatabaseServer start() throws Exception {
            return switch (this) {
                case POSTGRES -> DatabaseServer.postgres();
                case PGBOUNCER -> DatabaseServer.pgBouncer();
                case MARIADB -> DatabaseServer.mariaDb();
                case MYSQL -> DatabaseServer.mySql();
            };
        }
    }

    @BeforeAll
    static void startNode() throws Exception {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
        for (DatabaseServer server : servers.values()) {
            server.stop();
        }
    }

    @AfterEach
    void closePools() {
        pools.forEach(SingleConnectionDataSource::close);
    }

    /** Each server starts with its first test, so a missing one skips only its own tests. */
    private static String url(Product product) throws Exception {
        DatabaseServer server = servers.get(product);
        if (server == null) {
            server = product.start();
            servers.put(product, server);
            JdbcTemplate sql = new JdbcTemplate(UrlDataSource.of(server.url()));
            sql.execute("CREATE TABLE used (file_key VARCHAR(100) PRIMARY KEY)");
            sql.update("INSERT INTO used VALUES (?), (?), (?)", USED.toArray());
        }
        return server.url();
    }

    /** A pool of one connection, which resets nothing. */
    private SingleConnectionDataSource pool(Product product, String parameters) throws Exception {
        SingleConnectionDataSource pool = new SingleConnectionDataSource(url(product) + parameters, true);
        pools.add(pool);
        return pool;
    }

    private JdbcTemplate session(Product product) throws Exception {
        return new JdbcTemplate(pool(product, ""));
    }

    private static List<@Nullable String> keys(DataSource database, String query) throws SQLException {
        List<@Nullable String> keys = new ArrayList<>();
        new KeyQuery(database, query).forEach(keys::add);
        return keys;
    }

    private static Map<String, String> settings(Product product, DataSource pool) {
        Map<String, String> settings = new TreeMap<>();
        new JdbcTemplate(pool).query(product.isPostgres() ? "SHOW ALL" : "SHOW SESSION VARIABLES", row -> {
            settings.put(row.getString(1), row.getString(2));
        });
        settings.keySet()
                .removeIf(name -> COUNTERS.contains(name) || name.startsWith("rand_seed") || name.equals("last_gtid"));
        return settings;
    }

    @ParameterizedTest
    @CsvSource({
        "POSTGRES,true", "POSTGRES,false", "PGBOUNCER,true", "PGBOUNCER,false",
        "MARIADB,true", "MARIADB,false", "MYSQL,true", "MYSQL,false"
    })
    void sweepDiscoveryAndOutboxLeaveEverySettingOfTheSession(Product product, boolean autoCommit) throws Exception {
        SingleConnectionDataSource pool = pool(product, "");
        Connection connection = pool.getConnection();
        if (product != Product.PGBOUNCER) {
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        }
        if (!product.isPostgres()) {
            new JdbcTemplate(pool).execute("SET SESSION sql_select_limit = 5000, net_write_timeout = 77");
        }
        connection.setAutoCommit(autoCommit);
        Map<String, String> before = settings(product, pool);

        new KeyQuery(pool, KEYS).check();
        assertThat(keys(pool, KEYS)).containsExactlyInAnyOrderElementsOf(USED);
        assertThatThrownBy(() -> keys(pool, "SELECT no_column FROM used")).isInstanceOf(SQLException.class);
        assertThat(settings(product, pool)).as("after the query").isEqualTo(before);

        JdbcSeeds seeds = JdbcSeeds.of(pool, "shop").withTableCreation();
        assertThat(SeedTableSuite.started(seeds, SeedTableSuite.options(), "a:1")
                        .seeds())
                .containsExactly("a:1");
        seeds.nodeCloses();
        assertThat(settings(product, pool)).as("after discovery").isEqualTo(before);

        Bucket bucket = node.cluster().createBucket("invoices");
        DataSource others = UrlDataSource.of(url(product));
        KeplerOutbox.createTable(pool);
        try (KeplerOutbox outbox = KeplerOutbox.start(others, node.cluster())) {
            connection.setAutoCommit(false);
            outbox.put(connection, bucket, product + "/" + autoCommit, InputStream.nullInputStream());
            connection.commit();
            connection.setAutoCommit(autoCommit);
            assertThat(outbox.flush()).isTrue();
        }
        // The relay would share the only connection with this thread, so its statements run here.
        OutboxTable table = new OutboxTable(pool);
        table.check();
        assertThat(table.between(0, table.highestId())).isEmpty();
        assertThat(bucket.get(product + "/" + autoCommit)).isEmpty();
        assertThat(settings(product, pool)).as("after the outbox").isEqualTo(before);
    }

    @Test
    void otherClientsOfPgBouncerKeepTheirIsolationLevel() throws Exception {
        SingleConnectionDataSource first = pool(Product.PGBOUNCER, "");
        SingleConnectionDataSource second = pool(Product.PGBOUNCER, "");
        onBothSessions(first, second, "SELECT set_config('default_transaction_isolation', 'serializable', false)");
        try {
            List<String> levels = new ArrayList<>();
            new KeyQuery(first, "SELECT current_setting('transaction_isolation')").forEach(own -> {
                assertThat(own).isEqualTo("read committed");
                levels.addAll(new JdbcTemplate(second).queryForList("SHOW transaction_isolation", String.class));
            });
            levels.addAll(onBothSessions(first, second, "SHOW transaction_isolation"));

            assertThat(levels).hasSize(3).containsOnly("serializable");
        } finally {
            onBothSessions(
                    first, second, "SELECT set_config('default_transaction_isolation', 'read committed', false)");
        }
    }

    /** Two open transactions get both sessions that PgBouncer has. */
    private static List<String> onBothSessions(DataSource first, DataSource second, String query) throws SQLException {
        List<String> values = new ArrayList<>();
        for (DataSource client : List.of(first, second)) {
            client.getConnection().setAutoCommit(false);
            values.addAll(new JdbcTemplate(client).queryForList(query, String.class));
        }
        first.getConnection().setAutoCommit(true);
        second.getConnection().setAutoCommit(true);
        return values;
    }

    /** No variable shows the level of the next transaction, but only a serializable one locks the rows that it reads. */
    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    void theQueryLocksNoRowAndTheNextTransactionIsSerializableAgain(Product product) throws Exception {
        SingleConnectionDataSource pool = pool(product, "");
        pool.getConnection().setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        pool.getConnection().setAutoCommit(false);
        JdbcTemplate other = session(product);
        String unlocked = KEYS + " FOR UPDATE SKIP LOCKED";
        List<Integer> counts = new ArrayList<>();
        new KeyQuery(pool, KEYS)
                .forEach(key -> counts.add(other.queryForList(unlocked).size()));
        assertThat(counts).containsExactly(3, 3, 3);

        assertThat(keys(pool, "SELECT 'no table'")).hasSize(1);
        assertThat(new JdbcTemplate(pool).queryForList(KEYS)).hasSize(3);

        assertThat(other.queryForList(unlocked)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theCheckComputesNoRowAndStillFindsMistakes(Product product) throws Exception {
        DataSource pool = pool(product, "");
        String failsInEachRow = "SELECT (SELECT b.file_key FROM used b WHERE b.file_key <> a.file_key) FROM used a";
        assertThatThrownBy(() -> keys(pool, failsInEachRow)).isInstanceOf(SQLException.class);

        for (String query : List.of(
                failsInEachRow,
                "SELECT file_key, file_key FROM used -- twice",
                "/* all */ (" + KEYS + ") UNION ALL (" + KEYS + ");",
                "WITH k AS (" + KEYS + ") SELECT * FROM k")) {
            new KeyQuery(pool, query).check();
        }

        for (String query : List.of("SELECT no_column FROM used", KEYS + " WHERE", "SELECT a FROM no_table")) {
            assertThatThrownBy(new KeyQuery(pool, query)::check).isInstanceOfSatisfying(SQLException.class, failure -> {
                assertThat(SqlErrors.isBadStatement(failure)).isTrue();
                assertThat(SqlErrors.isMissingTable(failure)).isEqualTo(query.contains("no_table"));
            });
        }
    }

    @Test
    void theCheckAcceptsAViewThatItsUserMayOnlyRead() throws Exception {
        JdbcTemplate admin = session(Product.MYSQL);
        admin.execute("CREATE VIEW shown AS " + KEYS);
        admin.execute("CREATE USER reader@'127.0.0.1' IDENTIFIED BY 'reader'");
        admin.execute("GRANT SELECT ON kepler.shown TO reader@'127.0.0.1'");
        DataSource reader = UrlDataSource.of(url(Product.MYSQL).replaceFirst("user=.*", "user=reader&password=reader"));

        new KeyQuery(reader, "SELECT file_key FROM shown").check();

        assertThat(keys(reader, "SELECT file_key FROM shown")).hasSameSizeAs(USED);
    }

    /** A sequence tells another session how many rows the server has computed. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "&preferQueryMode=simple",
                "&preferQueryMode=extendedForPrepared",
                "&preferQueryMode=extendedCacheEverything&prepareThreshold=1",
                "&autosave=always",
                "&autosave=always&cleanupSavepoints=true"
            })
    void rowsOfPostgresArriveInPortionsInEveryModeOfItsDriver(String parameters) throws Exception {
        JdbcTemplate other = session(Product.POSTGRES);
        other.execute("DROP SEQUENCE IF EXISTS computed; CREATE SEQUENCE computed");
        DataSource pool = pool(Product.POSTGRES, parameters);
        pool.getConnection().setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        List<Long> computed = new ArrayList<>();

        new KeyQuery(pool, "SELECT nextval('computed') FROM generate_series(1, 5000)").forEach(key -> {
            if ("1".equals(key) || "5000".equals(key)) {
                computed.addAll(other.queryForList("SELECT last_value FROM computed", Long.class));
            }
        });

        assertThat(computed).containsExactly(1000L, 5000L);
        assertThat(keys(pool, "SELECT 'one', 'two'")).containsExactly("one", "two");
    }

    @Test
    void aPolicyThatWouldHideRowsFailsTheQueryAndAViewGetsPastIt() throws Exception {
        session(Product.POSTGRES).execute("""
                CREATE TABLE guarded AS SELECT * FROM used;
                ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
                CREATE POLICY own ON guarded USING (file_key = 'docs/a');
                CREATE ROLE tenant;
                CREATE ROLE keeper BYPASSRLS;
                CREATE VIEW all_keys AS SELECT file_key FROM guarded;
                ALTER VIEW all_keys OWNER TO keeper;
                GRANT SELECT ON guarded, all_keys TO tenant, keeper""");
        DataSource pool = pool(Product.POSTGRES, "");
        JdbcTemplate tenant = new JdbcTemplate(pool);
        tenant.execute("SET ROLE tenant");
        String query = "SELECT file_key FROM guarded";

        assertThatThrownBy(() -> keys(pool, query)).hasMessageContainingAll("guarded", "BYPASSRLS", "function");
        try (UploadSweeper sweeper = UploadSweeper.of(node.cluster(), "files/docs/", pool, query)) {
            assertThatThrownBy(sweeper::start)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("BYPASSRLS");
        }

        assertThat(keys(pool, "SELECT file_key FROM all_keys")).hasSameSizeAs(USED);
        assertThat(tenant.queryForList(query, String.class)).containsExactly("docs/a");
    }

    @Test
    void aReadOnlyMySqlIsRefused() throws Exception {
        JdbcTemplate admin = session(Product.MYSQL);
        admin.execute("SET GLOBAL super_read_only = ON");
        try {
            assertThatThrownBy(() -> keys(pool(Product.MYSQL, ""), KEYS)).hasMessageContaining("read-only replica");
        } finally {
            admin.execute("SET GLOBAL read_only = OFF");
        }
    }

    /** Only MariaDB 12 has the new values, and no running server can change {@code innodb_read_only}. So the test plants the answer. */
    @ParameterizedTest
    @CsvSource({"read_only,ON", "read_only,NO_LOCK", "read_only,NO_LOCK_NO_ADMIN", "innodb_read_only,1"})
    void everyValueButOffMeansAReplica(String variable, String value) throws Exception {
        DataSource pool = pool(Product.MARIADB, "");
        String name = "@@GLOBAL." + variable;
        DataSource primary = rewriting(DataSource.class, pool, sql -> sql.replace(name, "'OFF'"));
        DataSource replica = rewriting(DataSource.class, pool, sql -> sql.replace(name, "'" + value + "'"));

        assertThat(keys(primary, KEYS)).hasSameSizeAs(USED);
        assertThatThrownBy(() -> keys(replica, KEYS)).hasMessageContaining("read-only replica");
    }

    @Test
    void aConnectionWhoseResetFailsIsEnded() throws Exception {
        DataSource pool = pool(Product.MARIADB, "");
        new JdbcTemplate(pool).execute("SET SESSION sql_select_limit = 2");
        Connection connection = pool.getConnection();
        DataSource failing = rewriting(DataSource.class, pool, sql -> sql.replace("limit = 2", "limit = 'wrong'"));

        assertThatThrownBy(() -> keys(failing, KEYS)).hasMessageContaining("sql_select_limit");

        assertThat(connection.isValid(5)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&maxRows=2"})
    void aRowLimitOfTheDriverOfMySqlHidesNoKeyAndStaysAsItWas(String parameters) throws Exception {
        DataSource pool = pool(Product.MYSQL, parameters);
        JdbcTemplate limited = new JdbcTemplate(pool);
        limited.setMaxRows(1);
        int usual = new JdbcTemplate(pool).queryForList(KEYS).size();
        assertThat(limited.queryForList(KEYS)).hasSize(1);

        assertThat(keys(pool, KEYS)).hasSameSizeAs(USED);

        assertThat(new JdbcTemplate(pool).queryForList(KEYS)).hasSize(usual);
        assertThat(limited.queryForList(KEYS)).hasSize(1);
    }

    /** Changes the text of each statement on its way to the server. */
    private static <T> T rewriting(Class<T> type, T real, UnaryOperator<String> change) {
        return Reflection.newProxy(type, (proxy, method, arguments) -> {
            if (method.getName().startsWith("execute")) {
                arguments[0] = change.apply((String) arguments[0]);
            }
            try {
                Object result = method.invoke(real, arguments);
                return switch (method.getName()) {
                    case "getConnection" -> rewriting(Connection.class, (Connection) result, change);
                    case "createStatement" -> rewriting(Statement.class, (Statement) result, change);
                    default -> result;
                };
            } catch (InvocationTargetException failed) {
                throw failed.getCause();
            }
        });
    }
}
