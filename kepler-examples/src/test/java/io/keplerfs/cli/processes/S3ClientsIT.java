package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs a session of each real client against one cluster, over HTTP through node-a and over TLS through node-c. The sessions of
 * programs are the scripts in {@code src/test/s3-clients}.
 *
 * <p>Each client has one session in a plain bucket, over TLS, and the same in an encrypted one, over HTTP. {@code -Dencrypted=HTTPS} swaps
 * them.
 *
 * <p>The scripts also run against other endpoints.
 */
@Tag("long")
class S3ClientsIT {
    private static final Path SCRIPTS = Path.of("src", "test", "s3-clients").toAbsolutePath();

    private static final Scheme ENCRYPTED = Scheme.valueOf(System.getProperty("encrypted", "HTTP"));

    enum Scheme {
        HTTP,
        HTTPS
    }

    @TempDir
    private static Path home;

    private static SelfSignedCertificate certificate;
    private static S3Daemons cluster;

    @TempDir
    private Path work;

    @BeforeAll
    static void start() throws Exception {
        certificate = SelfSignedCertificate.createIn(home);
        Path keys = Files.write(
                home.resolve("keys"), List.of("default " + "A".repeat(42) + "E=", "other " + "B".repeat(42) + "E="));
        Daemons daemons = Daemons.prepare(
                home, 3, Map.of("CLUSTER_SECRET", "correct horse battery staple", "S3_KEY_FILE", keys.toString()));
        daemons.all().forEach(Daemon::withFastCrypto);
        certificate.giveTo(daemons.c());
        cluster = S3Daemons.start(daemons);
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
            assertThat(cluster.daemons().all())
                    .allSatisfy(node -> assertThat(node.log()).doesNotContain(" ERROR "));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("gate")
    void theAwsCliCopiesSyncsPresignsAndReadsAnOldVersion(Scheme scheme) throws Exception {
        runScript(scheme, "aws", "curl");
    }

    @ParameterizedTest
    @EnumSource
    void s3cmdSyncsMovesAndPublishes(Scheme scheme) throws Exception {
        runScript(scheme, "s3cmd", "curl");
    }

    @ParameterizedTest
    @EnumSource
    void rcloneSyncsAndChecks(Scheme scheme) throws Exception {
        runScript(scheme, "rclone");
    }

    @ParameterizedTest
    @EnumSource
    void resticBacksUpChecksAndRestores(Scheme scheme) throws Exception {
        runScript(scheme, "restic");
    }

    @ParameterizedTest
    @EnumSource
    void s3fsWritesRenamesAndChangesFiles(Scheme scheme) throws Exception {
        ToolCheck.require(Files.isWritable(Path.of("/dev/fuse")), "s3fs needs FUSE, and /dev/fuse is not writable");
        runScript(scheme, "s3fs", "rclone", "fusermount");
    }

    @ParameterizedTest
    @EnumSource
    void theBlockingAwsSdkWorks(Scheme scheme) throws Exception {
        new AwsSdkSession(endpoint(scheme), certificate, bucket("aws-blocking", scheme))
                .runBlocking(() -> prepare("aws-blocking", scheme));
    }

    @ParameterizedTest
    @EnumSource
    void theAsynchronousAwsSdkWorks(Scheme scheme) throws Exception {
        new AwsSdkSession(endpoint(scheme), certificate, bucket("aws-async", scheme))
                .runAsync(() -> prepare("aws-async", scheme));
    }

    @ParameterizedTest
    @EnumSource
    void theMinioSdkWorks(Scheme scheme) throws Exception {
        new MinioSession(endpoint(scheme), certificate, bucket("minio", scheme)).run(() -> prepare("minio", scheme));
    }

    private static S3Endpoint endpoint(Scheme scheme) {
        return cluster.endpoint(
                scheme == Scheme.HTTP
                        ? cluster.daemons().a()
                        : cluster.daemons().c());
    }

    private static String bucket(String client, Scheme scheme) {
        return client + "-" + scheme.name().toLowerCase(Locale.ROOT);
    }

    /** Does what {@code kepler buckets --encrypt} does, once the client has created its bucket. */
    private static void prepare(String client, Scheme scheme) {
        if (scheme == ENCRYPTED) {
            String key = client.startsWith("s3") ? "other" : "default";
            try (KeplerCluster operator = cluster.daemons().a().connect()) {
                operator.changeBucket(bucket(client, scheme), settings -> settings.withEncryption(key));
                Bucket bucket = operator.bucket(bucket(client, scheme));
                assertThat(bucket.put("trial", new byte[1]).isEncrypted()).isTrue();
                bucket.delete("trial");
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }

    private void runScript(Scheme scheme, String client, String... otherTools) throws Exception {
        Stream.concat(Stream.of(client), Stream.of(otherTools)).forEach(ToolCheck::program);
        Path log = work.resolve("session.log");
        ProcessBuilder builder = new ProcessBuilder(
                        "sh", SCRIPTS.resolve(client + ".sh").toString())
                .directory(work.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        // The user's own keys, proxies and settings stay out.
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(variables(endpoint(scheme), bucket(client, scheme)));
        Process script = builder.start();
        try {
            await().atMost(Daemons.PATIENCE).until(() -> Files.exists(work.resolve("created")) || !script.isAlive());
            if (script.isAlive()) {
                prepare(client, scheme);
            }
            script.getOutputStream().close();
            boolean ended = script.waitFor(Daemons.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertThat(ended && script.exitValue() == 0)
                    .withFailMessage("%s.sh has failed:%n%s", client, Files.readString(log))
                    .isTrue();
        } finally {
            script.descendants().forEach(ProcessHandle::destroyForcibly);
            script.destroy();
        }
    }

    private Map<String, String> variables(S3Endpoint endpoint, String bucket) {
        return Map.of(
                "HOME", work.toString(),
                "AWS_EC2_METADATA_DISABLED", "true",
                "S3_URL", endpoint.url().toString(),
                "AWS_ACCESS_KEY_ID", endpoint.keyId(),
                "AWS_SECRET_ACCESS_KEY", endpoint.secret(),
                "CA_FILE", certificate.file().toString(),
                "BUCKET", bucket);
    }
}
