package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.cli.daemon.OutOfMemoryExit;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets processes run out of memory in places where the error is caught. */
@Tag("long")
class OutOfMemoryIT {
    @TempDir
    Path home;

    @Test
    void anErrorInAFutureEndsTheNode() throws Exception {
        try (Daemons daemons = Daemons.start(home, 1, Map.of("CHUNK_SIZE_MB", "64", "_JAVA_OPTIONS", "-Xmx64m"))) {
            Http http = new Http();
            http.createBucket(daemons.a(), "box");

            assertThatThrownBy(() -> http.putSeeded(daemons.a(), "box", "k", 1, 200_000))
                    .isInstanceOf(IOException.class);

            assertThat(daemons.a().awaitExit()).isEqualTo(70);
            assertThat(daemons.a().log()).contains("has run out of memory", "-Xmx");
        }
    }

    /** Netty takes memory off the heap in blocks of 4 MiB, the first one for the first request. */
    @Test
    void anErrorThatNettyCatchesEndsTheNode() throws Exception {
        String options = "-XX:MaxDirectMemorySize=2m -Dio.netty.allocator.numDirectArenas=1";
        try (Daemon node = new Daemon("node-a", home, FreePorts.next(), 0, 0)
                .with("_JAVA_OPTIONS", options)
                .start()) {
            await().atMost(Daemons.PATIENCE)
                    .failFast(node::requireRunning)
                    .until(() -> node.log().contains("is listening"));

            assertThatThrownBy(() -> new Http().text(node, "/health/live")).isInstanceOf(IOException.class);

            assertThat(node.awaitExit()).isEqualTo(70);
            assertThat(node.log()).contains("has run out of memory", "direct");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-XX:+UseSerialGC", "-XX:+UseG1GC"})
    void aFullHeapEndsTheProcessEvenIfEveryErrorIsSwallowed(String collector) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classes = Daemon.JAR + File.pathSeparator + Path.of("target", "test-classes");
        Path log = home.resolve("log");
        Process process = new ProcessBuilder(java, "-Xmx16m", collector, "-cp", classes, Swallower.class.getName())
                .redirectError(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).as("ended").isTrue();
            assertThat(process.exitValue()).isEqualTo(70);
            assertThat(Files.readString(log)).contains("has run out of memory");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Fills the heap to its last byte, and keeps it so. */
    static final class Swallower {
        private static Object[] kept = {};

        private Swallower() {}

        public static void main(String[] arguments) {
            OutOfMemoryExit.install();
            LockSupport.parkNanos(1); // loads the class while there is room
            while (true) {
                try {
                    kept = new Object[] {kept};
                } catch (OutOfMemoryError swallowed) {
                    LockSupport.park();
                }
            }
        }
    }
}
