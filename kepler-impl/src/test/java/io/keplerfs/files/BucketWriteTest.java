package io.keplerfs.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.ContentWriter;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.PartBuffer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Writes through a stream, on an embedded node and through the remote client, as one put and in parts. */
@Tag("long")
class BucketWriteTest {
    private static final int IN_PARTS = PartBuffer.MEMORY_BYTES + 1;

    private static RealGateways cluster;
    private static KeplerCluster remote;

    @BeforeAll
    static void start() throws Exception {
        cluster = RealGateways.withSecret(1);
        remote = KeplerCluster.connect(cluster.url(0), RealGateways.ROOT);
    }

    @AfterAll
    static void stop() {
        remote.close();
        cluster.close();
    }

    static Object[][] waysAndSizes() {
        return new Object[][] {{"embedded", 5}, {"embedded", IN_PARTS}, {"remote", 5}, {"remote", IN_PARTS}};
    }

    private static KeplerCluster through(String way) {
        return way.equals("remote") ? remote : cluster.nodes.get(0).cluster();
    }

    private static Bucket bucket(String test, String way, int size) throws IOException {
        return through(way).createBucket(test + "-" + way + "-" + size);
    }

    private static byte[] random(int size) {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        return content;
    }

    @ParameterizedTest
    @MethodSource("waysAndSizes")
    @CsvSource({"embedded, 0", "remote, 0", "embedded, " + PartBuffer.MEMORY_BYTES})
    void theFileAppearsWhenTheFunctionReturnsAndNotAtClose(String way, int size) throws IOException {
        Bucket bucket = bucket("commit", way, size);
        byte[] content = random(size);
        List<OutputStream> kept = new ArrayList<>();

        FileInfo file = bucket.write("a.pdf", out -> {
            out.write(content);
            out.close();
            kept.add(out);
            assertThat(bucket.exists("a.pdf")).isFalse();
        });

        assertThat(file.contentType()).isEqualTo("application/pdf");
        assertThat(Arrays.mismatch(bucket.get("a.pdf"), content)).isEqualTo(-1);
        assertThatThrownBy(() -> kept.get(0).write(1)).hasMessageContaining("stored already");
    }

    @ParameterizedTest
    @MethodSource("waysAndSizes")
    void aZipThatFailsHalfwayLeavesTheOldFileAndNoUpload(String way, int size) throws IOException {
        Bucket bucket = bucket("throw", way, size);
        bucket.put("a.zip", "old".getBytes(UTF_8));
        IllegalStateException failure = new IllegalStateException("the database has gone");

        assertThatThrownBy(() -> bucket.write("a.zip", out -> {
                    try (ZipOutputStream zip = new ZipOutputStream(out)) {
                        zip.setLevel(0);
                        zip.putNextEntry(new ZipEntry("first"));
                        zip.write(new byte[size]);
                        throw failure;
                    }
                }))
                .isSameAs(failure);

        assertThat(new String(bucket.get("a.zip"), UTF_8).equals("old")).isTrue();
        await().until(() -> !bucket.partUploads().list("").iterator().hasNext());
    }

    @ParameterizedTest
    @MethodSource("waysAndSizes")
    void theOptionsCountAndARetryWritesOnce(String way, int size) throws IOException {
        Bucket bucket = bucket("options", way, size);
        through(way).changeBucket(bucket.name(), old -> old.withVersioning(BucketSettings.Versioning.ON));
        VersionId id = VersionId.notBefore(System.currentTimeMillis(), size);
        List<Long> progress = new ArrayList<>();
        PutOptions options = PutOptions.ifAbsent()
                .withContentType("text/csv")
                .withMetadata("owner", "42")
                .withProgress((done, total) -> progress.add(done));
        ContentWriter writer = out -> out.write(new byte[size]);

        FileInfo file = bucket.write("a.pdf", options.withVersion(id), writer);

        assertThat(file.version()).isEqualTo(id);
        assertThat(file.contentType()).isEqualTo("text/csv");
        assertThat(file.metadata()).isEqualTo(Map.of("owner", "42"));
        assertThat(progress).isSorted().endsWith((long) size);
        assertThat(bucket.write("a.pdf", options.retryOf(id), writer).version()).isEqualTo(id);
        assertThatThrownBy(() -> bucket.write("a.pdf", options, writer))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @ParameterizedTest
    @MethodSource("waysAndSizes")
    void aConditionIsCheckedAtTheCommit(String way, int size) throws IOException {
        Bucket bucket = bucket("race", way, size);

        assertThatThrownBy(() -> bucket.write("a", PutOptions.ifAbsent(), out -> {
                    out.write(new byte[size]);
                    bucket.put("a", new byte[1]);
                }))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(bucket.get("a")).hasSize(1);
    }

    @ParameterizedTest
    @MethodSource("waysAndSizes")
    void aFastWriteHasAnySize(String way, int size) throws IOException {
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);

        assertThat(bucket("fast", way, size)
                        .write("a", fast, out -> out.write(new byte[size]))
                        .sizeBytes())
                .isEqualTo(size);
    }

    @Test
    void aFailureThatTheFunctionSwallowsStillFailsTheCall() throws IOException {
        Bucket late = remote.bucket("late");

        assertThatThrownBy(() -> late.write("a", out -> {
                    new PrintStream(out, false, UTF_8).write(new byte[IN_PARTS], 0, IN_PARTS);
                    remote.createBucket("late");
                }))
                .isInstanceOf(NotFoundException.class);
        assertThat(late.exists("a")).isFalse();
    }

    @Test
    void aRemoteWriteOutlivesTheGatewayThatTookItsFirstPart() throws Exception {
        try (RealGateways four = RealGateways.withSecret(4);
                KeplerCluster client = KeplerCluster.connect(four.url(0) + "," + four.url(1), RealGateways.ROOT)) {
            byte[] content = random(IN_PARTS);

            client.bucket("box").write("a", out -> {
                out.write(content);
                four.nodes.get(0).close();
            });

            assertThat(Arrays.mismatch(four.nodes.get(3).cluster().bucket("box").get("a"), content))
                    .isEqualTo(-1);
        }
    }
}
