package io.keplerfs.base.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.keplerfs.PartInfo;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads a file of two parts in every way. The parts end neither at a block of AES nor at the end of a buffer. */
class KeystreamTest {
    private static final int FIRST = 40_001;
    private static final int SIZE = 110_003;
    private static final DataKey KEY = new DataKey(random(DataKey.BYTES));
    private static final byte[] PLAIN = random(SIZE);
    private static final List<PartInfo> PARTS = List.of(part(1, FIRST, "one"), part(2, SIZE - FIRST, "two"));
    private static final byte[] STORED = Bytes.concat(
            Keystream.of(KEY, "one").apply(Arrays.copyOf(PLAIN, FIRST)),
            Keystream.of(KEY, "two").apply(Arrays.copyOfRange(PLAIN, FIRST, SIZE)));

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    private static PartInfo part(int number, int size, String salt) {
        return new PartInfo(number, size, SaltedTag.of("tag", salt).toString(), Optional.empty(), Instant.EPOCH);
    }

    private static InputStream open(int offset) {
        return Keystream.of(KEY, PARTS, offset, SIZE - offset).apply(new ByteArrayInputStream(STORED, offset, SIZE));
    }

    private static byte[] plainFrom(int offset) {
        return Arrays.copyOfRange(PLAIN, offset, SIZE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 17, FIRST - 1, FIRST, FIRST + 5})
    void oneReadFillsItsPlaceInALargeArray(int offset) throws IOException {
        byte[] target = new byte[SIZE - offset + 5];
        InputStream in = open(offset);

        assertThat(in.read(target, 3, target.length - 3)).isEqualTo(SIZE - offset);
        assertThat(target).isEqualTo(Bytes.concat(new byte[3], plainFrom(offset), new byte[2]));
        assertThat(in.read(target)).isEqualTo(-1);
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 16_384, 100_000})
    void theChannelFillsBuffersOfAnySize(int capacity) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocateDirect(capacity);
        ByteBuffer all = ByteBuffer.allocate(SIZE);
        try (ReadableByteChannel channel = (ReadableByteChannel) open(0)) {
            for (int count = channel.read(buffer); count >= 0; count = channel.read(buffer.clear())) {
                assertThat(count).isPositive().isEqualTo(buffer.position());
                all.put(buffer.flip());
            }
        }

        assertThat(all.array()).isEqualTo(PLAIN);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, FIRST - 1, FIRST + 20})
    void aTransferContinuesBehindASkip(int skipped) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        InputStream in = open(0);

        assertThat(in.read()).isEqualTo(Byte.toUnsignedInt(PLAIN[0]));
        in.skipNBytes(skipped);
        assertThat(in.transferTo(out)).isEqualTo(SIZE - 1 - skipped);
        assertThat(out.toByteArray()).isEqualTo(plainFrom(1 + skipped));
    }

    @Test
    void aReadTakesOnlyWhatHasArrived() throws IOException {
        InputStream trickle = new ByteArrayInputStream(STORED) {
            @Override
            public synchronized int read(byte[] target, int from, int most) {
                return super.read(target, from, Math.min(most, 100));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
        InputStream in = Keystream.of(KEY, PARTS, 0, SIZE).apply(trickle);

        assertThat(in.read(new byte[SIZE])).isEqualTo(100);
        assertThat(in.readAllBytes()).isEqualTo(plainFrom(100));
    }
}
