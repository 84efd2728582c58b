package io.keplerfs.gateway.s3.call;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploads;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.KeyCache;
import io.keplerfs.access.KnownBuckets;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.cluster.monitor.TrafficMeter;
import io.keplerfs.gateway.http.TestLimits;
import io.keplerfs.gateway.http.TestTimeouts;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Gateway;
import io.keplerfs.gateway.s3.permission.BucketAccess;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.web.WebOptions;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.gateway.web.message.TrustedProxies;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.S3Options;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs an endpoint of its own, on a store that fails as the test says. */
class FailingStoreTest {
    private static final BucketInfo PUBLIC = new BucketInfo(
            "box", Instant.EPOCH, BucketSettings.DEFAULTS.withNote(BucketAccess.ACL, "FULL_CONTROL:*all"));

    private static final String HEX = "0123456789abcdef0123456789abcdef";

    private static final FileInfo SOURCE = new FileInfo(
            "box",
            "a",
            0,
            VersionId.notBefore(1, 2),
            "text/plain",
            Map.of(),
            Instant.EPOCH,
            Optional.empty(),
            Notes.NONE.with("s3.acl", "READ:*all"),
            false);

    private final CompletableFuture<FileInfo> copied = new CompletableFuture<>();
    private volatile CompletableFuture<BucketInfo> bucket = completedFuture(PUBLIC);
    private final CompletableFuture<Boolean> deleted = new CompletableFuture<>();
    private volatile CompletableFuture<?> recentPolicy = completedFuture(null);
    private final AtomicInteger lookups = new AtomicInteger();
    private final AtomicLong skippedNanos = new AtomicLong();
    private final WebServer server = newServer();
    private final S3Client client;
    private final S3Client root;

    FailingStoreTest() throws IOException {
        FileSnapshot source =
                fake(FileSnapshot.class, Map.of("info", () -> SOURCE, "stream", InputStream::nullInputStream));
        Bucket files = fake(
                Bucket.class,
                Map.of(
                        "deleteAsync",
                        () -> deleted,
                        "snapshotAsync",
                        () -> completedFuture(source),
                        "putAsync",
                        () -> copied,
                        "partUploads",
                        () -> fake(PartUploads.class, Map.of("get", this::uploadThatLosesItsOwners))));
        Supplier<?> lookup = () -> {
            lookups.incrementAndGet();
            return bucket;
        };
        KeplerCluster cluster = fake(KeplerCluster.class, Map.of("bucket", () -> files, "bucketInfoAsync", lookup));
        Authenticator noKeys = new Authenticator(
                new KeyCache(new SimProcess(new SimLoop(0), 0), CompletableFuture::new),
                InstantSource.system(),
                Optional::empty,
                true);
        noKeys.useBuckets(() -> new KnownBuckets() {
            @Override
            public CompletableFuture<?> requireRecentPolicy(String name) {
                return recentPolicy;
            }
        });
        int port = new S3Gateway(
                        server,
                        S3Options.DEFAULT.withPort(0),
                        cluster,
                        (bucket, webhooks) -> new CompletableFuture<>(),
                        noKeys,
                        () -> 0,
                        new Random(0),
                        keys(),
                        false)
                .listen();
        client = new S3Client(URI.create("http://127.0.0.1:" + port), "", "");
        noKeys.useSecrets(List.of("correct horse battery staple"));
        root = client.withKey("root", noKeys.validKeys("root").get(0).secret());
    }

