package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Copy;
import io.keplerfs.CopyResult;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies in bulk on four nodes: embedded, through the remote client, and with plain HTTP. */
@Tag("long")
class BulkCopyTest {
    private static final AtomicInteger BUCKETS = new AtomicInteger();
    private static RealGateways gateways;
    private static KeplerCluster remote;

    @BeforeAll
    static void start() throws Exception {
        gateways = RealGateways.withSecret(4);
        remote = KeplerCluster.connect(gateways.url(1), ROOT);
    }

    @AfterAll
    static void stop() {
        remote.close();
        gateways.close();
    }

    private static Bucket newBucket(boolean isRemote) throws IOException {
        KeplerCluster cluster = isRemote ? remote : gateways.nodes.get(0).cluster();
        String name = "bulk-" + BUCKETS.incrementAndGet();
        cluster.createBucket(name, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        return cluster.bucket(name);
    }

    private static List<String> outcomes(List<CopyResult> results) {
        return results.stream()
                .map(result -> result.failure()
                        .map(failure -> failure.getClass().getSimpleName())
                        .orElse("copied"))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void moreCopiesThanABatchTakesHaveTheirResultsInOrder(boolean isRemote) throws IOException {
        Bucket from = newBucket(isRemote);
        Bucket to = newBucket(isRemote);
        List<FileInfo> sources = List.of(
                from.put(
                        "small",
                        new byte[3],
                        PutOptions.defaults().withContentType("a/b").withMetadata("by", "ada")),
                from.put("large", new byte[140_000]));
        from.put("small", new byte[4]);

        List<CopyResult> results = to.copyBatch(IntStream.range(1000, 1140)
                .mapToObj(number -> Copy.of(Piece.of(sources.get(number % 2)), "\u00e4/" + number))
                .toList());

        List<FileInfo> files = to.stream("").toList();
        assertThat(results.stream().map(result -> result.version().orElseThrow()))
                .hasSize(140)
                .containsExactlyElementsOf(files.stream().map(FileInfo::version).toList());
        assertThat(to.get("\u00e4/1138")).hasSize(3);
        assertThat(to.get("\u00e4/1139")).hasSize(140_000);
        assertThat(files.get(0).contentType()).isEqualTo("a/b");
        assertThat(files.get(0).metadata()).containsEntry("by", "ada");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachCopyHasItsOwnConditionAndFailure(boolean isRemote) throws IOException {
        Bucket bucket = newBucket(isRemote);
        FileInfo first = bucket.put("a", new byte[1]);
        FileInfo second = bucket.put("a", new byte[2]);
        Piece old = Piece.of(first);

        assertThat(outcomes(bucket.copyBatch(List.of(
                        new Copy(old, "a", PutOptions.ifAbsent()),
                        new Copy(old, "a", PutOptions.ifMatch(first.etag())),
                        new Copy(old, "a", PutOptions.ifMatch(second.etag())),
                        Copy.of(Piece.of(bucket.name(), "missing"), "b"),
                        Copy.of(old, "")))))
                .containsExactly(
                        "PreconditionFailedException",
                        "PreconditionFailedException",
                        "copied",
                        "NotFoundException",
                        "InvalidRequestException");
        assertThat(bucket.get("a")).hasSize(1);
    }

    @Test
    void whatOneRequestCannotSayIsNotLost() throws IOException {
        Bucket bucket = newBucket(true);
        Piece whole = Piece.of(bucket.put("a", new byte[5]));
        Piece foreign = Piece.of(bucket.name(), "a");
        Bucket other = newBucket(true);
        other.put("a", new byte[7]);

        bucket.copyBatch(List.of(Copy.of(whole.withRange(1, 2), "range")));
        bucket.copyBatch(List.of(new Copy(whole, "typed", PutOptions.defaults().withContentType("a/b"))));
        bucket.copyBatch(List.of(Copy.of(foreign, "own"), Copy.of(Piece.of(other.name(), "a"), "other")));

        assertThat(bucket.get("range")).hasSize(2);
        assertThat(bucket.find("typed").orElseThrow().contentType()).isEqualTo("a/b");
        assertThat(bucket.get("other")).hasSize(7);
    }

    @Test
    void aRepeatedRequestWritesNothingTwice() throws IOException {
        Bucket bucket = newBucket(false);
        FileInfo file = bucket.put("a", new byte[1]);
        VersionId id = VersionId.notBefore(System.currentTimeMillis(), 7);
        String body = "{\"files\":[{\"key\":\"a\",\"ifMatch\":\"" + file.etag() + "\",\"id\":\"" + id + "\"}]}";

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(new String(
                            gateways.send("POST", gateways.url(attempt) + "/v1/copies/" + bucket.name(), ROOT, body)
                                    .body(),
                            UTF_8))
                    .isEqualToIgnoringWhitespace(
                            "{\"copied\":1,\"failed\":0,\"results\":[{\"key\":\"a\",\"id\":\"" + id + "\"}]}");
        }
        assertThat(bucket.versions().list("a")).hasSize(2);
    }

    @Test
    void aWriterCopiesNothingThatItMayNotRead() throws IOException {
        Bucket bucket = newBucket(false);
        Piece own = Piece.of(bucket.put("a", new byte[1]));
        Piece foreign = Piece.of(newBucket(false).put("a", new byte[1]));

        try (KeplerCluster client = KeplerCluster.connect(
                gateways.url(0), gateways.key(Right.WRITE, bucket.name()).credentials())) {
            for (Piece source : List.of(own, foreign)) {
                assertThat(outcomes(client.bucket(bucket.name()).copyBatch(List.of(Copy.of(source, "b")))))
                        .containsExactly("ForbiddenException");
            }
        }
        assertThat(bucket.exists("b")).isFalse();
    }

    @Test
    void aMalformedRequestCopiesNothing() throws IOException {
        Bucket bucket = newBucket(false);
        bucket.put("a", new byte[1]);
        String url = gateways.url(0) + "/v1/copies/" + bucket.name();
        String good = "{\"files\":[{\"key\":\"b\",\"source\":\"a\"}";

        for (String rest : List.of(
                "\"c\"",
                "null",
                "{}",
                "{'key':'c','offset':1}",
                "{'key':'c','version':'x'}",
                "{'key':'c','ifAbsent':true,'ifMatch':'x'}")) {
            assertThat(gateways.send("POST", url, ROOT, good + "," + rest.replace('\'', '"') + "]}")
                            .status())
                    .as(rest)
                    .isEqualTo(400);
        }
        assertThat(gateways.send("POST", url, ROOT, good + "]}", "If-None-Match", "*")
                        .status())
                .isEqualTo(400);
        assertThat(bucket.exists("b")).isFalse();
    }
}
