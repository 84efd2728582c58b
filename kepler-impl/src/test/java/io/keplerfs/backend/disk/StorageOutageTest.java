package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Tests when a storage counts as having an outage, in virtual time. */
class StorageOutageTest {
    private static final ChunkId ID = DiskFixture.idOf(new byte[1]);

    private final MapStorage storage = new MapStorage();
    private final Queue<Runnable> workers = new ArrayDeque<>();
    private long nowMillis = DiskFixture.NOON;
    private final WatchedStorage watched = new WatchedStorage(storage, workers::add, () -> nowMillis);

    /** Asks for the free space once a second, as a node does. */
    private Optional<String> outageAfter(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1000;
            watched.freeBytes();
            workers.remove().run();
        }
        return watched.outage();
    }

    private void put() throws IOException {
        watched.put(ID, ByteBuffer.allocate(1));
    }

    @Test
    void anIdleNodeSeesAnOutageComeAndGoAndKeepsTheTextOfTheExceptionToItself() {
        assertThat(outageAfter(1)).isEmpty();
        storage.down = true;
        assertThat(outageAfter(10))
                .hasValue("the chunk storage fails in read with java.lang.IllegalStateException (see the log)");
        assertThat(outageAfter(100)).isPresent();
        assertThatIOException().isThrownBy(this::put);
        storage.down = false;
        assertThat(outageAfter(1)).isEmpty();
    }

    @Test
    void aStorageThatOnlyReadsHasAnOutageUntilAPutSucceedsOrNoneIsTried() throws IOException {
        storage.readOnly = true;
        assertThatIOException().isThrownBy(this::put);
        assertThat(outageAfter(29).orElseThrow()).contains("fails in put");
        assertThat(outageAfter(1)).isEmpty();

        assertThatIOException().isThrownBy(this::put);
        storage.readOnly = false;
        put();
        assertThat(watched.outage()).isEmpty();
    }

    @Test
    void aFullStorageAndOneUnreadableChunkAreNoOutage() {
        storage.full = true;
        storage.unreadable.add(ID);
        assertThatIOException().isThrownBy(this::put);
        assertThatIOException().isThrownBy(() -> watched.read(ID, 0, ByteBuffer.allocate(1)));

        assertThat(watched.outage()).isEmpty();
    }

    @Test
    void callsThatHangAreAnOutageUntilTheyReturn() {
        assertThat(watched.outage()).isEmpty();
        nowMillis += 30_000;
        assertThat(watched.outage().orElseThrow()).contains("has not answered for 30 s");

        workers.remove().run();
        assertThat(watched.outage()).isEmpty();
    }
}
