package io.keplerfs.nio.memory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Caches blocks of the versions that channels are reading, and drops the least recently used one first. The blocks of a version end with
 * its last reader. They count against the {@link ChannelMemory}, which drops them before it moves any other block to a disk. Thread-safe.
 */
public final class BlockCache {
    private final ChannelMemory memory;
    private final long mostBytes;
    private final Map<Object, Version> versions = new HashMap<>();

    /** The least recently used one comes first. */
    private final Set<Block> byUse = new LinkedHashSet<>();

    private long cachedBytes;

    private static final class Version {
        final Map<Long, Block> blocks = new HashMap<>();
        int readers;
    }

    private static final class Block {
        final Version version;
        final long index;

        /** Never changes, so a reader copies it without a lock. */
        final byte[] bytes;

        Block(Version version, long index, byte[] bytes) {
            this.version = version;
            this.index = index;
            this.bytes = bytes;
        }
    }

    BlockCache(ChannelMemory memory, long mostBytes) {
        this.memory = memory;
        this.mostBytes = mostBytes;
    }

    /** @param id equal only for versions with the same bytes */
    public synchronized View open(Object id) {
        Version version = versions.computeIfAbsent(id, absent -> new Version());
        version.readers++;
        return new View(id, version);
    }

    synchronized long cachedBytes() {
        return cachedBytes;
    }

    /** Returns false if the cache is empty. */
    synchronized boolean dropOldest() {
        if (byUse.isEmpty()) {
            return false;
        }
        Block oldest = byUse.iterator().next();
        oldest.version.blocks.remove(oldest.index);
        forget(oldest);
        return true;
    }

    private void forget(Block block) {
        byUse.remove(block);
        cachedBytes -= block.bytes.length;
        memory.charge(-block.bytes.length);
    }

    private synchronized byte @Nullable [] find(Version version, long index) {
        Block block = version.blocks.get(index);
        if (block == null) {
            return null;
        }
        byUse.remove(block);
        byUse.add(block);
        return block.bytes;
    }

    private synchronized void dropUntilFits(int bytes) {
        while (cachedBytes + bytes > mostBytes && dropOldest()) {
            // Each round has dropped one block.
        }
    }

    private synchronized void add(Block block) {
        dropUntilFits(block.bytes.length);
        if (block.version.readers > 0 && block.version.blocks.putIfAbsent(block.index, block) == null) {
            byUse.add(block);
            cachedBytes += block.bytes.length;
            memory.charge(block.bytes.length);
        }
    }

    private synchronized void leave(Object id, Version version) {
        if (--version.readers == 0) {
            versions.remove(id);
            version.blocks.values().forEach(this::forget);
            version.blocks.clear();
        }
    }

    private ChannelMemory.Share shareOf(View view, Object id, Version version) {
        return memory.new Holding<View>(view) {
            @Override
            void giveBack() {
                leave(id, version);
            }
        };
    }

    /** The cached blocks of one version, for one reader. */
    public final class View implements AutoCloseable {
        private final Version version;
        private final ChannelMemory.Share share;

        private View(Object id, Version version) {
            this.version = version;
            this.share = shareOf(this, id, version);
        }

        /** Copies bytes of one block. Returns false if it is not cached. */
        public boolean read(long index, int offset, ByteBuffer target, int length) {
            byte[] block = find(version, index);
            if (block != null) {
                target.put(block, offset, length);
            }
            return block != null;
        }

        /** Caches block 0 of the source under this index, unless the budget has no room. */
        public void offer(long index, LocalBlocks source, int length) throws IOException {
            dropUntilFits(length);
            if (memory.tryMakeRoomToCache(length)) {
                byte[] bytes = new byte[length];
                source.read(0, 0, ByteBuffer.wrap(bytes), length);
                add(new Block(version, index, bytes));
            }
        }

        @Override
        public void close() {
            share.close();
        }
    }
}
