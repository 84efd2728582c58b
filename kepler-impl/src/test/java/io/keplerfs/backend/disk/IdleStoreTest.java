package io.keplerfs.backend.disk;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdleStoreTest {
    @Test
    void anIdleReaderWaitsWithALimit(@TempDir Path root) throws IOException {
        try (DiskStore store = DiskStore.open(DiskFixture.withoutCheckpoints(root))) {
            Thread reader = store.read(tables -> Thread.currentThread()).join();

            await().pollInterval(1, TimeUnit.MILLISECONDS).until(() -> reader.getState() == Thread.State.TIMED_WAITING);
        }
    }
}
