package io.keplerfs.cluster.register.level6;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import org.junit.jupiter.api.Test;

/** Checks when an owner may say that it has never accepted a write. Write number n has the time n. */
class OlderWritesTest {
    private static final RegisterKey KEY = new RegisterKey("files", 0, "log");

    private final OlderWrites memory = new OlderWrites();
    private RegisterValue value = RegisterValue.NONE;
    private RegisterRow row = rowWith(WriteHistory.decode(new byte[0]));
    private int writes;

    private static RegisterRow rowWith(WriteHistory history) {
        return new RegisterRow(KEY, Ballot.ZERO, Ballot.ZERO, new byte[0], history.encode(), 0);
    }

    private static VersionId written(int millis) {
        return VersionId.notBefore(millis, 1);
    }

    private static VersionId neverSent(int millis) {
        return VersionId.notBefore(millis, 2);
    }

    private void miss(int count) {
        for (int i = 0; i < count; i++) {
            writes++;
            value = value.successor(
                    written(writes), HybridClock.stamp(writes), new ChangeFunction.Write(new byte[0], false));
        }
    }

    private void accept(int count) {
        for (int i = 0; i < count; i++) {
            miss(1);
            RegisterRow next = rowWith(AcceptedWrites.voted(WriteHistory.decode(row.memory()), value));
            memory.accepted(row, next, value);
            row = next;
        }
    }

    @Test
    void anOwnerThatHasSeenEveryWriteKnowsWhichOnesHaveHappened() {
        accept(100);
        miss(10);
        accept(100);

        for (int millis = 1; millis <= writes; millis++) {
            assertThat(memory.remembers(row, written(millis))).isTrue();
            assertThat(memory.mayHaveAccepted(row, neverSent(millis))).isFalse();
        }
    }

    @Test
    void anOwnerThatHasMissedMoreWritesThanAValueNamesIsNotSureOfThem() {
        accept(100);
        miss(30);
        accept(100);

        assertThat(memory.mayHaveAccepted(row, written(105))).isTrue();
        assertThat(memory.mayHaveAccepted(row, neverSent(120))).isFalse();
    }

    @Test
    void aFullMemoryForgetsTheOldestWritesAndSaysSo() {
        accept(17_000);

        assertThat(memory.remembers(row, written(100))).isFalse();
        assertThat(memory.mayHaveAccepted(row, written(100))).isTrue();
        assertThat(memory.mayHaveAccepted(row, neverSent(1_000))).isFalse();
    }

    @Test
    void aRowThatWasChangedWithoutAnAcceptIsNotCovered() {
        accept(100);
        row = rowWith(AcceptedWrites.merged(WriteHistory.decode(row.memory()), WriteHistory.lost(1), false));

        assertThat(memory.mayHaveAccepted(row, neverSent(10))).isTrue();
    }
}
