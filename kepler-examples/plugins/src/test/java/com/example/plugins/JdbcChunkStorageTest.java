package com.example.plugins;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.contract.ChunkStorageContract;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;

class JdbcChunkStorageTest extends ChunkStorageContract {
    @AutoClose
    private final TestDatabase database = new TestDatabase();

    @Override
    protected ChunkStorage create() throws IOException {
        return JdbcChunkStorage.open(database.pool, "a");
    }

    @Override
    protected Optional<ChunkStorage> reopen() throws IOException {
        return Optional.of(create());
    }

    @Override
    protected boolean cutOff() {
        database.pool.close();
        return true;
    }
}
