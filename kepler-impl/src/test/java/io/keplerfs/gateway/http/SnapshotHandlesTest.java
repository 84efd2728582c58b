package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static io.keplerfs.gateway.http.RealGateways.SECRET;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.Right;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.spring.KeplerResource;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A remote client reads a version on after its file was replaced or deleted, and nobody else can. */
class SnapshotHandlesTest {
    private static final GetOptions GET = GetOptions.defaults();
    private static final int CHUNK_BYTES = 256 << 10;

    private static RealGateways cluster;
    private static KeplerCluster remote;

    @BeforeAll
    static void start() throws Exception {
        cluster = new RealGateways(
                1,
                options -> options.clusterSecret(SECRET)
                        .chunkSizeBytes(CHUNK_BYTES)
                        .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES")))));
        cluster.nodes.get(0).cluster().createBucket("secret", BucketSettings.DEFAULTS.withEncryption());
        remote = KeplerCluster.connect(
                cluster.url(0), cluster.key(Right.READ, "*").credentials());
    }

    @AfterAll
    static void stop() {
        remote.close();
        cluster.close();
    }

    private static Bucket embedded(String bucket) {
        return cluster.nodes.get(0).cluster().bucket(bucket);
    }

    private static byte[] put(Bucket bucket, String key, int size) throws IOException {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        bucket.put(key, content);
        return content;
    }

    private static void assertRest(InputStream in, byte[] content, int from) throws IOException {
        try (in) {
            assertThat(Arrays.mismatch(in.readAllBytes(), Arrays.copyOfRange(content, from, content.length)))
                    .isEqualTo(-1);
        }
    }

    private static String handleOf(String file, Credentials key) throws IOException {
        return cluster.get(0, "/v1/files/" + file + "?show=snapshot", key)
                .json()
                .get("handle")
                .getAsString();
    }

    private static Answer read(RealGateways at, String file, Credentials key, String handle) throws IOException {
        return at.send("POST", at.url(0) + "/v1/snapshots/" + file, key, "{\"handle\":\"" + handle + "\"}");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 65_536, 65_537, 1_000_000})
    void aSnapshotOutlivesItsFile(int size) throws IOException {
        for (String name : List.of("box", "secret")) {
            byte[] content = put(embedded(name), "a/..", size);
            byte[] storedBytes =
                    embedded(name).open("a/..", GET.withStoredBytes()).readAllBytes();
            FileSnapshot file = remote.bucket(name).snapshot("a/..", GET.withVerifySha256());
            FileSnapshot stored = remote.bucket(name).snapshot("a/..", GET.withStoredBytes());

            embedded(name).put("a/..", new byte[size]);
            assertRest(file.stream(size / 2, size - size / 2), content, size / 2);
            embedded(name).delete("a/..");

            assertRest(file.stream(), content, 0);
            assertRest(stored.stream(), storedBytes, 0);
            assertThat(file.readAsync(0, size / 3).join()).isEqualTo(Arrays.copyOf(content, size / 3));
            assertThat(file.parts()).isEmpty();
        }
    }

    @Test
    void theEncryptedPartsOfADeletedFileAreListedAndRead() throws IOException {
        byte[] content = put(embedded("box"), "source", 200_000);
        PartUpload upload = embedded("secret").beginParts("parts", PutOptions.defaults());
        upload.put(1, Arrays.copyOf(content, 150_000));
        upload.put(2, Arrays.copyOfRange(content, 150_000, content.length));
        upload.complete(PutOptions.defaults());
        FileSnapshot file = remote.bucket("secret").snapshot("parts", GET);

        embedded("secret").delete("parts");

        assertThat(file.parts()).map(PartInfo::sizeBytes).containsExactly(150_000L, 50_000L);
        assertRest(file.stream(140_000, 60_000), content, 140_000);
    }

