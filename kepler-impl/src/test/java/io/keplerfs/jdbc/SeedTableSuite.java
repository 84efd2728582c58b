package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.KeplerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what {@link JdbcSeeds} does to its table. It runs on each database in both commit modes, and calls none of the addresses. */
@ParameterizedClass(name = "auto-commit {0}")
@ValueSource(booleans = {true, false})
abstract class SeedTableSuite {
    @Parameter
    boolean autoCommit;

    WatchedPool pool;

    abstract String url();

    String setTimeZone(String offset) {
        return "SET TIME ZONE '" + offset + "'";
    }

    String useSchema(String schema) {
        return "SET SCHEMA '" + schema + "'";
    }

    /** A schema that exists, and lacks the tables. */
    String otherSchema() throws SQLException {
        pool.sql("CREATE SCHEMA IF NOT EXISTS \"tenant\"");
        return "tenant";
    }

    @BeforeEach
    void createTable() throws SQLException {
        pool = new WatchedPool(url(), autoCommit);
        pool.sql("DROP TABLE IF EXISTS kepler_seeds");
        JdbcSeeds.createTable(pool.source());
    }

    @AfterEach
    void thePoolIsAsItWasFound() {
        assertThat(pool.complaints).isEmpty();
        assertThat(pool.held).hasValue(0);
    }

    static KeplerOptions.Builder options() {
        return KeplerOptions.builder()
                .bindHost("0.0.0.0")
                .allowInsecureNetwork(true)
                .expectedNodes(3);
    }

    static JdbcSeeds started(JdbcSeeds seeds, KeplerOptions.Builder options, String address) {
        seeds.nodeStarts(options.build(), address);
        return seeds;
    }

    JdbcSeeds shop() {
        return JdbcSeeds.of(pool.source(), "shop");
    }

    JdbcSeeds node(String address) {
        return started(shop(), options(), address);
    }

    @Test
    void ofNodesThatStartAtOnceWithoutATableOneSeesAll() throws Exception {
        pool.sql("DROP TABLE kepler_seeds");
        List<String> all = List.of("[::2]:1", "a:1", "b:1", "c:1");
        List<FutureTask<List<String>>> calls = all.stream()
                .map(address -> new FutureTask<>(started(shop().withTableCreation(), options(), address)::seeds))
                .toList();
        calls.forEach(call -> new Thread(call).start());

        List<List<String>> answers = new ArrayList<>();
        for (FutureTask<List<String>> call : calls) {
            answers.add(call.get());
        }
        assertThat(answers).contains(all);
    }

    @Test
    void ofNodesThatClaimAtOnceOneIsTheFounderUntilItClosesOrItsClaimIsOld() throws Exception {
        List<JdbcSeeds> nodes = List.of(node("a:1"), node("b:1"), node("c:1"), node("d:1"));
        for (String before : List.of("DELETE FROM kepler_seeds", "UPDATE kepler_seeds SET written_millis = 0")) {
            pool.sql(before);
            List<FutureTask<Boolean>> claims = nodes.stream()
                    .map(node -> new FutureTask<>(node::claimBootstrap))
                    .toList();
            claims.forEach(claim -> new Thread(claim).start());
            List<Boolean> answers = new ArrayList<>();
            for (FutureTask<Boolean> claim : claims) {
                answers.add(claim.get());
            }
            assertThat(answers).containsOnlyOnce(true);
            assertThat(nodes.get(answers.indexOf(true)).claimBootstrap()).isTrue();
        }

        JdbcSeeds late = node("e:1");
        assertThat(late.seeds()).containsExactly("e:1");
        assertThat(late.claimBootstrap()).isFalse();
        for (JdbcSeeds node : nodes) {
            node.seeds();
            node.nodeCloses();
        }
        assertThat(late.claimBootstrap()).isTrue();
    }

