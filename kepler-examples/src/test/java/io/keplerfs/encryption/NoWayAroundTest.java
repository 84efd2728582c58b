package io.keplerfs.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Copy;
import io.keplerfs.Credentials;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cli.LocalCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

/** Whatever a write says about itself, an encrypted bucket encrypts it or refuses it. {@link EveryWayInTest} has the ordinary writes. */
@Tag("long")
class NoWayAroundTest {
    private static final PutOptions PUT = PutOptions.defaults();
    private static final PutOptions STORED = PUT.withStoredBytes();
    private static final Credentials ROOT = Credentials.root(LocalCluster.SECRET);
    private static final String[] OKHTTP = {"User-Agent", "okhttp/4.12.0", "X-Kepler-Timeout-Millis", "20000"};
    private static final String[] AS_STORED = {"X-Kepler-Bytes", "stored"};
    private static final String KEY = "KMS payroll " + "A".repeat(54) + "==";
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    static Path home;

    private static LocalCluster nodes;
    private static KeplerNode node;
    private static KeplerCluster remote;
    private static Credentials writer;

    /** Writes the file {@code a}. */
    interface Write {
        void run(Bucket bucket, byte[] content) throws Exception;
    }

    /**
     * @param refusal a part of the error. Empty if the file must be stored, and encrypted
     * @param reachesDisk whether the bytes may be on the disk, as those of a plain source are
     */
    record Way(String name, String refusal, boolean reachesDisk, Write write) {
        Way onDisk() {
            return new Way(name, refusal, true, write);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    @BeforeAll
    static void start() throws Exception {
        Path keys = Files.write(
                home.resolve("keys"), List.of("default " + "A".repeat(42) + "E=", "payroll " + "B".repeat(42) + "E="));
        nodes = LocalCluster.onDisk(home.resolve("data"));
        nodes.start(1, options -> options.encryptionKeyFile(keys));
        node = nodes.a();
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString(), ROOT);
        writer = ClusterAdmin.of(remote)
                .accessKeys()
                .create(AccessKeyOptions.named("writer")
                        .withRights(Rights.NONE.with(Right.READ, "*").with(Right.WRITE, "*")))
                .credentials();
    }

    @AfterAll
    static void stop() {
        remote.close();
        nodes.close();
    }

    private static Way encrypted(String name, Write write) {
        return new Way(name, "", false, write);
    }

    private static Way refused(String name, String refusal, Write write) {
        return new Way(name, refusal, false, write);
    }

