package com.example.plugins;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import org.h2.tools.Server;

/** An empty database for one test: H2, or a schema of the PostgreSQL whose JDBC URL is in {@code POSTGRES_URL}. */
final class TestDatabase implements AutoCloseable {
    final String url;
    final HikariDataSource pool;
    private final AutoCloseable removal;

    TestDatabase() {
        String name = "test_" + UUID.randomUUID().toString().replace("-", "");
        String postgres = System.getenv("POSTGRES_URL");
        try {
            if (postgres == null) {
                // The database lives as long as this connection. The server lets other processes in.
                Connection keeper = DriverManager.getConnection("jdbc:h2:mem:" + name);
                Server server =
                        Server.createTcpServer("-tcpPort", "0", "-tcpDaemon").start();
                url = "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/mem:" + name;
                removal = () -> {
                    server.stop();
                    keeper.close();
                };
            } else {
                execute(postgres, "CREATE SCHEMA " + name);
                url = postgres + (postgres.contains("?") ? "&" : "?") + "currentSchema=" + name;
                removal = () -> execute(postgres, "DROP SCHEMA " + name + " CASCADE");
            }
        } catch (SQLException failed) {
            throw new IllegalStateException("no database for the test", failed);
        }
        pool = Main.pool(url);
    }

    private static void execute(String url, String text) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute(text);
        }
    }

    @Override
    public void close() throws Exception {
        pool.close();
        removal.close();
    }
}
