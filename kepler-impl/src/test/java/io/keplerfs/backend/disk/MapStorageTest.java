package io.keplerfs.backend.disk;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.contract.ChunkStorageContract;

class MapStorageTest extends ChunkStorageContract {
    private final MapStorage storage = new MapStorage();

    @Override
    protected ChunkStorage create() {
        return storage;
    }

    @Override
    protected boolean cutOff() {
        storage.down = true;
        return true;
    }
}
