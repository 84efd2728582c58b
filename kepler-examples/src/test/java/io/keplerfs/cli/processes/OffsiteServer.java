package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.core.ThrowingRunnable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;

/** Runs a real S3 server on loopback, with its reports to its makers turned off. */
public final class OffsiteServer implements AutoCloseable {
    /** Garage accepts only this form of ids and secrets. */
    public static final String KEY_ID = "GK" + "1".repeat(24);

    public static final String SECRET = "2a".repeat(32);

    static final Rights ON_EVERY_BUCKET = Rights.NONE
            .with(Right.BUCKETS, Rights.EVERY_BUCKET)
            .with(Right.READ, Rights.EVERY_BUCKET)
            .with(Right.WRITE, Rights.EVERY_BUCKET);

    private final int port = FreePorts.next();
    private final S3Client client;
    private final List<Runnable> stops = new ArrayList<>();
    private Optional<String> gateway = Optional.empty();

    private OffsiteServer(RequestChecksumCalculation checksums) throws IOException {
        client = new S3Endpoint(URI.create(url()), KEY_ID, SECRET)
                .configure(S3Client.builder())
                .requestChecksumCalculation(checksums)
                .httpClientBuilder(Apache5HttpClient.builder())
                .build();
    }

    /**
     * The kinds in {@code -Dservers}: kepler, the same as kepler-http for a target of that kind, minio, seaweedfs and garage.
     * The last three need the programs minio, weed and garage. Garage keeps no versions.
     */
    public static List<String> kinds(String byDefault) {
        return List.of(System.getProperty("servers", byDefault).split(","));
    }

    /** @param home an empty directory */
    public static OffsiteServer start(String kind, Path home) throws IOException {
        OffsiteServer server = new OffsiteServer(
                kind.equals("garage")
                        ? RequestChecksumCalculation.WHEN_REQUIRED
                        : RequestChecksumCalculation.WHEN_SUPPORTED);
        try {
            switch (kind) {
                case "kepler" -> server.startKepler(home);
                case "kepler-http" -> server.gateway = Optional.of(server.startKepler(home));
                case "minio" -> server.startMinio(home, Map.of());
                case "minio-kms" ->
                    server.startMinio(home, Map.of("MINIO_KMS_SECRET_KEY", "test:" + "A".repeat(43) + "="));
                case "seaweedfs" -> server.startSeaweedFs(home);
                case "garage" -> server.startGarage(home);
                default ->
                    throw new IllegalArgumentException(
                            "'" + kind + "' is not kepler, kepler-http, minio, seaweedfs or garage");
            }
            return server;
        } catch (IOException | RuntimeException | AssertionError failure) {
            server.close();
            throw failure;
        }
    }

    /** Returns the address of its HTTP gateway. */
    private String startKepler(Path home) throws IOException {
        Daemons node = Daemons.prepare(home, 1, Map.of("S3_PORT", Integer.toString(port)));
        stops.add(node::close);
        node.a().withFastCrypto();
        node.startAll();
        try (KeplerCluster cluster = node.a().connect()) {
            ClusterAdmin.of(cluster)
                    .accessKeys()
                    .importKey(KEY_ID, SECRET, AccessKeyOptions.named("mirror").withRights(ON_EVERY_BUCKET));
        }
        return node.a().url();
    }

    private void startMinio(Path home, Map<String, String> more) throws IOException {
        Map<String, String> variables = new HashMap<>(more);
        variables.putAll(Map.of(
                "HOME", home.toString(),
                "MINIO_CI_CD", "1",
                "MINIO_UPDATE", "off",
                "MINIO_BROWSER", "off",
                "MINIO_CALLHOME_ENABLE", "off",
                "MINIO_ROOT_USER", KEY_ID,
                "MINIO_ROOT_PASSWORD", SECRET));
        run(
                home,
                List.of(ToolCheck.program("minio"), "server", "--quiet", "--address", "127.0.0.1:" + port, "data"),
                variables);
    }

