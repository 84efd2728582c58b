package io.keplerfs.base.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WireReaderTest {
    @Test
    void textAndBytesAreReadFromTheMiddleOfAnyBuffer() {
        String text = "a\0é\uFFFD😀";
        byte[] message =
                new WireWriter().u8(9).text(text).bytes(new byte[] {1, 2}).toBytes();

        for (ByteBuffer buffer : List.of(
                ByteBuffer.wrap(message),
                ByteBuffer.wrap(message).asReadOnlyBuffer(),
                ByteBuffer.allocateDirect(message.length).put(message))) {
            WireReader in = new WireReader(buffer.position(1));
            assertThat(in.text()).isEqualTo(text);
            assertThat(in.bytes()).containsExactly(1, 2);
            in.end();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ff", "61c3", "c080", "eda080", "f4908080", "efbfbd80"})
    void malformedTextIsRefused(String hex) {
        WireReader in = new WireReader(
                new WireWriter().bytes(HexFormat.of().parseHex(hex)).u8(0x80).toBytes());

        assertThatThrownBy(in::text).isInstanceOf(MalformedMessageException.class);
    }
}
