package io.keplerfs.cluster.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Fixes the bytes with which nodes of different releases tell each other their levels. */
class LevelFormatsTest {
    private static final String CLUSTER = "00000000000000010000000000000002";
    private static final String REST =
            "03" + "0000000000000007" + "0000000000000000" + "00" + "01" + "00000000000000030000000000000004" + "0161"
                    + "0168010203" + "00" + "01" + "00" + "0000000000000001" + "00";
    private static final View VIEW = new View(
            new UUID(1, 2),
            3,
            7,
            List.of(new ViewMember(new NodeId(new UUID(3, 4)), "a", new NodeAddress("h", 1, 2, 3), "", 1, false, 1)));

    private static View read(String hex) {
        return View.fromBytes(HexFormat.of().parseHex(hex));
    }

    @Test
    void aViewNamesItsLevelOnlyAboveTheFirst() {
        assertThat(VIEW.at(FormatLevel.ONE).toBytes()).asHexString().isEqualToIgnoringCase(CLUSTER + REST);
        assertThat(VIEW.at(FormatLevel.TWO).toBytes()).asHexString().isEqualToIgnoringCase(CLUSTER + "0002" + REST);
        assertThat(read(CLUSTER + REST)).isEqualTo(VIEW.at(FormatLevel.ONE));
        assertThat(read(CLUSTER + "0002" + REST)).isEqualTo(VIEW.at(FormatLevel.TWO));
    }

    @Test
    void aViewOfAnUnknownLevelIsRefused() {
        assertThatThrownBy(() -> read(CLUSTER + "0063" + REST))
                .isInstanceOf(MalformedMessageException.class)
                .hasMessageContaining("format level 99 is unknown to this release");
    }

    @Test
    void anOfferWithoutAnAnnouncementIsOfTheFirstRelease() {
        assertThat(Announcement.read(new WireReader(new byte[0])).release()).isEqualTo(new Release("eb7be69e", 1, 1));
    }

    @Test
    void aLaterReleaseMayAddToItsAnnouncement() {
        WireWriter fields = new WireWriter()
                .text("9.0")
                .uint(8)
                .uint(9)
                .uint(8)
                .int64(5)
                .int64(6)
                .uint(7)
                .bool(true)
                .text("more");
        WireReader offer =
                new WireReader(new WireWriter().bytes(fields.toBytes()).toBytes());

        assertThat(Announcement.read(offer))
                .isEqualTo(
                        new Announcement(new Release("9.0", 8, 9), 8, Duration.ofMillis(5), new LevelHold(6, 7), true));
        assertThat(offer.remaining()).isZero();
    }

    @Test
    void anAnnouncementOfC786ab62KnowsNoSharedUploads() {
        WireWriter fields = new WireWriter()
                .text("c786ab62")
                .uint(1)
                .uint(4)
                .uint(4)
                .int64(5)
                .int64(0)
                .uint(0);

        assertThat(Announcement.read(new WireReader(
                                new WireWriter().bytes(fields.toBytes()).toBytes()))
                        .knowsSharedUploads())
                .isFalse();
    }

    @Test
    void eachLevelHasTheNextNumber() {
        int number = 1;
        for (FormatLevel level : FormatLevel.values()) {
            assertThat(level.number()).isEqualTo(number++);
        }
        assertThat(FormatLevel.NEWEST.number()).isEqualTo(number - 1);
    }
}
