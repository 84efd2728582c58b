package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.tables.ChunkTable.StoredChunk;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/** Keeps the bytes of chunks, in files or in the application's storage. It knows no rows. Whoever changes a chunk holds its lock. */
interface ChunkBytes {
    /**
     * Checks at the start that these are the chunks of this directory.
     *
     * @param expected number of live chunks according to the tables
     * @return whether the operator has given up all of them
     */
    boolean open(long expected) throws IOException;

    /** Whether the bytes are outside the data directory. There they stay in place when a chunk goes to the trash or the quarantine. */
    boolean isExternal();

    /** Returns the use of the space, given that of the local disk. Does not block. */
    Store.Usage usage(Store.Usage ofDisk);

    /** Returns when the bytes are durable. */
    void store(ChunkId id, ByteBuffer bytes) throws IOException;

    /** As {@link #store}, for a chunk that has just arrived, and that a client may read soon. */
    default void storeNew(ChunkId id, ByteBuffer bytes) throws IOException {
        store(id, bytes);
    }

    /** Whether there is a copy of that length. Its bytes are not checked. */
    boolean seemsComplete(ChunkId id, int sizeBytes) throws IOException;

    /** By how many bytes the copy is shorter than its chunk, because it is compressed. */
    default int savedBytes(ChunkId id, int sizeBytes) throws IOException {
        return 0;
    }

    /**
     * Fills the buffer with checked bytes from the offset on. Its position does not move.
     *
     * @throws DamagedCopyException if the copy is lost
     * @throws io.keplerfs.spi.WrongHashException if only the hash does not match
     * @throws UnreadableChunkException after a read error. The bytes may still be good
     */
    void read(StoredChunk chunk, int offset, ByteBuffer into, boolean verifyHash) throws IOException;

    /** Returns unchecked bytes. Of a copy that is too large for a chunk, it returns only a part. */
    ByteBuffer readWhole(ChunkId id) throws IOException;

    /** Makes a copy durable that a killed process has left. */
    void makeDurable(ChunkId id, ByteBuffer bytes) throws IOException;

    boolean isInPlace(ChunkId id) throws IOException;

    /** Returns the chunks in place whose hash begins with this byte. */
    Set<ChunkId> slice(int firstByte) throws IOException;

    /** Tries to delete a copy whose row could not be written. */
    void discard(ChunkId id);

    void trash(ChunkId id, long nowMillis) throws IOException;

    /** Returns true when a copy of that length is durably in place again. */
    boolean untrash(ChunkId id, int sizeBytes) throws IOException;

    void deleteTrashed(ChunkId id) throws IOException;

    /** Records why the copy is damaged, and keeps it for inspection. */
    void quarantine(ChunkId id, String reason, long nowMillis) throws IOException;

    /** Whether the quarantine has a record of this chunk. */
    boolean hasReason(ChunkId id);

    /** Returns the chunks that went to the quarantine at this time or before. */
    List<ChunkId> quarantinedUntil(long millis) throws IOException;

    /**
     * Deletes the damaged copy and its reason.
     *
     * @param replaced whether the chunk was stored again since
     */
    boolean deleteQuarantined(ChunkId id, boolean replaced) throws IOException;
}
