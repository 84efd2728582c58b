package io.keplerfs.backup.imports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.BucketImport.Outcome;
import io.keplerfs.backup.s3.S3Source;
import io.keplerfs.backup.s3.UnpausedClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports from a mock into an embedded node. ImportCommandIT and ImportServersIT have the real servers. */
@Tag("long")
@KeplerTest(nodes = 1)
class BucketImportTest {
    @KeplerBucket("photos")
    Bucket photos;

    private final Map<String, BucketImport.Result> results = new TreeMap<>();
    private KeplerCluster cluster;
    private SourceMock source;
    private BucketImport plain;

    @BeforeEach
    void start(KeplerCluster given) throws IOException {
        cluster = given;
        source = new SourceMock();
        plain = BucketImport.from(source.target());
    }

    @AfterEach
    void theSourceWasOnlyRead() {
        source.close();
        assertThat(source.requests).allMatch(request -> request.matches("(GET|HEAD) .*"));
    }

    /** Returns the outcomes, such as {@code a COPIED, b KEPT}. */
    private String run(BucketImport options) throws IOException {
        results.clear();
        BucketImport.Report report =
                options.withResults(result -> results.put(result.key(), result)).into(cluster, "photos");
        assertThat(report.counts())
                .isEqualTo(results.values().stream()
                        .collect(Collectors.groupingBy(BucketImport.Result::outcome, Collectors.counting())));
        assertThat(report.listed())
                .isEqualTo(results.values().stream()
                        .filter(result -> !result.detail().matches("the source (has deleted it|lists no object).*"))
                        .filter(result -> result.outcome() != Outcome.DELETED)
                        .count());
        return results.values().stream()
                .map(result -> result.key() + " " + result.outcome())
                .collect(Collectors.joining(", "));
    }

    private String text(String key) throws IOException {
        return new String(photos.get(key), UTF_8);
    }

    private FileInfo file(String key) throws IOException {
        return photos.find(key).orElseThrow();
    }

    private void tagHere(String key) throws IOException {
        photos.annotate(key, Optional.empty(), notes -> notes.with(S3Notes.TAGS, "{\"by\":\"us\"}"));
    }

    private static byte[] large() {
        byte[] bytes = new byte[5 << 20];
        new Random(1).nextBytes(bytes);
        return bytes;
    }

    @Test
    void aRepeatFetchesOnlyWhatHasChanged() throws IOException {
        List.of("a", "b", "c", "d", "e").forEach(key -> source.put(key, key));
        run(plain.withParallelism(1));
        assertThat(source.requests)
                .filteredOn(request -> request.contains("tagging"))
                .hasSize(1);
        source.put("b", "B");
        source.objects.get("c").date = Instant.EPOCH.plusMillis(1);
        source.objects.get("c").headers = Map.of("x-amz-meta-city", "=?UTF-8?B?S8O2bG4=?=");
        source.objects.get("d").tags = Map.of("year", "2026");
        source.requests.clear();

        assertThat(run(plain.withTags(BucketImport.Tags.NEW)))
                .isEqualTo("a UNCHANGED, b COPIED, c COPIED, d UNCHANGED, e UNCHANGED");
        assertThat(source.requests).noneMatch(request -> request.matches("\\w+ /photos/[ade].*"));
        assertThat(run(plain)).isEqualTo("a UNCHANGED, b UNCHANGED, c UNCHANGED, d RETAGGED, e UNCHANGED");

        assertThat(text("b")).isEqualTo("B");
        assertThat(file("c").metadata()).containsEntry("city", "Köln");
        assertThat(file("d").notes().pairs()).containsEntry(S3Notes.TAGS, "{\"year\":\"2026\"}");
        source.put("d", "D");
        assertThat(run(plain)).contains("d COPIED");
    }

