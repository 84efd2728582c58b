package io.keplerfs.cluster.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.mockingDetails;

import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Checks which registers a node keeps when it enters a stage. */
class StoredOwnershipTest {
    private static final UUID CLUSTER = new UUID(0, 99);
    private static final NodeId ME = id(4);
    private static final RegisterKey VIEW = new RegisterKey(OwnerLookup.VIEW_BUCKET, 0, "7");

    private final MemoryStore store = new MemoryStore(ME, Runnable::run, () -> 1);
    private StoredOwnership stored = new StoredOwnership(ME, Thresholds.PRODUCTION);

    private static NodeId id(long number) {
        return new NodeId(new UUID(0, number));
    }

    private static View view(long epoch, long mySince, long... numbers) {
        List<ViewMember> members = LongStream.of(numbers)
                .mapToObj(n -> new ViewMember(
                        id(n), "n" + n, new NodeAddress("127.0.0.1", 1, 2, 3), "", 1, false, n == 4 ? mySince : 1))
                .toList();
        return new View(CLUSTER, 3, epoch, members);
    }

    /** Returns the number of transactions. */
    private int enter(Ownership before, Ownership after) {
        int transactions = 1;
        for (RegisterKey cursor = page(before, after, null); cursor != null; cursor = page(before, after, cursor)) {
            transactions++;
        }
        stored.open(after);
        return transactions;
    }

    private RegisterKey page(Ownership before, Ownership after, RegisterKey cursor) {
        return store.write(tables -> stored.enter(tables, before, after, cursor))
                .join()
                .orElse(null);
    }

    /** Puts a floor and 99 files into each of 64 shards. */
    private void fillShards() {
        store.write(tables -> {
                    IntStream.range(0, 6400)
                            .forEach(i -> tables.putRegister(row(new RegisterKey("b", i % 64, i < 64 ? "" : "k" + i))));
                    return true;
                })
                .join();
    }

    /** Puts one register into each of many shards, and a vote on a view. */
    private void fill() {
        store.write(tables -> {
                    IntStream.range(0, 64).forEach(shard -> tables.putRegister(row(new RegisterKey("b", shard, "k"))));
                    tables.putRegister(row(VIEW));
                    return true;
                })
                .join();
    }

    private static RegisterRow row(RegisterKey key) {
        Ballot ballot = new Ballot(5, id(1));
        return new RegisterRow(key, ballot, ballot, new byte[] {1}, new byte[0]);
    }

    private List<RegisterKey> kept() {
        return store.read(tables -> tables.registersAfter(null, 10_000)).join().stream()
                .map(RegisterRow::key)
                .toList();
    }

    @Test
    void aNodeThatWasNoMemberInBetweenKeepsOnlyItsVotesOnViews() {
        Ownership first = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, first);
        fill();

        // It has missed epochs 4 and 5, in which it was removed and added again.
        enter(first, Ownership.settled(view(5, 5, 1, 2, 3, 4)));

