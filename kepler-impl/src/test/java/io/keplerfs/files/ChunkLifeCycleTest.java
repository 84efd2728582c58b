package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.chunks;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.replication.ChunkHandoff;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.sim.SimNetwork.Weather;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that no needed chunk is ever deleted, and that no other chunk stays. Runs whole nodes under virtual time, with days of
 * ten minutes.
 */
@Tag("long")
@Tag("busy")
@Isolated
class ChunkLifeCycleTest {
    @Test
    void aCommittedUploadsReferencesAreConfirmedAtOnce() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = content(1);

        cluster.put(1, "a", content);
        cluster.pass(Duration.ofSeconds(2));

        for (ChunkId chunk : chunks(content)) {
            for (int node = 1; node <= 3; node++) {
                assertThat(cluster.references(node, chunk))
                        .extracting(Reference::state)
                        .containsExactly(Reference.State.REF);
            }
        }
    }

    /** The owner that has replaced it checks at once whether its chunks can go. Only then the version is committed. */
    @Test
    void aVersionThatIsCommittedAfterAnOwnerHasReplacedItKeepsItsChunks() {
        VirtualCluster cluster = new VirtualCluster(3);
        NodeId slow = cluster.node(1).id();
        Courier alone = (from, to, kind) ->
                kind == MessageKind.ACCEPT && from.equals(slow) && !to.equals(slow) ? Courier.LOST : 0;
        Courier lateRelease = (from, to, kind) -> kind == MessageKind.UNPIN ? 2_000 : 0;
        cluster.network.courier(alone);
        List<CompletableFuture<FileInfo>> puts = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            puts.add(cluster.putLater(1, "file-" + i, content(i)));
        }
        cluster.pass(Duration.ofMillis(200));
        cluster.network.courier(
                (from, to, kind) -> alone.delayMillis(from, to, kind) + lateRelease.delayMillis(from, to, kind));
        for (int i = 0; i < 6; i++) {
            cluster.put(2, "file-" + i, new byte[] {1});
        }
        cluster.pass(Duration.ofMillis(500));
        cluster.network.courier(lateRelease);
        puts.forEach(cluster::await);

        cluster.pass(Duration.ofMinutes(1));

        for (int i = 0; i < 6; i++) {
            for (int node = 1; node <= 3; node++) {
                assertThat(cluster.references(node, chunks(content(i)).get(0)))
                        .extracting(Reference::state)
                        .containsExactly(Reference.State.REF);
            }
        }
    }

    /** A slow owner is told that the upload is committed before it knows the upload. */
    @Test
    void aReplacedVersionIsReleasedAtAnOwnerThatGotItsChunksLate() {
        VirtualCluster cluster = new VirtualCluster(3);
        EnumSet<MessageKind> chunkMessages =
                EnumSet.of(MessageKind.PIN, MessageKind.CHUNK_PUT, MessageKind.CHUNK_CHAIN);
        cluster.network.courier(
                (from, to, kind) -> to.equals(cluster.node(3).id()) && chunkMessages.contains(kind) ? 2_000 : 0);
        cluster.put(1, "a", content(1));
        cluster.pass(Duration.ofSeconds(10));
        cluster.put(2, "a", new byte[5]);

        cluster.pass(HOUR.multipliedBy(3));

        assertThat(cluster.liveBytes()).isZero();
    }

    /** Its queue brings the late chunk after the release. */
    @Test
    void anOwnerThatWasAwayTakesNoChunkOfAnUploadThatWasReleasedMeanwhile() {
        VirtualCluster cluster = new VirtualCluster(3);
        NodeId away = cluster.node(3).id();
        cluster.network.courier((from, to, kind) -> from.equals(away) != to.equals(away) ? Courier.LOST : 0);
        for (int i = 0; i < 6; i++) {
            cluster.put(1 + i % 2, "a", content(i));
        }
        cluster.pass(Duration.ofMinutes(1));
        cluster.network.courier((from, to, kind) -> kind == MessageKind.PIN ? 5_000 : 0);
        cluster.pass(Duration.ofMinutes(2));

        for (int i = 0; i < 5; i++) {
            assertThat(cluster.references(3, chunks(content(i)).get(0)))
                    .as("version %d", i)
                    .noneMatch(Reference::isLive);
        }
    }

    @Test
    void aReleaseThatOvertakesTheChunkOfASlowOwnerCounts() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.network.courier((from, to, kind) -> (kind == MessageKind.PIN || kind == MessageKind.CHUNK_CHAIN)
                        && to.equals(cluster.node(3).id())
                ? 30_000
                : 0);
        cluster.put(1, "a", content(1));
        cluster.put(1, "a", new byte[5]);
        cluster.pass(Duration.ofMinutes(2));

        assertThat(cluster.references(3, chunks(content(1)).get(0))).noneMatch(Reference::isLive);
    }

    @Test
    void anOverwriteFreesTheOldBytesOnEveryNode() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content(1));
        cluster.put(2, "a", content(2));
        // A put returns before its third replicas have arrived.
        cluster.pass(Duration.ofSeconds(2));
        assertThat(cluster.liveBytes()).isEqualTo(2 * 3 * 350);

        cluster.pass(HOUR.multipliedBy(2));
        assertThat(cluster.liveBytes()).isEqualTo(3 * 350);
        assertThat(cluster.trashBytes()).isEqualTo(3 * 350);

        cluster.pass(DAY);
        assertThat(cluster.trashBytes()).isZero();
        assertThat(cluster.get(3, "a")).isEqualTo(content(2));
    }

    @Test
    void whenEverythingIsDeletedTheDisksAreEmpty() {
        VirtualCluster cluster = new VirtualCluster(3);
        for (int i = 0; i < 10; i++) {
            cluster.put(1 + i % 3, "file-" + i, content(i / 2));
        }
        for (int i = 0; i < 10; i++) {
            cluster.delete(1 + (i + 1) % 3, "file-" + i);
        }

        cluster.pass(DAY.multipliedBy(5));

        assertThat(cluster.liveBytes() + cluster.trashBytes()).isZero();
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.<Boolean>look(
                            node, tables -> tables.referencesAfter(null, 1).isEmpty()))
                    .isTrue();
        }
    }

    @Test
    void theAuditMakesUpForALostConfirmation() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.network.courier((from, to, kind) -> kind == MessageKind.CONFIRM && !from.equals(to) ? Courier.LOST : 0);
        byte[] content = content(1);
        cluster.put(1, "a", content);
        ChunkId chunk = chunks(content).get(0);
        cluster.pass(HOUR);
        assertThat(cluster.references(2, chunk)).extracting(Reference::state).containsExactly(Reference.State.INTENT);

        cluster.pass(DAY.plus(HOUR));

        assertThat(cluster.references(2, chunk)).extracting(Reference::state).containsExactly(Reference.State.REF);
        assertThat(cluster.get(2, "a")).isEqualTo(content);
    }

    /**
     * A small file that is put in one round trip has no ancestors. Only the confirmation tells that the old version was
     * committed.
     */
    @Test
    void aSmallFileOverALargeOneFreesItsSpaceToo() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content(1));
        cluster.pass(Duration.ofSeconds(5));
        cluster.put(2, "a", new byte[5]);

        cluster.pass(HOUR.multipliedBy(2));

        assertThat(cluster.liveBytes()).isZero();
    }

    @Test
    void anUploadIsReleasedIfItsCoordinatorIsGoneForGood() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.node(1).readDelay = Duration.ofSeconds(1);
        CompletableFuture<FileInfo> put = cluster.putLater(1, "a", content(1));
        cluster.pass(Duration.ofSeconds(4));
        cluster.node(1).crash();
        assertThat(put).isNotDone();
        assertThat(cluster.node(2).store().usage().chunkBytes()).isPositive();

        cluster.pass(DAY.plus(HOUR.multipliedBy(4)));

        assertThat(cluster.node(2).store().usage().chunkBytes()).isZero();
        assertThat(cluster.node(3).store().usage().chunkBytes()).isZero();
    }

    private static void pausedForADay(String fault) {
        VirtualCluster cluster = new VirtualCluster(3, fault);
        byte[] content = Arrays.copyOf(content(1), 3 * VirtualCluster.CHUNK);
        cluster.node(1).readDelay = Duration.ofSeconds(1);
        CompletableFuture<FileInfo> put = cluster.putLater(1, "a", content);
        // Every chunk is pinned and stored. The end of the stream comes a day later.
        cluster.pass(Duration.ofMillis(3500));
        cluster.node(1).readDelay = DAY.plus(HOUR.multipliedBy(3));
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.isLive(2, chunks(content).get(2))).isTrue();
        cluster.node(1).readDelay = Duration.ZERO;
        cluster.pass(DAY.plus(HOUR.multipliedBy(2)));
        assertThat(put).isNotDone();
        assertThat(cluster.references(2, chunks(content).get(0)))
                .extracting(Reference::state)
                .containsExactly(Reference.State.DROPPED);
        cluster.pass(HOUR.multipliedBy(2));

        assertThat(cluster.failureOf(put))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("took too long");
        assertThat(cluster.failureOf(cluster.node(2).bucket().snapshotAsync("a", GetOptions.defaults())))
                .isInstanceOf(NotFoundException.class);
        cluster.pass(DAY);
        assertThat(cluster.liveBytes()).isZero();
    }

    @Test
    void aCoordinatorPausedForADayBetweenPinsAndCommitCanOnlyFail() {
        pausedForADay("NONE");
    }

    @Test
    void aCoordinatorThatCommitsTooLateIsCaught() {
        assertThatThrownBy(() -> pausedForADay(VirtualCluster.COMMITS_WHENEVER)).isInstanceOf(AssertionError.class);
    }

    @Test
    @Tag("promise")
    void anUploadOfContentThatIsJustBeingCollectedKeepsIt() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = content(1);
        for (int round = 0; round < 24; round++) {
            cluster.put(1 + round % 3, "a", content);
            cluster.pass(Duration.ofSeconds(2));
            cluster.delete(1, "a");
            // The collection runs during this time, on each node at its own moment.
            cluster.pass(HOUR.minusSeconds(4).plusMillis(round * 1_100));
            cluster.put(2, "b", content);
            cluster.pass(HOUR.multipliedBy(2));

            assertThat(cluster.get(1 + round % 3, "b")).isEqualTo(content);
            for (ChunkId chunk : chunks(content)) {
                for (int node = 1; node <= 3; node++) {
                    assertThat(cluster.isLive(node, chunk)).isTrue();
                }
            }
            cluster.delete(3, "b");
            cluster.pass(Duration.ofSeconds(3));
        }
    }

    private static void storedAndDeletedForEver(PlantedStore planted) {
        VirtualCluster cluster = new VirtualCluster(3, "NONE", planted::over);
        cluster.network.weather(new Weather(0.02, 0.2, 20));
        byte[] content = content(1);
        for (int round = 0; round < 40; round++) {
            CompletableFuture<FileInfo> other = cluster.putLater(2, "b", content);
            untilStored(cluster, 1, "a", content, cluster.putLater(1, "a", content));
            untilStored(cluster, 2, "b", content, other);
            cluster.delete(round % 2 == 0 ? 3 : 1, "a");
            cluster.pass(Duration.ofSeconds(round * 3L));
            assertThat(cluster.get(3, "b")).isEqualTo(content);
            cluster.delete(2, "b");
        }
        cluster.network.weather(Weather.FINE);

        cluster.pass(DAY.multipliedBy(3));

        assertThat(cluster.liveBytes() + cluster.trashBytes()).isZero();
    }

    /** A put may be refused when packets are lost. Then nothing has changed. */
    private static void untilStored(
            VirtualCluster cluster, int node, String key, byte[] content, CompletableFuture<FileInfo> first) {
        CompletableFuture<FileInfo> put = first;
        for (int refused = 0; refused < 5; refused++) {
            try {
                cluster.await(put);
                return;
            } catch (CompletionException failure) {
                assertThat(failure).hasCauseInstanceOf(UnavailableException.class);
                put = cluster.putLater(node, key, content);
            }
        }
        throw new AssertionError(key + " was refused five times in a row");
    }

    @Test
    void twoClientsStoreAndDeleteTheSameContentForEver() {
        storedAndDeletedForEver(PlantedStore.NONE);
    }

    private static void repeatedAndLate(PlantedStore planted) {
        VirtualCluster cluster = new VirtualCluster(3, "NONE", planted::over);
        cluster.network.weather(new Weather(0, 1, 20));
        byte[] content = content(1);
        ChunkId chunk = chunks(content).get(0);
        cluster.put(1, "a", content);
        cluster.pass(Duration.ofSeconds(2));
        Pin dead = cluster.references(2, chunk).get(0).pin();
        cluster.put(2, "b", content);
        cluster.delete(1, "a");
        cluster.pass(HOUR);

        ChunkHandoff sender = cluster.node(1).parts.chunkHandoff();
        cluster.await(sender.release(dead.upload(), List.of(cluster.node(2).id())));
        cluster.await(sender.hint(
                new ChunkRef(chunk, VirtualCluster.CHUNK),
                dead,
                List.of(cluster.node(2).id()),
                "a pin that comes late"));
        cluster.pass(HOUR);

        assertThat(cluster.references(2, chunk))
                .filteredOn(Reference::isLive)
                .singleElement()
                .satisfies(reference -> {
                    assertThat(reference.pin().key()).isEqualTo("b");
                });
        assertThat(cluster.get(3, "b")).isEqualTo(content);
        assertThat(cluster.node(1).parts.queue().counts().waiting()).isZero();
    }

    @Test
    void repeatedAndLatePinsAndUnpinsChangeNothing() {
        repeatedAndLate(PlantedStore.NONE);
    }

    private static void slowReader(PlantedStore planted) {
        VirtualCluster cluster = new VirtualCluster(3, "NONE", planted::over);
        cluster.put(1, "a", content(1));
        FileSnapshot opened = cluster.await(cluster.node(2).bucket().snapshotAsync("a", GetOptions.defaults()));
        cluster.put(1, "a", content(2));
        cluster.pass(HOUR.multipliedBy(4));
        assertThat(cluster.isLive(2, chunks(content(1)).get(0))).isFalse();

        assertThat(cluster.await(opened.readAsync(0, 350))).isEqualTo(content(1));

        cluster.pass(DAY.plus(HOUR.multipliedBy(4)));
        assertThat(cluster.failureOf(opened.readAsync(0, 350)))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("of files/a was replaced or deleted");
    }

    @Test
    void aSlowReaderFinishesAcrossOverwriteAndCollectionWithinADay() {
        slowReader(PlantedStore.NONE);
    }

    @Test
    void aFastWriteThatWaitsForMoreThanADayIsStoredAnew() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = content(1);
        cluster.await(cluster.putLater(1, "a", content, PutOptions.defaults().withDurability(Durability.FAST)));
        // Messages about chunks get through, those about registers do not.
        Set<MessageKind> register = EnumSet.of(MessageKind.PREPARE, MessageKind.ACCEPT, MessageKind.QUERY);
        cluster.network.courier((from, to, kind) ->
                from.equals(cluster.node(1).id()) && !to.equals(from) && register.contains(kind) ? Courier.LOST : 0);
        cluster.await(cluster.putLater(1, "b", content(2), PutOptions.defaults().withDurability(Durability.FAST)));
        cluster.pass(DAY.plus(HOUR.multipliedBy(2)));
        assertThat(cluster.references(2, chunks(content(2)).get(0)))
                .extracting(Reference::state)
                .contains(Reference.State.DROPPED);

        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(DAY.multipliedBy(2));

        assertThat(cluster.get(3, "a")).isEqualTo(content);
        assertThat(cluster.get(3, "b")).isEqualTo(content(2));
        assertThat(cluster.isLive(2, chunks(content(2)).get(0))).isTrue();
    }

    private static void assertFailsWith(String bug, PatchedCode.Scenario scenario) {
        PatchedCode patched = Patch.named(bug).plant().inPlace();

        assertThatThrownBy(() -> patched.run(scenario)).as(bug).isInstanceOf(AssertionError.class);
    }

    private static void missedReferences() {
        VirtualCluster cluster = new VirtualCluster(3);
        // All owners have compared in the present view, and the story ends before their next round.
        cluster.pass(Duration.ofMinutes(13));
        byte[] content = content(1);
        cluster.put(1, "a", content);
        cluster.pass(Duration.ofSeconds(2));
        cluster.delete(1, "a");
        cluster.pass(Duration.ofSeconds(20));
        // The demand that follows a lost pin is lost too, so that only the collector makes the owner compare.
        cluster.network.courier((from, to, kind) -> (kind == MessageKind.PIN || kind == MessageKind.REDUNDANCY)
                        && to.equals(cluster.node(3).id())
                ? Courier.LOST
                : 0);
        cluster.put(1, "b", content);

        cluster.pass(HOUR.multipliedBy(3));

        for (ChunkId chunk : chunks(content)) {
            assertThat(cluster.isLive(3, chunk)).isTrue();
        }
        assertThat(cluster.get(2, "b")).isEqualTo(content);
    }

    @Test
    void anOwnerThatMissedReferencesLearnsThemFromTheOthersBeforeItCollects() {
        missedReferences();
    }

    @Test
    void anOwnerThatReliesOnAnOldComparisonIsCaught() {
        assertFailsWith("COLLECT_AFTER_OLD_COMPARISON", ChunkLifeCycleTest::missedReferences);
    }

    @Test
    void anOwnerThatCollectsWithoutComparingIsCaught() {
        assertFailsWith("COLLECT_WITHOUT_COMPARING", ChunkLifeCycleTest::missedReferences);
    }

    @ParameterizedTest
    @CsvSource({
        "a collection that looks at references too early, COLLECTS_REFERENCED",
        "references that are counted, COUNTS_REFERENCES",
        "references that are never dropped, DROPS_NOTHING",
        "trash that is not kept for a day, KEEPS_NO_TRASH",
        "a copy in the trash that is taken for a live one, TAKES_TRASH_FOR_LIVE"
    })
    void aStoreThatLeavesOutAStepIsCaught(String what, PlantedStore planted) {
        Consumer<PlantedStore> story = switch (planted) {
            case COLLECTS_REFERENCED -> ChunkLifeCycleTest::storedWhileCollected;
            case COUNTS_REFERENCES -> ChunkLifeCycleTest::repeatedAndLate;
            case DROPS_NOTHING -> ChunkLifeCycleTest::storedAndDeletedForEver;
            case KEEPS_NO_TRASH -> ChunkLifeCycleTest::slowReader;
            default -> ChunkLifeCycleTest::repairedFromTheTrash;
        };

        assertThatThrownBy(() -> story.accept(planted))
                .as(what)
                .isInstanceOfAny(AssertionError.class, CompletionException.class);
    }

    /** The same content is uploaded between the comparison with the other owners and the collection. */
    private static void storedWhileCollected(PlantedStore planted) {
        List<Runnable> held = new ArrayList<>();
        boolean[] holds = {false};
        VirtualCluster cluster = new VirtualCluster(3, "NONE", disk -> lateCollection(planted.over(disk), holds, held));
        byte[] content = content(1);
        cluster.put(1, "a", content);
        cluster.delete(1, "a");
        holds[0] = true;
        cluster.pass(HOUR.multipliedBy(2));
        assertThat(held).hasSizeGreaterThanOrEqualTo(3);

        cluster.put(2, "b", content);
        holds[0] = false;
        held.forEach(Runnable::run);
        cluster.pass(Duration.ofSeconds(1));

        for (ChunkId chunk : chunks(content)) {
            for (int node = 1; node <= 3; node++) {
                assertThat(cluster.isLive(node, chunk)).isTrue();
            }
        }
    }

    private static Store lateCollection(Store disk, boolean[] holds, List<Runnable> held) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (self, method, given) -> {
                    if (!method.getName().equals("collect") || !holds[0]) {
                        return method.invoke(disk, given);
                    }
                    CompletableFuture<Object> done = new CompletableFuture<>();
                    held.add(() -> collect(disk, given).thenAccept(done::complete));
                    return done;
                });
    }

    @SuppressWarnings("unchecked")
    private static CompletableFuture<Integer> collect(Store disk, Object[] given) {
        return disk.collect((List<ChunkId>) given[0]);
    }

    /** With so many chunks, the hints have transactions of their own. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFastPutWhoseHintsCannotBeStoredIsUnavailableAndReleasesItsChunks(boolean full) {
        IOException refusal = full ? new DiskFullException("disk full") : new IOException("input/output error");
        VirtualCluster cluster = new VirtualCluster(2, "NONE", disk -> failingAtHints(disk, refusal));
        cluster.node(2).crash();
        byte[] content = new byte[1100 * VirtualCluster.CHUNK];
        new Random(1).nextBytes(content);

        Throwable failure = cluster.failureOf(
                cluster.putLater(1, "a", content, PutOptions.defaults().withDurability(Durability.FAST)));

        assertThat(failure).isInstanceOf(UnavailableException.class).hasMessageContaining("could not record");
        assertThat(((UnavailableException) failure).isNoSpace()).isEqualTo(full);
        ChunkId first = VirtualCluster.chunks(content).get(0);
        cluster.until(() -> cluster.references(1, first).stream().noneMatch(Reference::isLive));
    }

    @SuppressWarnings("unchecked")
    private static Store failingAtHints(Store disk, IOException refusal) {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (self, method, given) -> {
                    if (!method.getName().equals("write")) {
                        return method.invoke(disk, given);
                    }
                    return disk.write(tables -> {
                        Object result = ((Function<Store.Transaction, ?>) given[0]).apply(tables);
                        if (tables.isQueued("chunk")) {
                            throw new CompletionException(refusal);
                        }
                        return result;
                    });
                });
    }

    @Test
    void anUploadBetweenTheComparisonAndTheCollectionKeepsItsContent() {
        storedWhileCollected(PlantedStore.NONE);
    }

    /** When the content is needed again, two owners have the chunk in the trash and one has no copy. */
    private static void repairedFromTheTrash(PlantedStore planted) {
        VirtualCluster cluster = new VirtualCluster(3, "NONE", planted::over);
        byte[] content = content(1);
        cluster.network.courier((from, to, kind) -> (kind == MessageKind.PIN || VirtualCluster.carriesChunk(kind))
                        && to.equals(cluster.node(3).id())
                ? Courier.LOST
                : 0);
        cluster.put(1, "a", content);
        cluster.delete(1, "a");
        cluster.pass(HOUR.multipliedBy(3));
        assertThat(cluster.isLive(1, chunks(content).get(0))).isFalse();
        cluster.put(2, "b", content);
        cluster.network.courier((from, to, kind) -> 0);

        cluster.pass(DAY.multipliedBy(2));

        for (ChunkId chunk : chunks(content)) {
            for (int node = 1; node <= 3; node++) {
                assertThat(cluster.isLive(node, chunk))
                        .as("chunk %s on node %d", chunk, node)
                        .isTrue();
            }
        }
        assertThat(cluster.get(3, "b")).isEqualTo(content);
        assertThat(cluster.node(2).parts.queue().counts().waiting()).isZero();
    }

    @Test
    void aRepairThatRacesWithTheTrashBringsEveryCopyBack() {
        repairedFromTheTrash(PlantedStore.NONE);
    }

    /** Puts and deletes files while nodes join. Afterwards every file that was not deleted must be complete. */
    @Test
    void nodesJoinDuringAnUploadStormWithCollectionAtOnce() {
        VirtualCluster cluster = new VirtualCluster(3);
        List<CompletableFuture<FileInfo>> puts = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            puts.add(cluster.putLater(1 + i % 3, "file-" + i, content(i / 2)));
            cluster.pass(Duration.ofMillis(200));
            if (i % 3 == 2) {
                cluster.await(puts.get(i - 2));
                cluster.delete(1 + i % 2, "file-" + (i - 2));
            }
            if (i == 20 || i == 40) {
                cluster.join();
            }
        }
        puts.forEach(cluster::await);

        cluster.pass(DAY.plus(HOUR.multipliedBy(8)));

        Set<ChunkId> needed = new HashSet<>();
        for (int i = 0; i < 60; i++) {
            if (i % 3 != 0) {
                assertThat(cluster.get(4, "file-" + i)).isEqualTo(content(i / 2));
                needed.addAll(chunks(content(i / 2)));
            }
        }
        long bytes = needed.size() / 4 * 350L;
        assertThat(cluster.liveBytes()).as("three copies of each and no more").isEqualTo(3 * bytes);
        assertThat(cluster.trashBytes()).isZero();
    }

    private static void newOwnersThatKnowNothing() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = new byte[40 * VirtualCluster.CHUNK];
        new Random(7).nextBytes(content);
        cluster.put(1, "a", content);
        cluster.pass(Duration.ofSeconds(2));
        Set<NodeId> old = Set.of(
                cluster.node(1).id(), cluster.node(2).id(), cluster.node(3).id());
        // The new owners get neither references nor answers about them from the old owners.
        Set<MessageKind> about = EnumSet.of(MessageKind.PIN, MessageKind.COMPARE);
        cluster.network.courier(
                (from, to, kind) -> about.contains(kind) && old.contains(from) != old.contains(to) ? Courier.LOST : 0);
        cluster.join();
        cluster.join();
        View view = cluster.node(4).views.ownership().orElseThrow().current();
        ChunkId chunk = chunks(content).stream()
                .filter(id -> view.ring()
                        .owners(view.ring().partitionOf(id))
                        .containsAll(
                                List.of(cluster.node(4).id(), cluster.node(5).id())))
                .findFirst()
                .orElseThrow();
        int at = chunks(content).indexOf(chunk) * VirtualCluster.CHUNK;
        for (int node : new int[] {4, 5}) {
            cluster.await(cluster.node(node)
                    .store()
                    .writeChunk(
                            chunk,
                            ByteBuffer.wrap(content, at, VirtualCluster.CHUNK).slice()));
        }

        cluster.pass(HOUR.multipliedBy(3));

        assertThat(cluster.isLive(4, chunk) && cluster.isLive(5, chunk)).isTrue();
        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(HOUR.multipliedBy(8));
        assertThat(cluster.references(4, chunk)).extracting(Reference::state).containsExactly(Reference.State.REF);
        assertThat(cluster.get(5, "a")).isEqualTo(content);
    }

    @Test
    void newOwnersCollectNothingBeforeTheyHaveReadTheReferencesOfTheOldOnes() {
        newOwnersThatKnowNothing();
    }

    @Test
    void newOwnersThatCollectBeforeTheyHaveReadReferencesAreCaught() {
        assertFailsWith("COLLECT_BEFORE_READING_REFERENCES", ChunkLifeCycleTest::newOwnersThatKnowNothing);
    }

    private static void departing() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = new byte[40 * VirtualCluster.CHUNK];
        new Random(8).nextBytes(content);
        cluster.put(1, "a", content);
        cluster.pass(Duration.ofSeconds(2));
        // The new owner gets references, but no bytes.
        NodeId fourth = new NodeId(new UUID(0, 4));
        cluster.network.courier((from, to, kind) -> (VirtualCluster.carriesChunk(kind) && to.equals(fourth))
                        || (kind == MessageKind.CHUNK_GET && from.equals(fourth))
                ? Courier.LOST
                : 0);
        cluster.join();
        cluster.join();
        cluster.pass(HOUR.multipliedBy(4));

        for (ChunkId chunk : chunks(content)) {
            long copies = IntStream.rangeClosed(1, 5)
                    .filter(node -> cluster.isLive(node, chunk))
                    .count();
            assertThat(copies).isGreaterThanOrEqualTo(3);
        }
        cluster.network.courier((from, to, kind) -> 0);
        cluster.pass(DAY.plus(HOUR.multipliedBy(8)));
        for (ChunkId chunk : chunks(content)) {
            View view = cluster.node(4).views.ownership().orElseThrow().current();
            List<NodeId> owners = view.ring().owners(view.ring().partitionOf(chunk));
            for (int node = 1; node <= 5; node++) {
                assertThat(cluster.isLive(node, chunk))
                        .as("chunk %s on node %d of %s: %s", chunk, node, owners, cluster.references(node, chunk))
                        .isEqualTo(owners.contains(cluster.node(node).id()));
            }
        }
        assertThat(cluster.get(4, "a")).isEqualTo(content);
    }

    @Test
    void aCopyStaysOnANodeThatIsNoOwnerUntilItsOwnersHaveThem() {
        departing();
    }

    @Test
    void aNodeThatFreesItsCopiesUncheckedIsCaught() {
        assertFailsWith("FREE_WITHOUT_VERIFYING", ChunkLifeCycleTest::departing);
    }
}