    @Test
    void localWorkIsKeptAndReportedUnlessTheImportOverwrites() throws IOException {
        List.of("copied", "replaced", "tagged", "tagged twice").forEach(key -> source.put(key, "old"));
        run(plain);
        photos.put(
                "copied",
                "own".getBytes(UTF_8),
                PutOptions.defaults().withNotes(file("copied").notes()));
        photos.put("replaced", "own".getBytes(UTF_8));
        tagHere("tagged");
        tagHere("tagged twice");
        assertThat(run(plain)).isEqualTo("copied KEPT, replaced KEPT, tagged UNCHANGED, tagged twice UNCHANGED");
        List.of("copied", "replaced", "tagged").forEach(key -> source.put(key, "new"));
        source.objects.get("tagged twice").tags = Map.of("by", "them");

        assertThat(run(plain)).isEqualTo("copied KEPT, replaced KEPT, tagged KEPT, tagged twice KEPT");
        assertThat(plain.into(cluster, "photos").isComplete()).isFalse();
        assertThat(text("copied") + text("replaced") + text("tagged")).isEqualTo("ownownold");

        assertThat(run(plain.withOverwrite(true)))
                .isEqualTo("copied COPIED, replaced COPIED, tagged COPIED, tagged twice RETAGGED");
        assertThat(text("replaced")).isEqualTo("new");
    }

    @Test
    void aFileThatIsWrittenDuringItsDownloadWins() throws IOException {
        source.put("replaced", "old");
        run(plain);
        for (String key : List.of("new", "replaced")) {
            source.put(key, "theirs").beforeGet = () -> photos.put(key, "own".getBytes(UTF_8));
        }

        assertThat(run(plain)).isEqualTo("new KEPT, replaced KEPT");
        assertThat(text("new") + text("replaced")).isEqualTo("ownown");
    }

    @Test
    void anEqualFileThatCameAnotherWayIsNoConflict() throws IOException {
        source.put("a", "same");
        source.put("b", "same").tags = Map.of("only", "there");
        photos.put("a", "same".getBytes(UTF_8));
        photos.put("b", "same".getBytes(UTF_8));

        assertThat(run(plain)).isEqualTo("a UNCHANGED, b KEPT");
        source.put("a", "next");
        assertThat(run(plain)).isEqualTo("a COPIED, b KEPT");
    }

    @Test
    void aDamagedObjectIsNotWritten() throws IOException {
        source.put("a", "good");
        run(plain);
        source.put("a", "better").bytes[0]++;
        source.put("large", large()).bytes[100]++;

        assertThat(run(plain)).isEqualTo("a FAILED, large FAILED");
        assertThat(results.values()).allMatch(result -> result.detail().contains("--no-checksums"));
        assertThat(text("a")).isEqualTo("good");
        assertThat(photos.exists("large")).isFalse();

        assertThat(run(plain.withChecksums(false))).isEqualTo("a UNVERIFIED, large UNVERIFIED");
    }

    @Test
    void anETagThatCannotBeComputedIsNoDamageAndNoProof() throws IOException {
        encryptBucket();
        source.put("kms", "x").etag = "0".repeat(32);
        source.objects.get("kms").headers = Map.of("x-amz-server-side-encryption", "aws:kms");
        source.put("parts", "xy").etag = "0".repeat(32) + "-2"; // the mock ignores partNumber

        assertThat(run(plain)).isEqualTo("kms UNVERIFIED, parts UNVERIFIED");
        assertThat(run(plain)).isEqualTo("kms UNCHANGED, parts UNCHANGED");
        assertThat(file("kms").notes().tag())
                .as("clients would take it for the MD5")
                .isEmpty();
    }

    @Test
    void aBrokenDownloadContinuesAndItsProgressIsTold() throws IOException {
        source.put("large", large()).breaksOnce = true;
        List<Long> progress = new ArrayList<>();

        assertThat(run(plain.withProgress((done, total) -> progress.add(done)))).isEqualTo("large COPIED");
        assertThat(photos.get("large")).isEqualTo(large());
        assertThat(progress).hasSizeGreaterThan(1).isSorted().endsWith(5L << 20);
    }

