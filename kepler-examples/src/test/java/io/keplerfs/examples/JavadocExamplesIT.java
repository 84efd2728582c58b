package io.keplerfs.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.HttpAnswer;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.BucketImport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ConfigBackup;
import io.keplerfs.admin.ConfigBackup.ApplyOptions;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.folder.Folder;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.jdbc.KeplerOutbox;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.profile.Profile;
import io.keplerfs.profile.Profiles;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

/** Runs the examples in the Javadoc of kepler-api. {@link JavadocExamplesTest} checks that both are the same. */
class JavadocExamplesIT {
    @TempDir
    private Path directory;

    private KeplerNode node;

    @BeforeEach
    void start() throws IOException {
        node = KeplerNode.start(KeplerOptions.local("node-a", directory.resolve("node-a"))
                .httpPort(0)
                .build());
    }

    @AfterEach
    void close() {
        node.close();
    }

    /** Stands in for the code of an application. */
    private static final class Job {
        byte[] run() {
            return new byte[] {1, 2, 3};
        }

        void stop() {}
    }

    @Test
    void keplerNode() throws IOException {
        Path directory = this.directory.resolve("first");

        try (KeplerNode node = KeplerNode.startLocal("node-a", directory)) {
            Bucket reports = node.cluster().createBucket("reports");
            reports.put("2026/q3.txt", "hello".getBytes(UTF_8));
        }
    }

    @Test
    void configBackup() throws IOException {
        Path file = directory.resolve("kepler.config");
        Path targetsFile = directory.resolve("targets");
        String passphrase = "six unrelated words make a passphrase";
        KeplerCluster cluster = node.cluster();
        cluster.createBucket("reports");

        try (KeplerNode newNode = KeplerNode.startLocal("node-b", directory.resolve("node-b"))) {
            KeplerCluster newSite = newNode.cluster();

            ConfigBackup.of(cluster).write(file, passphrase);
            // at a new site
            ApplyOptions options = ApplyOptions.defaults().withRestore(targetsFile);
            ConfigBackup.read(file, passphrase).apply(newSite, options, System.out::println);

            assertThat(newSite.bucketInfo("reports").name()).isEqualTo("reports");
        }
    }

    private final CompletableFuture<String> storedLast = new CompletableFuture<>();

    private static void index(String key, boolean deleted) {
        System.out.println(key + (deleted ? " was deleted" : " was written"));
    }

    private void storeCursor(String cursor) {
        storedLast.complete(cursor);
    }

    @Test
    void changes() throws IOException {
        Bucket bucket = node.cluster().createBucket("photos");
        Optional<String> storedCursor = Optional.empty();

        bucket.changes(storedCursor).subscribe(new Flow.Subscriber<Change>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(Change change) {
                index(change.key(), change.deleted()); // may block, and may call the bucket
                storeCursor(change.cursor());
            }

            @Override
            public void onError(Throwable failure) {
                failure.printStackTrace();
            }

            @Override
            public void onComplete() {}
        });

