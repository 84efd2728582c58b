package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.UploadPath;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Points the sweepers of two environments at one folder. Only production has a row for the file {@code paid}. */
@Tag("long")
class TwoDatabasesIT {
    private static final String KEYS = "SELECT file_key FROM document";
    private static final String PAID = "documents/4/paid";

    private final List<DatabaseServer> servers = new ArrayList<>();
    private KeplerNode node;
    private Bucket files;

    @BeforeEach
    void storeFiles() throws Exception {
        node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build());
        files = node.cluster().createBucket("files");
        files.put("documents/shared", new byte[1]);
        files.put(PAID, new byte[1]);
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        for (DatabaseServer server : servers) {
            server.stop();
        }
    }

    private static DataSource database(String url, String... keys) {
        DataSource source = new DriverManagerDataSource(url);
        JdbcTemplate sql = new JdbcTemplate(source);
        sql.execute("CREATE TABLE document (file_key VARCHAR(255))");
        sql.update("INSERT INTO document VALUES ('documents/shared')");
        for (String key : keys) {
            sql.update("INSERT INTO document VALUES (?)", key);
        }
        return source;
    }

    private static String h2(String name) {
        return "jdbc:h2:mem:two-databases-" + name + ";DB_CLOSE_DELAY=-1";
    }

    private String urlOf(DatabaseServer server) {
        servers.add(server);
        return server.url();
    }

    private UploadSweeper sweeper(DataSource database) {
        return UploadSweeper.of(node.cluster(), "files/documents/", database, KEYS)
                .withAfter(Duration.ofSeconds(1));
    }

    /** Returns the problem that staging reports. */
    private String assertThatNeitherRemovesAnything(DataSource ofProduction, DataSource ofStaging) throws Exception {
        try (UploadSweeper production = sweeper(ofProduction);
                UploadSweeper second = sweeper(ofProduction);
                UploadSweeper staging = sweeper(ofStaging)) {
            assertThat(production.sweep().problem()).isEmpty();
            assertThat(second.sweep().problem()).isEmpty();
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> staging.dryRun().unusedKeys().contains(PAID));

            SweepReport report = staging.confirm();
            staging.erase("documents/4/");

            assertThat(files.exists(PAID)).as("the file of production exists").isTrue();
            assertThat(production.sweep().problem().orElseThrow()).contains("both sweep files/documents/");
            return report.problem().orElseThrow();
        }
    }

    @Test
    void serversOfPostgresDifferAlthoughTheirDatabasesHaveOneName() throws Exception {
        DataSource production = database(urlOf(DatabaseServer.postgres()), PAID);
        DataSource staging = database(urlOf(DatabaseServer.postgres()));

        assertThat(assertThatNeitherRemovesAnything(production, staging)).containsPattern("on the server \\d+");
    }

    @Test
    void theRemovalsGoOnWhenTheOtherDatabaseHasGone() throws Exception {
        DataSource restored = database(h2("restored"));
        String problem = assertThatNeitherRemovesAnything(database(h2("former"), PAID), restored);
        assertThat(problem).contains("TWO-DATABASES-FORMER", "TWO-DATABASES-RESTORED");

        try (UploadSweeper alone = sweeper(restored).start()) {
            await().atMost(Duration.ofMinutes(2)).until(() -> !files.exists(PAID));
            assertThat(alone.sweep().problem()).isEmpty();
        }
    }

    /** Deletes the marks, as the log advises when an environment has gone. */
    private void forgetDatabases() throws Exception {
        Bucket trash = node.cluster().bucket("kepler-trash.files");
        for (FileInfo file : trash.list(UploadPath.STATES)) {
            if (file.key().contains("/database/")) {
                trash.delete(file.key());
            }
        }
    }

    @Test
    void anErasureOfAnotherDatabaseIsNeverCarriedOut() throws Exception {
        files.put("documents/4/unclaimed", new byte[1]);
        try (UploadSweeper production = sweeper(database(h2("live"), PAID));
                UploadSweeper staging = sweeper(database(h2("trial")))) {
            assertThat(production.sweep().problem()).isEmpty();
            assertThat(staging.erase("documents/4/").problem()).isPresent();
            forgetDatabases();

            SweepReport report = production.sweep();
            assertThat(report.problem()).isEmpty();
            assertThat(report.openErasures()).isOne();
        }
        assertThat(files.exists("documents/4/unclaimed")).isTrue();
    }

    @Test
    void nothingIsRemovedWhileTheNameOfItsDatabaseIsUnknown() throws Exception {
        DataSource real = database(h2("nameless"));
        DataSource losesName = mock(DataSource.class);
        when(losesName.getConnection()).thenAnswer(call -> {
            Connection connection = mock(Connection.class, delegatesTo(real.getConnection()));
            doThrow(new SQLException("cancelled", "57014")).when(connection).getCatalog();
            return connection;
        });

        try (UploadSweeper sweeper = sweeper(losesName)) {
            assertThatThrownBy(() -> sweeper.erase("documents/4/"))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("broken off");
            assertThat(sweeper.confirm().problem().orElseThrow()).contains("has not told its name");
        }
        assertThat(files.exists(PAID)).isTrue();
    }

    @Test
    void theSuccessorOfTheOnlyDatabaseCompletesItsErasures() throws Exception {
        try (UploadSweeper former = sweeper(database(h2("before-upgrade")))) {
            assertThat(former.erase("documents/4/").openErasures()).isOne();
        }
        forgetDatabases();

        try (UploadSweeper next = sweeper(database(h2("after-upgrade")))) {
            await().atMost(Duration.ofSeconds(20)).until(() -> next.sweep().openErasures() == 0);
        }
        assertThat(node.cluster().bucket("kepler-trash.files").exists(PAID)).isFalse();
    }

    @Test
    void theRowsOfAnotherDatabaseUndoNoErasure() throws Exception {
        try (UploadSweeper production = sweeper(database(h2("erasing"))).withAfter(Duration.ofSeconds(3));
                UploadSweeper staging = sweeper(database(h2("dump"), PAID))) {
            assertThat(production.sweep().problem()).isEmpty();
            production.erase("documents/4/");
            production.sweep();
            assertThat(files.exists(PAID)).isFalse();
            assertThat(staging.sweep().restoredKeys()).containsExactly(PAID);
            forgetDatabases();

            await().atMost(Duration.ofSeconds(90))
                    .until(() -> production.sweep().openErasures() == 0);

            assertThat(files.exists(PAID)).isFalse();
            assertThat(node.cluster().bucket("kepler-trash.files").exists(PAID)).isFalse();
        }
    }

    @Test
    void aReleaseMayAddAQueryOfAnotherDatabase() throws Exception {
        DataSource shop = database(h2("shop"), PAID);
        try (UploadSweeper former = sweeper(shop);
                UploadSweeper next = sweeper(shop).withFurtherQuery(database(h2("archive")), KEYS)) {
            for (UploadSweeper one : List.of(former, next, former)) {
                assertThat(one.sweep().problem()).isEmpty();
            }
        }
    }
}
