package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.s3.ProviderMock.Arrived;
import io.keplerfs.backup.s3.ProviderMock.Cloud;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.follow.feed.FollowerState;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.platform.StoreChanges;
import io.keplerfs.sim.platform.StoreImage;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replaces a whole node that has the setting {@code backup} by an empty one, with the mock of an S3 server as its target. */
@Tag("long")
class ExactBackupTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int LARGE_BYTES = 300 << 10;

    private ProviderMock server;
    private KeplerNode node;
    private Bucket docs;

    @BeforeEach
    void start() throws IOException {
        server = new ProviderMock(Cloud.GOOGLE);
        startEmpty();
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        server.close();
    }

    private KeplerOptions.Builder withTarget(KeplerOptions.Builder options) {
        return options.targets(List.of(
                        Target.s3("offsite", server.url(), "id", "secret").withBucket("copy")))
                .encryptionKeys(() -> Map.of("default", List.of(new SecretKeySpec(new byte[32], "AES"))))
                .clusterSecret("correct horse battery staple")
                .buckets(List.of("docs"));
    }

    private KeplerOptions.Builder emptyNode() {
        return withTarget(KeplerOptions.inMemory("one", InMemoryNetwork.create()))
                .backup("offsite");
    }

    private void startEmpty() throws IOException {
        startReady(emptyNode());
    }

    private void startReady(KeplerOptions.Builder options) throws IOException {
        node = KeplerNode.start(options.build());
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(node.awaitReady(Duration.ofSeconds(1)))
                        .as(node.health().reason())
                        .isTrue());
        docs = node.cluster().bucket("docs");
    }

    /** Returns when the mirror has stored a cursor behind all writes so far. */
    private void awaitDelivery() {
        long nowMillis = System.currentTimeMillis();
        Bucket system = node.cluster().bucket(SystemBucket.NAME);
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> FollowerState.fromBytes(system.get(SystemBucket.state("offsite", "docs")))
                        .filter(state -> state.failedKeys() == 0)
                        .flatMap(FollowerState::completeMillis)
                        .filter(millis -> millis > nowMillis)
                        .isPresent());
    }

    /** The cursor of the mirror says nothing about the settings. */
    private void awaitPutOf(String name) {
        await().atMost(PATIENCE)
                .until(() -> server.requests.stream()
                        .anyMatch(request ->
                                request.name().equals(name) && request.method().equals("PUT")));
    }

    private void replaceNode() throws IOException {
        node.close();
        server.requests.clear();
        startEmpty();
    }

    static LongStream seeds() {
        return Seeds.range(Seeds.count(1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    void anEncryptedBucketWithVersionsAndHoldsComesBackAsItWas(long seed) throws IOException {
        awaitDelivery();
        server.requests.clear();
        node.cluster()
                .changeBucket(
                        "docs",
                        now -> now.withVersioning(Versioning.ON).withHolds().withEncryption());
        awaitPutOf(SiteKeys.CATALOG);
        StoreChanges changes = new StoreChanges(new SplittableRandom(seed), LARGE_BYTES);
        for (int round = 0; round < 2; round++) {
            for (int left = 60; left > 0; left--) {
                changes.changeFile(node.cluster(), "docs");
            }
            awaitDelivery();
            StoreImage before = StoreImage.of(node.cluster());

            replaceNode();

            assertThat(before.facts()).hasSizeGreaterThan(15);
            assertThat(before.differencesTo(StoreImage.of(node.cluster()))).isEmpty();
        }
    }

    @Test
    void aRuleInTheCatalogThatOnlyBlocksCustomerKeysDoesNotHideTheEncryption() throws IOException {
        awaitDelivery();
        server.requests.clear();
        String onlyBlocks = "<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes>"
                + "<EncryptionType>SSE-C</EncryptionType>"
                + "</BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>";
        node.cluster().changeBucket("docs", now -> now.withNote(S3Notes.ENCRYPTION, onlyBlocks));
        awaitPutOf(SiteKeys.CATALOG);
        awaitPutOf(SiteKeys.CLAIM);

        aBucketGetsTheProtectionsOfItsFilesAlsoIfTheCatalogLacksThem();
    }

    @Test
    void aBucketGetsTheProtectionsOfItsFilesAlsoIfTheCatalogLacksThem() throws IOException {
        docs.put("open", new byte[1]);
        awaitDelivery();
        server.requests.clear();
        server.denies = request ->
                request.name().equals(SiteKeys.CATALOG) && request.method().equals("PUT");
        String policy = """
                {"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::docs/hr/*"}]}""";
        BucketSettings closed = node.cluster()
                .changeBucket("docs", now -> now.withEncryption().withNote(S3Notes.POLICY, policy))
                .settings();
        docs.put("hr/pay", new byte[1]);
        awaitPutOf(SiteKeys.CLAIM);
        awaitDelivery();
        node.close();
        server.denies = request -> false;

        startEmpty();

        assertThat(docs.exists("hr/pay")).isTrue();
        assertThat(node.cluster().bucketInfo("docs").settings().notes())
                .containsEntry(S3Notes.ENCRYPTION, closed.notes().get(S3Notes.ENCRYPTION))
                .hasEntrySatisfying(
                        S3Notes.POLICY, restored -> assertThat(restored).contains("docs/hr/*"));
    }

    @Test
    void aGrantThatWasRevokedBeforeAFileStaysRevokedAlsoIfTheCatalogStillHasIt() throws IOException {
        awaitDelivery();
        server.requests.clear();
        node.cluster().changeBucket("docs", now -> now.withNote(S3Notes.POLICY, """
                {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::docs/*"}]}"""));
        awaitPutOf(SiteKeys.CATALOG);
        awaitDelivery();
        server.denies = request ->
                request.name().equals(SiteKeys.CATALOG) && request.method().equals("PUT");
        node.cluster().changeBucket("docs", now -> now.withoutNote(S3Notes.POLICY));
        docs.put("private", new byte[1]);
        awaitPutOf("private");
        awaitDelivery();
        node.close();
        server.denies = request -> false;

        startEmpty();

        assertThat(docs.exists("private")).isTrue();
        assertThat(node.cluster().bucketInfo("docs").settings().notes()).doesNotContainKey(S3Notes.POLICY);
    }

    @Test
    void aSmallFileCostsOneGetAndTheMirrorThenAsksForNone() throws IOException {
        for (int number = 0; number < 20; number++) {
            docs.put("file-" + number, new byte[100]);
        }
        awaitDelivery();

        replaceNode();
        docs.put("later", new byte[1]);
        awaitDelivery();

        assertThat(server.requests)
                .filteredOn(request -> request.name().startsWith("file-"))
                .extracting(Arrived::method)
                .hasSize(20)
                .containsOnly("GET");
        replaceNode();
        assertThat(docs.stream("")).hasSize(21);
    }

    @Test
    void aRemovedVersionLeavesNoCurrentObjectAtTheTarget() throws IOException {
        node.cluster().changeBucket("docs", now -> now.withVersioning(Versioning.ON));
        FileInfo first = docs.put("contract", "first".getBytes(UTF_8));
        FileInfo second = docs.put("contract", "second".getBytes(UTF_8));
        awaitDelivery();
        assertThat(server.currentNames()).anyMatch(name -> name.endsWith(first.etag()));

        docs.versions().delete("contract", first.version(), DeleteOptions.defaults());
        await().atMost(PATIENCE)
                .until(() -> server.currentNames().stream().noneMatch(name -> name.endsWith(first.etag())));

        docs.versions().delete("contract", second.version(), DeleteOptions.defaults());
        await().atMost(PATIENCE)
                .until(() -> server.currentNames().stream()
                        .noneMatch(name -> name.matches("contract|\\.kepler/(lists|versions)/.*")));
    }

    @Test
    void anOlderVersionThatTheTargetRefusesKeepsTheNodeUnreadyUntilItIsGivenUp() throws IOException {
        node.cluster().changeBucket("docs", now -> now.withVersioning(Versioning.ON));
        FileInfo first = docs.put("contract", "first".getBytes(UTF_8));
        FileInfo lost = docs.put("contract", "second".getBytes(UTF_8));
        FileInfo third = docs.put("contract", "third".getBytes(UTF_8));
        awaitDelivery();
        node.close();
        server.denies = request ->
                request.name().endsWith(lost.etag()) && request.method().equals("GET");

        node = KeplerNode.start(emptyNode().build());
        String reason = await().atMost(PATIENCE)
                .until(() -> node.health().reason(), text -> text.contains("1 file is not restored (contract)"));
        node.close();
        startReady(emptyNode().restoreWithout(List.of(reason.replaceFirst("(?s).* to ([0-9a-f]{16}).*", "$1"))));

        assertThat(docs.versions().list("contract"))
                .extracting(version -> version.file().version())
                .containsExactly(third.version(), first.version());
    }

    /** Such a mirror writes what that of 0.1.0-M8 has written. */
    @Test
    void aMirrorThatBecomesTheBackupSendsWhatItHasLeftOutAndNoOrdinaryFileAgain(@TempDir Path directory)
            throws IOException {
        stop();
        server = new ProviderMock(Cloud.GOOGLE);
        Supplier<KeplerOptions.Builder> onDisk = () ->
                withTarget(KeplerOptions.local("one", directory)).gossipPort(0).transferPort(0);
        startReady(onDisk.get());
        node.cluster()
                .changeBucket("docs", now -> now.withVersioning(Versioning.ON).withHolds());
        node.cluster().admin().mirrors().add("docs", "offsite", MirrorOptions.defaults());
        FileInfo ordinary = docs.put("ordinary", new byte[1]);
        docs.put("kept/0", new byte[1], PutOptions.defaults().withFencingToken(7));
        docs.put(
                "kept/1", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withHold(Hold.NONE.withLegal(true))));
        docs.put("kept/2", new byte[1]);
        docs.delete("kept/2");
        awaitDelivery();
        node.close();
        server.requests.clear();

        startReady(onDisk.get().backup("offsite"));
        awaitDelivery();
        StoreImage before = StoreImage.of(node.cluster());
        assertThat(server.requests)
                .noneMatch(request ->
                        request.name().equals("ordinary") && request.method().equals("PUT"));
        replaceNode();

        assertThat(before.differencesTo(StoreImage.of(node.cluster()))).isEmpty();
        assertThat(docs.find("ordinary").map(FileInfo::modifiedAt)).contains(ordinary.modifiedAt());
    }

    @Test
    void aLockIssuesHigherTokensThanThoseThatItsBackupHasMissed() throws IOException {
        LeaseOptions options = LeaseOptions.of("test", Duration.ofSeconds(10));
        Lease.acquire(docs, "lock", options).close();
        awaitDelivery();
        node.cluster().admin().mirrors().pause("docs", "offsite");
        long lastToken;
        try (Lease missed = Lease.acquire(docs, "lock", options)) {
            lastToken = missed.token();
        }

        replaceNode();

        try (Lease next = Lease.acquire(docs, "lock", options)) {
            assertThat(next.token()).isGreaterThan(lastToken);
        }
    }
}
