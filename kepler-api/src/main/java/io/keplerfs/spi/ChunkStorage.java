package io.keplerfs.spi;

import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;

/**
 * Keeps the bytes of one node's chunks outside its data directory, for example in a database or an object store. The metadata and
 * small files stay in the directory. Checksums, references, the trash, the scrub and repair stay in KeplerFS.
 *
 * <p><b>Space.</b> Each node needs a space of its own, such as a table or a prefix, because it deletes the chunks that it does not
 * need. The node claims the space with a small entry whose id is all zeros, and refuses a space that another node has claimed. So
 * treat ids as plain keys, and do not compare them with the bytes.
 *
 * <p><b>Threads.</b> Several workers of the store call at the same time. Every method may block, but must give up after a timeout,
 * because a node that stops waits for its workers. Puts and deletes of one chunk never overlap, but a read may overlap them.
 * Buffers may be direct or
 * read-only, and must not be used after the call.
 *
 * <p><b>Failure.</b> Throw whenever the answer is unknown. The node then uses the other owners, and counts nothing as lost. Every call
 * must see the puts and deletes that returned before it.
 *
 * <p>The application closes whatever the storage uses, after it has closed the node.
 *
 * <p>The storage gets uncompressed chunks, from up to eight threads. If it throws {@link DiskFullException} or its free bytes run
 * low, the node behaves as with a full disk.
 *
 * <p><b>Outages.</b> While the storage throws, the node warns once a minute, and it catches up afterwards. If the outage lasts or
 * calls hang for 30 s, the node stays ready, but its health says so and no member is redundant, so rolling updates wait. A node does
 * not start during an outage, or if the storage has lost all its chunks.
 */
public interface ChunkStorage {
    /**
     * Stores the bytes between position and limit, and replaces what the id had. They are durable when the call returns. After a
     * failure or a crash, the id has all of its old bytes or all of the new ones.
     *
     * @param bytes at most the chunk size of the bucket. The position may be moved
     * @throws DiskFullException if there is no room
     */
    void put(ChunkId id, ByteBuffer bytes) throws IOException;

    /**
     * Copies bytes of a chunk into the buffer until that is full or the chunk ends, and advances its position.
     *
     * @param offset first byte to copy, from 0. At or behind the end of the chunk, nothing is copied
     * @param into has room for at least one byte
     * @return false if the storage is certain that it has no such chunk
     */
    boolean read(ChunkId id, int offset, ByteBuffer into) throws IOException;

    /** Deletes a chunk. Nothing happens if there is none. */
    void delete(ChunkId id) throws IOException;

    /**
     * Returns all ids whose {@linkplain ChunkId#toString text} begins with the prefix.
     *
     * @param prefix two lower-case hexadecimal digits, so one call lists 1/256 of the chunks
     */
    Set<ChunkId> list(String prefix) throws IOException;

    /** Returns the bytes that still fit, or {@link Long#MAX_VALUE} if no limit is known. The node asks about once a second. */
    default long freeBytes() throws IOException {
        return Long.MAX_VALUE;
    }
}
