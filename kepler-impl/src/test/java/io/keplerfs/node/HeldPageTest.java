package io.keplerfs.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.ChangePage;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cluster.register.FeedWakeups;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.work.FeedQuery;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node holds an empty page of the change feed for a remote client, and one of the two leaves. */
@Tag("long")
class HeldPageTest {
    private KeplerNode node;
    private KeplerCluster remote;
    private FeedQuery waits;
    private CompletableFuture<ChangePage> held;

    @BeforeEach
    void hold(@TempDir Path directory) throws IOException {
        node = KeplerNode.start(KeplerOptions.local("a", directory).httpPort(0).build());
        remote = KeplerCluster.connect(node.httpUri().orElseThrow().toString());
        Bucket bucket = remote.createBucket("quiet");
        String cursor = bucket.changePage(Optional.empty()).cursor();
        waits = new FeedQuery(Optional.of(cursor), FeedQuery.ALL, true);
        held = ((InnerBucket) bucket).changePageAsync(waits);
        await().until(() -> metrics().contains("kepler_http_requests_in_flight 2"));
    }

    @AfterEach
    void close() {
        remote.close();
        node.close();
    }

    private String metrics() throws IOException {
        try (InputStream in =
                node.httpUri().orElseThrow().resolve("/metrics").toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    /** A node cuts off the calls that do not end while it closes. */
    @Test
    void aNodeThatClosesAnswersItsHeldCalls() throws Exception {
        CompletableFuture<ChangePage> embedded = ((InnerBucket) node.cluster().bucket("quiet")).changePageAsync(waits);
        node.close();

        assertThat(held.get(30, SECONDS).changes()).isEmpty();
        assertThat(embedded.get(30, SECONDS).changes()).isEmpty();
    }

    /** A client has 64 threads for all other async calls. */
    @Test
    void heldCallsLeaveTheThreadsOfAClientToOtherCalls() {
        Bucket bucket = remote.bucket("quiet");
        List<CompletableFuture<ChangePage>> many = Stream.generate(() -> ((InnerBucket) bucket).changePageAsync(waits))
                .limit(70)
                .toList();

        await().atMost(30, SECONDS).until(() -> metrics().contains("kepler_http_requests_in_flight 72"));
        many.forEach(call -> call.cancel(false));
    }

    @Test
    void aCancelledCallGivesUpItsConnection() throws IOException {
        held.cancel(false);

        Pattern ended = Pattern.compile("kepler_http_request_seconds_total\\{route=\"/v1/changes/.*} (.*)");

        await().atMost(30, SECONDS).until(() -> metrics().contains("kepler_http_requests_in_flight 1"));
        assertThat(ended.matcher(metrics())
                        .results()
                        .mapToDouble(line -> Double.parseDouble(line.group(1)))
                        .sum())
                .as("the node has not held the page to its end")
                .isPositive()
                .isLessThan((double) FeedWakeups.LONGEST_WAIT.toSeconds());
    }
}
