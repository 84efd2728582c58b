package io.keplerfs.backup.mirror;

import static java.net.http.HttpRequest.BodyPublishers.ofByteArray;
import static java.net.http.HttpRequest.BodyPublishers.ofInputStream;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Copy;
import io.keplerfs.Credentials;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Salvage;
import io.keplerfs.backup.restore.SiteCopy;
import io.keplerfs.backup.site.Site;
import io.keplerfs.base.rules.ObjectOwnership;
import io.keplerfs.files.format.SmallFiles;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.jdbc.KeplerOutbox;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.h2.jdbcx.JdbcDataSource;

/** One node in memory and one member without data, with every way to write {@link #CONTENT} under {@link #KEY}. */
final class WaysIntoBuckets implements AutoCloseable {
    static final String KEY = "file";

    /** Each bucket has the content under this key already, for the ways that copy within a bucket. */
    static final String SOURCE = "source";

    static final byte[] CONTENT = SmallFiles.text(1, 16_000);
    static final PutOptions PUBLIC = PutOptions.defaults().withNotes(Notes.NONE.with(S3Notes.ACL, "READ:*all"));

    private static final PutOptions PLAIN = PutOptions.defaults();
    private static final String SECRET = "a made-up secret of this test";
    private static final String KEY_ID = "app";
    private static final String KEY_SECRET = "a-made-up-secret-of-the-key";

    /** The ways that copy read this bucket. Its file has a public grant, which its ownership takes away. */
    private static final String ORIGIN = "origin";

    private static final BucketSettings CLOSED = TwoSites.VERSIONED.withNote(
            S3Notes.OWNERSHIP, ObjectOwnership.BUCKET_OWNER_ENFORCED.toXml().toString());

    interface Write {
        /** @param headers names and values in turn */
        void into(Bucket bucket, String... headers) throws Exception;
    }

    private interface Call {
        void into(Bucket bucket) throws Exception;
    }

    /** @param name as in the manual */
    record Way(String name, boolean hasHeaders, Write write) {}

    final KeplerCluster cluster;
    final S3Client anonymous;

    /** The cluster that the tools call: the node itself, or its HTTP port. */
    private KeplerCluster caller;

    private final Path home;
    private final KeplerNode node;
    private final KeplerNode withoutData;
    private final KeplerCluster remote;
    private final S3Client s3;
    private final TwoSites backup;
    private final Salvage salvage;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    WaysIntoBuckets(Path home) throws Exception {
        this.home = home;
        Files.write(Files.createDirectory(home.resolve("folder")).resolve(KEY), CONTENT);
        Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E=");
        InMemoryNetwork network = InMemoryNetwork.create();
        node = start(KeplerOptions.inMemory("a", network)
                .httpPort(0)
                .s3(options -> options.withPort(0))
                .initialKey(KEY_ID, KEY_SECRET));
        withoutData = start(
                KeplerOptions.inMemory("b", network).seeds("127.0.0.1:4000").ownsData(false));
        cluster = node.cluster();
        caller = cluster;
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString(), Credentials.root(SECRET));
        s3 = new S3Client(node.s3Uri().orElseThrow(), KEY_ID, KEY_SECRET);
        anonymous = s3.withKey("", "");

