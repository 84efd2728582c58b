package io.keplerfs.jdbc;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MariaDbOutboxIT extends OutboxOrderTest {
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
}
