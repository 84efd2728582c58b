package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class PostgresSeedsIT extends SeedTableSuite {
    private static DatabaseServer server;

    @BeforeAll
    static void startServer() throws Exception {
        server = DatabaseServer.postgres();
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

    @Test
    void theTableMayBeLaterInTheSearchPath() throws Exception {
        pool.setUp.add("SET search_path = " + otherSchema() + ", public");
        JdbcSeeds a = node("a:1");
        a.seeds();
        pool.setUp.add(useSchema(otherSchema()));

        assertThat(a.seeds()).containsExactly("a:1");
    }

    @Test
    void missingRightsAreNamed() throws Exception {
        pool.sql("DROP ROLE IF EXISTS guest; CREATE ROLE guest");
        assertRightsAreNamed(new WatchedPool(url(), autoCommit, "SET ROLE guest").source());
    }
}
