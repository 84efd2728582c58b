package io.keplerfs.node;

import static io.keplerfs.files.format.SmallFiles.text;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Salvage;
import io.keplerfs.files.content.EmbeddedFileSnapshot;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import io.keplerfs.values.RepairJob;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests small files on real nodes with COMPRESS: every way in, beside nodes without it, and after damage and loss. */
@Tag("long")
class CompressedSmallFilesTest {
    private static final byte[] TEXT = text(1, 10_000);
    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final PutOptions ALL = PLAIN.withDurability(Durability.ALL);

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    @TempDir
    private Path home;

    private KeplerNode start(KeplerOptions.Builder options) throws Exception {
        KeplerNode node = KeplerNode.start(options.build());
        nodes.add(node);
        assertThat(node.awaitReady(DiskCluster.PATIENCE)).isTrue();
        return node;
    }

    private KeplerCluster join(UnaryOperator<KeplerOptions.Builder> change) throws Exception {
        KeplerOptions.Builder options = KeplerOptions.inMemory("n" + nodes.size(), network);
        return start(change.apply(nodes.isEmpty() ? options : options.seeds("127.0.0.1:4000")))
                .cluster();
    }

    private KeplerOptions.Builder onDisk(String label) {
        return KeplerOptions.local(label, home.resolve(label))
                .gossipPort(0)
                .transferPort(0)
                .fsync(false);
    }

    @AfterEach
    void stop() {
        nodes.forEach(KeplerNode::close);
    }

    private static void assertStored(Bucket bucket, String key, byte[] content, boolean compressed) throws IOException {
        assertStored(bucket.snapshot(key, GetOptions.defaults()), content, compressed);
        assertThat(bucket.open(key, GetOptions.defaults().withVerifySha256())).hasBinaryContent(content);
    }

    private static void assertStored(FileSnapshot file, byte[] content, boolean compressed) {
        assertThat(SmallFiles.isCompressed(file))
                .as("%s is compressed", file.info().key())
                .isEqualTo(compressed);
        assertThat(file.info().sizeBytes()).isEqualTo(content.length);
        assertThat(file.readAsync(0, content.length).join()).isEqualTo(content);
    }

    @Test
    void eachPutOfJavaAndOfTheRemoteClientIsCompressed() throws Exception {
        Bucket files = join(options -> options.compress(true).httpPort(0)).createBucket("files");

        try (KeplerCluster remote =
                KeplerCluster.connect(nodes.get(0).httpUri().orElseThrow().toString())) {
            for (Bucket bucket : List.of(files, remote.bucket("files"))) {
                for (Durability durability : Durability.values()) {
                    PutOptions options = PLAIN.withDurability(durability);
                    byte[] content = text(bucket.hashCode() + durability.hashCode(), 16_384);
                    for (FileInfo file : List.of(
                            bucket.put("array", content, options),
                            bucket.putAsync("async", content, options).join(),
                            bucket.put("stream", new ByteArrayInputStream(content), options))) {
                        assertThat(file.sizeBytes()).isEqualTo(content.length);
                        assertStored(files.snapshot(file.key(), GetOptions.local()), content, true);
                        assertThat(bucket.open(file.key(), GetOptions.local())).hasBinaryContent(content);
                    }
                }
            }
        }
        for (int size : List.of(0, 1023, 1024, 65_536, 65_537)) {
            files.put("sized", text(size, size));
            assertStored(files, "sized", text(size, size), size >= 1024 && size <= 65_536);
        }
    }

    @Test
    @SuppressWarnings("deprecation") // the ETag of S3 is an MD5
    void s3ClientsSeeTheEtagSizeAndRangesOfThePlainContent() throws Exception {
        try (KeplerTestCluster cluster = KeplerTestCluster.startWithS3(1, options -> options.compress(true))) {
            S3Access access = cluster.s3();
            S3Client s3 = new S3Client(access.endpoint(), access.keyId(), access.secret());
            String name = s3.newBucket();
            String etag = "\"" + Hashing.md5().hashBytes(TEXT) + "\"";

            s3.put(name + "/a").body(TEXT).send().isOk().hasHeader("ETag", etag);
            s3.put(name + "/b").header("x-amz-copy-source", name + "/a").send().isOk();

            for (String key : List.of("a", "b")) {
                assertStored(cluster.cluster().bucket(name), key, TEXT, true);
                s3.head(name + "/" + key).send().hasHeader("ETag", etag).hasHeader("Content-Length", "10000");
                s3.get(name + "/" + key)
                        .header("range", "bytes=-100")
                        .send()
                        .hasBody(new String(TEXT, 9900, 100, ISO_8859_1));
            }
            s3.get(name).send().has("Contents/Size", "10000", "10000");
        }
    }

