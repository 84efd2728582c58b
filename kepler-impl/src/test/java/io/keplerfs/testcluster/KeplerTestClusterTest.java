package io.keplerfs.testcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.Member;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.values.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Most tests leave their faults behind, so each one also checks that the extension has undone those of another. */
@KeplerTest
class KeplerTestClusterTest {
    private static final byte[] SMALL = {1};
    private static final byte[] CHUNKED = new byte[140_000];

    /** A call that waited for this timeout would hang the test. */
    private static final PutOptions PATIENT = PutOptions.defaults().withTimeout(Duration.ofHours(1));

    @KeplerBucket("files")
    private Bucket bucket;

    private final KeplerTestCluster cluster;

    KeplerTestClusterTest(KeplerTestCluster cluster) {
        this.cluster = cluster;
    }

    @BeforeEach
    void nothingIsLeftOfEarlierTests() throws Exception {
        assertThat(bucket.list("")).isEmpty();
        assertThat(bucket.partUploads().list("")).isEmpty();
        assertThat(bucket.conflicts().list("")).isEmpty();
        for (int i = 0; i < cluster.size(); i++) {
            assertThat(cluster.node(i).cluster().members())
                    .filteredOn(Member::owner)
                    .hasSize(3);
            through(i).put("probe", SMALL, PutOptions.defaults().withDurability(Durability.ALL));
        }
    }

    private Bucket through(int node) {
        return cluster.node(node).cluster().bucket("files");
    }

    @Test
    void anIsolatedNodeRefusesWithoutWaitingWhileTheBucketGoesOn() throws Exception {
        cluster.isolate(0);

        assertThatThrownBy(() -> through(0).put("a", SMALL, PATIENT)).isInstanceOf(UnavailableException.class);
        assertThatThrownBy(() -> through(0).put("a", CHUNKED, PATIENT)).isInstanceOf(UnavailableException.class);
        assertThatThrownBy(() -> through(0).get("probe")).isInstanceOf(UnavailableException.class);
        bucket.put("a", CHUNKED, PATIENT);
        assertThat(bucket.get("a")).isEqualTo(CHUNKED);

        // This leaves an undelivered write, a conflict and an upload for the extension to remove.
        through(0).put("a", SMALL, PATIENT.withDurability(Durability.FAST));
        bucket.beginParts("b", PATIENT);
    }

    @Test
    void aHealedNodeServesAtOnce() throws Exception {
        cluster.isolate(1);
        bucket.put("a", SMALL);
        assertThatThrownBy(cluster::awaitRedundant).hasMessageContaining("node-1 is isolated. Call heal()");

        cluster.heal();

        assertThat(through(1).get("a")).isEqualTo(SMALL);
    }

    @Test
    void restartedNodesHaveTheirIdsAndTheirFiles() throws Exception {
        NodeId id = cluster.node(0).id();
        Bucket ofFirst = through(0);
        bucket.put("a", CHUNKED, PATIENT.withDurability(Durability.ALL));

        cluster.stop(0);
        assertThat(bucket.get("a")).isEqualTo(CHUNKED);
        cluster.stop(1);
        assertThatThrownBy(() -> bucket.put("b", SMALL, PATIENT)).isInstanceOf(UnavailableException.class);
        cluster.node(2).close();
        assertThatThrownBy(() -> ofFirst.get("a")).hasMessageContaining("node-0 is closed");
        cluster.startNode(0);
        cluster.startNode(1);

        assertThat(cluster.node(0).id()).isEqualTo(id);
        assertThat(ofFirst.get("a")).isEqualTo(CHUNKED);
    }

    @Test
    @Tag("long")
    void aFileSurvivesTheWipeOfEveryNodeInTurn() throws Exception {
        NodeId id = cluster.node(0).id();
        bucket.put("a", CHUNKED);

        for (int i = 0; i < 3; i++) {
            cluster.wipe(i);
        }

        assertThat(cluster.node(0).id()).isNotEqualTo(id);
        assertThat(through(2).get("a")).isEqualTo(CHUNKED);
        cluster.awaitRedundant();
        cluster.isolate(2);
        assertThat(through(2).open("a", GetOptions.local()).readAllBytes()).isEqualTo(CHUNKED);
    }

