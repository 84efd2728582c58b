package io.keplerfs.files.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Notes;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ManifestTest {
    private static final VersionId UPLOAD = new VersionId(new UUID(1, 2));
    private static final WriteTime TIME = new WriteTime(11, 12, true);

    private static RegisterValue value(byte[] payload, boolean absent) {
        return new RegisterValue(new VersionId(new UUID(3, 4)), 5, List.of(), 0, absent, payload);
    }

    private static List<Manifest.Content> contents() {
        return List.of(
                new Manifest.Inline(new byte[] {1, 2, 3}),
                new Manifest.Inline(new byte[] {1, 2, 3}).withoutCrc(),
                new Manifest.Inline(ByteBuffer.wrap(new byte[] {1, 2, 3}), Optional.empty(), OptionalInt.empty()),
                new Manifest.Chunks(4 << 20, new byte[64]),
                new Manifest.Tree(4 << 20, 8192, new byte[96]));
    }

    @Test
    void isReadBackAsItWasWritten() {
        for (Manifest.Content content : contents()) {
            Manifest manifest = new Manifest(
                    UPLOAD,
                    77,
                    OptionalLong.of(9),
                    TIME,
                    "text/plain",
                    Map.of("a", "1", "b", "ü"),
                    Notes.NONE,
                    content);

            Manifest read = Manifest.of(value(manifest.toBytes(), false));

            assertThat(read).usingRecursiveComparison().isEqualTo(manifest);
        }
    }

    @Test
    void recordedContentWithACrcIsReadAndWrittenAgain() {
        byte[] recorded = HexFormat.of()
                .parseHex("06" + "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225" + "00000000e3069283"
                        + "09313233343536373839");
        Manifest.Inline content = new Manifest.Inline("123456789".getBytes(StandardCharsets.US_ASCII));

        assertThat(Manifest.readContent(new WireReader(recorded))).isEqualTo(content);
        assertThat(Manifest.bare(UPLOAD, 9, OptionalLong.empty(), TIME, content).toBytes())
                .endsWith(recorded);
    }

    @Test
    void aTombstoneKeepsTheToken() {
        assertThat(Manifest.tokenOf(value(Manifest.tombstone(OptionalLong.of(7), TIME), true)))
                .hasValue(7);
        assertThat(Manifest.tokenOf(value(Manifest.tombstone(OptionalLong.empty(), TIME), true)))
                .isEmpty();
        assertThat(Manifest.tokenOf(RegisterValue.NONE)).isEmpty();
    }

    private static RegisterValue written(int id, WriteTime time, RegisterValue... known) {
        List<RegisterValue.PastWrite> ancestors =
                Stream.of(known).map(RegisterValue::asPastWrite).toList();
        Manifest manifest = new Manifest(
                UPLOAD,
                3,
                OptionalLong.empty(),
                time,
                "text/plain",
                Map.of(),
                Notes.NONE,
                contents().get(0));
        return new RegisterValue(new VersionId(new UUID(3, id)), id, ancestors, 0, false, manifest.toBytes());
    }

    @Test
    void theTimeOfTheClusterDecidesWhichVersionIsLater() {
        RegisterValue early = written(2, new WriteTime(9_000, 1_000, true));
        RegisterValue late = written(1, new WriteTime(5_000, 2_000, false));

        assertThat(Manifest.follows(late, early)).isTrue();
        assertThat(Manifest.follows(early, late)).isFalse();
        assertThat(Manifest.follows(early, RegisterValue.NONE)).isTrue();
        assertThat(Manifest.follows(RegisterValue.NONE, early)).isFalse();
    }

    @Test
    void datesDecideBetweenVersionsOfTwoClusters() {
        RegisterValue early = written(2, new WriteTime(5_000, 2_000, false));
        RegisterValue late = written(1, new WriteTime(9_000, 1_000, false).takenOver());

        assertThat(Manifest.follows(late, early)).isTrue();
        assertThat(Manifest.follows(early, late)).isFalse();
    }

    @Test
    void aWriterWhoKnewTheOtherVersionIsLaterWhateverItsClockSays() {
        RegisterValue first = written(1, new WriteTime(2_000, 2_000, true));
        RegisterValue next = written(2, new WriteTime(1_000, 1_000, true), first);

        assertThat(Manifest.follows(next, first)).isTrue();
        assertThat(Manifest.follows(first, next)).isFalse();
    }

    @Test
    void aTombstoneOfTheFirstFormatIsRead() {
        byte[] ofQuorumDelete = new WireWriter().bool(true).int64(7).int64(0).toBytes();
        byte[] ofFastDelete = new WireWriter().bool(false).int64(4L << 16).toBytes();

        assertThat(Manifest.tokenOf(value(ofQuorumDelete, true))).hasValue(7);
        assertThat(Manifest.isFast(value(ofQuorumDelete, true))).isFalse();
        assertThat(Manifest.isFast(value(ofFastDelete, true))).isTrue();
        assertThat(Manifest.writtenOf(value(ofFastDelete, true))).isEqualTo(new WriteTime(4, 4, true));
    }

    @Test
    void damagedBytesAreMalformedAndNothingElse() {
        Random random = new Random(42);
        for (Manifest.Content content : contents()) {
            byte[] good = new Manifest(
                            UPLOAD, 77, OptionalLong.of(9), TIME, "text/plain", Map.of("a", "1"), Notes.NONE, content)
                    .toBytes();
            for (int i = 0; i < 20_000; i++) {
                byte[] bad = Arrays.copyOf(good, random.nextInt(good.length + 1));
                for (int flips = random.nextInt(3); flips >= 0 && bad.length > 0; flips--) {
                    bad[random.nextInt(bad.length)] ^= (byte) (1 << random.nextInt(8));
                }
                try {
                    Manifest.of(value(bad, false));
                } catch (MalformedMessageException expected) {
                    continue;
                }
            }
        }
        assertThatThrownBy(() -> Manifest.of(value(new byte[] {5}, false)))
                .isInstanceOf(MalformedMessageException.class)
                .hasMessageContaining("format 5");
    }
}