    @Test
    void anEncryptedObjectNeedsABucketThatEncrypts() throws IOException {
        source.put("open", "x");
        source.put("sealed", "secret").headers = Map.of("x-amz-server-side-encryption", "AES256");

        assertThat(run(plain.withDryRun(true))).isEqualTo("open COPIED, sealed FAILED");
        assertThat(run(plain)).isEqualTo("open COPIED, sealed FAILED");
        assertThat(photos.exists("sealed")).isFalse();

        encryptBucket();

        assertThat(run(plain.withDryRun(true))).isEqualTo("open UNCHANGED, sealed COPIED");
        assertThat(run(plain)).isEqualTo("open UNCHANGED, sealed COPIED");
        assertThat(file("sealed").notes().pairs()).containsKey(S3Notes.ENCRYPTION);
    }

    private void encryptBucket() throws IOException {
        String rule =
                "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256"
                        + "</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
        cluster.changeBucket("photos", settings -> settings.withNote(S3Notes.ENCRYPTION, rule));
    }

    @Test
    void anEncryptedBucketGetsNoMd5AndFollowsChanges() throws IOException {
        encryptBucket();
        source.put("a", "old");
        source.put("large", large());
        run(plain);
        source.put("a", "new");
        source.objects.get("large").tags = Map.of("k", "v");

        assertThat(run(plain)).isEqualTo("a COPIED, large RETAGGED");
        assertThat(text("a")).isEqualTo("new");
        assertThat(photos.get("large")).isEqualTo(large());
        assertThat(file("a").notes().tag()).isEmpty();
    }

    @Test
    void aLostAnswerWritesNothingTwice(KeplerTestCluster nodes) throws IOException {
        source.put("a", "a");
        nodes.loseNextAnswer();

        assertThat(run(plain)).isEqualTo("a UNCHANGED");
        assertThat(text("a")).isEqualTo("a");
    }

    @Test
    void aDryRunReportsAnObjectThatTheSourceRefuses() throws IOException {
        source.put("customer key", "x").refusal = "InvalidRequest";
        source.put("denied", "x").refusal = "AccessDenied";
        source.put("open", "x");

        assertThat(run(plain.withDryRun(true))).isEqualTo("customer key FAILED, denied FAILED, open COPIED");
    }

    @Test
    void aDryRunCopiesNoObjectThatIsArchivedOrMissing() throws IOException {
        String storage = "x-amz-storage-class";
        String restore = "x-amz-restore";
        source.put("cold", "x").headers = Map.of(storage, "GLACIER");
        source.put("gone", "x").beforeGet = () -> source.objects.remove("gone");
        source.put("instant", "x").headers = Map.of(storage, "GLACIER_IR");
        source.put("thawed", "x").headers = Map.of(storage, "GLACIER", restore, "ongoing-request=\"false\"");
        source.put("thawing", "x").headers = Map.of(storage, "DEEP_ARCHIVE", restore, "ongoing-request=\"true\"");
        source.put("tiered", "x").headers = Map.of("x-amz-archive-status", "ARCHIVE_ACCESS");
        source.put("y//z", "x"); // the mock cleans this path

        assertThat(run(plain.withDryRun(true)))
                .isEqualTo(
                        "cold FAILED, gone SKIPPED, instant COPIED, thawed COPIED, thawing FAILED, tiered FAILED, y//z FAILED");
    }

    @Test
    void oneBadObjectHoldsUpNoOther() throws IOException {
        source.put("archived", "x").refusal = "InvalidObjectState";
        source.put("customer key", "x").refusal = "InvalidRequest";
        source.put("denied", "x").refusal = "AccessDenied";
        source.put("gone", "x").beforeGet = () -> source.objects.remove("gone");
        source.put("huge metadata", "x").headers = Map.of("x-amz-meta-a", "a".repeat(5000));
        source.put("x//y", "1"); // the mock cleans this path
        source.put("x/y", "2");
        source.put("y//z", "3");

        assertThat(run(plain))
                .isEqualTo(
                        "archived FAILED, customer key FAILED, denied FAILED, gone SKIPPED, huge metadata FAILED, x//y FAILED, x/y COPIED, y//z FAILED");
        assertThat(photos.stream("").map(FileInfo::key)).containsExactly("x/y");
    }

