package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Durability;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.cli.LocalCluster;
import io.keplerfs.cli.Terminal;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.spi.Store;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The cluster in which the examples of one command run, in their order. It makes true what an example takes for granted, and fills
 * in its placeholders. An example that needs more than the files of {@link ExampleFiles} gets that here.
 */
final class ExampleScene implements AutoCloseable {
    private static final String KEY_SECRET = "0123456789abcdef0123456789abcdef01234567";

    private final String command;
    private final ExampleShell shell;
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final LocalCluster nodes;
    private final List<Runnable> cleanups = new ArrayList<>();

    ExampleScene(String command, ExampleShell shell) {
        this.command = command;
        this.shell = shell;
        nodes = Set.of("backup", "compression", "rebuild").contains(command)
                ? LocalCluster.onDisk(shell.directory().resolve("data"))
                : LocalCluster.inMemory(network);
    }

    void set(boolean throughS3) throws Exception {
        shell.clear();
        ExampleFiles.writeLocal(shell.directory());
        Path targets = writeTargets();
        nodes.start(
                size(),
                options -> options.targetsFile(targets)
                        .initialKey("examples", KEY_SECRET)
                        .compress(command.equals("compression"))
                        .s3(s3 -> s3.withPort(0)));
        if (throughS3) {
            ExampleFiles.writeWithS3(new S3Endpoint(nodes.a().s3Uri().orElseThrow(), "examples", KEY_SECRET));
        } else {
            ExampleFiles.writeWithJava(cluster(), !command.equals("conflicts"));
        }
        Files.writeString(shell.directory().resolve("key.txt"), "kfs_examples_" + KEY_SECRET);
        Files.writeString(shell.directory().resolve("secret.txt"), KEY_SECRET);
        shell.export("TARGETS_FILE", targets);
        shell.export("CLUSTER_SECRET", LocalCluster.SECRET);
        shell.export("last", new PrefixWatch(cluster().bucket("photos"), "").cursorOfNow());
        switch (command) {
            case "evict" -> stop("node-c");
            case "force-view" -> stop("node-c", "node-d");
            case "merge" -> meetAnotherCluster();
            case "rebuild" -> loseTheCluster();
            default -> {}
        }
        shell.export("KEPLER_URL", url());
    }

    private int size() {
        return switch (command) {
            case "drain", "evict", "force-view" -> 4;
            case "compression", "conflicts", "rebuild", "repair", "scrub", "shrink", "status" -> 3;
            default -> 1;
        };
    }

    private KeplerCluster cluster() {
        return nodes.a().cluster();
    }

    private String url() {
        return nodes.a().httpUri().orElseThrow().toString();
    }

    private String s3Url() {
        return nodes.a().s3Uri().orElseThrow().toString();
    }

    private String fromOwnS3Port(String line) throws IOException {
        shell.export("AWS_ACCESS_KEY_ID", "examples");
        shell.export("AWS_SECRET_ACCESS_KEY", KEY_SECRET);
        return line.replace("http://minio.example:9000/photos photos", s3Url() + "/photos imported");
    }

