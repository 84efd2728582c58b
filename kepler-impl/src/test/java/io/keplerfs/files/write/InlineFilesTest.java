package io.keplerfs.files.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.PutOptions;
import io.keplerfs.files.context.TestCalls;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests that many puts of medium files need bounded memory. */
class InlineFilesTest {
    private static final int SMALL = 16 * 1024;
    private static final int MOST_STREAMS = 256;

    private final SimLoop time = new SimLoop(1);
    private final SimProcess loop = new SimProcess(time, 0);
    private final InlineFiles inline = new InlineFiles(
            SMALL,
            4 * SMALL,
            16 * SMALL,
            bucket -> false,
            (bucket, key) -> CompletableFuture.completedFuture(true),
            TestCalls.budget(100, 1));
    private final List<CompletableFuture<Boolean>> running = new ArrayList<>();

    private CompletableFuture<Boolean> begin() {
        running.add(new CompletableFuture<>());
        return running.get(running.size() - 1);
    }

    /** Begins the put of a stream of this size, which does not end. */
    private UploadSource beginPut(int sizeBytes) {
        UploadSource source = TestCalls.source(new ByteArrayInputStream(new byte[sizeBytes]), loop, Runnable::run);
        inline.readForPut("photos", "cat", source, PutOptions.defaults(), whole -> begin());
        return source;
    }

    @Test
    void streamsOfLargeFilesHoldNoMoreBytesThanThoseOfMediumOnes() {
        for (int i = 0; i < MOST_STREAMS / 4; i++) {
            assertThat(beginPut(16 * SMALL).readBytes()).isEqualTo(16 * SMALL);
        }
        assertThat(beginPut(16 * SMALL).readBytes()).isEqualTo(SMALL + 1);

        running.get(0).complete(true);
        assertThat(beginPut(16 * SMALL).readBytes()).isEqualTo(16 * SMALL);
    }

    @Test
    void aLongUploadKeepsOneUnitOnceItsFirstBytesAreTaken() {
        for (int i = 0; i < MOST_STREAMS / 2; i++) {
            UploadSource source = beginPut(20 * SMALL);
            assertThat(source.readBytes()).isEqualTo(16 * SMALL + 1);
            source.first(20 * SMALL);
        }
    }

    /** Begins a put that does not end, and returns how many bytes it has read. */
    private int readAhead() {
        ByteArrayInputStream content = new ByteArrayInputStream(new byte[5 * SMALL]);
        UploadSource source = TestCalls.source(content, loop, Runnable::run);
        inline.read("photos", "cat", source, PutOptions.defaults(), whole -> begin());
        return 5 * SMALL - content.available();
    }

    @Test
    void onlySoManyStreamsAreReadBeyondTheSizeOfASmallFile() {
        for (int i = 0; i < MOST_STREAMS; i++) {
            assertThat(readAhead()).isEqualTo(4 * SMALL + 1);
        }
        assertThat(readAhead()).isEqualTo(SMALL + 1);

        running.get(0).completeExceptionally(new IllegalStateException("failed"));
        assertThat(readAhead()).isEqualTo(4 * SMALL + 1);
    }
}