        TwoSites.awaitLaterThan(createOrigin(cluster).modifiedAt());
        backup = new TwoSites(cluster);
        mirror(backup.site);
        try (KeplerNode lost = start(KeplerOptions.local("lost", home.resolve("lost"))
                .httpPort(KeplerOptions.NO_HTTP)
                .gossipPort(0)
                .transferPort(0)
                .fsync(false))) {
            createOrigin(lost.cluster());
        }
        salvage = Salvage.open(List.of(home.resolve("lost")));
    }

    private KeplerNode start(KeplerOptions.Builder options) throws Exception {
        KeplerNode started = KeplerNode.start(options.clusterSecret(SECRET)
                .encryptionKeyFile(home.resolve("keys"))
                .compress(true)
                .build());
        assertThat(started.awaitReady(Duration.ofMinutes(1))).isTrue();
        return started;
    }

    private static FileInfo createOrigin(KeplerCluster in) throws IOException {
        in.createBucket(ORIGIN, CLOSED);
        return in.bucket(ORIGIN).put(KEY, CONTENT, PUBLIC);
    }

    List<Way> all() {
        PutOptions fast = PLAIN.withDurability(Durability.FAST);
        Path folder = home.resolve("folder");
        return List.of(
                call("`put` of an array", bucket -> bucket.put(KEY, CONTENT)),
                call(
                        "`putAsync` of an array",
                        bucket -> bucket.putAsync(KEY, CONTENT).get()),
                call("`put` of a stream", bucket -> bucket.put(KEY, stream())),
                call(
                        "`putAsync` of a stream",
                        bucket -> bucket.putAsync(KEY, stream(), PLAIN).get()),
                call("`put` of a local file", bucket -> bucket.put(KEY, folder.resolve(KEY))),
                call("`write`", bucket -> bucket.write(KEY, out -> out.write(CONTENT))),
                call("`append` that creates the file", bucket -> {
                    bucket.delete(KEY);
                    bucket.append(KEY, stream(), PLAIN);
                }),
                call("`copy`", bucket -> bucket.copy(SOURCE, KEY, PLAIN)),
                call("`move`", bucket -> bucket.move(SOURCE, KEY)),
                call("`copyBatch`", WaysIntoBuckets::copyBatch),
                call("`join` of a whole file", bucket -> bucket.join(KEY, List.of(Piece.of(ORIGIN, KEY)), PLAIN)),
                call("`join` of pieces", WaysIntoBuckets::joinPieces),
                call("`beginParts`", WaysIntoBuckets::putParts),
                call("a fast write", bucket -> bucket.put(KEY, CONTENT, fast)),
                call("a put of stored bytes", bucket -> bucket.put(KEY, CONTENT, PLAIN.withStoredBytes())),
                call(
                        "a member without data",
                        bucket -> withoutData.cluster().bucket(bucket.name()).put(KEY, CONTENT)),
                call("the remote client", bucket -> remote.bucket(bucket.name()).put(KEY, CONTENT)),
                call("`Path`", WaysIntoBuckets::writePath),
                call("folders", bucket -> Folder.of(bucket).syncFrom(folder)),
                call("the outbox", this::putWithOutbox),
                new Way(
                        "HTTP",
                        true,
                        (bucket, headers) -> put(request("files", bucket, ""), ofByteArray(CONTENT), headers)),
                new Way(
                        "HTTP, chunked",
                        true,
                        (bucket, headers) ->
                                put(request("files", bucket, ""), ofInputStream(WaysIntoBuckets::stream), headers)),
                new Way(
                        "HTTP, a fast write",
                        true,
                        (bucket, headers) ->
                                put(request("files", bucket, "?durability=fast"), ofByteArray(CONTENT), headers)),
                new Way("HTTP, multipart", true, this::putHttpParts),
                new Way("an upload link", true, this::putToLink),
                new Way(
                        "S3 `PutObject`",
                        true,
                        (bucket, headers) ->
                                send(s3.put(nameIn(bucket)).headers(headers).body(CONTENT))),
                new Way("S3 `UploadPart`", true, this::putS3Parts),
                call("S3 `UploadPartCopy`", this::copyS3Part),
                new Way("S3 `PostObject`", true, this::postForm),
                call(
                        "S3 `CopyObject`",
                        bucket -> send(s3.put(nameIn(bucket)).header("x-amz-copy-source", ORIGIN + "/" + KEY))),
                call("`kepler import`", this::importObject),
                call("a mirror to KeplerFS", this::mirrorInto),
                call("`kepler mirror restore`", this::restoreBackup),
                call(
                        "`kepler restore`",
                        bucket -> PastFolder.of(caller, ORIGIN, "", Instant.now())
                                .restoreInto(bucket.name(), FolderOptions.defaults())),
                call("`kepler rebuild`", this::rebuild));
    }

    /** Lets a way call the node through its ports, as a program on another machine does. */
    void writeRemotely(Way way, Bucket bucket) throws Exception {
        caller = remote;
        try {
            way.write().into(remote.bucket(bucket.name()));
        } finally {
            caller = cluster;
        }
    }

    private static Way call(String name, Call call) {
        return new Way(name, false, (bucket, headers) -> call.into(bucket));
    }

    static String nameIn(Bucket bucket) {
        return bucket.name() + "/" + KEY;
    }

    private static InputStream stream() {
        return new ByteArrayInputStream(CONTENT);
    }

    private static void copyBatch(Bucket bucket) throws IOException {
        var failure = bucket.copyBatch(List.of(new Copy(Piece.of(ORIGIN, KEY), KEY, PLAIN)))
                .get(0)
                .failure();
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    private static void joinPieces(Bucket bucket) throws IOException {
        Piece whole = Piece.of(ORIGIN, KEY);
        bucket.join(KEY, List.of(whole.withRange(0, 100), whole.withRange(100, Piece.TO_END)), PLAIN);
    }

    private static void putParts(Bucket bucket) throws IOException {
        PartUpload upload = bucket.beginParts(KEY, PLAIN);
        upload.put(1, CONTENT);
        upload.complete(PLAIN);
    }

    private static void writePath(Bucket bucket) throws IOException {
        try (FileSystem files = KeplerFileSystems.of(bucket)) {
            Files.write(files.getPath(KEY), CONTENT);
        }
    }

    private void putWithOutbox(Bucket bucket) throws Exception {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + bucket.name());
        try (Connection transaction = database.getConnection()) {
            KeplerOutbox.createTable(database);
            try (KeplerOutbox outbox = KeplerOutbox.start(database, caller)) {
                transaction.setAutoCommit(false);
                outbox.put(transaction, bucket, KEY, stream());
                transaction.commit();
                outbox.flush();
            }
        }
    }

    HttpRequest.Builder request(String route, Bucket bucket, String query) {
        return HttpRequest.newBuilder(
                        node.httpUri().orElseThrow().resolve("/v1/" + route + "/" + nameIn(bucket) + query))
                .header("Authorization", "Bearer " + Credentials.root(SECRET).bearerToken());
    }

    void put(HttpRequest.Builder request, HttpRequest.BodyPublisher body, String... headers) throws Exception {
        send((headers.length == 0 ? request : request.headers(headers)).PUT(body));
    }

    private void putHttpParts(Bucket bucket, String... headers) throws Exception {
        String begun = send(request("uploads", bucket, "").POST(HttpRequest.BodyPublishers.noBody()));
        String upload = "?upload="
                + JsonParser.parseString(begun).getAsJsonObject().get("upload").getAsString();
        put(request("uploads", bucket, upload + "&part=1"), ofByteArray(CONTENT), headers);
        send(request("uploads", bucket, upload).POST(HttpRequest.BodyPublishers.noBody()));
    }

    private void putToLink(Bucket bucket, String... headers) throws Exception {
        URI link = ClusterAdmin.of(remote)
                .accessKeys()
                .signUpload(bucket.name(), KEY, CONTENT.length, Duration.ofHours(1));
        put(HttpRequest.newBuilder(link), ofByteArray(CONTENT), headers);
    }

    String send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 300) {
            throw new IOException("status " + response.statusCode() + ": " + response.body());
        }
        return response.body();
    }

    private static S3Answer send(S3Client.Request request) throws IOException {
        S3Answer answer = request.send();
        if (answer.status() >= 300) {
            throw new IOException("status " + answer.status() + ": " + answer.text());
        }
        return answer;
    }

    private void putS3Parts(Bucket bucket, String... headers) throws IOException {
        String upload = beginS3Upload(bucket);
        completeS3Upload(
                upload,
                send(s3.put(upload + "&partNumber=1").headers(headers).body(CONTENT))
                        .header("ETag"));
    }

    private void copyS3Part(Bucket bucket) throws IOException {
        String upload = beginS3Upload(bucket);
        completeS3Upload(
                upload,
                send(s3.put(upload + "&partNumber=1").header("x-amz-copy-source", ORIGIN + "/" + KEY))
                        .text("ETag"));
    }

    private String beginS3Upload(Bucket bucket) throws IOException {
        return nameIn(bucket) + "?uploadId="
                + send(s3.post(nameIn(bucket) + "?uploads")).text("UploadId");
    }

    private void completeS3Upload(String upload, String etag) throws IOException {
        send(s3.post(upload)
                .body("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag
                        + "</ETag></Part></CompleteMultipartUpload>"));
    }

    /** The headers of its file are fields of a form. */
    private void postForm(Bucket bucket, String... headers) throws IOException {
        List<String> fields = new ArrayList<>(List.of(headers));
        fields.addAll(List.of("key", KEY, "file", new String(CONTENT, US_ASCII)));
        String form = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n"
                .repeat(fields.size() / 2)
                .formatted(fields.toArray());
        send(anonymous
                .post(bucket.name())
                .header("Content-Type", "multipart/form-data; boundary=b")
                .body(form + "--b--\r\n"));
    }

    private void importObject(Bucket bucket) throws IOException {
        List<BucketImport.Result> results = new CopyOnWriteArrayList<>();
        BucketImport.from(Target.s3("old", s3.endpoint().toString(), KEY_ID, KEY_SECRET)
                        .withBucket(ORIGIN))
                .withOverwrite(true)
                .withResults(results::add)
                .into(caller, bucket.name());
        requireOne(results, result -> result.outcome() != BucketImport.Outcome.FAILED);
    }

    private void mirrorInto(Bucket bucket) throws IOException {
        Site site = new KeplerSite(caller, bucket.name());
        backup.copyOf(ORIGIN, site).adopt(true, finding -> {});
        mirror(site);
    }

    private void mirror(Site site) throws IOException {
        MirrorDelivery mirror =
                backup.begin(cluster.bucket(ORIGIN), MirrorOptions.defaults().withDeletes(false), site, 1);
        TwoSites.deliver(mirror, KEY);
        mirror.afterChanges(true, false);
    }

    private void restoreBackup(Bucket bucket) throws IOException {
        List<MirrorCopy.Finding> findings = new CopyOnWriteArrayList<>();
        new SiteCopy(caller, bucket.name(), backup.site, backup.link())
                .restore(MirrorCopy.RestoreOptions.defaults().withOverwrite(true), findings::add);
        requireOne(findings, finding -> finding.outcome() == MirrorCopy.Outcome.RESTORED);
    }

    /** A rebuild keeps the name of a bucket, so it gets a cluster in which that name means this bucket. */
    private void rebuild(Bucket bucket) throws IOException {
        KeplerCluster renaming = (KeplerCluster) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KeplerCluster.class}, (proxy, method, arguments) -> {
                    if (arguments != null && ORIGIN.equals(arguments[0])) {
                        arguments[0] = bucket.name();
                    }
                    try {
                        return method.invoke(caller, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
        List<Salvage.Result> results = new ArrayList<>();
        salvage.restoreInto(renaming, results::add);
        requireOne(results, result -> result.outcome() == Salvage.Outcome.RESTORED);
    }

    private static <T> void requireOne(List<T> results, Predicate<T> isWritten) throws IOException {
        assertThat(results).hasSize(1);
        if (!isWritten.test(results.get(0))) {
            throw new IOException(results.toString());
        }
    }

    @Override
    public void close() throws IOException {
        salvage.close();
        remote.close();
        withoutData.close();
        node.close();
    }
}
