package io.keplerfs.cluster.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.NodeId;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Holds recorded pages of a register transfer. */
class MovedRowTest {
    private static final Ballot BALLOT = new Ballot(5, new NodeId(new UUID(0, 1)));
    private static final MovedRow ROW = new MovedRow(
            new RegisterRow(new RegisterKey("b", 2, "k"), BALLOT, BALLOT, new byte[] {7, 8, 9}, new byte[0]), 6, 0);

    private static final String BALLOT_HEX = "0000000000000005" + "00000000000000000000000000000001";
    private static final String UP_TO_VALUE = "0001" + "016202016b" + BALLOT_HEX + BALLOT_HEX;
    private static final String MEMORY_TO_STAMPS = "00" + "00" + "010000000000000006";

    private static MovedRow assertRecorded(MovedRow row, String hex) {
        byte[] written =
                new MovedRow.Page(List.of(row), Optional.empty()).write().toBytes();
        assertThat(HexFormat.of().formatHex(written)).isEqualTo(hex);
        return MovedRow.Page.read(new WireReader(HexFormat.of().parseHex(hex)))
                .orElseThrow()
                .rows()
                .get(0);
    }

    @Test
    void aPageWithValuesIsThatOfLevelTwo() {
        MovedRow read = assertRecorded(ROW, UP_TO_VALUE + "03070809" + MEMORY_TO_STAMPS);

        assertThat(read.row().value()).containsExactly(7, 8, 9);
        assertThat(read.omittedBytes()).isZero();
    }

    @Test
    void aPageWithoutValuesEndsWithTheirLengths() {
        MovedRow read = assertRecorded(
                MovedRow.withoutValue(RegisterOutline.of(ROW.row()), ROW.stamp()),
                UP_TO_VALUE + "00" + MEMORY_TO_STAMPS + "0103");

        assertThat(read.omittedBytes()).isEqualTo(3);
        assertThat(read.stamp()).isEqualTo(6);
    }
}
