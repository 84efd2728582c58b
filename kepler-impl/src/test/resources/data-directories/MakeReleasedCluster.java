import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Conflict;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.folder.FolderOptions;
import io.keplerfs.folder.PastFolder;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Writes three data directories, the key file of S3, and written.properties with the ids that the cluster chose. make-cluster.sh
 * runs it, and has made each cluster-NAME.zip. The older ones lack what later releases have added.
 */
public final class MakeReleasedCluster {
    static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);
    static final BucketSettings VERSIONED = BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON);
    static final Instant FAR = Instant.parse("2120-01-01T00:00:00Z");
    static final String SECRET_OF_ANN = "the-secret-key-of-ann";
    static final String SSE = "x-amz-server-side-encryption";
    static final List<String> LABELS = List.of("a", "b", "c");
    static final Map<String, KeplerNode> RUNNING = new TreeMap<>();
    static final Properties WRITTEN = new Properties();
    static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    static Path home;
    static KeplerNode offsite;
    static List<Target> targets;
    /** Small chunks and compression, with which no file above 64 KiB is inline. */
    static boolean isCompact;

    public static void main(String[] args) {
        home = Path.of(args[0]);
        try {
            write();
        } catch (Exception failed) {
            failed.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        // Ends b and c as a kill does, so that meta.db lacks the last writes.
        Runtime.getRuntime().halt(0);
    }

    static void write() throws Exception {
        Path keys = Files.createDirectory(home).resolve("s3.keys");
        Files.write(keys, List.of("default " + base64(content(1, 32)), "payroll " + base64(content(2, 32))));
        Files.setPosixFilePermissions(keys, PosixFilePermissions.fromString("rw-------"));
        startTargets();
        start("a", "b", "c");
        largeInlineFiles();
        stop("a", "b", "c");
        isCompact = true;
        start("a", "b", "c");
        accessKeys();
        versions();
        holds();
        compressed();
        parts();
        partsOverS3();
        encrypted();
        encryptedBucket();
        expiry();
        logs();
        fileSystem();
        bucketMadeAnew();
        quota();
        smallFiles();
        outcomes();
        rulesOfS3();
        followers();
        ClusterAdmin.of(cluster()).upgrade().hold();
        conflicts();
        try (Writer out = Files.newBufferedWriter(home.resolve("written.properties"))) {
            WRITTEN.store(out, null);
        }
        Bucket last = cluster().createBucket("last");
        last.put("only in the log: chunks", content(90, 70_000));
        last.put("only in the log: inline", content(91, 900));
    }

    /** The sizes around the default limit of 128 KiB. */
    static void largeInlineFiles() throws Exception {
        Bucket inline = cluster().createBucket("inline");
        for (int size : new int[] {65_537, 100_000, 131_072, 131_073}) {
            inline.put("size-" + size, content(180, size));
        }
        cluster().createBucket("sealed-inline", BucketSettings.DEFAULTS.withEncryption("payroll"));
        cluster().bucket("sealed-inline").put("file", content(181, 66_000));
    }

    static void accessKeys() throws Exception {
        AccessKeys keys = ClusterAdmin.of(cluster()).accessKeys();
        keys.importKey(
                "ann-key",
                SECRET_OF_ANN,
                AccessKeyOptions.named("ann")
                        .withRights(Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET))
                        .withUser(new User("ann", "Ann", Optional.of("ann@example.com"))));
        AccessKeyOptions reads = AccessKeyOptions.named("reader").withRights(Rights.NONE.with(Right.READ, "vers*"));
        AccessKeys.Created reader = keys.create(reads.withExpiresAt(FAR));
        WRITTEN.put("reader.id", reader.key().id());
        WRITTEN.put("reader.secret", reader.secret());
        keys.importKey("disabled-key", "the-secret-key-of-disabled", reads.withDisabled(true));
        keys.importKey("removed-key", "the-secret-key-of-removed", reads);
        keys.remove("removed-key");
    }

    /** cluster-eb7be69e.zip lacks this bucket. */
    static void bucketMadeAnew() throws Exception {
        Bucket former = cluster().createBucket("anew");
        former.put("former", content(80, 100));
        former.delete("former");
        cluster().deleteBucket("anew");
        Bucket present = cluster().createBucket("anew");
        present.put("present", content(81, 70_000));
        WRITTEN.put("anew.cursor", present.changePage(Optional.empty()).cursor());
        present.put("later", content(82, 100));
    }

    /** cluster-eb7be69e.zip lacks this bucket. */
    static void quota() throws Exception {
        cluster().createBucket("limited").put("only", content(85, 500));
        ClusterAdmin.of(cluster())
                .quotas()
                .set("limited", Quota.NONE.withBytes(600).withFiles(5));
    }

    /** The sizes around the limits for bytes inside a manifest, a copy, and a restored version. */
    static void smallFiles() throws Exception {
        Bucket small =
                cluster().bucket(cluster().createBucket("small", VERSIONED).name());
        for (int size : new int[] {0, 1, 512, 16_384, 16_385, 65_535, 65_536, 65_537}) {
            small.put("size-" + size, content(100, size));
        }
        small.copy("size-65536", "copy", PutOptions.defaults());
        Instant then = small.put("restored", content(101, 40_000)).modifiedAt();
        Thread.sleep(10);
        small.put("restored", content(102, 10));
        PastFolder.of(cluster(), "small", "restored", then).restore(FolderOptions.defaults());
        WRITTEN.put("restored.to", then.toString());
    }

    /** Requests whose outcomes only the ledger of their file has. A retry stores its refusal, which a first attempt does not. */
    static void outcomes() throws Exception {
        Bucket outcomes = cluster().createBucket("outcomes");
        VersionId first = outcomes.put("file", content(190, 300)).version();
        VersionId refused = VersionId.notBefore(first.notBeforeMillis().orElseThrow(), 1);
        VersionId delete = VersionId.notBefore(first.notBeforeMillis().orElseThrow(), 2);
        VersionId replaced = VersionId.notBefore(first.notBeforeMillis().orElseThrow(), 3);
        try {
            outcomes.put("file", content(191, 10), PutOptions.ifMatch(refused.toString()).retryOf(refused));
        } catch (PreconditionFailedException expected) {
            WRITTEN.put("outcomes.refused", refused.toString());
        }
        outcomes.delete("file");
        outcomes.delete("file", DeleteOptions.defaults().withVersion(delete));
        WRITTEN.put("outcomes.delete", delete.toString());
        FileInfo gone = outcomes.put("file", content(192, 200), PutOptions.defaults().withVersion(replaced));
        WRITTEN.put("outcomes.replaced", gone.version() + " " + gone.etag() + " " + gone.modifiedAt());
        for (int put = 0; put < 20; put++) {
            outcomes.put("file", content(193, 100));
        }
    }

    static void rulesOfS3() throws Exception {
        s3("PUT", "rules", new byte[0]);
        put("rules/open", content(110, 100), "x-amz-acl", "public-read");
        put("rules/denied", content(111, 100), "x-amz-acl", "public-read");
        Map<String, String> documents = Map.of(
                "policy",
                "{\"Statement\":{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\","
                        + "\"Resource\":\"arn:aws:s3:::rules/denied\"}}",
                "lifecycle",
                "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>"
                        + "<Expiration><Days>7</Days></Expiration></Rule></LifecycleConfiguration>",
                "cors",
                "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>"
                        + "</CORSConfiguration>",
                "website",
                "<WebsiteConfiguration><IndexDocument><Suffix>open</Suffix></IndexDocument></WebsiteConfiguration>",
                "tagging",
                "<Tagging><TagSet><Tag><Key>team</Key><Value>red</Value></Tag></TagSet></Tagging>");
        for (String name : documents.keySet()) {
            s3("PUT", "rules?" + name, documents.get(name).getBytes(UTF_8));
        }
    }

    /** Another cluster for the mirrors, and a receiver that refuses the events of one key. Neither is part of the fixture. */
    static void startTargets() throws Exception {
        offsite = KeplerNode.start(KeplerOptions.inMemory("offsite", InMemoryNetwork.create())
                .httpPort(0)
                .build());
        offsite.awaitReady(Duration.ofMinutes(1));
        HttpServer receiver = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        receiver.createContext("/", exchange -> {
            String event = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            exchange.sendResponseHeaders(event.contains("in/refused") ? 400 : 204, -1);
            exchange.close();
        });
        receiver.start();
        targets = List.of(
                Target.kepler("offsite", offsite.httpUri().orElseThrow().toString(), "", ""),
                Target.webhook(
                        "hook", "http://127.0.0.1:" + receiver.getAddress().getPort(), "the-secret-of-the-webhook"));
    }

    /** A mirror that follows, one that is paused, and a webhook with a filter and a failed key. */
    static void followers() throws Exception {
        Mirrors mirrors = ClusterAdmin.of(cluster()).mirrors();
        offsite.cluster().createBucket("mirrored", VERSIONED);
        offsite.cluster().createBucket("paused");
        cluster().createBucket("mirrored").put("a", content(120, 300));
        cluster().createBucket("paused").put("a", content(121, 300));
        Bucket hooked = cluster().createBucket("hooked");
        mirrors.add("mirrored", "offsite", MirrorOptions.defaults());
        mirrors.add(
                "paused", "offsite", MirrorOptions.defaults().withDeletes(false).withHistory(false));
        mirrors.addWebhook(
                "hooked", "hook", List.of(EventFilter.ALL.withId("inbox").withPrefix("in/")));
        until(
                "all follow",
                () -> mirrors.list().stream().allMatch(one -> one.lag().isPresent()));
        hooked.put("in/sent", content(122, 10));
        hooked.put("in/refused", content(123, 10));
        until("a key has failed", () -> !mirrors.failedKeys("hooked", "hook").isEmpty());
        until(
                "the states are stored",
                () -> mirrors.list().stream()
                        .allMatch(one -> one.changes() > 0
                                && one.failedKeys() == (one.target().equals("hook") ? 1 : 0)));
        // The cursor is stored every few seconds.
        Thread.sleep(10_000);
        mirrors.pause("paused", "offsite");
        mirrors.pause("hooked", "hook");
        until(
                "two are paused",
                () -> mirrors.list().stream()
                                .filter(one -> one.state() == FollowerStatus.State.PAUSED)
                                .count()
                        == 2);
        Thread.sleep(5_000);
        hooked.put("in/waiting", content(124, 10));
    }

    static void versions() throws Exception {
        Bucket bucket = cluster().createBucket("versions");
        remember("unversioned", bucket.put("marked", content(10, 100)));
        cluster().changeBucket("versions", settings -> settings.withVersioning(BucketSettings.Versioning.ON));
        remember("marked", bucket.put("marked", content(11, 70_000)));
        bucket.delete("marked");
        for (int i = 0; i < 10; i++) {
            PutOptions described =
                    PutOptions.defaults().withContentType("text/x-paged").withMetadata("number", "" + i);
            remember("paged." + i, bucket.put("paged", content(20 + i, i == 1 ? 70_000 : 12_000), described));
            if (i == 2) {
                bucket.delete("paged");
            }
        }
        until("older versions are in a page", () -> {
            try (Stream<Path> files = Files.walk(home.resolve("a/chunks"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (Files.readString(file, ISO_8859_1).contains("text/x-paged")) {
                        return true;
                    }
                }
            }
            return false;
        });
    }

    static void holds() throws Exception {
        cluster()
                .createBucket(
                        "holds",
                        BucketSettings.DEFAULTS
                                .withVersioning(BucketSettings.Versioning.ON)
                                .withHolds());
        Map<String, Hold> holds = Map.of(
                "legal", Hold.NONE.withLegal(true),
                "governance", Hold.NONE.withRetention(Hold.Mode.GOVERNANCE, FAR),
                "compliance", Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, FAR),
                "over", Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, Instant.parse("2021-01-01T00:00:00Z")));
        for (String key : holds.keySet()) {
            PutOptions held = PutOptions.defaults().withNotes(Notes.NONE.withHold(holds.get(key)));
            remember(key, cluster().bucket("holds").put(key, content(30, 300), held));
        }
    }

    static void parts() throws Exception {
        Bucket bucket = cluster().createBucket("parts");
        for (String key : List.of("completed", "open")) {
            PartUpload upload = bucket.beginParts(
                    key, PutOptions.defaults().withContentType("text/x-parts").withoutExpiry());
            upload.put(1, content(40, 70_000));
            upload.put(2, content(key.equals("open") ? 41 : 42, 500));
            if (key.equals("open")) {
                WRITTEN.put("open", upload.id());
            } else {
                remember(key, upload.complete(PutOptions.defaults()));
            }
        }
    }

    /** The first part has the least size that S3 allows. Its chunks are equal, so it takes little room. */
    static void partsOverS3() throws Exception {
        s3("PUT", "s3-parts", new byte[0]);
        complete("s3-parts/completed", upload("s3-parts/completed", List.of(new byte[5 << 20], content(50, 600))));
        upload("s3-parts/open", List.of(content(51, 17_000)), SSE, "AES256");
    }

    static void encrypted() throws Exception {
        s3("PUT", "encrypted", new byte[0]);
        put("encrypted/sse-s3", content(60, 17_000), SSE, "AES256", "x-amz-tagging", "kind=secret");
        put("encrypted/sse-kms", content(61, 700), SSE, "aws:kms", SSE + "-aws-kms-key-id", "payroll");
        byte[] key = content(3, 32);
        put(
                "encrypted/sse-c",
                content(62, 17_000),
                SSE + "-customer-algorithm",
                "AES256",
                SSE + "-customer-key",
                base64(key),
                SSE + "-customer-key-md5",
                base64(MessageDigest.getInstance("MD5").digest(key)));
        complete("encrypted/parts", upload("encrypted/parts", List.of(content(63, 800)), SSE, "AES256"));
    }

    /** A small file and all chunks so far, among them a page of versions. Later chunks stay uncompressed. */
    static void compressed() throws Exception {
        Bucket bucket = cluster().createBucket("compressed");
        bucket.put("small", content(130, 20_000));
        bucket.put("chunks", content(131, 200_000), PutOptions.defaults().withDurability(Durability.ALL));
        cluster().admin().repair().start(RepairJob.COMPRESSION);
        until(
                "every node has compressed chunks",
                () -> cluster().admin().repair().status().nodes().stream()
                                .filter(node -> node.compression().orElseThrow().compressedChunks() >= 4)
                                .count()
                        == 3);
    }

    static void encryptedBucket() throws Exception {
        cluster().createBucket("sealed", VERSIONED.withEncryption("payroll"));
        Bucket bucket = cluster().bucket("sealed");
        remember("sealed", bucket.put("file", content(140, 70_000)));
        bucket.put("file", content(141, 500));
    }

    static void expiry() throws Exception {
        BucketSettings settings = VERSIONED
                .withExpiry(ExpiryRule.files("tmp/", Duration.ofHours(2)))
                .withExpiry(ExpiryRule.oldVersions("logs/", Duration.ofDays(30)));
        cluster().createBucket("expiring", settings);
        cluster().bucket("expiring").put("kept", content(150, 100));
    }

    /** Each log grows from a small file to several chunks, so that its versions share an upload. */
    static void logs() throws Exception {
        cluster().createBucket("logs", VERSIONED);
        cluster().createBucket("sealed-logs", VERSIONED.withEncryption("payroll"));
        byte[] log = content(160, 200_000);
        for (String name : List.of("logs", "sealed-logs")) {
            for (int offset = 0; offset < log.length; offset += 20_000) {
                cluster()
                        .bucket(name)
                        .append("log", new ByteArrayInputStream(log, offset, 20_000), PutOptions.defaults());
            }
            // From level 6 on, these leave an inline tail, and prefix versions in the register and in pages.
            for (int offset = 0; offset < 99_000; offset += 3_000) {
                cluster()
                        .bucket(name)
                        .append("short-lines", new ByteArrayInputStream(log, offset, 3_000), PutOptions.defaults());
            }
        }
    }

    static void fileSystem() throws Exception {
        try (FileSystem files = KeplerFileSystems.of(cluster().createBucket("paths"))) {
            Files.createDirectory(files.getPath("/empty"));
            Files.move(Files.write(files.getPath("/draft"), content(170, 70_000)), files.getPath("/moved"));
        }
    }

    static void conflicts() throws Exception {
        cluster().createBucket("conflicts");
        writeOnBothSides("found", 70, 70_000);
        start("a");
        until("there is a conflict", () -> !conflictList().isEmpty());
        remember("found.loser", conflictList().get(0).loser());
        // Only node a has this fast write, and nobody knows of the conflict yet.
        writeOnBothSides("not found", 80, 800);
    }

    static List<Conflict> conflictList() throws Exception {
        return cluster()
                .bucket("conflicts")
                .conflicts()
                .listPage(ListOptions.prefix(""))
                .conflicts();
    }

    /** Writes a key on node a alone, then on the others. Node a is down afterwards. */
    static void writeOnBothSides(String key, int seed, int size) throws Exception {
        cluster().bucket("conflicts").find(key);
        stop("b", "c");
        cluster().bucket("conflicts").put(key, content(seed, size), FAST);
        // After a first delivery that failed, a fast write no longer counts as an ordinary put.
        Thread.sleep(3_000);
        stop("a");
        start("b", "c");
        remember(key, cluster().bucket("conflicts").put(key, content(seed + 1, size)));
    }

    /** Repeats after 251 bytes, so that it compresses well and a wrong offset shows. */
    static byte[] content(int seed, int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) (seed + i % 251);
        }
        return bytes;
    }

    static void remember(String name, FileInfo file) {
        WRITTEN.put(name, file.version() + " " + file.etag() + " " + file.modifiedAt());
    }

    static void put(String path, byte[] body, String... headers) throws Exception {
        WRITTEN.put(path, etag(s3("PUT", path, body, headers)));
    }

    /** Returns the document that completes the upload. */
    static String upload(String path, List<byte[]> parts, String... headers) throws Exception {
        String id = element("UploadId", s3("POST", path + "?uploads", new byte[0], headers));
        WRITTEN.put(path + ".upload", id);
        StringBuilder document = new StringBuilder("<CompleteMultipartUpload>");
        for (int number = 1; number <= parts.size(); number++) {
            String etag = etag(s3("PUT", path + "?partNumber=" + number + "&uploadId=" + id, parts.get(number - 1)));
            WRITTEN.put(path + "." + number, etag);
            document.append("<Part><PartNumber>" + number + "</PartNumber><ETag>" + etag + "</ETag></Part>");
        }
        return document + "</CompleteMultipartUpload>";
    }

    static void complete(String path, String document) throws Exception {
        String target = path + "?uploadId=" + WRITTEN.get(path + ".upload");
        WRITTEN.put(
                path,
                element("ETag", s3("POST", target, document.getBytes(UTF_8))).replace("&quot;", "\""));
    }

    static String etag(HttpResponse<String> answer) {
        return answer.headers().firstValue("ETag").orElseThrow();
    }

    static String element(String name, HttpResponse<String> answer) {
        return answer.body().split("</?" + name + ">")[1];
    }

    /** Signs with Signature V2, which takes the fewest lines. */
    static HttpResponse<String> s3(String method, String target, byte[] body, String... pairs) throws Exception {
        Map<String, String> headers = new TreeMap<>();
        headers.put("x-amz-date", DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC)));
        for (int i = 0; i < pairs.length; i += 2) {
            headers.put(pairs[i], pairs[i + 1]);
        }
        URI uri = RUNNING.get("a").s3Uri().orElseThrow().resolve("/" + target);
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.ofByteArray(body));
        StringBuilder signed = new StringBuilder(method + "\n\n\n\n");
        headers.forEach((name, value) -> {
            request.header(name, value);
            signed.append(name + ":" + value + "\n");
        });
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(SECRET_OF_ANN.getBytes(UTF_8), "HmacSHA1"));
        request.header("Authorization", "AWS ann-key:" + base64(mac.doFinal((signed + "/" + target).getBytes(UTF_8))));
        HttpResponse<String> answer = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() / 100 != 2 || answer.body().contains("<Error>")) {
            throw new IllegalStateException(method + " " + target + ": " + answer.body());
        }
        return answer;
    }

    static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    static KeplerCluster cluster() {
        return RUNNING.values().iterator().next().cluster();
    }

    /** The nodes remember these ports. They are below the ports that other tests get from the system. */
    static void start(String... labels) throws Exception {
        for (String label : labels) {
            int number = LABELS.indexOf(label);
            RUNNING.put(
                    label,
                    KeplerNode.start(KeplerOptions.local(label, home.resolve(label))
                            .gossipPort(23200 + number)
                            .transferPort(23300 + number)
                            .seeds(number == 0 ? List.of() : List.of("127.0.0.1:23200", "127.0.0.1:23201"))
                            .clusterSecret("correct horse battery staple")
                            .chunkSizeBytes(isCompact ? 64 * 1024 : 1024 * 1024)
                            .compress(isCompact)
                            .targets(targets)
                            .evictAfter(Duration.ofHours(1))
                            .s3(s3 -> s3.withPort(0).withSignatureV2(true).withKeyFile(home.resolve("s3.keys")))
                            .build()));
        }
        for (KeplerNode node : RUNNING.values()) {
            until(
                    node.label() + " sees " + RUNNING.keySet(),
                    () -> node.awaitReady(Duration.ZERO)
                            && node.cluster().status().settled()
                            && node.cluster().members().stream()
                                            .filter(member -> member.owner() && member.state() == MemberState.ALIVE)
                                            .count()
                                    == RUNNING.size());
        }
    }

    static void stop(String... labels) {
        for (String label : labels) {
            RUNNING.remove(label).close();
        }
    }

    static void until(String what, Callable<Boolean> condition) throws Exception {
        Exception last = null;
        for (int attempt = 0; attempt < 900; attempt++) {
            try {
                if (condition.call()) {
                    System.out.println(what);
                    return;
                }
            } catch (Exception notYet) {
                last = notYet;
            }
            Thread.sleep(100);
        }
        throw new IllegalStateException("not in time: " + what, last);
    }
}
