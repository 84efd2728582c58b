package io.keplerfs.cluster.register.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.values.VersionId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class WriteHistoryTest {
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
            history = history.voted(value(i));
        }
        return history;
    }

    @Test
    void itRemembersAWriteAndItsAncestors() {
        WriteHistory history =
                WriteHistory.EMPTY.voted(value(1).successor(id(2), 2, WRITE).successor(id(3), 3, WRITE));

        assertThat(history.remembers(id(1))).isTrue();
        assertThat(history.remembers(id(3))).isTrue();
        assertThat(history.remembers(id(4))).isFalse();
        assertThat(history.forgottenUpTo()).isZero();
    }

    @Test
    void theOldestWritesAreForgottenFirstAndThatIsRecorded() {
        WriteHistory history = upTo(WriteHistory.CAPACITY + 3);

        assertThat(history.remembers(id(3))).isFalse();
        assertThat(history.remembers(id(4))).isTrue();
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
        assertThat(WriteHistory.EMPTY.voted(value).forgottenUpTo()).isEqualTo(2);
    }

    @Test
    void ownersThatKnowTheSameWritesHaveEqualBytes() {
        WriteHistory forward = upTo(20);
        WriteHistory backward = WriteHistory.EMPTY;
        for (int i = 20; i > 0; i--) {
            backward = backward.voted(value(i));
        }

        assertThat(backward.encode()).isEqualTo(forward.encode());
        assertThat(upTo(10).merged(upTo(20), false).encode()).isEqualTo(forward.encode());
        assertThat(upTo(200).merged(upTo(100), false)).isEqualTo(upTo(200));
    }

    @Test
    void theBytesSurviveAndStrangeOnesAreRefused() {
        WriteHistory history = upTo(100).merged(WriteHistory.EMPTY, true);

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
        WriteHistory history = upTo(3).voted(late);

        assertThat(history.writes())
                .containsExactly(late.asPastWrite(), value(3).asPastWrite(), value(1).asPastWrite());
        assertThat(history.voted(value(2))).isEqualTo(history);
    }
}
