package io.keplerfs.cluster.register.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.ids.SlotId;
import io.keplerfs.cluster.register.value.Ledger.Entry;
import io.keplerfs.cluster.register.value.Ledger.Verdict;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long DAY = Duration.ofDays(1).toMillis();

    private static Ledger after(Ledger before, long nowMillis, VersionId... ids) {
        Ledger ledger = before;
        for (VersionId id : ids) {
            Entry entry = new Entry(id, WriteRequest.retry(id, nowMillis).timeMillis(), Verdict.DONE);
            ledger = ledger.with(entry).oneForEachSlot(earlier -> false).trimmed(2, nowMillis, id::equals);
        }
        return ledger;
    }

    private static Verdict judge(Ledger ledger, VersionId id, long nowMillis) {
        return ledger.judge(WriteRequest.retry(id, nowMillis));
    }

    @Test
    void aSlotNeedsOneEntryAndKeepsItsEarlierRequestsOut() {
        VersionId first = new SlotId(1, 0).at(NOW);
        VersionId second = new SlotId(1, 1).at(NOW);

        Ledger ledger = after(Ledger.EMPTY, NOW, first, second);

        assertThat(ledger.entries()).hasSize(1);
        assertThat(judge(ledger, first, NOW)).isEqualTo(Verdict.UNKNOWN);
        assertThat(judge(ledger, second, NOW)).isEqualTo(Verdict.DONE);
        assertThat(judge(ledger, new SlotId(1, 2).at(NOW), NOW)).isEqualTo(Verdict.NEW);
    }

    @Test
    void aForeignClockHoldsUpNoSlot() {
        long ahead = NOW + DAY / 2;

        Ledger ledger = after(
                Ledger.EMPTY,
                NOW,
                VersionId.notBefore(ahead, 1),
                VersionId.notBefore(ahead, 2),
                VersionId.notBefore(ahead, 3));

        assertThat(judge(ledger, VersionId.notBefore(NOW, 4), NOW)).isEqualTo(Verdict.UNKNOWN);
        assertThat(judge(ledger, new SlotId(1, 0).at(NOW), NOW)).isEqualTo(Verdict.NEW);
    }

    @Test
    void anEntryEndsAfterADayAndLeavesItsTime() {
        VersionId old = VersionId.notBefore(NOW, 1);

        Ledger ledger = after(after(Ledger.EMPTY, NOW, old), NOW + DAY + 1, VersionId.notBefore(NOW + DAY, 2));

        assertThat(ledger.find(old)).isEmpty();
        assertThat(judge(ledger, old, NOW + DAY + 1)).isEqualTo(Verdict.UNKNOWN);
        assertThat(judge(ledger, VersionId.notBefore(NOW + 1, 3), NOW + DAY + 1))
                .isEqualTo(Verdict.NEW);
    }

    @Test
    void anIdWithoutATimeIsKeptOutForADayAfterItsEntryIsGone() {
        VersionId random = new VersionId(new UUID(7, 7));

        Ledger ledger =
                after(Ledger.EMPTY, NOW, random, VersionId.notBefore(NOW + 1, 1), VersionId.notBefore(NOW + 2, 2));

        assertThat(ledger.find(random)).isEmpty();
        assertThat(judge(ledger, random, NOW + DAY)).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void anIdThatReadsAsATimeYearsAheadRaisesNoHorizonThatFar() {
        Ledger ledger = after(Ledger.EMPTY, NOW, VersionId.notBefore(1L << 47, 1));

        assertThat(ledger.latestMillis()).isEqualTo(NOW);
    }

    @Test
    void aValueKeepsItsLedgerInTheseBytes() {
        VersionId id = VersionId.notBefore(NOW, 1);
        Ledger ledger = new Ledger(
                List.of(
                        new Entry(new VersionId(new UUID(7, 8)), 5, Verdict.REFUSED),
                        new Entry(id, NOW, Verdict.DONE, new byte[] {9})),
                1,
                2);
        byte[] bytes = RegisterValue.first(id, 3, new ChangeFunction.Write(new byte[] {4}, false, 0, List.of(), 6))
                .withLedger(ledger)
                .encode();

        assertThat(HexFormat.of().formatHex(bytes))
                .isEqualTo("0128" + id + "0000000000000003" + "0000000000000000" + "0000000000000006" + "00" + "19"
                        + "010202" + "01" + "00000000000000070000000000000008" + "05" + "00" + "0c0109" + "04");
        assertThat(RegisterValue.decode(bytes).encode()).isEqualTo(bytes);
    }
}
