package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.bench.target.Processes;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Runs SeaweedFS with three replicas on loopback, and mounts it with the default options of {@code weed mount}. One of the three
 * servers is also master and filer. It needs Linux and FUSE.
 */
final class SeaweedMount implements AutoCloseable {
    private static final int SERVERS = 3;
    private static final String THREE_REPLICAS = "002";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Path home;
    private final List<Process> processes = new ArrayList<>();

    SeaweedMount(Path home) {
        this.home = home;
    }

    void start() throws IOException {
        Ports master = Ports.next();
        Ports filer = Ports.next();
        weed(
                "server",
                "server -ip=127.0.0.1 -ip.bind=127.0.0.1 -dir=. -master.telemetry=false -master.volumeSizeLimitMB=1000"
                        + " -master.defaultReplication=" + THREE_REPLICAS
                        + " -volume.max=20 -filer -filer.localSocket=filer.sock" + master.options("master.")
                        + filer.options("filer.") + Ports.next().options("volume."));
        for (int server = 1; server < SERVERS; server++) {
            weed(
                    "volume-" + server,
                    "volume -ip=127.0.0.1 -ip.bind=127.0.0.1 -dir=. -max=20 -master=" + master.address()
                            + Ports.next().options(""));
        }
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> {
            assertThat(master.get("/dir/status").split("\"Url\"", -1)).hasSize(SERVERS + 1);
            filer.get("/");
        });
        master.get("/vol/grow?count=4&replication=" + THREE_REPLICAS);
        weed(
                "mount",
                "mount -dir=files -dirAutoCreate -cacheDir=. -localSocket=mount.sock -replication=" + THREE_REPLICAS
                        + " -filer=" + filer.address());
        await().atMost(PATIENCE).until(this::isMounted);
    }

    Path root() {
        return home.resolve("mount").resolve("files");
    }

    Processes processes() {
        return new Processes(processes.stream().map(Process::pid).toList());
    }

    private boolean isMounted() throws IOException {
        return Files.readString(Path.of("/proc/mounts")).contains(" " + root() + " ");
    }

    private void weed(String name, String arguments) throws IOException {
        Path directory = Files.createDirectories(home.resolve(name));
        List<String> command = new ArrayList<>(List.of(ToolCheck.program("weed")));
        command.addAll(List.of(arguments.split(" ")));
        Map<String, String> variables = Map.of("HOME", home.toString(), "TMPDIR", directory.toString());
        processes.add(Daemon.builder(command, variables, home.resolve(name + ".log"))
                .directory(directory.toFile())
                .start());
    }

    @Override
    public void close() throws IOException {
        try {
            if (isMounted()) {
                new ProcessBuilder("fusermount", "-uz", root().toString())
                        .inheritIO()
                        .start()
                        .onExit()
                        .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                        .join();
            }
        } finally {
            processes.forEach(process -> process.destroyForcibly().onExit().join());
        }
    }

    private record Ports(int http, int grpc) {
        static Ports next() throws IOException {
            return new Ports(FreePorts.next(), FreePorts.next());
        }

        String options(String prefix) {
            return " -" + prefix + "port=" + http + " -" + prefix + "port.grpc=" + grpc;
        }

        String address() {
            return "127.0.0.1:" + http + "." + grpc;
        }

        String get(String path) throws IOException {
            try (InputStream body =
                    URI.create("http://127.0.0.1:" + http + path).toURL().openStream()) {
                return new String(body.readAllBytes(), UTF_8);
            }
        }
    }
}