    @Test
    void aWipeThatWouldDestroyTheClusterIsRefused() throws Exception {
        cluster.stop(0);
        cluster.wipe(0);
        cluster.isolate(2);

        assertThatThrownBy(() -> cluster.wipe(1)).hasMessageContaining("another wiped node lacks its copies");
        assertThatThrownBy(() -> cluster.wipe(3)).hasMessageContaining("has the nodes 0 to 2");
    }

    @Test
    void aPutWhoseAnswerIsLostHappensOnce() throws Exception {
        for (byte[] content : new byte[][] {SMALL, CHUNKED}) {
            String key = "of-" + content.length;
            cluster.loseNextAnswer();
            var lost = catchThrowableOfType(
                    IndeterminateException.class, () -> bucket.put(key, content, PutOptions.ifAbsent()));

            assertThat(bucket.get(key)).isEqualTo(content);
            assertThatThrownBy(() -> bucket.put(key, content, PutOptions.ifAbsent()))
                    .isInstanceOf(PreconditionFailedException.class);
            FileInfo later = bucket.put(
                    key,
                    new byte[2],
                    PutOptions.ifMatch(bucket.find(key).orElseThrow().etag()));
            FileInfo retried =
                    through(1).put(key, content, PutOptions.ifAbsent().retryOf(lost.version()));
            assertThat(retried.version()).isEqualTo(lost.version());
            assertThat(bucket.find(key).orElseThrow().version()).isEqualTo(later.version());
        }
        cluster.loseNextAnswer();
    }

    @Test
    void onlyAPutThatSucceedsLosesItsAnswer() throws Exception {
        Bucket created = cluster.node(2).cluster().createBucketAsync("files").get();
        cluster.loseNextAnswer();

        assertThat(created.putAsync("probe", SMALL, PutOptions.ifAbsent())
                        .handle((file, failure) -> failure)
                        .get())
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(created.putAsync("a", SMALL)
                        .handle((file, failure) -> failure)
                        .get())
                .isInstanceOf(IndeterminateException.class);
        created.putAsync("a", SMALL).get();
        cluster.loseNextAnswer();
    }

    @Test
    void theClusterCanBeAdministered() throws Exception {
        assertThat(ClusterAdmin.of(cluster.cluster()).views().status().settled())
                .isTrue();
    }

    @Test
    @Tag("long")
    void tooFewNodesAreNeverRedundant() throws Exception {
        try (KeplerTestCluster two = KeplerTestCluster.start(2)) {
            assertThatThrownBy(two::awaitRedundant).hasMessageContaining("2 nodes for 3 copies");
            assertThatThrownBy(() -> two.wipe(0)).hasMessageContaining("would not survive");
        }
    }

    @Test
    void aMoveLosesItsAnswerAndRepeatsItself() throws Exception {
        Path source = Files.write(KeplerFileSystems.of(bucket).getPath("/source"), SMALL);
        cluster.loseNextAnswerOfAnyWrite();

        Files.move(source, source.resolveSibling("target"));

        assertThat(bucket.put("next", bucket.get("target")).sizeBytes()).isEqualTo(SMALL.length);
    }

    @Test
    void theLossWaitsForAPutOrAnAppend() throws Exception {
        Path source = Files.write(KeplerFileSystems.of(bucket).getPath("/draft"), SMALL);
        cluster.loseNextAnswer();

        bucket.copy("draft", "backup", PutOptions.defaults());
        bucket.write("index", out -> out.write(SMALL));
        Files.write(source, SMALL, StandardOpenOption.APPEND);
        Files.move(source, source.resolveSibling("final"));

        assertThatThrownBy(() -> bucket.put("draft", SMALL)).isInstanceOf(IndeterminateException.class);
    }

    @Test
    void otherWritesLoseTheirAnswersToo() throws Exception {
        cluster.loseNextAnswer();
        var lost = catchThrowableOfType(IndeterminateException.class, () -> bucket.append("log", SMALL));
        bucket.append("log", SMALL, PutOptions.defaults().retryOf(lost.version()));
        cluster.loseNextAnswerOfAnyWrite();
        assertThatThrownBy(() -> bucket.copy("log", "copy", PutOptions.defaults()))
                .isInstanceOf(IndeterminateException.class);
        cluster.loseNextAnswerOfAnyWrite();
        assertThatThrownBy(() -> bucket.write("written", out -> out.write(SMALL)))
                .isInstanceOf(IndeterminateException.class);

        assertThat(bucket.get("copy")).isEqualTo(SMALL).isEqualTo(bucket.get("written"));
    }
}
