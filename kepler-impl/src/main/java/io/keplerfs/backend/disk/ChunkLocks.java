package io.keplerfs.backend.disk;

import com.google.common.util.concurrent.Striped;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.locks.Lock;

/**
 * Locks chunks by their id. A thread that changes a chunk holds the lock of its stripe. It may wait for the writer
 * of the metadata, because that writer never takes one of these locks.
 */
final class ChunkLocks {
    /** Many times the number of workers, so that two of them rarely wait for each other over different chunks. */
    private static final int STRIPES = 1_024;

    private final Striped<Lock> stripes = Striped.lock(STRIPES);

    interface Work<T> {
        T done() throws IOException;
    }

    <T> T holding(ChunkId chunk, Work<T> work) throws IOException {
        return holdingAll(List.of(chunk), work);
    }

    /** Takes the locks in the order of their stripes, so that two such calls cannot block each other for ever. */
    <T> T holdingAll(Collection<ChunkId> chunks, Work<T> work) throws IOException {
        Iterable<Lock> ordered = stripes.bulkGet(chunks);
        ordered.forEach(Lock::lock);
        try {
            return work.done();
        } finally {
            ordered.forEach(Lock::unlock);
        }
    }
}
