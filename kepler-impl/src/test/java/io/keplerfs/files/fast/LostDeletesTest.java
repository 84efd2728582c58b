package io.keplerfs.files.fast;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Notes;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a delete whose delivery has given way to a version because the ballot of that version is ahead of the time, as after a crash. */
class LostDeletesTest {
    private static final long DELETED = 1_780_000_060_000L;
    private static final long BALLOT = HybridClock.stamp(DELETED + 10_000);
    private static final VersionId DELETE = VersionId.notBefore(DELETED, 1);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeleteThatLeavesAnEarlierVersionIsAConflict(boolean isAppend) {
        RegisterValue winner = version(DELETED - 8_000, VersionId.notBefore(DELETED - 9_000, 2), isAppend);

        assertThat(LostDeletes.hasLostNothing(deleteTakenAt(DELETED), winner)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"100, false", "1000, false", "1001, true"})
    void aPutMakesUpForADeleteOnlyIfNoClockCanHaveSwappedThem(long millisLater, boolean hasLostNothing) {
        RegisterValue winner = version(DELETED + millisLater, VersionId.notBefore(DELETED + 50, 2), false);

        assertThat(LostDeletes.hasLostNothing(deleteTakenAt(DELETED), winner)).isEqualTo(hasLostNothing);
    }

    @Test
    void aPutThatHasFollowedTheDeleteIsNoConflictWhateverItsClock() {
        assertThat(LostDeletes.hasLostNothing(deleteTakenAt(DELETED), version(DELETED - 500, DELETE, false)))
                .isTrue();
    }

    private static RegisterValue deleteTakenAt(long millis) {
        byte[] tombstone = Manifest.tombstone(OptionalLong.empty(), new WriteTime(millis, millis, true));
        return new RegisterValue(DELETE, HybridClock.stamp(millis), List.of(), 0, true, tombstone);
    }

    private static RegisterValue version(long millis, VersionId before, boolean isAppend) {
        VersionId id = VersionId.notBefore(millis, 3);
        Manifest file = new Manifest(
                id,
                0,
                OptionalLong.empty(),
                new WriteTime(millis, millis, false),
                "text/plain",
                Map.of(),
                Notes.NONE,
                new Manifest.Inline(new byte[0]).withoutCrc());
        List<RegisterValue.PastWrite> ancestors = List.of(new RegisterValue.PastWrite(before, BALLOT - 1));
        return new RegisterValue(id, BALLOT, ancestors, 0, false, 0, isAppend ? BALLOT - 1 : BALLOT, file.toBytes());
    }
}