    @Test
    void anObjectThatVanishesIsNamedOnEachWay() throws IOException {
        source.put("a imported", "x");
        run(plain);
        photos.put("b came another way", new byte[1]);
        source.put("b came another way", "x");
        source.put("c new", "x");
        source.pageKeys = 10;
        source.listedAs = key -> {
            source.objects.remove(key);
            return key;
        };

        assertThat(run(plain.withPrefix("a"))).isEqualTo("a imported SKIPPED");
        assertThat(run(plain.withPrefix("b"))).isEqualTo("b came another way SKIPPED");
        BucketImport.Report report = plain.withPrefix("c").into(cluster, "photos");
        assertThat(report.counts()).isEqualTo(Map.of(Outcome.SKIPPED, 1L));
        assertThat(report.isComplete()).isTrue();
    }

    @Test
    void aKeyThatTheListingHasChangedIsNotTakenForDeleted() throws IOException {
        List.of("a", "b\u0001", "c=d", "e").forEach(key -> source.put(key, key));
        source.listedAs = key -> key.replace("=", "%3D");
        source.pageKeys = 10;

        assertThat(run(plain)).isEqualTo("a COPIED, b\uFFFD FAILED, c%3Dd FAILED, e COPIED");
        assertThat(results.get("c%3Dd").detail()).contains("lists this key, and does not find its object");
    }

    private BucketImport.Report runWithoutPauses(BucketImport options) throws IOException {
        try (TargetLink link = new TargetLink(source.target(), new UnpausedClock(), Thread::new, new Random(1))) {
            return new ImportRun(options, cluster, "photos", link).run();
        }
    }

    @Test
    void aThousandFailuresInARowStopNoOtherObject() throws IOException {
        for (int i = 0; i < 1000; i++) {
            source.put("bad" + (1000 + i), "x").refusal = i < 950 ? "AccessDenied" : "InternalError";
        }
        source.put("good", "x");
        source.pageKeys = 100;

        BucketImport.Report report = runWithoutPauses(plain);

        assertThat(report.counts()).isEqualTo(Map.of(Outcome.FAILED, 1000L, Outcome.COPIED, 1L));
        assertThat(report.listed()).isEqualTo(1001);
    }

    @Test
    void aSourceThatStaysDownStopsTheImport() {
        for (int i = 0; i < 100; i++) {
            source.put("file" + i, "x").beforeGet = () -> source.isDown = true;
        }
        source.pageKeys = 100;

        assertThatThrownBy(() -> runWithoutPauses(plain.withParallelism(2)))
                .hasMessageContainingAll("16 files in a row have failed", "ServiceUnavailable");
    }

    @ParameterizedTest
    @EnumSource
    void objectsArriveAsTheyAreStoredWhateverTheServerPacks(SourceMock.Transcoding kind) throws IOException {
        source.transcoding = Optional.of(kind);
        byte[] text = "p { color: red }\n".repeat(100).getBytes(UTF_8);
        source.put("packed", SourceMock.gzip(text)).headers = Map.of("Content-Encoding", "gzip");
        source.put("plain", text);
        source.put("empty", "");
        SourceMock.Stored large = source.put("large", SourceMock.gzip(Arrays.copyOf(large(), 2 << 20)));
        large.headers = Map.of("Content-Encoding", "gzip");
        large.breaksOnce = true;

        assertThat(run(plain)).isEqualTo("empty COPIED, large COPIED, packed COPIED, plain COPIED");
        assertThat(photos.get("packed")).isEqualTo(SourceMock.gzip(text));
        assertThat(file("packed").notes().pairs()).containsEntry("s3.content-encoding", "gzip");
        assertThat(photos.get("plain")).isEqualTo(text);
        assertThat(file("plain").notes().pairs()).doesNotContainKey("s3.content-encoding");
        assertThat(photos.get("large")).isEqualTo(large.bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"200", "400 InvalidArgument", "400 NotImplemented", "405 MethodNotAllowed", "501 Other"})
    void aServerWithoutTagsGivesItsObjects(String answer) throws IOException {
        source.withoutTags = answer;
        source.put("a", "a");
        source.put("b", "<Error><Code>AccessDenied</Code></Error>");

        assertThat(run(plain)).isEqualTo("a COPIED, b COPIED");
        assertThat(run(plain)).isEqualTo("a UNCHANGED, b UNCHANGED");
    }

