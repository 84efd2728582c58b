package io.keplerfs.cluster.register.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RegisterValueTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final VersionId ID = new VersionId(new UUID(3, 4));
    private static final byte[] SUMMARY =
            Summary.begin(new WireWriter().text("summary")).toBytes();
    private static final byte[] PAYLOAD = Bytes.concat(SUMMARY, new byte[1000]);

    private static byte[] encoded(boolean absent, byte[] payload) {
        return new RegisterValue(ID, 9, List.of(new RegisterValue.PastWrite(ID, 8)), 7, absent, 6, 5, payload).encode();
    }

    @Test
    void aListedValueEndsWithItsSummary() {
        byte[] whole = encoded(false, PAYLOAD);

        assertThat(RegisterValue.decodeListed(whole).encode())
                .isEqualTo(encoded(false, SUMMARY))
                .isEqualTo(Arrays.copyOf(whole, RegisterValue.listedBytes(whole)));
        assertThat(RegisterValue.decode(whole).payload()).isEqualTo(PAYLOAD);
    }

    @Test
    void aTombstoneAndAPayloadWithoutASummaryStayWhole() {
        for (byte[] whole :
                List.of(encoded(true, PAYLOAD), encoded(false, new byte[10]), encoded(false, new byte[0]))) {
            assertThat(RegisterValue.decodeListed(whole).encode()).isEqualTo(whole);
        }
        assertThat(RegisterValue.listedBytes(encoded(true, PAYLOAD))).isZero();
    }

    @Test
    void aPayloadAboveTheLimitIsMalformedAlthoughItsSummaryIsShort() {
        byte[] tooLarge = Bytes.concat(encoded(false, SUMMARY), new byte[RegisterValue.MAX_PAYLOAD_BYTES]);

        assertThatThrownBy(() -> RegisterValue.decodeListed(tooLarge)).isInstanceOf(MalformedMessageException.class);
    }

    @Test
    void theTimeOfAWriteIsStoredApartFromItsBallot() {
        RegisterValue afterCrash = putAt(NOW + 60_000, NOW);

        assertThat(RegisterValue.decode(afterCrash.encode()).writtenMillis()).isEqualTo(NOW);
    }

    @Test
    void aBallotThatIsAheadMakesNoPutLater() {
        RegisterValue missed = putAt(NOW + 10_000, NOW + 10_000);

        assertThat(putAt(NOW + 60_000, NOW).isOverwrittenSince(missed)).isFalse();
        assertThat(putAt(NOW + 60_000, NOW + 20_000).isOverwrittenSince(missed)).isTrue();
    }

    @Test
    void aValueThatIsBuiltAgainKeepsAllThatItHad() {
        RegisterValue value = putAt(NOW + 60_000, NOW).fenced(3);
        RegisterRow row = new RegisterRow(
                new RegisterKey("files", 0, "key"), Ballot.ZERO, Ballot.ZERO, value.encode(), new byte[0]);

        assertThat(List.of(
                        RegisterValue.withHistory(row),
                        value.withPayload(PAYLOAD),
                        value.withLedger(value.ledger()),
                        value.asFirstValue().withLedger(value.ledger()),
                        value.asOverwrite(),
                        value.writtenAt(NOW),
                        putAt(NOW + 60_000, NOW).fenced(2).fenced(3)))
                .allSatisfy(built -> assertThat(built.encode()).isEqualTo(value.encode()));
    }

    private static RegisterValue putAt(long ballotMillis, long millis) {
        return RegisterValue.first(
                        ID,
                        HybridClock.stamp(ballotMillis),
                        new ChangeFunction.Write(PAYLOAD, false, 0, List.of(), millis))
                .withLedger(Ledger.EMPTY.with(new Ledger.Entry(ID, millis, Ledger.Verdict.DONE)))
                .writtenAt(millis)
                .asOverwrite();
    }
}