    private Path writeTargets() throws IOException {
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        cleanups.add(() -> receiver.stop(0));
        KeplerNode offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        cleanups.add(offsite::close);
        offsite.cluster().createBucket("photos", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        Path file = Files.createTempFile(shell.directory(), "targets", ".json");
        return Files.writeString(file, """
                {"offsite": {"kind": "kepler", "url": "%s"},
                 "thumbnails": {"kind": "webhook", "url": "http://127.0.0.1:%d", "secret": "%s"}}
                """.formatted(
                        offsite.httpUri().orElseThrow(), receiver.getAddress().getPort(), KEY_SECRET));
    }

    private void meetAnotherCluster() throws IOException {
        Store store = network.newStore();
        network.split(Set.of(store.nodeId()));
        KeplerNode other = KeplerNode.start(KeplerOptions.inMemory("node-x", network)
                .store(() -> store)
                .clusterSecret(LocalCluster.SECRET)
                .build());
        cleanups.add(other::close);
        other.cluster().createBucket("letters").put("first", new byte[1]);
        network.unite();
        shell.export(
                "other",
                await().atMost(LocalCluster.PATIENCE)
                        .until(() -> MergeAdvice.in(cluster().status().health()), Optional::isPresent)
                        .orElseThrow());
    }

    private void stop(String... labels) {
        List.of(labels).forEach(nodes::stop);
        await().atMost(LocalCluster.PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(cluster().status().members())
                        .filteredOn(member -> List.of(labels).contains(member.label()))
                        .allMatch(member ->
                                Set.of("DEAD", "LEFT").contains(member.state().name())));
    }

    /** Leaves the directories, a backup and a copy of three stopped nodes, and starts an empty node. */
    private void loseTheCluster() throws Exception {
        nodes.awaitHealthy();
        Path home = shell.directory();
        Path backup = Files.createDirectory(home.resolve("backup"));
        for (String label : List.of("node-a", "node-b", "node-c")) {
            NodeAdmin.of(nodes.node(label)).backup(backup.resolve(label + ".db"));
        }
        nodes.close();
        shell.run("cp -a data/node-a/chunks backup/ && cp -a data copy && rm data/node-c/meta.db*", () -> null);
        nodes.start("node-a", options -> options.dataDirectory(home.resolve("new")));
        nodes.awaitHealthy();
    }

    /** Runs the example, which must succeed. */
    void run(String example) throws Exception {
        String line = prepare(example)
                .replaceAll("https?://(127\\.0\\.0\\.1|files\\.example):300\\d", url())
                .replaceAll("(?<=[ =])/(?=tmp/|backup/|opt/)", "./")
                .replaceAll(" \\[[A-Z][A-Z \\[\\]]*]", "");
        assertThat(line.replace(command.equals("import") ? s3Url() : url(), ""))
                .as("calls only the nodes of the test")
                .doesNotContainPattern("https?://");
        shell.run(
                line, () -> command.equals("watch") ? cluster().bucket("photos").put("incoming/a", new byte[1]) : null);
        if (example.contains("--older-than")) {
            shell.run(line.replaceFirst("--older-than \\w+", "--older-than 1ms"), () -> null);
            assertThat(cluster().bucket("logs").list("app/"))
                    .allMatch(file -> file.key().endsWith("/"));
        }
    }

    private String prepare(String example) throws Exception {
        Files.createDirectories(shell.directory().resolve("tmp"));
        Files.createDirectories(shell.directory().resolve("backup"));
        String line = example.replace(
                "ETAG",
                example.contains("ETAG")
                        ? cluster().bucket("app").find("state").orElseThrow().etag()
                        : "");
        return switch (command) {
            case "access" -> line.replaceAll("\\bID\\b", line.contains(" import ") ? "imported" : newKey());
            case "keys" -> withFingerprints(line);
            case "conflicts" -> line.replaceAll("\\bID\\b", conflict());
            case "config" -> line.replace("-file passphrase", "-file secret.txt");
            case "watch" -> line + " --count 1";
            case "import" -> fromOwnS3Port(line);
            case "restore" -> atPresent(line);
            case "drain" ->
                line.contains("--cancel")
                        ? line.replace("node-c", nodes.node("node-c").id().toString())
                        : line;
            case "buckets" -> line.contains("--delete") ? afterEmptyingPhotos(line) : line;
            case "mirror" -> line.contains(" verify ") ? afterMirroring(line) : line;
            default -> line.matches(".*\\bID\\b.*") ? line.replaceAll("\\bID\\b", versionNamedIn(line)) : line;
        };
    }

    private String newKey() throws IOException {
        AccessKeys keys = ClusterAdmin.of(cluster()).accessKeys();
        return keys.create(AccessKeyOptions.unchanged()).key().id();
    }

    private String withFingerprints(String line) throws IOException {
        if (line.contains(" remove ")) {
            shell.export(
                    "CLUSTER_SECRET",
                    Files.readString(shell.directory().resolve("new-secret.txt"))
                            .strip());
        }
        String filled = line;
        for (ClusterKeys.Key key : NodeAdmin.of(nodes.a()).keys().list()) {
            filled = filled.replaceFirst(
                    (key.configured() ? "(?<=remove )" : "(?<=use )") + "\\p{XDigit}{8}", key.fingerprint());
        }
        return filled;
    }

    /** Returns the id of the losing version. */
    private String conflict() throws Exception {
        Bucket reports = cluster().bucket("reports");
        if (!reports.conflicts().list("").iterator().hasNext()) {
            KeplerNode apart = nodes.node("node-c");
            apart.cluster().bucket("reports").find("2026/q3.txt");
            network.isolate(apart.id());
            apart.cluster()
                    .bucket("reports")
                    .put("2026/q3.txt", new byte[1], PutOptions.defaults().withDurability(Durability.FAST));
            reports.put("2026/q3.txt", new byte[2]);
            network.heal(apart.id());
        }
        return await().atMost(LocalCluster.PATIENCE)
                .ignoreExceptions()
                .until(
                        () -> reports.conflicts()
                                .list("")
                                .iterator()
                                .next()
                                .loser()
                                .version()
                                .toString(),
                        id -> true);
    }

    /** The files are younger than the dates of the examples. */
    private String atPresent(String line) throws IOException {
        Instant now = Instant.now();
        cluster().bucket("reports").put("q3.pdf", new byte[1]);
        return line.replaceFirst("--to ('[^']*'|\\S+)", "--to " + now);
    }

    private String afterEmptyingPhotos(String line) throws IOException {
        Folder.of(cluster().bucket("photos")).purge(FolderOptions.defaults());
        return line;
    }

    private String afterMirroring(String line) {
        Terminal terminal = new Terminal().calling(nodes.a()).with("CLUSTER_SECRET", LocalCluster.SECRET);
        terminal.run("mirror", "add", "photos", "offsite");
        await().atMost(LocalCluster.PATIENCE)
                .untilAsserted(() -> shell.run("kepler mirror verify photos offsite", () -> null));
        return line;
    }

    private String versionNamedIn(String line) throws IOException {
        String key = line.replaceFirst(".*? reports/(\\S+) .*", "$1");
        return cluster().bucket("reports").find(key).orElseThrow().version().toString();
    }

    @Override
    public void close() {
        nodes.close();
        cleanups.forEach(Runnable::run);
    }
}
