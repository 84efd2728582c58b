package io.keplerfs.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the smallest daemon from the jar, as the README of this module does. */
class DaemonExampleIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path home;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void stop() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void itHasAtMostFortyLinesAndUsesOnlyThePublicApi() throws IOException {
        assertThat(Files.readAllLines(Path.of("src/main/java/io/keplerfs/examples/DaemonExample.java")))
                .hasSizeLessThanOrEqualTo(40)
                .filteredOn(line -> line.startsWith("import "))
                .allMatch(line -> line.matches("import (java\\.|io\\.keplerfs\\.[A-Z]).*"));
    }

    @Test
    @Tag("long")
    void threeDaemonsStoreAFileThatOutlivesOneOfThem() throws Exception {
        List<Integer> gossipPorts = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
        List<String> urls = new ArrayList<>();
        for (int node = 0; node < 3; node++) {
            urls.add(start(node, gossipPorts));
        }
        await().atMost(PATIENCE).untilAsserted(() -> {
            for (int node = 0; node < 3; node++) {
                assertThat(log(node)).content().contains("Listening at " + urls.get(node));
            }
        });
        byte[] content = new byte[300_000];
        new Random(1).nextBytes(content);

        try (KeplerCluster first = KeplerCluster.connect(urls.get(0));
                KeplerCluster last = KeplerCluster.connect(urls.get(2))) {
            await().atMost(PATIENCE).untilAsserted(() -> {
                ViewStatus view = first.admin().views().status();
                assertThat(view.members()).hasSize(3);
                assertThat(view.settled()).isTrue();
            });
            first.createBucket("reports").put("q3.bin", content);

            processes.get(0).destroy();
            assertThat(processes.get(0).waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();

            try (InputStream in = last.bucket("reports").open("q3.bin")) {
                assertThat(in).hasBinaryContent(content);
            }
        }
    }

    /** Returns the URL of the node. */
    private String start(int node, List<Integer> gossipPorts) throws IOException {
        int httpPort = FreePorts.next();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                Path.of("target", "kepler.jar").toAbsolutePath().toString(),
                DaemonExample.class.getName(),
                "node-" + node,
                Integer.toString(httpPort),
                gossipPorts.get(node).toString()));
        gossipPorts.forEach(port -> command.add("127.0.0.1:" + port));
        processes.add(new ProcessBuilder(command)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log(node).toFile())
                .start());
        return "http://127.0.0.1:" + httpPort;
    }

    private Path log(int node) {
        return home.resolve(node + ".log");
    }
}
