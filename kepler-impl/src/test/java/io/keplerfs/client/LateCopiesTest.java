package io.keplerfs.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
    private final List<Integer> firstStatuses = new CopyOnWriteArrayList<>();
    /** The statuses of copies that were sent right after the first answer. */
    private final List<Integer> secondStatuses = new CopyOnWriteArrayList<>();

    private boolean repeatsAtOnce;
    private HttpServer receiver;
    private KeplerNode node;
    private KeplerCluster remote;
    private Bucket direct;

    @BeforeEach
    void start() throws IOException {
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        receiver.start();
        Target hook = Target.webhook(
                "hook", "http://127.0.0.1:" + receiver.getAddress().getPort() + "/", SECRET);
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .clusterSecret(SECRET)
                .targets(List.of(hook))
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
        receiver.stop(0);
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
            Response response = chain.proceed(request);
            firstStatuses.add(response.code());
            if (repeatsAtOnce) {
                secondStatuses.add(statusOf(recorded.get(recorded.size() - 1)));
            }
            return response;
        }
        return chain.proceed(request);
    }

    /** Sends the copies in their order. The outcome of a request is unknown once a later one of its slot has replaced it. */
    private void assertSameAnswers() throws IOException {
        assertThat(secondStatuses).isNotEmpty().isEqualTo(firstStatuses);
        for (int at = 0; at < recorded.size(); at++) {
            assertThat(statusOf(recorded.get(at))).as("%s", recorded.get(at)).isIn(firstStatuses.get(at), 504);
        }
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
    void aCopyOfAChangeOfNotesGetsItsFirstAnswer() throws IOException {
        repeatsAtOnce = true;
        FileInfo plain = direct.put("noted", new byte[3]);
        Bucket files = remote.bucket("files");
        files.annotate("noted", Optional.empty(), notes -> notes.with("color", "red"));
        assertThatThrownBy(() -> files.versions().replaceNotes(plain, Notes.NONE.with("color", "blue"), false))
                .isInstanceOf(PreconditionFailedException.class);
        assertSameAnswers();

        direct.annotate("noted", Optional.empty(), notes -> Notes.NONE);
        assertSameAnswers();
        assertThat(direct.find("noted").orElseThrow().notes()).isEqualTo(Notes.NONE);

        direct.put("noted", new byte[5]);
        try (Response response = http.newCall(recorded.get(0)).execute()) {
            assertThat(response.body().string()).contains(plain.version().toString(), "\"sizeBytes\":3", "red");
        }
    }

    @Test
    void aChangeOfNotesThatTheQuotaHasRefusedStaysRefused() throws IOException {
        repeatsAtOnce = true;
        Quotas quotas = ClusterAdmin.of(node.cluster()).quotas();
        direct.put(
                "folder/",
                new byte[0],
                PutOptions.defaults()
                        .withContentType(ReservedKeys.MARKER_TYPE)
                        .withNotes(new Notes("", ReservedKeys.IMPLICIT_MARKER_NOTES, Hold.NONE)));
        direct.put("only", new byte[1]);
        quotas.set("files", Quota.NONE.withFiles(1));
        quotas.count("files");
        assertThatThrownBy(() -> remote.bucket("files")
                        .annotate("folder/", Optional.empty(), notes -> notes.with("text", "x".repeat(3000))))
                .isInstanceOf(ForbiddenException.class);
        quotas.set("files", Quota.NONE);

        assertSameAnswers();
    }

    @Test
    void aCopyOfAChangeOfABucketGetsItsFirstAnswer() throws IOException {
        repeatsAtOnce = true;
        KeplerCluster embedded = node.cluster();
        BucketInfo plain = embedded.bucketInfo("files");
        direct.put("keeps", new byte[1]);
        remote.changeBucket("files", settings -> settings.withNote("color", "red"));
        assertThatThrownBy(() -> remote.replaceSettings(plain, plain.settings().withNote("color", "blue")))
                .isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> remote.deleteBucket("files")).isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> remote.deleteBucket("later")).isInstanceOf(NotFoundException.class);
        remote.createBucket("brief");
        remote.changeBucket("brief", settings -> settings.withNote("color", "red"));
        remote.deleteBucket("brief");
        assertSameAnswers();

        direct.delete("keeps");
        embedded.changeBucket("files", settings -> plain.settings());
        embedded.createBucket("later");
        assertSameAnswers();
        assertThat(embedded.buckets()).extracting(BucketInfo::name).containsExactly("files", "later");
        assertThat(embedded.bucketInfo("files")).isEqualTo(plain);
    }

    @Test
    void copiesOfCommandsDoNotUndoLaterOnes() throws IOException {
        repeatsAtOnce = true;
        ClusterAdmin admin = ClusterAdmin.of(node.cluster());
        ClusterAdmin operator = ClusterAdmin.of(remote);
        operator.upgrade().hold();
        operator.repair().throttle(1_000_000);
        assertThat(operator.mirrors().remove("files", "hook")).isFalse();
        operator.mirrors().addWebhook("files", "hook", List.of(EventFilter.ALL));
        operator.mirrors().pause("files", "hook");
        admin.upgrade().resume();
        admin.repair().throttle(2_000_000);
        admin.mirrors().resume("files", "hook");

        assertSameAnswers();
        assertThat(admin.upgrade().status().held()).isFalse();
        assertThat(admin.repair().status().nodes().get(0).bandwidthBytesPerSecond())
                .isEqualTo(2_000_000);
        assertThat(admin.mirrors().list())
                .singleElement()
                .extracting(FollowerStatus::state)
                .isNotEqualTo(FollowerStatus.State.PAUSED);
    }

    @Test
    void aCopyDoesNotBringBackASecret() throws IOException {
        ClusterKeys secrets = NodeMaintenance.of(remote).keys();
        secrets.remove(secrets.add("Zq4Lm8Xc2Vb7Nh5Jk9Pw3Rt6Ys1Df0Ga").fingerprint());

        assertThat(statusOf(recorded.get(0))).isEqualTo(504);
        assertThat(secrets.list()).hasSize(1);
    }

    @Test
    void copiesLeaveAnUploadAlone() throws IOException {
        repeatsAtOnce = true;
        PartUpload upload = remote.bucket("files").beginParts("joined", PutOptions.defaults());
        assertThatThrownBy(() -> upload.complete(PutOptions.defaults())).isInstanceOf(InvalidRequestException.class);
        upload.put(1, "first".getBytes(UTF_8));
        PartUpload same = direct.partUploads().get("joined", upload.id());
        same.put(1, "later".getBytes(UTF_8));

        assertSameAnswers();
        assertThat(direct.partUploads().listPage(ListOptions.prefix("")).uploads())
                .hasSize(1);
        same.complete(PutOptions.defaults());
        assertThat(text("joined")).isEqualTo("later");
        assertThat(List.of(statusOf(recorded.get(1)), statusOf(recorded.get(2))))
                .containsExactly(409, 504);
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
