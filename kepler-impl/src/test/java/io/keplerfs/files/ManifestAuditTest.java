package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.chunks;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Conflict;
import io.keplerfs.Durability;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.content.StreamChunker;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks what the weekly audit finds and repairs, and that it harms nothing. Runs whole nodes under virtual time. */
@Tag("long")
@Tag("busy")
class ManifestAuditTest {
    private static void forget(VirtualCluster cluster, int node, ChunkId chunk) {
        cluster.await(cluster.node(node).store().write(tables -> {
            tables.removeReferences(chunk, 100);
            return true;
        }));
    }

    /** References and bytes. */
    private static void lose(VirtualCluster cluster, int node, ChunkId chunk) {
        Store store = cluster.node(node).store();
        forget(cluster, node, chunk);
        cluster.await(store.collect(List.of(chunk)));
        cluster.await(store.purge(Long.MAX_VALUE));
        assertThat(cluster.isLive(node, chunk)).isFalse();
    }

    private static void audit(VirtualCluster cluster) {
        cluster.nodes.forEach(node -> node.process.execute(node.audit::startNow));
        cluster.pass(Duration.ofMillis(10));
        cluster.until(() ->
                cluster.nodes.stream().allMatch(node -> node.audit.progress().state() == JobProgress.State.WAITING));
        cluster.pass(Duration.ofSeconds(5));
    }

    private static long found(VirtualCluster cluster) {
        return cluster.nodes.stream()
                .mapToLong(node -> node.audit.progress().found())
                .sum();
    }

    private static long done(VirtualCluster cluster) {
        return cluster.nodes.stream()
                .mapToLong(node -> node.audit.progress().done())
                .sum();
    }

    private static boolean isWhole(VirtualCluster cluster, ChunkId chunk) {
        for (int node = 1; node <= cluster.nodes.size(); node++) {
            if (!cluster.isLive(node, chunk)
                    || cluster.references(node, chunk).stream().noneMatch(Reference::isLive)) {
                return false;
            }
        }
        return true;
    }