    static List<Way> ways() {
        String noKey = "only with their data key";
        String plainUpload = "is not encrypted";
        String atEnd = "a?notes=after-content";
        String[] restoring = {OKHTTP[0], OKHTTP[1], OKHTTP[2], OKHTTP[3], "If-None-Match", "*"};
        return List.of(
                encrypted("OkHttp, a put", (to, bytes) -> send(ROOT, "PUT", "files", to, "a", bytes, OKHTTP)),
                encrypted(
                        "OkHttp, a put with a condition and notes",
                        (to, bytes) -> send(ROOT, "PUT", "files", to, atEnd, withNotes(bytes, "{}"), restoring)),
                encrypted("OkHttp, parts", (to, bytes) -> parts(ROOT, to, "{}", OKHTTP, "", bytes, OKHTTP)),
                encrypted("OkHttp, an append", (to, bytes) -> send(ROOT, "POST", "appends", to, "a", bytes, OKHTTP)),
                encrypted(
                        "a part with notes",
                        (to, bytes) -> parts(ROOT, to, "{}", OKHTTP, "&notes=after-content", withNotes(bytes, "{}"))),
                encrypted(
                        "content with the data key of another file",
                        (to, bytes) ->
                                remote(to).put("a", bytes, PUT.withNotes(Notes.NONE.with("s3.encryption", KEY)))),
                refused(
                        "a put with a data key and no header",
                        "Say with the header",
                        (to, bytes) ->
                                send(ROOT, "PUT", "files", to, atEnd, withNotes(bytes, notesWithKey()), restoring)),
                refused(
                        "an upload with a data key and no header",
                        "Say with the header",
                        (to, bytes) -> parts(ROOT, to, "{\"notes\":" + notesWithKey() + "}", OKHTTP, "", bytes)),
                refused("HTTP, stored", noKey, (to, bytes) -> send(ROOT, "PUT", "files", to, "a", bytes, AS_STORED)),
                refused(
                        "HTTP, stored with notes, by a key that cannot bring a data key",
                        "needs the rights",
                        (to, bytes) -> send(writer, "PUT", "files", to, atEnd, withNotes(bytes, "{}"), AS_STORED)),
                refused(
                        "HTTP, a stored upload",
                        plainUpload,
                        (to, bytes) -> parts(writer, to, "{}", AS_STORED, "", bytes, AS_STORED)),
                refused(
                        "HTTP, content in a stored upload",
                        plainUpload,
                        (to, bytes) -> parts(writer, to, "{}", AS_STORED, "", bytes)),
                refused(
                        "HTTP, a stored part",
                        "has no salt",
                        (to, bytes) -> parts(writer, to, "{}", OKHTTP, "", bytes, AS_STORED)),
                refused(
                        "HTTP, a stored part with notes",
                        "needs the rights",
                        (to, bytes) -> parts(
                                writer, to, "{}", OKHTTP, "&notes=after-content", withNotes(bytes, "{}"), AS_STORED)),
                refused(
                        "an upload link, stored",
                        "does not allow the header",
                        (to, bytes) -> send(
                                HttpRequest.newBuilder(ClusterAdmin.of(remote)
                                        .accessKeys()
                                        .signUpload(to.name(), "a", bytes.length, Duration.ofMinutes(5))),
                                "PUT",
                                bytes,
                                AS_STORED)),
                refused("Java, stored", noKey, (to, bytes) -> to.put("a", bytes, STORED)),
                refused(
                        "Java, a stored stream",
                        noKey,
                        (to, bytes) -> to.put("a", new ByteArrayInputStream(bytes), STORED)),
                refused(
                        "Java, stored and fast",
                        noKey,
                        (to, bytes) -> to.put("a", bytes, STORED.withDurability(Durability.FAST))),
                refused(
                        "Java, a note that is no data key",
                        noKey,
                        (to, bytes) -> to.put("a", bytes, STORED.withNotes(Notes.NONE.with("s3.encryption", "yes")))),
                refused(
                        "a stored append",
                        noKey,
                        (to, bytes) -> remote(to)
                                .append(
                                        "b",
                                        new ByteArrayInputStream(bytes),
                                        PutOptions.ifMatch(
                                                        to.put("b", new byte[1]).etag())
                                                .withStoredBytes())),
                refused(
                                "stored, and the notes at the end have no data key",
                                noKey,
                                (to, bytes) -> remote(to).put("a", bytes, STORED.withNotes(Notes.NONE.withTag("t"))))
                        .onDisk(),
                refused("a stored copy", noKey, (to, bytes) -> remote(to).join("a", List.of(plain(bytes)), STORED))
                        .onDisk(),
                refused(
                                "a stored join",
                                noKey,
                                (to, bytes) -> remote(to).join("a", List.of(plain(bytes), plain(bytes)), STORED))
                        .onDisk(),
                encrypted("a batch of copies", (to, bytes) -> remote(to).copyBatch(List.of(Copy.of(plain(bytes), "a"))))
                        .onDisk(),
                refused(
                        "a part of an upload from before the encryption",
                        plainUpload,
                        (to, bytes) -> begunBefore(to, new byte[1]).put(2, bytes)),
                refused(
                                "the completion of an upload from before the encryption",
                                plainUpload,
                                (to, bytes) -> begunBefore(to, bytes).complete(PUT))
                        .onDisk());
    }

    @ParameterizedTest
    @MethodSource("ways")
    void aWriteIsEncryptedOrRefused(Way way) throws Exception {
        for (int lines : List.of(10, 40_000)) {
            Bucket bucket = newBucket(BucketSettings.DEFAULTS.withEncryption("payroll"));
            String line = UUID.randomUUID().toString();
            byte[] content = line.repeat(lines).getBytes(UTF_8);
            if (way.refusal.isEmpty()) {
                way.write.run(bucket, content);
                FileInfo file = bucket.find("a").orElseThrow();
                assertThat(file.notes().pairs().get("s3.encryption")).contains(" payroll ");
                assertThat(new String(bucket.get("a"), UTF_8).equals(line.repeat(lines)))
                        .isTrue();
            } else {
                assertThatThrownBy(() -> way.write.run(bucket, content)).hasMessageContaining(way.refusal);
                assertThat(bucket.exists("a")).isFalse();
            }
            if (!way.reachesDisk) {
                assertThat(filesWith(line)).isEmpty();
            }
        }
    }

