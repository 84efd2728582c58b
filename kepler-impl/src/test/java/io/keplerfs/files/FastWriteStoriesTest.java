package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Conflict;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.files.content.ReleaseTask;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.ConflictRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.SimNetwork.Courier;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows fast writes, the versions that they replace and the chunks of both. Runs whole nodes under virtual time. */
@Tag("long")
@Tag("busy")
class FastWriteStoriesTest {
    private static final PutOptions FAST = PutOptions.defaults().withDurability(Durability.FAST);
    private static final int FILE_BYTES = content(1).length;

    private static void isolate(VirtualCluster cluster, int node) {
        NodeId alone = cluster.node(node).id();
        cluster.network.courier(
                (from, to, kind) -> !from.equals(to) && (from.equals(alone) || to.equals(alone)) ? Courier.LOST : 0);
    }

    private static void heal(VirtualCluster cluster) {
        cluster.network.courier((from, to, kind) -> 0);
    }

    private static List<Conflict> conflicts(VirtualCluster cluster, int node) {
        return cluster.await(cluster.node(node).bucket().conflicts().listPageAsync(ListOptions.prefix("")))
                .conflicts();
    }

    private static byte[] lost(VirtualCluster cluster, int node, Conflict conflict) {
        FileInfo loser = conflict.loser();
        FileSnapshot snapshot = cluster.await(cluster.node(node)
                .bucket()
                .conflicts()
                .snapshotAsync(loser.key(), loser.version(), GetOptions.defaults()));
        return cluster.await(snapshot.readAsync(0, (int) loser.sizeBytes()));
    }

    private static boolean isThere(VirtualCluster cluster, int node, String key) {
        var head = cluster.node(node).bucket().headAsync(key, GetOptions.defaults());
        cluster.until(head::isDone);
        if (head.isCompletedExceptionally()) {
            assertThat(cluster.failureOf(head)).isInstanceOf(NotFoundException.class);
        }
        return !head.isCompletedExceptionally();
    }

