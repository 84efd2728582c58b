package io.keplerfs.backend.disk;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Futures;
import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.spi.ChunkRow.State;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.LongSupplier;

/**
 * Keeps the files of collected chunks until they are purged. They protect against mistakes, and readers of a replaced version
 * can finish. A wrong age does no harm: no chunk here has a reference, and a pin restores the chunk or asks for its bytes
 * again. The caller decides about the retention.
 */
final class Trash {
    /** Chunks in one transaction, so that other transactions do not wait long. */
    static final int BATCH = 250;

    /** Deleting a file waits for the disk, so four workers share a batch. */
    private static final int SHARE = BATCH / 4 + 1;

    private final DataDirectory directory;
    private final ChunkBytes files;
    private final MetadataDatabase metadata;
    private final ChunkLocks locks;
    private final LongSupplier wallMillis;

    /** When the directory was last listed. */
    private volatile long listedMillis = Long.MIN_VALUE;

    Trash(
            DataDirectory directory,
            ChunkBytes files,
            MetadataDatabase metadata,
            ChunkLocks locks,
            LongSupplier wallMillis) {
        this.directory = directory;
        this.files = files;
        this.metadata = metadata;
        this.locks = locks;
        this.wallMillis = wallMillis;
    }

    /** Completes the last moves, which a crash may have interrupted between row and file. Runs before the store is used. */
    void reconcile() throws IOException {
        for (ChunkId id : trashed(Long.MAX_VALUE)) {
            files.trash(id, wallMillis.getAsLong());
        }
        for (ChunkId id : metadata.read(snapshot -> snapshot.chunksIn(State.QUARANTINE))) {
            if (!files.isExternal() && files.isInPlace(id)) {
                files.quarantine(id, "failed a check before the node was stopped", wallMillis.getAsLong());
            }
        }
        if (!trashed(0).isEmpty()) {
            metadata.writeNow(transaction -> transaction.dateOldTrash(wallMillis.getAsLong()));
        }
    }

    /** Deletes one batch of the chunks that were collected at this time or before, and returns their number. */
    int purge(long untilMillis, Executor workers) throws IOException {
        List<ChunkId> due = trashed(untilMillis);
        if (due.isEmpty()) {
            return untilMillis >= listedMillis ? purgeByFileTime(untilMillis) : 0;
        }
        // Files before rows: on a disk too full to write a row, deleting files makes room.
        deleteAll(due, untilMillis, workers);
        try {
            return metadata.writeNow(transaction -> (int) due.stream()
                    .filter(id -> transaction.removeTrashed(id, untilMillis))
                    .count());
        } catch (DiskFullException stillFull) {
            purgeByFileTime(untilMillis);
            throw stillFull;
        }
    }

    /** The caller runs every share that no other worker has begun, so it never waits for a free one. */
    private void deleteAll(List<ChunkId> due, long untilMillis, Executor workers) throws IOException {
        List<FutureTask<Boolean>> shares = new ArrayList<>();
        for (List<ChunkId> share : Lists.partition(due, SHARE)) {
            shares.add(new FutureTask<>(() -> {
                for (ChunkId id : share) {
                    locks.holding(id, () -> delete(id, untilMillis));
                }
                return true;
            }));
        }
        shares.stream().skip(1).forEach(workers::execute);
        shares.forEach(FutureTask::run);
        for (FutureTask<Boolean> share : shares) {
            Futures.getChecked(share, IOException.class);
        }
    }

    private List<ChunkId> trashed(long untilMillis) throws IOException {
        return metadata.read(snapshot -> snapshot.trashed(untilMillis, BATCH));
    }

    /** The chunk may have been restored meanwhile. */
    private boolean delete(ChunkId id, long untilMillis) throws IOException {
        boolean due = metadata.read(snapshot -> snapshot.isTrashed(id, untilMillis));
        if (due) {
            files.deleteTrashed(id);
        }
        return due;
    }

    /**
     * Lists the directory, once in each retention time. No row leads to the file of a chunk that was written again, or to the
     * files from before a rebuild.
     */
    private int purgeByFileTime(long untilMillis) throws IOException {
        listedMillis = wallMillis.getAsLong();
        int deleted = 0;
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory.trash(), "[0-9a-f]".repeat(64))) {
            for (Path file : entries) {
                ChunkId id = ChunkId.parse(String.valueOf(file.getFileName()));
                if (locks.holding(id, () -> isOld(file, untilMillis) && Files.deleteIfExists(file))) {
                    deleted++;
                }
            }
        }
        return deleted;
    }

    /** The caller holds the lock, but the file may have gone since the listing. */
    private static boolean isOld(Path file, long untilMillis) throws IOException {
        return Files.exists(file) && Files.getLastModifiedTime(file).toMillis() <= untilMillis;
    }
}
