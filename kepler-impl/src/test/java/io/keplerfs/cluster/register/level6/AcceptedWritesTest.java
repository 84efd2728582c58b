package io.keplerfs.cluster.register.level6;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.cluster.register.value.ChangeFunction;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.values.VersionId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AcceptedWritesTest {
    private static final ChangeFunction.Write WRITE = new ChangeFunction.Write(new byte[0], false);

    private static VersionId id(int number) {
        return new VersionId(new UUID(9, number));
    }

    private static RegisterValue value(int number) {
        return RegisterValue.first(id(number), number, WRITE);
    }

    private static WriteHistory upTo(int last) {
        WriteHistory history = WriteHistory.EMPTY;
        for (int i = 1; i <= last; i++) {
            history = AcceptedWrites.voted(history, value(i));
        }
        return history;
    }

    @Test
    void itRemembersAWriteAndItsAncestors() {
        WriteHistory history = AcceptedWrites.voted(
                WriteHistory.EMPTY, value(1).successor(id(2), 2, WRITE).successor(id(3), 3, WRITE));

        assertThat(AcceptedWrites.remembers(history, id(1))).isTrue();
        assertThat(AcceptedWrites.remembers(history, id(3))).isTrue();
        assertThat(AcceptedWrites.remembers(history, id(4))).isFalse();
        assertThat(history.forgottenUpTo()).isZero();
    }

    @Test
    void theOldestWritesAreForgottenFirstAndThatIsRecorded() {
        WriteHistory history = upTo(AcceptedWrites.CAPACITY + 3);

        assertThat(AcceptedWrites.remembers(history, id(3))).isFalse();
        assertThat(AcceptedWrites.remembers(history, id(4))).isTrue();
        assertThat(history.forgottenUpTo()).isEqualTo(3);
    }

    @Test
    void ancestorsThatAValueLeftOutAreForgottenToo() {
        RegisterValue value = value(1);
        for (int i = 2; i <= RegisterValue.MAX_ANCESTORS + 3; i++) {
            value = value.successor(id(i), i, WRITE);
        }

        assertThat(value.ancestors()).hasSize(RegisterValue.MAX_ANCESTORS);
        assertThat(value.forgottenUpTo()).isEqualTo(2);
        assertThat(AcceptedWrites.voted(WriteHistory.EMPTY, value).forgottenUpTo())
                .isEqualTo(2);
    }

    @Test
    void ownersThatKnowTheSameWritesHaveEqualBytes() {
        WriteHistory forward = upTo(20);
        WriteHistory backward = WriteHistory.EMPTY;
        for (int i = 20; i > 0; i--) {
            backward = AcceptedWrites.voted(backward, value(i));
        }

        assertThat(backward.encode()).isEqualTo(forward.encode());
        assertThat(AcceptedWrites.merged(upTo(10), upTo(20), false).encode()).isEqualTo(forward.encode());
        assertThat(AcceptedWrites.merged(upTo(200), upTo(100), false)).isEqualTo(upTo(200));
    }

    @Test
    void theBytesSurviveAndStrangeOnesAreRefused() {
        WriteHistory history = AcceptedWrites.merged(upTo(100), WriteHistory.EMPTY, true);

        assertThat(WriteHistory.decode(history.encode())).isEqualTo(history);
        assertThat(WriteHistory.decode(new byte[0])).isEqualTo(WriteHistory.EMPTY);
        assertThat(WriteHistory.EMPTY.encode()).isEmpty();
        byte[] cut = java.util.Arrays.copyOf(history.encode(), 40);
        assertThatThrownBy(() -> WriteHistory.decode(cut)).isInstanceOf(MalformedMessageException.class);
        assertThatThrownBy(() -> WriteHistory.decode(new byte[] {2, 0})).isInstanceOf(MalformedMessageException.class);
    }

    @Test
    void aWriteCountsOnceWithItsLatestTime() {
        RegisterValue late = RegisterValue.first(id(2), 9, WRITE);
        WriteHistory history = AcceptedWrites.voted(upTo(3), late);

        assertThat(history.writes())
                .containsExactly(late.asPastWrite(), value(3).asPastWrite(), value(1).asPastWrite());
        assertThat(AcceptedWrites.voted(history, value(2))).isEqualTo(history);
    }
}
