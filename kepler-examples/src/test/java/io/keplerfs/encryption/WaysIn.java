package io.keplerfs.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.Notes;
import io.keplerfs.PartUpload;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.cli.LocalCluster;
import io.keplerfs.cli.Terminal;
import io.keplerfs.folder.Folder;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/** Every way to write and to read a file. They go through different nodes, of which the first has no gateway. */
final class WaysIn implements AutoCloseable {
    static final String KEY_ID = "app";
    static final String SECRET = "a-made-up-secret-of-this-test";

    /** Content above this size is sent in two parts, by the ways that have them. */
    static final int LARGEST_PUT = 1_100_000;

    static final int LAST_PART = 1003;

    interface Writer {
        void write(String bucket, String key, byte[] content) throws Exception;
    }

    interface Reader {
        byte[] read(String bucket, String key, int offset, int length) throws Exception;
    }

    final KeplerCluster embedded;
    final KeplerCluster remote;
    final S3AsyncClient s3;
    private final KeplerNode gateway;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Path scratch;

    WaysIn(LocalCluster nodes, Path scratch) {
        this.scratch = scratch;
        embedded = nodes.a().cluster();
        gateway = nodes.node("node-b");
        remote = KeplerCluster.connect(
                nodes.node("node-c").httpUri().orElseThrow().toString(), Credentials.root(LocalCluster.SECRET));
        s3 = S3AsyncClient.builder()
                .endpointOverride(nodes.node("node-d").s3Uri().orElseThrow())
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(KEY_ID, SECRET)))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
    }

    /** An empty, a small, a chunked and a multipart file. No part is a multiple of a block of AES. */
    static List<Integer> sizesOf(String writer) {
        int multipart = switch (writer) {
            case "s3" -> (5 << 20) + 5 + LAST_PART;
            case "nio", "stream" -> (8 << 20) + LAST_PART;
            default -> LARGEST_PUT + 7;
        };
        return List.of(0, 1001, (1 << 20) + 7001, multipart);
    }

    /** Those that know parts use them for content above {@link #LARGEST_PUT}. */
    Map<String, Writer> writers() {
        Map<String, Writer> all = new LinkedHashMap<>();
        all.put("embedded", (bucket, key, content) -> put(embedded.bucket(bucket), key, content));
        all.put("remote", (bucket, key, content) -> put(remote.bucket(bucket), key, content));
        all.put("stream", (bucket, key, content) -> embedded.bucket(bucket).write(key, out -> out.write(content)));
        all.put(
                "link",
                (bucket, key, content) -> send(HttpRequest.newBuilder(ClusterAdmin.of(remote)
                                .accessKeys()
                                .signUpload(bucket, key, content.length + 1, Duration.ofMinutes(5)))
                        .PUT(HttpRequest.BodyPublishers.ofByteArray(content))));
        all.put("http", this::putHttp);
        all.put("s3", this::putS3);
        all.put("command", (bucket, key, content) -> {
            String file = Files.write(scratch.resolve("put"), content).toString();
            run(
                    content.length > LARGEST_PUT
                            ? List.of("put", "--resume", file, bucket + "/" + key)
                            : List.of("put", file, bucket + "/" + key));
        });
        all.put("nio", (bucket, key, content) -> {
            try (FileSystem files = KeplerFileSystems.of(embedded.bucket(bucket))) {
                Files.createDirectories(files.getPath(key).getParent());
                Files.write(files.getPath(key), content);
            }
        });
        all.put("folder", (bucket, key, content) -> {
            Path local = Files.createTempDirectory(scratch, "up");
            Path file = Files.write(local.resolve("file"), content);
            Folder.of(remote.bucket(bucket), key.replace("/file", "/")).syncFrom(local);
            Files.delete(file);
        });
        all.put("copy", (bucket, key, content) -> {
            embedded.createBucket("origin").put("file", content);
            remote.bucket(bucket).join(key, List.of(Piece.of("origin", "file")), PutOptions.defaults());
        });
        return all;
    }

    /** The key must end with {@code /file}. */
    Map<String, Reader> readers() {
        Map<String, Reader> all = new LinkedHashMap<>();
        all.put(
                "embedded",
                (bucket, key, offset, length) -> embedded.bucket(bucket)
                        .snapshot(key, GetOptions.defaults())
                        .readAsync(offset, length)
                        .get());
        all.put("remote", (bucket, key, offset, length) -> {
            try (InputStream in = remote.bucket(bucket).open(key)) {
                in.skipNBytes(offset);
                return in.readAllBytes();
            }
        });
        all.put("http", (bucket, key, offset, length) -> send(ranged(request("files", bucket, key), offset)));
        all.put(
                "link",
                (bucket, key, offset, length) -> send(ranged(
                        HttpRequest.newBuilder(ClusterAdmin.of(remote)
                                .accessKeys()
                                .signLink(bucket, key, Optional.empty(), Duration.ofMinutes(5))),
                        offset)));
        all.put(
                "s3",
                (bucket, key, offset, length) -> s3.getObject(
                                get -> get.bucket(bucket).key(key).range(offset == 0 ? null : "bytes=" + offset + "-"),
                                AsyncResponseTransformer.toBytes())
                        .get()
                        .asByteArrayUnsafe());
        all.put("command", (bucket, key, offset, length) -> {
            Path file = scratch.resolve("get");
            run(List.of("get", bucket + "/" + key, file.toString()));
            return from(file, offset);
        });
        all.put("nio", (bucket, key, offset, length) -> {
            try (FileSystem files = KeplerFileSystems.of(embedded.bucket(bucket))) {
                assertThat(Files.size(files.getPath(key))).isEqualTo(offset + length);
                return from(files.getPath(key), offset);
            }
        });
        all.put("folder", (bucket, key, offset, length) -> {
            Path local = Files.createDirectories(scratch.resolve("down"));
            Folder.of(embedded.bucket(bucket), key.replace("/file", "/")).syncTo(local);
            return from(local.resolve("file"), offset);
        });
        return all;
    }

    private static byte[] from(Path file, int offset) throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(file)) {
            return Channels.newInputStream(channel.position(offset)).readAllBytes();
        }
    }

    private static List<byte[]> partsOf(byte[] content) {
        return List.of(
                Arrays.copyOf(content, content.length - LAST_PART),
                Arrays.copyOfRange(content, content.length - LAST_PART, content.length));
    }

    private static void put(Bucket bucket, String key, byte[] content) throws IOException {
        if (content.length <= LARGEST_PUT) {
            bucket.put(key, content);
            return;
        }
        PartUpload upload = bucket.beginParts(key, PutOptions.defaults());
        upload.put(2, partsOf(content).get(1));
        upload.put(1, partsOf(content).get(0));
        upload.complete(PutOptions.defaults().withNotes(Notes.NONE.with("given", "at the end")));
    }

    /** The web console makes the same requests. */
    private void putHttp(String bucket, String key, byte[] content) throws Exception {
        if (content.length <= LARGEST_PUT) {
            send(request("files", bucket, key).PUT(HttpRequest.BodyPublishers.ofByteArray(content)));
            return;
        }
        String id = JsonParser.parseString(new String(post(request("uploads", bucket, key)), UTF_8))
                .getAsJsonObject()
                .get("upload")
                .getAsString();
        for (int part = 1; part <= 2; part++) {
            send(request("uploads", bucket, key + "?upload=" + id + "&part=" + part)
                    .PUT(HttpRequest.BodyPublishers.ofByteArray(partsOf(content).get(part - 1))));
        }
        post(request("uploads", bucket, key + "?upload=" + id));
    }

    private void putS3(String bucket, String key, byte[] content) throws Exception {
        if (content.length <= LARGEST_PUT) {
            s3.putObject(put -> put.bucket(bucket).key(key), AsyncRequestBody.fromBytes(content))
                    .get();
            return;
        }
        String id = s3.createMultipartUpload(begin -> begin.bucket(bucket).key(key))
                .get()
                .uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (byte[] bytes : partsOf(content)) {
            int number = parts.size() + 1;
            String etag = s3.uploadPart(
                            part -> part.bucket(bucket).key(key).uploadId(id).partNumber(number),
                            AsyncRequestBody.fromBytes(bytes))
                    .get()
                    .eTag();
            parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
        }
        s3.completeMultipartUpload(
                        end -> end.bucket(bucket).key(key).uploadId(id).multipartUpload(all -> all.parts(parts)))
                .get();
    }

    HttpRequest.Builder request(String route, String bucket, String key) {
        return HttpRequest.newBuilder(
                        gateway.httpUri().orElseThrow().resolve("/v1/" + route + "/" + bucket + "/" + key))
                .header(
                        "Authorization",
                        "Bearer " + Credentials.root(LocalCluster.SECRET).bearerToken());
    }

    private static HttpRequest.Builder ranged(HttpRequest.Builder request, int offset) {
        return offset == 0 ? request : request.header("Range", "bytes=" + offset + "-");
    }

    private byte[] post(HttpRequest.Builder request) throws Exception {
        return send(request.header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString("{}")));
    }

    HttpResponse<byte[]> answer(HttpRequest.Builder request) throws Exception {
        return http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }

    byte[] send(HttpRequest.Builder request) throws Exception {
        HttpResponse<byte[]> response = answer(request);
        assertThat(response.statusCode())
                .as(() -> new String(response.body(), UTF_8))
                .isBetween(200, 206);
        return response.body();
    }

    Terminal terminal() {
        return new Terminal().calling(gateway).with("CLUSTER_SECRET", LocalCluster.SECRET);
    }

    String run(List<String> arguments) {
        Terminal.Result result = terminal().run(arguments.toArray(String[]::new));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    @Override
    public void close() {
        remote.close();
        s3.close();
    }
}