    @Test
    void aClosingNodeDeletesOnlyItsRowAndNeverWritesItAgain() throws Exception {
        JdbcSeeds a = node("a:1");
        node("b:1").seeds();
        assertThat(a.seeds()).containsExactly("a:1", "b:1");

        a.nodeCloses();
        a.seeds();

        assertThat(pool.addresses()).containsExactly("b:1");
    }

    @Test
    void theNextCallRestoresARowThatIsDeletedOrOld() throws Exception {
        JdbcSeeds a = node("a:1");
        a.seeds();
        for (String damage : List.of("DELETE FROM kepler_seeds", "UPDATE kepler_seeds SET written_millis = 0")) {
            pool.sql(damage);
            a.seeds();
            assertThat(node("b:1").seeds()).containsExactly("a:1", "b:1");
        }
    }

    @Test
    void theRowsOfADumpAreNoSeedsAndThoseOfKilledNodesGoAfterADay() throws Exception {
        pool.addRows(Duration.ofSeconds(70), List.of("fresh:1"));
        pool.addRows(Duration.ofSeconds(121), List.of("dump:1"));
        pool.addRows(Duration.ofHours(-1), List.of("future:1"));
        pool.addRows(Duration.ofHours(25), List.of("killed:1"));

        assertThat(started(JdbcSeeds.of(pool.source(), "o'ther"), options(), "z:1")
                        .seeds())
                .containsExactly("z:1");
        assertThat(pool.addresses()).contains("killed:1");

        SeedRegistration a = new SeedRegistration(
                SeedTable.in(pool.source()), "shop", false, options().build(), "a:1");
        assertThat(a.refresh(0)).containsExactly("a:1", "fresh:1");
        a.refresh(Duration.ofMinutes(9).toNanos());
        assertThat(a.history().otherAddresses()).containsExactly("dump:1", "future:1", "killed:1");

        a.refresh(Duration.ofMinutes(10).toNanos());
        assertThat(pool.addresses()).containsExactly("a:1", "dump:1", "fresh:1", "future:1", "z:1");
    }

    @Test
    void aClusterIsRememberedUnderItsNameUntilThePrintedStatementHasRun() throws Exception {
        UUID id = UUID.randomUUID();
        String name = "o'" + "x".repeat(98);
        JdbcSeeds member = started(JdbcSeeds.of(pool.source(), name), options(), "a:1");
        member.rememberCluster(id);
        member.rememberCluster(id);
        member.nodeCloses();
        JdbcSeeds other = node("z:1");
        other.rememberCluster(new UUID(1, 1));
        other.rememberCluster(new UUID(2, 2));
        other.forgetCluster(new UUID(2, 2));
        pool.sql("UPDATE kepler_seeds SET written_millis = 0");
        try (SeedRows table = SeedTable.in(pool.source()).connect()) {
            table.deleteExpired(name);
        }

        JdbcSeeds empty = started(member, options(), "b:1");
        assertThat(empty.seeds()).containsExactly("b:1");
        assertThat(empty.history().clusters()).containsExactly(id);

        pool.sql(empty.history().remedy().replaceFirst(".*run: ", ""));
        empty.seeds();
        other.seeds();
        assertThat(empty.history().clusters()).isEmpty();
        assertThat(other.history().clusters()).containsExactly(new UUID(1, 1));
    }

    @Test
    void rememberedClustersHideNoNode() throws Exception {
        JdbcSeeds a = node("a:1");
        a.seeds();
        for (int i = 0; i < 3; i++) {
            a.rememberCluster(new UUID(0, i));
        }

        try (SeedRows table = SeedTable.in(pool.source()).connect()) {
            assertThat(table.read("shop", 2, SeedRows.FRESH))
                    .extracting(SeedRows.Row::kind)
                    .containsExactly(SeedRows.Kind.CLUSTER, SeedRows.Kind.CLUSTER, SeedRows.Kind.FRESH_NODE);
        }
    }

