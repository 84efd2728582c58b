package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The job of {@code kepler lock} and its lock end together. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class LockedJobIT {
    /** Notes its process id, and runs until the test removes the script. */
    private static final String WORKER = "echo $$ > id.new; mv id.new id; while [ -e worker ]; do sleep 0.1; done";

    @TempDir
    private Path home;

    private final KeplerNode node;
    private final Bucket jobs;
    private final List<Process> started = new ArrayList<>();

    LockedJobIT() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        jobs = node.cluster().createBucket("jobs");
    }

    @AfterEach
    void close() {
        started.forEach(Process::destroyForcibly);
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"sh worker; echo > next-step", "(sh worker &); sleep 600", "trap '' TERM; sh worker"})
    void aLostLockEndsEveryProcessOfTheJob(String script) throws Exception {
        Process holder = hold(script, "--kill-after=200ms");

        jobs.delete("lock");

        assertThat(exitCode(holder)).isEqualTo(4);
        assertThat(workerRuns()).isFalse();
        assertThat(home.resolve("next-step")).doesNotExist();
    }

    @Test
    void afterSigtermTheLockIsHeldUntilTheJobHasCleanedUp() throws Exception {
        Path cleanup = Files.createFile(home.resolve("cleanup"));
        Process holder = hold(
                "trap 'echo > stopping; while [ -e cleanup ]; do sleep 0.1; done' TERM; sh worker & wait",
                "--kill-after=10m");

        holder.destroy();

        await().atMost(Daemons.PATIENCE).until(() -> Files.exists(home.resolve("stopping")) && !workerRuns());
        assertHeldAndRenewed();
        Files.delete(cleanup);
        assertThat(exitCode(holder)).as("128 + SIGTERM").isEqualTo(143);
        takeAtOnce().close();
    }

    @Test
    void theLockIsHeldForABackgroundProcess() throws Exception {
        Process holder = hold("sh worker & exit 9");

        await().atMost(Daemons.PATIENCE)
                .until(() -> Files.readString(home.resolve("log")).contains("background processes"));
        assertHeldAndRenewed();
        Files.delete(home.resolve("worker"));

        assertThat(exitCode(holder)).isEqualTo(9);
        takeAtOnce().close();
    }

    @Test
    void aDaemonOutlivesACommandThatEndsByItself() throws Exception {
        assertThat(exitCode(hold("setsid sh worker &"))).isZero();

        assertThat(workerRuns()).isTrue();
    }

    private Process hold(String script, String... options) throws IOException {
        Files.writeString(home.resolve("worker"), WORKER);
        List<String> words = new ArrayList<>(Daemon.keplerCommand());
        words.addAll(List.of("lock", "jobs/lock", "--ttl=6s"));
        words.addAll(List.of(options));
        words.addAll(List.of("--", "sh", "-c", script));
        Process holder = Daemon.builder(
                        words, Map.of("KEPLER_URL", node.httpUri().orElseThrow().toString()), home.resolve("log"))
                .directory(home.toFile())
                .start();
        started.add(holder);
        await().atMost(Daemons.PATIENCE).until(() -> Files.exists(home.resolve("id")));
        return holder;
    }

    private static int exitCode(Process holder) {
        await().atMost(Daemons.PATIENCE).until(() -> !holder.isAlive());
        return holder.exitValue();
    }

    private boolean workerRuns() throws IOException {
        Path status = Path.of("/proc", Files.readString(home.resolve("id")).strip(), "status");
        try {
            return !Files.readString(status).contains("zombie");
        } catch (NoSuchFileException ended) {
            return false;
        }
    }

    private void assertHeldAndRenewed() throws IOException {
        String etag = jobs.find("lock").orElseThrow().etag();
        await().atMost(Daemons.PATIENCE)
                .until(() -> !jobs.find("lock").orElseThrow().etag().equals(etag));
        assertThatThrownBy(this::takeAtOnce).isInstanceOf(PreconditionFailedException.class);
    }

    private Lease takeAtOnce() throws IOException {
        return Lease.acquire(
                jobs, "lock", LeaseOptions.of("test", Duration.ofMinutes(1)).withPatience(Duration.ZERO));
    }
}
