package io.keplerfs.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the requests to a target that holds much besides the current copies of one bucket. */
class OldVersionsCostTest {
    private static final int OLD_VERSIONS = 300_000;
    private static final int FILES = 30;

    private HistoryMock server;
    private Target target;

    @BeforeEach
    void start() throws IOException {
        server = new HistoryMock();
        target = Target.s3("offsite", server.url(), "id", "secret")
                .withBucket("copy")
                .withPrefix("shop");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Reading them all would take 300 pages. */
    @Tag("long")
    @ParameterizedTest
    @CsvSource({
        ".kepler/index/head-, 200",
        ".kepler/lease/, 1500",
        ".kepler/buckets/trash/, 2",
        "deleted-, 2",
        "rewritten-, 100000"
    })
    void theRequestsOfAMirrorDoNotGrowWithOldVersions(String start, int versionsOfKey) throws IOException {
        for (int version = 1; version <= OLD_VERSIONS; version++) {
            server.add("shop/" + start + (version - 1) / versionsOfKey, version % versionsOfKey == 0);
        }
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("one", InMemoryNetwork.create())
                .targets(List.of(target))
                .build())) {
            Bucket docs = node.cluster().createBucket("docs");
            ClusterAdmin.of(node.cluster()).mirrors().add("docs", "offsite", MirrorOptions.defaults());
            for (int file = 0; file < FILES; file++) {
                String request = "PUT /copy/shop/file" + file;
                docs.put("file" + file, new byte[1]);
                await().atMost(Duration.ofMinutes(1))
                        .pollInterval(Duration.ofMillis(10))
                        .until(() -> server.requests.contains(request));
            }
        }

        assertThat(server.requests)
                .filteredOn(request -> request.contains("max-keys=1000"))
                .hasSizeLessThan(100);
        assertThat(server.requests)
                .filteredOn(request -> request.contains("version-id-marker"))
                .hasSizeLessThan(5);
        assertThat(server.requests).hasSizeLessThan(100 + 5 * FILES);
    }

    @Test
    void aListingOfTheRootJumpsOverTheOtherBuckets() throws IOException {
        for (int file = 0; file < 20_000; file++) {
            server.add("shop/.kepler/buckets/trash/" + file, false);
        }
        List<String> own = List.of("!", ".kepler/claim", ".kepler/files/a", "a");
        own.forEach(key -> server.add("shop/" + key, false));

        try (TargetLink link = link()) {
            Site site = new S3Site(link, "copy");
            Site.Listing inOrder = next -> next.isEmpty() ? site.listAfter("") : site.list(next);
            for (Site.Listing listing : List.of(inOrder, site::list, site::listVersions, site::listNames)) {
                server.requests.clear();
                List<String> keys = new ArrayList<>();
                Site.forEach(listing, line -> keys.add(line.key()));

                assertThat(keys).isEqualTo(own);
                assertThat(server.requests)
                        .filteredOn(request -> request.contains("token") || request.contains("version-id-marker"))
                        .isEmpty();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "MinIO, 18F7E746EB71838C, list-type=2",
        "SeaweedFS 30GB 4.18, 1, versions=",
        "nginx, 18F7E746EB71838C8F9505BB, versions="
    })
    void onlySeaweedFsIsAskedForVersionsToFindCurrentFiles(String name, String requestId, String parameter)
            throws IOException {
        server.ownHeaders = Map.of("Server", name, "x-amz-request-id", requestId);

        try (TargetLink link = link()) {
            assertThat(new S3Site(link, "copy").list(Optional.empty()).files()).isEmpty();
        }

        assertThat(server.requests).last().asString().contains(parameter);
    }

    @Test
    void aServerThatDatesObjectsOnlyInListingsCostsOneMoreRequest() throws IOException {
        server.add("shop/.kepler/cluster", false);

        try (TargetLink link = link()) {
            assertThat(new S3Site(link, "copy")
                            .read(".kepler/cluster", 1)
                            .orElseThrow()
                            .arrivedAt())
                    .isEqualTo(Instant.EPOCH);
        }

        assertThat(server.requests)
                .filteredOn(request -> request.contains("list-type"))
                .hasSize(1);
    }

    private TargetLink link() {
        return new TargetLink(target, new UnpausedClock(), Thread::new, new Random(1));
    }
}
