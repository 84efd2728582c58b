package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.ContentGenerator;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.MemberState;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The disk of one node hangs, or fails for good. Two healthy owners are left. */
@Tag("long")
class HangingDiskTest {
    private static final Duration NOTICED_WITHIN = Duration.ofSeconds(30);

    private final ClustersApart apart = new ClustersApart(7, List.of(World.REPLICATION));
    private final World world = apart.world;
    private final WholeNode affected = world.nodes.get(0);
    private final List<WholeNode> healthy = world.nodes.subList(1, world.nodes.size());

    @BeforeEach
    void startCluster() {
        // By then a node has reserved a minute of time for its writes.
        world.loop.runUntil(() -> false, Duration.ofMinutes(2));
    }

    private void until(BooleanSupplier condition, Duration limit) {
        assertThat(world.loop.runUntil(condition, limit)).isTrue();
    }

    private <T> T await(CompletableFuture<T> call, Duration limit) {
        until(call::isDone, limit);
        return call.join();
    }

    private static Bucket bucket(WholeNode node) {
        return node.cluster().bucket(World.BUCKET);
    }

    private static byte[] content(int seed) {
        byte[] content = new byte[20 * WholeNode.CHUNK];
        new Random(seed).nextBytes(content);
        return content;
    }

    private static CompletableFuture<FileInfo> put(WholeNode node, String key, byte[] content) {
        return bucket(node).putAsync(key, content, PutOptions.defaults());
    }

    private byte[] get(WholeNode node, String key, Duration limit) {
        FileSnapshot file = await(bucket(node).snapshotAsync(key, GetOptions.defaults()), limit);
        return await(file.readAsync(0, (int) file.info().sizeBytes()), limit);
    }

    private boolean isDeadForOthers() {
        return healthy.stream()
                .allMatch(node -> world.membership().members(node.id()).stream()
                        .anyMatch(member -> member.id().equals(affected.id()) && member.state() == MemberState.DEAD));
    }

    @Test
    void putsAndReadsGoOnThroughEveryNode() {
        byte[] before = content(1);
        await(put(affected, "before", before), Duration.ofSeconds(10));
        affected.diskFaults.hangs = true;

        for (WholeNode node : world.nodes) {
            byte[] content = content(2);
            await(put(node, "during", content), NOTICED_WITHIN);
            assertThat(get(node, "during", Duration.ofSeconds(10))).isEqualTo(content);
            assertThat(get(node, "before", Duration.ofSeconds(10))).isEqualTo(before);
        }
        // Nobody waits for the disk any more.
        await(put(affected, "later", before), Duration.ofSeconds(1));
        assertThat(get(affected, "later", Duration.ofSeconds(1))).isEqualTo(before);
    }

    @Test
    void theNodeIsDeadForTheOthersUntilItsDiskAnswers() {
        affected.diskFaults.hangs = true;
        until(this::isDeadForOthers, NOTICED_WITHIN);

        affected.diskFaults.hangs = false;

        until(() -> !isDeadForOthers() && ClustersApart.isOne(world.nodes), Duration.ofMinutes(5));
        byte[] content = content(3);
        await(put(affected, "after", content), Duration.ofSeconds(10));
        until(
                () -> ContentGenerator.chunksOf(content).stream()
                        .allMatch(chunk -> affected.diskContent.files.containsKey(chunk)),
                Duration.ofMinutes(1));
    }

    @Test
    void whatNeedsThisDiskFailsInsteadOfWaiting() {
        affected.diskFaults.hangs = true;

        CompletableFuture<FileInfo> fast = bucket(affected)
                .putAsync("fast", content(4), PutOptions.defaults().withDurability(Durability.FAST));
        until(fast::isDone, NOTICED_WITHIN);
        assertThat(fast).isCompletedExceptionally();

        // The node may not write beyond the time that it has reserved on its disk.
        world.loop.runUntil(() -> false, Duration.ofMinutes(2));
        CompletableFuture<FileInfo> late = put(affected, "late", content(5));
        until(late::isDone, NOTICED_WITHIN);
        assertThat(late).isCompletedExceptionally();
    }

    private void failDisk() {
        affected.diskFaults.commitError = 1;
        until(affected::hasFailedDisk, Duration.ofSeconds(10));
    }

    @Test
    void aNodeWithAFailedDiskIsDeadForTheOthersUntilItRestarts() {
        failDisk();
        until(this::isDeadForOthers, NOTICED_WITHIN);

        affected.diskFaults.commitError = 0;
        affected.crash();
        affected.start();

        until(() -> !isDeadForOthers() && ClustersApart.isOne(world.nodes), Duration.ofMinutes(5));
    }

    @Test
    void callsFailAtOnceWhenAnotherNodeStopsAfterADiskHasFailed() {
        await(put(affected, "file", content(6)), Duration.ofSeconds(10));
        failDisk();
        healthy.get(0).crash();

        CompletableFuture<FileSnapshot> read = bucket(healthy.get(1)).snapshotAsync("file", GetOptions.defaults());
        until(read::isDone, Duration.ofSeconds(3));
        assertThat(read).isCompletedExceptionally();
    }
}
