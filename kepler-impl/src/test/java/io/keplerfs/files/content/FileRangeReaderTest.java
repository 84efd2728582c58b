package io.keplerfs.files.content;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.GetOptions;
import io.keplerfs.files.VirtualCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Runs whole nodes under virtual time. */
class FileRangeReaderTest {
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
        assertThat(file.reader().readPermits().availablePermits()).isZero();
        long beganNanos = file.reader().loop().nanoTime();

        assertThat(cluster.get(1, "a")).isEqualTo(content);

        assertThat(Duration.ofNanos(file.reader().loop().nanoTime() - beganNanos))
                .isLessThan(FileRangeReader.LONGEST_HOLD.dividedBy(10));
    }
}
