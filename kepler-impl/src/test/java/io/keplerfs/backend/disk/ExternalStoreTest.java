package io.keplerfs.backend.disk;

import io.keplerfs.spi.Store;
import io.keplerfs.spi.contract.StoreContract;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract of stores on a directory whose chunks are in a storage. */
@Tag("long")
class ExternalStoreTest extends StoreContract {
    private final MapStorage storage = new MapStorage();

    @TempDir
    private Path directory;

    @Override
    protected Store create() throws IOException {
        return DiskStore.openWith(
                DiskFixture.options(directory, "node-a", localIn(directory).clusterMillis()), storage);
    }

    @Override
    protected Optional<Store> reopen() throws IOException {
        return Optional.of(create());
    }

    @Override
    public boolean damage(ChunkId id) {
        storage.chunks.put(id, new byte[] {1});
        return true;
    }
}
