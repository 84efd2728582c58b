package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.SampleCluster.CHUNK;
import static io.keplerfs.gateway.http.SampleCluster.UPLOAD_ID;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.client.RemoteCluster;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.BiConsumer;
import mockwebserver3.MockResponse;
import mockwebserver3.MockWebServer;
import mockwebserver3.RecordedRequest;
import okhttp3.MediaType;
import okhttp3.RequestBody;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares each JSON answer that the client reads with its recording in {@code src/test/resources/json}. Clients and gateways of
 * different releases talk to each other. So a recording may gain fields, and each new field must be one that the client can miss.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the recorded answers have a path of Unix")
@Tag("long")
class JsonAnswersTest {
    private static final ListOptions ALL = ListOptions.prefix("");
    private static final String UPLOAD = "/v1/uploads/box/a?upload=" + UPLOAD_ID;
    private static final MetadataBackup BACKUP = new MetadataBackup(Path.of("/backups/a.db"), 4096, 12, 34);

    private interface Call {
        Object on(KeplerCluster cluster) throws IOException;
    }

    /** A request, and a call of the API that gets the same answer. */
    private record Case(String request, Call call) {}

    private static final List<Case> CASES = List.of(
            new Case("PUT /v1/files/box/a", cluster -> cluster.bucket("box").put("a", new byte[1])),
            new Case("GET /v1/files/box", cluster -> cluster.bucket("box").listPage(ALL)),
            new Case(
                    "GET /v1/files/box/a?show=parts",
                    cluster -> cluster.bucket("box")
                            .snapshot("a", GetOptions.defaults())
                            .parts()),
            new Case(
                    "GET /v1/versions/box",
                    cluster -> cluster.bucket("box").versions().listPage(ALL, Optional.empty())),
            new Case(
                    "GET /v1/notes/box/a",
                    cluster -> cluster.bucket("box").versions().find("a", Optional.empty())),
            new Case("GET /v1/changes/box", cluster -> cluster.bucket("box").changePage(Optional.empty())),
            new Case(
                    "GET /v1/conflicts/box",
                    cluster -> cluster.bucket("box").conflicts().listPage(ALL)),
            new Case(
                    "GET /v1/uploads/box",
                    cluster -> cluster.bucket("box").partUploads().listPage(ALL)),
            new Case("GET " + UPLOAD, cluster -> upload(cluster).info()),
            new Case("GET " + UPLOAD + "&details", cluster -> upload(cluster).parts()),
            new Case("PUT " + UPLOAD + "&part=3", cluster -> upload(cluster).put(3, new byte[1])),
            new Case("GET /v1/buckets", KeplerCluster::buckets),
            new Case("GET /v1/buckets/box/settings", cluster -> cluster.bucketInfo("box")),
            new Case("GET /v1/cluster", KeplerCluster::status),
            new Case(
                    "GET /v1/cluster/view",
                    cluster -> ClusterAdmin.of(cluster).views().status()),
            new Case(
                    "GET /v1/cluster/upgrade",
                    cluster -> ClusterAdmin.of(cluster).upgrade().status()),
            new Case(
                    "GET /v1/repair",
                    cluster -> ClusterAdmin.of(cluster).repair().status()),
            new Case(
                    "GET /v1/mirrors",
                    cluster -> ClusterAdmin.of(cluster).mirrors().list()),
            new Case(
                    "GET /v1/mirrors/box/offsite/failed",
                    cluster -> ClusterAdmin.of(cluster).mirrors().failedKeys("box", "offsite")),
            new Case("GET /v1/owners/box/a", cluster -> ClusterAdmin.of(cluster).manifestOwners("box", "a")),
            new Case(
                    "GET /v1/file-chunks/box/a",
                    cluster -> ClusterAdmin.of(cluster).chunks("box", "a", 0, 9)),
            new Case(
                    "GET /v1/chunks/" + CHUNK,
                    cluster -> ClusterAdmin.of(cluster).chunk(CHUNK)),
            new Case(
                    "GET /v1/access-keys",
                    cluster -> ClusterAdmin.of(cluster).accessKeys().list()),
            new Case(
                    "GET /v1/keys",
                    cluster -> cluster instanceof NodeMaintenance node
                            ? node.keys().list()
                            : new FakeKeys().list()),
            new Case(
                    "POST /v1/backup?to=" + BACKUP.file(),
                    cluster -> cluster instanceof NodeMaintenance node ? node.backup(BACKUP.file()) : BACKUP));

    private static PartUpload upload(KeplerCluster cluster) {
        return cluster.bucket("box").partUploads().get("a", UPLOAD_ID);
    }

