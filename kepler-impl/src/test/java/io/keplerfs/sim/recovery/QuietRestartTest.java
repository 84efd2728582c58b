package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Restarts simulated nodes as a platform does: at new addresses, one after another, and with code that uses files at once. */
@Isolated
class QuietRestartTest {
    private static final Duration MOMENT = Duration.ofMillis(500);
    private static final byte[] CONTENT = {1};

    private final Logger outages = (Logger) LoggerFactory.getLogger("io.keplerfs.node.OutageLog");
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    @BeforeEach
    void watchLog() {
        logged.start();
        outages.setLevel(Level.WARN);
        outages.addAppender(logged);
    }

    @AfterEach
    void leaveLog() {
        outages.detachAppender(logged);
        outages.setLevel(null);
    }

    private static ClustersApart withFiles(int nodes) {
        ClustersApart world = new ClustersApart(1, List.of(nodes));
        IntStream.range(0, 10).forEach(i -> world.put(world.nodes.get(0), "file" + i, "content"));
        return world;
    }

    private static Bucket firstAfterFullStop(ClustersApart world) {
        world.nodes.forEach(WholeNode::crash);
        WholeNode first = world.nodes.get(0);
        first.start();
        world.until(first::isServing);
        return first.openToApplication().bucket(World.BUCKET);
    }

    private static void assertUnavailable(CompletableFuture<?> call) {
        assertThatThrownBy(() -> call.getNow(null)).hasCauseInstanceOf(UnavailableException.class);
    }

    private static String reason(ClustersApart world) {
        return world.await(world.nodes.get(0).cluster().statusAsync()).health().reason();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void anOldAddressThatSwallowsPacketsIsCalledOnce(int stopped) {
        ClustersApart world = withFiles(3);
        world.nodes.subList(0, stopped).forEach(WholeNode::crash);
        world.pass(Duration.ofSeconds(5));
        world.world.network().unreachableAfter = Duration.ofSeconds(1);
        WholeNode moved = world.nodes.get(0).copyTo(7);

        moved.start();

        assertThat(world.loop.runUntil(moved::isServing, Duration.ofSeconds(2))).isTrue();
        assertThat(moved.isTwin()).isFalse();
    }

    @Test
    void aCloneKeepsCallingWhileTheMembersHearItsOriginal() {
        ClustersApart world = withFiles(3);
        WholeNode clone = world.nodes.get(0).copyTo(7);
        world.world.network().unreachableAfter = Duration.ofSeconds(1);
        world.world.network().cut(clone.machine(), clone.id());
        world.pass(Duration.ofSeconds(3));

        clone.start();
        world.pass(Duration.ofSeconds(5));
        assertThat(clone.isServing()).isFalse();
        world.meet();
        world.until(clone::isServing);

        assertThat(clone.isTwin()).isTrue();
    }

    @Test
    void theFirstCallsWaitForTheNextInstanceAndLaterOnesDoNot() {
        ClustersApart world = withFiles(3);
        Bucket files = firstAfterFullStop(world);
        var calls = CompletableFuture.allOf(
                files.headAsync("file0", GetOptions.defaults()),
                files.putAsync("new", CONTENT),
                files.deleteAsync("file1"));
        world.pass(Duration.ofSeconds(12));
        world.nodes.get(1).start();
        world.await(calls);
        assertThat(logged.list).isEmpty();

        world.nodes.get(1).crash();
        var late = files.headAsync("file0", GetOptions.defaults());
        world.pass(MOMENT);
        assertUnavailable(late);
    }

    @Test
    void aReadWaitsForItsOwnOwnersAlthoughTheNodeIsReady() {
        ClustersApart world = withFiles(5);
        Bucket files = firstAfterFullStop(world);
        var reads = IntStream.range(0, 10)
                .mapToObj(i -> files.headAsync("file" + i, GetOptions.defaults()))
                .toList();
        for (WholeNode node : world.nodes) {
            node.start();
            world.pass(Duration.ofSeconds(5));
        }

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    }

    @Test
    void aNodeThatStaysAloneServesLocalAndFastCallsAndSoonRefusesOthersAtOnce() {
        ClustersApart world = withFiles(3);
        Bucket files = firstAfterFullStop(world);
        var waits = files.putAsync("new", CONTENT);
        var local = files.headAsync("file0", GetOptions.defaults().withConsistency(Consistency.LOCAL));
        var fast = files.putAsync("fast", CONTENT, PutOptions.defaults().withDurability(Durability.FAST));
        world.pass(MOMENT);
        assertThat(CompletableFuture.allOf(local, fast)).isCompleted();
        assertThat(waits).isNotDone();

        world.pass(PutOptions.DEFAULT_TIMEOUT);
        assertUnavailable(waits);
        world.pass(PutOptions.DEFAULT_TIMEOUT);
        var late = files.putAsync("new", CONTENT);
        world.pass(MOMENT);
        assertUnavailable(late);
    }

    @Test
    void aPutWaitsForABucketOfTheSettings() {
        ClustersApart world = withFiles(1);
        EmbeddedCluster cluster = (EmbeddedCluster) world.nodes.get(0).cluster();
        CompletableFuture<Void> created = new CompletableFuture<>();
        cluster.expectBucket("listed", created);
        var put = cluster.bucket("listed").putAsync("new", CONTENT);
        world.pass(MOMENT);

        world.await(cluster.createBucketAsync("listed"));
        created.complete(null);

        assertThat(world.await(put).key()).isEqualTo("new");
    }

    @Test
    void logAndHealthTellWhatIsUnavailableAndWhatAForcedViewHasLost() {
        ClustersApart world = withFiles(5);
        WholeNode first = world.nodes.get(0);
        KeplerCluster cluster = first.openToApplication();
        world.pass(Duration.ofSeconds(3));
        world.nodes.subList(2, 5).forEach(WholeNode::crash);
        world.pass(Duration.ofSeconds(40));
        assertThat(logged.list)
                .singleElement()
                .asString()
                .contains("% of the files are unavailable", "/actuator/kepler/view");
        assertThat(reason(world)).contains("% of the files are unavailable", "/actuator/kepler/view");

        world.await(ClusterAdmin.of(cluster)
                .views()
                .forceAsync(List.of(first.id(), world.nodes.get(1).id())));
        // One of the ten sets of three owners has no survivor.
        String loss = "about ([7-9]|1[0-3])% of the keys had no surviving owner";
        assertThat(reason(world)).containsPattern(loss);
        first.crash();
        first.start();
        world.awaitOne(world.nodes.subList(0, 2));
        assertThat(reason(world)).containsPattern(loss);
        first.life().age(Duration.ofDays(8));
        assertThat(reason(world)).doesNotContain("surviving owner");
    }
}
