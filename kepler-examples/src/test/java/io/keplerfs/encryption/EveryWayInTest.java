package io.keplerfs.encryption;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cli.LocalCluster;
import io.keplerfs.folder.Folder;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.http.HttpRequest;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.services.s3.model.ServerSideEncryptionRule;

/** Four nodes on disk, and another cluster without keys as the target of their mirrors. */
@Tag("long")
class EveryWayInTest {
    private static final int CHUNKED = (1 << 20) + 7001;
    private static final GetOptions STORED = GetOptions.defaults().withStoredBytes();
    private static final BucketSettings ENCRYPTED = BucketSettings.DEFAULTS.withEncryption();

    /** Only files of encrypted buckets have this text. */
    private static final String PLANTED = "the salary of Ann is 7531";

    @TempDir
    static Path home;

    private static LocalCluster nodes;
    private static LocalCluster offsite;
    private static Target target;
    private static WaysIn ways;

    @BeforeAll
    static void start() throws Exception {
        Path keys = Files.write(
                home.resolve("keys"), List.of("default " + "A".repeat(42) + "E=", "payroll " + "B".repeat(42) + "E="));
        offsite = LocalCluster.onDisk(home.resolve("data/offsite"));
        offsite.start(1, options -> options.initialKey(WaysIn.KEY_ID, WaysIn.SECRET));
        target = Target.kepler("offsite", offsite.a().httpUri().orElseThrow().toString(), WaysIn.KEY_ID, WaysIn.SECRET);
        nodes = LocalCluster.onDisk(home.resolve("data/main"));
        nodes.start(4, options -> {
            options.encryptionKeyFile(keys)
                    .chunkSizeBytes(1 << 20)
                    .targets(List.of(target))
                    .initialKey(WaysIn.KEY_ID, WaysIn.SECRET);
            return options.build().label().equals("node-a")
                    ? options.httpPort(KeplerOptions.NO_HTTP)
                    : options.s3(s3 -> s3.withPort(0));
        });
        ways = new WaysIn(nodes, Files.createDirectory(home.resolve("scratch")));
    }

    @AfterAll
    static void stop() {
        ways.close();
        nodes.close();
        offsite.close();
    }