    @ParameterizedTest
    @ValueSource(strings = {"full", "bare"})
    void theGatewayWritesTheRecordedAnswers(String values) throws IOException {
        StringBuilder answers = new StringBuilder();
        try (GatewayFixture gateway = gatewayOf(new SampleCluster(values.equals("full")).cluster())) {
            for (Case one : CASES) {
                answers.append(
                        one.request() + "\n" + send(gateway, one.request()).text() + "\n");
            }
            for (String health : List.of("GET /health/live", "GET /health/ready", "GET /health/redundant")) {
                answers.append(health + "\n" + send(gateway, health).text() + "\n");
            }
        }

        assertThat(answers.toString()).isEqualTo(recorded(values + "-answers"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theClientReadsTheValuesThatTheGatewayWrote(boolean full) throws IOException {
        KeplerCluster samples = new SampleCluster(full).cluster();
        try (GatewayFixture gateway = gatewayOf(samples);
                KeplerCluster client = clientOf(gateway.port)) {
            for (Case one : CASES) {
                assertThat(one.call().on(client))
                        .as(one.request())
                        .isEqualTo(one.call().on(samples));
            }
        }
    }

    @Test
    void theClientIgnoresUnknownFields() throws IOException {
        KeplerCluster samples = new SampleCluster(true).cluster();
        try (GatewayFixture gateway = gatewayOf(samples);
                OtherRelease other = new OtherRelease(gateway)) {
            for (Case one : CASES) {
                JsonObject json = send(gateway, one.request()).json();
                visit("", json, (path, object) -> {
                    // Every name in a map is data, and AccessJson refuses unknown rights and fields of users.
                    if (!path.matches(".*(metadata|pairs|settings\\.notes|rights|user)\\.")) {
                        object.addProperty("unknown", 1);
                    }
                });

                assertThat(other.read(one, json))
                        .as(one.request())
                        .contains(one.call().on(samples));
            }
        }
    }

    @Test
    void theClientCanMissExactlyTheRecordedFields() throws IOException {
        StringBuilder optional = new StringBuilder();
        try (GatewayFixture gateway = gatewayOf(new SampleCluster(true).cluster());
                OtherRelease other = new OtherRelease(gateway)) {
            for (Case one : CASES) {
                if (one.request().startsWith("PUT")) {
                    continue; // The client pauses and repeats a put whose answer it refuses. Listings have the same
                    // shapes.
                }
                JsonObject json = send(gateway, one.request()).json();
                List<String> fields = new ArrayList<>();
                visit("", json, (path, object) -> {
                    for (String name : List.copyOf(object.keySet())) {
                        JsonElement value = object.remove(name);
                        other.read(one, json).ifPresent(read -> fields.add(path + name));
                        object.add(name, value);
                    }
                });
                optional.append(one.request() + "\n" + fields + "\n\n");
            }
        }

        assertThat(optional.toString()).isEqualTo(recorded("optional-fields"));
    }

    /** Calls the visitor with each object of the tree, and with its path. */
    private static void visit(String path, JsonElement json, BiConsumer<String, JsonObject> visitor) {
        if (json instanceof JsonArray list) {
            list.forEach(element -> visit(path, element, visitor));
        } else if (json instanceof JsonObject object) {
            visitor.accept(path, object);
            object.asMap().forEach((name, value) -> visit(path + name + ".", value, visitor));
        }
    }

    private static String recorded(String name) throws IOException {
        return Resources.toString(Resources.getResource("json/" + name + ".txt"), UTF_8);
    }

    private static GatewayFixture gatewayOf(KeplerCluster cluster) throws IOException {
        GatewayFixture gateway = new GatewayFixture(cluster);
        gateway.backup = to -> completedFuture(BACKUP);
        return gateway;
    }

    private static Answer send(GatewayFixture gateway, String request) throws IOException {
        String method = request.substring(0, request.indexOf(' '));
        RequestBody body = method.startsWith("P") ? RequestBody.create("a", MediaType.get("text/plain")) : null;
        Answer answer =
                gateway.send(gateway.to(request.substring(method.length() + 1)).method(method, body));
        assertThat(answer.status()).as("%s: %s", request, answer.text()).isEqualTo(200);
        return answer;
    }

    private static KeplerCluster clientOf(int port) {
        ThreadFactory threads = Executors.defaultThreadFactory();
        return RemoteCluster.connect(
                List.of(URI.create("http://127.0.0.1:" + port)),
                GatewayFixture.ADMIN,
                threads,
                threads,
                System::nanoTime,
                new Random(5));
    }

    /** A gateway that answers with the JSON of the test, and a client of it. */
    private static final class OtherRelease implements AutoCloseable {
        private final MockWebServer server = new MockWebServer();
        private final KeplerCluster client;
        private volatile String body = "";

        OtherRelease(GatewayFixture gateway) throws IOException {
            String snapshot = send(gateway, "GET /v1/files/box/a?show=snapshot").text();
            server.setDispatcher(new mockwebserver3.Dispatcher() {
                @Override
                public MockResponse dispatch(RecordedRequest request) {
                    // On a used connection, the body would wait 40 ms for the delayed ACK of the headers.
                    MockResponse.Builder response = new MockResponse.Builder().addHeader("Connection", "close");
                    boolean opens = "snapshot".equals(request.getUrl().queryParameter("show"));
                    return response.body(opens ? snapshot : body).build();
                }
            });
            server.start(InetAddress.getLoopbackAddress(), 0);
            client = clientOf(server.getPort());
        }

        /** Empty if the client refuses the answer. */
        Optional<Object> read(Case one, JsonObject answer) {
            body = answer.toString();
            try {
                return Optional.of(one.call().on(client));
            } catch (IOException refused) {
                assertThat(refused).isInstanceOf(KeplerException.class).hasStackTraceContaining("is not what docs/");
                return Optional.empty();
            }
        }

        @Override
        public void close() {
            client.close();
            server.close();
        }
    }
}
