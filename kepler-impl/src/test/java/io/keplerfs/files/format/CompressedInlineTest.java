package io.keplerfs.files.format;

import static io.keplerfs.files.format.InlineFuzz.infoOf;
import static io.keplerfs.files.format.InlineFuzz.read;
import static io.keplerfs.files.format.SmallFiles.text;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.keplerfs.CorruptFileException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.files.format.Manifest.Inline;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.OptionalInt;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the content of kind 7: a compressed small file. */
class CompressedInlineTest {
    private static final byte[] TEXT = text(1, 2000);
    private static final Inline SOUND = new Inline(TEXT).compressed();

    private static byte[] random(int sizeBytes) {
        byte[] bytes = new byte[sizeBytes];
        new Random(sizeBytes).nextBytes(bytes);
        return bytes;
    }

    private static byte[] storedBytes() {
        byte[] bytes = new byte[SOUND.unchecked().remaining()];
        SOUND.unchecked().get(0, bytes);
        return bytes;
    }

    private static Inline with(byte[] stored, int sizeBytes) {
        return new Inline(ByteBuffer.wrap(stored), SOUND.hash(), SOUND.crc(), OptionalInt.of(sizeBytes));
    }

    @Test
    void recordedContentIsReadAndWrittenAgain() {
        byte[] recorded = HexFormat.of()
                .parseHex("07" + "2fc9a835d5b6afd8d91e274cd9b95ba1066843315fea52d379c7def5a408f8e3" + "00000000fadaa31f"
                        + "5a" + "0e33343236313533b7b034a4360300");

        Inline content = (Inline) Manifest.readContent(new WireReader(recorded));

        assertThat(read(content)).hasValue("123456789".repeat(10).getBytes(US_ASCII));
        assertThat(content.fitsHash()).isTrue();
        assertThat(InlineFuzz.toBytes(content)).isEqualTo(recorded);
    }

    @Test
    void sizeChecksumsAndRangesAreThoseOfThePlainContent() {
        assertThat(SOUND.unchecked().remaining()).isLessThan(TEXT.length / 3);
        assertThat(SOUND.sizeBytes()).isEqualTo(TEXT.length);
        assertThat(SOUND.verified(infoOf(SOUND)).join()).isEqualTo(new Inline(TEXT));
        assertThat(SOUND.read(infoOf(SOUND), 1500, 500).join()).isEqualTo(Arrays.copyOfRange(TEXT, 1500, 2000));
        assertThat(SOUND.stream(infoOf(SOUND), 7, 9)).hasBinaryContent(Arrays.copyOfRange(TEXT, 7, 16));
    }

    @Test
    void aVersionThatLeavesItsHistoryStaysCompressed() {
        byte[] history = Bytes.concat(InlineFuzz.toBytes(SOUND), new byte[10_000]);

        assertThat(((Inline) Manifest.readContent(new WireReader(history))).detached())
                .isEqualTo(SOUND);
    }

    @Test
    void plainContentIsReadWithoutACopy() {
        Inline plain = new Inline(TEXT);

        assertThat(plain.verified(infoOf(plain)).join()).isSameAs(plain);
    }

    @Test
    void noChangedBitReachesAReader() {
        int refused = 0;
        for (int bit = 0; bit < 8 * storedBytes().length; bit++) {
            byte[] changed = storedBytes();
            changed[bit / 8] ^= (byte) (1 << (bit % 8));
            Inline damaged = with(changed, TEXT.length);

            // Some changes name equal bytes at another distance.
            read(damaged).ifPresent(bytes -> assertThat(bytes).isEqualTo(TEXT));
            assertThat(damaged.fitsHash()).isEqualTo(read(damaged).isPresent());
            refused += damaged.fitsHash() ? 0 : 1;
        }
        assertThat(refused).isGreaterThan(7 * storedBytes().length);
    }

    @Test
    void aStreamThatIsCutOrGoesOnIsDamaged() {
        int length = storedBytes().length;

        assertThat(IntStream.rangeClosed(0, length + 2)
                        .filter(cut -> read(with(Arrays.copyOf(storedBytes(), cut), TEXT.length))
                                .isPresent()))
                .containsExactly(length);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1999, 2001, Integer.MAX_VALUE})
    void aStreamThatYieldsAnotherSizeThanTheRecordedOneIsDamaged(int recorded) {
        Inline damaged = with(storedBytes(), recorded);

        assertThat(InlineCodec.decompress(SOUND.unchecked(), recorded)).isEmpty();
        assertThat(damaged.fitsHash()).isFalse();
        assertThatThrownBy(() -> SOUND.read(infoOf(damaged), 0, 0).join())
                .hasCauseInstanceOf(CorruptFileException.class)
                .hasMessageContaining("files/a does not decompress to " + recorded + " bytes");
    }

    @ParameterizedTest
    @ValueSource(ints = {1024, 5000, 65_536})
    void randomBytesAreNotEvenTriedButTextIs(int size) {
        byte[] picture = random(size);
        System.arraycopy(TEXT, 0, picture, 0, size / 20 % 1000);

        assertThat(new Inline(random(size)).mayShrink()).isFalse();
        assertThat(new Inline(picture).mayShrink()).isFalse();
        assertThat(new Inline(text(size, size)).mayShrink()).isTrue();
        assertThat(new Inline(Base64.getEncoder().encode(random(size / 2))).mayShrink())
                .isTrue();
    }

    @Test
    void contentThatShrinksByLessThanAFifthOrThatNoReaderWouldTakeStaysPlain() {
        assertThat(new Inline(Arrays.copyOf(random(8500), 10_000)).compressed().isCompressed())
                .isFalse();
        assertThat(new Inline(Arrays.copyOf(random(7000), 10_000)).compressed().isCompressed())
                .isTrue();
        assertThat(new Inline(new byte[65_536]).compressed().isCompressed()).isTrue();
        assertThat(new Inline(new byte[65_537]).compressed().isCompressed()).isFalse();
    }
}
