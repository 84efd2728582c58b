package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.MissingFiles;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.RegisterKey;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A forced view loses the record of a bucket, and the chunks of some of its files. */
@Tag("long")
@Tag("busy")
class LostBucketTest {
    private static final String BUCKET = "other";

    private final Simulation run = new Simulation(Plan.quiet(1).nodes(5));
    private final World world = run.world;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOperatorCreatesTheBucketAgainOnlyIfItsLossIsExcused(boolean isExcused) {
        run.bootstrap();
        putFiles();
        List<WholeNode> lost = ownersOf(BucketRecord.registerOf(BUCKET));
        world.nodes(node -> !lost.contains(node)).forEach(this::dropCopyOfRecord);
        if (isExcused) {
            run.losses.lose(lost);
        }
        lost.forEach(world::wipe);
        run.owners().forEach(WholeNode::start);
        forceView();
        assertThat(missingFiles()).isNotEmpty();

        world.failureOf(run.operator.deleteMissingFiles(BUCKET::equals, run.losses::isBucketForgotten));
        world.pass(Duration.ofSeconds(30));

        assertThat(missingFiles().isEmpty()).isEqualTo(isExcused);
    }

    private void putFiles() {
        run.files.insist("no bucket", () -> world.call(world.someNode(), cluster -> cluster.createBucketAsync(BUCKET)));
        for (int number = 0; number < 30; number++) {
            String key = "file " + number;
            byte[] content = new byte[3 * WholeNode.CHUNK];
            new Random(number).nextBytes(content);
            run.files.insist(
                    "no put",
                    () -> world.call(
                            world.someNode(), cluster -> cluster.bucket(BUCKET).putAsync(key, content)));
        }
        world.pass(Duration.ofSeconds(5));
    }

    private List<WholeNode> ownersOf(RegisterKey key) {
        var ring = world.someNode().ownership().current().ring();
        return world.nodes(
                node -> ring.owners(ring.partitionOf(key.bucket(), key.shard())).contains(node.id()));
    }

    /** A member that has just joined has files, but no copy yet. */
    private void dropCopyOfRecord(WholeNode node) {
        node.crash();
        node.diskContent.alter(tables -> tables.removeRegister(BucketRecord.registerOf(BUCKET)));
    }

    private void forceView() {
        world.pass(Duration.ofSeconds(40));
        var survivors = run.owners().stream().map(WholeNode::id).toList();
        run.files.insist(
                "no forced view",
                () -> world.call(
                        world.someNode(), cluster -> cluster.admin().views().forceAsync(survivors)));
        world.pass(Duration.ofMinutes(1));
    }

    private List<MissingFiles.File> missingFiles() {
        MissingFiles missing = run.files.insist(
                "no list",
                () -> world.call(
                        world.someNode(), cluster -> cluster.admin().repair().missingFilesAsync("", 100)));
        return missing.files();
    }
}
