package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;

/** Runs Garage or MinIO on loopback, with compression on and one bucket. Each has three disks, and may lose one. */
final class CompressingRival implements AutoCloseable {
    static final String BUCKET = "files";

    private static final int NODES = 3;
    /** Garage accepts only this form of ids and secrets. */
    private static final String KEY_ID = "GK" + "1".repeat(24);

    private static final String KEY_SECRET = "2".repeat(64);

    private final Path home;
    private final List<Process> processes = new ArrayList<>();
    private final List<Integer> s3Ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
    private final S3Client client = new S3Endpoint(URI.create("http://127.0.0.1:" + s3Ports.get(0)), KEY_ID, KEY_SECRET)
            .configure(S3Client.builder())
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .httpClientBuilder(Apache5HttpClient.builder())
            .build();

    CompressingRival(Path home) throws IOException {
        this.home = home;
    }

    S3Client client() {
        return client;
    }

    List<Path> dataDirectories() {
        return List.of(home.resolve("node-0"), home.resolve("node-1"), home.resolve("node-2"));
    }

    /**
     * Erasure coding with two data blocks and one of parity, and S2 for every type of content. One process has all three drives, because
     * in a container MinIO takes no peers on loopback.
     */
    void startMinio() throws IOException {
        Map<String, String> variables = Map.of(
                "HOME", home.toString(),
                "MINIO_CI_CD", "1",
                "MINIO_UPDATE", "off",
                "MINIO_BROWSER", "off",
                "MINIO_CALLHOME_ENABLE", "off",
                "MINIO_COMPRESSION_ENABLE", "on",
                "MINIO_COMPRESSION_MIME_TYPES", "*",
                "MINIO_ROOT_USER", KEY_ID,
                "MINIO_ROOT_PASSWORD", KEY_SECRET);
        List<String> command = new ArrayList<>(List.of(ToolCheck.program("minio"), "server", "--quiet"));
        command.addAll(List.of("--address", "127.0.0.1:" + s3Ports.get(0)));
        dataDirectories().forEach(drive -> command.add(drive.toString()));
        processes.add(
                Daemon.builder(command, variables, home.resolve("minio.log")).start());
        await().atMost(Daemons.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> client.createBucket(create -> create.bucket(BUCKET)));
    }

    /** Three replicas, and its default compression: zstd at level 1. */
    void startGarage() throws IOException, InterruptedException {
        for (int node = 0; node < NODES; node++) {
            Files.writeString(home.resolve(node + ".toml"), """
                    metadata_dir = "%1$s/meta"
                    data_dir = "%1$s/data"
                    replication_factor = 3
                    compression_level = 1
                    rpc_bind_addr = "127.0.0.1:%2$d"
                    rpc_public_addr = "127.0.0.1:%2$d"
                    rpc_secret = "%3$s"
                    [s3_api]
                    s3_region = "us-east-1"
                    api_bind_addr = "127.0.0.1:%4$d"
                    """.formatted(
                            dataDirectories().get(node), FreePorts.next(), KEY_SECRET, s3Ports.get(node)));
            processes.add(garage(node, "server").start());
        }
        for (int node = 0; node < NODES; node++) {
            int asked = node;
            await().atMost(Daemons.PATIENCE).untilAsserted(() -> run(asked, "status"));
            String address = run(node, "node id --quiet");
            if (node > 0) {
                run(0, "node connect " + address);
            }
            await().untilAsserted(() ->
                    run(0, "layout assign --zone z" + asked + " --capacity 10G " + address.split("@")[0]));
        }
        run(0, "layout apply --version 1");
        await().atMost(Daemons.PATIENCE).untilAsserted(() -> run(0, "key import --yes " + KEY_ID + " " + KEY_SECRET));
        run(0, "bucket create " + BUCKET);
        run(0, "bucket allow --read --write " + BUCKET + " --key " + KEY_ID);
    }

    private ProcessBuilder garage(int node, String arguments) {
        List<String> command = new ArrayList<>(List.of(ToolCheck.program("garage")));
        command.addAll(List.of(arguments.split(" ")));
        Map<String, String> variables =
                Map.of("GARAGE_CONFIG_FILE", home.resolve(node + ".toml").toString(), "RUST_LOG", "error");
        return Daemon.builder(command, variables, home.resolve(node + ".log"));
    }

    private String run(int node, String arguments) throws IOException, InterruptedException {
        Process process = garage(node, arguments)
                .redirectOutput(ProcessBuilder.Redirect.PIPE)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(process.waitFor()).as("garage %s: %s", arguments, output).isZero();
        return output;
    }

    @Override
    public void close() {
        client.close();
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
