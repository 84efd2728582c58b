package io.keplerfs.examples.web.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import org.springframework.boot.json.JsonParserFactory;

/**
 * Runs the real etcd, {@code kube-apiserver} and {@code kube-controller-manager} on loopback. Their ports are fixed, so the JVM must
 * have a network namespace of its own.
 */
final class ControlPlane implements AutoCloseable {
    private static final String PROXY = "http://127.0.0.1:8001";

    /** The others would miss a real node, or have nothing to do. */
    private static final String CONTROLLERS =
            "deployment,replicaset,statefulset,endpointslice,disruption,garbagecollector,namespace,serviceaccount,pvc-protection";

    private final Path home;
    private final Deque<Process> servers = new ArrayDeque<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private ControlPlane(Path home) {
        this.home = home;
    }

    /** @param home an empty folder for data, keys and logs */
    static ControlPlane start(Path home) throws IOException, InterruptedException {
        ControlPlane plane = new ControlPlane(home);
        try {
            plane.startServers();
            return plane;
        } catch (IOException | InterruptedException | RuntimeException | AssertionError failure) {
            plane.close();
            throw failure;
        }
    }

    private void startServers() throws IOException, InterruptedException {
        String token = UUID.randomUUID().toString();
        Files.writeString(home.resolve("tokens"), token + ",admin,admin,system:masters\n");
        Files.writeString(home.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [ { name: test, context: { cluster: test, user: admin } } ]
                clusters: [ { name: test, cluster: { server: "https://127.0.0.1:6443", certificate-authority: apiserver.crt } } ]
                users: [ { name: admin, user: { token: %s } } ]
                """.formatted(token));
        run("openssl genrsa -out accounts.key 2048");
        serve("etcd --data-dir etcd");
        serve(
                "kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 192.0.2.1"
                        + " --endpoint-reconciler-type none --cert-dir . --token-auth-file tokens --service-cluster-ip-range 10.96.0.0/24"
                        + " --service-account-issuer test --service-account-key-file accounts.key --service-account-signing-key-file accounts.key");
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(() -> kubectl("get --raw /readyz"));
        serve("kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --controllers "
                + CONTROLLERS);
        serve("kubectl --kubeconfig kubeconfig proxy");
        await().atMost(Duration.ofMinutes(3))
                .ignoreExceptions()
                .until(() -> get("/api/v1/namespaces/default/serviceaccounts/default")
                        .exists());
    }

    /** Runs the command, whose words are separated by spaces, and requires its success. */
    String kubectl(String arguments) throws IOException, InterruptedException {
        return run("kubectl --kubeconfig kubeconfig --cache-dir cache " + arguments);
    }

    Manifest get(String path) throws IOException, InterruptedException {
        HttpResponse<String> response = send("GET", path, "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new Manifest(JsonParserFactory.getJsonParser().parseMap(response.body()));
    }

    HttpResponse<String> send(String method, String path, String json) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(URI.create(PROXY + path))
                        .header(
                                "Content-Type",
                                method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
                        .method(method, BodyPublishers.ofString(json))
                        .build(),
                BodyHandlers.ofString());
    }

    /** Runs a program in the folder of the control plane, and requires its success. */
    String run(String command) throws IOException, InterruptedException {
        Process process = inHome(command).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s%n%s", command, output).isZero();
        return output;
    }

    private void serve(String command) throws IOException {
        Path log = home.resolve(command.split(" ")[0] + ".log");
        servers.push(inHome(command).redirectOutput(log.toFile()).start());
    }

    private ProcessBuilder inHome(String command) {
        return new ProcessBuilder(command.split(" ")).directory(home.toFile()).redirectErrorStream(true);
    }

    @Override
    public void close() {
        servers.forEach(server -> server.destroyForcibly().onExit().join());
    }
}