    /** The handle of the larger file is too long for a header. */
    @ParameterizedTest
    @ValueSource(ints = {3 * CHUNK_BYTES, 30 * CHUNK_BYTES})
    void aDownloadSkipsFarInAFileThatWasReplaced(int size) throws IOException {
        byte[] content = put(embedded("box"), "skipped", size);
        InputStream in = remote.bucket("box").open("skipped");

        embedded("box").put("skipped", new byte[1]);

        in.skipNBytes(size - 100);
        assertRest(in, content, size - 100);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 300_000})
    void theStreamOfASpringResourceOutlivesItsFile(int size) throws IOException {
        byte[] content = put(embedded("box"), "resource", size);
        InputStream in = new KeplerResource(remote.bucket("box"), "resource").getInputStream();

        embedded("box").put("resource", new byte[1]);

        assertRest(in, content, 0);
    }

    @Test
    @Tag("long")
    void aHandleServesOnlyItsFileToItsKeyWhileThatMayRead() throws IOException {
        byte[] content = put(embedded("box"), "guarded", 100_000);
        AccessKeys.Created reader = cluster.key(Right.READ, "*");
        String handle = handleOf("box/guarded", reader.credentials());
        embedded("box").delete("guarded");
        Credentials later = cluster.key(Right.READ, "*").credentials();

        assertThat(read(cluster, "box/guarded", reader.credentials(), handle).body())
                .isEqualTo(content);
        assertThat(read(cluster, "box/guarded", later, handle).status()).isEqualTo(404);
        assertThat(read(cluster, "box/file", reader.credentials(), handle).status())
                .isEqualTo(404);
        assertThat(read(cluster, "secret/guarded", reader.credentials(), handle).status())
                .isEqualTo(404);
        assertThat(read(cluster, "box/guarded", Credentials.NONE, handle).status())
                .isEqualTo(401);

        // A gateway caches the keys for a few seconds.
        cluster.keys().remove(reader.key().id());
        await().atMost(Duration.ofMinutes(1))
                .until(() -> read(cluster, "box/guarded", reader.credentials(), handle)
                                .status()
                        == 401);
    }

    @Test
    void aLargeInlineFileNeedsNoHandle() throws Exception {
        try (RealGateways large = new RealGateways(
                        1, options -> options.clusterSecret(SECRET).inlineLimitBytes(256 << 10));
                KeplerCluster client = KeplerCluster.connect(large.url(0), RealGateways.ROOT)) {
            byte[] content = put(client.bucket("box"), "inline", 250_000);

            Answer download = large.send(
                    "GET", large.url(0) + "/v1/files/box/inline", RealGateways.ROOT, "", "X-Kepler-Handle", "wanted");
            FileSnapshot file = client.bucket("box").snapshot("inline", GET);
            client.bucket("box").delete("inline");

            assertThat(download.body()).isEqualTo(content);
            assertThat(download.headers().get("X-Kepler-Handle")).isNull();
            assertRest(file.stream(), content, 0);
        }
    }

    @Test
    void aStreamOfALargeInlineFileNeedsNoConnection() throws Exception {
        try (RealGateways large =
                new RealGateways(1, options -> options.clusterSecret(SECRET).inlineLimitBytes(256 << 10))) {
            byte[] content = put(large.nodes.get(0).cluster().bucket("box"), "inline", 250_000);
            InputStream stream;
            try (KeplerCluster client = KeplerCluster.connect(large.url(0), RealGateways.ROOT)) {
                stream = client.bucket("box").open("inline");
                client.bucket("box").delete("inline");
            }

            assertRest(stream, content, 0);
        }
    }

    @Test
    void aDamagedOrMissingHandleIsRefused() throws IOException {
        put(embedded("box"), "damaged", 100_000);
        String handle = handleOf("box/damaged", ROOT);
        byte[] changed = Base64.getUrlDecoder().decode(handle);
        changed[changed.length - 1] ^= 1;

        for (String wrong :
                List.of("", "?", handle.substring(0, 60), Base64.getUrlEncoder().encodeToString(changed))) {
            Answer refusal = read(cluster, "box/damaged", ROOT, wrong);
            assertThat(refusal.status()).isEqualTo(404);
            assertThat(refusal.detail()).contains("Open the file again");
        }
        for (String body : List.of("", "{}", "{\"handle\":1}", "{\"handle\":[]}")) {
            assertThat(cluster.send("POST", cluster.url(0) + "/v1/snapshots/box/damaged", ROOT, body)
                            .status())
                    .isEqualTo(400);
        }
    }

    @Test
    void aSnapshotShowsNoNoteThatItsKeyMayNotSee() throws IOException {
        embedded("secret").put("noted", new byte[100_000]);
        Notes notes = embedded("secret").find("noted").orElseThrow().notes();
        Credentials reader = cluster.key(Right.READ, "secret").credentials();

        String answer =
                cluster.get(0, "/v1/files/secret/noted?show=snapshot", reader).text();
        String handle = new String(Base64.getUrlDecoder().decode(handleOf("secret/noted", reader)), ISO_8859_1);

        assertThat(answer + handle).doesNotContain(notes.pairs().keySet().toArray(String[]::new));
    }

    @Test
    void onlyADownloadThatAsksGetsAHandleAndNeverOneOfALink() throws IOException {
        put(embedded("box"), "linked", 100_000);
        String url = cluster.url(0) + "/v1/files/box/linked";
        String link = cluster.keys()
                .signLink("box", "linked", Optional.empty(), Duration.ofHours(1))
                .toString();

        assertThat(cluster.send("GET", url, ROOT, "", "X-Kepler-Handle", "wanted")
                        .header("X-Kepler-Handle"))
                .isEqualTo(handleOf("box/linked", ROOT));
        assertThat(cluster.send("GET", url, ROOT, "").headers().get("X-Kepler-Handle"))
                .isNull();
        Answer linked = cluster.send("GET", link + "&show=snapshot", Credentials.NONE, "", "X-Kepler-Handle", "wanted");
        assertThat(linked.body()).hasSize(100_000);
        assertThat(linked.headers().get("X-Kepler-Handle")).isNull();
    }

    /** The second cluster has never had the chunks, so it answers as if they were garbage collected. */
    @Test
    void aHandleSurvivesANewSecretAndReportsThatItsChunksAreGone() throws Exception {
        put(embedded("box"), "collected", 100_000);
        String handle = handleOf("box/collected", ROOT);

        try (RealGateways other = new RealGateways(
                1, options -> options.clusterSecrets(List.of("a newer secret of this cluster", SECRET)))) {
            Answer gone = read(other, "box/collected", ROOT, handle);

            assertThat(gone.status()).isEqualTo(503);
            assertThat(gone.detail()).contains("was replaced or deleted, and its content is gone");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void anotherNodeServesTheHandleOfANodeThatHasStopped(boolean hasSecret) throws Exception {
        try (RealGateways three = hasSecret ? RealGateways.withSecret(3) : new RealGateways(3, options -> options);
                KeplerCluster client =
                        KeplerCluster.connect(three.url(2) + "," + three.url(1), hasSecret ? ROOT : Credentials.NONE)) {
            byte[] content = put(client.bucket("box"), "a", 300_000);
            FileSnapshot file = client.bucket("box").snapshot("a", GET);
            client.bucket("box").delete("a");

            three.nodes.get(2).close();

            assertRest(file.stream(), content, 0);
        }
    }

    @Test
    void theRangeOfAHandleIsInTheBodyOrInTheHeaderOfAnOlderClient() throws IOException {
        embedded("box").put("ranged", "0123456789".repeat(10_000).getBytes(UTF_8));
        String url = cluster.url(0) + "/v1/snapshots/box/ranged";
        String start = "{\"handle\":\"" + handleOf("box/ranged", ROOT) + '"';

        assertThat(cluster.send("POST", url, ROOT, start + ",\"range\":\"bytes=2-4\"}")
                        .text())
                .isEqualTo("234");
        assertThat(cluster.send("POST", url, ROOT, start + "}", "Range", "bytes=5-6")
                        .text())
                .isEqualTo("56");
        assertThat(cluster.send("POST", url, ROOT, start + ",\"range\":7}").status())
                .isEqualTo(400);
    }

    @Test
    void aHandleLeavesLongMetadataItsRoomInTheHeaders() throws IOException {
        embedded("box")
                .put(
                        "described",
                        new byte[10 * CHUNK_BYTES],
                        PutOptions.defaults().withMetadata(Map.of("text", "x".repeat(3200))));

        Answer answer =
                cluster.send("GET", cluster.url(0) + "/v1/files/box/described", ROOT, "", "X-Kepler-Handle", "wanted");

        assertThat(answer.headers().get("X-Kepler-Handle")).isEqualTo("omitted");
        assertThat(answer.headers().byteCount() + 2L * answer.headers().size()).isLessThan(4000);
    }
}
