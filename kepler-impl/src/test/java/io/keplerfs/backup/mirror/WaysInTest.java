package io.keplerfs.backup.mirror;

import static io.keplerfs.backup.mirror.WaysIntoBuckets.CONTENT;
import static io.keplerfs.backup.mirror.WaysIntoBuckets.KEY;
import static java.net.http.HttpRequest.BodyPublishers.ofByteArray;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.CaseFormat;
import com.google.common.base.Throwables;
import com.google.common.collect.Sets;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.backup.mirror.WaysIntoBuckets.Way;
import io.keplerfs.docs.WaysTable;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Walks each cell of the table of ways in and rules in docs/reference/ways.md#ways-in, with a bucket of its own. */
@Tag("long")
class WaysInTest {
    private static final byte[] OLD = "the old file".getBytes(UTF_8);

    /** Anybody may write, so that a form needs no signature. */
    private static final BucketSettings PLAIN = BucketSettings.DEFAULTS.withNote(S3Notes.ACL, "WRITE:*all");

    private static final BucketSettings VERSIONED = PLAIN.withVersioning(BucketSettings.Versioning.ON);
    private static final BucketSettings RETAINING = VERSIONED.withHolds().withNote(S3Notes.LOCK, """
            <ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
            <Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>""");

    private static WaysIntoBuckets ways;

