package io.keplerfs.backup.s3;

import static io.keplerfs.admin.MirrorCopy.Outcome.MISSING;
import static io.keplerfs.admin.MirrorCopy.Outcome.RESTORED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.RestoreOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.backup.s3.ProviderMock.Cloud;
import io.keplerfs.follow.feed.FollowerState;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the mirror of a whole node, and restores, against the mocks of providers. */
@Tag("long")
class S3BackupTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<MirrorCopy.Finding> findings = new ArrayList<>();
    private ProviderMock server;
    private Target target;
    private KeplerNode node;
    private Bucket docs;
    private int restores;

    private void start(Cloud provider) throws IOException {
        server = new ProviderMock(provider);
        target = Target.s3("offsite", server.url(), "id", "secret").withBucket("copy");
        node = KeplerNode.start(options().build());
        docs = node.cluster().createBucket("docs");
    }

    private KeplerOptions.Builder options() {
        return KeplerOptions.inMemory("one", InMemoryNetwork.create())
                .targets(List.of(target))
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        server.close();
    }

    private Mirrors mirrors() {
        return ClusterAdmin.of(node.cluster()).mirrors();
    }

    private void mirror() throws IOException {
        mirrors().add("docs", "offsite", MirrorOptions.defaults().withHistory(false));
        await().atMost(PATIENCE).until(() -> mirrors().list().get(0).lag().isPresent());
    }

    private void put(String key) throws IOException {
        docs.put(key, key.getBytes(UTF_8));
        awaitDelivery();
    }

    /** Returns when the mirror has stored a cursor behind all writes so far. */
    private void awaitDelivery() {
        long nowMillis = System.currentTimeMillis();
        Bucket system = node.cluster().bucket(SystemBucket.NAME);
        await().atMost(PATIENCE)
                .until(() -> FollowerState.fromBytes(system.get(SystemBucket.state("offsite", "docs")))
                        .flatMap(FollowerState::completeMillis)
                        .filter(millis -> millis > nowMillis)
                        .isPresent());
    }

    private MirrorCopy.Report restore(RestoreOptions options) throws IOException {
        findings.clear();
        try (MirrorCopy copy = MirrorCopy.open(node.cluster(), "restored-" + ++restores, target)) {
            return copy.restore(options, findings::add);
        }
    }

    private HttpRequest.Builder request(String name) {
        return HttpRequest.newBuilder(URI.create(server.url() + "/copy/" + name));
    }

    private void send(HttpRequest.Builder request) throws Exception {
        assertThat(http.send(request.build(), HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isBetween(200, 204);
    }

    @Test
    void aRestoredFileCostsOneHeadAndOneGet() throws IOException {
        start(Cloud.GOOGLE);
        docs.put("file", new byte[1]);
        mirror();
        mirrors().remove("docs", "offsite");
        server.requests.clear();

        assertThat(restore(RestoreOptions.defaults()).count(MirrorCopy.Outcome.RESTORED))
                .isOne();

        assertThat(server.requests)
                .filteredOn(request -> request.name().equals("file"))
                .extracting(ProviderMock.Arrived::method)
                .containsExactly("HEAD", "GET");
    }

    @ParameterizedTest
    @EnumSource
    void aNewFileCostsItsPutAndAShareOfItsPage(Cloud provider) throws IOException {
        start(provider);
        mirror();
        put("first");

        server.requests.clear();
        put("deep/in/folders/lone");
        assertThat(requestsForChanges())
                .hasSize(2)
                .allMatch(request -> request.method().equals("PUT"));

        server.requests.clear();
        CompletableFuture.allOf(IntStream.range(0, 60)
                        .mapToObj(number -> docs.putAsync("folder-" + number + "/file", new byte[1]))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
        awaitDelivery();
        assertThat(requestsForChanges()).hasSizeBetween(61, 120);
    }

    /** Without the check of each minute, which is two requests, and the comparison after the first pass. */
    private List<ProviderMock.Arrived> requestsForChanges() {
        List<ProviderMock.Arrived> requests = new ArrayList<>();
        boolean isOfCheck = false;
        for (ProviderMock.Arrived request : server.requests) {
            if (request.name().isEmpty()) {
                isOfCheck |= request.uri().contains("versioning");
                assertThat(request.uri()).doesNotContain("prefix=deep", "prefix=folder");
            } else if (isOfCheck && request.name().equals(".kepler/claim")) {
                isOfCheck = false;
            } else {
                requests.add(request);
            }
        }
        return requests;
    }

    @Test
    void aSelectionFindsItsEscapedKeys() throws IOException {
        start(Cloud.GOOGLE);
        String deep = "a/" + "long/".repeat(110);
        List<String> keys =
                List.of("a", "a/", "a/b", "a//b", "a/../c", "a/.d", "ab", deep + "e", deep + "/f", ".kepler/claim");
        for (String key : keys) {
            docs.put(key, new byte[1]);
        }
        mirror();
        put("last");
        for (RestoreOptions options :
                List.of(RestoreOptions.defaults(), RestoreOptions.defaults().withTime(server.now()))) {
            for (String key : keys) {
                assertThat(restore(options.withKey(key)).isClean()).as(key).isTrue();
                assertThat(findings).extracting(MirrorCopy.Finding::key).containsExactly(key);
            }
            for (String prefix : List.of("a/", "a//", "a/.", deep, ".", ".kepler/")) {
                assertThat(restore(options.withPrefix(prefix)).isClean())
                        .as(prefix)
                        .isTrue();
                assertThat(findings)
                        .extracting(MirrorCopy.Finding::key)
                        .containsExactlyInAnyOrderElementsOf(keys.stream()
                                .filter(key -> key.startsWith(prefix))
                                .toList());
            }
        }
    }

    @Test
    void aFileAndAFolderWithOneNameStillGetDifferentObjects() throws IOException {
        start(Cloud.R2);
        mirror();
        put("a");
        put("a/b");
        put("c/d");
        put("c");

        assertThat(server.requests)
                .filteredOn(request ->
                        request.method().equals("PUT") && !request.name().startsWith(".kepler/"))
                .extracting(ProviderMock.Arrived::name)
                .containsExactly("a", "c/d");
        assertThat(restore(RestoreOptions.defaults()).counts()).isEqualTo(Map.of(RESTORED, 4L));
    }

    @ParameterizedTest
    @EnumSource
    void aRestoreNamesWhatTheProviderHasLost(Cloud provider) throws Exception {
        start(provider);
        mirror();
        put("kept");
        put("lost");
        assertThat(restore(RestoreOptions.defaults().withMaxAge(Duration.ofHours(1)))
                        .counts())
                .isEqualTo(Map.of(RESTORED, 2L));
        Instant before = server.now();

        send(request("lost").DELETE());

        assertThat(restore(RestoreOptions.defaults()).counts()).isEqualTo(Map.of(RESTORED, 1L, MISSING, 1L));
        if (provider == Cloud.GOOGLE) {
            restore(RestoreOptions.defaults().withTime(before));
            assertThat(findings)
                    .filteredOn(found -> found.outcome() == RESTORED)
                    .hasSize(2);
        }
    }

    @Test
    void aTargetThatDeniesTheIndexGetsTheFilesAndTheStatusSaysSo() throws IOException {
        start(Cloud.R2);
        server.denies = request -> request.name().startsWith(".kepler/index/");
        mirror();
        put("a");

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(mirrors().list().get(0).problem())
                        .contains("the index", "PutObject '.kepler/index/head-"));
        assertThat(restore(RestoreOptions.defaults()).counts()).isEqualTo(Map.of(RESTORED, 1L, MISSING, 1L));
    }

    /** See make-backup.sh beside the files. */
    @ParameterizedTest
    @CsvSource({
        "ded580ac, false, 0",
        "level-3, true, 0",
        "c786ab62, true, 0",
        "c786ab62-encrypted, true, 109",
        "161394af, true, 0",
        "161394af-encrypted, true, 0",
        "8795f032, true, 0",
        "8795f032-encrypted, true, 0",
        "35c07748, true, 0",
        "35c07748-encrypted, true, 0",
        "849b634c, true, 0",
        "849b634c-encrypted, true, 0",
        "849b634c-setting, true, 0",
        "849b634c-setting-encrypted, true, 0"
    })
    @Tag("promise")
    void theBackupOfEachReleaseRestores(String release, boolean hasIndex, int withoutMac) throws Exception {
        start(Cloud.R2);
        upload(release);

        MirrorCopy.Report report = restore(RestoreOptions.defaults());

        assertThat(report.counts()).isEqualTo(Map.of(RESTORED, 109L));
        assertThat(report.completeAt().isPresent()).isEqualTo(hasIndex);
        assertThat(findings).filteredOn(MirrorCopy.Finding::lacksMac).hasSize(withoutMac);
        assertThat(node.cluster().bucket("restored-1").get("1.txt"))
                .asString(UTF_8)
                .isEqualTo("second");
        assertThat(node.cluster().bucket("restored-1").get("109.txt"))
                .asString(UTF_8)
                .isEqualTo("file 109");

        try (KeplerNode empty = KeplerNode.start(
                options().buckets(List.of("docs")).restoreFrom("offsite").build())) {
            assertThat(empty.awaitReady(PATIENCE)).as(empty.health().reason()).isTrue();
            assertThat(empty.cluster().bucket("docs").stream("")).hasSize(109);
            assertThat(empty.cluster().bucket("docs").get("1.txt"))
                    .asString(UTF_8)
                    .isEqualTo("second");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"849b634c-setting", "849b634c-setting-encrypted"})
    void anEmptyClusterRestoresTheBackupOfItsSettingAndContinuesIt(String release) throws Exception {
        start(Cloud.GOOGLE);
        upload(release);
        node.close();
        server.requests.clear();

        node = KeplerNode.start(options()
                .clusterSecret("correct horse battery staple")
                .buckets(List.of("docs"))
                .backup("offsite")
                .build());

        assertThat(node.awaitReady(PATIENCE)).as(node.health().reason()).isTrue();
        docs = node.cluster().bucket("docs");
        assertThat(docs.stream("")).hasSize(109);
        for (int number = 1; number <= 109; number++) {
            assertThat(docs.get(number + ".txt")).asString(UTF_8).isEqualTo(number == 1 ? "second" : "file " + number);
        }
        assertThat(node.cluster().bucketInfo("docs").settings().encryptionKey().isPresent())
                .isEqualTo(release.endsWith("-encrypted"));
        await().atMost(PATIENCE)
                .until(() -> mirrors().list().stream()
                        .anyMatch(mirror -> mirror.lag().isPresent()));
        put("later");
        assertThat(restore(RestoreOptions.defaults()).counts()).isEqualTo(Map.of(RESTORED, 110L));
        assertThat(server.requests)
                .as("copies that were sent again")
                .noneMatch(request ->
                        request.method().equals("PUT") && request.name().endsWith(".txt"));
    }

    private void upload(String release) throws Exception {
        for (String line : Files.readAllLines(Path.of("src/test/resources/follow/backup-" + release + ".tsv"))) {
            String[] fields = line.split("\t");
            HttpRequest.Builder put = request(fields[0])
                    .PUT(HttpRequest.BodyPublishers.ofByteArray(
                            Base64.getDecoder().decode(fields[3])));
            send(
                    fields[1].isEmpty()
                            ? put
                            : put.header(ObjectHead.ORIGIN, fields[1]).header(DescriptionHeader.NAME, fields[2]));
        }
    }
}
