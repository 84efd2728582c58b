package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/** Runs an S3 server on loopback: the S3 endpoint of a node in memory, or the program {@code minio} from the path. */
public final class LoopbackS3Server implements AutoCloseable {
    private static final String KEY_ID = "GK" + "1".repeat(24);
    private static final String SECRET = "2a".repeat(32);

    private final String url;
    private final Runnable stop;
    private final TargetLink link;

    private LoopbackS3Server(String url, Runnable stop) {
        this.url = url;
        this.stop = stop;
        this.link = new TargetLink(target(), new UnpausedClock(), Thread::new, new Random(0));
    }

    /**
     * @param kind {@code kepler} or {@code minio}
     * @param home an empty directory
     */
    public static LoopbackS3Server start(String kind, Path home) throws IOException {
        return switch (kind) {
            case "kepler" -> startKepler();
            case "minio" -> startMinio(home);
            default -> throw new IllegalArgumentException("'" + kind + "' is neither kepler nor minio");
        };
    }

    private static LoopbackS3Server startKepler() throws IOException {
        KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("s3", InMemoryNetwork.create())
                .s3(s3 -> s3.withPort(0))
                .build());
        Rights rights = Rights.NONE
                .with(Right.BUCKETS, Rights.EVERY_BUCKET)
                .with(Right.READ, Rights.EVERY_BUCKET)
                .with(Right.WRITE, Rights.EVERY_BUCKET);
        node.cluster()
                .admin()
                .accessKeys()
                .importKey(KEY_ID, SECRET, AccessKeyOptions.named("mirror").withRights(rights));
        return new LoopbackS3Server(
                "http://127.0.0.1:" + node.s3Uri().orElseThrow().getPort(), node::close);
    }

    private static LoopbackS3Server startMinio(Path home) throws IOException {
        String address;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = "127.0.0.1:" + free.getLocalPort();
        }
        ProcessBuilder builder = new ProcessBuilder("minio", "server", "--quiet", "--address", address, "data")
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("server.log").toFile());
        builder.environment()
                .putAll(Map.of(
                        "HOME", home.toString(),
                        "MINIO_CI_CD", "1",
                        "MINIO_UPDATE", "off",
                        "MINIO_BROWSER", "off",
                        "MINIO_CALLHOME_ENABLE", "off",
                        "MINIO_ROOT_USER", KEY_ID,
                        "MINIO_ROOT_PASSWORD", SECRET));
        Process minio = builder.start();
        LoopbackS3Server server = new LoopbackS3Server(
                "http://" + address, () -> minio.destroyForcibly().onExit().join());
        try {
            await("MinIO is ready")
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(() -> server.anonymousStatus("minio/health/cluster") == 200);
            return server;
        } catch (RuntimeException failure) {
            server.close();
            throw failure;
        }
    }

    public Target target() {
        return Target.s3("offsite", url, KEY_ID, SECRET);
    }

    /** The bucket keeps versions. */
    public void createBucket(String bucket) throws IOException {
        String enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
        S3Sender sender = senderTo(bucket);
        sender.headers(SiteRequest.of("PUT", ""));
        sender.headers(SiteRequest.of("PUT", "").withParameter("versioning", "").withBody(enabled.getBytes(UTF_8)));
    }

    /** Writes a plain object, as any S3 client does. */
    public void put(String bucket, String key, byte[] content, String type, Map<String, String> metadata)
            throws IOException {
        Map<String, String> headers = new HashMap<>(Map.of("content-type", type));
        metadata.forEach((name, value) -> headers.put("x-amz-meta-" + name, value));
        senderTo(bucket).headers(SiteRequest.of("PUT", key).withHeaders(headers).withBody(content));
    }

    /** The status of a GET without an access key. */
    public int anonymousStatus(String path) throws IOException {
        HttpURLConnection get =
                (HttpURLConnection) URI.create(url + "/" + path).toURL().openConnection(Proxy.NO_PROXY);
        try {
            return get.getResponseCode();
        } finally {
            get.disconnect();
        }
    }

    private S3Sender senderTo(String bucket) {
        return new S3Sender(link, S3Address.of(link.target().url(), bucket), bucket, S3Site.STALL);
    }

    @Override
    public void close() {
        link.close();
        stop.run();
    }
}
