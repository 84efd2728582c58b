package io.keplerfs.files.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.Notes;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.format.WriteTime;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A node has taken the copy of an old fast put just before a merge. Its date is later than that of the file which has followed the put. */
class FastCopyInAMergeTest {
    private static final long SENT = 1_800_000_000_000L;
    private static final long MERGED = SENT + 60_000;
    private static final VersionId PUT = VersionId.notBefore(SENT, 1);

    private final RegisterValue copy = value(PUT, new WriteTime(SENT + 20_000, SENT + 1_000, true));
    private final RegisterValue file =
            value(VersionId.notBefore(SENT + 10_000, 2), new WriteTime(SENT + 10_000, 0, true));

    private static RegisterValue value(VersionId id, WriteTime written) {
        Manifest.Inline empty = new Manifest.Inline(new byte[0]).withoutCrc();
        Manifest manifest =
                new Manifest(id, 0, OptionalLong.empty(), written, "text/plain", Map.of(), Notes.NONE, empty);
        return new RegisterValue(id, HybridClock.stamp(written.dateMillis()), List.of(), 0, false, manifest.toBytes());
    }

    private static FileRules.Verdict deliver(RegisterValue written, RegisterValue current) {
        FileRules.State state = new FileRules.State(
                new RegisterKey("files", 0, "log"),
                current,
                History.of(current),
                BucketSettings.DEFAULTS,
                new WriteTime(MERGED, MERGED, false),
                FormatLevel.NEWEST);
        return FileRules.decide(
                state, new FileChange.Delivery(written, false, false, Set.of(), Set.of(), OptionalLong.of(MERGED)));
    }

    @Test
    void aFileWhoseLedgerHasThePutReplacesTheCopy() {
        Ledger ledger = Ledger.EMPTY.with(new Ledger.Entry(PUT, SENT, Ledger.Verdict.DONE));

        assertThat(deliver(file.withLedger(ledger), copy)).isEqualTo(FileRules.Plain.CONFLICT_FIRST);
    }

    @Test
    void aFileThatMayHaveForgottenThePutWinsInEitherOrder() {
        RegisterValue busy = file.withLedger(Ledger.EMPTY.forgetting(SENT + 5_000));

        assertThat(deliver(busy, copy)).isEqualTo(FileRules.Plain.CONFLICT_FIRST);
        assertThat(deliver(copy, busy)).isEqualTo(FileRules.Plain.SUPERSEDED);
    }

    @Test
    void aFileOfFormatLevelSixMayHaveHadEveryEarlierPut() {
        assertThat(deliver(file, copy)).isEqualTo(FileRules.Plain.CONFLICT_FIRST);
        assertThat(deliver(copy, file)).isEqualTo(FileRules.Plain.SUPERSEDED);
    }

    @Test
    void aLatePutThatTheFileHasNeverHadWinsByItsDate() {
        assertThat(deliver(file.withLedger(Ledger.EMPTY), copy)).isEqualTo(FileRules.Plain.SUPERSEDED);
    }
}
