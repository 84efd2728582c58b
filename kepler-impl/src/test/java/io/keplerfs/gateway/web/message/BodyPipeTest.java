package io.keplerfs.gateway.web.message;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BodyPipeTest {
    private final AtomicInteger roomAgain = new AtomicInteger();
    private final BodyPipe pipe = new BodyPipe(() -> 4096, roomAgain::incrementAndGet, Runnable::run);

    @Test
    void bytesComeOutAsTheyWentIn() throws IOException {
        give(new byte[] {1, 2, 3});
        give(new byte[] {-1});
        pipe.end();

        assertThat(pipe.read()).isEqualTo(1);
        assertThat(pipe.readAllBytes()).containsExactly(2, 3, -1);
        assertThat(pipe.read()).isEqualTo(-1);
    }

    @Test
    void aFullPipeAsksForMoreOnlyWhenHalfOfItIsTaken() throws IOException {
        give(new byte[2048]);
        assertThat(pipe.full()).isFalse();
        give(new byte[2048]);
        assertThat(pipe.full()).isTrue();

        pipe.readNBytes(2047);
        assertThat(roomAgain).hasValue(0);
        pipe.readNBytes(1);
        assertThat(roomAgain).hasValue(1);
        assertThat(pipe.full()).isFalse();
    }

    @Test
    void tinyPiecesShareABuffer() throws IOException {
        for (int i = 0; i < 4; i++) {
            give(new byte[1]);
        }

        assertThat(pipe.heldBytes()).isEqualTo(1024);
        assertThat(pipe.read(new byte[10])).isEqualTo(4);
    }

    @Test
    void aBodyThatBreaksOffFailsTheReaderAndFreesItsBuffers() {
        ByteBuf bytes = Unpooled.buffer().writeZero(10);
        pipe.accept(bytes);
        pipe.fail(new IOException("the client closed the connection"));

        assertThat(bytes.refCnt()).isEqualTo(1);
        assertThatThrownBy(() -> pipe.read(new byte[10], 0, 10))
                .isInstanceOf(IOException.class)
                .hasMessage("the client closed the connection after 10 bytes of the body");
        give(new byte[10]);
        pipe.end();
        assertThatThrownBy(pipe::read).as("it stays failed").isInstanceOf(IOException.class);
    }

    @Test
    void aFailureAfterTheEndChangesNothing() throws IOException {
        give(new byte[10]);
        pipe.end();
        pipe.fail(new IOException("late"));

        assertThat(pipe.readAllBytes()).hasSize(10);
    }

    @Test
    void aReaderIsWokenOnceByBytesAndByAFailure() throws IOException {
        AtomicInteger woken = new AtomicInteger();
        pipe.whenReadable(woken::incrementAndGet);
        assertThat(woken).hasValue(0);
        give(new byte[1]);
        give(new byte[1]);
        assertThat(woken).hasValue(1);

        pipe.readNBytes(2);
        pipe.whenReadable(woken::incrementAndGet);
        assertThat(woken).hasValue(1);
        pipe.fail(new IOException("gone"));
        assertThat(woken).hasValue(2);
    }

    @Test
    void aTakerGetsBytesOnlyWhileTheReaderWaitsAndNeverOutOfOrder() throws IOException {
        List<Byte> taken = new ArrayList<>();
        AtomicInteger woken = new AtomicInteger();
        pipe.offerTo(bytes -> bytes.get(0) != 2 && taken.add(bytes.get(0)));
        pipe.whenReadable(woken::incrementAndGet);
        give(new byte[] {1});
        assertThat(woken).hasValue(0);
        assertThat(pipe.heldBytes()).isZero();

        give(new byte[] {2});
        give(new byte[] {3});
        assertThat(pipe.readNBytes(2)).containsExactly(2, 3);
        pipe.whenReadable(woken::incrementAndGet);
        give(new byte[] {4});

        assertThat(taken).containsExactly((byte) 1);
        assertThat(woken).hasValue(2);
    }

    private void give(byte[] bytes) {
        ByteBuf buffer = Unpooled.wrappedBuffer(bytes);
        pipe.accept(buffer);
        buffer.release();
    }
}
