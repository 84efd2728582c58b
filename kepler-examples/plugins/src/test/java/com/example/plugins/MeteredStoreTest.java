package com.example.plugins;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.spi.Store;
import io.keplerfs.spi.contract.StoreWrapperContract;
import io.keplerfs.values.ChunkId;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class MeteredStoreTest extends StoreWrapperContract {
    private final MeterRegistry meters = new SimpleMeterRegistry();

    @Override
    protected Store wrap(Store inner) {
        return new MeteredStore(inner, meters);
    }

    @Test
    void bothWaysToWriteAChunkAreTimed() {
        ByteBuffer bytes = ByteBuffer.allocate(10);
        store().writeChunk(ChunkId.of(bytes), bytes).join();
        store().writeHashedChunk(ChunkId.of(bytes), bytes).join();

        assertThat(meters.timer("store.calls", "operation", "write", "outcome", "ok")
                        .count())
                .isEqualTo(2);
    }
}