        bucket.put("cat.jpg", new byte[1]);
        assertThat(storedLast).succeedsWithin(Duration.ofSeconds(30));
    }

    @Test
    void quotas() throws IOException {
        KeplerCluster cluster = node.cluster();
        cluster.createBucket("photos");

        Quotas quotas = ClusterAdmin.of(cluster).quotas();
        quotas.set("photos", Quota.NONE.withBytes(10_000_000_000L));
        System.out.println(quotas.count("photos").count().orElseThrow().bytes());

        assertThat(quotas.usage("photos").quota().bytes()).hasValue(10_000_000_000L);
    }

    @Test
    void mirrors() throws IOException {
        Target offsite = Target.kepler("offsite", node.httpUri().orElseThrow().toString(), "id", "secret");
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("source", directory.resolve("source"))
                .targets(List.of(offsite))
                .build())) {
            node.cluster().createBucket("photos");

            Mirrors mirrors = ClusterAdmin.of(node.cluster()).mirrors();
            mirrors.add("photos", "offsite", MirrorOptions.defaults()); // at each start

            assertThat(mirrors.list()).extracting(FollowerStatus::bucket).containsExactly("photos");
        }
    }

    @Test
    void pastFolder() throws IOException {
        KeplerCluster cluster = node.cluster();
        cluster.createBucket("reports", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        Instant time = cluster.bucket("reports").put("2026/q3.txt", new byte[1]).modifiedAt();
        await().until(() -> Instant.now().isAfter(time.plusMillis(1)));
        cluster.bucket("reports").put("2026/q3.txt", new byte[2]);

        PastFolder past = PastFolder.of(cluster, "reports", "2026/", time);
        past.restoreInto("earlier-reports", FolderOptions.defaults());
        past.restore(FolderOptions.defaults());

        assertThat(cluster.bucket("earlier-reports").get("2026/q3.txt")).hasSize(1);
        assertThat(cluster.bucket("reports").get("2026/q3.txt")).hasSize(1);
    }

    private static void insertInvoice(Connection connection, int number) throws SQLException {
        connection.createStatement().execute("CREATE TABLE invoices AS SELECT " + number);
    }

    @Test
    void uploadSweeper() throws Exception {
        SQLiteDataSource database = new SQLiteDataSource();
        database.setUrl("jdbc:sqlite:" + directory.resolve("shop.db"));
        KeplerCluster cluster = node.cluster();
        cluster.createBucket("files");
        try (Connection connection = database.getConnection()) {
            connection.createStatement().execute("CREATE TABLE document AS SELECT 'documents/lost' AS file_key");
        }

        String keys = "SELECT file_key FROM document";
        UploadSweeper sweeper = UploadSweeper.of(cluster, "files/documents/", database, keys);
        sweeper.start(); // in each instance. Close it before the cluster

        try (sweeper) {
            assertThat(sweeper.dryRun().missingKeys()).containsExactly("documents/lost");
        }
    }

    @Test
    void outbox() throws Exception {
        SQLiteDataSource database = new SQLiteDataSource();
        database.setUrl("jdbc:sqlite:" + directory.resolve("shop.db"));
        Bucket invoices = node.cluster().createBucket("invoices");
        InputStream content = new ByteArrayInputStream(new byte[7]);

        KeplerOutbox.createTable(database); // unless it exists
        KeplerOutbox outbox = KeplerOutbox.start(database, node.cluster());

        try (Connection connection = database.getConnection()) {
            connection.setAutoCommit(false);
            insertInvoice(connection, 42);
            outbox.put(connection, invoices, "42.pdf", content);
            connection.commit(); // the file appears a moment later, even if this process dies now
        }

        outbox.flush();
        outbox.close();
        assertThat(invoices.get("42.pdf")).hasSize(7);
    }

    @Test
    void keplerFileSystems() throws IOException {
        Bucket bucket = node.cluster().createBucket("files");

        try (FileSystem files = KeplerFileSystems.of(bucket)) {
            Path year = Files.createDirectories(files.getPath("/reports/2026"));
            Files.writeString(year.resolve("q3.txt"), "hello");
            Files.copy(year.resolve("q3.txt"), year.resolve("q4.txt")); // moves no byte
        }

        assertThat(bucket.get("reports/2026/q4.txt")).asString(UTF_8).isEqualTo("hello");
    }

    @Test
    void keplerCluster() throws IOException {
        node.cluster().createBucket("reports").put("2026/q3.txt", new byte[5]);
        String urls = node.httpUri().orElseThrow().toString();

        try (KeplerCluster cluster = KeplerCluster.connect(urls)) {
            for (FileInfo file : cluster.bucket("reports").list("2026/")) {
                System.out.println(file.key() + " has " + file.sizeBytes() + " bytes");
            }
        }
    }

    @Test
    void profiles() throws IOException {
        node.cluster().createBucket("reports").put("q3.txt", new byte[5]);
        Map<String, String> variables = Map.of("HOME", directory.toString());
        Profiles.ofUser(variables)
                .set(new Profile("prod", node.httpUri().orElseThrow().toString(), Credentials.NONE));

        KeplerCluster cluster = Profiles.ofUser(variables).get("prod").connect(); // usually System.getenv()

        try (cluster) {
            assertThat(cluster.bucket("reports").get("q3.txt")).hasSize(5);
        }
    }

    @Test
    void folder() throws IOException {
        Bucket bucket = node.cluster().createBucket("web");
        Bucket archive = node.cluster().createBucket("archive");
        Path pages = Files.createDirectory(directory.resolve("pages"));
        Files.writeString(pages.resolve("index.html"), "hello");

        Folder site = Folder.of(bucket, "site/");
        site.upload(pages);
        site.syncFrom(pages, FolderOptions.defaults().withDelete().withExclude("*.tmp"));
        site.copyTo(Folder.of(archive, "2026/site/"));

        assertThat(archive.get("2026/site/index.html")).asString(UTF_8).isEqualTo("hello");
    }

    @Test
    void bucket() throws IOException {
        Path photo = Files.write(directory.resolve("photo.jpg"), new byte[100_000]);
        Path copy = directory.resolve("copy.jpg");

        Bucket bucket = node.cluster().createBucket("holiday");
        bucket.put("notes.txt", "sunny".getBytes(UTF_8));
        bucket.put("2026/photo.jpg", photo);

        byte[] notes = bucket.get("notes.txt"); // into memory
        bucket.get("2026/photo.jpg", copy); // into a local file
        if (bucket.find("2026/movie.mp4").isEmpty()) {
            System.out.println("There is no movie.");
        }

        assertThat(notes).hasSize(5);
        assertThat(copy).hasSameBinaryContentAs(photo);
    }

    @Test
    void partUpload() throws IOException {
        Bucket bucket = node.cluster().createBucket("texts");
        PartUpload upload = bucket.beginParts("greeting.txt", PutOptions.defaults());
        upload.put(2, "world".getBytes(UTF_8));
        upload.put(1, "hello ".getBytes(UTF_8));
        upload.complete(PutOptions.defaults());
        assertThat(bucket.get("greeting.txt")).asString(UTF_8).isEqualTo("hello world");
    }

    @Test
    void putOptions() throws IOException {
        Bucket bucket = node.cluster().createBucket("reports");
        FileInfo draft = bucket.put("q3.txt", "draft".getBytes(UTF_8));
        byte[] content = "final".getBytes(UTF_8);

        PutOptions options = PutOptions.ifMatch(draft.etag()).withTimeout(Duration.ofSeconds(5));
        try {
            bucket.put("q3.txt", content, options);
        } catch (IndeterminateException unknown) { // The write may have happened. A retry is safe.
            bucket.put("q3.txt", content, options.retryOf(unknown.version()));
        }

        assertThat(bucket.get("q3.txt")).isEqualTo(content);
    }

    @Test
    void inMemoryNetwork() throws IOException {
        KeplerOptions options =
                KeplerOptions.inMemory("node-a", InMemoryNetwork.create()).build();
        try (KeplerNode node = KeplerNode.start(options)) {
            Bucket bucket = node.cluster().createBucket("reports");
            bucket.put("q3.txt", "hello".getBytes(UTF_8));
            assertThat(bucket.get("q3.txt")).asString(UTF_8).isEqualTo("hello");
        }
    }

    @Test
    void lease() throws IOException {
        Bucket bucket = node.cluster().createBucket("jobs");
        ScheduledExecutorService renewals = Executors.newScheduledThreadPool(2);
        Job job = new Job();

        LeaseOptions options = LeaseOptions.of("host-a", Duration.ofSeconds(15)).withPatience(Duration.ofMinutes(1));
        try (Lease lease = Lease.acquire(bucket, "import.lock", options)) {
            lease.keepRenewing(renewals, lost -> job.stop()); // run() must then throw, and return no partial result
            byte[] result = job.run();
            bucket.put("result", result, PutOptions.defaults().withFencingToken(lease.token()));
        }

        renewals.shutdownNow();
        assertThat(bucket.get("result")).isEqualTo(job.run());
    }

    @Test
    void clusterAdmin() throws IOException {
        ClusterAdmin admin = node.cluster().admin();
        for (RepairStatus status : admin.repair().status().nodes()) {
            System.out.println(status.label() + " has to make " + status.copiesLeft() + " copies");
        }
        admin.repair().start(RepairJob.SCRUB); // reads and verifies every chunk now

        assertThat(admin.repair().status().nodes()).hasSize(1);
    }

    @Test
    void nodeAdmin() throws IOException {
        MetadataBackup backup = node.admin().backup(directory.resolve("node-a.db"));
        System.out.println("saved " + backup.registers() + " files and buckets in " + backup.file());

        assertThat(backup.file()).isRegularFile();
    }

    @Test
    void bucketImport() throws Exception {
        try (KeplerTestCluster source = KeplerTestCluster.startWithS3(1)) {
            source.cluster().createBucket("photos").put("cat.jpg", new byte[] {1});
            String endpoint = source.s3().endpoint().toString();
            String keyId = source.s3().keyId();
            String secret = source.s3().secret();
            KeplerCluster cluster = node.cluster();

            Target minio = Target.s3("minio", endpoint, keyId, secret);
            BucketImport.Report report = BucketImport.from(minio).into(cluster, "photos");

            assertThat(report.isComplete()).isTrue();
            assertThat(cluster.bucket("photos").get("cat.jpg")).containsExactly(1);
        }
    }

    /** Stands in for the request and the response of a servlet. */
    private static final class Exchange {
        private final Map<String, String> headers = new HashMap<>();
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private int status;

        String getMethod() {
            return "GET";
        }

        String getHeader(String name) {
            return headers.get(name);
        }

        void setHeader(String name, String value) {
            headers.put(name, value);
        }

        void setStatus(int value) {
            status = value;
        }

        boolean containsHeader(String name) {
            return headers.containsKey(name);
        }

        boolean isCommitted() {
            return body.size() > 0;
        }

        OutputStream getOutputStream() {
            return body;
        }
    }

    @Test
    void httpAnswer() throws IOException {
        Bucket bucket = node.cluster().createBucket("reports");
        bucket.put("q3.txt", "hello".getBytes(UTF_8));
        FileSnapshot snapshot = bucket.snapshot("q3.txt", GetOptions.defaults());
        Exchange request = new Exchange();
        Exchange response = new Exchange();
        request.setHeader("Range", "bytes=1-2");

        HttpAnswer answer = HttpAnswer.of(snapshot, request.getMethod(), request::getHeader);
        response.setStatus(answer.status());
        answer.headers().forEach(response::setHeader);
        try {
            answer.writeTo(response.getOutputStream());
        } catch (IOException broken) {
            if (response.isCommitted() && response.containsHeader("Content-Length")) {
                response.getOutputStream().close(); // or the error page of the server becomes part of the file
            }
            throw broken;
        }

        assertThat(response.status).isEqualTo(206);
        assertThat(response.body.toString(UTF_8)).isEqualTo("el");
    }
}
