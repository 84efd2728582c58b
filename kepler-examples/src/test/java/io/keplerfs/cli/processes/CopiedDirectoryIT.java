package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts copies of the data directories of three processes. After every test all nodes run again. */
@Tag("long")
class CopiedDirectoryIT {
    private static final String BUCKET = "copies";
    private static final long BYTES = 200_000;

    @TempDir
    private static Path home;

    private static Daemons daemons;

    private final Http http = new Http();

    @BeforeAll
    static void oneCluster() throws Exception {
        daemons = Daemons.start(home);
        new Http().createBucket(daemons.a(), BUCKET);
    }

    @AfterAll
    static void stop() {
        if (daemons != null) {
            daemons.close();
        }
    }

    @AfterEach
    void allIsWellAgain() throws IOException {
        daemons.startAll();
    }

    /** Kills the node, copies its directory and starts it again. */
    private static String snapshotOf(Daemon daemon, String name) throws Exception {
        daemon.kill();
        Path from = daemon.dataDirectory();
        Path to = home.resolve(name);
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        daemons.startAll();
        return to.toString();
    }

    private static void awaitLog(Daemon daemon, int from, String line) {
        await().atMost(Daemons.PATIENCE)
                .untilAsserted(() -> assertThat(daemon.log().substring(from)).contains(line));
    }

    private void awaitFile(Daemon daemon, String key, long seed) {
        await().atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> http.assertSeeded(daemon, BUCKET, key, seed, BYTES));
    }

    @Test
    void aRestoredNodeServesNothingUntilItHasHealed() throws Exception {
        Daemon a = daemons.a();
        String snapshot = snapshotOf(a, "restored");
        daemons.c().kill();
        http.putSeeded(a, BUCKET, "on-two", 1, BYTES);
        a.kill();
        int logged = a.log().length();

        a.with("DATA_DIR", snapshot).start();

        awaitLog(a, logged, "has forgotten what it had promised");
        await().atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .until(() -> http.status(a, BUCKET, "on-two?consistency=local"), status -> status == 503);
        daemons.c().start();
        awaitLog(a, logged, "this node votes and serves again");
        // A view settles before the chunks have moved, and only node-b has the chunk of this file.
        daemons.awaitRedundant();
        daemons.b().kill();
        awaitFile(a, "on-two", 1);
    }

    @Test
    void aTwinServesNothingAndItsOriginalGoesOn() throws Exception {
        http.putSeeded(daemons.a(), BUCKET, "precious", 2, BYTES);
        String copy = snapshotOf(daemons.a(), "twin");
        int logged = daemons.b().log().length();
        Path elsewhere = Files.createDirectory(home.resolve("elsewhere"));

        try (Daemon twin =
                new Daemon(daemons.a().label(), elsewhere, FreePorts.next(), FreePorts.next(), FreePorts.next())) {
            twin.with("DATA_DIR", copy).start();
            await().atMost(Daemons.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> http.status(twin, BUCKET, "precious?consistency=local"), status -> status == 503);

            assertThat(http.delete(twin, BUCKET, "precious").body()).contains("same node id");
            assertThat(http.put(twin, BUCKET, "fast?durability=fast", BodyPublishers.ofString("x"), Http.AT_ONCE)
                            .statusCode())
                    .isEqualTo(503);
            assertThat(twin.log()).contains("kepler rebuild --drill");
            twin.terminate();
        }

        http.assertSeeded(daemons.a(), BUCKET, "precious", 2, BYTES);
        assertThat(daemons.b().log().substring(logged)).doesNotContain("LEFT", "forgotten");
    }

    @Test
    void aBackupThatWasTakenNodeByNodeComesBackWithTheCommandThatTheLogNames() throws Exception {
        Map<Daemon, String> backup = new LinkedHashMap<>();
        for (Daemon daemon : daemons.all()) {
            daemons.awaitRedundant();
            // A majority need not include this node, and the copies of the others may be older than the file.
            http.putSeeded(daemon, BUCKET, daemon.label() + "?durability=all", 3, BYTES);
            backup.put(daemon, snapshotOf(daemon, "backup-" + daemon.label()));
        }
        for (Daemon daemon : daemons.all()) {
            daemon.kill();
        }
        int logged = daemons.a().log().length();
        for (Daemon daemon : daemons.all()) {
            daemon.with("DATA_DIR", backup.get(daemon)).start();
        }

        String command = "force-view --survivors node-a,node-b,node-c --i-accept-data-loss";
        awaitLog(daemons.a(), logged, "kepler " + command);
        await().atMost(Daemons.PATIENCE)
                .untilAsserted(() -> assertThat(Daemon.run(
                                        Map.of(),
                                        home.resolve("status.log"),
                                        "status",
                                        "--url",
                                        daemons.a().url())
                                .output())
                        .contains(command));
        String[] arguments = (command + " --url " + daemons.a().url()).split(" ", -1);
        await().atMost(Daemons.PATIENCE).untilAsserted(() -> {
            Daemon.Outcome forced = Daemon.run(Map.of(), home.resolve("force.log"), arguments);
            assertThat(forced.exitCode()).as(forced.output()).isZero();
        });

        for (Daemon daemon : daemons.all()) {
            awaitFile(daemons.a(), daemon.label(), 3);
        }
    }
}
