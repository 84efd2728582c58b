package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Right;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletes in bulk on four nodes: embedded, through the remote client, and with plain HTTP. */
@Tag("long")
class BulkDeleteTest {
    private static final BucketSettings HELD =
            BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON).withHolds();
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

    private static Bucket newBucket(boolean isRemote, BucketSettings settings) throws IOException {
        KeplerCluster cluster = isRemote ? remote : gateways.nodes.get(0).cluster();
        return cluster.bucket(cluster.createBucket("bulk-" + BUCKETS.incrementAndGet(), settings)
                .name());
    }

    private static List<String> outcomes(List<DeleteResult> results) {
        return results.stream()
                .map(result -> result.failure()
                        .map(failure -> failure.getClass().getSimpleName())
                        .orElse(String.valueOf(result.deleted())))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void moreKeysThanARequestTakesAreDeletedAndCountedOnce(boolean isRemote) throws IOException {
        Bucket bucket = newBucket(isRemote, BucketSettings.DEFAULTS);
        List<String> keys = new ArrayList<>(List.of("a b+%2F\"<&>", "../ü/😀", "large"));
        for (String key : keys) {
            bucket.put(key, new byte[key.equals("large") ? 200_000 : 1]);
        }
        bucket.put("stays", new byte[1]);
        keys.addAll(1, IntStream.range(0, 1000).mapToObj(at -> "missing " + at).toList());
        keys.addAll(Collections.nCopies(20, "large"));

        assertThat(bucket.deleteAll(keys)).isEqualTo(3);
        assertThat(bucket.deleteAll(List.of())).isZero();
        assertThat(bucket.list("")).map(FileInfo::key).containsExactly("stays");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailureNeitherStopsTheOthersNorPassesForSuccess(boolean isRemote) throws IOException {
        Bucket bucket = newBucket(isRemote, BucketSettings.DEFAULTS);
        DeleteOptions outdated = DeleteOptions.defaults()
                .withIfMatch(bucket.put("a", new byte[1]).etag());
        for (String key : List.of("a", "b", "c", "?")) {
            bucket.put(key, new byte[2]);
        }

        assertThat(outcomes(bucket.deleteBatch(List.of(
                        Deletion.of("a").withOptions(outdated), Deletion.of(""), Deletion.of("b"), Deletion.of("b")))))
                .containsExactly("PreconditionFailedException", "InvalidRequestException", "true", "false");
        assertThatThrownBy(() -> bucket.deleteAll(List.of("x".repeat(5000), "\ud800", "c")))
                .isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> remote.bucket("absent").deleteAll(List.of("a")))
                .isInstanceOf(NotFoundException.class);
        assertThat(bucket.list("")).map(FileInfo::key).containsExactly("?", "a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHoldIsOverriddenOnlyForTheVersionThatAsksForIt(boolean isRemote) throws IOException {
        Bucket bucket = newBucket(isRemote, HELD);
        Deletion first = heldVersion(bucket);
        Deletion second = heldVersion(bucket);

        List<DeleteResult> results = bucket.deleteBatch(
                List.of(first, second.withOptions(DeleteOptions.defaults().withHoldOverridden()), Deletion.of("key")));

        assertThat(outcomes(results)).containsExactly("ForbiddenException", "true", "true");
        assertThat(results.get(1).removed().map(gone -> gone.file().version())).isEqualTo(second.version());
        assertThat(bucket.versions().list("")).map(version -> version.marker()).containsExactly(true, false);
    }

    private static Deletion heldVersion(Bucket bucket) throws IOException {
        Hold hold = new Hold(Hold.Mode.GOVERNANCE, Instant.now().plus(Duration.ofDays(1)), false);
        FileInfo file = bucket.put("key", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withHold(hold)));
        return Deletion.ofVersion("key", file.version());
    }

    @Test
    void aWriterCannotOverrideAHold() throws IOException {
        Bucket bucket = newBucket(false, HELD);
        Deletion held = heldVersion(bucket).withOptions(DeleteOptions.defaults().withHoldOverridden());
        Credentials writer = gateways.key(Right.WRITE, bucket.name()).credentials();

        try (KeplerCluster client = KeplerCluster.connect(gateways.url(0), writer)) {
            assertThat(client.bucket(bucket.name())
                            .deleteBatch(List.of(held))
                            .get(0)
                            .failure())
                    .containsInstanceOf(ForbiddenException.class);
        }
        assertThat(bucket.exists("key")).isTrue();
    }

    @Test
    void aMalformedRequestDeletesNothing() throws IOException {
        Bucket bucket = newBucket(false, BucketSettings.DEFAULTS);
        bucket.put("a", new byte[1]);
        String url = gateways.url(0) + "/v1/deletes/" + bucket.name();

        for (String rest : List.of(
                "7",
                "null",
                "{}",
                "{\"key\":\"b\",\"ifmatch\":\"x\"}",
                "{\"key\":\"b\",\"version\":\"x\"}",
                "\"b\",".repeat(999) + "\"b\"")) {
            assertThat(gateways.send("POST", url, ROOT, "{\"files\":[\"a\"," + rest + "]}")
                            .status())
                    .as(rest)
                    .isEqualTo(400);
        }
        assertThat(gateways.send("POST", url, ROOT, "{\"files\":[\"a\"]}", "If-Match", "\"x\"")
                        .status())
                .isEqualTo(400);

        assertThat(new String(
                        gateways.send("POST", url, ROOT, "{\"files\":[\"a\",\"b\"]}")
                                .body(),
                        UTF_8))
                .isEqualToIgnoringWhitespace(
                        "{\"deleted\":1,\"failed\":0,\"results\":[{\"key\":\"a\",\"deleted\":true},{\"key\":\"b\",\"deleted\":false}]}");
    }
}
