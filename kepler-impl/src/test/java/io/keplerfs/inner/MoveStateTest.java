package io.keplerfs.inner;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MoveStateTest {
    private static MoveClaim claim(int source, int replaced, int id) {
        return new MoveClaim(true, "a", id(source), "b", id(replaced), id(id));
    }

    private static VersionId id(int number) {
        return number == 0 ? VersionId.NONE : new VersionId(new UUID(1, number));
    }

    /** The claim moves version 1 under the id 2. The target is the copy of some version, and 0 stands for no file. */
    @ParameterizedTest
    @CsvSource({
        "0, 2, 1, COPIED, DELETE_SOURCE, DELETE_SOURCE",
        "5, 2, 1, COPIED, DELETE_SOURCE, DELETE_SOURCE",
        "0, 3, 1, LOST, DELETE_SOURCE, DELETE_SOURCE",
        "0, 0, 0, PENDING, LEAVE, RELEASE",
        "5, 5, 9, PENDING, LEAVE, RELEASE",
        "0, 3, 9, BLOCKED, RELEASE, RELEASE",
        "5, 0, 0, BLOCKED, RELEASE, RELEASE"
    })
    void theTargetDecidesWhatBecomesOfTheSource(
            int replaced, int target, int copyOf, MoveState state, MoveState.Step waiting, MoveState.Step givingUp) {
        FileInfo file = new FileInfo(
                        "box",
                        "b",
                        0,
                        id(target),
                        "text/plain",
                        Map.of(),
                        Instant.EPOCH,
                        Optional.empty(),
                        Notes.NONE,
                        false)
                .withNotes(claim(copyOf, replaced, target).addTo(Notes.NONE));

        assertThat(MoveState.of(claim(1, replaced, 2), Optional.of(file).filter(any -> target > 0)))
                .isEqualTo(state);
        assertThat(List.of(state.next(false), state.next(true))).containsExactly(waiting, givingUp);
    }
}
