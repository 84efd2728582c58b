package io.keplerfs.files.content;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.GetOptions;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.VirtualCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Runs whole nodes under virtual time. */
class FileRangeReaderTest {
    @Test
    void aReadIntoAnArrayWaitsWhileOthersFillTheirs() {
        VirtualCluster cluster = new VirtualCluster(1);
        byte[] content = VirtualCluster.content(1);
        cluster.put(1, "a", content);
        EmbeddedFileSnapshot file = (EmbeddedFileSnapshot)
                cluster.await(cluster.node(1).bucket().snapshotAsync("a", GetOptions.defaults()));
        Loop loop = file.reader().loop();
        CompletableFuture<byte[]> other = new CompletableFuture<>();
        file.calls().running().budget().arrays.inTurn(loop, Integer.MAX_VALUE, Duration.ofMinutes(1), () -> other);

        assertThatThrownBy(() -> cluster.await(file.readAsync(0, content.length)))
                .hasMessageContaining("read into arrays");

        CompletableFuture<byte[]> waiting = file.readAsync(0, content.length);
        cluster.await(loop.elapsed(Duration.ofSeconds(1)));
        assertThat(waiting).isNotDone();
        other.complete(content);
        assertThat(cluster.await(waiting)).isEqualTo(content);
    }

    @Test
    void aReadDoesNotWaitWhileStalledReadersHoldAllPermits() {
        VirtualCluster cluster = new VirtualCluster(3);
        byte[] content = VirtualCluster.content(1);
        cluster.put(1, "a", content);
        EmbeddedFileSnapshot file = (EmbeddedFileSnapshot)
                cluster.await(cluster.node(1).bucket().snapshotAsync("a", GetOptions.defaults()));
        for (int stalled = 0; stalled < 100; stalled++) {
            cluster.await(new FileRangeReader(file, 0, content.length).next());
        }
        assertThat(file.reader().budget().readChunks.tryAcquire()).isFalse();
        long beganNanos = file.reader().loop().nanoTime();

        assertThat(cluster.get(1, "a")).isEqualTo(content);

        assertThat(Duration.ofNanos(file.reader().loop().nanoTime() - beganNanos))
                .isLessThan(FileRangeReader.LONGEST_HOLD.dividedBy(10));
    }
}