    @Test
    void aRefusalIsNotTakenForNoTagsIfTheObjectHasSome() throws IOException {
        source.put("a", "a").tags = Map.of("k", "v");
        run(plain);
        source.put("b", "b").tags = Map.of("k", "v");
        source.withoutTags = "400 InvalidArgument";

        assertThat(run(plain)).isEqualTo("a FAILED, b FAILED");
        assertThat(file("a").notes().pairs()).containsKey(S3Notes.TAGS);
    }

    @Test
    void aPrefixThatIsWrittenAsAPathIsRefused() throws IOException {
        source.put("dir/a", "a");
        for (String prefix : List.of("/dir/", "./dir/", "dir/*", "photos/dir/", "/photos/dir/", "dir\\")) {
            assertThatThrownBy(() -> run(plain.withPrefix(prefix)))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContainingAll("'" + prefix + "'", "Try 'dir/'");
        }
        assertThatThrownBy(() -> run(plain.withPrefix("/"))).hasMessageContaining("Leave it out");
        assertThat(run(plain.withPrefix("not yet/"))).isEmpty();

        source.put("photos/b", "b");
        assertThat(run(plain.withPrefix("photos/"))).isEqualTo("photos/b COPIED");
        source.objects.remove("photos/b");
        assertThat(run(plain.withPrefix("photos/"))).isEqualTo("photos/b EXTRA");
    }

    @Test
    void encodedWordsInMetadataAreDecoded() throws IOException {
        Map<String, String> meanings = Map.of(
                "=?utf-8?b?S8O2bG4=?=", "Köln",
                "=?UTF-8?Q?K=C3=B6ln_1+1=3D2%?=", "Köln 1+1=2%",
                "=?UTF-8?q?K=C3?= =?UTF-8?B?tmxu?=", "Köln",
                "=?ISO-8859-1?Q?K=F6ln?=", "Köln",
                "=?UTF-8?B?YQpi?=", "a\nb",
                "=?UTF-8?Q?ascii?=", "=?UTF-8?Q?ascii?=",
                "=?UTF-8?Q?K=F6ln?=", "=?UTF-8?Q?K=F6ln?=",
                "=?none?B?S8O2bG4=?=", "=?none?B?S8O2bG4=?=",
                "=?UTF-8?Q?=C3=B?=", "=?UTF-8?Q?=C3=B?=",
                "=?UTF-8?B?S8O2bG4=?= and more", "=?UTF-8?B?S8O2bG4=?= and more");
        meanings.keySet().forEach(word -> source.put(word, "x").headers = Map.of("x-amz-meta-city", word));

        run(plain);

        for (Map.Entry<String, String> meaning : meanings.entrySet()) {
            assertThat(file(meaning.getKey()).metadata()).containsEntry("city", meaning.getValue());
        }
    }

    @Test
    void eachImportedVersionGetsTheDefaultRetention() throws IOException {
        String rule = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                + "<Mode>GOVERNANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
        cluster.changeBucket(
                "photos",
                settings -> settings.withVersioning(BucketSettings.Versioning.ON)
                        .withHolds()
                        .withNote("s3.lock", rule));
        Instant before = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        source.put("a", "old");
        source.put("large", large());
        run(plain);
        source.put("a", "new");
        source.objects.get("large").tags = Map.of("k", "v");

        assertThat(run(plain)).isEqualTo("a COPIED, large RETAGGED");
        for (String key : List.of("a", "large")) {
            Hold hold = file(key).notes().hold();
            assertThat(hold.mode()).isEqualTo(Hold.Mode.GOVERNANCE);
            assertThat(hold.until().minus(Duration.ofDays(30))).isBetween(before, Instant.now());
        }
    }

