package io.keplerfs.backend.disk;

import io.keplerfs.BuiltIns;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.contract.StoreContract;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract of stores on a real directory. */
class DiskStoreTest extends StoreContract {
    @TempDir
    private Path directory;

    @Override
    protected Store create() throws IOException {
        return BuiltIns.store(localIn(directory));
    }

    @Override
    protected Optional<Store> reopen() throws IOException {
        return Optional.of(BuiltIns.store(localIn(directory)));
    }

    @Override
    public boolean damage(ChunkId id) throws IOException {
        Files.write(DiskFixture.fileOf(directory, id), new byte[] {1});
        return true;
    }
}
