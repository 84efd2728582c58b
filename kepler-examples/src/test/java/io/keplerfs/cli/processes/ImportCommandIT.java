package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.cli.Terminal;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Imports from a real MinIO into four nodes, with the command and the remote client. The AWS SDK compares both sides. */
@Tag("long")
class ImportCommandIT {
    private static final List<String> AWKWARD_KEYS = List.of(
            "a b", "a+b", "a%20b", "q?x#y", "<&'\">", "ü/日本", "\uFB01", "\uD83D\uDE42", "folder/", ".kepler/own");

    private static OffsiteServer server;
    private static S3Client minio;
    private static KeplerTestCluster nodes;
    private static S3Client kepler;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        server = OffsiteServer.start("minio-kms", home);
        minio = server.client();
        nodes = KeplerTestCluster.startWithS3(4, options -> options.httpPort(0));
        S3Access s3 = nodes.s3(3);
        kepler = new S3Endpoint(s3.endpoint(), s3.keyId(), s3.secret())
                .configure(S3Client.builder())
                .build();
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable started : new AutoCloseable[] {kepler, nodes, server}) {
            if (started != null) {
                started.close();
            }
        }
    }

    private static Terminal terminal() {
        return new Terminal()
                .calling(nodes.node(0))
                .with("AWS_ACCESS_KEY_ID", OffsiteServer.KEY_ID)
                .with("AWS_SECRET_ACCESS_KEY", OffsiteServer.SECRET);
    }

    private static Terminal.Result run(int exitCode, String bucket, String... flags) {
        Terminal.Result result = terminal()
                .run(Stream.concat(Stream.of("import", server.url() + "/" + bucket, bucket), Stream.of(flags))
                        .toArray(String[]::new));
        assertThat(result.exitCode()).as(result.out() + result.err()).isEqualTo(exitCode);
        return result;
    }

    private static void put(String bucket, String key, String text) {
        minio.putObject(put -> put.bucket(bucket).key(key), RequestBody.fromString(text));
    }

    private static RequestBody random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return RequestBody.fromBytes(bytes);
    }

    private static void putParts(
            String bucket, String key, Consumer<CreateMultipartUploadRequest.Builder> options, int... sizes) {
        String id = minio.createMultipartUpload(
                        create -> options.accept(create.bucket(bucket).key(key)))
                .uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (int size : sizes) {
            int number = parts.size() + 1;
            String etag = minio.uploadPart(
                            part -> part.bucket(bucket).key(key).uploadId(id).partNumber(number), random(size))
                    .eTag();
            parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
        }
        minio.completeMultipartUpload(
                complete -> complete.bucket(bucket).key(key).uploadId(id).multipartUpload(all -> all.parts(parts)));
    }

    private static List<String> keys(S3Client client, String bucket) {
        return client.listObjectsV2Paginator(list -> list.bucket(bucket).encodingType("url")).contents().stream()
                .map(S3Object::key)
                .toList();
    }

    private static void assertSame(String bucket, boolean withETags) {
        assertThat(keys(kepler, bucket)).isNotEmpty().containsExactlyInAnyOrderElementsOf(keys(minio, bucket));
        for (String key : keys(minio, bucket)) {
            ResponseBytes<GetObjectResponse> theirs =
                    minio.getObjectAsBytes(get -> get.bucket(bucket).key(key));
            ResponseBytes<GetObjectResponse> ours =
                    kepler.getObjectAsBytes(get -> get.bucket(bucket).key(key));
            assertArrayEquals(theirs.asByteArrayUnsafe(), ours.asByteArrayUnsafe(), key);
            assertThat(ours.response())
                    .as(key)
                    .usingRecursiveComparison()
                    .comparingOnlyFields(
                            "contentType",
                            "metadata",
                            "cacheControl",
                            "contentDisposition",
                            "contentEncoding",
                            "contentLanguage",
                            "expiresString",
                            withETags ? "eTag" : "contentLength")
                    .isEqualTo(theirs.response());
            assertThat(kepler.getObjectTagging(get -> get.bucket(bucket).key(key))
                            .tagSet())
                    .as(key)
                    .containsExactlyInAnyOrderElementsOf(
                            minio.getObjectTagging(get -> get.bucket(bucket).key(key))
                                    .tagSet());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyObjectArrivesWithAllThatDescribesIt(boolean keepsVersions) {
        String bucket = "all-" + keepsVersions;
        server.createBucket(bucket, keepsVersions);
        AWKWARD_KEYS.forEach(key -> put(bucket, key, key.endsWith("/") ? "" : key));
        put(bucket, "empty", "");
        put(bucket, "described", "an earlier version");
        put(bucket, "deleted", "x");
        minio.deleteObject(delete -> delete.bucket(bucket).key("deleted"));
        minio.putObject(
                put -> put.bucket(bucket)
                        .key("described")
                        .contentType("text/css; charset=utf-8")
                        .metadata(Map.of("Camera", "x 100", "city", "=?UTF-8?B?S8O2bG4=?="))
                        .tagging("year=2026&place=a%20b%2Bc&empty=")
                        .cacheControl("max-age=60")
                        .contentEncoding("gzip")
                        .contentLanguage("de")
                        .contentDisposition("attachment; filename=\"a.css\"")
                        .expires(Instant.parse("2030-01-01T00:00:00Z")),
                random(2 << 20));
        putParts(bucket, "uneven parts", create -> create.tagging("k=v"), 5 << 20, (5 << 20) + 7, 1);
        putParts(bucket, "one part", create -> {}, 100);

        assertThat(run(0, bucket).out()).contains(bucket + "  14 copied (", "); 14 listed");
        assertSame(bucket, true);
        assertThat(run(0, bucket).out()).contains(bucket + "  14 unchanged (");
    }

    @Test
    void encryptedObjectsArriveAsTheirContent() throws IOException {
        nodes.node(0).cluster().createBucket("sealed", BucketSettings.DEFAULTS.withEncryption());
        server.createBucket("sealed", false);
        for (String kind : List.of("AES256", "aws:kms")) {
            minio.putObject(put -> put.bucket("sealed").key(kind).serverSideEncryption(kind), random(1000));
            putParts("sealed", kind + " in parts", create -> create.serverSideEncryption(kind), 5 << 20, 9);
        }

        assertThat(run(0, "sealed").out()).contains("2 copied, 2 unverified");
        assertSame("sealed", false);
    }

    @Test
    void repeatsFollowTheSourceUntilTheSwitch() throws IOException {
        server.createBucket("live", false);
        List.of("changed", "deleted", "described", "ours", "same", "tagged").forEach(key -> put("live", key, "old"));
        run(0, "live");
        Bucket live = nodes.cluster().bucket("live");
        live.put("ours", new byte[] {1});
        List.of("changed", "new", "ours").forEach(key -> put("live", key, "new"));
        minio.deleteObject(delete -> delete.bucket("live").key("deleted"));
        minio.copyObject(copy -> copy.sourceBucket("live")
                .sourceKey("described")
                .destinationBucket("live")
                .destinationKey("described")
                .metadataDirective("REPLACE")
                .contentType("text/x-new")
                .metadata(Map.of("a", "b")));
        minio.putObjectTagging(put -> put.bucket("live")
                .key("tagged")
                .tagging(tags -> tags.tagSet(software.amazon.awssdk.services.s3.model.Tag.builder()
                        .key("k")
                        .value("v")
                        .build())));

        assertThat(run(1, "live", "--dry-run", "--delete").out())
                .contains("would be copied: new", "would be deleted: deleted");
        assertThat(run(1, "live").out())
                .contains("kept ours: ", "extra deleted: ", "3 copied, 1 retagged, 1 unchanged, 1 kept, 1 extra");
        assertThat(live.get("ours")).containsExactly(1);

        assertThat(run(0, "live", "--delete", "--overwrite", "--json").out())
                .contains("\"copied\":1", "\"deleted\":1", "\"unchanged\":5", "\"listed\":6", "\"skipped\":0");
        assertSame("live", true);
    }

    @Test
    void aTargetCanBeTheSourceAndBadInputSaysWhatToDo(@TempDir Path folder) throws IOException {
        server.createBucket("named", false);
        put("named", "2026/a", "a");
        put("named", "2027/b", "b");
        String targets =
                "--targets=" + Files.writeString(Files.createTempFile(folder, "targets", ".json"), server.targets());
        String url = server.url() + "/named";

        terminal().run("import", "offsite", "part", "--source-bucket=named", "--prefix=2026/", targets);

        assertThat(keys(kepler, "part")).containsExactly("2026/a");
        assertThat(terminal().run("import", url + "/2026", "part").err()).contains("--prefix");
        assertThat(run(0, "named", "--prefix=2025/").out()).contains("no objects whose keys begin with 2025/");
        Terminal.Result asPath = terminal().run("import", url, "part", "--prefix=/2027/");
        assertThat(asPath.exitCode()).isNotZero();
        assertThat(asPath.err()).contains("Try '2027/'");
        assertThat(terminal().run("import", "s3://named", "part").err()).contains("must name the server");
        assertThat(terminal().run("import", url, "part", "--parallel=0").err()).contains("--parallel", "1 to 64");
        assertThat(terminal()
                        .with("AWS_ACCESS_KEY_ID", "")
                        .run("import", url, "part")
                        .err())
                .contains("set AWS_ACCESS_KEY_ID");
        assertThat(terminal()
                        .with("AWS_SECRET_ACCESS_KEY", "wrong")
                        .run("import", url, "part")
                        .err())
                .contains("of the source", "refuses the access key")
                .doesNotContain("KEPLER_KEY");
        assertThat(terminal().run("import", server.url() + "/missing", "part").err())
                .contains("bucket missing of the source")
                .doesNotContain("kepler mb");
    }
}
