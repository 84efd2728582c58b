package io.keplerfs.spring.attachments;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.jdbc.DatabaseServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Derives the query of each kind of mapping for real databases. */
@Tag("long")
class MappingsIT {
    @Test
    void postgresShowsEveryKey() throws Exception {
        DatabaseServer server = DatabaseServer.postgres();
        try {
            DataSource database = new DriverManagerDataSource(server.url());
            new JdbcTemplate(database).execute("CREATE SCHEMA archive");
            new MappingContract(database).check();
        } finally {
            server.stop();
        }
    }

    /** The tables of an old database often differ in their collations. */
    @Test
    void mariaDbShowsEveryKey() throws Exception {
        DatabaseServer server = DatabaseServer.mariaDb();
        try {
            DataSource database = new DriverManagerDataSource(server.url());
            String socket = new JdbcTemplate(database).queryForObject("SELECT @@socket", String.class);
            String schema = "CREATE DATABASE archive; GRANT ALL ON archive.* TO kepler@'127.0.0.1'";
            Process client = new ProcessBuilder("mariadb", "--no-defaults", "--socket=" + socket, "-e", schema).start();
            assertThat(client.waitFor()).isZero();
            new MappingContract(database)
                    .check("ALTER TABLE filtered CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_swedish_ci");
        } finally {
            server.stop();
        }
    }
}
