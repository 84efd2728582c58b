package io.keplerfs.base.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BufferPoolTest {
    private static final int SIZE = 1 << 20;

    private final BufferPool pool = new BufferPool(SIZE);

    @Test
    void lendsAlignedMemoryUpToItsLimitAndHeapBeyond() {
        LentBuffer first = pool.take(SIZE - 5);
        assertThat(pool.take(SIZE).bytes().isDirect()).isFalse();
        assertThat(first.bytes().alignmentOffset(0, BufferPool.ALIGNMENT)).isZero();
        assertThat(first.bytes().capacity()).isEqualTo(SIZE - 5);
    }

    @Test
    void aSecondReleaseDoesNotTakeTheMemoryFromItsNextHolder() {
        LentBuffer first = pool.take(SIZE);
        first.release();
        LentBuffer next = pool.take(SIZE);
        first.release();

        assertThat(pool.take(SIZE).bytes().isDirect()).isFalse();
        assertThat(next.bytes().isDirect()).isTrue();
    }

    @Test
    void aDroppedBufferCountsUntilItsLastSliceIsGone() {
        List<ByteBuffer> slices =
                new ArrayList<>(List.of(pool.take(SIZE).bytes().slice(5, 5)));
        System.gc();
        assertThat(pool.take(SIZE).bytes().isDirect()).isFalse();

        slices.clear();
        System.gc();
        assertThat(pool.take(SIZE).bytes().isDirect()).isTrue();
    }

    @Test
    void freeBlocksThatAreTooSmallMakeRoom() {
        pool.take(SIZE / 2).release();
        assertThat(pool.take(SIZE).bytes().isDirect()).isFalse();
        System.gc();
        assertThat(pool.take(SIZE).bytes().isDirect()).isTrue();
    }
}
