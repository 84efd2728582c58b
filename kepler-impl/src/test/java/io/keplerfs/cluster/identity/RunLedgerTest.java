package io.keplerfs.cluster.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.run.Run.Mark;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RunLedgerTest {
    private static final NodeId A = new NodeId(new UUID(0, 1));

    private static RunLedger report(long since, Mark... marks) {
        return RunLedger.of(A, new Progress(since, List.of(marks), false));
    }

    private static void assertLaterWins(RunLedger earlier, RunLedger later) {
        assertThat(earlier.merge(later)).isEqualTo(later).isEqualTo(later.merge(earlier));
    }

    private static void assertForgotten(RunLedger one, RunLedger other) {
        assertThat(one.merge(other).forgetful()).containsExactly(A);
        assertThat(other.merge(one).forgetful()).containsExactly(A);
    }

    @Test
    void newsThatContinuesTheKnownWinsInAnyOrder() {
        RunLedger known = report(1, new Mark(1, 11, 5));

        assertLaterWins(known, report(1, new Mark(1, 11, 6)));
        assertLaterWins(known, report(1, new Mark(1, 11, 5), new Mark(2, 12, 0)));
    }

    @Test
    void aMarkThatIsTooOldToCompareStaysUntilItsNodeConfirmsIt() {
        Mark old = new Mark(1, 11, 5);
        RunLedger later = report(1, new Mark(7, 17, 0), new Mark(8, 18, 0));
        RunLedger both = report(1, old).merge(later);

        assertThat(both).isEqualTo(later.merge(report(1, old)));
        assertThat(both.merge(report(1, new Mark(8, 18, 3))).change(A, Progress::asQuestion))
                .isEqualTo(report(1, old));
        assertThat(both.change(A, progress -> progress.confirmed(old))).isEqualTo(later);
        assertThat(RunLedger.readStored(
                        new WireReader(both.writeStored(new WireWriter()).toBytes())))
                .isEqualTo(both);
        assertThat(RunLedger.readStored(
                        new WireReader(both.write(new WireWriter()).toBytes())))
                .as("as a release of level 2 stores it")
                .isEqualTo(later);
    }

    @Test
    void noNewsPushesAnUncheckedMarkOut() {
        Mark old = new Mark(1, 11, 5);
        RunLedger known = report(1, old);
        for (int number = 10; number < 1000; number += 10) {
            known = known.merge(report(1, new Mark(number, number, 0)));
        }

        assertThat(known.find(A).orElseThrow().unchecked())
                .hasSize(Progress.MOST_UNCHECKED)
                .startsWith(old);
    }

    @Test
    void aRunThatEndsBeforeItsKnownStepIsForgotten() {
        assertForgotten(report(1, new Mark(1, 11, 5)), report(1, new Mark(1, 11, 4), new Mark(2, 12, 9)));
    }

    @Test
    void twoRunsWithOneNumberAreForgotten() {
        Mark first = new Mark(1, 11, 5);

        assertForgotten(report(1, first, new Mark(2, 12, 0)), report(1, first, new Mark(2, 13, 0), new Mark(3, 14, 0)));
    }

    @Test
    void onlyTheNodeItselfNoticesThatItsRunHasGoneBack() {
        Mark now = new Mark(1, 11, 4);
        RunLedger told = report(1, new Mark(1, 11, 9));

        assertThat(report(1, now).merge(told).forgetful()).isEmpty();
        assertThat(told.checkedBy(A, mark -> mark.isReachedBy(List.of(now))).forgetful())
                .containsExactly(A);
        assertThat(told.checkedBy(A, mark -> true)).isEqualTo(told);
    }

    @Test
    void onlyANewMembershipEndsTheVerdict() {
        RunLedger verdict = report(1, new Mark(1, 11, 5)).checkedBy(A, mark -> false);

        assertForgotten(verdict, report(1, new Mark(1, 11, 99)));
        assertLaterWins(verdict, report(4, new Mark(1, 11, 0)));
    }

    @Test
    void aLedgerIsReadAsItWasWritten() {
        RunLedger ledger = report(3, new Mark(1, -11, 5), new Mark(2, 12, 0)).checkedBy(A, mark -> false);

        assertThat(RunLedger.read(new WireReader(ledger.write(new WireWriter()).toBytes())))
                .isEqualTo(ledger);
    }
}
