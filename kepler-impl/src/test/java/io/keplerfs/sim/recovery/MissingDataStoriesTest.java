package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NodeHealth;
import io.keplerfs.PartUpload;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.sim.whole.ChangingOwners;
import io.keplerfs.sim.whole.TroubledStore;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loses the last replica of chunks in many ways. The cluster must say so until the chunks return or their files are gone. */
@Tag("long")
class MissingDataStoriesTest {
    private static final String WARNING = "data is missing";
    private static final Duration PROMPTLY = Duration.ofSeconds(30);

    private final World world = new World(1);
    private final Set<String> keys = new TreeSet<>();
    private int replication = World.REPLICATION;
    /** Whether nodes that are added make no copies. */
    private boolean pausesCopies;

    @Test
    void aDrainingNodeThatIsEvictedWithTheOnlyReplicasIsMissedUntilItReturns() {
        start(1);
        putFiles(12);
        pausesCopies = true;
        await(admin(0).repair().pauseAsync(RepairJob.QUEUE, List.of()));
        for (int i = 0; i < 3; i++) {
            add();
        }
        await(admin(1).views().drainAsync(node(0).id()));
        world.pass(Duration.ofSeconds(10));
        node(0).crash();
        evict(0, 1);
        await(admin(1).repair().resumeAsync(RepairJob.QUEUE, List.of()));

        neverRedundantFor(Duration.ofSeconds(40), 1);
        assertReported(1, keys);

        node(0).start();
        within(Duration.ofMinutes(2), () -> obstacle(1).isEmpty());
        assertReported(1, Set.of());
        assertThat(unreadable(1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aViewThatIsForcedAfterAllOwnersOfChunksAreLostListsTheFilesThatKeptTheirManifests(int replicas) {
        replication = replicas;
        start(5);
        putFiles(30);
        IntStream.of(0, 1, 2).forEach(lost -> world.wipe(node(lost)));
        force(3);
        // The record of the bucket may be lost too.
        await(node(3).cluster().createBucketAsync(World.BUCKET));
        world.pass(PROMPTLY);

        Set<String> listed = listed(3);
        assertThat(listed).isNotEmpty().isEqualTo(unreadable(3));
        assertReported(3, listed);
    }

    @Test
    void withOneReplicaAReplacedDiskIsMissedAcrossRestartsMovesAndDrainsUntilTheFilesAreDeletedOrReplaced() {
        replication = 1;
        start(4);
        putFiles(20);
        WholeNode lost = world.anyOf(world.nodes(node -> !node.equals(node(0)) && !ownsBuckets(node)));
        world.wipe(lost);
        force(0);
        add();
        world.pass(PROMPTLY);
        Set<String> listed = listed(0);
        assertThat(listed).isNotEmpty();

        world.nodes(WholeNode::isUp).forEach(WholeNode::crash);
        node(0).start();
        world.pass(PROMPTLY);
        assertThat(health(0).reason()).contains(WARNING);
        world.nodes.forEach(WholeNode::start);
        world.pass(PROMPTLY);
        assertReported(0, listed);

        add();
        world.pass(PROMPTLY);
        assertReported(5, listed);
        await(admin(5).views().drainAsync(node(0).id()));
        awaitSettled(5, 4);
        world.pass(PROMPTLY);
        assertReported(5, listed);
        assertThat(unreadable(5)).isEqualTo(listed);

        List<String> each = List.copyOf(listed);
        await(files(5).putAsync(each.get(0), content(99, 2)));
        each.stream().skip(1).forEach(key -> await(files(5).deleteAsync(key, DeleteOptions.defaults())));
        world.pass(PROMPTLY);
        assertReported(5, Set.of());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aScrubThatFindsEveryReplicaDamagedReportsAllFilesThatShareTheChunk(int replicas) {
        replication = replicas;
        start(3);
        putFiles(3);
        put("copy", content(1, 3));
        rotEverywhere(firstChunk(content(1, 3)));

        scrub();
        assertReported(0, Set.of("file 1", "copy"));

        put("same content", content(1, 3));
        world.pass(PROMPTLY);
        assertReported(0, Set.of());
    }

    @Test
    void aReadFindsAReplicaThatHasMovedToANodeWhichItHadAskedAlready() {
        start(3);
        byte[] content = content(1, 1);
        ChunkId chunk = firstChunk(content);
        put("moving", content);
        await(admin(0).repair().pauseAsync(RepairJob.QUEUE, List.of()));
        rotEverywhere(chunk);
        world.network().gate = (from, to, kind) -> {
            if (!from.equals(to) && ChangingOwners.isOneOf(kind, MessageKind.CHUNK_GET)) {
                var unused = node(0).store().writeChunk(chunk, ByteBuffer.wrap(content));
            }
            return false;
        };

        assertThat(unreadable(0)).isEmpty();
    }

    @Test
    void aReadThatFindsNoReplicaRaisesTheAlarm() {
        start(3);
        putFiles(3);
        rotEverywhere(firstChunk(content(2, 3)));

        assertThat(unreadable(1)).containsExactly("file 2");

        assertThat(obstacle(0)).isNotEmpty();
        world.pass(Duration.ofSeconds(2));
        assertReported(0, Set.of("file 2"));
    }

    @Test
    void aChunkFileThatTheStoreFindsLostIsReportedWithoutAnyRead() {
        start(1);
        putFiles(2);
        node(0).crash();
        node(0).storeWrapper = CountingQuarantine::new;
        node(0).start();
        world.pass(PROMPTLY);
        ChunkId chunk = firstChunk(content(0, 3));
        rotEverywhere(chunk);

        assertThat(world.failureOf(node(0).store().readChunk(chunk, 0, ByteBuffer.allocate(0), true)))
                .isPresent();
        world.pass(PROMPTLY);

        assertReported(0, Set.of("file 0"));
    }

    @Test
    void aClusterIsNotRedundantWhileAnOwnerHasANeededChunkInQuarantine() {
        start(3);
        putFiles(2);
        node(0).crash();
        node(0).storeWrapper = CountingQuarantine::new;
        node(0).start();
        within(Duration.ofMinutes(5), () -> obstacle(1).isEmpty());

        for (int file = 0; file < 2; file++) {
            ChunkId chunk = firstChunk(content(file, 3));
            assertThat(node(0).diskContent.rot(chunk, 0)).isPresent();
            assertThat(world.failureOf(node(0).store().readChunk(chunk, 0, ByteBuffer.allocate(0), true)))
                    .isPresent();

            within(Duration.ofMinutes(5), () -> obstacle(1).isEmpty());

            assertThat(world.failureOf(node(0).store().readChunk(chunk, 0, ByteBuffer.allocate(0), true)))
                    .isEmpty();
        }
    }

    @Test
    void damageThatWasRepairedLongAgoRaisesNoAlarm() {
        start(3);
        putFiles(1);
        node(0).crash();
        node(0).storeWrapper = CountingQuarantine::new;
        node(0).start();
        within(Duration.ofMinutes(5), () -> obstacle(1).isEmpty());
        ChunkId chunk = firstChunk(content(0, 3));
        assertThat(node(0).diskContent.rot(chunk, 0)).isPresent();
        assertThat(world.failureOf(node(0).store().readChunk(chunk, 0, ByteBuffer.allocate(0), true)))
                .isPresent();

        world.pass(Duration.ofMinutes(15));

        assertThat(obstacle(1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLargeFileIsReportedIfItLosesAnIndexChunkOrAChunkThatOneLists(boolean losesIndex) {
        start(1);
        byte[] large = content(7, 2100);
        put("large", large);
        Set<ChunkId> index = new TreeSet<>(node(0).diskContent.files.keySet());
        IntStream.range(0, 2100)
                .forEach(at -> index.remove(ChunkId.of(ByteBuffer.wrap(large, at * WholeNode.CHUNK, WholeNode.CHUNK))));
        assertThat(index).isNotEmpty();
        rotEverywhere(losesIndex ? index.iterator().next() : firstChunk(large));

        assertThat(unreadable(0)).containsExactly("large");
        world.pass(PROMPTLY);

        assertReported(0, Set.of("large"));
    }

    @Test
    void anOlderVersionIsReportedWithItsIdUntilThatVersionIsDeleted() {
        start(3);
        await(node(0).cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
        VersionId older = await(files(0).putAsync("report", content(1, 2))).version();
        put("report", content(2, 2));
        rotEverywhere(firstChunk(content(1, 2)));

        scrub();
        assertThat(page(0, "").files())
                .containsExactly(new MissingFiles.File(
                        World.BUCKET, "report", List.of(older), "no node has some chunks of an older version"));

        await(files(0).versions().deleteAsync("report", older, DeleteOptions.defaults()));
        world.pass(PROMPTLY);
        assertReported(0, Set.of());
    }

    @Test
    void aFileWhoseRowIsDamagedOnEveryOwnerIsInTheSameList() {
        start(3);
        putFiles(4);
        put("small", new byte[10]);
        IntStream.range(0, 4).forEach(seed -> rotEverywhere(firstChunk(content(seed, 3))));
        scrub();
        for (WholeNode node : world.nodes) {
            node.crash();
            node.storeWrapper = disk -> {
                TroubledStore store = new TroubledStore(node, disk);
                store.damage("small");
                return store;
            };
            node.start();
        }

        within(
                Duration.ofMinutes(5),
                () -> world.running(node -> true).size() == 3 && listed(0).size() == 5);
        world.pass(PROMPTLY);
        assertReported(0, keys);

        keys.forEach(key -> await(files(0).deleteAsync(key, DeleteOptions.defaults())));
        world.pass(PROMPTLY);
        assertReported(0, Set.of());
    }

    @Test
    void abandonedUploadsRaiseNoAlarm() {
        start(3);
        PartUpload upload = await(files(0).partUploads().beginAsync("parts", Optional.empty(), PutOptions.defaults()));
        await(upload.putAsync(1, new ByteArrayInputStream(content(1, 2)), PutOptions.defaults()));
        byte[] uncommitted = content(2, 1);
        Pin pin = new Pin(VersionId.notBefore(node(0).life().time().millis(), 1), World.BUCKET, "never committed");
        for (WholeNode node : world.nodes) {
            await(node.store().write(tables -> tables.pin(firstChunk(uncommitted), pin)));
            await(node.store().writeChunk(firstChunk(uncommitted), ByteBuffer.wrap(uncommitted)));
        }
        rotEverywhere(firstChunk(content(1, 2)));
        rotEverywhere(firstChunk(uncommitted));

        scrub();

        assertReported(0, Set.of());
        assertThat(obstacle(0)).isEmpty();
    }

    @Test
    void chunksOfASilentMemberAreNotCalledMissing() {
        replication = 1;
        start(3);
        putFiles(12);
        WholeNode silent = world.anyOf(world.nodes(node -> !node.equals(node(0)) && !ownsBuckets(node)));
        silent.crash();
        await(node(0).store().write(tables -> {
            tables.putSetting("missing-files", new byte[0]);
            return true;
        }));
        node(0).crash();
        node(0).start();
        world.pass(PROMPTLY);

        assertThat(page(0, "").count()).isZero();
        assertThat(page(0, "").unchecked()).contains(node(0).id(), silent.id());

        silent.start();
        world.pass(PROMPTLY);
        assertReported(0, Set.of());
    }

    @Test
    void moreFilesThanANodeWatchesAreAllCountedAndListed() {
        start(1);
        int files = 10_050;
        for (List<Integer> some :
                Lists.partition(IntStream.range(0, files).boxed().toList(), 50)) {
            await(Futures.all(some, number -> files(0).putAsync("file " + number, content(number % 50, 1))));
        }
        IntStream.range(0, 50).forEach(seed -> rotEverywhere(firstChunk(content(seed, 1))));
        scrub();
        within(Duration.ofMinutes(5), () -> page(0, "").count() == files);

        assertThat(listed(0, 500)).hasSize(files);

        IntStream.range(0, 50).forEach(seed -> await(files(0).putAsync("again " + seed, content(seed, 1))));
        within(Duration.ofMinutes(2), () -> page(0, "").count() == 0);
    }

    @Test
    void aCursorThatNoPageHasGivenIsRefused() {
        start(1);

        assertThat(world.failureOf(admin(0).repair().missingFilesAsync("no cursor", 5)))
                .containsInstanceOf(InvalidRequestException.class);
    }

    /** Checks the list, its count, the redundancy check and that all nodes stay in service. */
    private void assertReported(int through, Set<String> expected) {
        assertThat(listed(through)).isEqualTo(expected);
        assertThat(page(through, "").count()).isEqualTo(expected.size());
        if (expected.isEmpty()) {
            assertThat(page(through, "").unchecked()).isEmpty();
            assertThat(obstacle(through)).doesNotContain(WARNING);
        } else {
            assertThat(obstacle(through))
                    .startsWith(WARNING)
                    .contains(expected.size() + " file", "kepler repair missing");
        }
        assertThat(health(through).ready()).isTrue();
        assertThat(health(through).live()).isTrue();
    }

    private void neverRedundantFor(Duration time, int through) {
        assertThat(world.becomesTrue(() -> obstacle(through).isEmpty(), time)).isFalse();
    }

    private Set<String> listed(int through) {
        return listed(through, 3);
    }

    private Set<String> listed(int through, int limit) {
        List<String> all = new ArrayList<>();
        for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
            MissingFiles page = await(admin(through).repair().missingFilesAsync(after.get(), limit));
            assertThat(page.files()).hasSizeLessThanOrEqualTo(limit);
            page.files().forEach(file -> all.add(file.key()));
            after = page.next();
        }
        assertThat(all).doesNotHaveDuplicates();
        return new TreeSet<>(all);
    }

    private MissingFiles page(int through, String after) {
        return await(admin(through).repair().missingFilesAsync(after, 3));
    }

    private Set<String> unreadable(int through) {
        Set<String> corrupt = new TreeSet<>();
        for (String key : keys) {
            world.failureOf(files(through)
                            .snapshotAsync(key, GetOptions.defaults())
                            .thenCompose(
                                    file -> file.readAsync(0, (int) file.info().sizeBytes())))
                    .filter(CorruptFileException.class::isInstance)
                    .ifPresent(failure -> {
                        assertThat(failure.getMessage())
                                .doesNotContain(node(through).id().toString());
                        assertThat(failure).hasMessageContaining("'kepler repair missing'");
                        corrupt.add(key);
                    });
        }
        return corrupt;
    }

    private void start(int size) {
        for (int i = 0; i < size; i++) {
            add();
        }
        await(node(0).cluster().createBucketAsync(World.BUCKET));
    }

    /** The node keeps the times of a real one, so that neither a scrub nor an audit comes by itself. */
    private void add() {
        WholeNode added = world.newNode(world.nodes.isEmpty());
        added.replication = replication;
        added.retention = RetentionTimes.of(Duration.ofHours(1), Duration.ofDays(1));
        added.start();
        if (pausesCopies) {
            within(PROMPTLY, added::isServing);
            await(ClusterAdmin.of(added.cluster()).repair().pauseAsync(RepairJob.QUEUE, List.of(added.id())));
        }
        awaitSettled(world.nodes.size() - 1, world.nodes(WholeNode::isUp).size());
    }

    private void evict(int dead, int through) {
        world.pass(Duration.ofSeconds(20));
        await(admin(through).views().evictAsync(node(dead).id()));
        awaitSettled(through, world.nodes(WholeNode::isUp).size());
    }

    private void force(int through) {
        world.pass(Duration.ofSeconds(40));
        List<WholeNode> survivors = world.nodes(WholeNode::isUp);
        await(admin(through)
                .views()
                .forceAsync(survivors.stream().map(WholeNode::id).toList()));
        awaitSettled(through, survivors.size());
    }

    private void awaitSettled(int at, int members) {
        within(Duration.ofMinutes(3), () -> {
            Ownership known = node(at).ownership();
            return known != null
                    && known.next().isEmpty()
                    && known.current().has(node(at).id())
                    && known.current().members().size() == members;
        });
    }

    private void putFiles(int count) {
        await(Futures.all(IntStream.range(0, count).boxed().toList(), number -> {
            keys.add("file " + number);
            return files(0).putAsync("file " + number, content(number, 3));
        }));
        world.pass(Duration.ofSeconds(5));
    }

    private void put(String key, byte[] content) {
        keys.add(key);
        await(files(0).putAsync(key, content));
        world.pass(Duration.ofSeconds(2));
    }

    private void scrub() {
        await(admin(0).repair().startAsync(RepairJob.SCRUB, List.of()));
        world.pass(PROMPTLY);
    }

    private void rotEverywhere(ChunkId chunk) {
        assertThat(world.nodes.stream()
                        .flatMap(node -> node.diskContent.rot(chunk, 0).stream())
                        .toList())
                .isNotEmpty();
    }

    private static boolean ownsBuckets(WholeNode node) {
        Ring ring = node.ownership().current().ring();
        return ring.owners(ring.partitionOf(BucketRecord.BUCKETS, 0)).contains(node.id());
    }

    private static byte[] content(int seed, int chunks) {
        byte[] bytes = new byte[chunks * WholeNode.CHUNK];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    private static ChunkId firstChunk(byte[] content) {
        return ChunkId.of(ByteBuffer.wrap(content, 0, WholeNode.CHUNK));
    }

    private String obstacle(int through) {
        return await(admin(through).views().statusAsync()).obstacle();
    }

    private NodeHealth health(int of) {
        return await(node(of).cluster().statusAsync()).health();
    }

    private WholeNode node(int number) {
        return world.nodes.get(number);
    }

    private ClusterAdmin admin(int through) {
        return ClusterAdmin.of(node(through).cluster());
    }

    private Bucket files(int through) {
        return node(through).cluster().bucket(World.BUCKET);
    }

    private void within(Duration limit, BooleanSupplier condition) {
        world.require(condition, limit, "not within " + limit);
    }

    private <T> T await(CompletableFuture<T> call) {
        assertThat(world.failureOf(call)).isEmpty();
        return call.join();
    }

    /** Counts the quarantine as the store on disk does. */
    private static final class CountingQuarantine extends ForwardingStore {
        CountingQuarantine(Store disk) {
            super(disk);
        }

        @Override
        public <T> CompletableFuture<T> read(Function<Snapshot, T> query) {
            return super.read(tables -> query.apply(Reflection.newProxy(
                    Snapshot.class,
                    (proxy, method, arguments) -> method.getName().equals("damagedChunks")
                            ? (Object) tables.chunksAfter(null, Integer.MAX_VALUE).stream()
                                    .filter(row -> row.state() == ChunkRow.State.QUARANTINE)
                                    .count()
                            : method.invoke(tables, arguments))));
        }
    }
}
