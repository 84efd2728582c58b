package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Credentials;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okio.Buffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Records the requests of a remote client as a proxy does, and sends them again after later changes. */
class LateCopiesTest {
    private static final String SECRET = "k3Jq8vLw2ZxR7mYt5NcB9hDf4GsP6aEu";

    /** More writes than the row of an owner names. */
    private static final int MANY = 80;

    private final OkHttpClient http = new OkHttpClient();
    private final List<Request> recorded = new CopyOnWriteArrayList<>();
    private KeplerNode node;
    private KeplerCluster remote;
    private Bucket direct;

    @BeforeEach
    void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .clusterSecret(SECRET)
                .httpPort(0)
                .build());
        direct = node.cluster().createBucket("files");
        GatewayClock clock = new GatewayClock(System::nanoTime);
        GatewayClient client = new GatewayClient(
                new Connections(clock, new OkHttpClient.Builder().addInterceptor(this::record)),
                new GatewaySelector(List.of(Gateway.of(node.httpUri().orElseThrow())), System::nanoTime),
                Thread::new,
                Thread::new);
        remote = new RemoteCluster(
                new RequestFactory(Credentials.root(SECRET), clock, new Random(1)),
                client,
                RemoteCluster.POLL_PERIOD,
                Thread::new);
    }

    @AfterEach
    void stop() {
        remote.close();
        node.close();
        http.connectionPool().evictAll();
    }

    private Response record(Interceptor.Chain chain) throws IOException {
        Request request = chain.request();
        if (request.header(GatewayRequest.VERSION) != null || request.body() != null) {
            Buffer bytes = new Buffer();
            if (request.body() != null) {
                request.body().writeTo(bytes);
            }
            recorded.add(request.newBuilder()
                    .method(
                            request.method(),
                            RequestBody.create(
                                    bytes.readByteArray(),
                                    request.body() == null
                                            ? null
                                            : request.body().contentType()))
                    .build());
        }
        return chain.proceed(request);
    }

    /** Waits until the nodes no longer take the requests for new. */
    private void sendCopies() throws IOException {
        long now = System.currentTimeMillis();
        await().until(() -> System.currentTimeMillis() > now + 1_100);
        for (Request copy : recorded) {
            assertThat(statusOf(copy)).as("%s", copy.url()).isNotIn(400, 401, 403, 500);
        }
    }

    private int statusOf(Request request) throws IOException {
        try (Response response = http.newCall(request).execute()) {
            return response.code();
        }
    }

    private String text(String key) throws IOException {
        return new String(direct.get(key), UTF_8);
    }

    private void overwriteOften(String key) throws IOException {
        for (int count = 0; count < MANY; count++) {
            direct.put(key, new byte[1]);
        }
        direct.put(key, "latest".getBytes(UTF_8));
    }

    /** Pushes earlier writes out of the heap of the owner. */
    private void keepOwnerBusy() {
        for (int round = 0; round < 85; round++) {
            Stream.generate(() -> direct.putAsync("busy", new byte[1]))
                    .limit(200)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    @Test
    void copiesOfWritesLeaveLaterVersionsAlone() throws IOException {
        direct.put("gone", new byte[1]);
        Bucket files = remote.bucket("files");
        files.delete("gone");
        files.put("state", new byte[2]);
        files.append("log", "paid;".getBytes(UTF_8));
        files.copy("state", "copy", PutOptions.defaults());
        List<String> keys = List.of("gone", "state", "log", "copy");
        for (String key : keys) {
            overwriteOften(key);
        }
        keepOwnerBusy();

        sendCopies();

        for (String key : keys) {
            assertThat(text(key)).as(key).isEqualTo("latest");
        }
    }

    @Test
    void copiesOfOtherChangesDoNotUndoLaterOnes() throws IOException {
        ClusterAdmin admin = ClusterAdmin.of(node.cluster());
        direct.put("noted", new byte[1]);
        node.cluster().createBucket("deleted");
        remote.createBucket("created");
        remote.deleteBucket("deleted");
        remote.changeBucket("files", settings -> settings.withNote("color", "red"));
        remote.bucket("files").annotate("noted", Optional.empty(), notes -> notes.with("color", "red"));
        ClusterAdmin.of(remote).quotas().set("files", Quota.NONE.withFiles(5));
        String key = ClusterAdmin.of(remote)
                .accessKeys()
                .create(AccessKeyOptions.named("app"))
                .key()
                .id();
        ClusterAdmin.of(remote)
                .accessKeys()
                .change(key, AccessKeyOptions.unchanged().withDisabled(false));

        node.cluster().deleteBucket("created");
        node.cluster().createBucket("deleted");
        node.cluster().changeBucket("files", settings -> settings.withoutNote("color"));
        direct.annotate("noted", Optional.empty(), notes -> Notes.NONE);
        admin.quotas().set("files", Quota.NONE);
        admin.accessKeys().change(key, AccessKeyOptions.unchanged().withDisabled(true));
        sendCopies();

        assertSoftly(softly -> softly.check(() -> {
            softly.assertThat(node.cluster().buckets())
                    .extracting(BucketInfo::name)
                    .containsExactly("deleted", "files");
            softly.assertThat(node.cluster().bucketInfo("files").settings().notes())
                    .isEmpty();
            softly.assertThat(direct.find("noted").orElseThrow().notes()).isEqualTo(Notes.NONE);
            softly.assertThat(admin.quotas().usage("files").quota()).isEqualTo(Quota.NONE);
            softly.assertThat(admin.accessKeys().list())
                    .extracting(AccessKey::disabled)
                    .containsExactly(true);
        }));
    }

    @Test
    void theFirstWriteOfAClientHasTheTimeOfTheCluster() throws IOException {
        assertThat(remote.bucket("files").put("state", new byte[1]).version().notBeforeMillis())
                .isPresent();
    }

    /** Its id has no time, and it never learns one from a failure. */
    @Test
    void aClientOfTheLastReleaseWritesABusyFileWithItsFirstCall() throws IOException {
        overwriteOften("state");
        Request first = new Request.Builder()
                .url(node.httpUri()
                        .orElseThrow()
                        .resolve("/v1/files/files/state")
                        .toString())
                .header("Authorization", "Bearer " + Credentials.root(SECRET).bearerToken())
                .header(GatewayRequest.VERSION, new VersionId(new UUID(7, 7)).toString())
                .header(GatewayRequest.FIRST_ATTEMPT, "true")
                .header(GatewayRequest.TIMEOUT, "10000")
                .put(RequestBody.create("first".getBytes(UTF_8)))
                .build();

        assertThat(statusOf(first)).isBetween(200, 201);
        assertThat(text("state")).isEqualTo("first");
    }
}
