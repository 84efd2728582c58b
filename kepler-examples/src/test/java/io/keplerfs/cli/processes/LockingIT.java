package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.examples.LockingExample;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets processes compete for one lock of a real cluster, and pauses the one that holds it. */
@Tag("long")
class LockingIT {
    @TempDir
    private Path home;

    private Daemons daemons;
    private final List<Process> processes = new ArrayList<>();

    @BeforeEach
    void startThreeNodes() throws IOException {
        daemons = Daemons.start(home);
    }

    @AfterEach
    void stop() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        daemons.close();
    }

    private Process example(Daemon gateway, String owner) throws IOException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-cp",
                        Daemon.JAR.toString(),
                        LockingExample.class.getName(),
                        gateway.url(),
                        owner)
                .redirectErrorStream(true)
                .redirectOutput(log(owner).toFile())
                .start();
        processes.add(process);
        return process;
    }

    private Path log(String owner) {
        return home.resolve(owner + ".out");
    }

    private void awaitLine(String owner, String part) {
        await(owner + " says '" + part + "'")
                .atMost(Daemons.PATIENCE)
                .untilAsserted(() -> assertThat(log(owner)).content().contains(part));
    }

    private static void signal(Process process, String signal) throws Exception {
        assertThat(new ProcessBuilder("kill", signal, Long.toString(process.pid()))
                        .start()
                        .waitFor())
                .isZero();
    }

    private static void pressEnter(Process process) throws IOException {
        process.getOutputStream().write('\n');
        process.getOutputStream().flush();
    }

    private long awaitToken(String holder) throws Exception {
        awaitLine(holder, "; press Enter");
        Matcher held = Pattern.compile("holds token (\\d+)").matcher(Files.readString(log(holder)));
        assertThat(held.find()).isTrue();
        return Long.parseLong(held.group(1));
    }

    @Test
    void theLateWriteOfAStoppedHolderIsRefusedAndNeverSeen() throws Exception {
        Process first = example(daemons.a(), "first");
        long firstToken = awaitToken("first");
        signal(first, "-STOP");
        Process second = example(daemons.b(), "second");
        long token = awaitToken("second");
        assertThat(token).isGreaterThan(firstToken);
        pressEnter(second);
        awaitLine("second", "wrote version");

        pressEnter(first);
        signal(first, "-CONT");

        awaitLine("first", "came too late: precondition failed, token " + token + " is stored");
        assertThat(second.waitFor(Daemons.PATIENCE.toMinutes(), TimeUnit.MINUTES))
                .isTrue();
        try (KeplerCluster cluster = daemons.c().connect()) {
            Bucket bucket = cluster.bucket("locking");
            try (InputStream in = bucket.open("result")) {
                assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                        .isEqualTo("second with token " + token);
            }
            Assertions.assertThatThrownBy(() -> bucket.put(
                            "result", new byte[0], PutOptions.defaults().withFencingToken(token - 1)))
                    .isInstanceOfSatisfying(
                            PreconditionFailedException.class,
                            refused -> assertThat(refused.storedToken()).hasValue(token));
        }
    }

    @Test
    void theRunnerRunsACommandWhileItHoldsTheLockAndEndsAsItDoes() throws Exception {
        Path log = home.resolve("runner.out");
        Map<String, String> environment = Map.of("KEPLER_URL", daemons.a().url());
        assertThat(Daemon.run(environment, home.resolve("mb.out"), "mb", "jobs").exitCode())
                .isZero();

        Daemon.Outcome done = Daemon.run(
                environment,
                log,
                "lock",
                "jobs/lock",
                "--ttl",
                "5s",
                "--",
                "sh",
                "-c",
                "echo token=$KEPLER_FENCING_TOKEN; exit 9");
        assertThat(done.exitCode()).isEqualTo(9);
        assertThat(done.output()).containsPattern("token=\\d{16}");

        processes.add(Daemon.launch(
                List.of("lock", "jobs/lock", "--name", "long one", "--", "sh", "-c", "echo begun; read line"),
                environment,
                home.resolve("long.out")));
        await().atMost(Daemons.PATIENCE)
                .until(() -> Files.readString(home.resolve("long.out")).contains("begun"));
        Daemon.Outcome refused = Daemon.run(
                environment, home.resolve("refused.out"), "lock", "jobs/lock", "--wait", "0s", "--", "echo", "ran");
        assertThat(refused.exitCode()).isEqualTo(4);
        assertThat(refused.output()).contains("long one").doesNotContain("ran");
    }
}
