package io.keplerfs.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PartOverflowTest {
    @ParameterizedTest
    @ValueSource(ints = {101, Spool.BLOCK_BYTES, Spool.BLOCK_BYTES + 1, 3 * Spool.BLOCK_BYTES, 200_003})
    void anAbandonedAttemptTakesNothingFromItsRetryAndFailsAfterTheClose(int sizeBytes) throws IOException {
        byte[] content = new byte[sizeBytes];
        new Random(sizeBytes).nextBytes(content);
        InputStream abandoned;
        try (PartOverflow overflow = new PartOverflow()) {
            for (int at = 0; at < sizeBytes; ) {
                at += overflow.append(ByteBuffer.wrap(content, at, Math.min(1001, sizeBytes - at)));
            }
            abandoned = overflow.content();
            InputStream retry = overflow.content();

            assertThat(abandoned.readNBytes(100)).isEqualTo(Arrays.copyOf(content, 100));
            assertThat(Arrays.mismatch(retry.readAllBytes(), content)).isEqualTo(-1);
        }
        assertThatThrownBy(abandoned::read).isInstanceOf(ClosedChannelException.class);
    }
}