    @Test
    void aRequestForSseS3CannotReplaceTheKeyOfTheBucketWithAnUnprotectedOne() throws Exception {
        try (LocalCluster keyless = LocalCluster.onDisk(home.resolve("keyless"))) {
            keyless.start(
                    1,
                    options -> options.initialKey(WaysIn.KEY_ID, WaysIn.SECRET).s3(s3 -> s3.withPort(0)));
            keyless.a().cluster().createBucket("payroll", BucketSettings.DEFAULTS.withEncryption("payroll"));
            try (S3AsyncClient s3 = s3Of(keyless.a())) {
                assertThatThrownBy(() -> s3.putObject(
                                        put -> put.bucket("payroll")
                                                .key("a")
                                                .serverSideEncryption(ServerSideEncryption.AES256),
                                        AsyncRequestBody.fromString("salaries"))
                                .get())
                        .hasMessageContaining("no encryption keys");
            }
        }
    }

    private static S3AsyncClient s3Of(KeplerNode keyless) {
        return S3AsyncClient.builder()
                .endpointOverride(keyless.s3Uri().orElseThrow())
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(
                        StaticCredentialsProvider.create(AwsBasicCredentials.create(WaysIn.KEY_ID, WaysIn.SECRET)))
                .build();
    }

    @Test
    void theSearchFindsPlainText() throws IOException {
        for (int lines : List.of(10, 40_000)) {
            String line = UUID.randomUUID().toString();
            plain(line.repeat(lines).getBytes(UTF_8));
            assertThat(filesWith(line)).isNotEmpty();
        }
    }

    private static Bucket newBucket(BucketSettings settings) throws IOException {
        String name = UUID.randomUUID().toString();
        node.cluster().createBucket(name, settings);
        return node.cluster().bucket(name);
    }

    private static Bucket remote(Bucket bucket) {
        return remote.bucket(bucket.name());
    }

    private static Piece plain(byte[] content) throws IOException {
        return Piece.of(newBucket(BucketSettings.DEFAULTS).put("source", content));
    }

    private static PartUpload begunBefore(Bucket bucket, byte[] part) throws IOException {
        node.cluster().changeBucket(bucket.name(), settings -> settings.withoutNote("s3.encryption"));
        PartUpload upload = bucket.beginParts("a", PUT);
        upload.put(1, part);
        node.cluster().changeBucket(bucket.name(), settings -> settings.withEncryption("payroll"));
        return upload;
    }

    private static String notesWithKey() {
        return "{\"pairs\":{\"s3.encryption\":\"" + KEY + "\"}}";
    }

    private static byte[] withNotes(byte[] content, String notes) {
        byte[] json = notes.getBytes(UTF_8);
        return ByteBuffer.allocate(content.length + 8 + json.length)
                .putInt(content.length)
                .put(content)
                .putInt(0)
                .put(json)
                .array();
    }

    private static void parts(
            Credentials caller,
            Bucket bucket,
            String begin,
            String[] ofUpload,
            String query,
            byte[] part,
            String... ofPart)
            throws Exception {
        String begun = send(caller, "POST", "uploads", bucket, "a", begin.getBytes(UTF_8), ofUpload);
        String upload = "a?upload="
                + JsonParser.parseString(begun).getAsJsonObject().get("upload").getAsString();
        send(caller, "PUT", "uploads", bucket, upload + "&part=1" + query, part, ofPart);
        send(caller, "POST", "uploads", bucket, upload, "{}".getBytes(UTF_8), ofUpload);
    }

    private static String send(
            Credentials caller, String method, String route, Bucket bucket, String rest, byte[] body, String... headers)
            throws Exception {
        URI uri = node.httpUri().orElseThrow().resolve("/v1/" + route + "/" + bucket.name() + "/" + rest);
        HttpRequest.Builder request = HttpRequest.newBuilder(uri)
                .header("Authorization", "Bearer " + caller.bearerToken())
                .header("Content-Type", "application/json");
        return send(request, method, body, headers);
    }

    private static String send(HttpRequest.Builder request, String method, byte[] body, String... headers)
            throws Exception {
        request.method(method, HttpRequest.BodyPublishers.ofByteArray(body));
        HttpResponse<String> answer = HTTP.send(
                (headers.length == 0 ? request : request.headers(headers)).build(),
                HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() >= 300) {
            throw new IOException(answer.statusCode() + " " + answer.body());
        }
        return answer.body();
    }

    private static List<Path> filesWith(String text) throws IOException {
        return EveryWayInTest.filesWith(home.resolve("data"), text);
    }
}
