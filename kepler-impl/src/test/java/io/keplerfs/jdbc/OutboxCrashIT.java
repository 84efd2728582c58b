package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills an application with its node and its SQLite database while it commits and rolls back. Rows and files must agree. */
@Tag("long")
@Tag("gate")
class OutboxCrashIT {
    private static KeplerNode node(Path directory) throws IOException {
        return KeplerNode.start(KeplerOptions.local("shop", directory.resolve("node"))
                .httpPort(KeplerOptions.NO_HTTP)
                .build());
    }

    private static DataSource database(Path directory) {
        return UrlDataSource.of("jdbc:sqlite:" + directory.resolve("shop.db") + "?journal_mode=WAL&busy_timeout=30000");
    }

    private static byte[] contentOf(String key) {
        byte[] content = new byte[140_000];
        new Random(key.hashCode()).nextBytes(content);
        return content;
    }

    /** The application. It prints a line for each transaction. */
    public static void main(String[] arguments) throws Exception {
        KeplerNode node = node(Path.of(arguments[0]));
        Bucket invoices = node.cluster().createBucket("invoices");
        DataSource database = database(Path.of(arguments[0]));
        KeplerOutbox.createTable(database);
        KeplerOutbox outbox = KeplerOutbox.start(database, node.cluster());
        Connection connection = database.getConnection();
        connection.createStatement().execute("CREATE TABLE IF NOT EXISTS invoices (name TEXT)");
        connection.setAutoCommit(false);
        for (int number = 0; !System.out.checkError(); number++) {
            String key = UUID.randomUUID().toString();
            outbox.put(connection, invoices, key, new ByteArrayInputStream(contentOf(key)));
            connection.createStatement().execute("INSERT INTO invoices VALUES ('" + key + "')");
            if (number % 3 == 0) {
                connection.rollback();
            } else {
                connection.commit();
            }
            System.out.println("ended");
        }
    }

    @Test
    void aFileExistsExactlyIfItsRowDoes(@TempDir Path directory) throws Exception {
        long pending = 0;
        for (int transactions : List.of(11, 20, 33)) {
            runAndKill(directory, transactions);
            pending += new OutboxTable(database(directory)).count();
        }
        assertThat(pending).as("rows that a kill has left").isPositive();

        try (KeplerNode node = node(directory);
                KeplerOutbox outbox = KeplerOutbox.start(database(directory), node.cluster());
                Connection connection = database(directory).getConnection();
                ResultSet rows = connection.createStatement().executeQuery("SELECT name FROM invoices")) {
            outbox.flush();
            Bucket invoices = node.cluster().bucket("invoices");
            List<String> names = new ArrayList<>();
            while (rows.next()) {
                names.add(rows.getString(1));
                assertThat(invoices.get(rows.getString(1))).isEqualTo(contentOf(rows.getString(1)));
            }
            assertThat(invoices.list(""))
                    .extracting(FileInfo::key)
                    .hasSizeGreaterThan(40)
                    .containsExactlyInAnyOrderElementsOf(names);
        }
    }

    private static void runAndKill(Path directory, int transactions) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process application = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        OutboxCrashIT.class.getName(),
                        directory.toString())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader lines = application.inputReader()) {
            assertThat(lines.lines().filter("ended"::equals).limit(transactions).count())
                    .isEqualTo(transactions);
            application.destroyForcibly().waitFor();
        } finally {
            application.destroyForcibly();
        }
    }
}
