package io.keplerfs.cli.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerNode;
import io.keplerfs.cli.FakeNode;
import io.keplerfs.cli.Terminal;
import java.io.BufferedReader;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Tag("long")
@DisabledOnOs(OS.WINDOWS)
class StopDuringStartTest {
    @Test
    void aNodeThatGetsSigtermWhileItStartsIsClosedWithoutTheStopDelay() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(
                        java,
                        "-cp",
                        System.getProperty("java.class.path"),
                        getClass().getName())
                .redirectErrorStream(true)
                .start();
        try (BufferedReader out = process.inputReader(UTF_8)) {
            assertThat(out.lines().anyMatch("starting"::equals)).isTrue();

            process.toHandle().destroy();

            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(out.lines()).contains("close").doesNotContain("announceStop");
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs a node whose start lasts until the shutdown waits for it, and prints the calls that it gets. */
    public static void main(String[] none) {
        Terminal terminal = new Terminal();
        terminal.withStarter(options -> {
            System.out.println("starting");
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> Thread.getAllStackTraces().keySet().stream()
                            .anyMatch(thread -> thread.getName().equals("kepler-shutdown")
                                    && thread.getState() == Thread.State.TIMED_WAITING));
            FakeNode node = new FakeNode(options, terminal.cluster(), true);
            return (KeplerNode) Proxy.newProxyInstance(
                    FakeNode.class.getClassLoader(), FakeNode.class.getInterfaces(), (proxy, method, arguments) -> {
                        System.out.println(method.getName());
                        return method.invoke(node, arguments);
                    });
        });
        terminal.run("node", "--node-id=a", "--stop-delay-s=600");
    }
}