    private void startSeaweedFs(Path home) throws IOException {
        Files.writeString(home.resolve("s3.json"), """
                {"identities": [{"name": "mirror", "credentials": [{"accessKey": "%s", "secretKey": "%s"}],
                  "actions": ["Admin", "Read", "Write", "List"]}]}""".formatted(KEY_ID, SECRET));
        List<String> command = new ArrayList<>(List.of(ToolCheck.program("weed"), "server"));
        command.addAll(List.of("-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-dir=.", "-master.telemetry=false"));
        command.addAll(List.of("-master.volumeSizeLimitMB=2000", "-volume.max=100", "-filer", "-s3"));
        command.addAll(List.of("-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.port=" + port));
        command.addAll(List.of("-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"));
        for (String role : List.of("master", "volume", "filer")) {
            command.add("-" + role + ".port=" + FreePorts.next());
        }
        for (String role : List.of("master", "volume", "filer", "s3")) {
            command.add("-" + role + ".port.grpc=" + FreePorts.next());
        }
        run(home, command, Map.of("HOME", home.toString()));
    }

    private void startGarage(Path home) throws IOException {
        Files.writeString(home.resolve("garage.toml"), """
                metadata_dir = "meta"
                data_dir = "data"
                replication_factor = 1
                rpc_bind_addr = "127.0.0.1:%1$d"
                rpc_public_addr = "127.0.0.1:%1$d"
                rpc_secret = "%2$s"
                [s3_api]
                s3_region = "us-east-1"
                api_bind_addr = "127.0.0.1:%3$d"
                """.formatted(FreePorts.next(), SECRET, port));
        Process server = launch(home, garage("server"), Map.of("RUST_LOG", "warn"));
        awaitWhileAlive(home, server, () -> askGarage(home, "status"));
        String node = askGarage(home, "node id --quiet").split("@")[0];
        askGarage(home, "layout assign --zone z --capacity 1G " + node);
        askGarage(home, "layout apply --version 1");
        askGarage(home, "key import --yes " + KEY_ID + " " + SECRET);
        askGarage(home, "key allow --create-bucket " + KEY_ID);
        awaitWhileAlive(home, server, client::listBuckets);
    }

    private static List<String> garage(String arguments) {
        List<String> command = new ArrayList<>(List.of(ToolCheck.program("garage"), "--config", "garage.toml"));
        command.addAll(List.of(arguments.split(" ")));
        return command;
    }

    private static String askGarage(Path home, String arguments) throws IOException {
        Process process = Daemon.builder(garage(arguments), Map.of("RUST_LOG", "error"), home.resolve("command.log"))
                .directory(home.toFile())
                .redirectOutput(ProcessBuilder.Redirect.PIPE)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(process.onExit().join().exitValue())
                .as("garage %s: %s", arguments, output)
                .isZero();
        return output;
    }

    private void run(Path home, List<String> command, Map<String, String> environment) throws IOException {
        awaitWhileAlive(home, launch(home, command, environment), client::listBuckets);
    }

    private Process launch(Path home, List<String> command, Map<String, String> environment) throws IOException {
        Path log = home.resolve("server.log");
        Process process = Daemon.builder(command, environment, log)
                .directory(home.toFile())
                .start();
        stops.add(() -> process.destroyForcibly().onExit().join());
        return process;
    }

    private static void awaitWhileAlive(Path home, Process process, ThrowingRunnable call) {
        Path log = home.resolve("server.log");
        await("the S3 server answers")
                .atMost(Daemons.PATIENCE)
                .failFast(() -> {
                    if (!process.isAlive()) {
                        throw new AssertionError("the S3 server has ended:\n" + Files.readString(log));
                    }
                })
                .ignoreExceptions()
                .untilAsserted(call);
    }

    public String url() {
        return "http://127.0.0.1:" + port;
    }

    /** A file of targets that names this server offsite. */
    String targets() {
        return """
                {"offsite": {"kind": "%s", "url": "%s", "accessKeyId": "%s", "secretAccessKey": "%s"}}""".formatted(gateway.isPresent() ? "kepler" : "s3", gateway.orElse(url()), KEY_ID, SECRET);
    }

    /** The AWS SDK, as a second opinion on what the server has. */
    public S3Client client() {
        return client;
    }

    public void createBucket(String name, boolean keepsVersions) {
        client.createBucket(create -> create.bucket(name));
        if (keepsVersions) {
            client.putBucketVersioning(
                    put -> put.bucket(name).versioningConfiguration(on -> on.status(BucketVersioningStatus.ENABLED)));
        }
    }

    @Override
    public void close() {
        client.close();
        stops.forEach(Runnable::run);
    }
}
