package io.keplerfs.follow.imports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.BucketImport.Outcome;
import io.keplerfs.follow.s3.S3Source;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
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

/** Imports from a mock into an embedded node. ImportCommandIT has the real servers. */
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
    void anEncryptedBucketGetsNoMd5AndFollowsChanges() throws IOException {
        String rule =
                "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256"
                        + "</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
        cluster.changeBucket("photos", settings -> settings.withNote(S3Notes.ENCRYPTION, rule));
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
                        "archived FAILED, customer key FAILED, denied FAILED, huge metadata FAILED, x//y FAILED, x/y COPIED, y//z FAILED");
        assertThat(photos.stream("").map(FileInfo::key)).containsExactly("x/y");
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
                "photos", "a", 1, VersionId.notBefore(1, 2), "text/plain", Map.of(), Instant.EPOCH, Optional.empty());
        FileInfo marked = file.withNotes(file.notes()
                .with("s3.tags", "{\"k\":\"v\"}")
                .with("s3.expires", "0")
                .with("kepler.imported", "1 67830c5f73b3890e adc1a7829e5a548a 666c1aa02e8068c6 d1b45c185b45f111"));

        ImportMark mark = ImportMark.in(marked, "minio:9000/photos").orElseThrow();

        assertThat(mark.isOf(new S3Source.Listed("a", 1, "abc", Instant.ofEpochMilli(5))))
                .isTrue();
        assertThat(mark.isUntouched(marked)).isTrue();
    }
}
