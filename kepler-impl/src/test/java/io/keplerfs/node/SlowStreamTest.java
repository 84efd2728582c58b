package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** As many uploads as a node has buffers stop in the middle of a chunk. */
@Tag("long")
class SlowStreamTest {
    private static final int CHUNK = 256 << 10;
    /** The most buffers that a node has, and the most streams that its workers read. */
    private static final int STREAMS = 64;

    private final CountDownLatch goOn = new CountDownLatch(1);

    private static byte[] content(int seed) {
        byte[] content = new byte[2 * CHUNK + 1000];
        new Random(seed).nextBytes(content);
        return content;
    }

    /** Returns half a chunk, and the rest when the test goes on. */
    private InputStream stopping(byte[] content) {
        return new FilterInputStream(new ByteArrayInputStream(content)) {
            private int read;

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                if (read >= CHUNK / 2) {
                    try {
                        goOn.await();
                    } catch (InterruptedException closed) {
                        throw new IOException(closed);
                    }
                }
                int bytes = super.read(target, offset, length);
                read += bytes;
                return bytes;
            }
        };
    }

    @Test
    void uploadsThatStopHoldUpNoOtherOneAndGoOnLater() throws Exception {
        KeplerOptions options = KeplerOptions.inMemory("slow", InMemoryNetwork.create())
                .chunkSizeBytes(CHUNK)
                .build();
        try (KeplerNode node = KeplerNode.start(options)) {
            assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
            Bucket files = node.cluster().createBucket("files");
            List<CompletableFuture<FileInfo>> stopped = new ArrayList<>();
            for (int i = 0; i < STREAMS; i++) {
                stopped.add(files.putAsync("slow" + i, stopping(content(i)), PutOptions.defaults()));
            }

            files.put("quick", content(STREAMS), PutOptions.defaults().withTimeout(Duration.ofSeconds(10)));

            assertThat(stopped).noneMatch(CompletableFuture::isDone);
            goOn.countDown();
            for (int i = 0; i < STREAMS; i++) {
                assertThat(stopped.get(i)).succeedsWithin(Duration.ofMinutes(1));
                assertThat(files.get("slow" + i)).isEqualTo(content(i));
            }
        }
    }
}
