package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.jdbc.DatabaseServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Runs the statements of a move on real databases, with the types of ids that Hibernate chooses there. The table has more rows than one
 * portion, and those with the number 500 lie on both sides of its end.
 */
@Tag("long")
class MovedColumnsIT {
    private DatabaseServer server;

    @AfterEach
    void stop() throws Exception {
        if (server != null) {
            server.stop();
        }
    }

    @Test
    void postgres() throws Exception {
        server = DatabaseServer.postgres();
        fill(
                "CREATE TABLE pet (number INT, kind TEXT, id UUID, old BYTEA, photo VARCHAR(255))",
                "INSERT INTO pet (number, kind, id) SELECT n / 2, CASE n % 2 WHEN 0 THEN 'photo' ELSE 'passport' END,"
                        + " gen_random_uuid() FROM generate_series(1, 1100) n");
        movesBothFiles("kind");

        sql().execute("ALTER TABLE pet ENABLE ROW LEVEL SECURITY; CREATE ROLE tenant; GRANT ALL ON pet TO tenant");
        SingleConnectionDataSource tenant = new SingleConnectionDataSource(server.url(), /* suppressClose= */ true);
        new JdbcTemplate(tenant).execute("SET ROLE tenant");
        application(tenant, "kind").run(context -> FileMoveTest.awaitHealth(context, "state=failed"));
    }

    /** MariaDB sorts an enum by its position, and compares it by its text. */
    @Test
    void mariaDb() throws Exception {
        server = DatabaseServer.mariaDb();
        fill(
                "CREATE TABLE pet (number INT, kind ENUM('photo', 'passport'), id BINARY(16), old LONGBLOB, photo VARCHAR(255))",
                "INSERT INTO pet (number, kind, id) SELECT seq DIV 2, 1 + seq % 2, UNHEX(MD5(seq)) FROM seq_1_to_1100");
        application("kind").run(context -> FileMoveTest.awaitHealth(context, "state=resting", "remaining=1, moved=0"));
        movesBothFiles("CONCAT(kind)");
    }

    private JdbcTemplate sql() {
        return new JdbcTemplate(new DriverManagerDataSource(server.url()));
    }

    private void fill(String table, String rows) {
        sql().execute(table);
        sql().execute(rows);
    }

    private ApplicationContextRunner application(String kind) {
        return application(new DriverManagerDataSource(server.url()), kind);
    }

    /** @param database only for the move */
    private ApplicationContextRunner application(DataSource database, String kind) {
        JdbcClient reader = JdbcClient.create(new SingleConnectionDataSource(server.url(), /* suppressClose= */ true));
        FileMove move = FileMove.of(
                        database,
                        "files/pets/",
                        "pet.photo",
                        row -> reader.sql("SELECT old FROM pet WHERE id = ? AND old IS NOT NULL")
                                .param(row.get("id"))
                                .query((result, number) -> new ByteArrayResource(result.getObject(1, byte[].class)))
                                .optional()
                                .orElse(null))
                .withId("number", kind, "id");
        return Applications.inMemory(InMemoryNetwork.create())
                .withBean(DataSource.class, () -> new DriverManagerDataSource(server.url()))
                .withBean(FileMove.class, () -> move)
                .withPropertyValues(
                        "kepler.buckets=files",
                        "kepler.uploads.pets.path=files/pets/",
                        "kepler.uploads.pets.keys=SELECT photo FROM pet");
    }

    private void movesBothFiles(String kind) {
        JdbcTemplate sql = sql();
        sql.update("UPDATE pet SET old = 'first' WHERE number = 500");
        application(kind).run(context -> {
            FileMoveTest.awaitHealth(context, "state=done");
            assertThat(sql.queryForList("SELECT photo FROM pet WHERE photo IS NOT NULL"))
                    .hasSize(2);

            sql.update("UPDATE pet SET old = 'second' WHERE number = 500");
            FileMoveTest.awaitHealth(context, "moved=4");
            for (String key : sql.queryForList("SELECT photo FROM pet WHERE number = 500", String.class)) {
                assertThat(context.getBean(KeplerCluster.class).bucket("files").get(key))
                        .asString(UTF_8)
                        .isEqualTo("second");
            }
        });
    }
}
