package io.keplerfs.cluster.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.view.release.BackupDuty;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    void aViewNamesItsLevel() {
        assertThat(VIEW.at(FormatLevel.SIX).toBytes()).asHexString().isEqualToIgnoringCase(CLUSTER + "0006" + REST);
        assertThat(read(CLUSTER + "0007" + REST)).isEqualTo(VIEW.at(FormatLevel.SEVEN));
    }

    @ParameterizedTest
    @CsvSource({"'', 1", "0002, 2", "0005, 5", "0006, 6"})
    void aViewOfALowerLevelIsLifted(String level, int written) {
        assertThat(read(CLUSTER + level + REST)).isEqualTo(VIEW.at(FormatLevel.OLDEST));
        assertThat(Ownership.writtenLevel(HexFormat.of().parseHex(CLUSTER + level + REST + "0000")))
                .isEqualTo(written);
    }

    @Test
    void theWrittenLevelOfAMoveIsThatOfItsNextView() {
        String move = CLUSTER + "0005" + REST + "01" + CLUSTER + "0006" + REST + "00";

        assertThat(Ownership.writtenLevel(HexFormat.of().parseHex(move))).isEqualTo(6);
    }

    @ParameterizedTest
    @CsvSource({
        "0.1.0-M1,                1, 1, 0, true",
        "0.1.0-SNAPSHOT+161394af, 1, 5, 0, true",
        "0.1.0-SNAPSHOT+8795f032, 1, 6, 6, true",
        "0.1.0-SNAPSHOT+35c07748, 1, 6, 6, true",
        "0.1.0-M7,                1, 6, 6, true",
        "0.1.0-SNAPSHOT+849b634c, 1, 6, 5, true",
        "0.1.0-SNAPSHOT+849b634c, 1, 6, 6, false",
        "0.1.0-M8,                1, 6, 0, false",
        "waits for its lift,      6, 7, 5, false",
    })
    void onlyTheLastReleaseAtItsLevelIsNotBehind(String name, int oldest, int newest, int level, boolean isBehind) {
        Announcement told = new Announcement(
                new Release(name, oldest, newest), level, Duration.ZERO, LevelHold.NONE, BackupDuty.UNTOLD);

        assertThat(told.isBehind(Release.THIS)).isEqualTo(isBehind);
    }

    @Test
    void aViewOfAnUnknownLevelIsRefused() {
        assertThatThrownBy(() -> read(CLUSTER + "0063" + REST))
                .isInstanceOf(MalformedMessageException.class)
                .hasMessageContaining("format level 99 is unknown to this release");
    }

    @Test
    void anOfferWithoutAnAnnouncementIsOfTheFirstRelease() {
        assertThat(Announcement.read(new WireReader(new byte[0])).release()).isEqualTo(new Release("0.1.0-M1", 1, 1));
    }

    @Test
    void theAnnouncementOfTheLastReleaseEndsWithAFlagInPlaceOfTheDuty() {
        WireWriter fields =
                new WireWriter().text("0.1.0-M8").uint(1).uint(6).uint(6).int64(5);
        byte[] told = LevelHold.NONE.write(fields).bool(true).toBytes();

        assertThat(Announcement.read(new WireReader(new WireWriter().bytes(told).toBytes())))
                .isEqualTo(new Announcement(
                        new Release("0.1.0-M8", 1, 6), 6, Duration.ofMillis(5), LevelHold.NONE, BackupDuty.UNTOLD));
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
                .u8(2)
                .text("more");
        WireReader offer =
                new WireReader(new WireWriter().bytes(fields.toBytes()).toBytes());

        assertThat(Announcement.read(offer))
                .isEqualTo(new Announcement(
                        new Release("9.0", 8, 9),
                        8,
                        Duration.ofMillis(5),
                        new LevelHold(6, 7),
                        new BackupDuty(true, BackupDuty.Writes.NEED_BACKUP)));
        assertThat(offer.remaining()).isZero();
    }

    @Test
    void eachLevelHasTheNextNumber() {
        int number = FormatLevel.OLDEST.number();
        for (FormatLevel level : FormatLevel.values()) {
            assertThat(level.number()).isEqualTo(number++);
        }
        assertThat(FormatLevel.NEWEST.number()).isEqualTo(number - 1);
    }
}
