package io.keplerfs.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that no variant of an encrypted file is stored in the clear, by a node or through a real gateway. */
@Tag("long")
class RemoteVariantsTest {
    private static final byte[] TEXT = "the content".getBytes(UTF_8);

    private static RealGateways gateway;
    private static KeplerCluster cluster;

    private Bucket files;
    private String trash;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        Path keys = Files.write(
                home.resolve("keys"), List.of("default " + "A".repeat(42) + "E=", "payroll " + "B".repeat(42) + "E="));
        gateway = new RealGateways(
                1, options -> options.clusterSecret(RealGateways.SECRET).encryptionKeyFile(keys));
        cluster = gateway.nodes.get(0).cluster();
    }

    @AfterAll
    static void stop() {
        gateway.close();
    }

    @BeforeEach
    void createBucket() throws IOException {
        files = cluster.createBucket("files-" + UUID.randomUUID());
        trash = UploadPath.parse(files.name()).trash();
    }

    private KeplerCluster connect(Right... forBucket) throws IOException {
        Rights rights =
                Rights.NONE.with(Right.READ, trash).with(Right.WRITE, trash).with(Right.BUCKETS, trash);
        for (Right right : forBucket) {
            rights = rights.with(right, files.name());
        }
        return KeplerCluster.connect(
                gateway.url(0),
                gateway.keys()
                        .create(AccessKeyOptions.named("test").withRights(rights))
                        .credentials());
    }

    /** Returns the copy as the node has it. */
    private FileInfo copyOf(KeplerCluster caller, String key) throws IOException {
        FileSnapshot variant =
                new KeplerTemplate(caller).variant(caller.bucket(files.name()), key, "copy", InputStream::transferTo);
        assertThat(variant.stream()).hasBinaryContent(TEXT);
        return cluster.bucket(trash).find(variant.info().key()).orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVariantIsEncryptedIfItsOriginalOrItsBucketIs(boolean isRemote) throws IOException {
        try (KeplerCluster client = connect(Right.READ, Right.WRITE, Right.BUCKETS)) {
            KeplerCluster caller = isRemote ? client : cluster;
            files.put("plain", TEXT);
            files.put("older", TEXT);
            cluster.changeBucket(files.name(), settings -> settings.withEncryption("payroll"));
            String wrappedKey = files.put("secret", TEXT).notes().pairs().get(S3Notes.ENCRYPTION);
            cluster.changeBucket(files.name(), BucketSettings::withoutEncryption);

            assertThat(copyOf(caller, "plain").isEncrypted()).isFalse();
            assertThat(copyOf(caller, "secret").notes().pairs().get(S3Notes.ENCRYPTION))
                    .contains("payroll")
                    .isNotEqualTo(wrappedKey);

            cluster.changeBucket(files.name(), BucketSettings::withEncryption);

            assertThat(copyOf(caller, "older").isEncrypted()).isTrue();
        }
    }

    @Test
    void aKeyThatCannotSeeEncryptionServesVariantsAndMakesNone() throws IOException {
        cluster.changeBucket(files.name(), BucketSettings::withEncryption);
        files.put("made", TEXT);
        files.put("new", TEXT);
        FileInfo made = copyOf(cluster, "made");
        try (KeplerCluster client = connect(Right.READ, Right.WRITE)) {
            assertThat(copyOf(client, "made")).isEqualTo(made);
            assertThatThrownBy(() -> copyOf(client, "new"))
                    .isInstanceOf(ForbiddenException.class)
                    .hasStackTraceContaining("needs read, write and buckets for " + files.name());
        }
        assertThat(cluster.bucket(trash).list(Variants.FOLDER)).hasSize(1);
    }
}
