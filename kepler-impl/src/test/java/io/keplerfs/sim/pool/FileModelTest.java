package io.keplerfs.sim.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.pool.Call.Outcome;
import io.keplerfs.sim.pool.Call.Seen;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Judges made-up histories. Each write brings the record that has the number of its call. */
class FileModelTest {
    private final World world = new World(1);
    private final WholeNode node = world.newNode(true);
    private final FilePair pair = new FilePair(0, Pool.BUCKET, new UUID(1, 1), false);

    private Call call(Kind kind, Way way, long from, long to) {
        return call(kind, way, 0, from, to);
    }

    private Call call(Kind kind, Way way, int file, long from, long to) {
        Call call = new Call(pair.calls.size() + 1, kind, way, file, node, from);
        call.returnedNanos = to;
        call.deliveredNanos = to + 5;
        call.outcome = Outcome.DONE;
        call.records = List.of(call.number);
        call.version = way == Way.PATH ? null : new VersionId(new UUID(1, call.number));
        pair.calls.add(call);
        return call;
    }

    private boolean mayEndWith(int record) {
        call(Kind.READ, Way.BUCKET, 100, 101).seen = new Seen(true, List.of(record), null, null);
        return FileModel.violation(pair, new Records(world)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"20, 1, false", "20, 2, true", "4, 1, true"})
    void aKeptFastPutHasNoEffectAfterItsDelivery(long putNanos, int found, boolean isAllowed) {
        pair.kept.add(call(Kind.FAST_PUT, Way.BUCKET, 1, 2).version);
        call(Kind.PUT, Way.BUCKET, putNanos, putNanos + 1);

        assertThat(mayEndWith(found)).isEqualTo(isAllowed);
    }

    @ParameterizedTest
    @CsvSource({"1, false, false", "1, true, true", "2, false, true", "3, false, true"})
    void oneOfTwoOverlappingFastPutsRemains(int found, boolean isConflict, boolean isAllowed) {
        call(Kind.PUT, Way.BUCKET, 1, 2);
        Call first = call(Kind.FAST_PUT, Way.BUCKET, 10, 12);
        call(Kind.FAST_PUT, Way.BUCKET, 11, 13);
        if (isConflict) {
            pair.kept.add(first.version);
        }

        assertThat(mayEndWith(found)).isEqualTo(isAllowed);
    }

    @ParameterizedTest
    @CsvSource({
        "PATH, PATH, 12, false, true",
        "PATH, PATH, 30, true, true",
        "PATH, PATH, 30, false, false",
        "PATH, PATH, 1, true, false",
        "PATH, BUCKET, 12, false, false",
        "BUCKET, PATH, 12, false, false"
    })
    void aDeleteFindsAMissingFileOnlyIfItsPathIsReserved(
            Way ofWriter, Way ofDelete, long deleteNanos, boolean isTroubled, boolean isAllowed) {
        Call writer = call(Kind.CONDITIONAL_PUT, ofWriter, 10, 20);
        writer.outcome = Outcome.NOTHING;
        writer.isTroubled = isTroubled;
        call(Kind.DELETE, ofDelete, deleteNanos, deleteNanos + 1).seen = Seen.PRESENT;

        assertThat(FileModel.violation(pair, new Records(world)).isEmpty()).isEqualTo(isAllowed);
    }

    @ParameterizedTest
    @CsvSource({"WRAPPER", "BUCKET"})
    void noCallChangesTheNotesOfTwoVersions(Way way) {
        call(Kind.PUT, Way.BUCKET, 1, 2).isKept = true;
        call(Kind.NOTES, way, 10, 30);
        call(Kind.READ, Way.BUCKET, 11, 12).seen = new Seen(true, List.of(1), null, 2);
        call(Kind.PUT, Way.BUCKET, 15, 16);
        call(Kind.READ, Way.BUCKET, 40, 41).seen = new Seen(true, List.of(4), null, 2);

        assertThat(mayEndWith(4)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"30, true, true", "30, false, false", "9, true, false", "0, true, false"})
    void theMoveOfADeadCallerTakesANewFileOnlyWhileItsNodeRunsIt(
            long abandonedUntilNanos, boolean hasArrived, boolean isAllowed) {
        Call move = call(Kind.MOVE, Way.PATH, 1, 2);
        move.transfers = true;
        move.outcome = Outcome.MAYBE;
        move.abandonedUntilNanos = abandonedUntilNanos;
        call(Kind.PUT, Way.BUCKET, 10, 11);
        call(Kind.READ, Way.BUCKET, 40, 41).seen = Seen.ABSENT;
        call(Kind.READ, Way.BUCKET, 1, 50, 51).seen = hasArrived ? new Seen(true, List.of(2), null, null) : Seen.ABSENT;

        assertThat(FileModel.violation(pair, new Records(world)).isEmpty()).isEqualTo(isAllowed);
    }

    @Test
    void aVersionOfAPathStaysUntilItIsRemoved() {
        call(Kind.PUT, Way.PATH, 1, 2).isKept = true;

        assertThat(Inspection.lacksStoreOfPath(pair, 0, List.of(List.of(1)))).isFalse();
        assertThat(Inspection.lacksStoreOfPath(pair, 0, List.of(List.of(7)))).isTrue();
        call(Kind.REMOVAL, Way.BUCKET, 3, 4);
        assertThat(Inspection.lacksStoreOfPath(pair, 0, List.of())).isFalse();
    }
}
