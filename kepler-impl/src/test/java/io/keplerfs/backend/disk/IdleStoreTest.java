package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdleStoreTest {
    @Test
    void occasionalReadsShareOneThreadThatWaitsWithALimit(@TempDir Path root) throws IOException {
        Set<Thread> readers = new HashSet<>();
        try (DiskStore store = DiskStore.open(DiskFixture.withoutCheckpoints(root))) {
            for (int i = 0; i < 8; i++) {
                Thread reader = store.read(tables -> Thread.currentThread()).join();
                readers.add(reader);
                await().pollInterval(1, TimeUnit.MILLISECONDS)
                        .until(() -> reader.getState() == Thread.State.TIMED_WAITING);
            }
        }

        assertThat(readers).hasSize(1);
    }
}
