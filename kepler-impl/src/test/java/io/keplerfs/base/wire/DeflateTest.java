package io.keplerfs.base.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class DeflateTest {
    private final ByteBuffer text =
            ByteBuffer.wrap("three replicas ".repeat(100).getBytes(US_ASCII));

    private ByteBuffer compressed(Deflate level) {
        ByteBuffer room = ByteBuffer.allocate(text.remaining());
        assertThat(level.compress(text, room)).isTrue();
        return room.flip();
    }

    private ByteBuffer room(int moreBytes) {
        return ByteBuffer.allocate(text.remaining() + moreBytes);
    }

    @ParameterizedTest
    @EnumSource
    void aStreamThatDidNotFitLeavesNothingInTheNextOne(Deflate level) {
        assertThat(level.compress(text, ByteBuffer.allocate(5))).isFalse();

        ByteBuffer plain = room(0);
        assertThat(Deflate.decompress(compressed(level), plain)).isTrue();
        assertThat(plain.flip()).isEqualTo(text);
    }

    @Test
    void onlyOneWholeStreamOfTheExactSizeIsAccepted() {
        ByteBuffer sound = compressed(Deflate.FAST);

        assertThat(Deflate.decompress(sound, room(-1))).isFalse();
        assertThat(Deflate.decompress(sound, room(1))).isFalse();
        assertThat(Deflate.decompress(sound.duplicate().limit(sound.limit() - 1), room(0)))
                .isFalse();
        assertThat(Deflate.decompress(sound.duplicate().limit(sound.limit() + 1), room(0)))
                .isFalse();
        assertThat(Deflate.decompress(text, room(0))).isFalse();
        assertThat(Deflate.decompress(sound, room(0))).isTrue();
    }

    @Test
    void theEndMarkMayStandInAnEmptyBlockOfItsOwn() {
        ByteBuffer stream = room(0);
        Deflater other = new Deflater(Deflater.BEST_SPEED, true);
        other.setInput(text.duplicate());
        other.deflate(stream, Deflater.FULL_FLUSH);
        other.finish();
        other.deflate(stream);
        other.end();

        assertThat(Deflate.decompress(stream.flip(), room(0))).isTrue();
    }
}
