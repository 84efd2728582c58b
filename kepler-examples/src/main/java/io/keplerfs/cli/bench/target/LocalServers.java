package io.keplerfs.cli.bench.target;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.cli.daemon.Launcher;
import io.keplerfs.cli.daemon.NodeProcess;
import io.keplerfs.text.FileKinds;
import io.keplerfs.text.PathText;
import io.keplerfs.values.Secrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A cluster of new processes on loopback, without a secret and so without TLS. If its description names APIs, it has a secret and S3
 * ports, and all clients show an access key.
 */
public final class LocalServers implements Servers {
    private static final long POLL_MILLIS = 100;
    private static final String HEAP = "-Xmx512m";

    private final int count;
    private final Optional<Path> jar;
    private final List<String> chosenOptions;
    private final Optional<Launcher> launcher;
    private final Map<String, String> sharedSettings = new HashMap<>();
    private final List<Node> nodes = new ArrayList<>();

    private final boolean hasKeys;
    private Optional<AccessKeys.Created> key = Optional.empty();

    private record Node(NodeProcess process, Endpoint endpoint, Endpoint s3Endpoint, Path log) {}

    LocalServers(Description line) {
        line.allowOnly("name", "nodes", "jar", "jvm", "set", "api", "preload", "warmups");
        hasKeys = line.text("api").isPresent();
        count = line.number("nodes", 3, MAX_NODES);
        jar = line.text("jar").map(PathText::setting);
        if (jar.isPresent() && !FileKinds.isFile(jar.get())) {
            throw line.invalid(jar.get() + " is no file");
        }
        chosenOptions = line.list("jvm", "\\s+(?=-)");
        launcher = chosenOptions.isEmpty() ? Launcher.of(jar) : Optional.empty();
        for (String setting : line.list("set", "\\s+")) {
            String[] pair = setting.split("=", 2);
            if (pair.length < 2) {
                throw line.invalid("set takes settings of 'kepler node', as in set=CHUNK_SIZE_MB=8");
            }
            if (pair[0].startsWith("CLUSTER_SECRET") || pair[0].contains("_TLS_")) {
                throw new IllegalArgumentException(
                        "a local target takes no secret and no certificate. Start such nodes yourself, and use an http target");
            }
            sharedSettings.put(pair[0], pair[1]);
        }
    }

    /** Without this, the first node would make the class archive during the measurement. */
    @Override
    public void prepare(StopSignal stop) throws IOException, InterruptedException {
        if (launcher.isEmpty()) {
            return;
        }
        Process making = launcher.get().prepare();
        try {
            while (making.isAlive()) {
                stop.sleep(POLL_MILLIS);
            }
        } finally {
            making.descendants().forEach(ProcessHandle::destroy);
        }
    }

    @Override
    public void start(Path directory, StopSignal stop) throws IOException, InterruptedException {
        Files.createDirectories(directory);
        List<Integer> gossipPorts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            gossipPorts.add(FreePorts.next());
        }
        sharedSettings.put(
                "SEEDS", gossipPorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")));
        sharedSettings.put("EXPECTED_NODES", Integer.toString(count));
        if (hasKeys) {
            sharedSettings.put("CLUSTER_SECRET", Secrets.random(new SecureRandom()));
        }
        for (int i = 0; i < count; i++) {
            nodes.add(launch("node-" + (char) ('a' + i), gossipPorts.get(i), directory));
        }
        for (Node node : nodes) {
            awaitSettled(node, stop);
        }
        if (hasKeys) {
            key = Optional.of(createKey());
        }
    }

    boolean isStarted() {
        return !nodes.isEmpty();
    }

    private AccessKeys.Created createKey() throws IOException {
        Rights rights = Rights.NONE
                .with(Right.READ, Rights.EVERY_BUCKET)
                .with(Right.WRITE, Rights.EVERY_BUCKET)
                .with(Right.BUCKETS, Rights.EVERY_BUCKET);
        String url = nodes.get(0).endpoint().url().toString();
        try (KeplerCluster cluster = KeplerCluster.connect(url, Credentials.from(sharedSettings))) {
            return ClusterAdmin.of(cluster)
                    .accessKeys()
                    .create(AccessKeyOptions.named("bench").withRights(rights));
        }
    }

