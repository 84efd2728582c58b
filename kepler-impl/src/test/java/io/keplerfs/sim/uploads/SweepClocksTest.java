package io.keplerfs.sim.uploads;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A sweeper shares the wall clock of its embedded node. While that clock is wrong, nothing may go early. */
@Tag("busy")
class SweepClocksTest {
    private static final String USED = "documents/used";
    private static final String UNUSED = "documents/unused";
    private static final Duration AFTER = ofMinutes(1);
    private static final Duration KEEP = ofMinutes(2);
    private static final Duration FAR = Duration.ofDays(40);

    private final World world = new World(1);
    private final WholeNode node = world.newNode(true);
    private Bucket files;
    private Bucket trash;
    private VirtualSweeper sweeper;

    @BeforeEach
    void startNode() {
        node.start();
        world.require(() -> node.ownership() != null, ofMinutes(1), "the node founds no cluster");
        KeplerCluster cluster = world.threads.carried(
                node.cluster(),
                (target, method, arguments) ->
                        world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments)));
        files = call(() -> cluster.createBucket("files"));
        trash = cluster.bucket("kepler-trash.files");
        sweeper = new VirtualSweeper(
                cluster,
                "files/documents/",
                "SELECT file_key FROM document",
                keys -> List.of(USED).forEach(keys),
                AFTER,
                KEEP,
                () -> Instant.ofEpochMilli(node.life().wallMillis()),
                world.threads::sleep);
        call(() -> {
            files.put(USED, new byte[1]);
            files.put(UNUSED, new byte[1]);
            sweeper.addToLedger(List.of(UNUSED));
            return true;
        });
    }

    @AfterEach
    void endThreads() {
        world.threads.close();
    }

    private <T> T call(SimThreads.Work<T> work) {
        CompletableFuture<T> result = world.threads.start(world.outside(), work);
        world.failureOf(result);
        return result.join();
    }

    private List<String> in(Bucket bucket) {
        return call(() -> bucket.stream("documents/").map(FileInfo::key).toList());
    }

    private void sweepAfter(Duration time) {
        world.pass(time.plusSeconds(1));
        call(sweeper::sweep);
    }

    @Test
    void aClockThatIsAheadNeitherMovesNorDeletesAFileEarly() {
        node.setSkew(FAR);
        sweepAfter(Duration.ZERO);
        assertThat(in(files)).containsExactly(UNUSED, USED);

        sweepAfter(AFTER);
        node.setSkew(FAR.multipliedBy(2));
        sweepAfter(Duration.ZERO);
        assertThat(in(trash)).containsExactly(UNUSED);

        sweepAfter(KEEP);
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void aFileThatAClockThatIsBehindHasDatedStaysInTheTrashForItsTime() {
        node.setSkew(FAR.negated());
        call(() -> files.put(UNUSED, new byte[1]));
        sweepAfter(AFTER);
        node.setSkew(Duration.ZERO);

        sweepAfter(Duration.ZERO);
        assertThat(in(trash)).containsExactly(UNUSED);

        sweepAfter(KEEP);
        assertThat(in(trash)).isEmpty();
    }

    @Test
    void anErasureWaitsForOpenTransactionsAlthoughTheClockJumps() {
        call(() -> sweeper.erase(UNUSED));
        node.setSkew(FAR);

        sweepAfter(Duration.ZERO);
        assertThat(in(trash)).containsExactly(UNUSED);

        sweepAfter(AFTER);
        assertThat(in(trash)).isEmpty();
    }
}