    private static VirtualCluster withFile(byte[] content) {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content);
        cluster.pass(HOUR.plusSeconds(1));
        return cluster;
    }

    private static List<String> warningsOf(Runnable story) {
        return warningsOf("VersionAudit", story);
    }

    private static List<String> warningsOf(String className, Runnable story) {
        Logger logger = (Logger) LoggerFactory.getLogger("io.keplerfs.cluster.repair." + className);
        ListAppender<ILoggingEvent> heard = new ListAppender<>();
        heard.start();
        logger.addAppender(heard);
        try {
            story.run();
        } finally {
            logger.detachAppender(heard);
        }
        return heard.list.stream()
                .filter(event -> event.getLevel() == Level.WARN)
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    @Test
    void referencesThatEveryOwnerHasLostComeBackBeforeTheChunkIsCollected() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(1);
        for (int node = 1; node <= 3; node++) {
            forget(cluster, node, chunk);
        }

        audit(cluster);
        assertThat(isWhole(cluster, chunk)).isTrue();
        assertThat(found(cluster)).isEqualTo(1);

        cluster.pass(DAY.plus(HOUR.multipliedBy(3)));
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.references(node, chunk))
                    .extracting(Reference::state)
                    .containsExactly(Reference.State.REF);
        }
        assertThat(cluster.get(2, "a")).isEqualTo(content(1));
    }

    @Test
    void withoutTheAuditSuchAChunkIsCollected() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(1);
        cluster.nodes.forEach(node -> node.process.execute(node.audit::pause));
        for (int node = 1; node <= 3; node++) {
            forget(cluster, node, chunk);
        }

        cluster.pass(HOUR.multipliedBy(2));

        assertThat(cluster.isLive(1, chunk) || cluster.isLive(2, chunk) || cluster.isLive(3, chunk))
                .isFalse();
    }

    @Test
    void itBeginsByItselfOnceAWeek() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(1);
        lose(cluster, 2, chunk);

        cluster.pass(VirtualCluster.AGES.audit().plus(HOUR));

        assertThat(isWhole(cluster, chunk)).isTrue();
        assertThat(cluster.node(1).audit.progress().lastFinished()).isPresent();
    }

    @Test
    void anOwnerThatLostTheBytesGetsThemAgain() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(2);
        lose(cluster, 1, chunk);
        lose(cluster, 3, chunk);

        audit(cluster);

        assertThat(isWhole(cluster, chunk)).isTrue();
    }

    @Test
    void aChunkInTheTrashOfEveryOwnerIsRestored() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(0);
        for (int node = 1; node <= 3; node++) {
            forget(cluster, node, chunk);
            cluster.await(cluster.node(node).store().collect(List.of(chunk)));
        }

        assertThat(warningsOf(() -> audit(cluster))).isEmpty();

        assertThat(isWhole(cluster, chunk)).isTrue();
    }

    @Test
    void aChunkThatNoNodeHasIsReportedAndTheRestStays() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(2);
        for (int node = 1; node <= 3; node++) {
            lose(cluster, node, chunk);
        }

        List<String> warnings = warningsOf(() -> audit(cluster));

        assertThat(warnings)
                .singleElement()
                .satisfies(line -> assertThat(line).contains("1 chunks of files/a ", "on no node", chunk.toString()));
        assertThat(found(cluster)).isEqualTo(1);
        assertThat(isWhole(cluster, chunks(content(1)).get(0))).isTrue();
        assertThat(cluster.look(1, Store.Snapshot::queued))
                .as("no task that can never succeed")
                .isZero();
    }

    @Test
    void aChunkThatASilentNodeMayHaveIsNotCalledLost() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(2);
        lose(cluster, 1, chunk);
        lose(cluster, 2, chunk);
        NodeId silent = cluster.node(3).id();
        cluster.network.courier((from, to, kind) -> kind == MessageKind.AUDIT && to.equals(silent) ? Courier.LOST : 0);

        assertThat(warningsOf(() -> {
                    cluster.node(1).process.execute(cluster.node(1).audit::startNow);
                    cluster.node(2).process.execute(cluster.node(2).audit::startNow);
                    cluster.pass(Duration.ofMinutes(1));
                }))
                .isEmpty();
    }

    @Test
    void aChunkWhoseOwnerIsSilentIsCalledUnchecked() {
        VirtualCluster cluster = withFile(content(1));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.AUDIT && !to.equals(from) ? Courier.LOST : 0);

        assertThat(warningsOf("ManifestAudit", () -> {
                    cluster.nodes.forEach(node -> node.process.execute(node.audit::startNow));
                    cluster.pass(Duration.ofMinutes(1));
                }))
                .singleElement()
                .asString()
                .contains(chunks(content(1)).size() + " chunks could not be checked on every owner");
    }

    @Test
    void aReleasedReferenceThatItsFileNeedsIsReported() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(0);
        Reference reference = cluster.references(2, chunk).get(0);
        cluster.await(cluster.node(2)
                .store()
                .write(tables -> tables.release(reference.pin().upload(), 100)));

        assertThat(warningsOf(() -> audit(cluster)))
                .singleElement()
                .satisfies(line -> assertThat(line).contains("count as dropped", "files/a"));
    }

    @Test
    void indexChunksAndTheChunksTheyListAreAudited() {
        byte[] large = new byte[(StreamChunker.MOST_DIRECT_IDS + 5) * VirtualCluster.CHUNK];
        new Random(3).nextBytes(large);
        VirtualCluster cluster = withFile(large);
        List<ChunkId> data = chunks(large);
        byte[] ids = new byte[3 * ChunkId.BYTES];
        for (int i = 0; i < 3; i++) {
            System.arraycopy(data.get(9 + i).bytes(), 0, ids, i * ChunkId.BYTES, ChunkId.BYTES);
        }
        ChunkId index = ChunkId.of(ByteBuffer.wrap(ids));
        lose(cluster, 1, index);
        lose(cluster, 2, index);
        lose(cluster, 3, data.get(700));

        audit(cluster);

        assertThat(found(cluster)).isEqualTo(2);
        assertThat(isWhole(cluster, index)).isTrue();
        assertThat(isWhole(cluster, data.get(700))).isTrue();
    }

    @Test
    void theLoserOfAConflictIsAuditedToo() {
        VirtualCluster cluster = new VirtualCluster(3);
        NodeId first = cluster.node(1).id();
        cluster.network.courier((from, to, kind) -> from.equals(first) != to.equals(first) ? Courier.LOST : 0);
        cluster.await(cluster.putLater(1, "a", content(1), PutOptions.defaults().withDurability(Durability.FAST)));
        cluster.pass(Duration.ofSeconds(1));
        cluster.put(2, "a", content(2));
        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(HOUR.multipliedBy(3));
        List<Conflict> conflicts = cluster.await(
                        cluster.node(2).bucket().conflicts().listPageAsync(ListOptions.prefix("")))
                .conflicts();
        assertThat(conflicts).hasSize(1);
        ChunkId chunk = chunks(content(1)).get(0);
        for (int node = 1; node <= 3; node++) {
            forget(cluster, node, chunk);
        }

        audit(cluster);

        assertThat(isWhole(cluster, chunk)).isTrue();
    }

    @Test
    void aCompleteClusterIsLeftUnchanged() {
        VirtualCluster cluster = withFile(content(1));
        cluster.put(2, "b", content(2));
        cluster.delete(3, "b");
        cluster.pass(HOUR.dividedBy(2));
        List<List<Reference>> before = everyReference(cluster);
        long live = cluster.liveBytes();

        audit(cluster);

        assertThat(everyReference(cluster))
                .usingRecursiveComparison()
                .ignoringFields("sinceMillis")
                .isEqualTo(before);
        assertThat(cluster.liveBytes()).isEqualTo(live);
        assertThat(found(cluster)).isZero();
    }

    private static List<List<Reference>> everyReference(VirtualCluster cluster) {
        List<List<Reference>> all = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            all.add(cluster.look(node, tables -> tables.referencesAfter(null, 1000)));
        }
        return all;
    }

    /** A hint of the audit arrives a day late, when the version was replaced and released everywhere. */
    @Test
    void aHintOfTheAuditThatArrivesAfterTheReleaseAddsNothing() {
        VirtualCluster cluster = withFile(content(1));
        for (ChunkId chunk : chunks(content(1))) {
            lose(cluster, 3, chunk);
        }
        NodeId third = cluster.node(3).id();
        cluster.network.courier((from, to, kind) -> (kind == MessageKind.PIN || VirtualCluster.carriesChunk(kind))
                        && to.equals(third)
                        && !from.equals(third)
                ? Courier.LOST
                : 0);
        audit(cluster);
        assertThat(found(cluster)).isEqualTo(4);
        cluster.put(1, "a", content(2));
        cluster.pass(HOUR.multipliedBy(2));
        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(HOUR.multipliedBy(3));
        assertThat(cluster.references(3, chunks(content(1)).get(0))).noneMatch(Reference::isLive);

        cluster.pass(DAY.multipliedBy(4));

        assertThat(cluster.liveBytes()).isEqualTo(3 * content(2).length);
        assertThat(cluster.trashBytes()).isZero();
        assertThat(cluster.references(3, chunks(content(1)).get(0))).isEmpty();
    }

    @Test
    void oneOwnerAuditsEachVersionAndContinuesAfterARestart() {
        VirtualCluster cluster = new VirtualCluster(3);
        int files = 700;
        for (int i = 0; i < files; i += 50) {
            List<java.util.concurrent.CompletableFuture<?>> puts = new ArrayList<>();
            for (int j = i; j < i + 50; j++) {
                puts.add(cluster.putLater(1 + j % 3, "file-" + j, content(j)));
            }
            puts.forEach(cluster::await);
        }
        cluster.pass(HOUR.plusSeconds(1));
        cluster.nodes.forEach(node -> node.process.execute(node.audit::startNow));
        VirtualCluster.Node second = cluster.node(2);
        cluster.until(() -> second.audit.progress().done() > 0);
        long done = second.audit.progress().done();
        cluster.pass(Duration.ofMillis(20));
        assertThat(second.audit.progress().state()).isEqualTo(JobProgress.State.RUNNING);

        second.crash();
        cluster.pass(Duration.ofSeconds(1));
        second.restart();
        cluster.until(() -> second.audit != null && second.audit.progress().done() > 0);
        assertThat(second.audit.progress().done()).as("goes on").isGreaterThanOrEqualTo(done);
        cluster.until(() ->
                cluster.nodes.stream().allMatch(node -> node.audit.progress().state() == JobProgress.State.WAITING));

        assertThat(done(cluster)).isEqualTo(files);
        assertThat(found(cluster)).isZero();
    }

    @Test
    void aPausedRoundGoesOnWhenItIsResumed() {
        VirtualCluster cluster = withFile(content(1));
        ChunkId chunk = chunks(content(1)).get(2);
        lose(cluster, 2, chunk);
        for (VirtualCluster.Node node : cluster.nodes) {
            node.process.execute(() -> {
                node.audit.startNow();
                node.audit.pause();
            });
        }
        cluster.pass(Duration.ofSeconds(10));
        assertThat(cluster.node(1).audit.progress().state()).isEqualTo(JobProgress.State.PAUSED);
        assertThat(isWhole(cluster, chunk)).isFalse();

        cluster.nodes.forEach(node -> node.process.execute(node.audit::resume));
        cluster.pass(Duration.ofSeconds(10));

        assertThat(isWhole(cluster, chunk)).isTrue();
    }

    private static void restartWith(VirtualCluster cluster, VirtualCluster.Node node, byte[] setting) {
        cluster.await(node.store().write(tables -> {
            tables.putSetting("audit", setting);
            return true;
        }));
        node.crash();
        node.restart();
        cluster.pass(Duration.ofMinutes(2));
    }

    @Test
    void aRoundThatBeganWithAClockAYearAheadDoesNotDelayTheNextOne() {
        VirtualCluster cluster = withFile(content(3));
        VirtualCluster.Node node = cluster.node(1);
        long ahead = node.process.wallMillis() + Duration.ofDays(365).toMillis();
        WireWriter round =
                new WireWriter().int64(ahead).int64(ahead).bool(false).bool(false);
        for (int count = 0; count < 5; count++) {
            round.int64(0);
        }

        restartWith(cluster, node, round.toBytes());

        assertThat(node.audit.progress().lastFinished())
                .hasValueSatisfying(ended -> assertThat(ended.toEpochMilli()).isLessThan(ahead));
    }

    @Test
    void unreadableProgressRestartsTheAudit() {
        VirtualCluster cluster = withFile(content(3));
        VirtualCluster.Node node = cluster.node(1);

        restartWith(cluster, node, new byte[] {1, 2, 3});
        node.process.execute(node.audit::startNow);
        cluster.pass(Duration.ofMinutes(2));

        assertThat(node.audit.progress().lastFinished()).isPresent();
    }
}
