package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MariaDbSeedsIT extends SeedTableSuite {
    private static DatabaseServer server;

    @BeforeAll
    static void startServer() throws Exception {
        server = DatabaseServer.mariaDb();
    }

    @AfterAll
    static void stopServer() throws Exception {
        if (server != null) {
            server.stop();
        }
    }

    @Override
    String url() {
        return server.url();
    }

    @Override
    String setTimeZone(String offset) {
        return "SET time_zone = '" + offset + "'";
    }

    @Override
    String useSchema(String schema) {
        return "USE " + schema;
    }

    @Override
    String otherSchema() {
        return "information_schema";
    }

    @Test
    void theRowLimitIsAPartOfTheQuery() throws Exception {
        node("a:1").seeds();

        assertThat(pool.statements).last().asString().endsWith(" LIMIT 256");
    }
}
