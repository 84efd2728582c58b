package io.keplerfs.node;

import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the writes of selected chunks to a store. Thread-safe. */
final class CountingStore {
    private final Store store;
    private final Set<ChunkId> counted;
    private final AtomicLong writes = new AtomicLong();

    /** @param counted ids of the chunks to count, which must not change while chunks are written */
    CountingStore(Store store, Set<ChunkId> counted) {
        this.store = store;
        this.counted = counted;
    }

    NodeId of() {
        return store.nodeId();
    }

    /** The store for the node to use. */
    Store counted() {
        return (Store) Proxy.newProxyInstance(
                Store.class.getClassLoader(), new Class<?>[] {Store.class}, (proxy, method, given) -> {
                    if (method.getName().matches("write(Hashed)?Chunk") && counted.contains((ChunkId) given[0])) {
                        writes.incrementAndGet();
                    }
                    try {
                        return method.invoke(store, given);
                    } catch (InvocationTargetException failure) {
                        throw failure.getCause();
                    }
                });
    }

    long writes() {
        return writes.get();
    }

    void reset() {
        writes.set(0);
    }

    boolean has(ChunkId chunk) {
        return store.read(tables -> tables.chunk(chunk))
                .join()
                .filter(row -> row.state() == ChunkRow.State.LIVE)
                .isPresent();
    }
}
