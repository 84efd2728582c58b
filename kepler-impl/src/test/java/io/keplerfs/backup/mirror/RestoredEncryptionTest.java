package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static io.keplerfs.backup.mirror.TwoSites.keys;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static io.keplerfs.backup.mirror.TwoSites.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.Report;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.folder.FolderException;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.follow.targets.KeyRefusedException;
import io.keplerfs.text.S3Notes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A restore writes only what the cluster can decrypt, and neither it nor a mirror stores plain text in an encrypted bucket. */
class RestoredEncryptionTest {
    private static final RestoreOptions OVERWRITE = RestoreOptions.defaults().withOverwrite(true);
    private static final BucketSettings ENCRYPTED = BucketSettings.DEFAULTS.withEncryption();
    private static final PutOptions AS_BY_S3 =
            PutOptions.defaults().withNotes(Notes.NONE.withTag("tag").with(S3Notes.CHECKSUM, "CRC32 AAAAAA=="));

    private static KeplerNode node;

    /** Has another key, and is called over HTTP as the command line does. */
    private static KeplerNode otherNode;

    private static KeplerCluster other;

    private final TwoSites two = new TwoSites(node.cluster());

    RestoredEncryptionTest() throws IOException {}

    private static KeplerOptions.Builder withKey(String label, int fill) {
        byte[] bytes = new byte[32];
        Arrays.fill(bytes, (byte) fill);
        SecretKey key = new SecretKeySpec(bytes, "AES");
        return KeplerOptions.inMemory(label, InMemoryNetwork.create())
                .encryptionKeys(() -> Map.of("default", List.of(key)));
    }

    @BeforeAll
    static void start() throws IOException {
        node = KeplerNode.start(withKey("a", 1).build());
        otherNode = KeplerNode.start(withKey("b", 2).httpPort(0).build());
        other = KeplerCluster.connect(otherNode.httpUri().orElseThrow().toString());
    }

    @AfterAll
    static void stop() {
        other.close();
        otherNode.close();
        node.close();
    }

    private Report restoreInOther(String bucket, RestoreOptions options) throws IOException {
        two.findings.clear();
        return new SiteCopy(other, bucket, two.site, two.link()).restore(options, two.findings::add);
    }

    @Test
    void aCopyThatTheClusterCannotDecryptFailsAndReplacesNothing() throws IOException {
        put(two.source, "plain", "plain");
        two.cluster.changeBucket(two.source.name(), BucketSettings::withEncryption);
        two.source.put("empty", new byte[0]);
        deliver(two.mirror("a", "b"), "plain", "empty");
        Instant then = Instant.now();
        Bucket bucket =
                other.bucket(other.createBucket(newName(), TwoSites.VERSIONED).name());
        put(bucket, "a", "readable");

        for (RestoreOptions options : List.of(OVERWRITE, OVERWRITE.withTime(then))) {
            assertThat(restoreInOther(bucket.name(), options).isClean()).isFalse();

            assertThat(two.keys(Outcome.FAILED)).containsExactly("a", "b", "empty");
            assertThat(two.findings.toString()).contains("cannot decrypt", "lacks the key 'default'");
            assertThat(keys(bucket)).containsExactly("a", "plain");
            assertThat(text(bucket, "a")).isEqualTo("readable");
            assertThat(bucket.versions().list("")).hasSize(2);
        }
        assertThat(two.restore(newName(), OVERWRITE).counts()).isEqualTo(Map.of(Outcome.RESTORED, 4L));
    }

    @Test
    void aFileThatEqualsItsCopyIsNotInOrderWithoutItsKey() throws IOException {
        two.cluster.changeBucket(two.source.name(), BucketSettings::withEncryption);
        two.mirror("a");
        Bucket bucket = other.createBucket(newName());
        StoredContent stored =
                StoredContent.of(StoredContent.find(two.source, "a").orElseThrow());
        StoredContent.write(bucket, "a", stored.description(), stored.stream(0, 1), Optional.empty());

        assertThat(restoreInOther(bucket.name(), OVERWRITE).counts()).isEqualTo(Map.of(Outcome.FAILED, 1L));
    }

    @Test
    void anOlderVersionWithoutItsKeyFailsAlsoInADryRun() throws IOException {
        two.cluster.changeBucket(two.source.name(), BucketSettings::withEncryption);
        put(two.source, "a", "lost");
        Bucket bucket = other.bucket(other.createBucket(newName(), TwoSites.VERSIONED.withEncryption())
                .name());
        StoredContent stored =
                StoredContent.of(StoredContent.find(two.source, "a").orElseThrow());
        StoredContent.write(bucket, "a", stored.description(), stored.stream(0, 4), Optional.empty());
        put(bucket, "b", "old");
        Instant then = Instant.now();
        TwoSites.awaitLaterThan(then);
        put(bucket, "a", "new");
        put(bucket, "b", "new");

        for (FolderOptions options : List.of(FolderOptions.defaults().withDryRun(), FolderOptions.defaults())) {
            assertThat(text(bucket, "b")).isEqualTo("new");
            assertThatThrownBy(
                            () -> PastFolder.of(other, bucket.name(), "", then).restore(options))
                    .isInstanceOfSatisfying(
                            FolderException.class,
                            failure -> assertThat(failure.report().failures())
                                    .singleElement()
                                    .asString()
                                    .contains("name=a", "cannot decrypt"));
        }

        assertThat(List.of(text(bucket, "a"), text(bucket, "b"))).containsExactly("new", "old");
    }

