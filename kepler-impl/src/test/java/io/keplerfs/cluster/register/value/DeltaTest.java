package io.keplerfs.cluster.register.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DeltaTest {
    private final Random random = new Random(1);

    private byte[] noise(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    @Test
    void aRecordedDeltaStillMakesItsValue() {
        byte[] delta = HexFormat.of().parseHex("09" + "00000000e3069283" + "023132" + "0405" + "03373839" + "0000");

        assertThat(Delta.apply(delta, "head3456x".getBytes(StandardCharsets.US_ASCII)))
                .contains("123456789".getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void aDeltaHasLittleMoreThanTheNewBytesWhateverTheOldOnesAre() {
        byte[] text = "the same line again\n".repeat(400).getBytes(StandardCharsets.US_ASCII);
        for (byte[] old : new byte[][] {noise(8_000), new byte[8_000], text}) {
            for (int round = 0; round < 200; round++) {
                int cut = random.nextInt(1_000, 7_000);
                byte[] front = noise(random.nextInt(500));
                byte[] middle = noise(random.nextInt(100));
                byte[] value = Bytes.concat(
                        front,
                        Arrays.copyOf(old, cut),
                        middle,
                        Arrays.copyOfRange(old, cut + random.nextInt(500), old.length));

                byte[] delta = Delta.between(old, value).orElseThrow();

                assertThat(delta.length).isLessThan(front.length + middle.length + 100);
                assertThat(Delta.apply(delta, Bytes.concat(noise(50), old)).orElseThrow())
                        .isEqualTo(value);
            }
        }
    }

    @Test
    void valuesThatShareLittleHaveNoDelta() {
        assertThat(Delta.between(noise(5_000), noise(5_000))).isEmpty();
        assertThat(Delta.between(new byte[0], noise(5_000))).isEmpty();
        assertThat(Delta.between(noise(5_000), new byte[0])).isEmpty();
    }

    @Test
    void aDamagedDeltaMakesNoOtherValue() {
        byte[] base = noise(1_000);
        byte[] value = Bytes.concat(noise(20), base);
        byte[] delta = Delta.between(base, value).orElseThrow();

        for (int bit = 0; bit < 8 * delta.length; bit++) {
            byte[] damaged = Arrays.copyOf(delta, delta.length);
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThat(Delta.apply(damaged, base).orElse(value)).isEqualTo(value);
            assertThat(Delta.apply(Arrays.copyOf(delta, bit / 8), base).orElse(value))
                    .isEqualTo(value);
        }
    }
}