    @Test
    void aFastWriteOverwrittenThroughTheSameNodeFreesItsSpace() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content(1));
        cluster.pass(Duration.ofSeconds(5));
        isolate(cluster, 1);
        for (int i = 2; i <= 4; i++) {
            cluster.await(cluster.putLater(1, "a", content(i), FAST));
            cluster.pass(Duration.ofSeconds(5));
        }
        heal(cluster);
        cluster.pass(DAY.multipliedBy(5));

        assertThat(cluster.get(2, "a")).isEqualTo(content(4));
        assertThat(conflicts(cluster, 2)).isEmpty();
        assertThat(cluster.liveBytes()).isEqualTo(3 * FILE_BYTES);
        assertThat(cluster.trashBytes()).isZero();
    }

    @Test
    void theChunksOfAFastWriteThatWasReplacedBeforeItsDeliveryAreCollectedWithinHours() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.await(cluster.putLater(1, "deleted", content(1), FAST));
        cluster.delete(1, "deleted");
        // A delivery begins with a prepare, and a plain put does not.
        cluster.network.courier((from, to, kind) -> kind == MessageKind.PREPARE ? 50 : 0);
        cluster.await(cluster.putLater(1, "replaced", content(2), FAST));
        cluster.put(1, "replaced", new byte[5]);

        cluster.pass(HOUR.multipliedBy(3));

        assertThat(cluster.liveBytes()).isZero();
    }

    /** After a crash, the ballots of a node run ahead of those of the others. */
    @Test
    void aFastWriteOfANodeThatHasCrashedDoesNotReplaceALaterWrite() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content(1));
        cluster.pass(Duration.ofMinutes(2));
        cluster.node(1).crash();
        cluster.node(1).restart();
        cluster.pass(Duration.ofMillis(100));
        isolate(cluster, 1);
        cluster.await(cluster.putLater(1, "a", content(2), FAST));
        cluster.node(1).crash();
        cluster.put(2, "a", content(3));
        cluster.node(1).restart();
        heal(cluster);
        cluster.pass(HOUR);

        assertThat(cluster.get(2, "a")).isEqualTo(content(3));
        assertThat(conflicts(cluster, 2))
                .singleElement()
                .satisfies(conflict -> assertThat(lost(cluster, 2, conflict)).isEqualTo(content(2)));
    }

    /** The owners do not know the file yet when they are asked to delete it. */
    @Test
    void aFileThatWasWrittenFastAndDeletedBeforeItsDeliveryDoesNotComeBack() {
        VirtualCluster cluster = new VirtualCluster(3);
        isolate(cluster, 1);
        cluster.await(cluster.putLater(1, "a", content(1), FAST));
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(cluster.node(2).bucket().deleteAsync("a", DeleteOptions.defaults()));
        heal(cluster);
        cluster.await(cluster.putLater(1, "b", content(2), FAST));
        cluster.await(cluster.node(1).bucket().deleteAsync("b", DeleteOptions.defaults()));
        cluster.pass(HOUR);

        assertThat(isThere(cluster, 2, "a")).isFalse();
        assertThat(isThere(cluster, 2, "b")).isFalse();
        assertThat(conflicts(cluster, 2))
                .extracting(conflict -> conflict.loser().key())
                .containsExactly("a");
    }

    @Test
    void aBucketWithAFastWriteThatIsNotDeliveredYetIsNotDeleted() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.network.courier((from, to, kind) -> kind == MessageKind.ACCEPT ? Courier.LOST : 0);
        cluster.await(cluster.putLater(1, "a", content(1), FAST));
        var deletion = cluster.node(1).cluster.deleteBucketAsync(VirtualCluster.BUCKET);
        cluster.until(deletion::isDone);

        assertThat(cluster.failureOf(deletion))
                .isInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining("'a'");
    }

    @Test
    @Tag("promise")
    void theLaterOfTwoFastWritesStaysAlthoughTheClockOfTheFirstWriterWasWrong() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.network.courier((from, to, kind) -> from.equals(to) ? 0 : Courier.LOST);
        cluster.node(1).process.setSkew(Duration.ofDays(1_000).toMillis());
        cluster.await(cluster.putLater(1, "a", content(1), FAST));
        cluster.node(1).process.setSkew(0);
        cluster.pass(Duration.ofSeconds(5));
        cluster.await(cluster.putLater(2, "a", content(2), FAST));
        heal(cluster);
        cluster.pass(HOUR);

        assertThat(cluster.get(3, "a")).isEqualTo(content(2));
        assertThat(conflicts(cluster, 3))
                .singleElement()
                .satisfies(conflict -> assertThat(lost(cluster, 3, conflict)).isEqualTo(content(1)));
    }

    /** One owner has taken the later write, but forgets it for the earlier one. So nobody knows whether it was chosen. */
    @Test
    void theLaterOfTwoWritesStaysAlthoughItsDeliveryIsInDoubt() {
        // Only at this level can a put replace a value that it has not seen.
        VirtualCluster cluster = new VirtualCluster(3, FormatLevel.SIX);
        Registers registers = cluster.node(1).parts.registers();
        cluster.put(1, "a", content(1));
        cluster.pass(Duration.ofSeconds(5));
        NodeId first = cluster.node(1).id();
        NodeId writer = cluster.node(2).id();
        NodeId third = cluster.node(3).id();
        cluster.network.courier((from, to, kind) -> {
            boolean lost = from.equals(third) != to.equals(third)
                    || kind == MessageKind.ACCEPT && from.equals(writer) && to.equals(first);
            return lost ? Courier.LOST : 0;
        });
        cluster.await(cluster.putLater(2, "a", content(2), FAST));
        cluster.pass(Duration.ofMillis(100));

        RegisterKey key = cluster.look(2, tables -> tables.pendingWrites((String) null))
                .get(0)
                .key();
        byte[] earlier = RegisterValue.decode(
                        cluster.look(3, tables -> tables.register(key)).value())
                .payload();
        VersionId id = cluster.await(registers.newVersion());
        cluster.await(
                registers.change(key, id, false, ChangeFunction.overwriteWith(earlier), false, Duration.ofSeconds(5)));
        isolate(cluster, 1);
        cluster.pass(HOUR);
        heal(cluster);
        cluster.pass(HOUR);

        assertThat(cluster.get(3, "a")).isEqualTo(content(2));
    }

    /** The network or a paused node can hold up a request for long, while its client repeats it elsewhere. */
    @Test
    void aFastWriteThatArrivesAfterItsRepetitionDoesNotReplaceALaterWrite() {
        VirtualCluster cluster = new VirtualCluster(3);
        VersionId version = VersionId.notBefore(cluster.node(1).process.time().millis(), 1);
        cluster.pass(Duration.ofSeconds(5));
        cluster.await(cluster.putLater(2, "a", content(1), PutOptions.defaults().retryOf(version)));
        // More than the owners remember.
        for (int i = 2; i <= 100; i++) {
            cluster.put(2, "a", content(i));
        }
        cluster.await(cluster.putLater(1, "a", content(1), FAST.withVersion(version)));
        cluster.pass(HOUR);

        assertThat(cluster.get(3, "a")).isEqualTo(content(100));
    }

    /** The owners never hear of the repetition, because a later write through the same node replaces it at once. */
    @Test
    void aFastWriteThatArrivesAfterAFastRepetitionDoesNotReplaceALaterWrite() {
        VirtualCluster cluster = new VirtualCluster(3);
        VersionId version = VersionId.notBefore(cluster.node(1).process.time().millis(), 1);
        cluster.pass(Duration.ofSeconds(5));
        isolate(cluster, 2);
        cluster.await(cluster.putLater(2, "a", content(1), FAST.retryOf(version)));
        cluster.await(cluster.putLater(2, "a", content(2), FAST));
        heal(cluster);
        cluster.pass(Duration.ofSeconds(5));
        cluster.await(cluster.putLater(1, "a", content(1), FAST.withVersion(version)));
        cluster.pass(HOUR);

        assertThat(cluster.get(3, "a")).isEqualTo(content(2));
    }

    @Test
    void aRepeatedFastWriteReplacesNoWriteAfterItAndIsDeliveredOrGivenUp() {
        VirtualCluster cluster = new VirtualCluster(3);
        for (int i = 0; i < 24; i++) {
            String key = "key-" + i;
            VersionId version =
                    VersionId.notBefore(cluster.node(1).process.time().millis(), i);
            cluster.await(cluster.putLater(1, key, content(1), FAST.retryOf(version)));
            cluster.pass(Duration.ofMillis(i % 4));
            cluster.put(2, key, content(2));
            cluster.pass(Duration.ofMillis(i % 3 * 300));
            cluster.await(cluster.putLater(1 + i % 2 * 2, key, content(1), FAST.retryOf(version)));
        }
        cluster.pass(HOUR);

        for (int i = 0; i < 24; i++) {
            assertThat(cluster.get(3, "key-" + i)).isEqualTo(content(2));
        }
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.look(node, Store.Snapshot::queued)).isZero();
        }
    }

    @Test
    void aConflictKeepsItsChunksUntilItIsDropped() {
        VirtualCluster cluster = new VirtualCluster(3);
        isolate(cluster, 1);
        cluster.await(cluster.putLater(1, "a", content(1), FAST));
        cluster.pass(Duration.ofSeconds(1));
        cluster.put(2, "a", content(2));
        heal(cluster);
        cluster.pass(DAY.multipliedBy(3));
        Conflict conflict = conflicts(cluster, 3).get(0);
        assertThat(lost(cluster, 3, conflict)).isEqualTo(content(1));
        assertThat(cluster.liveBytes()).isEqualTo(2 * 3 * FILE_BYTES);

        var dropped = cluster.node(3)
                .bucket()
                .conflicts()
                .dropAsync("a", conflict.loser().version());
        assertThat(cluster.await(dropped)).isTrue();
        cluster.pass(DAY.multipliedBy(3));

        assertThat(cluster.get(1, "a")).isEqualTo(content(2));
        assertThat(cluster.liveBytes()).isEqualTo(3 * FILE_BYTES);
        assertThat(cluster.trashBytes()).isZero();
    }

    /** Every retry would make the owners promise a new ballot, and the tombstone would never be old enough to be removed. */
    @Test
    void aFormerOwnerDoesNotRetryForEverToDropAConflict() {
        VirtualCluster cluster = new VirtualCluster(3);
        isolate(cluster, 1);
        cluster.await(cluster.putLater(1, "a", content(1), FAST));
        cluster.pass(Duration.ofSeconds(1));
        cluster.put(2, "a", content(2));
        heal(cluster);
        cluster.pass(HOUR);
        Conflict conflict = conflicts(cluster, 3).get(0);
        RegisterKey record = ConflictRecord.registerOf(
                VirtualCluster.BUCKET, "a", conflict.loser().version());
        // The partition of the record follows from a random id.
        var firstOwners = cluster.node(1).views.ownersOf(record).owners();
        while (cluster.node(1).views.ownersOf(record).owners().equals(firstOwners)) {
            cluster.join();
        }
        var dropped = cluster.node(3)
                .bucket()
                .conflicts()
                .dropAsync("a", conflict.loser().version());
        assertThat(cluster.await(dropped)).isTrue();
        // A former owner frees its row an hour after the move.
        cluster.pass(HOUR.dividedBy(2));
        List<RegisterRow> ended = rows(cluster, record);
        assertThat(ended).filteredOn(RegisterRow::live).as("former owners").isNotEmpty();

        cluster.nodes.forEach(node -> node.process.age(Duration.ofDays(8)));
        cluster.pass(HOUR.multipliedBy(12));

        List<RegisterRow> later = rows(cluster, record);
        for (int i = 0; i < ended.size(); i++) {
            if (ended.get(i).live()) {
                assertThat(later.get(i).promised().isZero()).as("freed").isTrue();
            } else {
                assertThat(later.get(i)).isEqualTo(ended.get(i));
            }
        }
    }

    private static List<RegisterRow> rows(VirtualCluster cluster, RegisterKey register) {
        List<RegisterRow> rows = new ArrayList<>();
        for (int node = 1; node <= cluster.nodes.size(); node++) {
            rows.add(cluster.look(node, tables -> tables.register(register)));
        }
        return rows;
    }

    @Test
    void theChunksOfADroppedConflictAreCollectedWithinHours() {
        VirtualCluster cluster = new VirtualCluster(3);
        isolate(cluster, 1);
        cluster.put(2, "put loses", content(1));
        cluster.await(cluster.putLater(1, "fast write loses", content(2), FAST));
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(cluster.putLater(1, "put loses", content(3), FAST));
        cluster.put(2, "fast write loses", content(4));
        cluster.pass(Duration.ofSeconds(5));
        heal(cluster);
        cluster.pass(HOUR);

        List<Conflict> conflicts = conflicts(cluster, 3);
        assertThat(conflicts)
                .extracting(conflict -> lost(cluster, 3, conflict))
                .containsExactlyInAnyOrder(content(1), content(2));
        conflicts.forEach(conflict -> cluster.await(cluster.node(3)
                .bucket()
                .conflicts()
                .dropAsync(conflict.loser().key(), conflict.loser().version())));
        cluster.pass(HOUR.multipliedBy(3));

        assertThat(cluster.get(1, "put loses")).isEqualTo(content(3));
        assertThat(cluster.get(1, "fast write loses")).isEqualTo(content(4));
        assertThat(cluster.liveBytes()).isEqualTo(2 * 3 * FILE_BYTES);
    }

    /**
     * A version is being kept as a conflict when a writer that knows it overwrites it. Then nothing is lost, and no conflict
     * stays.
     */
    @Test
    void aVersionThatItsReaderOverwritesIsNoConflict() {
        for (int passing = 1; passing <= 2; passing++) {
            overwrittenWhileItIsKept(passing);
        }
    }

    /** @param passing messages with which the node of the fast write changes something elsewhere, before they are held up */
    private static void overwrittenWhileItIsKept(int passing) {
        VirtualCluster cluster = new VirtualCluster(3);
        isolate(cluster, 1);
        FileInfo known = cluster.put(2, "a", content(1));
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(cluster.putLater(1, "a", content(2), FAST));
        cluster.pass(Duration.ofSeconds(5));
        NodeId slow = cluster.node(1).id();
        AtomicInteger accepts = new AtomicInteger();
        cluster.network.courier((from, to, kind) -> {
            boolean counts = kind == MessageKind.ACCEPT && from.equals(slow) && !to.equals(slow);
            return counts && accepts.incrementAndGet() > passing ? Courier.LOST : 0;
        });
        cluster.until(() -> accepts.get() > passing);
        cluster.await(cluster.putLater(2, "a", content(3), PutOptions.ifMatch(known.etag())));
        cluster.pass(Duration.ofSeconds(4));
        heal(cluster);
        cluster.pass(DAY.multipliedBy(3));

        assertThat(cluster.get(3, "a")).isEqualTo(content(3));
        assertThat(conflicts(cluster, 3))
                .as("held up after %d", passing)
                .singleElement()
                .satisfies(conflict -> assertThat(lost(cluster, 3, conflict)).isEqualTo(content(2)));
        assertThat(cluster.liveBytes()).isEqualTo(2 * 3 * FILE_BYTES);
    }

    /**
     * The coordinator did not learn that its commit succeeded. It asks when the version is a conflict already.
     */
    @Test
    void anUploadOfUnknownOutcomeStaysWhileAConflictNeedsIt() {
        VirtualCluster cluster = new VirtualCluster(3);
        isolate(cluster, 1);
        cluster.put(2, "a", content(1));
        RegisterKey file =
                BucketRecord.UNRECORDED.withShards(BucketRecord.SPREAD_SHARDS).registerOf(VirtualCluster.BUCKET, "a");
        cluster.pass(Duration.ofSeconds(1));
        RegisterValue put = RegisterValue.decode(
                cluster.look(2, tables -> tables.register(file)).value());
        cluster.pass(Duration.ofSeconds(1));
        cluster.await(cluster.putLater(1, "a", content(2), FAST));
        cluster.pass(Duration.ofSeconds(5));
        heal(cluster);
        cluster.pass(HOUR);
        ReplicationQueue queue = cluster.node(2).parts.queue();
        cluster.await(queue.add(List.of(ReleaseTask.ended(queue, file, put.id(), Manifest.of(put), 0))));
        cluster.pass(DAY.multipliedBy(3));

        assertThat(cluster.look(2, Store.Snapshot::queued)).isZero();
        assertThat(lost(cluster, 3, conflicts(cluster, 3).get(0))).isEqualTo(content(1));
    }

    @Test
    void aFastWriteOfAnEvictedNodeDoesNotRestoreADeletedFile() {
        VirtualCluster cluster = new VirtualCluster(4);
        cluster.put(1, "a", content(1));
        isolate(cluster, 4);
        cluster.await(cluster.putLater(4, "a", content(2), FAST));
        cluster.pass(Duration.ofSeconds(1));
        cluster.delete(1, "a");
        cluster.node(4).crash();
        heal(cluster);
        cluster.pass(DAY.plus(DAY));
        assertThat(ownership(cluster).current().has(cluster.node(4).id())).isFalse();
        assertThat(removeTombstones(cluster, "a")).isPositive();

        cluster.node(4).restart();
        rejoin(cluster, 4);
        cluster.pass(Duration.ofMinutes(3));

        for (int node = 1; node <= 4; node++) {
            assertThat(isThere(cluster, node, "a")).isFalse();
        }
        Conflict conflict = conflicts(cluster, 2).get(0);
        assertThat(conflict.winner()).isEmpty();
        assertThat(lost(cluster, 2, conflict)).isEqualTo(content(2));
        assertThat(cluster.<Boolean>look(
                        4, tables -> tables.pendingWrites((String) null).isEmpty()))
                .isTrue();
    }

    /** A tombstone is removed only after this node has agreed. So a file that it does not find was never deleted. */
    @Test
    void aFastWriteOfANodeThatWasCutOffForDaysAndStayedAMemberIsDelivered() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(1, "a", content(1));
        isolate(cluster, 3);
        cluster.await(cluster.putLater(3, "new", content(2), FAST));
        cluster.pass(DAY.multipliedBy(2));
        heal(cluster);
        cluster.pass(DAY);

        assertThat(cluster.get(1, "new")).isEqualTo(content(2));
        assertThat(conflicts(cluster, 2)).isEmpty();
    }

    /**
     * The node is down, so it does not give the write another upload in time. Other nodes take the upload for dead and have its
     * references released everywhere. But only that node has acknowledged the write.
     */
    @Test
    void aFastWriteThatOthersTakeForDeadKeepsItsChunksOnItsNode() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.put(3, "b", content(1));
        NodeId behind = cluster.node(3).id();
        cluster.network.courier((from, to, kind) ->
                from.equals(behind) && (kind == MessageKind.PREPARE || kind == MessageKind.ACCEPT) ? Courier.LOST : 0);
        cluster.await(cluster.putLater(3, "a", content(2), FAST));
        ChunkId chunk = VirtualCluster.chunks(content(2)).get(0);
        cluster.pass(Duration.ofMinutes(5));
        assertThat(cluster.isLive(1, chunk)).isTrue();
        cluster.node(3).crash();
        cluster.pass(DAY.multipliedBy(2).plus(HOUR.multipliedBy(4)));

        assertThat(cluster.references(1, chunk))
                .as("taken for dead")
                .isNotEmpty()
                .noneMatch(Reference::isLive);

        cluster.node(3).restart();
        cluster.pass(HOUR);
        assertThat(cluster.isLive(3, chunk)).isTrue();
        heal(cluster);
        cluster.pass(DAY);

        assertThat(cluster.get(1, "a")).isEqualTo(content(2));
        cluster.pass(DAY.multipliedBy(3));
        assertThat(cluster.liveBytes()).isEqualTo(2 * 3 * FILE_BYTES);
        assertThat(cluster.references(3, chunk)).filteredOn(Reference::isLive).hasSize(1);
    }

    private static Ownership ownership(VirtualCluster cluster) {
        return cluster.node(1).views.ownership().orElseThrow();
    }

    /** Removes the tombstones of the key on the nodes 1 to 3. Returns how many there were. */
    private static int removeTombstones(VirtualCluster cluster, String key) {
        cluster.ageTombstones();
        int removed = 0;
        for (int node = 1; node <= 3; node++) {
            List<RegisterRow> rows = cluster.look(node, tables -> tombstones(tables, key));
            Ownership now = ownership(cluster);
            VirtualCluster.Node one = cluster.node(node);
            removed += cluster.await(one.tombstones.remove(rows, now.stage(), now.allMembers(), Duration.ofSeconds(5)))
                    .removed();
        }
        return removed;
    }

    private static List<RegisterRow> tombstones(Store.Snapshot tables, String key) {
        List<RegisterRow> found = new ArrayList<>();
        for (RegisterRow row : tables.tombstonesAfter(null, 100)) {
            RegisterKey register = row.key();
            if (register.bucket().equals(VirtualCluster.BUCKET)
                    && register.key().equals(key)) {
                found.add(row);
            }
        }
        return found;
    }

    private static void rejoin(VirtualCluster cluster, int number) {
        VirtualCluster.Node back = cluster.node(number);
        cluster.until(() -> ownership(cluster).next().isEmpty()
                && ownership(cluster).current().has(back.id()));
    }
}
