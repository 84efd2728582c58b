package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static io.keplerfs.backup.mirror.TwoSites.newName;
import static io.keplerfs.backup.mirror.TwoSites.put;
import static io.keplerfs.backup.mirror.TwoSites.text;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.hash.Hashing;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.admin.MirrorCopy.Report;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.s3.S3Site;
import io.keplerfs.backup.site.BytesContent;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.CopySeal;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.nio.Intercepted;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No change of an encrypted copy goes unnoticed, and the keys of a target do not touch it. */
class CopyMacTest {
    private static final String SECRET = "the-secret-of-the-target-of-this-test";
    private static final RestoreOptions RESTORE = RestoreOptions.defaults();

    private volatile List<SecretKey> keys = List.of(key(1));
    private volatile List<SecretKey> keysOfTarget = List.of(key(1));
    private volatile boolean hasSecondKey;

    private final KeplerNode node = KeplerNode.start(inMemory("a")
            .httpPort(0)
            .encryptionKeys(
                    () -> hasSecondKey ? Map.of("default", keys, "lost", List.of(key(9))) : Map.of("default", keys))
            .build());
    private final TwoSites two = new TwoSites(node.cluster());

    CopyMacTest() throws IOException {
        two.wrappingKeys = loadedKeys();
        two.cluster.changeBucket(two.source.name(), BucketSettings::withEncryption);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static KeplerOptions.Builder inMemory(String label) {
        return KeplerOptions.inMemory(label, InMemoryNetwork.create());
    }

    private static SecretKey key(int fill) {
        byte[] bytes = new byte[32];
        Arrays.fill(bytes, (byte) fill);
        return new SecretKeySpec(bytes, "AES");
    }

    private WrappingKeys loadedKeys() throws IOException {
        WrappingKeys loaded = new WrappingKeys(Optional.of(() -> Map.of("default", keys)), new Random(1));
        loaded.load();
        return loaded;
    }

    private static DataKeys.Report rewrap(KeplerNode at) throws IOException {
        return ClusterAdmin.of(at.cluster()).dataKeys().rewrap(progress -> {});
    }

    private Report verify(Site site) throws IOException {
        return two.copyOf(two.source.name(), site).verify(true, two.findings::add);
    }

    private static StoredContent stored(Bucket bucket, String key) throws IOException {
        return StoredContent.of(StoredContent.find(bucket, key).orElseThrow());
    }

    private static byte[] bytesOf(Site.Content file) throws IOException {
        try (InputStream bytes = file.stream(0, file.sizeBytes())) {
            return bytes.readAllBytes();
        }
    }

    private static void replace(Bucket bucket, String key, Site.Description description, byte[] bytes)
            throws IOException {
        Optional<String> seen =
                StoredContent.find(bucket, key).map(file -> file.info().etag());
        StoredContent.write(bucket, key, description, new ByteArrayInputStream(bytes), seen);
    }

    private void putInParts(String key) throws IOException {
        PutOptions options = PutOptions.defaults().withContentType("text/plain").withMetadata(Map.of("by", "ann"));
        PartUpload upload = two.source.beginParts(key, options);
        upload.put(1, "pay ".getBytes(UTF_8));
        upload.put(2, "100".getBytes(UTF_8));
        upload.complete(options);
    }

    /** Turns "pay 100" into "pay 900" without any key, and adjusts the hash. */
    private void forge(String key, UnaryOperator<Origin> change) throws IOException {
        StoredContent copy = stored(two.copies, key);
        byte[] bytes = bytesOf(copy);
        bytes[4] ^= '1' ^ '9';
        Origin sent =
                two.site.stat(key, Optional.empty()).orElseThrow().origin().orElseThrow();
        String sha256 = Hashing.sha256().hashBytes(bytes).toString();
        Origin forged =
                change.apply(new Origin(sent.fingerprint(), sha256, sent.writtenAt(), sent.mark(), sent.seal()));
        Notes notes = copy.description().notes().with(CopyNotes.ORIGIN, forged.toText());
        replace(two.copies, key, copy.description().withNotes(notes), bytes);
        two.promiseNoIndex();
    }

    @Test
    void aForgedOrRenamedCopyFailsAndARepairReplacesIt() throws IOException {
        MirrorDelivery mirror = two.mirror("pay 100", "intact", "swapped");
        forge("pay 100", origin -> origin);
        StoredContent other = stored(two.copies, "intact");
        replace(two.copies, "swapped", other.description(), bytesOf(other));

        assertThat(verify(two.site).count(Outcome.EQUAL)).isOne();
        String restored = newName();
        two.restore(restored, RESTORE);
        assertThat(two.keys(Outcome.FAILED)).containsExactly("pay 100", "swapped");
        assertThat(TwoSites.keys(two.cluster.bucket(restored))).containsExactly("intact");

        deliver(mirror, "pay 100", "swapped");
        assertThat(two.restore(restored, RESTORE.withRequireMac(true)).isClean())
                .isTrue();
        assertThat(text(two.cluster.bucket(restored), "pay 100")).isEqualTo("pay 100");
    }

    private void assertFindsForgery(KeplerCluster through) throws IOException {
        two.findings.clear();
        new SiteCopy(through, two.source.name(), two.site, two.link()).verify(true, two.findings::add);

        assertThat(two.keys(Outcome.EQUAL)).containsExactly("intact");
        assertThat(two.findings)
                .noneMatch(Finding::lacksMac)
                .anyMatch(found -> found.detail().contains("its MAC"));
    }

    /** Only its MAC tells this copy from the file. */
    private void mirrorWithOneWrongMac() throws IOException {
        two.mirror("forged", "intact");
        Origin sent =
                two.site.stat("forged", Optional.empty()).orElseThrow().origin().orElseThrow();
        StoredContent copy = stored(two.copies, "forged");
        Notes notes = copy.description()
                .notes()
                .with(
                        CopyNotes.ORIGIN,
                        sent.withSeal(Origin.Seal.MAC, "0".repeat(16)).toText());
        replace(two.copies, "forged", copy.description().withNotes(notes), bytesOf(copy));
    }

    @Test
    @Tag("long")
    void aMacIsCheckedAtAFullQuota() throws IOException {
        mirrorWithOneWrongMac();
        two.cluster
                .admin()
                .quotas()
                .set(two.source.name(), Quota.NONE.withBytes(1).withFiles(1));
        await().untilAsserted(() -> assertThatThrownBy(() ->
                        two.source.beginParts("more", PutOptions.defaults()).put(1, new byte[1]))
                .isInstanceOf(ForbiddenException.class));

        assertFindsForgery(two.cluster);
        try (KeplerCluster remote =
                KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            assertFindsForgery(remote);
        }
    }

    @Test
    void aWrapperOfTheBucketsCannotRestoreAnEncryptedCopyUnchecked() throws IOException {
        mirrorWithOneWrongMac();
        Intercepted passes = (name, arguments, call) -> call.run();
        KeplerCluster wrapped = Reflection.newProxy(KeplerCluster.class, (self, method, arguments) -> {
            Object result = method.invoke(two.cluster, arguments);
            return result instanceof Bucket bucket ? passes.wrap(bucket) : result;
        });

        assertThatThrownBy(() -> KeyProof.obstacle(
                        wrapped.bucket(two.source.name()),
                        two.source.find("intact").orElseThrow().notes()))
                .hasMessageContaining("wrapper");
    }

    private void putBeforeEncryption(Bucket bucket, String key, byte[] content) throws IOException {
        BucketSettings encrypted = two.cluster.bucketInfo(bucket.name()).settings();
        two.cluster.changeBucket(bucket.name(), settings -> settings.withoutNote(S3Notes.ENCRYPTION));
        bucket.put(key, content);
        two.cluster.changeBucket(bucket.name(), settings -> encrypted);
    }

    @Test
    void aRemovedMacIsCountedAndTheFlagRefusesItAndPlainCopies() throws IOException {
        MirrorDelivery mirror = two.mirror("pay 100", "intact");
        forge("pay 100", origin -> origin.withSeal(Origin.Seal.NONE, origin.sealDigits()));
        putBeforeEncryption(two.source, "plain", new byte[1]);
        deliver(mirror, "plain");

        two.restore(newName(), RESTORE);
        assertThat(two.findings).filteredOn(Finding::lacksMac).map(Finding::key).containsExactly("pay 100");

        String strict = newName();
        two.restore(strict, RESTORE.withRequireMac(true));
        assertThat(two.keys(Outcome.FAILED)).containsExactly("pay 100", "plain");
        assertThat(TwoSites.keys(two.cluster.bucket(strict))).containsExactly("intact");
    }

    @Test
    void aRepairGivesTheCopiesOfAnEarlierReleaseTheirMacsAndSendsNoContent() throws IOException {
        putInParts("parts");
        put(two.source, "whole", "whole");
        two.mirror();
        for (String key : List.of("parts", "whole")) {
            StoredContent file = stored(two.source, key);
            Origin unsealed = new Origin(
                    Fingerprint.of(file.file().info()),
                    CheckedStream.sha256(file),
                    file.file().info().modifiedAt(),
                    MirrorClaim.at(two.site).orElseThrow().mark());
            two.site.put(key, unsealed, file, Optional.empty());
        }
        assertThat(verify(two.site).isClean()).isTrue();
        assertThat(two.findings).hasSize(2).allMatch(Finding::lacksMac);
        assertThat(two.restore(newName(), RESTORE).isClean()).isTrue();
        assertThat(two.findings).hasSize(2).allMatch(Finding::lacksMac);

        MirrorDelivery repair = two.begin(2);
        assertThat(deliver(repair, "parts", "whole")).isZero();
        assertThat(deliver(repair, "parts", "whole")).isZero();

        assertThat(two.copies.versions().list("whole")).hasSize(2);
        assertThat(two.restore(newName(), RESTORE.withRequireMac(true)).counts())
                .isEqualTo(Map.of(Outcome.RESTORED, 2L));
    }

    @Test
    void aPlainCopyWithADamagedTableOfPartsFails() throws IOException {
        two.cluster.changeBucket(two.source.name(), settings -> settings.withoutNote(S3Notes.ENCRYPTION));
        putInParts("parts");
        deliver(two.mirror(), "parts");
        assertThat(verify(two.site).isClean()).isTrue();
        StoredContent copy = stored(two.copies, "parts");
        Site.Description sent = copy.description();
        List<Site.Part> parts = List.of(sent.parts().get(0), new Site.Part(2, 3, "another tag"));
        replace(
                two.copies,
                "parts",
                new Site.Description(sent.contentType(), sent.metadata(), sent.notes(), parts),
                bytesOf(copy));

        assertThat(verify(two.site).counts()).isEqualTo(Map.of(Outcome.FAILED, 1L));
        assertThat(two.restore(newName(), RESTORE).counts()).isEqualTo(Map.of(Outcome.FAILED, 1L));
    }

    @Test
    void verifyFailsWhileTheBackupIsNotWholeAsARestoreDoes() throws IOException {
        put(two.source, "a", "a");
        deliver(two.begin(1), "a");

        assertThat(two.restore(newName(), RESTORE).isClean()).isFalse();
        assertThat(verify(two.site).isClean()).isFalse();
    }

    @Test
    void verifyFailsIfNoKeyOpensTheCopies() throws IOException {
        two.mirror("a");
        assertThat(verify(two.site).isClean()).isTrue();
        keys = List.of(key(2));
        rewrap(node);

        assertThat(verify(two.site).counts()).isEqualTo(Map.of(Outcome.FAILED, 1L));
        assertThat(two.findings.toString()).contains("cannot decrypt");
    }

    @Test
    void verifyFailsForAPlainCopyThatARestoreCouldNotEncrypt() throws IOException {
        BucketSettings lacksKey = BucketSettings.DEFAULTS.withEncryption("lost");
        Bucket plain = two.cluster.createBucket(newName());
        plain.put("a", new byte[1]);
        hasSecondKey = true;
        two.cluster.changeBucket(plain.name(), settings -> lacksKey);
        hasSecondKey = false;
        ClusterAdmin.of(node.cluster()).dataKeys().rewrap(progress -> {});
        MirrorDelivery mirror = two.begin(plain, MirrorOptions.defaults(), two.site, 1);
        deliver(mirror, "a");
        mirror.afterChanges(true, false);

        assertThat(two.restore(newName(), RESTORE).counts()).isEqualTo(Map.of(Outcome.FAILED, 1L));
        assertThat(two.copyOf(plain.name(), two.site)
                        .verify(true, two.findings::add)
                        .counts())
                .isEqualTo(Map.of(Outcome.FAILED, 1L));
        assertThat(two.findings.toString()).contains("could not encrypt", "'lost'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"MAC", "CHECKSUM"})
    void theRecordedCopyIsWhatAMirrorWritesAndRestores(String seal) throws IOException {
        Properties sample = new Properties();
        try (InputStream text = getClass().getResourceAsStream("/follow/sealed-copy.properties")) {
            sample.load(text);
        }
        Site.Content file = new BytesContent(
                HexFormat.of().parseHex(sample.getProperty("bytes")),
                new Site.Description(
                        "text/plain",
                        Map.of("by", "ann"),
                        Notes.NONE
                                .with(S3Notes.ENCRYPTION, sample.getProperty("encryption"))
                                .with(S3Notes.MULTIPART, ""),
                        List.of(new Site.Part(1, 7, "first " + sample.getProperty("salt") + " "))));
        Origin origin = Origin.parse(sample.getProperty(seal)).orElseThrow();
        keys = List.of(key(seal.equals("MAC") ? 1 : 2));

        assertThat(CopySeal.sealed(origin.withSeal(Origin.Seal.NONE, "3eb1bd439947eb76"), "order", file, loadedKeys())
                        .toText())
                .isEqualTo(sample.getProperty(seal))
                // This is all that release c786ab62 accepts.
                .matches("1 [0-9a-f]{32} [0-9a-f]{64} -?[0-9]{1,18} [0-9a-f]{16} [0-9]{1,18}");

        two.mirror();
        two.site.put("order", origin, file, Optional.empty());
        String restored = newName();
        two.restore(restored, RESTORE.withRequireMac(seal.equals("MAC")));
        assertThat(text(two.cluster.bucket(restored), "order")).isEqualTo("pay 100");
    }

    @ParameterizedTest
    @CsvSource({"1, ''", "5, ''", "5, shop/.kepler/buckets/trash/"})
    void aTargetRotatesItsOwnKeyAndLeavesTheCopiesAlone(int oldKey, String folder) throws IOException {
        keysOfTarget = List.of(key(oldKey));
        try (KeplerNode target = KeplerNode.start(inMemory("b")
                .encryptionKeys(() -> Map.of("default", keysOfTarget))
                .build())) {
            Bucket copies = target.cluster()
                    .bucket(target.cluster()
                            .createBucket("copy", TwoSites.VERSIONED.withEncryption())
                            .name());
            Site site = new KeplerSite(target.cluster(), "copy", folder);
            MirrorDelivery mirror = two.begin(two.source, MirrorOptions.defaults(), site, 1);
            putInParts("encrypted");
            putBeforeEncryption(two.source, "plain", "plain".getBytes(UTF_8));
            deliver(mirror, "encrypted", "plain");
            mirror.afterChanges(true, false);
            Site.Description sent = stored(copies, folder + "encrypted").description();
            PartUpload brokenOff = copies.beginParts(
                    folder + "open",
                    StoredContent.optionsOf(sent, Optional.empty()).withStoredBytes());

            keysOfTarget = List.of(key(6), key(oldKey));
            DataKeys.Report report = rewrap(target);

            assertThat(report.oldKeysCanGo())
                    .as("unless the copies have the old key too")
                    .isEqualTo(oldKey != 1);
            assertThat(report.rewrapped())
                    .as("the plain file, which the target has encrypted")
                    .isOne();
            assertThat(report.last().examples())
                    .as("the remark on a shared key")
                    .hasSize(oldKey == 1 ? 1 : 0);
            keysOfTarget = List.of(key(6));
            rewrap(target);
            assertThat(two.copyOf(newName(), site)
                            .restore(RESTORE, two.findings::add)
                            .counts())
                    .isEqualTo(Map.of(Outcome.RESTORED, 2L));

            // The target takes over.
            brokenOff.abort();
            copies.delete(folder + SiteKeys.CLAIM);
            keysOfTarget = List.of(key(6), key(1));
            assertThat(rewrap(target).rewrapped()).isOne();
        }
    }

    /** Changes one byte of the texts and numbers that it is given, as if they stood in a row. */
    private static final class Damage {
        private int left;

        Damage(int position) {
            left = position;
        }

        String of(String text) {
            char[] changed = text.toCharArray();
            if (left >= 0 && left < changed.length) {
                changed[left] = (char) (changed[left] ^ 1);
            }
            left -= changed.length;
            return new String(changed);
        }

        Map<String, String> of(Map<String, String> pairs) {
            Map<String, String> changed = new TreeMap<>();
            new TreeMap<>(pairs).forEach((name, value) -> changed.put(of(name), of(value)));
            return changed;
        }

        /** An S3 server has all of a description in its metadata. */
        Site.Description of(Site.Description file, boolean isS3) {
            Map<String, String> metadata = of(file.metadata());
            if (isS3) {
                return new Site.Description(file.contentType(), metadata, file.notes(), file.parts());
            }
            List<Site.Part> parts = new ArrayList<>();
            for (Site.Part part : file.parts()) {
                parts.add(new Site.Part(part.number(), part.sizeBytes(), of(part.tag())));
            }
            Site.Part last = parts.remove(parts.size() - 1);
            parts.add(new Site.Part(Integer.parseInt(of("" + last.number())), last.sizeBytes(), last.tag()));
            Notes notes = new Notes(
                    of(file.notes().tag()),
                    of(file.notes().pairs()),
                    file.notes().hold());
            return new Site.Description(of(file.contentType()), metadata, notes, parts);
        }
    }

    /** Each file has its damage at another position, so that one restore tries them all. */
    @Tag("long")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aChangeOfAnySingleByteFailsTheFileOrLeavesItUnchanged(boolean isS3) throws IOException {
        try (KeplerNode offsite = KeplerNode.start(inMemory("b")
                        .s3(s3 -> s3.withPort(0))
                        .initialKey("app", SECRET)
                        .build());
                TargetLink link = TwoSites.linkTo(
                        Target.s3("offsite", offsite.s3Uri().orElseThrow().toString(), "app", SECRET))) {
            Bucket copies = offsite.cluster().createBucket("copy");
            Site site = isS3 ? new S3Site(link, "copy") : new KeplerSite(offsite.cluster(), "copy");
            MirrorDelivery mirror =
                    two.begin(two.source, MirrorOptions.defaults().withHistory(false), site, 1);
            mirror.beforeChanges(List.of());
            int files = 0;
            for (boolean hasHit = true; hasHit; files++) {
                String key = "file" + files;
                putInParts(key);
                mirror.deliver(new Change(key, VersionId.NONE, false, "", Optional.empty(), false));
                StoredContent copy = stored(copies, key);
                Damage damage = new Damage(files);
                byte[] bytes = damage.of(new String(bytesOf(copy), ISO_8859_1)).getBytes(ISO_8859_1);
                Site.Description description = damage.of(copy.description(), isS3);
                hasHit = damage.left < 0;
                try {
                    replace(copies, key, description, bytes);
                } catch (InvalidRequestException cannotBeStored) {
                    assertThat(cannotBeStored).hasMessageContaining("no salt");
                }
            }
            mirror.afterChanges(true, false);

            verify(site);
            List<String> verified = two.keys(Outcome.EQUAL);
            Bucket restored = two.cluster.bucket(newName());
            two.copyOf(restored.name(), site).restore(RESTORE, two.findings::add);

            assertThat(two.findings)
                    .map(Finding::key)
                    .containsAll(
                            IntStream.range(0, files).mapToObj(n -> "file" + n).toList());
            assertThat(two.keys(Outcome.RESTORED))
                    .contains("file" + (files - 1))
                    .containsAll(verified)
                    .hasSizeLessThan(files / 5);
            for (String key : two.keys(Outcome.RESTORED)) {
                assertThat(text(restored, key)).as(key).isEqualTo("pay 100");
                assertThat(stored(restored, key).description())
                        .as(key)
                        .isEqualTo(stored(two.source, key).description());
            }
        }
    }
}
