package io.keplerfs.client.memory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteStreams;
import io.keplerfs.work.RangeStream;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplayableStreamTest {
    private static final long TOO_LONG_TO_KEEP = 65 << 20;

    @ParameterizedTest
    @ValueSource(ints = {0, 70_001, 200_000})
    void aStreamBeginsAgainWhereverItsRequestHasStopped(int sent) throws IOException {
        byte[] content = new byte[200_000];
        new Random(1).nextBytes(content);
        InputStream source = new BufferedInputStream(new ByteArrayInputStream(content));
        try (ReplayableStream stream = new ReplayableStream(source, true)) {
            stream.skipNBytes(sent);
            assertThat(stream.replay().orElseThrow().readAllBytes()).isEqualTo(content);
        }
        assertThat(source.read()).as("the source is still open").isEqualTo(-1);
    }

    @Test
    @Tag("long")
    void aLongStreamBeginsAgainOnlyIfItCanRewind() throws IOException {
        try (ReplayableStream draft = new ReplayableStream(longRange(), true);
                ReplayableStream other = new ReplayableStream(new BufferedInputStream(longRange()), true)) {
            ByteStreams.exhaust(draft);
            assertThat(ByteStreams.exhaust(draft.replay().orElseThrow())).isEqualTo(TOO_LONG_TO_KEEP);
            assertThat(ByteStreams.exhaust(other)).isEqualTo(TOO_LONG_TO_KEEP);
            assertThat(other.replay()).isEmpty();
        }
    }

    private static InputStream longRange() {
        return new RangeStream(0, TOO_LONG_TO_KEEP, (target, position) -> target.remaining());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCopyTakesLittleHeapAndIsMadeOnlyForAnOldNode(boolean mayMeetOldNode) throws IOException {
        long before = KeptBytes.heapBytes();
        try (ReplayableStream stream = new ReplayableStream(ByteStreams.limit(longRange(), 2 << 20), mayMeetOldNode)) {
            ByteStreams.exhaust(stream);
            assertThat(KeptBytes.heapBytes() - before).isLessThan(1 << 20);
            assertThat(stream.replay().isPresent()).isEqualTo(mayMeetOldNode);
        }
    }

    @Test
    void anArrayBeginsAgainWithoutACopyAndKeepsItsMark() throws IOException {
        InputStream array = new ByteArrayInputStream(new byte[1_000_007]);
        array.skipNBytes(7);
        try (ReplayableStream stream = new ReplayableStream(array, false)) {
            ByteStreams.exhaust(stream);
            assertThat(ByteStreams.exhaust(stream.replay().orElseThrow())).isEqualTo(1_000_000);
        }
        array.reset();
        assertThat(array.available()).isEqualTo(1_000_007);
    }
}
