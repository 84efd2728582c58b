package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.restore.StateDate;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateDateTest {
    private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
    private static final Instant MONDAY = NOW.minus(Duration.ofDays(6));
    private static final StateDate OF_A_USER = new StateDate(NOW, StateDate.Writer.USER);

    private static FileInfo file(String key, VersionId id, Instant date) {
        return new FileInfo("books", key, 1, id, "text/plain", Map.of(), date, Optional.empty(), Notes.NONE, false);
    }

    @ParameterizedTest
    @CsvSource({"PT0S, 0", "PT4H0.001S, 0", "P1DT0.007S, 8", "P365DT1.999S, 2048"})
    void theIdOfARestoredFileNeverMakesItOlderThanItsOriginal(Duration age, long mostErrorMillis) {
        Instant written = NOW.minus(age);
        VersionId id = StateDate.idOfRestored("books", "a", written, NOW.toEpochMilli(), false);

        assertThat(StateDate.of(file("a", id, NOW), MONDAY).time())
                .isBetween(written, written.plusMillis(mostErrorMillis));
        assertThat(StateDate.of(file("b", id, NOW), MONDAY)).isEqualTo(OF_A_USER);
    }

    @Test
    void aRebuildNotesADateOnlyWhereTheIdDoesNotTellIt() {
        FileInfo usual = file("a", VersionId.notBefore(MONDAY.toEpochMilli(), 1), MONDAY);
        FileInfo slow = file("a", VersionId.notBefore(MONDAY.toEpochMilli() - 60_000, 1), MONDAY);
        StateDate ofMonday = new StateDate(MONDAY, StateDate.Writer.REBUILD);

        assertThat(StateDate.notesOfRebuilt(usual, Notes.NONE, NOW)).isEqualTo(Notes.NONE);
        Notes ofSlow = StateDate.notesOfRebuilt(slow, Notes.NONE, NOW);
        assertThat(StateDate.of(file("a", slow.version(), NOW).withNotes(ofSlow), NOW))
                .isEqualTo(ofMonday);
        Notes inOldBucket = StateDate.notesOfRebuilt(usual, Notes.NONE, Instant.EPOCH);
        assertThat(StateDate.of(file("a", usual.version(), NOW).withNotes(inOldBucket), Instant.EPOCH))
                .isEqualTo(ofMonday);
        assertThat(StateDate.of(
                        file("a", VersionId.notBefore(NOW.toEpochMilli(), 2), NOW)
                                .withNotes(ofSlow),
                        MONDAY))
                .as("another version that has inherited the note")
                .isEqualTo(OF_A_USER);
    }
}