    private static byte[] random(int size, long seed) {
        byte[] bytes = new byte[size];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    private static byte[] planted(int size) {
        return Arrays.copyOf(PLANTED.repeat(size / PLANTED.length() + 1).getBytes(UTF_8), size);
    }

    private static Bucket bucket(String name, BucketSettings settings) throws IOException {
        ways.embedded.createBucket(name, settings);
        return ways.embedded.bucket(name);
    }

    private static byte[] stored(Bucket bucket, String key) throws IOException {
        try (InputStream in = bucket.open(key, STORED)) {
            return in.readAllBytes();
        }
    }

    private static void assertSame(String what, byte[] actual, byte[] expected) {
        assertThat(Arrays.mismatch(actual, expected)).as(what).isEqualTo(-1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "encrypted", "encrypted-versioned"})
    void whatOneWayWritesEveryOtherReads(String name) throws Exception {
        boolean encrypts = name.contains("encrypted");
        BucketSettings settings = encrypts ? ENCRYPTED : BucketSettings.DEFAULTS;
        Bucket bucket = bucket(
                name, name.contains("versioned") ? settings.withVersioning(BucketSettings.Versioning.ON) : settings);
        for (Map.Entry<String, WaysIn.Writer> writer : ways.writers().entrySet()) {
            String key = writer.getKey() + "/file";
            for (int size : WaysIn.sizesOf(writer.getKey())) {
                byte[] content = random(size, key.hashCode());
                String what = size + " bytes from " + writer.getKey();
                writer.getValue().write(name, key, content);
                FileInfo listed = bucket.list(key).iterator().next();
                assertThat(listed.sizeBytes()).as(what).isEqualTo(size);
                assertThat(listed.isEncrypted()).as(what).isEqualTo(encrypts);
                assertThat(Arrays.equals(
                                bucket.snapshot(key, STORED)
                                        .readAsync(0, Math.min(size, 100))
                                        .get(),
                                Arrays.copyOf(content, Math.min(size, 100))))
                        .as(what)
                        .isEqualTo(!encrypts || size == 0);
                // Small files are read whole. The range of the others spans two chunks, or two parts.
                int offset = size < CHUNKED ? 0 : size - 7500;
                for (Map.Entry<String, WaysIn.Reader> reader : ways.readers().entrySet()) {
                    assertSame(
                            what + " to " + reader.getKey(),
                            reader.getValue().read(name, key, offset, size - offset),
                            Arrays.copyOfRange(content, offset, size));
                }
            }
            for (FileVersion version : ways.remote.bucket(name).versions().list(key)) {
                try (InputStream in = ways
                        .remote
                        .bucket(name)
                        .versions()
                        .snapshot(key, version.file().version(), GetOptions.defaults())
                        .stream()) {
                    assertSame(
                            "a version of " + key,
                            in.readAllBytes(),
                            random((int) version.file().sizeBytes(), key.hashCode()));
                }
            }
        }
    }

    @Test
    void noDiskNoBackupAndNoMirrorHasTheContent() throws Exception {
        Bucket bucket = bucket("payroll", BucketSettings.DEFAULTS.withEncryption("payroll"));
        // The mirror must not encrypt again, and has no key to do so.
        offsite.a().cluster().createBucket("payroll", ENCRYPTED.withVersioning(BucketSettings.Versioning.ON));
        Map<String, WaysIn.Writer> writers = ways.writers();
        writers.remove("copy"); // its source is plain
        for (Map.Entry<String, WaysIn.Writer> writer : writers.entrySet()) {
            for (int size :
                    WaysIn.sizesOf(writer.getKey()).subList(1, writer.getKey().matches("remote|s3") ? 4 : 3)) {
                writer.getValue().write("payroll", writer.getKey() + size + "/file", planted(size));
            }
        }
        bucket.put("fast", planted(900), PutOptions.defaults().withDurability(Durability.FAST));
        bucket.put("fast-chunked", planted(CHUNKED), PutOptions.defaults().withDurability(Durability.FAST));
        bucket.beginParts("unfinished", PutOptions.defaults()).put(1, planted(5000));
        String control = "the plain bucket shows that the search works";
        bucket("control", BucketSettings.DEFAULTS).put("a", control.getBytes(UTF_8));
        await().atMost(LocalCluster.PATIENCE).until(() -> bucket.stream("fast").count() == 2);
        ClusterAdmin.of(ways.embedded)
                .mirrors()
                .add("payroll", "offsite", MirrorOptions.defaults().withDeletes(false));
        Bucket copies = offsite.a().cluster().bucket("payroll");
        List<FileInfo> files = bucket.stream("").toList();
        await().atMost(LocalCluster.PATIENCE)
                .until(() -> copies.stream("")
                        .map(FileInfo::key)
                        .toList()
                        .containsAll(files.stream().map(FileInfo::key).toList()));
        NodeMaintenance.of(ways.remote).backup(home.resolve("data/backup.db"));

        assertThat(filesWith(home.resolve("data"), control)).isNotEmpty();
        assertThat(filesWith(home.resolve("data"), PLANTED)).isEmpty();
        assertThatThrownBy(() -> copies.get("fast"))
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContaining("lacks the key 'payroll'");
        for (FileInfo file : files) {
            assertSame(file.key(), stored(copies, file.key()), stored(bucket, file.key()));
        }
        ClusterAdmin.of(ways.embedded).mirrors().pause("payroll", "offsite");
        Folder.of(bucket).delete();
        try (MirrorCopy copy = MirrorCopy.open(ways.remote, "payroll", target)) {
            assertThat(copy.restore(MirrorCopy.RestoreOptions.defaults(), finding -> {})
                            .count(MirrorCopy.Outcome.RESTORED))
                    .isEqualTo(files.size());
            assertThat(copy.verify(true, finding -> {}).count(MirrorCopy.Outcome.EQUAL))
                    .isEqualTo(files.size());
        }
        for (FileInfo file : files) {
            assertSame(file.key(), bucket.get(file.key()), planted((int) file.sizeBytes()));
        }
    }

    /** The temporary file has no name, so only the descriptors of this process lead to it. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void theTemporaryFileOfASlowStreamHasCipherText() throws Exception {
        Bucket bucket = bucket("slow", ENCRYPTED.withVersioning(BucketSettings.Versioning.ON));
        CountDownLatch seen = new CountDownLatch(1);
        ExecutorService senders = Executors.newCachedThreadPool();
        try {
            // More of them than a node has buffers.
            for (int file = 0; file < 70; file++) {
                String key = "file" + file;
                senders.submit(() -> bucket.put(
                        key, new SequenceInputStream(new ByteArrayInputStream(planted(100_000)), trickle(seen))));
            }
            List<String> spooled = await().atMost(LocalCluster.PATIENCE)
                    .until(EveryWayInTest::temporaryFiles, found -> !found.isEmpty());
            assertThat(spooled).noneMatch(text -> text.contains(PLANTED));
        } finally {
            seen.countDown();
            senders.shutdown();
            assertThat(senders.awaitTermination(2, TimeUnit.MINUTES)).isTrue();
        }
        assertThat(bucket.get("file0")).startsWith(planted(100_000));
    }

    private static InputStream trickle(CountDownLatch end) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                try {
                    return end.await(200, TimeUnit.MILLISECONDS) ? -1 : 0;
                } catch (InterruptedException stopped) {
                    throw new IOException(stopped);
                }
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                return super.read(target, offset, Math.min(1, length));
            }
        };
    }

    private static List<String> temporaryFiles() throws IOException {
        List<String> found = new ArrayList<>();
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    if (Files.readSymbolicLink(descriptor)
                                    .startsWith(home.toRealPath().resolve("data/main/node-a/tmp"))
                            && Files.size(descriptor) > 1000) {
                        found.add(new String(Files.readAllBytes(descriptor), ISO_8859_1));
                    }
                } catch (NoSuchFileException closed) { // another thread has closed it
                }
            }
        }
        return found;
    }

    static List<Path> filesWith(Path directory, String text) throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                // Reading a lock file would end the lock of this process.
                if (attributes.isRegularFile() && !file.toString().matches(".*(lock|LOCK|-shm)") && has(file, text)) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            /** The nodes rename and delete files meanwhile. */
            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                return failure instanceof NoSuchFileException
                        ? FileVisitResult.CONTINUE
                        : super.visitFileFailed(file, failure);
            }
        });
        return found;
    }

    private static boolean has(Path file, String text) throws IOException {
        try {
            return new String(Files.readAllBytes(file), ISO_8859_1).contains(text);
        } catch (NoSuchFileException gone) {
            return false;
        }
    }

    @Test
    void aKeyOfAnS3ClientKeepsEveryOtherWayOut() throws Exception {
        Bucket bucket = bucket("customer", BucketSettings.DEFAULTS);
        byte[] key = random(32, 1);
        Base64.Encoder base64 = Base64.getEncoder();
        String md5 = base64.encodeToString(MessageDigest.getInstance("MD5").digest(key));
        ways.s3
                .putObject(
                        put -> put.bucket("customer")
                                .key("a/file")
                                .sseCustomerAlgorithm("AES256")
                                .sseCustomerKey(base64.encodeToString(key))
                                .sseCustomerKeyMD5(md5),
                        AsyncRequestBody.fromBytes(planted(100)))
                .get();
        Path local = Files.createDirectory(home.resolve("mine"));
        Files.write(local.resolve("file"), planted(100));

        ways.readers()
                .forEach((name, reader) -> assertThatThrownBy(() -> reader.read("customer", "a/file", 0, 100), name)
                        .isNotNull());
        assertThatThrownBy(() -> ways.remote.bucket("customer").snapshot("a/file", GetOptions.defaults()).stream()
                        .read())
                .isInstanceOf(ForbiddenException.class)
                .hasMessageContaining("SSE-C");
        assertThat(ways.terminal()
                        .run("sync", "kepler://customer/a/", local.toString())
                        .exitCode())
                .isNotZero();
        assertThat(local.resolve("file")).hasBinaryContent(planted(100));
        assertThat(stored(ways.remote.bucket("customer"), "a/file"))
                .hasSize(100)
                .isEqualTo(stored(bucket, "a/file"));
        assertThat(bucket.copy("a/file", "b", PutOptions.defaults()).isEncrypted())
                .isTrue();
    }

    @Test
    void onlyItsHeaderGivesAReaderTheStoredBytes() throws Exception {
        Bucket bucket = bucket("readers", ENCRYPTED);
        ways.writers().get("s3").write("readers", "a", planted(300));
        HttpRequest.Builder get = ways.request("files", "readers", "a")
                .header("User-Agent", "okhttp/5.1.0")
                .header("X-Kepler-Timeout-Millis", "30000");

        assertThat(ways.send(get)).isEqualTo(planted(300));
        assertThat(ways.send(get.setHeader("X-Kepler-Bytes", "stored"))).isEqualTo(stored(bucket, "a"));
        assertThat(ways.answer(get.setHeader("X-Kepler-Bytes", "raw")).statusCode())
                .isEqualTo(400);
    }

    @Test
    void aKeyThatCannotSeeTheDataKeyReadsWritesAndAnnotates() throws Exception {
        bucket("limited", ENCRYPTED);
        Credentials limited = ClusterAdmin.of(ways.embedded)
                .accessKeys()
                .create(AccessKeyOptions.named("limited")
                        .withRights(Rights.NONE.with(Right.READ, "limited").with(Right.WRITE, "limited")))
                .credentials();
        try (KeplerCluster client = KeplerCluster.connect(
                nodes.node("node-b").httpUri().orElseThrow().toString(), limited)) {
            Bucket bucket = client.bucket("limited");
            bucket.put("a", planted(50));
            assertThat(bucket.annotate("a", Optional.empty(), notes -> notes.with("seen", "yes"))
                            .notes()
                            .pairs())
                    .containsOnlyKeys("seen");
            assertThat(bucket.get("a")).isEqualTo(planted(50));
        }
    }

    @Test
    void objectsOfAnotherStoreAreEncryptedOnTheirWayIn() throws Exception {
        Bucket bucket = bucket("moved-in", ENCRYPTED);
        offsite.a().cluster().createBucket("moved-in").put("a", random(70, 1));
        try (MirrorCopy copy = MirrorCopy.open(ways.remote, "moved-in", target)) {
            assertThat(copy.restore(MirrorCopy.RestoreOptions.defaults(), finding -> {})
                            .count(MirrorCopy.Outcome.RESTORED))
                    .isEqualTo(1);
            assertThat(copy.restore(MirrorCopy.RestoreOptions.defaults(), finding -> {})
                            .count(MirrorCopy.Outcome.EQUAL))
                    .isEqualTo(1);
        }
        assertThat(bucket.get("a")).isEqualTo(random(70, 1)).isNotEqualTo(stored(bucket, "a"));
    }

    /**
     * A node that is slow to answer may follow the old setting for ten seconds. So a put that begins later must follow the new one,
     * however long it takes.
     */
    private static void assertPutsFollowWithinTenSeconds(
            String key, byte[] content, Predicate<FileInfo> followsChange) {
        long endNanos = System.nanoTime() + Duration.ofSeconds(10).toNanos();
        await().pollDelay(Duration.ZERO).atMost(LocalCluster.PATIENCE).until(() -> {
            boolean isLate = System.nanoTime() - endNanos > 0;
            FileInfo file = ways.embedded.bucket("set").put(key, content);
            if (isLate) {
                assertThat(file).as("a put ten seconds after the change").matches(followsChange);
            }
            return followsChange.test(file);
        });
    }

    @Test
    void theCommandLineSetsWhatS3Shows() throws Exception {
        assertThat(ways.run(List.of("buckets", "--create", "set", "--encrypt", "set", "--encryption-key", "payroll")))
                .contains("encrypted with key payroll");
        assertThat(ways.s3
                        .getBucketEncryption(get -> get.bucket("set"))
                        .get()
                        .serverSideEncryptionConfiguration()
                        .rules()
                        .get(0)
                        .applyServerSideEncryptionByDefault()
                        .kmsMasterKeyID())
                .isEqualTo("payroll");
        ways.s3
                .putBucketEncryption(put -> put.bucket("set")
                        .serverSideEncryptionConfiguration(all -> all.rules(ServerSideEncryptionRule.builder()
                                .applyServerSideEncryptionByDefault(
                                        rule -> rule.sseAlgorithm(ServerSideEncryption.AES256))
                                .build())))
                .get();
        assertPutsFollowWithinTenSeconds(
                "a",
                planted(30),
                file -> file.notes().pairs().getOrDefault("s3.encryption", "").startsWith("S3 default "));
        assertThat(ways.run(List.of("cat", "set/a"))).startsWith(PLANTED);
        assertThat(ways.run(List.of("cat", "--stored-bytes", "set/a")))
                .isNotEmpty()
                .doesNotContain(PLANTED);
        assertThat(ways.run(List.of("buckets", "--stop-encrypting", "set"))).doesNotContain("encrypted");
        assertPutsFollowWithinTenSeconds("b", new byte[1], file -> !file.isEncrypted());
        assertThat(ways.terminal()
                        .run("buckets", "--encrypt", "set", "--encryption-key", "two words")
                        .exitCode())
                .isEqualTo(2);
        assertThat(ways.run(List.of("rewrap")))
                .contains("0 wrapped anew", "old keys can go")
                .containsPattern("key 1 of default, fingerprint \\p{XDigit}{16}: \\d+ data keys, wraps new files");
        String pasted = "A".repeat(42) + "E=";
        for (String words : List.of("payrol", pasted, "default " + pasted)) {
            var refused = ways.terminal().run(("buckets --encrypt set --encryption-key " + words).split(" "));
            assertThat(refused.exitCode()).isEqualTo(2);
            assertThat(refused.err()).isNotEmpty().doesNotContain(pasted);
        }
    }

    @Test
    void aBucketThatIsCreatedToEncryptNeverExistsInTheClear() throws Exception {
        assertThat(ways.run(List.of("buckets", "--create", "early", "--encrypt", "early", "--encryption-key", "later")))
                .contains("encrypted with key later");
        String pasted = "A".repeat(42) + "E=";
        assertThat(ways.terminal()
                        .run("buckets", "--create", "never", "--encrypt", "never", "--encryption-key", pasted)
                        .exitCode())
                .isEqualTo(2);
        assertThat(ways.run(List.of("buckets"))).doesNotContain("never");
    }
}