    @Test
    void aNodeKeepsToTheSchemaInWhichItFoundItsTable() throws Exception {
        JdbcSeeds a = started(shop().withTableCreation(), options(), "a:1");
        a.seeds();
        pool.setUp.add(useSchema(otherSchema()));
        pool.sql("DROP TABLE kepler_seeds");

        assertThatThrownBy(a::seeds).hasMessageContaining("kepler_seeds");
        a.seeds();
        assertThat(pool.addresses()).containsExactly("a:1");

        a.nodeCloses();
        assertThat(pool.addresses()).isEmpty();
    }

    @Test
    void anOutboxKeepsToTheSchemaInWhichItFoundItsTable() throws Exception {
        WatchedPool tenants = new WatchedPool(url(), autoCommit);
        OutboxTable outbox = new OutboxTable(tenants.source());
        outbox.create();
        outbox.check();
        tenants.setUp.add(useSchema(otherSchema()));

        try (Connection transaction = tenants.source().getConnection()) {
            transaction.setAutoCommit(false);
            outbox.insert(transaction, "files", "key", "upload", "writer");
            transaction.commit();
        }

        assertThat(pool.sql("SELECT file_key FROM kepler_outbox")).containsExactly("key");
        outbox.delete(outbox.between(0, outbox.highestId()).get(0));
        assertThat(outbox.count()).isZero();
    }

    /** Checks the advice for a user who may neither use the tables nor create any. */
    void assertRightsAreNamed(DataSource restricted) throws SQLException {
        KeplerOutbox.createTable(new WatchedPool(url(), autoCommit).source());
        JdbcSeeds plain = JdbcSeeds.of(restricted, "shop");
        for (JdbcSeeds seeds : List.of(plain, plain.withTableCreation())) {
            assertThatThrownBy(started(seeds, options(), "a:1")::seeds)
                    .hasMessageContaining("Grant the database user SELECT, INSERT, UPDATE and DELETE")
                    .hasMessageNotContainingAny("for schema", "CREATE", "createTable");
        }
        assertThatThrownBy(() -> KeplerOutbox.createTable(restricted)).hasMessageContaining("Grant the database user");
    }

    @Test
    void theTimeZonesOfSessionsChangeNothing() throws Exception {
        DataSource east = new WatchedPool(url(), autoCommit, setTimeZone("+12:00")).source();
        DataSource west = new WatchedPool(url(), autoCommit, setTimeZone("-12:00")).source();
        started(JdbcSeeds.of(east, "shop"), options(), "a:1").seeds();

        assertThat(started(JdbcSeeds.of(west, "shop"), options(), "b:1").seeds())
                .containsExactly("a:1", "b:1");
    }

    @Test
    void anAnswerHasTheNodeItselfAndTheNewestRowsUpTo64() throws Exception {
        List<String> newer = new ArrayList<>();
        for (int port = 1; port <= 70; port++) {
            newer.add("new:" + port);
        }
        pool.addRows(Duration.ofSeconds(30), List.of("b:1"));
        pool.addRows(Duration.ofMinutes(-1), newer);

        assertThat(node("z:1").seeds()).hasSize(64).contains("z:1").doesNotContain("b:1");
    }

    @Test
    void aSettledNodeSendsTwoStatementsOverOneConnection() throws Exception {
        JdbcSeeds a = started(shop().withTableCreation(), options(), "a:1");
        a.seeds();
        pool.statements.clear();
        pool.borrowed.set(0);

        a.seeds();

        assertThat(pool.statements).map(sql -> sql.split(" ")[0]).containsExactly("UPDATE", "SELECT");
        assertThat(pool.borrowed).hasValue(1);
    }

    @Test
    void aMissingTableIsNamedUntilTheStatementOfTheManualHasRun() throws Exception {
        JdbcSeeds a = node("a:1");
        pool.sql("DROP TABLE kepler_seeds");
        assertThatThrownBy(a::seeds).hasMessageContainingAll("table kepler_seeds", "JdbcSeeds.createTable");

        pool.sql(Files.readString(Path.of("../docs/java/discovery.md"))
                .split("## The table")[1]
                .split("```sql")[1]
                .split("```")[0]);

        assertThat(a.seeds()).containsExactly("a:1");
    }
}
