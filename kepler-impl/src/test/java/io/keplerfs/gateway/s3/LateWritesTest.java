package io.keplerfs.gateway.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Holds up writes of every kind in their commits on the first node, lets their callers give up, and writes through another node. When
 * the first node gets through again, nothing may change.
 */
@Tag("long")
class LateWritesTest {
    private static final String SECRET = "correct horse battery staple";
    private static final String BUCKET = "box";
    private static final byte[] LATE = "late".getBytes(UTF_8);
    /** Goes into a chunk, and through a pipe. */
    private static final String LARGE = "x".repeat(100_000);

    private final List<KeplerNode> nodes = new ArrayList<>();
    private final ExecutorService callers = Executors.newCachedThreadPool();
    /** The prepares and accepts that the first node could not send. */
    private final Set<String> held = ConcurrentHashMap.newKeySet();
    /** The writes by the name of the file or bucket that they change. */
    private final Map<String, Callable<?>> writes = new TreeMap<>();
    /** The files that are written again after their writers have given up. */
    private final List<String> overwritten = new ArrayList<>();

    private volatile boolean holding;
    private KeplerCluster other;
    private Bucket files;

    @BeforeEach
    void start() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        for (int i = 0; i < 3; i++) {
            boolean first = i == 0;
            nodes.add(KeplerNode.start(KeplerOptions.inMemory("n" + i, network)
                    .transport(() -> first ? holdable(network.newTransport()) : network.newTransport())
                    .seeds(i == 0 ? List.of() : List.of("127.0.0.1:4000"))
                    .clusterSecret(SECRET)
                    .httpPort(0)
                    .s3(s3 -> s3.withPort(0))
                    .build()));
        }
        for (KeplerNode node : nodes) {
            assertThat(node.awaitRedundant(3, Duration.ofMinutes(1))).isTrue();
        }
        other = nodes.get(1).cluster();
        files = other.createBucket(BUCKET);
        files.put("source", LATE);
        files.put("large-source", LARGE.getBytes(UTF_8));
    }

    private Transport holdable(Transport real) {
        return Reflection.newProxy(Transport.class, (proxy, method, arguments) -> {
            if (holding && method.getName().equals("call")) {
                ByteBuffer head = ((Message) arguments[2]).head().duplicate();
                byte kind = head.get(head.position());
                if (kind == MessageKind.PREPARE.request().toBytes()[0]
                        || kind == MessageKind.ACCEPT.request().toBytes()[0]) {
                    held.add(ISO_8859_1.decode(head).toString());
                    return failedFuture(new IOException("held up"));
                }
            }
            return method.invoke(real, arguments);
        });
    }

    @AfterEach
    void stop() {
        callers.shutdownNow();
        nodes.forEach(KeplerNode::close);
    }

    @Test
    void aClientOfTheS3PortLeaves() throws Exception {
        S3Client s3 = s3();
        List<S3Client.Connection> connections = new ArrayList<>();
        Map<String, String> requests = new TreeMap<>();
        requests.put(file("small-put"), text(s3.put("box/small-put"), "late"));
        requests.put(file("large-put"), text(s3.put("box/large-put"), LARGE));
        requests.put(file("one-delete"), s3.delete("box/one-delete").head());
        requests.put(
                file("batch-delete"),
                text(s3.post("box?delete"), "<Delete><Object><Key>batch-delete</Key></Object></Delete>"));
        requests.put(
                file("small-copy"),
                s3.put("box/small-copy")
                        .header("x-amz-copy-source", "box/source")
                        .head());
        requests.put(
                file("large-copy"),
                s3.put("box/large-copy")
                        .header("x-amz-copy-source", "box/large-source")
                        .head());
        String upload = "box/completion?uploadId="
                + s3.post("box/completion?uploads").send().isOk().text("UploadId");
        String etag =
                s3.put(upload + "&partNumber=1").body("late").send().isOk().header("ETag");
        requests.put(
                file("completion"),
                text(
                        s3.post(upload),
                        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag
                                + "</ETag></Part></CompleteMultipartUpload>"));
        String tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>late</Value></Tag></TagSet></Tagging>";
        requests.put(file("object-tags"), text(s3.put("box/object-tags?tagging"), tags));
        requests.put(bucket("bucket-tags"), text(s3.put("bucket-tags?tagging"), tags));
        requests.put(bucket("gone-bucket"), s3.delete("gone-bucket").head());
        requests.put("new-bucket", s3.put("new-bucket").head());
        requests.forEach((name, request) -> {
            S3Client.Connection connection = s3.connect();
            connections.add(connection);
            writes.put(name, () -> connection.say(request));
        });

        assertNothingChangesAfter(() -> {
            for (S3Client.Connection connection : connections) {
                connection.close();
            }
        });
    }

    @Test
    void aClientOfTheHttpPortLeaves() throws Exception {
        KeplerCluster remote = KeplerCluster.connect(url(), Credentials.root(SECRET));
        addWritesOfTheApi(remote);

        assertNothingChangesAfter(remote);
    }

    @Test
    @Tag("promise")
    void theThreadOfAnApplicationIsInterrupted() throws Exception {
        addWritesOfTheApi(nodes.get(0).cluster());

        assertNothingChangesAfter(() -> {
            callers.shutdownNow();
            assertThat(callers.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        });
    }

    @Test
    void aClientThatClosesOnlyItsHalfIsServedOnBothPorts() throws Exception {
        S3Client s3 = s3();
        String nativePut = "PUT /v1/files/box/http HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
                + Credentials.root(SECRET).bearerToken() + "\r\nContent-Length: 4\r\n\r\nhalf";
        try (S3Client.Connection toS3 = s3.connect();
                S3Client.Connection toHttp = new S3Client(URI.create(url()), "", "").connect()) {
            holding = true;
            toS3.say(text(s3.put("box/s3"), "half")).socket().shutdownOutput();
            toHttp.say(nativePut).socket().shutdownOutput();
            for (S3Client.Connection connection : List.of(toS3, toHttp)) {
                assertThat(connection.in().readNBytes(6)).asString(UTF_8).isEqualTo("HTTP/1");
            }
            holding = false;

            for (S3Client.Connection connection : List.of(toS3, toHttp)) {
                assertThat(connection.in().readAllBytes()).asString(UTF_8).startsWith(".1 200 ");
            }
        }
        assertThat(files.get("s3")).asString(UTF_8).isEqualTo("half");
        assertThat(files.get("http")).asString(UTF_8).isEqualTo("half");
    }

    private void addWritesOfTheApi(KeplerCluster cluster) throws IOException {
        Bucket bucket = cluster.bucket(BUCKET);
        writes.put(file("small-put"), () -> bucket.put("small-put", LATE));
        writes.put(file("large-put"), () -> bucket.put("large-put", LARGE.getBytes(UTF_8)));
        writes.put(file("one-delete"), () -> bucket.delete("one-delete"));
        writes.put(file("small-copy"), () -> bucket.copy("source", "small-copy", PutOptions.defaults()));
        writes.put(file("large-copy"), () -> bucket.copy("large-source", "large-copy", PutOptions.defaults()));
        PartUpload upload = bucket.partUploads().begin("completion", Optional.empty(), PutOptions.defaults());
        upload.put(1, new ByteArrayInputStream(LATE), PutOptions.defaults());
        writes.put(file("completion"), () -> upload.complete(PutOptions.defaults()));
        files.put("new-notes", LATE);
        writes.put("new-notes", () -> bucket.annotate("new-notes", Optional.empty(), notes -> notes.withTag("late")));
        FileInfo version = files.put("one-version", LATE);
        writes.put(
                "one-version",
                () -> bucket.versions().delete("one-version", version.version(), DeleteOptions.defaults()));
        writes.put(
                bucket("new-settings"),
                () -> cluster.changeBucket(
                        "new-settings", settings -> settings.withVersioning(BucketSettings.Versioning.ON)));
        writes.put(bucket("gone-bucket"), () -> {
            cluster.deleteBucket("gone-bucket");
            return true;
        });
        writes.put("new-bucket", () -> cluster.createBucket("new-bucket"));
        AccessKeys keys = ClusterAdmin.of(cluster).accessKeys();
        writes.put(
                "new-access-key",
                () -> keys.importKey("new-access-key", SECRET.replace(' ', '-'), AccessKeyOptions.named("late")));
    }

    private void assertNothingChangesAfter(AutoCloseable givingUp) throws Exception {
        holding = true;
        writes.values().forEach(callers::submit);
        await().untilAsserted(() -> assertThat(writes.keySet())
                .allMatch(name -> held.stream().anyMatch(request -> request.contains(name))));
        givingUp.close();
        await().until(() -> nodes.get(0).measures().stream()
                .anyMatch(measure -> measure.name().equals("kepler_http_requests_in_flight") && measure.value() == 0));
        for (String key : overwritten) {
            files.put(key, "later".getBytes(UTF_8));
        }
        List<Object> acknowledged = state();

        holding = false;
        nodes.get(0).close(); // lets the running calls end first

        assertThat(state()).containsExactlyElementsOf(acknowledged);
    }

    private List<Object> state() throws IOException {
        List<Object> state = new ArrayList<>(other.buckets());
        state.addAll(ClusterAdmin.of(other).accessKeys().list());
        for (String name : writes.keySet()) {
            state.add(files.find(name));
        }
        return state;
    }

    private String file(String key) throws IOException {
        files.put(key, "first".getBytes(UTF_8));
        overwritten.add(key);
        return key;
    }

    private String bucket(String name) throws IOException {
        return other.createBucket(name).name();
    }

    private String url() {
        return nodes.get(0).httpUri().orElseThrow().toString();
    }

    private S3Client s3() throws IOException {
        String secret = "the-secret-of-the-operator";
        ClusterAdmin.of(nodes.get(0).cluster())
                .accessKeys()
                .importKey(
                        "operator",
                        secret,
                        AccessKeyOptions.named("operator")
                                .withRights(Rights.NONE
                                        .with(Right.BUCKETS, Rights.EVERY_BUCKET)
                                        .with(Right.READ, Rights.EVERY_BUCKET)
                                        .with(Right.WRITE, Rights.EVERY_BUCKET)
                                        .with(Right.OPERATE, Rights.EVERY_BUCKET)));
        return new S3Client(nodes.get(0).s3Uri().orElseThrow(), "operator", secret);
    }

    private static String text(S3Client.Request request, String body) {
        return request.body(body).head() + body;
    }
}
