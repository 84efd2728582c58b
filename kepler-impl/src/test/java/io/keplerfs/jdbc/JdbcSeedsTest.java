package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the suite on H2, and adds the rules that are the same for every database. */
@Tag("long")
@Tag("promise")
class JdbcSeedsTest extends SeedTableSuite {
    @Override
    String url() {
        return "jdbc:h2:mem:seeds;DB_CLOSE_DELAY=-1";
    }

    @Test
    void aMalformedRowIsSkippedAndLoggedOnce() throws Exception {
        pool.addRows(Duration.ZERO, List.of("", "no-port", "b:70000", "two\nlines:1", "b:1"));
        List<String> lines = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger(JdbcSeeds.class.getName());
        log.setFilter(line -> !lines.add(line.getMessage()));
        try {
            JdbcSeeds a = node("a:1");
            a.seeds();
            assertThat(a.seeds()).containsExactly("a:1", "b:1");
        } finally {
            log.setFilter(null);
        }
        assertThat(lines).hasSize(4).noneMatch(line -> line.contains("\n"));
    }

    @Test
    void aNodeOnLoopbackKeepsAwayFromTheDatabase() throws Exception {
        pool.borrowed.set(0);
        for (var local : List.of(options().bindHost("127.0.0.1"), options().advertiseHost("localhost"))) {
            JdbcSeeds seeds = started(shop().withTableCreation(), local, "localhost:1");
            assertThatThrownBy(seeds::seeds).hasMessageContaining("withLoopback");
            seeds.nodeCloses();

            assertThat(started(seeds, local.expectedNodes(1), "localhost:2").seeds())
                    .containsExactly("localhost:2");
        }
        assertThat(pool.borrowed).hasValue(0);
    }

    @Test
    void aMemberWithoutDataOnlyReads() throws Exception {
        node("a:1").seeds();
        pool.statements.clear();
        JdbcSeeds reader = started(shop(), options().ownsData(false).expectedNodes(0), "b:1");

        assertThat(reader.seeds()).containsExactly("a:1");
        reader.nodeCloses();

        assertThat(pool.statements).isNotEmpty().allMatch(sql -> sql.startsWith("SELECT"));
    }

    @Test
    void aClusterOfOneNodeRestsBetweenItsWritesAndCleansEveryHour() throws Exception {
        SeedRegistration alone = new SeedRegistration(
                SeedTable.in(pool.source()),
                "shop",
                false,
                options().expectedNodes(1).build(),
                "a:1");
        alone.refresh(0);
        pool.addRows(Duration.ofDays(2), List.of("killed:1"));
        pool.statements.clear();

        for (int second = 1; second <= 30; second++) {
            alone.refresh(TimeUnit.SECONDS.toNanos(second));
        }
        assertThat(pool.statements).hasSize(2);

        alone.refresh(TimeUnit.HOURS.toNanos(1));
        assertThat(pool.addresses()).containsExactly("a:1");
    }

    @Test
    void afterAnOutageANodeIsNoSeedUntilRunningMembersHaveWrittenAgain() throws Exception {
        SeedRegistration waiting = new SeedRegistration(
                SeedTable.in(pool.source()),
                "shop",
                true,
                options().expectedNodes(1).build(),
                "a:1");
        pool.sql("DROP TABLE kepler_seeds");
        pool.down = true;
        assertThatThrownBy(() -> waiting.refresh(0)).hasMessageContaining("no connection");
        pool.down = false;

        assertThat(waiting.refresh(TimeUnit.SECONDS.toNanos(200))).isEmpty();
        assertThat(node("member:1").seeds()).contains("a:1");
        assertThat(waiting.refresh(TimeUnit.SECONDS.toNanos(234))).containsExactly("member:1");
        assertThat(waiting.refresh(TimeUnit.SECONDS.toNanos(235))).containsExactly("a:1", "member:1");
    }

    @Test
    void whatCannotWorkIsRefused() {
        assertThatThrownBy(() -> started(node("a:1"), options(), "b:1")).hasMessageContaining("another running node");
        assertThatThrownBy(shop()::seeds).hasMessageContaining("knows no node");
        assertThatThrownBy(() -> JdbcSeeds.of(pool.source(), "x".repeat(101))).hasMessageContaining("1 to 100");
    }

    @Test
    void missingRightsAreNamed() throws Exception {
        pool.sql("CREATE USER IF NOT EXISTS guest PASSWORD 'guest'");
        assertRightsAreNamed(new WatchedPool("jdbc:h2:mem:seeds;USER=guest;PASSWORD=guest", autoCommit).source());
    }

    @Test
    void sqliteServesNodesOnOneMachine(@TempDir Path home) throws Exception {
        WatchedPool sqlite = new WatchedPool("jdbc:sqlite:" + home.resolve("shop.db"), autoCommit);
        JdbcSeeds a = started(JdbcSeeds.of(sqlite.source(), "shop"), options(), "a:1");
        assertThatThrownBy(a::seeds).hasMessageContaining("JdbcSeeds.createTable");
        JdbcSeeds.createTable(sqlite.source());
        sqlite.addRows(Duration.ZERO, List.of("b:1"));
        sqlite.addRows(Duration.ofMinutes(3), List.of("old:1"));

        assertThat(a.seeds()).containsExactly("a:1", "b:1");
        assertThat(a.history().otherAddresses()).containsExactly("old:1");
    }
}
