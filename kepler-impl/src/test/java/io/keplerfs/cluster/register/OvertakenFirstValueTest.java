package io.keplerfs.cluster.register;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node whose ballots are ahead has sent a put to one owner. A retry has run at the others, and a later write after it. */
class OvertakenFirstValueTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final RegisterKey KEY = new RegisterKey("files", 0, "key");
    private static final VersionId PUT = VersionId.notBefore(NOW, 1);
    private static final VersionId LATER = VersionId.notBefore(NOW + 5_000, 2);
    private static final Ledger OF_PUT = Ledger.EMPTY.with(new Ledger.Entry(PUT, NOW, Ledger.Verdict.DONE));

    private final RegisterRow first = rowAt(NOW + 50_000, valueOf(PUT, OF_PUT).asFirstValue());
    private final RegisterRow later =
            rowAt(NOW + 5_000, valueOf(LATER, OF_PUT.with(new Ledger.Entry(LATER, NOW + 5_000, Ledger.Verdict.DONE))));

    private static RegisterValue valueOf(VersionId id, Ledger ledger) {
        return new RegisterValue(id, HybridClock.stamp(NOW), List.of(), 0, false, new byte[8]).withLedger(ledger);
    }

    private static RegisterRow rowAt(long millis, RegisterValue value) {
        return Acceptor.chosen(KEY, new Ballot(HybridClock.stamp(millis), new NodeId(new UUID(1, 1))), value);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewOwnerKeepsTheLaterWrite(boolean getsFirstValueLast) {
        RegisterRow merged = getsFirstValueLast ? Acceptor.merge(later, first) : Acceptor.merge(first, later);

        assertThat(RegisterValue.decode(merged.value()).id()).isEqualTo(LATER);
        assertThat(merged.accepted()).isEqualTo(later.accepted());
        assertThat(merged.promised()).isEqualTo(first.accepted());
        assertThat(Acceptor.merge(merged, first)).isSameAs(merged);
    }
}
