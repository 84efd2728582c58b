package io.keplerfs.follow.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.ChangePage;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.FollowerStatus.State;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.base.notes.WebhookOptions;
import io.keplerfs.folder.PrefixWatch;
import io.keplerfs.follow.webhook.TestReceiver.Post;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Webhooks of one node, set over S3 and in Java. Each test has its own bucket. */
@Tag("long")
class WebhookTest {
    private static final String SECRET = "a long random text \u00e9";
    private static final List<EventFilter> ALL = List.of(EventFilter.ALL);
    private static final String CREATED = "<Event>s3:ObjectCreated:*</Event>";

    private static TestReceiver receiver;
    private static KeplerNode node;
    private static KeplerCluster cluster;
    private static Mirrors mirrors;
    private static S3Client ann;

    private final String name = ann.newBucket();
    private final Bucket bucket = cluster.bucket(name);
    private final Set<String> seenWrites = new HashSet<>();

    @BeforeAll
    static void start() throws IOException {
        receiver = new TestReceiver();
        node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .clusterSecret("correct horse battery staple")
                .s3(s3 -> s3.withPort(0))
                .targets(List.of(
                        Target.webhook("hook", receiver.url(), SECRET),
                        Target.webhook("second", receiver.url(), SECRET),
                        Target.webhook("payroll", receiver.url(), SECRET).withBuckets(List.of("payroll")),
                        Target.kepler("offsite", "http://127.0.0.1:" + receiver.port(), "", "")))
                .build());
        cluster = node.cluster();
        mirrors = ClusterAdmin.of(cluster).mirrors();
        ClusterAdmin.of(cluster)
                .accessKeys()
                .importKey(
                        "ann",
                        "the-secret-key-of-ann",
                        AccessKeyOptions.named("ann").withRights(Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET)));
        ann = new S3Client(node.s3Uri().orElseThrow(), "ann", "the-secret-key-of-ann");
    }

    @AfterAll
    static void stop() {
        node.close();
        receiver.close();
    }

    private static String queue(String target, String rest) {
        return "<QueueConfiguration><Queue>arn:aws:sqs:us-east-1:123456789012:" + target + "</Queue>" + rest
                + "</QueueConfiguration>";
    }

    private static String keys(String... namesAndValues) {
        StringBuilder rules = new StringBuilder();
        for (int at = 0; at < namesAndValues.length; at += 2) {
            rules.append("<FilterRule><Name>" + namesAndValues[at] + "</Name><Value>" + namesAndValues[at + 1]
                    + "</Value></FilterRule>");
        }
        return "<Filter><S3Key>" + rules + "</S3Key></Filter>";
    }

    private S3Answer configure(String elements, String... headers) {
        return ann.put(name + "?notification")
                .headers(headers)
                .body("<NotificationConfiguration>" + elements + "</NotificationConfiguration>")
                .send();
    }

    /** Passes over the test event and over repetitions. */
    private Post nextEvent() throws InterruptedException {
        Post post = receiver.next(name);
        return !post.isTest() && seenWrites.add(post.field("responseElements.x-amz-request-id")) ? post : nextEvent();
    }

    private FollowerStatus awaitStatus(Predicate<FollowerStatus> wanted) {
        return await().atMost(Duration.ofMinutes(1))
                .until(
                        () -> mirrors.list().stream()
                                .filter(one -> one.bucket().equals(name))
                                .findAny()
                                .orElseThrow(),
                        wanted);
    }

    @Test
    void anEventHasTheFormatOfS3() throws Exception {
        ann.put(name + "/earlier").body("a").send().isOk();
        configure(queue("hook", "<Id>all</Id>" + CREATED + "<Event>s3:ObjectRemoved:*</Event>"))
                .isOk();
        assertThat(receiver.next(name).field("Event")).isEqualTo("s3:TestEvent");

        String key = "in/red cat+\u00e9%.jpg";
        ann.object("PUT", name, key).body("a").send().isOk();
        Post put = nextEvent();
        FileInfo file = bucket.find(key).orElseThrow();
        bucket.delete(key);
        Post deleted = nextEvent();

        assertThat(put.json().toString().replace('"', '\''))
                .isEqualTo("{'Records':[{'eventVersion':'2.1','eventSource':'aws:s3','awsRegion':'us-east-1',"
                        + "'eventTime':'" + put.field("eventTime") + "','eventName':'ObjectCreated:Put',"
                        + "'userIdentity':{'principalId':'ann'},'requestParameters':{'sourceIPAddress':'0.0.0.0'},"
                        + "'responseElements':{'x-amz-request-id':'" + file.version() + "','x-amz-id-2':'keplerfs'},"
                        + "'s3':{'s3SchemaVersion':'1.0','configurationId':'all','bucket':{'name':'" + name
                        + "','ownerIdentity':{'principalId':'ann'},'arn':'arn:aws:s3:::" + name + "'},"
                        + "'object':{'key':'in/red+cat%2B%C3%A9%25.jpg','size':1,"
                        + "'eTag':'0cc175b9c0f1b6a831c399e269772661','sequencer':'"
                        + put.field("s3.object.sequencer") + "'}}}]}");
        assertThat(file.modifiedAt()).isEqualTo(put.field("eventTime"));
        assertThat(deleted.field("eventName")).isEqualTo("ObjectRemoved:Delete");
        assertThat(deleted.field("s3.object.size")).isEmpty();
        assertThat(deleted.field("s3.object.sequencer"))
                .matches("[0-9A-F]{16}")
                .isGreaterThan(put.field("s3.object.sequencer"));
    }

    @Test
    void theReservationOfANewFileHasNoEvent() throws Exception {
        mirrors.addWebhook(name, "hook", ALL);
        Path file = KeplerFileSystems.of(bucket).getPath("a");

        Files.copy(InputStream.nullInputStream(), file);

        assertThat(eventsSoFar()).containsExactly("a");
    }

    @Test
    void ofTheKeysOfAFileSystemNoneHasAnEventButAFileWithSuchANameHas() throws Exception {
        bucket.put("d/a", new byte[1]);
        mirrors.addWebhook(name, "hook", ALL);
        Path file = KeplerFileSystems.of(bucket).getPath("d/a");

        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            assertThat(channel.lock().isValid()).isTrue();
        }
        Files.delete(file);
        bucket.put(ReservedKeys.reservationOf("b"), new byte[1]);

        assertThat(eventsSoFar()).containsExactlyInAnyOrder("d/a", ReservedKeys.reservationOf("b"));
    }

    @Test
    void aVersionThatComesBackHasTheHigherSequencer() throws Exception {
        cluster.changeBucket(name, settings -> settings.withVersioning(Versioning.ON));
        mirrors.addWebhook(name, "hook", ALL);
        FileInfo first = bucket.put("a", new byte[3]);
        Post put = nextEvent();
        assertThat('"' + put.field("s3.object.eTag") + '"')
                .isEqualTo(ann.head(name + "/a").send().header("ETag"));
        String marker = ann.delete(name + "/a").send().header("x-amz-version-id");
        Post hidden = nextEvent();
        seenWrites.remove(first.etag());
        bucket.versions().delete("a", VersionId.parse(marker), DeleteOptions.defaults());
        Post back = nextEvent();

        assertThat(List.of(put, hidden, back))
                .extracting(post -> post.field("eventName") + " " + post.field("s3.object.versionId"))
                .containsExactly(
                        "ObjectCreated:Put " + first.version(),
                        "ObjectRemoved:DeleteMarkerCreated " + marker,
                        "ObjectCreated:Put " + first.version());
        assertThat(back.field("s3.object.sequencer")).isGreaterThan(hidden.field("s3.object.sequencer"));
    }

    /** Returns the keys of all events up to that of a new file, with repetitions. */
    private List<String> eventsSoFar() throws Exception {
        String last = "last-" + bucket.put("last", new byte[1]).version();
        List<String> keys = new ArrayList<>();
        // The events of a page are sent side by side. That of a second file comes with a later page.
        for (Post post = receiver.next(name); !post.key().equals(last); post = receiver.next(name)) {
            if (post.key().equals("last")) {
                bucket.put(last, new byte[1]);
            } else if (!post.isTest()) {
                keys.add(post.key());
            }
        }
        return keys;
    }

    private void tag(String key, int times) throws IOException {
        for (int count = 0; count < times; count++) {
            bucket.annotate(
                    key,
                    Optional.empty(),
                    notes -> notes.with("seen", notes.pairs().get("seen") + "."));
        }
    }

    /** Another filter gives the follower a new delivery, which has only the stored state. */
    private void dropMemory() throws Exception {
        mirrors.addWebhook(name, "hook", List.of(EventFilter.ALL.withId("second")));
        do {
            bucket.put("probe", new byte[1]);
        } while (!nextEvent().field("s3.configurationId").equals("second"));
    }

    @ParameterizedTest
    @CsvSource({"OFF, 1", "OFF, 70000", "ON, 1", "ON, 70000"})
    void onlyNewContentIsCreated(Versioning versioning, int size) throws Exception {
        cluster.changeBucket(name, settings -> settings.withVersioning(versioning));
        bucket.put("old", new byte[size]);
        bucket.put("other", new byte[size]);
        mirrors.addWebhook(name, "hook", ALL);
        bucket.put("new", new byte[size]);
        tag("new", 2);
        assertThat(eventsSoFar()).containsExactly("new");

        dropMemory();
        tag("old", 20);
        tag("new", 20);
        ann.put(name + "/new?acl").headers("x-amz-acl", "private").send().isOk();
        assertThat(eventsSoFar()).isEmpty();

        bucket.put("new", new byte[size]);
        tag("new", 1);
        ann.put(name + "/copy")
                .headers("x-amz-copy-source", name + "/old")
                .send()
                .isOk();
        assertThat(eventsSoFar()).containsExactlyInAnyOrder("new", "copy");
    }

    @Test
    void onlyTheRemovalOfTheNewestVersionHasAnEvent() throws Exception {
        cluster.changeBucket(name, settings -> settings.withVersioning(Versioning.ON));
        List<VersionId> versions = new ArrayList<>();
        for (int count = 0; count < 22; count++) {
            versions.add(bucket.put("a", new byte[1]).version());
        }
        mirrors.addWebhook(name, "hook", ALL);
        for (VersionId older : versions.subList(0, 20)) {
            bucket.versions().delete("a", older, DeleteOptions.defaults());
        }
        assertThat(eventsSoFar()).isEmpty();

        bucket.versions().delete("a", versions.get(21), DeleteOptions.defaults());
        tag("a", 2);
        assertThat(eventsSoFar()).containsExactly("a");
    }

    @Test
    void aRefusedEventIsStillOwedAfterNewTags() throws Exception {
        receiver.answers.put(name, post -> post.key().equals("odd") ? 400 : 200);
        mirrors.addWebhook(name, "hook", ALL);
        bucket.put("odd", new byte[1]);
        awaitStatus(one -> one.failedKeys() == 1);
        tag("odd", 1);
        assertThat(eventsSoFar()).isEmpty();

        receiver.answers.remove(name);
        mirrors.resume(name, "hook");
        assertThat(nextEvent().key()).isEqualTo("odd");
    }

    @Test
    void aWatchTakesNewTagsForNoPut() throws Exception {
        bucket.put("old", new byte[1]);
        List<String> keys = new ArrayList<>();

        new PrefixWatch(bucket, "")
                .followFromNow(
                        cursor -> assertThatCode(() -> {
                                    tag("old", 2);
                                    bucket.put("new", new byte[1]);
                                    tag("new", 2);
                                })
                                .doesNotThrowAnyException(),
                        change -> keys.add(change.key()) && !change.key().equals("new"));

        assertThat(keys).containsExactly("new");
    }

    /** Webhooks and watches compare these two times. Both calls often fall into one millisecond. */
    @Test
    void aPutThatHasReturnedIsOlderThanTheNextFirstPage() throws Exception {
        for (int count = 0; count < 500; count++) {
            bucket.put("a", new byte[1]);
            ChangePage first = bucket.changePage(Optional.empty());

            assertThat(first.changes().get(0).newestSince().orElseThrow())
                    .isBefore(first.caughtUpAt().orElseThrow());
        }
    }

    @Test
    void onlyEventsThatPassAFilterAreSent() throws Exception {
        configure(
                        queue("hook", CREATED + keys("Prefix", "my+in/", "suffix", ".jpg"))
                                + queue("hook", "<Event>s3:ObjectRemoved:Delete</Event>" + keys("suffix", ".txt")),
                        "x-amz-skip-destination-validation",
                        "true")
                .isOk();
        List<String> keys = List.of("my in/a.txt", "out/a.jpg", "my in/a.jpg");
        for (String key : keys) {
            bucket.put(key, new byte[1]);
        }
        Post put = receiver.next(name);
        for (String key : List.of("my in/a.jpg", "out/a.jpg", "my in/a.txt")) {
            bucket.delete(key);
        }

        seenWrites.add(put.field("responseElements.x-amz-request-id"));
        assertThat(List.of(put, nextEvent()))
                .extracting(post -> post.field("s3.configurationId") + " " + post.field("eventName") + " " + post.key())
                .containsExactly("hook ObjectCreated:Put my+in/a.jpg", "hook-2 ObjectRemoved:Delete my+in/a.txt");
    }

    @Test
    void theExampleOfTheManualChecksTheSignature(@TempDir Path classes) throws Exception {
        String manual = Files.readString(Path.of("../docs/operating/webhooks.md"));
        String example =
                manual.substring(manual.indexOf("static boolean isGenuine")).split("```", 2)[0];
        Path source = Files.writeString(classes.resolve("Example.java"), """
                import static java.nio.charset.StandardCharsets.UTF_8;
                import java.security.*; import java.time.*; import java.util.*; import java.util.regex.*;
                import javax.crypto.*; import javax.crypto.spec.*;
                public class Example { public\s""" + example + "}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", "", source.toString()))
                .isZero();
        mirrors.addWebhook(name, "hook", ALL);
        Post post = receiver.next(name);

        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            Method check = loader.loadClass("Example").getMethod("isGenuine", String.class, byte[].class, String.class);
            String later =
                    post.signature().replaceFirst("\\d,", post.signature().contains("0,") ? "1," : "0,");
            assertThat(check.invoke(null, post.signature(), post.body(), SECRET))
                    .isEqualTo(true);
            assertThat(check.invoke(null, post.signature(), post.body(), "another"))
                    .isEqualTo(false);
            assertThat(check.invoke(null, post.signature(), "{}".getBytes(UTF_8), SECRET))
                    .isEqualTo(false);
            assertThat(check.invoke(null, later, post.body(), SECRET)).isEqualTo(false);
        }
    }

    @ParameterizedTest
    @CsvSource({"302", "500"})
    void aReceiverThatFailsIsNamedAndLosesNothing(int status) throws Exception {
        receiver.answers.put(name, post -> status);
        mirrors.addWebhook(name, "hook", ALL);
        bucket.put("a", new byte[1]);

        assertThat(awaitStatus(one -> one.state() == State.RETRYING).warning().orElseThrow())
                .contains("hook", "has answered " + status)
                .doesNotContain("hidden", SECRET);
        receiver.answers.remove(name);
        assertThat(nextEvent().key()).isEqualTo("a");
    }

    @Test
    void aRefusedEventHoldsUpNoOtherAndComesAgain() throws Exception {
        receiver.answers.put(name, post -> post.isTest() ? 500 : post.key().equals("odd") ? 400 : 200);
        mirrors.addWebhook(name, "hook", ALL);
        bucket.put("odd", new byte[1]);
        awaitStatus(one -> one.failedKeys() == 1);
        bucket.put("next", new byte[1]);
        assertThat(nextEvent().key()).isEqualTo("next");

        receiver.answers.remove(name);
        mirrors.resume(name, "hook");
        assertThat(nextEvent().key()).isEqualTo("odd");
    }

    @ParameterizedTest
    @CsvSource({"NOW, later", "ALL, missed"})
    void anExpiredCursorStopsTheWebhookUntilTheOperatorChooses(Mirrors.Start from, String first) throws Exception {
        String ofNamesake = new PrefixWatch(bucket, "").cursorOfNow();
        cluster.deleteBucket(name);
        cluster.createBucket(name).put("missed", new byte[1]);
        cluster.changeBucket(name, FollowRule.webhook("hook", 1, ofNamesake, Map.of())::addTo);

        assertThat(awaitStatus(one -> one.state() == State.STOPPED).warning().orElseThrow())
                .contains("kepler webhook resume " + name + " hook", "--from all");
        assertThat(receiver.queueOf(name)).allMatch(Post::isTest);

        mirrors.restart(name, "hook", from);
        if (from == Mirrors.Start.NOW) {
            bucket.put("later", new byte[1]);
        }
        assertThat(nextEvent().key()).isEqualTo(first);
    }

    @Test
    void aRestoredWebhookStopsUntilItIsResumedAndThenSendsTheEventsSince() throws Exception {
        String now = new PrefixWatch(bucket, "").cursorOfNow();
        cluster.changeBucket(name, FollowRule.webhook("hook", 1, now, Map.of()).afterGap()::addTo);
        bucket.put("since", new byte[1]);

        assertThat(awaitStatus(one -> one.state() == State.STOPPED).warning().orElseThrow())
                .contains("may be lost", "kepler webhook resume " + name + " hook");
        assertThat(receiver.queueOf(name)).isEmpty();

        mirrors.resume(name, "hook");
        assertThat(nextEvent().key()).isEqualTo("since");
    }

    @Test
    void whenARemovalOverS3HasReturnedTheFollowerHasEnded() throws Exception {
        mirrors.addWebhook(name, "hook", ALL);
        receiver.next(name);

        configure("").isOk();

        assertThat(cluster.bucket("kepler-system").exists("states/hook/" + name))
                .isFalse();
    }

    @Test
    void otherFiltersKeepThePosition() throws Exception {
        mirrors.addWebhook(name, "hook", ALL);
        mirrors.pause(name, "hook");
        FollowRule before =
                FollowRule.in(cluster.bucketInfo(name).settings(), "hook").orElseThrow();

        configure(queue("hook", CREATED)).isOk();

        FollowRule after =
                FollowRule.in(cluster.bucketInfo(name).settings(), "hook").orElseThrow();
        assertThat(after).isEqualTo(before.withOptions(after.options())).isNotEqualTo(before);
    }

    @Test
    void s3ShowsAndReplacesAllWebhooksAndLeavesMirrorsAlone() throws Exception {
        cluster.changeBucket(
                name, FollowRule.mirror("gone", 1, MirrorOptions.defaults()).pause()::addTo);
        mirrors.addWebhook(
                name, "hook", List.of(EventFilter.ALL.withEvents("put").withPrefix("in/")));
        ann.get(name + "?notification")
                .send()
                .has("QueueConfiguration/Queue", "arn:aws:sqs:::hook")
                .has("QueueConfiguration/Filter/S3Key/FilterRule/Value", "in/");

        configure("<TopicConfiguration><Topic>arn:minio:sqs::second:webhook</Topic>" + CREATED
                        + "</TopicConfiguration>")
                .isOk();
        assertThat(FollowRule.allIn(cluster.bucketInfo(name).settings()))
                .extracting(FollowRule::target)
                .containsExactly("gone", "second");
        assertThat(configure(queue("gone", CREATED))
                        .isError(S3Error.INVALID_ARGUMENT)
                        .text())
                .contains("has a mirror");

        configure("").isOk();
        assertThat(FollowRule.allIn(cluster.bucketInfo(name).settings()))
                .extracting(FollowRule::target)
                .containsExactly("gone");
    }

    @Test
    void aBadConfigurationChangesNothing() throws IOException {
        Map<String, String> invalid = Map.of(
                queue("unknown", CREATED),
                "no node has the target",
                queue("offsite", CREATED),
                "takes no webhook",
                queue("payroll", CREATED),
                "only for the buckets",
                queue("http://127.0.0.1/", CREATED),
                "could not be parsed",
                queue("hook", "<Event>s3:ObjectMade:*</Event>"),
                "not supported",
                queue("hook", "<Event>s3:ObjectCreated:Copy</Event>"),
                "arrives as",
                queue("hook", CREATED + keys("infix", "a")),
                "either prefix or suffix",
                queue("hook", CREATED + keys("prefix", "a", "Prefix", "b")),
                "more than one prefix",
                queue("hook", CREATED + keys("prefix", "a")) + queue("hook", CREATED + keys("suffix", "b")),
                "overlapping",
                queue("hook", "<Id>a</Id>" + CREATED) + queue("second", "<Id>a</Id>" + CREATED),
                "the same Id");

        invalid.forEach((elements, why) -> assertThat(
                        configure(queue("second", "<Event>s3:ObjectRemoved:*</Event>") + elements)
                                .isError(S3Error.INVALID_ARGUMENT)
                                .text("Message"))
                .contains(why));
        configure(queue("hook", "")).isError(S3Error.MALFORMED_XML);
        configure(queue("hook", CREATED + "<Filter><Prefix>a</Prefix></Filter>"))
                .isError(S3Error.MALFORMED_XML);
        configure(queue("hook", "<Event>s3:ObjectTagging:*</Event>")).isError(S3Error.NOT_IMPLEMENTED);
        ann.withKey("", "").put(name + "?notification").send().isError(S3Error.ACCESS_DENIED);
        assertThatThrownBy(() -> mirrors.addWebhook(name, "unknown", ALL)).isInstanceOf(NotFoundException.class);
        assertThatThrownBy(() -> mirrors.addWebhook(name, "hook", List.of()))
                .isInstanceOf(InvalidRequestException.class);
        assertThat(cluster.bucketInfo(name).settings().notes()).doesNotContainKey(ReservedNotes.FOLLOWERS);
    }

    @Test
    void storedOptionsStayReadable() {
        Map<String, String> stored = Map.of(
                "0.events", "s3:ObjectCreated:* s3:ObjectRemoved:Delete",
                "0.id", "photos",
                "0.prefix", "in/",
                "0.suffix", ".jpg",
                "0.s3", "2 TopicConfiguration arn:aws:sns:::hook",
                "region", "eu-west-1",
                "test", "true");

        WebhookOptions read = WebhookOptions.fromPairs(stored);

        assertThat(read.filters())
                .containsExactly(new EventFilter(
                        "photos", List.of(EventFilter.CREATED, "s3:ObjectRemoved:Delete"), "in/", ".jpg"));
        assertThat(read.toPairs()).isEqualTo(stored);
    }
}
