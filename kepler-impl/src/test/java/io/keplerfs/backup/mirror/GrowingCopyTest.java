package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.TwoSites.deliver;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.GetOptions;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.s3.LoopbackS3Server;
import io.keplerfs.backup.s3.S3Site;
import io.keplerfs.backup.site.BytesContent;
import io.keplerfs.backup.site.CheckedStream;
import io.keplerfs.backup.site.Fingerprint;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The cost of a log follows its new bytes, at both kinds of targets. {@code -Dserver=minio} chooses another S3 server. */
@Tag("long")
class GrowingCopyTest {

    private static KeplerNode node;
    private static LoopbackS3Server server;
    private static TargetLink link;

    private final TwoSites two = new TwoSites(node.cluster());
    private final Random random = new Random(1);
    private Site site = two.site;

    GrowingCopyTest() throws IOException {}

    @BeforeAll
    static void start(@TempDir Path home) throws IOException {
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .encryptionKeys(() -> Map.of(
                        "default",
                        List.of(new SecretKeySpec(new byte[32], "AES")),
                        "two",
                        List.of(new SecretKeySpec(Arrays.copyOf(new byte[] {2}, 32), "AES"))))
                .build());
        server = LoopbackS3Server.start(System.getProperty("server", "kepler"), home);
        link = TwoSites.linkTo(server.target());
    }

    @AfterAll
    static void stop() {
        link.close();
        server.close();
        node.close();
    }

    private void useS3() throws IOException {
        server.createBucket(two.copies.name());
        site = new S3Site(link, two.copies.name());
    }

    private void encrypt(Bucket bucket) throws IOException {
        two.cluster.changeBucket(bucket.name(), settings -> settings.withEncryption("default"));
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Each call is a new delivery, as after {@code mirror resume}. */
    private long send(String... keys) throws IOException {
        MirrorDelivery mirror = two.begin(two.source, MirrorOptions.defaults(), site, 1);
        long sentBytes = deliver(mirror, keys);
        mirror.afterChanges(true, false);
        return sentBytes;
    }

    private void assertRestores(String key) throws IOException {
        Bucket restored = two.cluster.bucket(TwoSites.newName());
        two.copyOf(restored.name(), site).restore(MirrorCopy.RestoreOptions.defaults(), two.findings::add);
        assertThat(two.findings).allMatch(finding -> finding.outcome() == MirrorCopy.Outcome.RESTORED);
        assertThat(restored.get(key)).isEqualTo(two.source.get(key));
        assertThat(restored.versions().list(key)).hasSize(1);
    }

    private List<String> ownObjects() throws IOException {
        return site.listBelow(Site.OWN_PREFIX, false, Optional.empty()).files().stream()
                .map(Site.Listed::key)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"kepler, none", "kepler, source", "kepler, target", "s3, none", "s3, source"})
    void onlyTheNewBytesAreSent(String kind, String encrypted) throws IOException {
        if (kind.equals("s3")) {
            useS3();
        }
        if (!encrypted.equals("none")) {
            encrypt(encrypted.equals("source") ? two.source : two.copies);
        }
        two.source.append("a log+", bytes(kind.equals("s3") ? 5_300_000 : 300_000));
        send("a log+");
        long appendedBytes = 0;
        // The last round makes the source merge the end of the log, and encrypt it anew.
        for (int lines : new int[] {1, 5, 210}) {
            for (int line = 0; line < lines; line++) {
                two.source.append("a log+", bytes(100));
            }
            appendedBytes += lines * 100L;
            assertThat(send("a log+")).isBetween(lines * 100L, appendedBytes);
        }

        assertRestores("a log+");
        assertThat(ownObjects()).hasSizeLessThanOrEqualTo(kind.equals("s3") ? 1 : 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLargerFileWithOtherBytesIsSentWhole(boolean isEncrypted) throws IOException {
        if (isEncrypted) {
            encrypt(two.source);
        }
        two.source.append("log", bytes(300_000));
        send("log");
        two.source.delete("log");
        two.source.append("log", bytes(300_000));
        two.source.append("log", bytes(100));

        assertThat(send("log")).isEqualTo(300_100);
        assertRestores("log");
    }

    /** Equal cipher text is stored once. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTargetThatEncryptsKeepsTheCipherTextOfTheOldLines(boolean isRemote) throws IOException {
        encrypt(two.copies);
        try (KeplerNode keyless = KeplerNode.start(
                        KeplerOptions.inMemory("b", InMemoryNetwork.create()).build());
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            TwoSites first = new TwoSites(keyless.cluster());
            site = new KeplerSite(isRemote ? remote : two.cluster, two.copies.name());
            MirrorDelivery mirror = first.begin(first.source, MirrorOptions.defaults(), site, 1);
            Set<Integer> beginnings = new HashSet<>();
            for (int size : new int[] {300_000, 100, 100, 20_000, 100_000, 100}) {
                first.source.append(
                        "app.log", bytes(size), PutOptions.defaults().withMetadata("last", "" + size));
                deliver(mirror, "app.log");
                try (InputStream stored =
                        two.copies.open("app.log", GetOptions.defaults().withStoredBytes())) {
                    beginnings.add(Arrays.hashCode(stored.readNBytes(300_000)));
                }
            }
            mirror.afterChanges(true, false);

            assertThat(beginnings).hasSizeLessThanOrEqualTo(2);
            assertThat(two.copies.find("app.log").orElseThrow().isEncrypted()).isTrue();
            assertThat(first.copyOf(first.source.name(), site)
                            .verify(true, found -> {})
                            .isClean())
                    .isTrue();
            Bucket restored = first.cluster.bucket(TwoSites.newName());
            first.copyOf(restored.name(), site).restore(MirrorCopy.RestoreOptions.defaults(), found -> {});
            assertThat(restored.get("app.log")).isEqualTo(first.source.get("app.log"));
            assertThat(restored.snapshot("app.log", GetOptions.defaults()).parts())
                    .hasSameSizeAs(first.source
                            .snapshot("app.log", GetOptions.defaults())
                            .parts());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"type", "metadata", "acl"})
    void aLongerCopyInheritsNothingThatItsFileHasLost(String lost) throws IOException {
        encrypt(two.copies);
        PutOptions plain = PutOptions.defaults();
        two.source.put(
                "log",
                new byte[100_000],
                switch (lost) {
                    case "type" -> plain.withContentType("text/csv");
                    case "metadata" -> plain.withMetadata("open", "yes");
                    default -> plain.withNotes(Notes.NONE.with(S3Notes.ACL, "READ:*all"));
                });
        send("log");
        two.source.put("log", new byte[100_001]);

        assertThat(send("log")).isEqualTo(1);
        assertRestores("log");
    }

    @ParameterizedTest
    @CsvSource({"s3, 1100000, true", "s3, 5300000, true", "s3, 100000, false", "kepler, 1100000, false"})
    void onlyALargeLogWithWholeCopiesWaits(String kind, int sizeBytes, boolean waits) throws IOException {
        if (kind.equals("s3")) {
            useS3();
        }
        MirrorDelivery mirror = two.begin(two.source, MirrorOptions.defaults(), site, 1);
        Change change = new Change("log", VersionId.NONE, false, "", Optional.empty(), false);
        two.source.append("log", bytes(sizeBytes));
        for (int copy = 0; copy <= Pacing.GROWTHS_OF_A_LOG; copy++) {
            assertThat(mirror.delayOf(change)).isZero();
            deliver(mirror, "log");
            two.source.append("log", bytes(100));
        }

        assertThat(mirror.delayOf(change).isZero()).isEqualTo(!waits);
    }

    @Test
    void aLongerCopyGetsNoTypeFromItsName() throws IOException {
        encrypt(two.copies);
        for (int size : new int[] {70_000, 70_001}) {
            two.source.put("a.log", new byte[size]);
            send("a.log");
        }

        assertThat(two.copyOf(two.source.name(), site).verify(true, found -> {}).counts())
                .containsOnlyKeys(MirrorCopy.Outcome.EQUAL);
        assertRestores("a.log");
    }

    @ParameterizedTest
    @CsvSource({"false, two", "true, two", "false, none", "true, none"})
    void aLongerCopyFollowsTheNewRuleOfItsBucket(boolean hasParts, String next) throws IOException {
        int parts = 0;
        for (String keyName : List.of("default", "default", next, next)) {
            two.cluster.changeBucket(
                    two.copies.name(),
                    settings ->
                            keyName.equals("none") ? settings.withoutEncryption() : settings.withEncryption(keyName));
            parts++;
            if (hasParts) {
                PartUpload upload = two.source.beginParts("log", PutOptions.defaults());
                for (int number = 1; number <= parts; number++) {
                    upload.put(number, new byte[70_000]);
                }
                upload.complete(PutOptions.defaults());
            } else {
                two.source.append("log", bytes(70_000));
            }

            assertThat(send("log")).isEqualTo(70_000);
            Notes notes = two.copies
                    .head("log", GetOptions.defaults().withStoredBytes())
                    .notes();
            assertThat(WrappedKey.in(notes).map(WrappedKey::name).orElse("none"))
                    .isEqualTo(keyName);
            assertRestores("log");
        }
    }

    @Test
    void aLogThatGrowsDuringEachWriteIsWrittenOnce() throws IOException {
        two.source.append("log", bytes(10_000));
        site = two.siteWith((method, arguments) -> two.source.append("log", bytes(1)));

        send("log");

        assertThat(two.copies.versions().list("log")).hasSize(1);
    }

    private void putWithTable(String key) throws IOException {
        PartUpload upload = two.source.beginParts(key, PutOptions.defaults());
        for (int number = 1; number <= 20; number++) {
            upload.put(number, bytes(10));
        }
        upload.complete(PutOptions.defaults());
    }

    @Test
    void aTableBecomesNoncurrentWithItsCopyAndStillServesIt() throws IOException {
        useS3();
        putWithTable("file");
        two.source.copy("file", "twin", PutOptions.defaults());
        send("file", "twin");
        putWithTable("file");
        send("file");
        assertThat(ownObjects()).hasSize(2);
        two.source.delete("file");
        send("file", "twin");

        assertThat(ownObjects()).hasSize(1);
        assertRestores("twin");
        assertThat(site.listVersions(Optional.empty()).files())
                .filteredOn(version -> version.key().equals("file") && !version.marker())
                .hasSize(2)
                .allSatisfy(version -> assertThat(
                                site.open(site.stat("file", version.version()).orElseThrow())
                                        .description()
                                        .parts())
                        .hasSize(20));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDamagedTableAndADamagedLongKeyAreSentAgain(boolean deletesCopy) throws IOException {
        useS3();
        String key = "x".repeat(600) + "//y";
        putWithTable(key);
        send(key);
        assertThat(ownObjects()).hasSize(2);
        for (String name : ownObjects()) {
            site.overwrite(name, bytes(10));
        }
        if (deletesCopy) {
            site.delete(key, site.stat(key, Optional.empty()).orElseThrow().etag());
        }

        send(key);

        assertRestores(key);
    }

    /** This sample never changes. */
    @Test
    void aTableNamesItsObjectAndLeavesWithIt() throws IOException {
        String tag = "t".repeat(1200);
        String sample =
                "{\"type\":\"text/plain\",\"metadata\":{},\"notes\":{\"tag\":\"\",\"pairs\":{}},\"parts\":[[1,1,\""
                        + tag + "\"]]"
                        + ",\"of\":\"3b9c358f36f0a31b6ad3e14f309c7cf198ac9246e8316f9ce543d5b19ac02b80\"}";
        Site.Description file =
                new Site.Description("text/plain", Map.of(), Notes.NONE, List.of(new Site.Part(1, 1, tag)));
        Site.Content content = new BytesContent(new byte[1], file);
        server.createBucket(two.copies.name());
        site = new S3Site(link, two.copies.name());

        site.put(
                "file",
                new Origin(
                        Fingerprint.of(file),
                        CheckedStream.sha256(content),
                        Instant.EPOCH,
                        new MirrorMark("c".repeat(16), 1)),
                content,
                Optional.empty());

        assertThat(site.fetch(ownObjects().get(0), Optional.empty(), 2000).orElseThrow())
                .asString()
                .isEqualTo(sample);
        Site.Entry copy = site.statPinned("file").orElseThrow();
        site.delete("file", copy.etag());
        assertThat(ownObjects()).isEmpty();
        assertThat(site.open(copy).description()).isEqualTo(file);
    }
}
