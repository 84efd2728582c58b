package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.backend.disk.migration.SchemaSteps;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.cluster.repair.redundancy.UniqueData;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails for a table that could be lost with a drained node, because nobody has decided whether it can hold the only copy of something. */
class UniqueTablesTest {
    /** The tables that may go with a node's disk, and why. */
    private static final Map<String, String> DISPOSABLE = Map.of(
            "peers", "gossip tells the members again",
            "digests", "they are sums over files and chunk_refs",
            "chunk_totals", "they are sums over chunks",
            "compression_totals", "they are sums over chunks",
            "log_segments", "they count the bytes of files that lie in the commit log");

    @Test
    void everyTableIsRegisteredAsUniqueDataOrDeclaredDisposable() throws Exception {
        List<String> decided = Stream.concat(
                        Arrays.stream(UniqueData.Kind.values()).flatMap(kind -> kind.tables().stream()),
                        DISPOSABLE.keySet().stream())
                .toList();
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite::memory:");
                SqlConnection sql = new SqlConnection(connection)) {
            SchemaSteps.bringUpTo(Schema.version(), sql);
            assertThat(tables(connection))
                    .as("give a new table a UniqueData.Kind and register it, or say here why it is disposable")
                    .containsExactlyInAnyOrderElementsOf(decided);
        }
    }

    private static List<String> tables(Connection connection) throws SQLException {
        List<String> names = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'")) {
            while (rows.next()) {
                names.add(rows.getString(1));
            }
        }
        return names;
    }
}
