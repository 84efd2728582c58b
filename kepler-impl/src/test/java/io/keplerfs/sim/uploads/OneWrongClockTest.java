package io.keplerfs.sim.uploads;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.Variants;
import io.keplerfs.jdbc.SweepReport;
import io.keplerfs.jdbc.VirtualSweeper;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One of three machines has a wrong wall clock. Each has a node, and a sweeper that shares the clock of that node. */
@Tag("long")
@Tag("busy")
class OneWrongClockTest {
    private static final String USED = "documents/used";
    private static final String UNUSED = "documents/42/unused";
    private static final String LATER = "documents/42/later";
    private static final Duration AFTER = Duration.ofSeconds(20);
    private static final Duration KEEP = ofMinutes(1);
    private static final Duration FAR = Duration.ofDays(40);

    private final ClustersApart machines = new ClustersApart(1, List.of(3));
    private final World world = machines.world;
    private final WholeNode right = machines.nodes.get(0);
    private final WholeNode wrong = machines.nodes.get(2);
    private final List<String> rows = new ArrayList<>(List.of(USED));

    @BeforeEach
    void storeAFileThatIsInUse() {
        call(() -> through(right).createBucket("shop").put(USED, new byte[1]));
    }

    @AfterEach
    void endThreads() {
        world.threads.close();
    }

    private KeplerCluster through(WholeNode node) {
        return world.threads.carried(
                node.cluster(),
                (target, method, arguments) ->
                        world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments)));
    }

    private VirtualSweeper sweeperOn(WholeNode node) {
        return new VirtualSweeper(
                through(node),
                "shop/documents/",
                "SELECT file_key FROM document",
                rows::forEach,
                AFTER,
                KEEP,
                () -> Instant.ofEpochMilli(node.life().wallMillis()),
                world.threads::sleep);
    }

    private <T> T call(SimThreads.Work<T> work) {
        CompletableFuture<T> result = world.threads.start(world.outside(), work);
        world.failureOf(result);
        return result.join();
    }

    private FileInfo put(WholeNode node, String key, PutOptions options) {
        return call(() -> through(node).bucket("shop").put(key, new byte[1], options));
    }

    private List<String> in(String bucket, String prefix) {
        Bucket files = through(right).bucket(bucket);
        return call(() -> files.stream(prefix).map(FileInfo::key).toList());
    }

    private List<String> inBucket() {
        return in("shop", "documents/42/");
    }

    private List<String> inTrash() {
        return in("kepler-trash.shop", "documents/42/");
    }

    private SweepReport confirmAfter(Duration time, WholeNode node) {
        world.pass(time.plusSeconds(1));
        return call(sweeperOn(node)::confirm);
    }

    private void orderErasure(WholeNode node) {
        call(() -> {
            sweeperOn(node).orderErasure("documents/42/").end(/* isCommit= */ true);
            return true;
        });
    }

    private void completeErasure() {
        call(sweeperOn(right)::carryOutErasures);
        world.pass(AFTER.plusSeconds(1));
        assertThat(call(sweeperOn(right)::carryOutErasures).openErasures()).isZero();
    }

    private void restartWith(Duration skew) {
        wrong.crash();
        wrong.setSkew(skew);
        wrong.start();
        world.pass(Duration.ofSeconds(10));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anErasureTakesEarlierFilesWithLaterDatesAndTheirVariants(boolean isAhead) {
        wrong.setSkew(isAhead ? FAR : FAR.negated());
        WholeNode writer = isAhead ? wrong : right;
        FileInfo original = put(writer, UNUSED, PutOptions.defaults());
        put(writer, UNUSED + "-no-time", PutOptions.defaults().withVersion(new VersionId(new UUID(7, 7))));
        call(() -> {
            Variants variants = new Variants(through(right), "shop");
            variants.prepare();
            variants.store(original, "small", new byte[1], PutOptions.defaults());
            return true;
        });
        assertThat(in("kepler-trash.shop", Variants.FOLDER)).hasSize(1);

        orderErasure(isAhead ? right : wrong);
        completeErasure();

        assertThat(inBucket()).isEmpty();
        assertThat(inTrash()).isEmpty();
        assertThat(in("kepler-trash.shop", Variants.FOLDER)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anErasureSparesALaterFileWithAnEarlierDate(boolean isAhead) {
        wrong.setSkew(isAhead ? FAR : FAR.negated());
        put(right, UNUSED, PutOptions.defaults());
        orderErasure(isAhead ? wrong : right);
        put(isAhead ? right : wrong, LATER, PutOptions.defaults());

        completeErasure();

        assertThat(inBucket()).containsExactly(LATER);
        assertThat(inTrash()).isEmpty();
    }

    @Test
    void anUploadWithAnEarlierDateDoesNotSaveTheErasedFileOfItsKey() {
        put(right, UNUSED, PutOptions.defaults());
        call(() -> sweeperOn(right).erase("documents/42/"));
        wrong.setSkew(FAR.negated());
        put(wrong, UNUSED, PutOptions.defaults());
        rows.add(UNUSED);

        completeErasure();

        assertThat(inBucket()).containsExactly(UNUSED);
        assertThat(inTrash()).isEmpty();
    }

    @Test
    void aRestartWithAClockThatIsAheadDoesNotShortenTheTimeInTheTrash() {
        put(right, UNUSED, PutOptions.defaults());
        confirmAfter(AFTER, right);
        restartWith(FAR);

        assertThat(confirmAfter(Duration.ZERO, wrong).problem()).isEmpty();
        assertThat(inTrash()).containsExactly(UNUSED);

        confirmAfter(KEEP, wrong);
        assertThat(inTrash()).isEmpty();
    }

    @Test
    void norDoesARestartThatCorrectsAClockThatWasBehind() {
        wrong.setSkew(FAR.negated());
        put(wrong, UNUSED, PutOptions.defaults());
        SweepReport refused = confirmAfter(AFTER, wrong);
        restartWith(Duration.ZERO);

        confirmAfter(Duration.ZERO, right);
        assertThat(inTrash()).containsExactly(UNUSED);
        assertThat(refused.problem().orElseThrow()).contains("Correct the clocks");

        confirmAfter(KEEP, right);
        assertThat(inTrash()).isEmpty();
    }
}
