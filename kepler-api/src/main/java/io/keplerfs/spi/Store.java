package io.keplerfs.spi;

import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the chunks of one node and the tables of its metadata.
 *
 * <p><b>Threads.</b> Thread-safe. Every method returns at once. Futures complete on threads of the store, which must not be
 * blocked for long.
 *
 * <p><b>Time.</b> The store records when rows changed, in milliseconds since 1970, by {@link Local#clusterMillis}. The node compares
 * these times with its own.
 *
 * <p><b>Durability.</b> When the future of {@link #write} or {@link #writeChunk} completes, its effect survives a power cut.
 * Transactions run one after the other in the order of their calls, and many of them share one commit.
 *
 * <p><b>Failure.</b> If a commit or a chunk write fails (disk full, I/O error), its future fails. The effect is then not
 * visible, now or after a restart. If that is in doubt, the store turns {@link #failed() failed} and fails every later call. A
 * full disk ({@link DiskFullException}) never makes it failed. It works again when there is room.
 *
 * <p><b>Your own store</b> must accept direct buffers. To have damaged metadata repaired, implement {@code damagedRegisters}, {@code
 * restoreDamaged}, {@code replaceDamaged} and {@code awaitsRepair}. To keep older releases out, implement {@code markFormatLevel}.
 * A store with a quarantine must implement {@code quarantinedChunks} and {@code Snapshot.damagedChunks}.
 * To have chunks compressed, implement {@code compression}, {@code chunksToCompress} and {@code compress}.
 */
public interface Store extends AutoCloseable {
    /** Number of parts for {@link #reconcile}, by the first byte of a chunk's hash. */
    int SLICES = 256;

    /** Time after its write, or after a check of its hash, in which a copy counts as good if its length is right. */
    Duration TRUSTED_FOR = Duration.ofDays(1);

    /** Created with the store and never changed. */
    NodeId nodeId();

    /**
     * Runs one transaction on the store's single writer. The future completes after it is durable. If the function throws, its
     * changes are rolled back, other transactions are not affected, and the future fails with the exception.
     */
    <T> CompletableFuture<T> write(Function<Transaction, T> transaction);

    /**
     * Runs a function on a consistent snapshot. It contains every write that has completed its future. All that it contains is
     * durable when the future completes. The store may give a run up and begin again, so the function must have no side effects.
     */
    <T> CompletableFuture<T> read(Function<Snapshot, T> query);

    /**
     * As {@link #read}, for a short function that looks at one register and its pending writes. A store that has them in memory
     * may run the function on the calling thread, and return a completed future. It never blocks that thread on the disk.
     *
     * @param withValue false if the function needs no {@link RegisterRow#value}. The store may then leave it empty
     */
    default <T> CompletableFuture<T> readRegister(RegisterKey key, boolean withValue, Function<Snapshot, T> query) {
        return read(query);
    }

    /**
     * As {@link #readRegister}, for a function that needs only the {@linkplain RegisterRow#listedBytes listed bytes} of a value that
     * has any. The store may leave out the rest of that value.
     */
    default <T> CompletableFuture<T> readSummary(RegisterKey key, Function<Snapshot, T> query) {
        return readRegister(key, true, query);
    }

    /**
     * Stores the bytes between position and limit: checks them against the hash, writes and fsyncs a temporary file, renames
     * it, fsyncs its directory, and records the row as LIVE. A chunk that is LIVE already stays as it is, unless it gave a read error.
     * The store does not
     * use the buffer after the future is done. Fails with IllegalArgumentException if the hash does not match, and with {@link
     * DiskFullException} if the bytes would use {@link Usage#reserveBytes}. Nothing is stored then.
     */
    CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes);

    /**
     * As {@link #writeChunk}, for bytes that the store need not hash. This node or another one has computed the id from them, and
     * this node has just checked by a CRC-32C that they are unchanged. Most chunks of uploads arrive here. Samples of them, and the
     * copies that repair makes of chunks with a right id, go to {@code writeChunk}.
     *
     * <p>The id can still be wrong if that node has miscalculated it. A store that accepts such bytes must keep them, and
     * report them when {@link #readChunk} verifies the hash. The default hashes the bytes, which is safe and slower.
     */
    default CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
        return writeChunk(id, bytes);
    }

    /**
     * Reads part of a chunk and checks it: the CRC-32C of each 64 KiB piece touched, and with {@code verifyHash} the SHA-256 of
     * the whole chunk. A copy that fails a CRC goes to the quarantine. One that fails only the hash stays until a write replaces it,
     * and the read fails with {@link WrongHashException}. Fails with {@link MissingChunkException} if there is no good
     * copy here, with {@link UnreadableChunkException} after a read error, and with another IOException if the store is busy or
     * has failed. The store does not use the buffer after the future is done.
     *
     * @param into receives the bytes from its position on. {@code offset} plus its remaining bytes must lie within the chunk
     * @return {@code into} with the limit at the end of the bytes and the position where they begin
     */
    CompletableFuture<ByteBuffer> readChunk(ChunkId id, int offset, ByteBuffer into, boolean verifyHash);

    /**
     * Whether there is a good copy here, for an upload that would rely on it instead of sending its bytes. Checks at least the
     * length of the copy, and its hash unless that was checked in the last {@link #TRUSTED_FOR}. A damaged copy goes to the
     * quarantine. A copy with a wrong hash or a second read error is not whole, but stays until {@link #writeChunk} replaces it. Fails
     * with an IOException if the answer is not certain.
     */
    default CompletableFuture<Boolean> isWhole(ChunkId chunk) {
        return readChunk(chunk, 0, ByteBuffer.allocate(0), true).handle((bytes, failure) -> {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (cause != null && !(cause instanceof MissingChunkException || cause instanceof WrongHashException)) {
                throw new CompletionException(cause);
            }
            return cause == null;
        });
    }

    /**
     * Moves chunks without a live reference to the trash, where reads do not see them and {@link #restore} finds them. Chunks
     * with a live reference stay. Safe against a pin or a write of the same chunk at the same time: either the store sees the
     * reference and the chunk stays, or the later pin learns that the chunk is not LIVE. Chunks in quarantine without a
     * reference are forgotten.
     *
     * @return number of chunks that were moved or forgotten
     */
    CompletableFuture<Integer> collect(List<ChunkId> chunks);

    /** Brings a chunk back from the trash. False if it is not there. Safe against {@link #purge} at the same time. */
    CompletableFuture<Boolean> restore(ChunkId chunk);

    /**
     * Deletes chunks that went to the trash at this time or before. Of many it may delete only some, so call it until none is left.
     * A store whose files keep deleted rows or replaced values also begins to overwrite those of this time or before.
     *
     * @param trashedUntilMillis milliseconds since 1970
     * @return number of deleted chunks
     */
    CompletableFuture<Integer> purge(long trashedUntilMillis);

    /**
     * Compares rows with files in one of {@link #SLICES} parts of the chunks. A file without a row is adopted as an
     * unreferenced chunk if its hash is right, else it goes to the quarantine. A row without a file is a lost copy. Deletes
     * nothing.
     *
     * @param slice number of the part, from 0
     * @return number of differences
     */
    CompletableFuture<Integer> reconcile(int slice);

    /** How far the live chunks are compressed. Empty if this store compresses none. Cheap. */
    default Optional<Compression> compression() {
        return Optional.empty();
    }

    /**
     * Live chunks that {@link #compress} has not examined since they were written, the oldest first. Other chunks cost nothing.
     *
     * @param storedUntilMillis only chunks that were written at this time or before, in milliseconds since 1970
     */
    default CompletableFuture<List<ChunkId>> chunksToCompress(long storedUntilMillis, int limit) {
        return CompletableFuture.completedFuture(List.of());
    }

    /**
     * Examines a chunk, and keeps it in compressed form if that saves space. Its id, its size and the bytes that reads return stay
     * the same, also after a power cut at any moment. The node calls this for one chunk at a time. Fails
     * with {@link DiskFullException} if there is no room to work.
     *
     * @return the size of the chunk. 0 if it is not live, or was examined before
     */
    default CompletableFuture<Integer> compress(ChunkId chunk) {
        return CompletableFuture.completedFuture(0);
    }

    /**
     * Checks the tables for damage, which may take minutes.
     *
     * @return a description of the damage, after which the store is {@link #failed() failed}. Empty if there is none
     */
    default CompletableFuture<Optional<String>> checkTables() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /**
     * Registers whose rows cannot be read. Every call that needs such a row fails. Each comes as the row that may replace it. It
     * promises every ballot that the damaged one can have promised or accepted, and has no value.
     */
    default CompletableFuture<List<RegisterRow>> damagedRegisters() {
        return CompletableFuture.completedFuture(List.of());
    }

    /**
     * Gives a damaged register this copy of its value, if a checksum proves that the row is then as it was. Completes with whether it
     * did.
     */
    default CompletableFuture<Boolean> restoreDamaged(RegisterKey key, Ballot accepted, byte[] value) {
        return CompletableFuture.completedFuture(false);
    }

    /** Replaces a damaged register by this row. Completes with false if it is not damaged, and changes nothing then. */
    default CompletableFuture<Boolean> replaceDamaged(RegisterRow row) {
        return CompletableFuture.completedFuture(false);
    }

    /** How often a call has failed since the start because a row of the tables is damaged. Cheap. */
    default long damagedRows() {
        return 0;
    }

    /** How many chunks have gone to the quarantine since the start. Cheap. */
    default long quarantinedChunks() {
        return 0;
    }

    /** Whether the store has met damage that {@link #damagedRegisters} has yet to find repaired. Cheap. */
    default boolean awaitsRepair() {
        return false;
    }

    /**
     * Marks the store with a format level, so that releases that do not know this level refuse to open it. The mark is durable when
     * the future completes. The node makes one such call at a time. It lowers the mark only while the store has nothing of the higher
     * level. A store without a mark cannot keep an older release from starting, which the other nodes then refuse.
     *
     * @param level 1 or above. A new store has level 1
     */
    default CompletableFuture<Void> markFormatLevel(int level) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Tells the store that many registers were removed for good. It should give their space back soon, even if it must copy more
     * for that than it usually would. Returns at once.
     */
    default void compact() {}

    /** The present use of the disk. Cheap. */
    Usage usage();

    /** The reason why the store refuses all calls. Empty while it works. */
    Optional<String> failed();

    /**
     * The reason why calls for the bytes of chunks fail for now, although the store has not {@link #failed}. Empty again when they
     * work. The health of the node shows it, also to callers without a key, so it must hold no secret. Cheap, and never blocks.
     */
    default Optional<String> outage() {
        return Optional.empty();
    }

    /** Finishes running work, then releases the disk. Idempotent. */
    @Override
    void close();

    /** Opens the store at each start of a node. See {@link io.keplerfs.KeplerOptions.Builder#openStore}. */
    @FunctionalInterface
    interface Factory {
        /**
         * Runs on the thread that starts the node, and may block. The node closes the store.
         *
         * @throws IOException if the store cannot be opened. The start of the node fails with it
         */
        Store open(Local local) throws IOException;
    }

    /**
     * What the node provides to its store.
     *
     * @param label name of the node
     * @param directory the data directory of the options. It may not exist yet
     * @param fsync false if the store need not survive a power cut
     * @param threads creates every thread of the store: daemons, named after the node
     * @param clusterMillis the clock for every time that the store records. It stands still while the whole cluster is stopped,
     *     so it can be days behind the clock of the machine
     */
    record Local(String label, Path directory, boolean fsync, ThreadFactory threads, LongSupplier clusterMillis) {}

    /**
     * The use of a disk, and the limits as it fills up. New files are refused first, then copies for repair. The rest is
     * reserved for metadata, above all for deletes.
     *
     * <pre>
     * free:  ... | nearly full: the trash is emptied early | new bytes are refused | copies are refused | 0
     *            ^ nearlyFullBytes                         ^ newBytesFloor         ^ reserveBytes
     * </pre>
     *
     * @param chunks number of live chunks
     * @param chunkBytes size of the live chunks in bytes
     * @param freeBytes free bytes on the disk, {@link Long#MAX_VALUE} if unlimited
     * @param totalBytes size of the disk, {@link Long#MAX_VALUE} if unlimited
     * @param registerBytes about the size of the values of registers, which hold the content of small files. A store may leave out
     *     short values, and be a few seconds behind
     * @param savedBytes the part of {@code chunkBytes} that takes no space, because chunks are compressed
     */
    record Usage(long chunks, long chunkBytes, long freeBytes, long totalBytes, long registerBytes, long savedBytes) {

        /** The chunks and the room of a disk. The {@code with} methods add the other figures. */
        public Usage(long chunks, long chunkBytes, long freeBytes, long totalBytes) {
            this(chunks, chunkBytes, freeBytes, totalBytes, 0, 0);
        }

        /** The same use, with this size of the registers. */
        public Usage withRegisterBytes(long bytes) {
            return new Usage(chunks, chunkBytes, freeBytes, totalBytes, bytes, savedBytes);
        }

        /** The same use, with so many bytes saved by compression. */
        public Usage withSavedBytes(long bytes) {
            return new Usage(chunks, chunkBytes, freeBytes, totalBytes, registerBytes, bytes);
        }

        /** Bytes that chunks and registers together take on the disk. */
        public long usedBytes() {
            return Math.max(0, chunkBytes - savedBytes) + registerBytes;
        }

        /** Reserved for the metadata: 64 MiB, which its log may need, or 1/32 of a small disk. */
        public long reserveBytes() {
            return reserveBytes(totalBytes);
        }

        /** The reserve of a disk of this size. */
        public static long reserveBytes(long totalBytes) {
            return Math.min(64L << 20, totalBytes / 32);
        }

        /** Below this no new files are accepted, so that copies of acknowledged files still find room. */
        public long newBytesFloor() {
            return 2 * reserveBytes();
        }

        /**
         * Below this the trash is emptied early: a twentieth of the disk but at most 1 GiB, and at least some large chunks,
         * above the floor.
         */
        public long nearlyFullBytes() {
            long share = Math.min(1L << 30, totalBytes / 20);
            return newBytesFloor() + Math.max(share, Math.min(16L << 20, totalBytes / 4));
        }

        /** Whether the trash should be emptied early. */
        public boolean isNearlyFull() {
            return freeBytes < nearlyFullBytes();
        }

        /** Whether there is room for so many bytes of a new file. */
        public boolean hasRoomForNew(long bytes) {
            return freeBytes - bytes >= newBytesFloor();
        }

        /** Whether new files are refused. Those that are smaller than the usual chunk may still find room. */
        public boolean isFull() {
            return !hasRoomForNew(4L << 20);
        }

        /** Whether there is room for a copy of a chunk that other nodes have. */
        public boolean hasRoomForCopy(long bytes) {
            return freeBytes - bytes >= reserveBytes();
        }
    }

    /**
     * Sums over the live chunks that {@link #compress} has examined.
     *
     * @param examinedChunks their number, whether they were compressed or not
     * @param examinedBytes their size
     * @param compressedChunks number of those that were compressed
     * @param originalBytes size of the compressed ones before compression
     * @param savedBytes by how much they have shrunk
     */
    record Compression(
            long examinedChunks, long examinedBytes, long compressedChunks, long originalBytes, long savedBytes) {
        /** No chunk was examined. */
        public static final Compression NONE = new Compression(0, 0, 0, 0, 0);
    }

    /**
     * Bytes on the disk without a live reference.
     *
     * @param trashBytes bytes in the trash
     * @param unreferencedBytes bytes of LIVE chunks without a live reference
     */
    record Space(long trashBytes, long unreferencedBytes) {}

    /** Reads the tables as they were at one moment. Valid only inside the function that gets it. */
    interface Snapshot {
        /** The register, {@link RegisterRow#untouched} if there is none. */
        RegisterRow register(RegisterKey key);

        /**
         * Registers that are {@link RegisterRow#live}, in the order of their keys' bytes, as {@link RegisterRange#shown}
         * returns them. Other registers cost nothing. Of the keys that share an entry only the first costs, and only its key is
         * read. So an owner answers a page with one call.
         */
        List<RegisterRow> registers(RegisterRange range);

        /**
         * As {@link #registers(RegisterRange)}, and {@linkplain RegisterRow#hidden hidden} registers are left out and cost nothing.
         * The default passes them one by one, and reads the first register of each folder.
         */
        default List<RegisterRow> visibleRegisters(RegisterRange range) {
            List<RegisterRow> visible = new ArrayList<>();
            String after = range.after();
            while (visible.size() < range.limit()) {
                int wanted = range.limit() - visible.size();
                List<RegisterRow> rows =
                        registers(new RegisterRange(range.bucket(), range.shards(), range.fold(), after, wanted));
                for (RegisterRow row : rows) {
                    firstVisible(range, row).ifPresent(visible::add);
                    after = range.fold().beyond(row.key().key());
                }
                if (rows.size() < wanted) {
                    break;
                }
            }
            return visible;
        }

        /** The first register that is not hidden, among those with the same entry as this listed one. */
        private Optional<RegisterRow> firstVisible(RegisterRange range, RegisterRow listed) {
            Optional<String> folder = range.fold().of(listed.key().key());
            if (!(folder.isPresent() ? register(listed.key()) : listed).hidden()) {
                return Optional.of(listed);
            }
            return folder.map(prefix -> RegisterRange.above(
                            range.bucket(),
                            range.shards(),
                            new Fold(prefix, ""),
                            listed.key().key(),
                            1))
                    .flatMap(rest -> visibleRegisters(rest).stream().findFirst())
                    .map(row -> RegisterRow.folded(row.key()));
        }

        /** The registers of one shard, without folding. */
        default List<RegisterRow> registers(
                String bucket, int shard, String prefix, @Nullable String after, int limit) {
            return registers(new RegisterRange(bucket, Set.of(shard), new Fold(prefix, ""), after, limit));
        }

        /** Registers above the cursor in the order of {@link RegisterKey}, null from the start. */
        List<RegisterRow> registersAfter(@Nullable RegisterKey cursor, int limit);

        /**
         * As {@link #register}, for a caller that needs no content. A store may spare itself reading the rest of the value, but must still
         * notice damage in all that it returns. The default reads the whole row.
         */
        default RegisterOutline outline(RegisterKey key) {
            return RegisterOutline.of(register(key));
        }

        /** The {@linkplain #outline outlines} of {@link #registersAfter}. */
        default List<RegisterOutline> outlinesAfter(@Nullable RegisterKey cursor, int limit) {
            return registersAfter(cursor, limit).stream()
                    .map(RegisterOutline::of)
                    .toList();
        }

        /**
         * Registers that were {@linkplain Transaction#setAsideRegister set aside}, above the cursor in the order of {@link RegisterKey}.
         * The cursor is null from the start. If a store keeps several rows of one register, the earlier ones have a number in the upper
         * 16 bits of their shard. The default is for stores that keep none.
         */
        default List<RegisterRow> setAsideAfter(@Nullable RegisterKey cursor, int limit) {
            return List.of();
        }

        /** Registers above the cursor that are not {@link RegisterRow#live}, mostly tombstones. Null from the start. */
        List<RegisterRow> tombstonesAfter(@Nullable RegisterKey cursor, int limit);

        /**
         * When this store got the value of a register, 0 if it has none. {@link Transaction#putRegister} stamps a row whose accepted
         * ballot changes with {@link StampedRegister#stampAt} its time. If the bucket has a stamp that is as high, it takes the
         * highest plus one. So a reader who has seen one stamp finds all later writes above it.
         */
        long stampOf(RegisterKey key);

        /**
         * The registers of a bucket with a stamp above this one, the lowest stamp first. Other registers cost nothing.
         *
         * @param limit most registers, at least 1. Further ones with the stamp of the last one come too
         */
        List<StampedRegister> stampedAfter(String bucket, long stamp, int limit);

        /** Whether there is no register at all. */
        boolean hasNoRegisters();

        /** The chunk in any state. Empty if there is none. */
        Optional<ChunkRow> chunk(ChunkId id);

        /** Whether the chunk is LIVE. */
        default boolean isLive(ChunkId id) {
            return chunk(id).filter(row -> row.state() == ChunkRow.State.LIVE).isPresent();
        }

        /** Chunks in any state above the cursor, by id. Null from the start. */
        List<ChunkRow> chunksAfter(@Nullable ChunkId cursor, int limit);

        /** The uploads that need the chunk: its live references. */
        List<Pin> pins(ChunkId id);

        /** References to the chunk, live ones first and then released ones. A chunk may have a million. */
        List<Reference> references(ChunkId id, int limit);

        /** Every reference to the chunk, as above. */
        default List<Reference> references(ChunkId id) {
            return references(id, Integer.MAX_VALUE);
        }

        /**
         * The reference of this upload to the chunk, in any state. One lookup, where a chunk may have a million other
         * references.
         */
        default Optional<Reference> reference(ChunkId id, VersionId upload) {
            return references(id).stream()
                    .filter(reference -> reference.pin().upload().equals(upload))
                    .findFirst();
        }

        /** References in any state above the cursor, by chunk, then upload. Null from the start. */
        List<Reference> referencesAfter(@Nullable Reference cursor, int limit);

        /**
         * Uploads with references in this state since this time or before. Each comes once, those with the oldest references
         * first.
         */
        List<Pin> uploadsIn(Reference.State state, long untilMillis, int limit);

        /** Whether a reference of the upload is in this state here, as far as the records still tell. */
        boolean hasReference(VersionId upload, Reference.State state);

        /**
         * Chunks for {@link #collect}: LIVE or in QUARANTINE, without a live reference since this time or before, by id above
         * the cursor.
         */
        List<ChunkRow> unreferenced(long untilMillis, @Nullable ChunkId cursor, int limit);

        /** Time since when the chunk has had no live reference. Empty if it has one, is in the trash or is not here. */
        OptionalLong unreferencedSince(ChunkId id);

        /** Time at which the hash of a live chunk was last found to be right. 0 after a read error, and if the store does not record it. */
        default long verifiedMillis(ChunkId id) {
            return 0;
        }

        /** Number of chunks in the quarantine that have a live reference. The default is for stores without damage. */
        default long damagedChunks() {
            return 0;
        }

        /** Bytes that could be freed. Scans an index. */
        Space space();

        /**
         * Tasks that are due, oldest due time first.
         *
         * @param target only tasks for this node, null for all
         */
        List<QueueRow> due(@Nullable NodeId target, long nowMillis, int limit);

        /** Tasks for this node at this priority that are due, oldest due time first. Other tasks cost nothing. */
        List<QueueRow> due(NodeId target, Priority priority, long nowMillis, int limit);

        /** Totals of all tasks, due or not, for each priority that has any. Reads every task. */
        List<Backlog> backlog();

        /** As {@link #backlog}, for the tasks of one kind. Only people read it, so a store may count all tasks. */
        default List<Backlog> backlogOf(String kind) {
            return backlog();
        }

        /** Number of tasks, due or not. */
        long queued();

        /** The nodes for which there are tasks, due or not. One lookup for each. */
        Set<NodeId> queuedTargets();

        /** Whether there is a task of this kind, due or not. One lookup. */
        boolean isQueued(String kind);

        /** The task with the same kind, id and target. */
        Optional<QueueRow> task(QueueRow like);

        /** Number of tasks that copy a chunk to one of these nodes, due or not. Stops counting at {@code most}. */
        long copiesQueued(Set<NodeId> targets, long most);

        /** Pending writes of one register, oldest first. */
        List<PendingWriteRow> pendingWrites(RegisterKey key);

        /** Pending writes of a bucket, or of all buckets if null, by key. */
        List<PendingWriteRow> pendingWrites(@Nullable String bucket);

        /**
         * The first registers of a range that have pending writes, in the order of their keys' bytes. It folds none. The default
         * reads all pending writes of the bucket.
         */
        default List<RegisterKey> pendingKeys(RegisterRange range) {
            return range.firstOf(pendingWrites(range.bucket()).stream().map(PendingWriteRow::key));
        }

        /**
         * Registers with pending writes above the cursor, in the order of {@link RegisterKey}. Null from the start. The default reads
         * all pending writes.
         */
        default List<RegisterKey> pendingKeysAfter(@Nullable RegisterKey cursor, int limit) {
            return pendingWrites((String) null).stream()
                    .map(PendingWriteRow::key)
                    .filter(key -> cursor == null || key.compareTo(cursor) > 0)
                    .distinct()
                    .limit(limit)
                    .toList();
        }

        /** The members that the node knew last. */
        List<MemberInfo> peers();

        /**
         * Sums of the digests of all items in each partition, as they are in this snapshot. Partitions with a sum of zero are
         * left out.
         *
         * @param fromPartition first partition, from 0
         * @param toPartition end, exclusive, at most {@link DigestCell#PARTITIONS}
         */
        SortedMap<Integer, Digest> digests(DigestKind kind, int fromPartition, int toPartition);

        /**
         * The sums of one partition's {@link DigestCell#PER_PARTITION} cells, by number. Together they are the sum of the
         * partition.
         */
        List<Digest> digestCells(DigestKind kind, int partition);

        /** The registers that a cell counts. Takes time in proportion to the cell. */
        List<AcceptedBallot> registersIn(DigestCell cell);

        /** The live references of a cell, by chunk and upload. They begin above a cursor of that cell, null from the start. */
        List<Reference> referencesIn(DigestCell cell, @Nullable Reference cursor, int limit);

        /** A small named value, such as the clock's high-water mark. Empty if it was never put. */
        Optional<byte[]> setting(String name);
    }

    /** A {@link Snapshot} that sees its own changes. */
    interface Transaction extends Snapshot {
        /** Inserts or replaces by key. */
        void putRegister(RegisterRow row);

        /** Sets the {@linkplain #stampOf stamp} of a register that exists, for example to the one that its former owner gave it. */
        void restamp(RegisterKey key, long stamp);

        /** Removes the register, if there is one. */
        void removeRegister(RegisterKey key);

        /** Removes the register from every query, if there is one. A store on disk keeps the row elsewhere for operators, until {@link #purgeSetAside}. */
        void setAsideRegister(RegisterKey key);

        /**
         * Replaces the {@link RegisterRow#memory} of a row that is set aside, if the row still has this accepted ballot. The default is
         * for stores that keep none.
         *
         * @param key as {@link #setAsideAfter} has returned it
         */
        default void markSetAside(RegisterKey key, Ballot accepted, byte[] mark) {}

        /**
         * Deletes rows that were set aside. Their age counts from the first call after the last of them was set aside. Of many it
         * deletes only some, so call it until none is left. The default is for stores that keep none.
         *
         * @param keptFor the age at which they are deleted
         * @param olderReleases whether rows that only releases without this method have set aside are deleted at any age
         * @return number of deleted rows
         */
        default int purgeSetAside(Duration keptFor, boolean olderReleases) {
            return 0;
        }

        /**
         * Records the reference as INTENT, unless this chunk and upload have one in any state.
         *
         * @return true if the chunk is LIVE here. Its row does not prove that its bytes are whole, see {@link Store#isWhole}
         */
        boolean pin(ChunkId chunk, Pin pin);

        /**
         * Records a reference that another owner has. Like {@link #pin}, but an INTENT here becomes a REF if it is a REF there.
         */
        void copyReference(Reference reference);

        /**
         * Records that the upload was committed: its live references become REF. An upload may have a million references, so
         * the caller uses several transactions, and others get their turn between them.
         *
         * @param after what the call before has returned, null at the start
         * @param limit most references to change
         * @return the last chunk of this call. Empty if no references are left
         */
        Optional<ChunkId> confirm(VersionId upload, @Nullable ChunkId after, int limit);

        /**
         * Releases live references of the upload. As with {@link #confirm}, the caller uses several transactions.
         *
         * @param limit most references to release
         * @return the chunks of these references. Fewer than the limit if no references are left
         */
        List<ChunkId> release(VersionId upload, int limit);

        /**
         * Removes references to a chunk that this node no longer owns.
         *
         * @return number of removed references, at most {@code limit}
         */
        int removeReferences(ChunkId chunk, int limit);

        /**
         * Removes records of references that were released at this time or before.
         *
         * @return number of removed records, at most {@code limit}
         */
        int removeDroppedReferences(long untilMillis, int limit);

        /** Inserts or replaces by (kind, id, target). */
        void enqueue(QueueRow task);

        /** Removes a task. Nothing happens if there is none. */
        void dequeue(String kind, byte[] id, NodeId target);

        /**
         * Removes all tasks, due or not, except those for these nodes.
         *
         * @return number of removed tasks, at most {@code limit}
         */
        int dequeueAllBut(Set<NodeId> targets, int limit);

        /** Makes every task that is due later due at this time. */
        void makeAllDue(long nowMillis);

        /** Inserts or replaces by (key, id). */
        void putPendingWrite(PendingWriteRow intent);

        /** Removes a pending write. Nothing happens if there is none. */
        void removePendingWrite(RegisterKey key, VersionId id);

        /** Inserts or replaces by id. */
        void putPeer(MemberInfo peer);

        /**
         * Recounts the sum of one cell, and the sum of its partition from its cells. Only damage makes this necessary. The
         * cells of a partition can be recounted in any order while other transactions write. Each cell is right from its turn
         * on, and the partition after the last one. Takes time in proportion to the cell, so use one transaction for each.
         *
         * @return whether one of the two sums was wrong
         */
        boolean recountDigests(DigestCell cell);

        /** Inserts or replaces by name. */
        void putSetting(String name, byte[] value);
    }
}