    @Test
    void theSettingOfTheCoordinatorDecidesAndEveryNodeReadsBothForms() throws Exception {
        Bucket off = join(options -> options).createBucket("files");
        Bucket on = join(options -> options.compress(true)).bucket("files");
        Bucket withoutData =
                join(options -> options.compress(true).ownsData(false)).bucket("files");
        byte[] large = text(2, 200_000);

        off.put("plain", TEXT);
        off.put("large", large);
        on.put("compressed", TEXT);
        withoutData.put("passed on", TEXT, PLAIN.withDurability(Durability.FAST));
        on.copy("plain", "compressed copy", PLAIN);
        on.copy("compressed", "second copy", PLAIN);
        off.copy("compressed", "plain copy", PLAIN);
        Piece compressed = Piece.of("files", "compressed");
        on.join("joined", List.of(compressed.withRange(9000, 1000), compressed), PLAIN);
        on.join("range", List.of(Piece.of("files", "large").withRange(0, 5000)), PLAIN);
        on.join("in chunks", List.of(compressed, Piece.of("files", "large")), PLAIN);

        for (Bucket reader : List.of(off, on, withoutData)) {
            for (String key : List.of("plain", "plain copy")) {
                assertStored(reader, key, TEXT, false);
            }
            for (String key : List.of("compressed", "passed on", "compressed copy", "second copy")) {
                assertStored(reader, key, TEXT, true);
            }
            assertStored(reader, "joined", Bytes.concat(Arrays.copyOfRange(TEXT, 9000, 10_000), TEXT), true);
            assertStored(reader, "range", Arrays.copyOf(large, 5000), true);
            assertStored(reader, "in chunks", Bytes.concat(TEXT, large), false);
        }
    }

    @Test
    void cipherTextStaysAsItIsAndNothingIsCompressedBeforeItIsEncrypted() throws Exception {
        KeplerCluster cluster = join(options -> options.compress(true)
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES")))));
        cluster.createBucket("secret", BucketSettings.DEFAULTS.withEncryption());
        Bucket secret = cluster.bucket("secret");
        cluster.createBucket("open").put("a", TEXT);

        secret.put("put", TEXT);
        secret.join("copied", List.of(Piece.of("open", "a")), PLAIN);

        for (String key : List.of("put", "copied")) {
            assertStored(secret, key, TEXT, false);
            assertThat(secret.open(key, GetOptions.defaults().withStoredBytes()).readAllBytes())
                    .hasSameSizeAs(TEXT)
                    .isNotEqualTo(TEXT);
        }
    }

    @Test
    void aQuotaCountsPlainBytes() throws Exception {
        KeplerCluster cluster = join(options -> options.compress(true));
        Bucket files = cluster.createBucket("files");
        ClusterAdmin.of(cluster).quotas().set("files", Quota.NONE.withBytes(15_000));

        await().ignoreExceptions().until(() -> files.put("a", TEXT) != null);

        assertStored(files, "a", TEXT, true);
        assertThatThrownBy(() -> files.put("b", TEXT)).isInstanceOf(ForbiddenException.class);
    }

    @Test
    void aLongHistoryIsReadWithTheSettingOffAndIsRebuiltFromABackup() throws Exception {
        List<FileInfo> versions = new ArrayList<>();
        Path backup = home.resolve("backup.db");
        try (KeplerNode node = start(onDisk("lost").compress(true))) {
            node.cluster().createBucket("files", BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
            for (int i = 0; i < 60; i++) {
                versions.add(node.cluster().bucket("files").put("a", text(i, 16_000)));
            }
            NodeAdmin.of(node).backup(backup);
        }
        try (KeplerNode off = start(onDisk("lost"))) {
            assertVersions(off, versions, true);
        }

        try (Salvage salvage = Salvage.open(List.of(backup, home.resolve("lost")))) {
            for (boolean compress : List.of(false, true)) {
                KeplerNode fresh = start(onDisk("fresh-" + compress).compress(compress));
                salvage.restoreInto(fresh.cluster(), result -> {});
                assertVersions(fresh, versions, compress);
            }
        }
    }

    private static void assertVersions(KeplerNode node, List<FileInfo> versions, boolean compressed)
            throws IOException {
        for (int i = 0; i < versions.size(); i++) {
            FileSnapshot file = node.cluster()
                    .bucket("files")
                    .versions()
                    .snapshot("a", versions.get(i).version(), GetOptions.defaults());
            assertStored(file, text(i, 16_000), compressed);
        }
    }

    @Test
    void theScrubFindsDamageOnDiskAndAnotherOwnerHealsIt() throws Exception {
        KeplerNode a = start(onDisk("a").compress(true));
        for (String label : List.of("b", "c")) {
            start(onDisk(label).seeds("127.0.0.1:" + a.address().gossipPort()));
        }
        assertThat(a.awaitRedundant(3, DiskCluster.PATIENCE)).isTrue();
        Bucket files = a.cluster().createBucket("files");
        files.put("a", TEXT, ALL);
        Manifest manifest = ((EmbeddedFileSnapshot) files.snapshot("a", GetOptions.defaults())).manifest();
        String stored = ISO_8859_1
                .decode(((Manifest.Inline) manifest.content()).unchecked().slice(100, 50))
                .toString();
        assertThat(SmallFiles.isCompressed(manifest)).isTrue();

        DiskCluster.damageEachCopyInLog(home.resolve("a"), stored);
        assertThat(DiskCluster.logHas(home.resolve("a"), stored)).isFalse();
        ClusterAdmin.of(a.cluster()).repair().start(RepairJob.SCRUB);

        await().atMost(DiskCluster.PATIENCE).until(() -> DiskCluster.logHas(home.resolve("a"), stored));
        assertStored(files.snapshot("a", GetOptions.local()), TEXT, true);
    }
}