        assertThat(kept()).containsExactly(VIEW);
    }

    @Test
    void aRemovedNodeKeepsItsRowsForTheOperatorUntilItIsAMemberAgain() {
        Ownership first = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        Ownership without = Ownership.settled(view(4, 0, 1, 2, 3));
        enter(null, first);
        fill();

        enter(first, without);
        assertThat(kept()).hasSize(65);
        enter(without, without.movingTo(view(5, 5, 1, 2, 3, 4)));
        assertThat(kept()).containsExactly(VIEW);
    }

    @Test
    void aMemberKeepsOwnedRowsAndRemovesThoseThatItGainsInADrain() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4, 5, 6));
        Ownership after = draining(before, 2, 5);
        enter(null, before);
        fill();

        enter(before, after);

        assertThat(kept()).filteredOn(key -> !key.equals(VIEW)).isNotEmpty().allSatisfy(key -> {
            int partition = after.current().ring().partitionOf(key.bucket(), key.shard());
            assertThat(before.owns(ME, partition) || !after.owns(ME, partition)).isTrue();
        });
        assertThat(kept()).hasSizeLessThan(65);
    }

    private static Ownership draining(Ownership settled, long... numbers) {
        List<ViewMember> members = settled.current().members().stream()
                .map(member -> member.withDraining(
                        LongStream.of(numbers).anyMatch(number -> member.id().equals(id(number)))))
                .toList();
        return settled.movingTo(settled.current().successor(members));
    }

    @Test
    void rowsOfPartitionsThatComeBackInADrainAreNotSetAside() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, before);
        fill();

        long aside = store.write(tables -> {
                    Store.Transaction watched = mock(Store.Transaction.class, delegatesTo(tables));
                    assertThat(stored.enter(watched, before, draining(before, 1), null))
                            .isEmpty();
                    return mockingDetails(watched).getInvocations().stream()
                            .filter(call -> call.getMethod().getName().equals("setAsideRegister"))
                            .count();
                })
                .join();

        assertThat(kept()).hasSizeLessThan(65);
        assertThat(aside).isZero();
    }

    /** Their owners may be lost before the move ends, and a forced view then needs these rows. */
    @Test
    void aNodeWhoseDrainIsCancelledKeepsItsRows() {
        Ownership drains = Ownership.settled(
                draining(Ownership.settled(view(3, 2, 1, 2, 3, 4)), 4).newest());
        enter(null, drains);
        fill();

        enter(drains, draining(drains));

        assertThat(kept()).hasSize(65);
    }

    /** The move has settled without this node, which therefore fetches nothing in place of the rows. */
    @Test
    void aNodeWhoseDrainWasCancelledWhileItWasDownKeepsItsRows() {
        Ownership drains = Ownership.settled(
                draining(Ownership.settled(view(3, 2, 1, 2, 3, 4)), 4).newest());
        enter(null, drains);
        fill();

        enter(drains, Ownership.settled(draining(drains).newest()));

        assertThat(kept()).hasSize(65);
    }

    @Test
    void aMemberThatMissedTheDrainOfAnotherKeepsTheRowsThatItGains() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, before);
        fill();

        enter(before, Ownership.settled(draining(before, 1).newest()));

        assertThat(kept()).hasSize(65);
    }

    @Test
    void aMemberKeepsTheRowsThatItGainsFromAnEvictedNode() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, before);
        fill();

        enter(before, before.movingTo(view(4, 2, 2, 3, 4)));

        assertThat(kept()).hasSize(65);
    }

    /** One of these views may have evicted an owner. */
    @Test
    void aMemberThatMissedViewsKeepsTheRowsThatItGains() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4, 5, 6));
        enter(null, before);
        fill();

        enter(before, draining(Ownership.settled(view(6, 2, 1, 2, 3, 4, 5, 6)), 2, 5));

        assertThat(kept()).hasSize(65);
    }

    @Test
    void aSurvivorOfAForcedViewKeepsTheRowsOfPartitionsThatItDidNotOwn() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, before);
        fill();

        enter(before, before.forced(view(3, 2, 3, 4).members()));

        assertThat(kept()).hasSize(65);
    }

    /** The others may have removed tombstones while it was no member. */
    @Test
    void aSurvivorWhoseMembershipWasInterruptedKeepsOnlyItsVotesOnViews() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, before);
        fill();

        enter(before, before.forced(view(5, 5, 3, 4).members()));

        assertThat(kept()).containsExactly(VIEW);
    }

    @Test
    void aSurvivorThatWasAboutToLeaveDoesNotCountAsDrained() {
        View four = view(3, 2, 1, 2, 3, 4);
        Ownership leaving = Ownership.settled(four)
                .movingTo(four.successor(view(4, 0, 1, 2, 3).members(), List.of(id(9), ME)));

        assertThat(leaving.forced(view(3, 2, 3, 4).members()).newest().departed())
                .containsExactly(id(9));
    }

    @Test
    void mergedRowsAreKeptWhenTheViewSettles() {
        Ownership moving = Ownership.settled(view(3, 0, 1, 2, 3)).movingTo(view(4, 4, 1, 2, 3, 4));
        enter(null, moving);
        fill();

        enter(moving, Ownership.settled(moving.newest()));

        assertThat(kept()).hasSize(65);
    }

    @Test
    void aMemberRemovesGainedShardsInPagesAndAnswersInItsOldStageMeanwhile() {
        Ownership before = Ownership.settled(view(3, 2, 1, 2, 3, 4, 5, 6));
        Ownership after = draining(before, 2, 5);
        enter(null, before);
        fillShards();
        List<RegisterKey> staying = kept().stream()
                .filter(key -> {
                    int partition = after.current().ring().partitionOf(key.bucket(), key.shard());
                    return before.owns(ME, partition) || !after.owns(ME, partition);
                })
                .toList();

        assertThat(page(before, after, null)).isNotNull();
        assertThat(kept()).hasSizeBetween(6400 - ShardPage.MAX_ROWS, 6399);
        assertThat(stored.openStage()).isEqualTo(before.stage());

        assertThat(enter(before, after)).isLessThan(6400 / ShardPage.MAX_ROWS / 2);
        assertThat(kept()).isEqualTo(staying);
    }

    @Test
    void aNodeThatHasBegunToSetOwnedRowsAsideNeverAnswersInAnEarlierStage() {
        Ownership first = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        Ownership missed = first.movingTo(view(4, 0, 1, 2, 3));
        Ownership again = Ownership.settled(view(5, 5, 1, 2, 3, 4));
        enter(null, first);
        fillShards();

        page(first, again, null);
        assertThat(stored.openStage()).isZero();

        stored = new StoredOwnership(ME, Thresholds.PRODUCTION);
        assertThat(store.read(stored::load).join()).contains(first);
        assertThat(stored.openStage()).as("after a restart").isZero();
        enter(first, missed);
        assertThat(stored.openStage()).as("after old news").isZero();

        enter(missed, again);
        assertThat(stored.openStage()).isEqualTo(again.stage());
        assertThat(kept()).isEmpty();
    }

    /** If the commit fails, the next attempt would set aside what the node has accepted in the new stage. */
    @Test
    void aNodeAnswersInNeitherStageUntilTheNewOneIsDurable() {
        Ownership first = Ownership.settled(view(3, 2, 1, 2, 3, 4));
        enter(null, first);

        assertThat(page(first, first.movingTo(view(4, 2, 1, 2, 4)), null)).isNull();

        assertThat(stored.openStage()).isZero();
    }
}