    private interface Rule {
        /** Returns the word of the cell. */
        String walk(Way way) throws Exception;
    }

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        ways = new WaysIntoBuckets(home);
    }

    @AfterAll
    static void stop() throws IOException {
        ways.close();
    }

    private static Map<String, Rule> rules() {
        Map<String, Rule> rules = new LinkedHashMap<>();
        rules.put("encryption", WaysInTest::encryption);
        rules.put("versioning", way -> keepsOldVersion(way, VERSIONED, Hold.NONE));
        rules.put("default retention", WaysInTest::defaultRetention);
        rules.put("holds", way -> keepsOldVersion(way, VERSIONED.withHolds(), Hold.NONE.withLegal(true)));
        rules.put("`Deny`", WaysInTest::denial);
        rules.put("quota", WaysInTest::quota);
        rules.put("digest", WaysInTest::digest);
        rules.put("compression", WaysInTest::compression);
        rules.put("feed", WaysInTest::feed);
        rules.put("grants", WaysInTest::grants);
        return rules;
    }

    @Test
    void theManualHasEveryWayAndEveryRule() throws IOException {
        List<List<String>> table = WaysTable.read("way in");
        List<String> names = ways.all().stream().map(Way::name).toList();

        assertThat(table.get(0).stream().skip(1)).containsExactlyElementsOf(rules().keySet());
        assertThat(table.stream().skip(1).map(row -> row.get(0))).containsExactlyInAnyOrderElementsOf(names);
        Stream<String> ofJava = Stream.of(Bucket.class.getMethods())
                .filter(method -> List.of(method.getParameterTypes()).contains(PutOptions.class))
                .map(method -> method.getName().replace("Async", ""));
        Stream<String> ofS3 = Stream.of(Operation.values())
                .filter(operation -> operation.body() == Operation.Body.CONTENT)
                .map(operation -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, operation.name()));
        assertThat(Stream.concat(ofJava, ofS3))
                .allSatisfy(write -> assertThat(names).anyMatch(name -> name.contains("`" + write + "`")));
    }

    @Test
    void noWayPassesByAProtection() throws IOException {
        List<List<String>> table = WaysTable.read("way in");

        for (String protection : Sets.difference(rules().keySet(), Set.of("compression"))) {
            assertThat(table)
                    .as(protection)
                    .extracting(row -> row.get(table.get(0).indexOf(protection)))
                    .doesNotContain("no");
        }
    }

    @TestFactory
    Stream<DynamicTest> eachCellIsAsTheManualSays() throws IOException {
        List<List<String>> table = WaysTable.read("way in");
        return ways.all().stream()
                .flatMap(way -> rules().entrySet().stream().map(rule -> {
                    String cell = way.name() + ", " + rule.getKey();
                    return DynamicTest.dynamicTest(
                            cell,
                            () -> assertThat(table)
                                    .as(cell)
                                    .filteredOn(row -> row.get(0).equals(way.name()))
                                    .extracting(row -> row.get(table.get(0).indexOf(rule.getKey())))
                                    .containsExactly(rule.getValue().walk(way)));
                }));
    }

    private static Bucket newBucket(BucketSettings settings) throws IOException {
        Bucket bucket = ways.cluster.bucket(
                ways.cluster.createBucket(TwoSites.newName(), settings).name());
        bucket.put(WaysIntoBuckets.SOURCE, CONTENT);
        return bucket;
    }

    /** A fast write becomes visible after its call. */
    private static FileInfo write(Way way, Bucket bucket, String... headers) throws Exception {
        way.write().into(bucket, headers);
        awaitTrue(() -> bucket.exists(KEY) && Arrays.equals(bucket.get(KEY), CONTENT));
        return bucket.find(KEY).orElseThrow();
    }

    /** Returns false if the way refuses to write into a bucket with versions, or over a version. */
    private static boolean tryWrite(Way way, Bucket bucket) throws Exception {
        Optional<FileInfo> before = bucket.find(KEY);
        try {
            write(way, bucket);
            return true;
        } catch (IOException refused) {
            assertThat(refused)
                    .hasMessageMatching(
                            "(?s).*(OTHER_VERSION_PRESENT|a fast write cannot tell their order|only with their data key).*");
            assertThat(bucket.find(KEY)).isEqualTo(before);
            return false;
        }
    }

    private static void awaitTrue(Callable<Boolean> condition) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(30))
                .until(condition);
    }

    private static String word(boolean holds) {
        return holds ? "yes" : "no";
    }

    private static String encryption(Way way) throws Exception {
        Bucket bucket = newBucket(PLAIN.withEncryption());
        if (!tryWrite(way, bucket)) {
            return "refused";
        }
        try (InputStream stored = bucket.open(KEY, GetOptions.defaults().withStoredBytes())) {
            return word(!Arrays.equals(stored.readAllBytes(), CONTENT));
        }
    }

    private static String keepsOldVersion(Way way, BucketSettings settings, Hold hold) throws Exception {
        Bucket bucket = newBucket(settings);
        FileInfo old = bucket.put(KEY, OLD, PutOptions.defaults().withNotes(Notes.NONE.withHold(hold)));
        if (!tryWrite(way, bucket)) {
            return "refused";
        }
        return word(bucket.find(KEY).orElseThrow().versioned()
                && bucket.versions()
                        .find(KEY, Optional.of(old.version()))
                        .filter(kept -> kept.file().notes().hold().equals(hold))
                        .isPresent());
    }

    private static String defaultRetention(Way way) throws Exception {
        Instant before = Instant.now().minusSeconds(1);
        Bucket bucket = newBucket(RETAINING);
        if (!tryWrite(way, bucket)) {
            return "refused";
        }
        Hold hold = bucket.find(KEY).orElseThrow().notes().hold();
        return word(hold.mode() == Hold.Mode.COMPLIANCE && hold.until().isAfter(before.plus(Duration.ofDays(30))));
    }

    /** A policy is about the users of the ports. A member of the cluster is none of them. */
    private static String denial(Way way) throws Exception {
        if (way.name().equals("a member without data")) {
            return "–";
        }
        Bucket bucket = newBucket(PLAIN);
        String policy = """
                {"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::%s/%s"}}""";
        ways.cluster.changeBucket(
                bucket.name(), open -> open.withNote(S3Notes.POLICY, policy.formatted(bucket.name(), KEY)));
        try {
            ways.writeRemotely(way, bucket);
        } catch (Exception refused) {
            assertThat(Throwables.getStackTraceAsString(refused))
                    .containsPattern("(denies|not allowed).* s3:PutObject");
        }
        return word(!bucket.exists(KEY));
    }

    private static String quota(Way way) throws Exception {
        // A move adds bytes only if its source stays as an older version.
        boolean isMove = way.name().equals("`move`");
        Bucket bucket = newBucket(isMove ? PLAIN.withVersioning(BucketSettings.Versioning.ON) : PLAIN);
        Quotas quotas = ClusterAdmin.of(ways.cluster).quotas();
        quotas.set(bucket.name(), Quota.NONE.withBytes(CONTENT.length * 3L / 2));
        quotas.count(bucket.name());
        try {
            write(way, bucket);
            return "no";
        } catch (Exception refused) {
            assertThat(Throwables.getStackTraceAsString(refused)).contains("has a quota of");
            return word(!bucket.exists(KEY));
        }
    }

    private static String digest(Way way) throws Exception {
        if (!way.hasHeaders()) {
            return "–";
        }
        for (BucketSettings settings : List.of(PLAIN, PLAIN.withEncryption())) {
            for (String header : List.of("Content-MD5", "Content-Digest", "Repr-Digest", "Digest")) {
                Bucket bucket = newBucket(settings);
                bucket.put(KEY, OLD);
                try {
                    write(way, bucket, header, digestOf(header, OLD));
                    return "no";
                } catch (IOException refused) {
                    assertThat(refused).hasMessageMatching("(?s)status 400: .*(BadDigest|bad-digest).*");
                }
                assertThat(bucket.get(KEY)).isEqualTo(OLD);
                write(way, bucket, header, digestOf(header, CONTENT));
            }
        }
        return "yes";
    }

    private static String digestOf(String header, byte[] bytes) throws NoSuchAlgorithmException {
        boolean isMd5 = header.equals("Content-MD5");
        String value = Base64.getEncoder()
                .encodeToString(
                        MessageDigest.getInstance(isMd5 ? "MD5" : "SHA-256").digest(bytes));
        return isMd5 ? value : "sha-256=:" + value + ":";
    }

    private static String compression(Way way) throws Exception {
        Bucket bucket = newBucket(PLAIN);
        write(way, bucket);
        return word(SmallFiles.isCompressed(bucket.snapshot(KEY, GetOptions.defaults())));
    }

    private static String feed(Way way) throws Exception {
        Bucket bucket = newBucket(PLAIN);
        Optional<String> cursor =
                Optional.of(bucket.changePage(Optional.empty()).cursor());
        FileInfo file = write(way, bucket);
        return word(bucket.changePage(cursor).changes().stream()
                .map(Change::version)
                .anyMatch(file.version()::equals));
    }

    /** Neither the public file that is replaced, nor the original whose grant does not count, makes the new file public. */
    private static String grants(Way way) throws Exception {
        Bucket empty = newBucket(PLAIN);
        write(way, empty);
        for (BucketSettings settings : List.of(VERSIONED, PLAIN)) {
            Bucket used = newBucket(settings);
            used.put(KEY, OLD, WaysIntoBuckets.PUBLIC);
            assertThat(isPublic(used)).isTrue();
            if (tryWrite(way, used)) {
                return word(!isPublic(empty) && !isPublic(used));
            }
        }
        return word(!isPublic(empty));
    }

    private static boolean isPublic(Bucket bucket) {
        return ways.anonymous.get(WaysIntoBuckets.nameIn(bucket)).send().status() != 403;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300_000})
    void anEmptyAndAChunkedFileAreCheckedToo(int size) throws Exception {
        Bucket bucket = newBucket(PLAIN);
        bucket.put(KEY, OLD);
        String name = "Content-Digest";
        byte[] content = new byte[size];

        assertThatThrownBy(() ->
                        ways.put(ways.request("files", bucket, ""), ofByteArray(content), name, digestOf(name, OLD)))
                .hasMessageContaining("bad-digest")
                .hasMessageContaining("Nothing was changed");
        // A client may repeat the headers of a put in requests that have no content.
        assertThat(ways.send(ways.request("files", bucket, "").header(name, digestOf(name, OLD))))
                .isEqualTo("the old file");

        ways.put(ways.request("files", bucket, ""), ofByteArray(content), name, digestOf(name, content));
        assertThat(bucket.get(KEY)).isEqualTo(content);
    }

    @Test
    void aWriterLearnsTheRetentionAndCannotAvoidItWithOneThatHasEnded() throws Exception {
        Bucket bucket = newBucket(RETAINING.withNote("filler", "x".repeat(2000)));
        Hold ended = Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, Instant.EPOCH);
        Hold own = Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, Instant.parse("2099-01-01T00:00:00Z"));

        FileInfo file = bucket.put(KEY, OLD, PutOptions.defaults().withNotes(Notes.NONE.withHold(ended)));

        assertThat(file.notes()).isEqualTo(bucket.find(KEY).orElseThrow().notes());
        assertThatThrownBy(() -> bucket.versions()
                        .delete(KEY, file.version(), DeleteOptions.defaults().withHoldOverridden()))
                .isInstanceOf(ForbiddenException.class);
        assertThat(bucket.put(KEY, OLD, PutOptions.defaults().withNotes(Notes.NONE.withHold(own)))
                        .notes()
                        .hold())
                .isEqualTo(own);
    }

    @Test
    void aFileSystemWorksUnderADefaultRetentionAndItsOwnKeysGetNone() throws Exception {
        Bucket bucket = newBucket(RETAINING);

        try (FileSystem files = KeplerFileSystems.of(bucket)) {
            Path first = Files.write(files.getPath("first"), OLD, StandardOpenOption.CREATE_NEW);
            Files.write(first, OLD, StandardOpenOption.APPEND);
            try (FileChannel channel = FileChannel.open(first, StandardOpenOption.WRITE)) {
                channel.lock().release();
                channel.write(ByteBuffer.wrap(new byte[] {'T'}), 0);
            }
            Files.setLastModifiedTime(first, FileTime.fromMillis(1000));
            Path moved = Files.move(first, files.getPath("moved"), StandardCopyOption.ATOMIC_MOVE);
            assertThat(Files.readString(moved)).isEqualTo("The old filethe old file");
            Files.delete(moved);
        }
        bucket.put(ReservedKeys.DRAFTS + "a", OLD);

        for (String prefix : List.of("", ReservedKeys.DIRECTORY)) {
            assertThat(bucket.versions().list(prefix))
                    .filteredOn(version -> !version.marker())
                    .extracting(FileVersion::file)
                    .allMatch(file -> file.notes().hold().equals(Hold.NONE) == ReservedKeys.isReserved(file.key()));
        }
    }

    @Test
    void aRetainedRestoreKeepsTheDescriptionOfItsCaller() throws Exception {
        Bucket bucket = newBucket(RETAINING);
        FileInfo old = bucket.put(
                KEY, OLD, PutOptions.defaults().withContentType("text/csv").withMetadata(Map.of("a", "b")));
        TwoSites.awaitLaterThan(old.modifiedAt());
        bucket.put(KEY, CONTENT);
        PutOptions described =
                PutOptions.defaults().withContentType("text/plain").withMetadata(Map.of("c", "d"));

        PastFolder.of(ways.cluster, bucket.name(), KEY, old.modifiedAt())
                .restore(FolderOptions.defaults().withPuts(described));

        FileInfo restored = bucket.find(KEY).orElseThrow();
        assertThat(restored.contentType()).isEqualTo("text/plain");
        assertThat(restored.metadata()).isEqualTo(Map.of("c", "d"));
        assertThat(restored.notes().hold().mode()).isEqualTo(Hold.Mode.COMPLIANCE);
    }

    @Test
    void theSettingsOfAPlainBackupDoNotTurnEncryptionOff() throws Exception {
        TwoSites two = new TwoSites(ways.cluster);
        two.mirror("a");
        Bucket bucket = newBucket(BucketSettings.DEFAULTS.withEncryption());

        MirrorCopy.Report report = two.restore(
                bucket.name(),
                MirrorCopy.RestoreOptions.defaults().withApplySettings(true).withOverwrite(true));

        assertThat(bucket.find("a").orElseThrow().isEncrypted()).isTrue();
        assertThat(report.appliedSettings()).isEmpty();
        assertThat(report.differingSettings().get("encryption")).contains("never turns it off");
    }

    @Test
    void aRepeatedRestoreAddsNoRetainedVersion() throws Exception {
        Bucket bucket = newBucket(RETAINING.withEncryption());
        FileInfo old = bucket.put(
                KEY, OLD, PutOptions.defaults().withContentType("text/csv").withMetadata(Map.of("a", "b")));
        TwoSites.awaitLaterThan(old.modifiedAt());
        bucket.put(KEY, CONTENT);
        PastFolder past = PastFolder.of(ways.cluster, bucket.name(), KEY, old.modifiedAt());

        past.restore(FolderOptions.defaults());

        FileInfo restored = bucket.find(KEY).orElseThrow();
        assertThat(bucket.get(KEY)).isEqualTo(OLD);
        assertThat(restored.contentType()).isEqualTo("text/csv");
        assertThat(restored.metadata()).isEqualTo(old.metadata());
        assertThat(restored.notes().hold().mode()).isEqualTo(Hold.Mode.COMPLIANCE);
        assertThat(past.restore(FolderOptions.defaults()).unchanged()).isOne();

        TwoSites two = new TwoSites(ways.cluster);
        two.mirror("a");
        MirrorCopy.RestoreOptions mixing = MirrorCopy.RestoreOptions.defaults().withOverwrite(true);
        assertThat(two.restore(bucket.name(), mixing).counts()).containsOnlyKeys(MirrorCopy.Outcome.RESTORED);
        assertThat(two.restore(bucket.name(), mixing).counts()).containsOnlyKeys(MirrorCopy.Outcome.EQUAL);
    }
}
