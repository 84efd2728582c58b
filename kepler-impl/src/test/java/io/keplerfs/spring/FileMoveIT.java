package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.jdbc.DatabaseServer;
import io.keplerfs.jdbc.JdbcSeeds;
import io.keplerfs.values.Network;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Three processes move the files of a column of PostgreSQL in, and the one that is at work is killed. */
@Tag("long")
class FileMoveIT {
    private static final int FILES = 10_000;
    private static final String SECRET = "q7wm2xk4hd6vbn3zr5tyl2pf";

    private final Map<String, Process> instances = new HashMap<>();
    private DatabaseServer server;
    private JdbcTemplate sql;

    @TempDir
    private Path home;

    @AfterEach
    void stop() throws Exception {
        for (Process instance : instances.values()) {
            instance.destroyForcibly().waitFor();
        }
        if (server != null) {
            server.stop();
        }
    }

    private void start(String label) throws IOException {
        ProcessBuilder process = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx384m",
                "-cp",
                System.getProperty("java.class.path"),
                MovingInstance.class.getName(),
                server.url(),
                label,
                "kepler.data-directory=" + home.resolve(label),
                "kepler.discovery=jdbc",
                "kepler.discovery-name=shop",
                "kepler.discovery-create-table=true",
                "kepler.discovery-loopback=true",
                "kepler.disks=lasting",
                "kepler.expected-nodes=3",
                "kepler.cluster-secret=" + SECRET,
                "kepler.gossip-port=0",
                "kepler.transfer-port=0",
                "kepler.buckets=files",
                "kepler.uploads.pets.path=files/pets/",
                "kepler.uploads.pets.keys=SELECT photo FROM pet");
        process.redirectErrorStream(true)
                .redirectOutput(Path.of("target", "file-move-" + label + "-" + count("copies") + ".log")
                        .toFile());
        instances.put(label, process.start());
    }

    private int count(String rows) {
        return Objects.requireNonNull(sql.queryForObject("SELECT COUNT(*) FROM " + rows, Integer.class));
    }

    private void awaitMoved(int files) {
        await().atMost(Duration.ofMinutes(10))
                .pollInterval(Duration.ofMillis(500))
                .until(() -> count("pet WHERE photo IS NOT NULL") >= files);
    }

    @Test
    @Timeout(30 * 60)
    void everyRowEndsWithItsBytesAndHardlyAFileIsStoredTwice() throws Exception {
        server = DatabaseServer.postgres();
        sql = new JdbcTemplate(new SingleConnectionDataSource(server.url(), /* suppressClose= */ true));
        sql.execute("CREATE UNLOGGED TABLE copies (number SERIAL, instance TEXT)");
        sql.execute("CREATE TABLE pet (id INT PRIMARY KEY, content BYTEA, photo TEXT)");
        // Each hundredth file is too large for its manifest.
        sql.execute(
                "INSERT INTO pet SELECT id, repeat(md5(id::text), CASE WHEN id % 100 = 0 THEN 9000 ELSE id % 50 END)::bytea"
                        + " FROM generate_series(1, " + FILES + ") id");
        for (String label : List.of("a", "b", "c")) {
            start(label);
        }

        awaitMoved(FILES / 3);
        String mover = sql.queryForObject("SELECT instance FROM copies ORDER BY number DESC LIMIT 1", String.class);
        Objects.requireNonNull(instances.get(mover)).destroyForcibly().waitFor();
        assertThat(count("pet WHERE photo IS NULL")).isPositive();
        start(Objects.requireNonNull(mover));
        awaitMoved(FILES);

        assertThat(count("copies")).isBetween(FILES, FILES + 5);
        assertThat(count("(SELECT DISTINCT photo FROM pet) keys")).isEqualTo(FILES);
        try (KeplerNode reader = KeplerNode.start(KeplerOptions.local("reader", home.resolve("reader"))
                .network(Network.LAN)
                .ownsData(false)
                .clusterSecret(SECRET)
                .seedProvider(JdbcSeeds.of(new DriverManagerDataSource(server.url()), "shop")
                        .withLoopback())
                .build())) {
            assertThat(reader.awaitReady(Duration.ofMinutes(2))).isTrue();
            Bucket files = reader.cluster().bucket("files");
            for (Map<String, Object> row : sql.queryForList("SELECT photo, content FROM pet")) {
                assertThat(files.get((String) row.get("photo"))).isEqualTo(row.get("content"));
            }
            assertThat(files.list("")).hasSizeBetween(FILES, FILES + 2);
        }
    }
}
