package io.keplerfs.cluster.register.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.values.VersionId;
import org.junit.jupiter.api.Test;

/** Write number n has the time n. */
class SeenWritesTest {
    private final SeenWrites seen = new SeenWrites();
    private RegisterValue value = RegisterValue.NONE;
    private int writes;

    private void readAfter(int more) {
        for (int i = 0; i < more; i++) {
            writes++;
            value = value.successor(
                    VersionId.notBefore(writes, 1),
                    HybridClock.stamp(writes),
                    new ChangeFunction.Write(new byte[0], false));
        }
        seen.add(value);
    }

    private void assertKnowsFrom(int first) {
        for (int millis = 1; millis <= writes; millis++) {
            assertThat(seen.rulesOut(VersionId.notBefore(millis, 1), value, writes))
                    .isFalse();
            assertThat(seen.rulesOut(VersionId.notBefore(millis, 2), value, writes))
                    .isEqualTo(millis >= first);
        }
    }

    @Test
    void valuesThatNameEachOtherLeaveNoGap() {
        readAfter(20);
        readAfter(16);
        readAfter(16);

        assertKnowsFrom(5);
    }

    @Test
    void nothingIsKnownBeforeAGap() {
        readAfter(20);
        readAfter(20);

        assertKnowsFrom(25);
    }

    @Test
    void anUnconditionalWriteIsAGap() {
        readAfter(20);
        value = RegisterValue.NONE;
        readAfter(2);

        assertKnowsFrom(22);
    }

    @Test
    void aValueOfAnotherLineIsAGap() {
        readAfter(10);
        readAfter(10);
        RegisterValue other = RegisterValue.NONE;
        for (int millis = 1; millis <= 25; millis++) {
            other = other.successor(
                    VersionId.notBefore(millis, 3),
                    HybridClock.stamp(millis),
                    new ChangeFunction.Write(new byte[0], false));
        }

        seen.add(other);

        assertThat(seen.rulesOut(VersionId.notBefore(5, 3), other, 25)).isFalse();
    }

    @Test
    void theOldestWritesAreDropped() {
        while (writes < 1100) {
            readAfter(10);
        }

        assertKnowsFrom(1100 - 1024 + 1);
    }
}
