package io.keplerfs.files.expiry;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PutOptions;
import io.keplerfs.base.expiry.LifecycleTime;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.Tags;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Walks buckets as if days had passed. */
class LifecycleWalkTest {
    private static final String CURRENT = "<Expiration><Days>3</Days></Expiration>";
    private static final String NONCURRENT =
            "<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays></NoncurrentVersionExpiration>";
    private static final String MARKERS =
            "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>";

    private static final RuleSource S3 = new RuleSource.OfS3(Duration.ofDays(1));
    private static final Duration HALF_A_PERIOD = Duration.ofHours(3);

    private final KeplerCluster cluster = S3Cluster.cluster();

    /** The last round was three hours ago, so the nodes begin none during the test. */
    private Bucket withRules(String bucket, String... rules) throws IOException {
        String lastRound = Long.toString(Instant.now().minus(HALF_A_PERIOD).toEpochMilli());
        cluster.changeBucket(bucket, settings -> settings.withNote(S3.roundNote(), lastRound));
        ANN.put(bucket + "?lifecycle")
                .body(Stream.of(rules)
                        .map(rule -> "<Rule><Status>Enabled</Status>" + rule + "</Rule>")
                        .collect(Collectors.joining("", "<LifecycleConfiguration>", "</LifecycleConfiguration>")))
                .send()
                .isOk();
        return cluster.bucket(bucket);
    }

    private void walk(Bucket bucket, int daysLater) throws Exception {
        walk(bucket, daysLater, () -> null);
    }

    /** Has pages of two. The client acts once: after the walk has judged a page, and before it removes anything. */
    private void walk(Bucket bucket, int daysLater, Callable<?> client) throws Exception {
        walk(bucket, at(Instant.now().plus(Duration.ofDays(daysLater))), client);
    }

    private static LifecycleTime at(Instant now) {
        return new LifecycleTime(now, now.toEpochMilli());
    }