    @Test
    void aHeldObjectKeepsItsHoldOrFails() throws IOException {
        String lock = "x-amz-object-lock-";
        Instant until = Instant.parse("2999-01-01T00:00:00Z");
        source.put("ended", "x").headers =
                Map.of(lock + "mode", "COMPLIANCE", lock + "retain-until-date", "2001-01-01T00:00:00.000Z");
        source.put("legal", "x").headers = Map.of(lock + "legal-hold", "ON");
        source.put("retained", "x").headers =
                Map.of(lock + "mode", "GOVERNANCE", lock + "retain-until-date", until.toString());

        assertThat(run(plain.withDryRun(true))).isEqualTo("ended COPIED, legal FAILED, retained FAILED");
        assertThat(run(plain)).isEqualTo("ended COPIED, legal FAILED, retained FAILED");
        assertThat(results.get("legal").detail()).contains("Turn holds on");

        cluster.changeBucket(
                "photos",
                settings ->
                        settings.withVersioning(BucketSettings.Versioning.ON).withHolds());
        assertThat(run(plain)).isEqualTo("ended UNCHANGED, legal COPIED, retained COPIED");
        assertThat(file("legal").notes().hold()).isEqualTo(Hold.NONE.withLegal(true));
        assertThat(file("retained").notes().hold()).isEqualTo(Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, until));
    }

    private void allowHolds() throws IOException {
        cluster.changeBucket(
                "photos",
                settings ->
                        settings.withVersioning(BucketSettings.Versioning.ON).withHolds());
    }

    private static Map<String, String> retention(Hold.Mode mode, Instant until) {
        return Map.of("x-amz-object-lock-mode", mode.name(), "x-amz-object-lock-retain-until-date", until.toString());
    }

    @Test
    void aHoldThatIsPlacedBetweenTwoImportsArrivesOrFails() throws IOException {
        source.hasObjectLock = true;
        SourceMock.Stored late = source.put("late", "x");
        assertThat(run(plain)).isEqualTo("late COPIED");
        late.headers = Map.of("x-amz-object-lock-legal-hold", "ON");
        assertThat(run(plain)).isEqualTo("late FAILED");
        assertThat(results.get("late").detail()).contains("Turn holds on");

        allowHolds();
        assertThat(run(plain.withDryRun(true))).isEqualTo("late RETAGGED");
        assertThat(file("late").notes().hold()).isEqualTo(Hold.NONE);
        assertThat(run(plain)).isEqualTo("late RETAGGED");
        assertThat(run(plain)).isEqualTo("late UNCHANGED");
        late.headers = Map.of();
        assertThat(run(plain)).isEqualTo("late UNCHANGED");
        assertThat(file("late").notes().hold()).isEqualTo(Hold.NONE.withLegal(true));

        source.put("late", "newer");
        assertThat(run(plain)).isEqualTo("late COPIED");
    }

    @Test
    void aRetentionOnlyGrowsAndNeverBeyondThatOfTheSource() throws IOException {
        Instant until = Instant.parse("2999-01-01T00:00:00Z");
        source.hasObjectLock = true;
        allowHolds();
        SourceMock.Stored object = source.put("a", "x");
        object.headers = retention(Hold.Mode.GOVERNANCE, until);
        photos.put("a", object.bytes);
        assertThat(run(plain)).isEqualTo("a RETAGGED");

        object.headers = retention(Hold.Mode.GOVERNANCE, until.minusSeconds(1));
        assertThat(run(plain)).isEqualTo("a UNCHANGED");
        object.headers = retention(Hold.Mode.COMPLIANCE, until.minusSeconds(1));
        assertThat(run(plain)).isEqualTo("a KEPT");
        assertThat(file("a").notes().hold()).isEqualTo(Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, until));

        object.headers = retention(Hold.Mode.COMPLIANCE, until);
        assertThat(run(plain)).isEqualTo("a RETAGGED");
        object.headers = retention(Hold.Mode.GOVERNANCE, until.plusSeconds(1));
        assertThat(run(plain)).isEqualTo("a KEPT");
        assertThat(file("a").notes().hold()).isEqualTo(Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, until));
    }

    @Test
    void aCopyDoesNotGetTheHoldOfANewerObject() throws IOException {
        source.hasObjectLock = true;
        allowHolds();
        SourceMock.Stored object = source.put("a", "x");
        assertThat(run(plain)).isEqualTo("a COPIED");
        object.listedEtag = Optional.of(object.etag);
        object.etag = "0".repeat(32);
        object.headers = Map.of("x-amz-object-lock-legal-hold", "ON");

        run(plain);

        assertThat(file("a").notes().hold()).isEqualTo(Hold.NONE);
    }

    @Test
    void aHoldThatTheSourceHidesFailsItsObject() throws IOException {
        source.hasObjectLock = true;
        allowHolds();
        source.put("a", "x");
        assertThat(run(plain)).isEqualTo("a COPIED");
        source.put("b", "x").headers = Map.of("x-amz-object-lock-legal-hold", "ON");
        source.hidesLocks = true;

        assertThat(run(plain.withDryRun(true))).isEqualTo("a FAILED, b FAILED");
        assertThat(run(plain)).isEqualTo("a FAILED, b FAILED");
        assertThat(results.get("b").detail()).contains("s3:GetObjectRetention", "s3:GetObjectLegalHold");
    }

    @Test
    void aHiddenHoldAlsoFailsItsObjectIfTheBucketAllowsNoHolds() throws IOException {
        source.hasObjectLock = true;
        source.hidesLocks = true;
        source.put("a", "x").headers = Map.of("x-amz-object-lock-legal-hold", "ON");

        assertThat(run(plain)).isEqualTo("a FAILED");
        assertThat(results.get("a").detail()).contains("s3:GetBucketObjectLockConfiguration", "--no-holds");
    }

    @Test
    void anImportOfExistingFilesAddsTheirHoldsAndBringsNoDeletedFileBack() throws IOException {
        source.hasObjectLock = true;
        for (String key : List.of("deleted", "held")) {
            source.put(key, "x").headers = Map.of("x-amz-object-lock-legal-hold", "ON");
        }
        assertThat(run(plain.withHolds(false))).isEqualTo("deleted COPIED, held COPIED");
        photos.delete("deleted");
        allowHolds();

        assertThat(run(plain.withExistingOnly(true))).isEqualTo("deleted SKIPPED, held RETAGGED");

        assertThat(photos.find("deleted")).isEmpty();
        assertThat(file("held").notes().hold().legal()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutHoldsAnImportNeitherAsksForThemNorCopiesThem(boolean hidesLocks) throws IOException {
        source.hasObjectLock = true;
        source.hidesLocks = hidesLocks;
        source.put("a", "x").headers = Map.of("x-amz-object-lock-legal-hold", "ON");
        BucketImport withoutHolds = plain.withHolds(false);

        assertThat(run(withoutHolds.withDryRun(true))).isEqualTo("a COPIED");
        assertThat(run(withoutHolds)).isEqualTo("a COPIED");
        assertThat(run(withoutHolds)).isEqualTo("a UNCHANGED");

        assertThat(file("a").notes().hold()).isEqualTo(Hold.NONE);
        assertThat(source.requests).noneMatch(request -> request.matches(".*(object-lock|retention|legal-hold).*"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSourceWithoutObjectLockIsNotAskedForHolds(boolean hidesLocks) throws IOException {
        source.hidesLocks = hidesLocks;
        source.put("a", "x");
        assertThat(run(plain)).isEqualTo("a COPIED");
        source.requests.clear();
        assertThat(run(plain)).isEqualTo("a UNCHANGED");
        assertThat(source.requests)
                .filteredOn(request -> request.matches("\\w+ /photos/a(?!\\?tagging).*"))
                .as("only its headers tell that an object has no version, and so no lock")
                .hasSize(hidesLocks ? 1 : 0);

        allowHolds();
        source.put("b", "x");
        assertThat(run(plain)).isEqualTo("a UNCHANGED, b COPIED");
        assertThat(source.requests).noneMatch(request -> request.matches(".*(retention|legal-hold).*"));
    }

    @Test
    void tagsAreNeverLostInSilence() throws IOException {
        source.name = "a server that does not count tags";
        source.put("a", "a");
        source.put("b", "b").tags = Map.of("k", "v");
        source.deniesTags = true;

        assertThat(run(plain)).isEqualTo("a FAILED, b FAILED");
        assertThat(results.get("a").detail()).contains("s3:GetObjectTagging", "--tags none");
        assertThat(run(plain.withTags(BucketImport.Tags.NONE).withPrefix("a"))).isEqualTo("a COPIED");

        source.deniesTags = false;
        run(plain.withParallelism(1));
        assertThat(file("b").notes().pairs()).containsEntry(S3Notes.TAGS, "{\"k\":\"v\"}");
    }

    @Test
    void onlyImportedAndUntouchedFilesFollowADelete() throws IOException {
        List.of("a", "b", "c", "d", "z").forEach(key -> source.put(key, key));
        run(plain);
        List.of("a", "c", "d", "z").forEach(source.objects::remove);
        tagHere("c");
        photos.put("d", new byte[1]);
        photos.put("own", new byte[1]);

        assertThat(run(plain)).isEqualTo("a EXTRA, b UNCHANGED, c EXTRA, z EXTRA");
        assertThat(run(plain.withDelete(true).withDryRun(true))).isEqualTo("a DELETED, b UNCHANGED, c KEPT, z DELETED");
        assertThat(run(plain.withDelete(true))).isEqualTo("a DELETED, b UNCHANGED, c KEPT, z DELETED");
        assertThat(photos.stream("").map(FileInfo::key)).containsExactly("b", "c", "d", "own");

        source.objects.clear();
        assertThat(run(plain.withDelete(true))).isEqualTo("b KEPT, c KEPT");
        try (SourceMock other = new SourceMock()) {
            other.put("other", "x");
            assertThat(run(BucketImport.from(other.target()).withDelete(true))).isEqualTo("other COPIED");
        }
    }

    @Test
    void aServerThatListsInAnotherOrderLosesNoFile() throws IOException {
        source.order = Comparator.reverseOrder();
        List.of("a", "b", "c", "d", "e").forEach(key -> source.put(key, key));
        run(plain);
        source.put("a", "new");

        assertThat(run(plain.withDelete(true)))
                .isEqualTo("a COPIED, b UNCHANGED, c UNCHANGED, d UNCHANGED, e UNCHANGED");
    }

    @Test
    void aDryRunOrAnUnfitSourceMakesNoBucket() throws IOException {
        source.put("a", "a");
        BucketImport renamed = BucketImport.from(source.target().withBucket("photos"));

        assertThat(renamed.withDryRun(true).into(cluster, "fresh").count(Outcome.COPIED))
                .isOne();
        assertThatThrownBy(() -> plain.into(cluster, "fresh"))
                .isInstanceOf(NotFoundException.class)
                .hasMessageContaining("bucket fresh of the source");
        source.put(".kepler/claim", "{}");
        assertThatThrownBy(() -> renamed.into(cluster, "fresh"))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("kepler mirror restore");
        assertThatThrownBy(() -> cluster.bucketInfo("fresh")).isInstanceOf(NotFoundException.class);
    }

    /** Another form would make the next import take every file for local work. */
    @Test
    void aRecordedMarkIsStillRead() {
        FileInfo file = new FileInfo(
                "photos",
                "a",
                1,
                VersionId.notBefore(1, 2),
                "text/plain",
                Map.of(),
                Instant.EPOCH,
                Optional.empty(),
                Notes.NONE,
                false);
        FileInfo marked = file.withNotes(file.notes()
                .with("s3.tags", "{\"k\":\"v\"}")
                .with("s3.expires", "0")
                .with("kepler.imported", "1 67830c5f73b3890e adc1a7829e5a548a 666c1aa02e8068c6 d1b45c185b45f111"));

        ImportMark mark = ImportMark.in(marked, "minio:9000/photos").orElseThrow();

        assertThat(mark.isOf(new S3Source.Listed(
                        "a", 1, "abc", Instant.ofEpochMilli(5), new S3Source.Position("", Optional.empty()))))
                .isTrue();
        assertThat(mark.isUntouched(marked)).isTrue();
    }
}