    private Node launch(String label, int gossipPort, Path directory) throws IOException {
        int httpPort = FreePorts.next();
        int s3Port = hasKeys ? FreePorts.next() : 0;
        Map<String, String> settings = new HashMap<>(sharedSettings);
        settings.put("NODE_ID", label);
        // A node takes the name of an existing directory literally, whatever characters it has.
        settings.put(
                "DATA_DIR", Files.createDirectories(directory.resolve(label)).toString());
        settings.put("HTTP_PORT", Integer.toString(httpPort));
        settings.put("S3_PORT", Integer.toString(s3Port));
        settings.put("GOSSIP_PORT", Integer.toString(gossipPort));
        settings.put("TRANSFER_PORT", Integer.toString(FreePorts.next()));
        Path log = directory.resolve(label + ".log");
        return new Node(startProcess(settings, log), loopback(httpPort), loopback(s3Port), log);
    }

    private NodeProcess startProcess(Map<String, String> settings, Path log) throws IOException {
        if (launcher.isPresent()) {
            return launcher.get().startNode(HEAP, settings, log);
        }
        List<String> options = new ArrayList<>(List.of(HEAP));
        options.addAll(chosenOptions.isEmpty() ? NodeProcess.shippedOptions(jar) : chosenOptions);
        return NodeProcess.start(jar, options, settings, log);
    }

    private static Endpoint loopback(int port) {
        return Endpoint.parse("http://127.0.0.1:" + port, Optional.empty());
    }

    private void awaitSettled(Node node, StopSignal stop) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        RemoteClient client = new RemoteClient(node.endpoint(), new NativeApi("", Credentials.from(sharedSettings)));
        while (!isSettled(client)) {
            stop.sleep(POLL_MILLIS);
            for (Node each : nodes) {
                if (!each.process().isAlive()) {
                    throw new StartException("a node has ended", each);
                }
            }
            if (System.nanoTime() - deadline > 0) {
                throw new StartException("a node was not ready within " + START_TIMEOUT.toSeconds() + " s", node);
            }
        }
    }

    private static final class StartException extends IOException implements ErrorReport.WithLines {
        private static final long serialVersionUID = 1;

        StartException(String what, Node node) throws IOException {
            super(what + ". Its log:\n" + Files.readString(node.log()));
        }
    }

    private boolean isSettled(RemoteClient client) {
        try (client) {
            client.getText("/health/ready");
            JsonObject status =
                    JsonParser.parseString(client.getText("/v1/cluster")).getAsJsonObject();
            long owners = status.getAsJsonArray("members").asList().stream()
                    .filter(member -> member.getAsJsonObject().get("owner").getAsBoolean())
                    .count();
            return owners == count && status.get("settled").getAsBoolean();
        } catch (IOException notYet) {
            return false;
        }
    }

    @Override
    public Client client(int number, String bucket) {
        Credentials credentials = key.map(AccessKeys.Created::credentials).orElse(Credentials.NONE);
        return new RemoteClient(nodes.get(number % count).endpoint(), new NativeApi(bucket, credentials));
    }

    Client s3Client(int number, String bucket) {
        AccessKeys.Created pair = key.orElseThrow();
        Map<String, String> variables =
                Map.of("AWS_ACCESS_KEY_ID", pair.key().id(), "AWS_SECRET_ACCESS_KEY", pair.secret());
        return new RemoteClient(nodes.get(number % count).s3Endpoint(), new S3Api(bucket, variables));
    }

    @Override
    public Processes processes() {
        return new Processes(nodes.stream().map(node -> node.process().pid()).toList());
    }

    @Override
    public boolean isOwn() {
        return true;
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.process().close());
    }
}