    private void walk(Bucket bucket, LifecycleTime now, Callable<?> client) throws Exception {
        BucketInfo info = cluster.bucketInfo(bucket.name());
        FutureTask<?> once = new FutureTask<>(client);
        Bucket disturbed = proxy(Bucket.class, (self, method, arguments) -> {
            if (method.getName().equals("deleteBatch")) {
                once.run();
            }
            return method.invoke(bucket, arguments);
        });
        KeplerCluster around = proxy(
                KeplerCluster.class,
                (self, method, arguments) ->
                        method.getName().equals("bucket") ? disturbed : method.invoke(cluster, arguments));
        new LifecycleWalk(
                        around,
                        ManualRounds.at(cluster, now),
                        info,
                        S3.rulesNote(),
                        S3.round(info.settings(), now.wall()).orElseThrow().rules(),
                        now)
                .run(2);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static List<FileInfo> put(Bucket bucket, String... keys) throws IOException {
        List<FileInfo> files = new ArrayList<>();
        for (String key : keys) {
            files.add(bucket.put(key, new byte[files.size()]));
        }
        return files;
    }

    /** Each version as its key and its size, which tells the versions of one {@link #put} apart. */
    private static List<String> versions(Bucket bucket) {
        return Streams.stream(bucket.versions().list(""))
                .map(version -> version.file().key() + " "
                        + (version.marker() ? "marker" : version.file().sizeBytes()))
                .toList();
    }

    @Test
    void anObjectExpiresIfItIsOldAndMeetsEveryPartOfTheFilter() throws Exception {
        Bucket bucket = withRules(
                ANN.newBucket(),
                "<Filter><And><Prefix>a/</Prefix><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan><ObjectSizeLessThan>3</ObjectSizeLessThan></And></Filter>"
                        + CURRENT,
                "<Filter><And><Prefix>t</Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And></Filter>" + CURRENT);
        put(bucket, "a/empty", "a/fits", "b", "a/large", "t");
        ANN.put(bucket.name() + "/tagged").header(Tags.HEADER, "k=v").send().isOk();

        walk(bucket, 2);
        assertThat(versions(bucket)).hasSize(6);
        walk(bucket, 5);

        assertThat(versions(bucket)).containsExactly("a/empty 0", "a/large 3", "b 2", "t 4");
    }

    @Test
    void aVersionThatLosesItsTagDuringTheWalkStays() throws Exception {
        String tagged = "<Filter><Tag><Key>k</Key><Value>v</Value></Tag></Filter>";
        for (boolean isCurrent : List.of(true, false)) {
            Bucket bucket = isCurrent
                    ? withRules(ANN.newBucket(), tagged + CURRENT)
                    : withRules(ANN.newVersionedBucket(), tagged + NONCURRENT);
            ANN.put(bucket.name() + "/a").header(Tags.HEADER, "k=v").send().isOk();
            ANN.put(bucket.name() + "/b").header(Tags.HEADER, "k=v").send().isOk();
            FileInfo judged = bucket.find("a").orElseThrow();
            bucket.annotate("b", Optional.empty(), notes -> notes.with("long", "x".repeat(1500)));
            if (!isCurrent) {
                put(bucket, "b", "a");
            }

            walk(
                    bucket,
                    5,
                    () -> bucket.annotate("a", Optional.of(judged.version()), notes -> notes.without(S3Notes.TAGS)));

            assertThat(versions(bucket)).isEqualTo(isCurrent ? List.of("a 0") : List.of("a 1", "a 0", "b 0"));
        }
    }

    @Test
    void aVersionedObjectGetsAMarkerThenGoesAndThenItsMarkerGoes() throws Exception {
        Bucket bucket = withRules(ANN.newVersionedBucket(), CURRENT + NONCURRENT);
        put(bucket, "a", "a", "a");

        walk(bucket, 5);
        assertThat(versions(bucket)).containsExactly("a marker", "a 2");
        walk(bucket, 5);
        assertThat(versions(bucket)).containsExactly("a marker");
        walk(bucket, 5);
        assertThat(versions(bucket)).isEmpty();
    }

    @Test
    void theNewestNoncurrentVersionsOfEachKeyStay() throws Exception {
        Bucket bucket = withRules(
                ANN.newVersionedBucket(),
                NONCURRENT.replace(
                        "</NoncurrentDays>", "</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions>"));
        put(bucket, "a", "a", "a", "a", "a", "b", "b", "b", "b");

        walk(bucket, 5);

        assertThat(versions(bucket)).containsExactly("a 4", "a 3", "a 2", "b 8", "b 7", "b 6");
    }

    @Test
    void aHeldVersionStaysAndSoDoesTheMarkerThatHidesIt() throws Exception {
        Bucket bucket = withRules(ANN.newBucket("x-amz-bucket-object-lock-enabled", "true"), MARKERS + NONCURRENT);
        put(bucket, "a", "b");
        bucket.put("b", new byte[7], PutOptions.defaults().withNotes(Notes.NONE.withHold(Hold.NONE.withLegal(true))));
        bucket.delete("b");

        walk(bucket, 5);
        walk(bucket, 5);

        assertThat(versions(bucket)).containsExactly("a 0", "b marker", "b 7");
    }

    @Test
    void anObjectThatIsWrittenAgainDuringTheWalkStays() throws Exception {
        Bucket bucket = withRules(ANN.newBucket(), CURRENT);
        put(bucket, "a");

        walk(bucket, 5, () -> bucket.put("a", new byte[9]));

        assertThat(versions(bucket)).containsExactly("a 9");
    }

    @Test
    void aVersionThatIsRestoredDuringTheWalkStays() throws Exception {
        Bucket bucket = withRules(ANN.newVersionedBucket(), NONCURRENT);
        VersionId newer = put(bucket, "a", "a").get(1).version();

        walk(bucket, 5, () -> bucket.versions().delete("a", newer, DeleteOptions.defaults()));

        assertThat(versions(bucket)).containsExactly("a 0");
    }

    @Test
    void newWritesDoNotSaveAnExpiredVersion() throws Exception {
        Bucket bucket = withRules(ANN.newVersionedBucket(), NONCURRENT);
        put(bucket, "a", "a");

        walk(bucket, 5, () -> bucket.put("a", new byte[9]));

        assertThat(versions(bucket)).containsExactly("a 9", "a 1");
    }

    @Test
    void aVersionThatIsRestoredAndReplacedDuringTheWalkStays() throws Exception {
        Bucket bucket = withRules(ANN.newVersionedBucket(), NONCURRENT);
        VersionId newer = put(bucket, "a", "a").get(1).version();

        walk(bucket, 5, () -> {
            bucket.versions().delete("a", newer, DeleteOptions.defaults());
            return bucket.put("a", new byte[9]);
        });

        assertThat(versions(bucket)).containsExactly("a 9", "a 0");
    }

    @Test
    void aWalkStopsWhenItsRulesAreDeleted() throws Exception {
        Bucket bucket = withRules(ANN.newBucket(), CURRENT);
        put(bucket, "a", "b", "c", "d");

        walk(bucket, 5, () -> ANN.delete(bucket.name() + "?lifecycle").send());

        assertThat(versions(bucket)).endsWith("c 2", "d 3").doesNotContain("a 0");
    }

    @Test
    void oldUploadsAreAborted() throws Exception {
        Bucket bucket = withRules(
                ANN.newBucket(),
                "<Prefix>a</Prefix><AbortIncompleteMultipartUpload><DaysAfterInitiation>3</DaysAfterInitiation></AbortIncompleteMultipartUpload>");
        Stream.of("a1", "a2", "a3", "b")
                .forEach(key ->
                        ANN.post(bucket.name() + "/" + key + "?uploads").send().isOk());

        walk(bucket, 2);
        assertThat(bucket.partUploads().list("")).hasSize(4);
        walk(bucket, 5);

        assertThat(bucket.partUploads().list("")).map(PartUploadInfo::key).containsExactly("b");
    }

    @Test
    void aWallClockThatIsYearsAheadExpiresNothing() throws Exception {
        Bucket bucket = withRules(ANN.newBucket(), "<Expiration><Days>3</Days></Expiration>");
        put(bucket, "a");

        walk(
                bucket,
                new LifecycleTime(Instant.now().plus(Duration.ofDays(3650)), System.currentTimeMillis()),
                () -> null);
        assertThat(versions(bucket)).hasSize(1);
        walk(bucket, 5);
        assertThat(versions(bucket)).isEmpty();
    }

    @Test
    void aRoundNotesHowFarItRemovesVersionsAndThatOutlastsTheRules() throws Exception {
        Bucket bucket = withRules(
                ANN.newVersionedBucket(), "<Filter><Prefix>old logs/</Prefix></Filter>" + NONCURRENT + MARKERS);
        // A round is due then. It is near enough that the nodes find none due after it either.
        Instant now = Instant.ofEpochMilli(System.currentTimeMillis())
                .plus(HALF_A_PERIOD)
                .plusSeconds(60);

        round(bucket, now);
        ANN.delete(bucket.name() + "?lifecycle").send().hasStatus(204);

        assertThat(ExpiredHistory.of(cluster.bucketInfo(bucket.name()).settings()))
                .isEqualTo(new ExpiredHistory(Map.of("old logs/", now.minus(Duration.ofDays(3))), true, false));
    }

    private void round(Bucket bucket, Instant now) throws IOException {
        try (LifecycleRounds rounds =
                new LifecycleRounds(cluster, S3, ManualRounds.at(cluster, at(now)), Thread::new)) {
            rounds.walkIfDue(cluster.bucketInfo(bucket.name()));
        }
    }
}
