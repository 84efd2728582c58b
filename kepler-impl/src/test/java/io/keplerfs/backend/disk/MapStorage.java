package io.keplerfs.backend.disk;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** A storage in memory that fails on demand. */
final class MapStorage implements ChunkStorage {
    final Map<ChunkId, byte[]> chunks = new ConcurrentHashMap<>();
    final Set<ChunkId> unreadable = ConcurrentHashMap.newKeySet();
    volatile boolean down;
    volatile boolean full;
    volatile boolean readOnly;
    volatile long free = Long.MAX_VALUE;

    private void connect() {
        if (down) {
            throw new IllegalStateException("no connection");
        }
    }

    @Override
    public void put(ChunkId id, ByteBuffer bytes) throws IOException {
        connect();
        if (readOnly) {
            throw new IOException("the map is read-only");
        }
        if (full) {
            throw new DiskFullException("the map is full");
        }
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        chunks.put(id, copy);
        unreadable.remove(id);
    }

    @Override
    public boolean read(ChunkId id, int offset, ByteBuffer into) throws IOException {
        connect();
        if (unreadable.contains(id)) {
            throw new IOException("bad page");
        }
        byte[] bytes = chunks.get(id);
        if (bytes != null && offset < bytes.length) {
            into.put(bytes, offset, Math.min(into.remaining(), bytes.length - offset));
        }
        return bytes != null;
    }

    @Override
    public void delete(ChunkId id) {
        connect();
        chunks.remove(id);
    }

    @Override
    public Set<ChunkId> list(String prefix) {
        connect();
        return chunks.keySet().stream()
                .filter(id -> id.toString().startsWith(prefix))
                .collect(Collectors.toSet());
    }

    @Override
    public long freeBytes() {
        connect();
        return free;
    }
}