    private static <T> T fake(Class<T> type, Map<String, Supplier<?>> results) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals("deleteBatchAsync")
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : Objects.requireNonNull(results.get(method.getName()), method.getName())
                                .get()));
    }

    private WebServer newServer() {
        TestLimits limits = TestLimits.defaults()
                .withTimeouts(TestTimeouts.defaults()
                        .withBodySilence(Duration.ofMillis(100))
                        .withDrain(Duration.ZERO));
        return new WebServer(
                new WebOptions(
                        "127.0.0.1",
                        Optional.empty(),
                        "node-a",
                        Thread::new,
                        () -> System.nanoTime() + skippedNanos.get(),
                        InstantSource.system(),
                        limits.chosen(),
                        TrustedProxies.NONE),
                new TrafficMeter());
    }

    @AfterEach
    void close() {
        server.close();
    }

    private S3Answer after(Exception failure) {
        bucket = failedFuture(failure);
        return client.get("box").send();
    }

    private static WrappingKeys keys() {
        WrappingKeys keys = new WrappingKeys(
                Optional.of(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES")))),
                new SplittableRandom(1));
        keys.loadOn(Runnable::run).join();
        return keys;
    }

    @Test
    void everyOutcomeOfTheStoreHasItsError() {
        after(new UnavailableException("too few nodes"))
                .isError(S3Error.SLOW_DOWN)
                .hasHeader("Retry-After", "1");
        after(UnavailableException.noSpace("disks are full", null)).isError(S3Error.INSUFFICIENT_STORAGE);
        after(new IndeterminateException("it may still appear", VersionId.notBefore(1, 2)))
                .isError(S3Error.INTERNAL_ERROR);
        after(new CorruptFileException("no good copy")).isError(S3Error.INTERNAL_ERROR);
        after(new ForbiddenException("held")).isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void anOutdatedGrantAllowsNothing() {
        client.head("box").send().isOk();

        recentPolicy = CompletableFuture.failedFuture(new UnavailableException("too few nodes"));

        client.get("box/a").send().isError(S3Error.SLOW_DOWN);
    }

    @Test
    void aCompletionThatMayStillAppearIsNeverReportedAsUndone() {
        client.post("box/b?uploadId=" + HEX)
                .body("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + HEX
                        + "</ETag></Part></CompleteMultipartUpload>")
                .send()
                .isError(S3Error.INTERNAL_ERROR);

        assertThat(skippedNanos).hasPositiveValue();
    }

    /** Each attempt to complete it takes long and stays in doubt. From the first one on, its state cannot be read. */
    private PartUpload uploadThatLosesItsOwners() {
        PartUploadInfo open = new PartUploadInfo(
                "b",
                HEX,
                PartUploadInfo.State.OPEN,
                Optional.empty(),
                "text/plain",
                Map.of(),
                Optional.empty(),
                Instant.EPOCH,
                Notes.NONE);
        return fake(
                PartUpload.class,
                Map.of(
                        "infoAsync",
                                () -> skippedNanos.get() == 0
                                        ? completedFuture(open)
                                        : failedFuture(new UnavailableException("too few nodes")),
                        "partsAsync",
                                () -> completedFuture(
                                        List.of(new PartInfo(1, 1, HEX, Optional.empty(), Instant.EPOCH))),
                        "completeAsync",
                                () -> {
                                    skippedNanos.addAndGet(RepeatedWrite.LONGEST.toNanos());
                                    return failedFuture(
                                            new IndeterminateException("it may still appear", SOURCE.version()));
                                }));
    }

    @Test
    void theCauseOfAnUnexpectedFailureIsOnlyInTheLog() {
        S3Answer answer = after(new IllegalStateException("for operators")).isError(S3Error.INTERNAL_ERROR);

        assertThat(answer.text("Message"))
                .contains(answer.header("x-amz-request-id"))
                .doesNotContain("for operators");
    }

    @Test
    void aSilentClientGetsATimeout() {
        client.post("box?delete").header("Content-Length", "10").send().isError(S3Error.REQUEST_TIMEOUT);
    }

    @Test
    void strangersThatLeaveCannotPileUpLookupsOfBuckets() throws IOException {
        bucket = new CompletableFuture<>();
        for (int i = 0; i < S3Context.MOST_ANONYMOUS_LOOKUPS; i++) {
            try (S3Client.Connection leaving = client.connect()) {
                leaving.say(client.get("box").head());
            }
        }
        await().until(() -> lookups.get() == S3Context.MOST_ANONYMOUS_LOOKUPS);
        client.get("box").send().isError(S3Error.SLOW_DOWN);

        bucket.complete(PUBLIC);

        client.head("box").send().isOk();
    }

    @Test
    @Tag("long")
    void aClientGetsSignsOfLifeDuringLongWork() throws IOException {
        String keys = "<Delete><Object><Key>a</Key></Object></Delete>";
        try (S3Client.Connection connection = client.connect()) {
            connection.say(client.post("box?delete").body(keys).head() + keys);
            S3Answer head = S3Answer.read(connection.in(), false).isOk().lacksHeader("Content-Length");

            deleted.complete(true);

            new S3Answer(200, head.headers(), connection.in().readAllBytes()).has("Deleted/Key", "a");
        }
    }

    @Test
    @Tag("long")
    void aSlowCopyNamesItsEncryptionAndHasItsErrorInTheBody() throws IOException {
        try (S3Client.Connection connection = client.connect()) {
            connection.say(root.put("box/b")
                    .headers("x-amz-copy-source", "box/a", "x-amz-server-side-encryption", "AES256")
                    .head());
            S3Answer head =
                    S3Answer.read(connection.in(), false).isOk().hasHeader("x-amz-server-side-encryption", "AES256");

            copied.completeExceptionally(new UnavailableException("too few nodes"));

            new S3Answer(200, head.headers(), connection.in().readAllBytes()).has("Code", "SlowDown");
        }
    }
}
