package io.keplerfs.backend.disk;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.FailureLatch;
import io.keplerfs.backend.disk.directory.NodeFile;
import io.keplerfs.backend.disk.directory.WatchedDisk;
import io.keplerfs.backend.disk.tables.ChunkTable;
import io.keplerfs.backend.disk.tables.ChunkTable.StoredChunk;
import io.keplerfs.backend.disk.tables.CompressionTable;
import io.keplerfs.backend.disk.tables.PieceChecksums;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.ChunkRow.State;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the row and the file of every chunk in agreement. Every method blocks, so it runs on a worker.
 *
 * <pre>
 *            write                    collect, no reference
 *   (none) --------> LIVE ---------------------------------> TRASH ------> (none)
 *                    | ^  write again                        |      a day
 *       failed a CRC v |<------------------------------------+
 *                QUARANTINE ------> (none)
 *                        collect, no reference; the file stays for inspection
 * </pre>
 *
 * <p>{@link #restore} leads back from TRASH to LIVE, so a read or a pin within that day finds the bytes again.
 *
 * <p>The row decides: a file without a live row does not count. A chunk becomes LIVE after its file is durable, and stops being
 * LIVE before its file moves. A thread that changes a chunk holds its lock ({@link ChunkLocks}). References need no lock,
 * because all their changes and {@code collect} run in the single writer of the metadata.
 */
final class Chunks {
    /** How long the damaged file of a chunk that is good again stays for inspection. */
    private static final Duration QUARANTINED = Duration.ofDays(30);

    /** Stands for the time of the last check after a read error or a wrong hash. A write then replaces the copy. */
    private static final long UNVERIFIED = 0;

    /** Chunks to try before the disk counts as lost. A disk that is bad by a third fails them all in one of 6,000 cases. */
    private static final int MAX_SAMPLES = 8;

    /** Read errors of fewer chunks are no reason to fail the store. */
    private static final int MIN_SAMPLES = 4;

    private static final Logger log = LoggerFactory.getLogger(Chunks.class);

    private final DataDirectory directory;
    private final MetadataDatabase metadata;
    private final ChunkBytes files;
    private final Trash trash;
    private final WatchedDisk disk;
    private final FailureLatch failure;
    private final LongSupplier wallMillis;
    private final ChunkLocks locks = new ChunkLocks();
    private final AtomicLong liveChunks = new AtomicLong();
    private final AtomicLong liveBytes = new AtomicLong();
    private final AtomicLong quarantined = new AtomicLong();
    /** The number of {@link MetadataDatabase#damagedRows} when they were last replaced. */
    private final AtomicLong handledDamage = new AtomicLong();

    private volatile Store.Compression compression = Store.Compression.NONE;

    /** Checks that the chunks are mounted, and completes moves that a crash interrupted. */
    Chunks(
            DataDirectory directory,
            MetadataDatabase metadata,
            ChunkBytes files,
            WatchedDisk disk,
            FailureLatch failure,
            LongSupplier wallMillis)
            throws IOException {
        this.directory = directory;
        this.metadata = metadata;
        this.files = files;
        this.trash = new Trash(directory, files, metadata, locks, wallMillis);
        this.disk = disk;
        this.failure = failure;
        this.wallMillis = wallMillis;
        countLiveChunks();
        if (files.open(liveChunks.get())) {
            recordLossOfAll(liveChunks.get());
            countLiveChunks();
        }
        trash.reconcile();
    }

    private void count(int chunks, int sizeBytes) {
        liveChunks.addAndGet(chunks);
        liveBytes.addAndGet((long) chunks * sizeBytes);
    }

    /** The caller holds the lock, so no change of this state is on its way to the disk. */
    private Optional<ChunkRow> row(ChunkId id, State state) throws IOException {
        return metadata.read(snapshot -> snapshot.acceptUnsynced().chunk(id)).filter(row -> row.state() == state);
    }

    private void countLiveChunks() throws IOException {
        Store.Usage found = metadata.read(ChunkTable::chunkTotals);
        liveChunks.set(found.chunks());
        liveBytes.set(found.chunkBytes());
        countCompression();
    }

    /** Follows each change of a chunk that may have been examined. A new chunk is not, so a put does not come here. */
    private synchronized void countCompression() throws IOException {
        compression = metadata.read(
                snapshot -> new CompressionTable(snapshot.acceptUnsynced().sql()).totals());
    }

    Store.Compression compression() {
        return compression;
    }

    /** Records that compression has examined a chunk, if that is still live. First replaces its file, if there is a new one. */
    void noteExamined(ChunkId id, Optional<ByteBuffer> compressed) throws IOException {
        directory.checkMounted(failure);
        locks.holding(id, () -> {
            Optional<ChunkRow> live = row(id, State.LIVE);
            if (live.isPresent()) {
                if (compressed.isPresent()) {
                    files.store(id, compressed.get());
                }
                int saved = files.savedBytes(id, live.get().sizeBytes());
                metadata.change(transaction -> new CompressionTable(transaction.sql()).setSaved(id, saved));
            }
            return live.isPresent();
        });
        countCompression();
    }

    /** Records that the operator gave up all chunks. The scrub then fetches them from the other owners. */
    private void recordLossOfAll(long expected) throws IOException {
        metadata.writeNow(transaction -> {
            // The scrub begins at once instead of when it is due.
            transaction.putSetting("scrub", new byte[0]);
            return transaction.quarantineAll();
        });
        directory.removeLossFile();
        log.warn(
                "{} chunks of {} count as lost, because the operator created chunks.lost",
                expected,
                directory.chunks());
    }

    /** The use of the disk with the chunks. If the metadata has a disk of its own and that is fuller, the use of that one. */
    Store.Usage usage() {
        Store.Usage ofChunks = files.usage(usageOf(directory.chunks()));
        Store.Usage ofMetadata = usageOf(directory.root());
        return ofMetadata.isNearlyFull() && ofMetadata.freeBytes() < ofChunks.freeBytes() ? ofMetadata : ofChunks;
    }

    private Store.Usage usageOf(Path part) {
        return new Store.Usage(liveChunks.get(), liveBytes.get(), disk.freeBytes(part), disk.totalBytes(part));
    }

    /** Returns false if a good copy was here already. */
    boolean write(ChunkId id, ByteBuffer bytes, boolean verifyHash) throws IOException {
        directory.checkMounted(failure);
        ChunkId actual = verifyHash ? ChunkId.of(bytes) : id;
        if (!actual.equals(id)) {
            throw new IllegalArgumentException("chunk " + id + ": the " + bytes.remaining() + " bytes given hash to "
                    + actual + "; nothing was stored");
        }
        return locks.holding(id, () -> {
            boolean live = row(id, State.LIVE).isPresent();
            boolean needed = !live || verifiedMillis(id) == UNVERIFIED || !files.seemsComplete(id, bytes.remaining());
            if (needed) {
                store(id, bytes, live);
            }
            return needed;
        });
    }

    private void store(ChunkId id, ByteBuffer bytes, boolean wasLive) throws IOException {
        int size = bytes.remaining();
        if (disk.isRefusing()) {
            disk.lookForRoom();
        }
        Store.Usage usage = usage();
        if (!usage.hasRoomForCopy(size)) {
            throw new DiskFullException("disk full: " + usage.freeBytes() + " bytes free at " + directory.root()
                    + (files.isExternal() ? " or in its chunk storage" : "") + ", a chunk of " + size + " must leave "
                    + usage.reserveBytes() + "; delete files or add disk");
        }
        boolean placed = false;
        try {
            files.storeNew(id, bytes);
            placed = true;
            recordLive(id, bytes, wasLive, 0);
        } catch (IOException failed) {
            // After a failed commit the row may exist after a restart, so the file stays.
            if (placed && !wasLive && failure.reason().isEmpty()) {
                files.discard(id);
            }
            throw explain(failed, size);
        }
    }

    private void recordLive(ChunkId id, ByteBuffer bytes, boolean wasLive, int savedBytes) throws IOException {
        PieceChecksums checksums = PieceChecksums.of(bytes);
        metadata.change(transaction -> {
            transaction.putLive(id, bytes.remaining(), checksums, transaction.nowMillis());
            if (savedBytes > 0) {
                new CompressionTable(transaction.sql()).setSaved(id, savedBytes);
            }
        });
        count(wasLive ? 0 : 1, bytes.remaining());
        if (wasLive || savedBytes > 0) {
            countCompression();
        }
    }

    /**
     * Turns the failure into a {@link DiskFullException} if the disk is full. Other processes may have used the free space
     * since the check.
     */
    private IOException explain(IOException failed, int size) throws IOException {
        directory.checkMounted(failure);
        if (failed instanceof DiskFullException || usage().hasRoomForCopy(size)) {
            return failed;
        }
        String why = " filled up while a chunk was written: " + failed.getMessage();
        return new DiskFullException("disk full: " + directory.root() + why, failed);
    }

    ByteBuffer read(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) throws IOException {
        failure.check();
        try {
            readCopy(id, offset, into, verifyHash);
        } catch (DamagedCopyException | WrongHashException suspected) {
            locks.holding(id, () -> readOrQuarantine(id, offset, into, verifyHash));
        }
        if (verifyHash) {
            // The caller does not wait, because an older time only causes another check. The writer logs a failure.
            metadata.write(transaction -> transaction.setVerified(id, wallMillis.getAsLong()));
        }
        return into;
    }

    private long verifiedMillis(ChunkId id) throws IOException {
        return metadata.read(snapshot -> snapshot.verifiedMillis(id));
    }

    boolean isWhole(ChunkId id) throws IOException {
        long verified = verifiedMillis(id);
        long age = wallMillis.getAsLong() - verified;
        // A time in the future comes from a clock that was wrong.
        boolean trusted = verified != UNVERIFIED && age >= 0 && age < Store.TRUSTED_FOR.toMillis();
        try {
            read(id, 0, ByteBuffer.allocate(0), !trusted);
            return true;
        } catch (MissingChunkException | WrongHashException notWhole) {
            return false;
        } catch (UnreadableChunkException error) {
            if (verified != UNVERIFIED) {
                throw error;
            }
            failIfDiskIsUnreadable(error);
            return false;
        }
    }

    /** Tries the first chunks. Ids are hashes, so these lie anywhere on the disk. */
    private void failIfDiskIsUnreadable(UnreadableChunkException error) throws IOException {
        List<StoredChunk> samples = metadata.read(snapshot -> snapshot.firstLiveChunks(MAX_SAMPLES));
        if (!files.isExternal()
                && samples.size() >= MIN_SAMPLES
                && samples.stream().noneMatch(this::isReadable)) {
            // Throws if this process can open no file at all, which says nothing about the disk.
            NodeFile.read(directory.root());
            throw failure.trip(
                    "the disk of " + directory.chunks() + " gives read errors for every chunk that was tried", error);
        }
    }

    /** Whether the disk delivers the file, with the right bytes or with wrong ones. */
    private boolean isReadable(StoredChunk chunk) {
        try {
            files.read(chunk, 0, ByteBuffer.allocate(0), true);
            return true;
        } catch (IOException failed) {
            return failed instanceof DamagedCopyException || failed instanceof WrongHashException;
        }
    }

    private void readCopy(ChunkId id, int offset, ByteBuffer into, boolean verifyHash) throws IOException {
        // The bytes are right whether their row is durable or not. Only a check of the copy must wait for that.
        boolean isCheck = verifyHash || !into.hasRemaining();
        StoredChunk chunk = metadata.read(snapshot -> (isCheck ? snapshot : snapshot.acceptUnsynced()).storedChunk(id))
                .orElseThrow(() -> new MissingChunkException(id, "not stored here"));
        if (chunk.row().state() != State.LIVE) {
            throw new MissingChunkException(
                    id, "its copy here is in the state " + chunk.row().state());
        }
        int size = chunk.row().sizeBytes();
        if (offset < 0 || offset > size - into.remaining()) {
            throw new IllegalArgumentException(
                    "chunk " + id + " has " + size + " bytes, asked for " + into.remaining() + " from " + offset);
        }
        try {
            files.read(chunk, offset, into, verifyHash);
        } catch (UnreadableChunkException error) {
            markUnverified(id, error.getMessage() + "; check this node's disk");
            throw error;
        }
    }

    private void markUnverified(ChunkId id, String warning) throws IOException {
        if (verifiedMillis(id) != UNVERIFIED) {
            log.warn(warning);
            metadata.writeNow(transaction -> transaction.setVerified(id, UNVERIFIED));
        }
    }

    /**
     * Reads again under the lock, where the result is final: the chunk may have been collected or written again since the first
     * try.
     */
    private ByteBuffer readOrQuarantine(ChunkId id, int offset, ByteBuffer into, boolean verifyHash)
            throws IOException {
        try {
            readCopy(id, offset, into, verifyHash);
            return into;
        } catch (WrongHashException wrong) {
            markUnverified(id, wrong.getMessage() + "; the copy stays until one with the right hash replaces it");
            throw wrong;
        } catch (DamagedCopyException damaged) {
            quarantine(id, String.valueOf(damaged.getMessage()));
            throw new MissingChunkException(id, "its copy here was quarantined: " + damaged.getMessage());
        }
    }

    /** Fails the store if no chunk file is left: then the disk is not mounted. A single missing file is a lost copy. */
    private void refuseIfEmptied() throws IOException {
        directory.checkMounted(failure);
        if (!files.isExternal() && directory.hasNoChunkFiles()) {
            String why = directory.chunks() + " is empty, but should hold " + liveChunks.get()
                    + " chunks: was it unmounted or deleted?";
            throw failure.trip(why, null);
        }
    }

    long quarantined() {
        return quarantined.get();
    }

    private void quarantine(ChunkId id, String reason) throws IOException {
        refuseIfEmptied();
        int size = row(id, State.LIVE).map(ChunkRow::sizeBytes).orElse(0);
        if (metadata.writeNow(transaction -> transaction.quarantine(id))) {
            quarantined.incrementAndGet();
            count(-1, size);
            countCompression();
        }
        try {
            files.quarantine(id, reason, wallMillis.getAsLong());
        } catch (IOException unmoved) {
            // Only the row decides. Another copy will replace the file, or a later reconciliation moves it.
            log.warn("the file of chunk {} could not be moved and stays in place: {}", id, unmoved.toString());
        }
        log.warn(
                "chunk {} quarantined: {}; repair fetches another copy, but check {}",
                id,
                reason,
                files.isExternal() ? "the chunk storage" : "the disk at " + directory.quarantine());
    }

    int collect(List<ChunkId> chunks) throws IOException {
        failure.check();
        int collected = 0;
        for (List<ChunkId> batch : Lists.partition(chunks, Trash.BATCH)) {
            collected += locks.holdingAll(batch, () -> collectLocked(batch));
            countCompression();
        }
        return collected;
    }

    boolean restore(ChunkId id) throws IOException {
        failure.check();
        return locks.holding(id, () -> restoreLocked(id));
    }

    private boolean restoreLocked(ChunkId id) throws IOException {
        Optional<ChunkRow> row = row(id, State.TRASH);
        if (row.isEmpty() || !files.untrash(id, row.get().sizeBytes())) {
            return false;
        }
        boolean back = metadata.writeNow(transaction -> transaction.restore(id, wallMillis.getAsLong()));
        count(back ? 1 : 0, row.get().sizeBytes());
        countCompression();
        return back;
    }

    int purge(long trashedUntilMillis, Executor workers) throws IOException {
        directory.checkMounted(failure);
        purgeQuarantine(trashedUntilMillis);
        return trash.purge(trashedUntilMillis, workers);
    }

    /**
     * Deletes files from the quarantine after {@link #QUARANTINED}, or at once if the disk is nearly full. A file stays for as
     * long as its chunk is missing here, because it may hold most of the bytes of the last copy. If no file needs the chunk,
     * it stays no longer than the trash.
     */
    private void purgeQuarantine(long trashedUntilMillis) throws IOException {
        long until = wallMillis.getAsLong() - (usage().isNearlyFull() ? 0 : QUARANTINED.toMillis());
        for (ChunkId id : files.quarantinedUntil(until)) {
            locks.holding(id, () -> row(id, State.QUARANTINE).isEmpty() && files.deleteQuarantined(id, hasRow(id)));
        }
        for (ChunkId id : files.quarantinedUntil(trashedUntilMillis)) {
            locks.holding(id, () -> isForgotten(id) && files.deleteQuarantined(id, false));
        }
    }

    private boolean isForgotten(ChunkId id) throws IOException {
        return metadata.read(snapshot -> snapshot.chunk(id).isEmpty()
                && snapshot.references(id, 1).stream().noneMatch(Reference::isLive));
    }

    private boolean hasRow(ChunkId id) throws IOException {
        return metadata.read(snapshot -> snapshot.chunk(id)).isPresent();
    }

    int reconcile(int slice) throws IOException {
        directory.checkMounted(failure);
        long damaged = metadata.damagedRows();
        boolean isNew = handledDamage.getAndSet(damaged) != damaged;
        return (isNew ? replaceDamagedRows() : 0) + compareWithFiles(slice);
    }

    private int replaceDamagedRows() throws IOException {
        DamagedRows damaged = new DamagedRows(metadata);
        int different = 0;
        for (int slice : damaged.slices()) {
            different += compareWithFiles(slice);
        }
        damaged.recount();
        countLiveChunks();
        return different;
    }

    private int compareWithFiles(int slice) throws IOException {
        Set<ChunkId> live = metadata.read(snapshot -> snapshot.liveChunksIn(slice));
        int different = 0;
        for (ChunkId id : Sets.symmetricDifference(live, files.slice(slice))) {
            different += locks.holding(id, () -> reconcileLocked(id)) ? 1 : 0;
        }
        return different;
    }

    /** Decides under the lock, where no write or collection of this chunk is running. */
    private boolean reconcileLocked(ChunkId id) throws IOException {
        if (row(id, State.TRASH).isPresent()) {
            return false;
        }
        if (files.isInPlace(id)) {
            boolean wasDamaged = files.isExternal()
                    && (row(id, State.QUARANTINE).isPresent() || (!hasRow(id) && files.hasReason(id)));
            return wasDamaged ? readmit(id) : !hasRow(id) && adopt(id);
        }
        boolean lost = row(id, State.LIVE).isPresent();
        if (lost) {
            quarantine(id, "its file is missing");
        }
        return lost;
    }

    /** Takes a quarantined copy back if it is good now. The storage may have answered wrongly, or may have been restored. */
    private boolean readmit(ChunkId id) throws IOException {
        try {
            ByteBuffer bytes = files.readWhole(id);
            boolean good = ChunkId.of(bytes).equals(id);
            if (good) {
                files.makeDurable(id, bytes);
                recordLive(id, bytes, false, 0);
                log.info("the copy of chunk {} in the chunk storage is good again", id);
            }
            return good;
        } catch (UnreadableChunkException error) {
            log.debug("{}; it stays in quarantine", error.getMessage());
            return false;
        }
    }

    /** Gives a file its row, or moves it to the quarantine. False if it cannot be read. */
    private boolean adopt(ChunkId id) throws IOException {
        try {
            ByteBuffer bytes = files.readWhole(id);
            if (ChunkId.of(bytes).equals(id)) {
                files.makeDurable(id, bytes);
                recordLive(id, bytes, false, files.savedBytes(id, bytes.remaining()));
                log.info("adopted the file of chunk {}, which had no row", id);
            } else {
                quarantine(id, "its file has no row and a wrong hash");
            }
            return true;
        } catch (UnreadableChunkException error) {
            log.warn("{}; its file has no row and stays in place", error.getMessage());
            return false;
        }
    }

    private int collectLocked(List<ChunkId> chunks) throws IOException {
        List<ChunkRow> collected = metadata.writeNow(transaction -> chunks.stream()
                .flatMap(id -> transaction.chunk(id).stream())
                .filter(row ->
                        transaction.trash(row.id(), transaction.nowMillis()) || transaction.removeQuarantined(row.id()))
                .toList());
        for (ChunkRow before : collected) {
            if (before.state() == State.LIVE) {
                count(-1, before.sizeBytes());
                files.trash(before.id(), wallMillis.getAsLong());
            }
        }
        return collected.size();
    }
}