    private void putPlainFiles() throws IOException {
        put(two.source, "native", "secret");
        two.source.put("whole", "secret".getBytes(UTF_8), AS_BY_S3);
        PutOptions inParts = AS_BY_S3.withNotes(AS_BY_S3.notes().with(S3Notes.MULTIPART, ""));
        PartUpload upload = two.source.beginParts("parts", inParts);
        PutOptions tagged = PutOptions.defaults().withNotes(Notes.NONE.withTag("md5  crc"));
        upload.put(1, new ByteArrayInputStream("sec".getBytes(UTF_8)), tagged);
        upload.put(2, "ret".getBytes(UTF_8));
        upload.complete(inParts);
    }

    private void assertEncrypted(Bucket bucket) throws IOException {
        for (String key : keys(two.source)) {
            assertThat(bucket.snapshot(key, GetOptions.defaults().withStoredBytes()).stream())
                    .satisfies(stored -> assertThat(stored.readAllBytes()).isNotEqualTo(two.source.get(key)));
            assertThat(bucket.get(key)).isEqualTo(two.source.get(key));
        }
    }

    @Test
    void aPlainCopyIsEncryptedAsTheBucketSaysAndIsThenEqual() throws IOException {
        putPlainFiles();
        deliver(two.mirror(), "native", "whole", "parts");
        String safe = other.createBucket(newName(), ENCRYPTED).name();

        assertThat(restoreInOther(safe, OVERWRITE).counts()).isEqualTo(Map.of(Outcome.RESTORED, 3L));

        assertEncrypted(other.bucket(safe));
        assertThat(restoreInOther(safe, OVERWRITE).counts()).isEqualTo(Map.of(Outcome.EQUAL, 3L));
    }

    @Test
    void aTargetEncryptsPlainFilesFromTheMomentItSaysSoAndGivesThemBackAsTheyCame() throws IOException {
        String vault = other.createBucket(newName(), TwoSites.VERSIONED).name();
        Site site = new KeplerSite(other, vault);
        MirrorDelivery mirror = two.begin(two.source, MirrorOptions.defaults(), site, 1);
        two.source.put("whole", new byte[1], AS_BY_S3);
        deliver(mirror, "whole");
        other.changeBucket(vault, BucketSettings::withEncryption);
        putPlainFiles();

        deliver(mirror, "native", "whole", "parts");
        mirror.afterChanges(true, false);

        assertEncrypted(other.bucket(vault));
        assertThat(two.copyOf(two.source.name(), site).verify(true, file -> {}).counts())
                .isEqualTo(Map.of(Outcome.EQUAL, 3L));
        Bucket back = two.cluster.bucket(newName());
        assertThat(two.copyOf(back.name(), site).restore(OVERWRITE, file -> {}).isClean())
                .isTrue();
        for (String key : keys(two.source)) {
            assertThat(back.get(key)).isEqualTo(two.source.get(key));
            assertThat(StoredContent.of(back.snapshot(key, GetOptions.defaults()))
                            .description())
                    .isEqualTo(StoredContent.of(two.source.snapshot(key, GetOptions.defaults()))
                            .description());
        }
    }

    @Test
    void aTargetWithoutTheKeyOfItsBucketRefusesOnlyPlainFiles() throws IOException {
        try (KeplerNode keyless = KeplerNode.start(
                KeplerOptions.inMemory("c", InMemoryNetwork.create()).build())) {
            keyless.cluster().createBucket("vault", TwoSites.VERSIONED.withEncryption());
            MirrorDelivery mirror =
                    two.begin(two.source, MirrorOptions.defaults(), new KeplerSite(keyless.cluster(), "vault"), 1);
            put(two.source, "plain", "secret");
            two.cluster.changeBucket(two.source.name(), BucketSettings::withEncryption);
            put(two.source, "encrypted", "secret");

            assertThatThrownBy(() -> deliver(mirror, "encrypted", "plain"))
                    .isInstanceOf(KeyRefusedException.class)
                    .hasMessageContaining("cannot encrypt");

            assertThat(keys(keyless.cluster().bucket("vault"))).containsExactly(SiteKeys.CLAIM, "encrypted");
        }
    }
}
