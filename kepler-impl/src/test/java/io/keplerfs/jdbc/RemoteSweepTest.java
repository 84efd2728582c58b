package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sweeps through a real gateway, and checks who can reach the trash. Each test begins with a bucket whose one file is in use. */
@Tag("long")
class RemoteSweepTest {
    private static final String USED = "docs/used";
    private static final int CHUNK_BYTES = 64 << 10;
    private static final byte[] TEXT = "the content".getBytes(UTF_8);
    private static final Right[] ALL = {Right.READ, Right.WRITE, Right.BUCKETS};

    private static RealGateways gateway;
    private static KeplerCluster cluster;
    private static S3Client s3;
    private static S3Client anonymous;

    private final List<String> rows = new CopyOnWriteArrayList<>(List.of(USED));
    private final List<KeplerCluster> clients = new ArrayList<>();
    private Bucket files;
    private Bucket trash;

    enum Caller {
        EMBEDDED,
        ALL_RIGHTS,
        /** It may neither see nor write the notes that the S3 endpoint keeps in the bucket. */
        FEWEST_RIGHTS
    }

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        Path keys = Files.write(
                home.resolve("keys"), List.of("default " + "A".repeat(42) + "E=", "payroll " + "B".repeat(42) + "E="));
        gateway = new RealGateways(
                1,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .encryptionKeyFile(keys)
                        .chunkSizeBytes(CHUNK_BYTES)
                        .s3(port -> port.withPort(0)));
        cluster = gateway.nodes.get(0).cluster();
        s3 = s3User("owner", grant(Rights.NONE, Rights.EVERY_BUCKET, ALL));
        anonymous = s3.withKey("", "");
    }

    @AfterAll
    static void stop() {
        gateway.close();
    }

    @BeforeEach
    void createBucket() throws IOException {
        use("files-" + UUID.randomUUID());
    }

    @AfterEach
    void closeClients() {
        clients.forEach(KeplerCluster::close);
    }

    private void use(String name) throws IOException {
        files = cluster.createBucket(name);
        trash = cluster.bucket(UploadPath.parse(name).trash());
        files.put(USED, TEXT);
    }

    private static Rights grant(Rights others, String buckets, Right... rights) {
        Rights all = others;
        for (Right right : rights) {
            all = all.with(right, buckets);
        }
        return all;
    }

    private static S3Client s3User(String id, Rights rights) throws IOException {
        String secret = "the-secret-key-of-" + id;
        gateway.keys().importKey(id, secret, AccessKeyOptions.named(id).withRights(rights));
        return new S3Client(gateway.nodes.get(0).s3Uri().orElseThrow(), id, secret);
    }

    private KeplerCluster connect(Rights rights) throws IOException {
        Credentials key = gateway.keys()
                .create(AccessKeyOptions.named("test").withRights(rights))
                .credentials();
        KeplerCluster client = KeplerCluster.connect(gateway.url(0), key);
        clients.add(client);
        return client;
    }

    private Rights readAndWrite() {
        return grant(Rights.NONE, files.name(), Right.READ, Right.WRITE);
    }

    private UploadSweeper sweeper(Caller caller) throws IOException {
        return sweeper(
                switch (caller) {
                    case EMBEDDED -> cluster;
                    case ALL_RIGHTS -> connect(grant(grant(Rights.NONE, files.name(), ALL), trash.name(), ALL));
                    case FEWEST_RIGHTS -> connect(grant(readAndWrite(), trash.name(), ALL));
                });
    }

    /** It is not started, so only the test sweeps. */
    private UploadSweeper sweeper(KeplerCluster client) {
        return UploadSweeper.of(client, files.name() + "/docs/", rows::stream).withAfter(Duration.ofSeconds(1));
    }

    private void awaitUnused(String... keys) {
        UploadSweeper embedded = sweeper(cluster).withTrustKeys(true);
        await().untilAsserted(() -> assertThat(embedded.dryRun().unusedKeys()).containsExactlyInAnyOrder(keys));
    }

    private void moveToTrash(UploadSweeper sweeper, String... keys) throws Exception {
        rows.addAll(List.of(keys));
        assertThat(sweeper.sweep().problem()).isEmpty();
        rows.removeAll(List.of(keys));
        awaitUnused(keys);
        SweepReport report = sweeper.sweep();
        assertThat(report.problem()).isEmpty();
        assertThat(report.trashed()).isEqualTo(keys.length);
        assertThat(keysOf(files)).doesNotContain(keys);
        assertThat(keysOf(trash)).containsExactlyInAnyOrder(keys);
    }

    private void bringBack(UploadSweeper sweeper, String... keys) throws Exception {
        rows.addAll(List.of(keys));
        SweepReport report = sweeper.sweep();
        assertThat(report.problem()).isEmpty();
        assertThat(report.restoredKeys()).containsExactlyInAnyOrder(keys);
        assertThat(keysOf(trash)).isEmpty();
    }

    private static List<String> keysOf(Bucket bucket) {
        return bucket.stream("docs/").map(FileInfo::key).toList();
    }

    private static byte[] severalChunks() {
        byte[] noise = new byte[5 * CHUNK_BYTES + 7];
        new SplittableRandom(1).nextBytes(noise);
        return noise;
    }

    private byte[] read(String key) throws IOException {
        try (InputStream content = files.open(key)) {
            return content.readAllBytes();
        }
    }

    private static int statusOf(URI link) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) link.toURL().openConnection();
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }

    @Test
    void theFewestRightsSufficeToMoveReportAndDelete() throws Exception {
        files.put("docs/unused", TEXT);
        files.put("other/unused", TEXT);
        rows.add("docs/nowhere");
        UploadSweeper sweeper = sweeper(Caller.FEWEST_RIGHTS).withKeep(Duration.ofSeconds(1));
        assertThat(sweeper.dryRun().missingKeys()).containsExactly("docs/nowhere");

        moveToTrash(sweeper, "docs/unused");

        await().until(() -> sweeper.dryRun().deleted() == 1);
        assertThat(sweeper.sweep().deletedKeys()).containsExactly("docs/unused");
        assertThat(keysOf(trash)).isEmpty();
        assertThat(files.stream("").map(FileInfo::key)).containsExactly(USED, "other/unused");
    }

    @Test
    void aDeleteOfAClientOrOfS3TakesItsKeyFromTheTrash() throws Exception {
        files.put("docs/a", TEXT);
        files.put("docs/b", TEXT);
        files.put("docs/c", TEXT);
        moveToTrash(sweeper(Caller.FEWEST_RIGHTS), "docs/a", "docs/b", "docs/c");
        Bucket remote = connect(readAndWrite()).bucket(files.name());

        remote.delete("docs/a");
        s3.delete(files.name() + "/docs/b").send().hasStatus(204);

        assertThat(keysOf(trash)).containsExactly("docs/c");
    }

    @Test
    void aDeleteLeavesATrashWithAPolicyAlone() throws Exception {
        files.put("docs/a", TEXT);
        moveToTrash(sweeper(Caller.FEWEST_RIGHTS), "docs/a");
        String deny = """
                {"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::%s/*"}]}""".formatted(trash.name());
        cluster.changeBucket(trash.name(), settings -> settings.withNote(S3Notes.POLICY, deny));

        connect(readAndWrite()).bucket(files.name()).delete("docs/a");

        assertThat(keysOf(trash)).containsExactly("docs/a");
    }

    @Test
    void aRemoteSweepLearnsTheTimesThatAnEmbeddedOneDoes() throws Exception {
        InnerBucket remote = InnerBucket.require(connect(readAndWrite()).bucket(files.name()));
        VersionId version = files.find(USED).orElseThrow().version();
        Instant before = Instant.now();

        assertThat(remote.agreedDateAsync().join())
                .isBetween(before.minusSeconds(1), Instant.now().plusSeconds(1));
        assertThat(remote.writtenMillisAsync(USED, version).join())
                .isPresent()
                .isEqualTo(InnerBucket.require(files)
                        .writtenMillisAsync(USED, version)
                        .join());
        assertThat(remote.writtenMillisAsync("docs/none", version).join()).isEmpty();
    }

    @Test
    void theFewestRightsSufficeToErase() throws Exception {
        cluster.changeBucket(files.name(), now -> now.withVersioning(BucketSettings.Versioning.ON));
        files.put("docs/4/a", TEXT);
        UploadSweeper sweeper = sweeper(Caller.FEWEST_RIGHTS);
        moveToTrash(sweeper, "docs/4/a");

        assertThat(sweeper.erase("docs/4/").problem()).isEmpty();
        await().until(() -> sweeper.sweep().openErasures() == 0);

        assertThat(files.versions().list("docs/4/")).isEmpty();
        assertThat(keysOf(trash)).isEmpty();
    }

    @Test
    void aKeyThatLacksARightForTheTrashIsToldSoAndChangesNothing() throws Exception {
        files.put("docs/unused", TEXT);
        awaitUnused("docs/unused");
        List<Rights> tooFew = List.of(
                readAndWrite(),
                grant(readAndWrite(), trash.name(), Right.READ, Right.WRITE),
                grant(readAndWrite(), trash.name(), Right.READ, Right.BUCKETS),
                grant(readAndWrite(), trash.name(), Right.WRITE, Right.BUCKETS));
        for (Rights rights : tooFew) {
            assertThatThrownBy(sweeper(connect(rights))::sweep)
                    .isInstanceOf(ForbiddenException.class)
                    .hasMessageContaining(trash.name());
        }
        try (UploadSweeper started = sweeper(connect(readAndWrite())).start()) {
            await().until(() -> started.lastSweep().isPresent());
            assertThat(started.lastSweep().flatMap(SweepReport::problem).orElseThrow())
                    .contains(trash.name(), "read");
        }
        assertThat(keysOf(files)).containsExactly("docs/unused", USED);
        assertThat(cluster.buckets()).noneMatch(bucket -> bucket.name().equals(trash.name()));
    }

    @Test
    void noKeyLinkPolicyOrAclOfTheBucketReachesTheTrash() throws Exception {
        String name = files.name();
        s3.put(name + "/docs/public")
                .header("x-amz-acl", "public-read")
                .body(TEXT)
                .send()
                .isOk();
        anonymous.get(name + "/docs/public").send().isOk();
        files.put("docs/plain", TEXT);
        s3.put(name + "?policy").body("""
                        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
                          "Action": "s3:GetObject", "Resource": "arn:aws:s3:::%s/*"}]}""".formatted(name)).send().hasStatus(204);
        anonymous.get(name + "/docs/plain").send().isOk();
        Rights wildcard = grant(Rights.NONE, "files*", ALL);
        KeplerCluster user = connect(wildcard);
        S3Client s3User = s3User("wildcard", wildcard);
        Duration hour = Duration.ofHours(1);
        URI link = user.admin().accessKeys().signLink(name, "docs/plain", Optional.empty(), hour);
        assertThat(statusOf(link)).isEqualTo(200);

        moveToTrash(sweeper(Caller.EMBEDDED), "docs/plain", "docs/public");

        assertThat(statusOf(link)).isEqualTo(404);
        assertThat(statusOf(URI.create(link.toString().replace(name, trash.name()))))
                .isIn(401, 403);
        for (String key : keysOf(trash)) {
            String inTrash = trash.name() + "/" + key;
            s3.get(inTrash).send().isOk();
            anonymous.get(inTrash).send().hasStatus(403);
            s3User.get(inTrash).send().hasStatus(403);
            assertThatThrownBy(() -> user.bucket(trash.name()).get(key)).isInstanceOf(ForbiddenException.class);
            assertThatThrownBy(() -> user.admin().accessKeys().signLink(trash.name(), key, Optional.empty(), hour))
                    .isInstanceOf(ForbiddenException.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void filesComeBackAsTheyWere(Caller caller) throws Exception {
        PutOptions described = PutOptions.defaults()
                .withContentType("application/pdf")
                .withMetadata("author", "Ann")
                .withNotes(Notes.NONE.withTag("v1").with("reviewed", "yes"));
        files.put("docs/small", TEXT, described);
        files.put("docs/chunks", severalChunks(), described);
        files.put("docs/empty", new byte[0]);
        String object = files.name() + "/docs/object";
        String etag = putPublicObject(object);
        String secret = files.name() + "/docs/secret";
        putPublicObject(secret, "x-amz-server-side-encryption", "AES256");
        String[] keys = {"docs/small", "docs/chunks", "docs/empty", "docs/object", "docs/secret"};
        List<FileInfo> before = files.stream("docs/").toList();
        UploadSweeper sweeper = sweeper(caller);

        moveToTrash(sweeper, keys);
        bringBack(sweeper, keys);

        boolean keepsGrants = caller != Caller.FEWEST_RIGHTS;
        for (FileInfo old : before) {
            FileInfo back = files.find(old.key()).orElseThrow();
            Notes notes =
                    keepsGrants ? old.notes() : old.notes().without(S3Notes.ACL).without(S3Notes.OWNER);
            assertThat(back.contentType()).isEqualTo(old.contentType());
            assertThat(back.metadata()).isEqualTo(old.metadata());
            assertThat(back.isEncrypted()).isEqualTo(old.isEncrypted());
            assertThat(back.notes().tag()).isEqualTo(notes.tag());
            assertThat(back.notes().without(S3Notes.ENCRYPTION).pairs())
                    .isEqualTo(notes.without(S3Notes.ENCRYPTION).pairs());
        }
        assertThat(read("docs/small")).isEqualTo(TEXT);
        assertThat(read("docs/chunks")).isEqualTo(severalChunks());
        assertThat(read("docs/empty")).isEmpty();
        for (String target : List.of(object, secret)) {
            s3.get(target)
                    .send()
                    .hasBody("the content")
                    .hasHeader("ETag", etag)
                    .hasHeader("Content-Type", "text/csv")
                    .hasHeader("Cache-Control", "max-age=60")
                    .hasHeader("x-amz-meta-author", "Bob");
            s3.get(target + "?tagging").send().has("TagSet/Tag/Value", "blue");
            anonymous.get(target).send().hasStatus(keepsGrants ? 200 : 403);
        }
    }

    private static String putPublicObject(String target, String... headers) {
        return s3.put(target)
                .headers("x-amz-acl", "public-read", "x-amz-tagging", "team=blue", "x-amz-meta-author", "Bob")
                .headers("Content-Type", "text/csv", "Cache-Control", "max-age=60")
                .headers(headers)
                .body(TEXT)
                .send()
                .isOk()
                .header("ETag");
    }

    @ParameterizedTest
    @EnumSource
    void encryptedFilesStayEncryptedAlsoIfTheTrashIsOlderThanTheEncryption(Caller caller) throws Exception {
        UploadSweeper sweeper = sweeper(caller);
        assertThat(sweeper.sweep().problem()).isEmpty();
        files.put("docs/older", TEXT);
        cluster.changeBucket(files.name(), settings -> settings.withEncryption("payroll"));
        files.put("docs/small", TEXT);
        files.put("docs/chunks", severalChunks());
        String[] keys = {"docs/older", "docs/small", "docs/chunks"};

        moveToTrash(sweeper, keys);

        assertThat(trash.find("docs/small").orElseThrow().notes().pairs().get(S3Notes.ENCRYPTION))
                .contains("payroll");
        assertThat(trash.find("docs/chunks").orElseThrow().isEncrypted()).isTrue();
        // A key that cannot see the rule of the bucket leaves each file as encrypted as it was.
        boolean seesRule = caller != Caller.FEWEST_RIGHTS;
        assertThat(trash.find("docs/older").orElseThrow().isEncrypted()).isEqualTo(seesRule);
        assertThat(cluster.bucketInfo(trash.name()).settings().encryptionKey())
                .isEqualTo(Optional.of("payroll").filter(key -> seesRule));

        bringBack(sweeper, keys);

        for (String key : keys) {
            assertThat(files.find(key).orElseThrow().isEncrypted()).as(key).isTrue();
            assertThat(read(key)).isEqualTo(key.equals("docs/chunks") ? severalChunks() : TEXT);
        }
    }

    @Test
    void theTrashOfAnEncryptedBucketIsEncryptedAndStaysSo() throws Exception {
        cluster.changeBucket(files.name(), BucketSettings::withEncryption);
        for (Caller caller : Caller.values()) {
            assertThat(sweeper(caller).sweep().problem()).isEmpty();
            assertThat(cluster.bucketInfo(trash.name()).settings().encryptionKey())
                    .contains("default");
            cluster.changeBucket(files.name(), BucketSettings::withoutEncryption);
        }
    }

    @ParameterizedTest
    @EnumSource
    void anObjectWithTheKeyOfItsCustomerGoesAndReturns(Caller caller) throws Exception {
        byte[] key = new byte[32];
        String[] headers = {
            "x-amz-server-side-encryption-customer-algorithm", "AES256",
            "x-amz-server-side-encryption-customer-key", Base64.getEncoder().encodeToString(key),
            "x-amz-server-side-encryption-customer-key-MD5",
                    Base64.getEncoder()
                            .encodeToString(MessageDigest.getInstance("MD5").digest(key))
        };
        cluster.changeBucket(files.name(), BucketSettings::withEncryption);
        String object = files.name() + "/docs/object";
        s3.put(object).headers(headers).body(TEXT).send().isOk();
        UploadSweeper sweeper = sweeper(caller);

        moveToTrash(sweeper, "docs/object");
        bringBack(sweeper, "docs/object");

        s3.get(object).headers(headers).send().hasBody("the content");
    }

    @Test
    void aFileThatTheQuotaKeepsOutIsReportedAndDoesNotExpire() throws Exception {
        files.put("docs/returns", TEXT);
        UploadSweeper sweeper = sweeper(Caller.EMBEDDED).withKeep(Duration.ofSeconds(1));
        moveToTrash(sweeper, "docs/returns");
        await().until(() -> sweeper.dryRun().deleted() == 1);
        cluster.admin().quotas().set(files.name(), Quota.NONE.withFiles(1));
        cluster.admin().quotas().count(files.name());
        rows.add("docs/returns");

        assertThat(sweeper.sweep().problem()).get().asString().contains("brought back", "quota");

        cluster.admin().quotas().set(files.name(), Quota.NONE);
        bringBack(sweeper, "docs/returns");
    }

    @Test
    void aForeignBucketWithTheNameOfTheTrashGetsAndLosesNothing() throws Exception {
        cluster.createBucket(trash.name()).put("docs/foreign", TEXT);
        files.put("docs/unused", TEXT);
        awaitUnused("docs/unused");

        for (Caller caller : Caller.values()) {
            assertThatThrownBy(sweeper(caller).withKeep(Duration.ofSeconds(1))::sweep)
                    .hasMessageContaining(trash.name() + " was not made by a sweep");
        }

        assertThat(keysOf(files)).containsExactly("docs/unused", USED);
        assertThat(trash.stream("").map(FileInfo::key)).containsExactly("docs/foreign");
        assertThat(cluster.bucketInfo(trash.name()).settings()).isEqualTo(BucketSettings.DEFAULTS);
    }

    @Test
    void longestBucketNamesThatDifferAtTheEndHaveATrashEach() throws Exception {
        for (String last : List.of("a", "b")) {
            use("f".repeat(62) + last);
            files.put("docs/" + last, TEXT);
            moveToTrash(sweeper(Caller.FEWEST_RIGHTS), "docs/" + last);
        }
        bringBack(sweeper(Caller.FEWEST_RIGHTS), "docs/b");
        assertThat(read("docs/b")).isEqualTo(TEXT);
    }
}
