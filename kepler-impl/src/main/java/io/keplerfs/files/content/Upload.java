package io.keplerfs.files.content;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.base.Throwables;
import com.google.common.collect.Lists;
import io.keplerfs.CorruptFileException;
import io.keplerfs.Durability;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.cluster.replication.ChunkWrite;
import io.keplerfs.cluster.replication.HashedChunk;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.replication.StoredChunkPins;
import io.keplerfs.cluster.replication.UploadReleasedException;
import io.keplerfs.cluster.view.LaterStages;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Pins the chunks of one write at their owners, and remembers which owners lack which chunk. The chunks come from a {@link
 * StreamChunker} or a {@link io.keplerfs.files.write.Join}. Confined to the loop.
 *
 * <p>A chunk goes to its owners again if they have changed. See docs/internals/protocol.md#receipts.
 */
public final class Upload {
    /** Most chunks in memory for which a last copy is still awaited. */
    private static final int MOST_PENDING = 1000;

    private static final long NO_CHUNK = Long.MAX_VALUE;

    private final NodeContext node;
    private final Loop loop;
    private final Pin pin;
    private final PutOptions options;
    private final List<CompletableFuture<Void>> senders = new ArrayList<>();
    private final List<PendingCopy> pending = new ArrayList<>();
    private final Set<NodeId> hintedOwners = new TreeSet<>();
    private final Set<NodeId> owners = new TreeSet<>();
    /** Every node that may have a reference, also of chunks that never became durable. */
    private final Set<NodeId> asked = new TreeSet<>();

    private CompletableFuture<Void> hintsDurable = completedFuture(null);
    private int fewestCopies = Integer.MAX_VALUE;

    /** Rises above that of the options if a fast write cannot stay on this node. */
    private Durability durability;

    /** The earliest stage in which a chunk was last stored. */
    private volatile long firstStage = NO_CHUNK;

    private record PendingCopy(ChunkRef chunk, ChunkWrite write) {}

    public Upload(NodeContext node, Pin pin, PutOptions options) {
        this.node = node;
        this.loop = node.loop();
        this.pin = pin;
        this.options = options;
        this.durability = options.durability();
    }

    /** Stores a stream to its end. Thread-safe. */
    public CompletableFuture<Manifest> store(UploadSource source) {
        return new StreamChunker(node, this, source, HashedChunk::of).store();
    }

    /** Stores one chunk. Completes when it is durable. Thread-safe. */
    public CompletableFuture<ChunkRef> store(ByteBuffer bytes) {
        return CompletableFuture.supplyAsync(
                        () -> HashedChunk.of(bytes), node.workers().hashing())
                .thenCompose(chunk -> store(chunk, bytes));
    }

    /** The same for the bytes of a known chunk, which this node has not hashed. Its owners hash them. */
    public CompletableFuture<ChunkRef> store(ChunkRef chunk, ByteBuffer bytes) {
        return store(HashedChunk.withoutCrc(chunk.id()), bytes);
    }

    private CompletableFuture<ChunkRef> store(HashedChunk hashed, ByteBuffer bytes) {
        ChunkRef chunk = new ChunkRef(hashed.id(), bytes.remaining());
        return completedFuture(hashed)
                .thenComposeAsync(
                        same -> send(completedFuture(same), bytes)
                                .thenCompose(write -> write.durable().thenRun(() -> note(chunk, write))),
                        loop::execute)
                .thenApply(noted -> chunk);
    }

    /** Sends a chunk to its owners once it is hashed. The caller passes it to {@link #note} when it is durable. */
    CompletableFuture<ChunkWrite> send(CompletableFuture<HashedChunk> hashed, ByteBuffer bytes) {
        CompletableFuture<ChunkWrite> write = hashed.thenCompose(chunk -> write(chunk, bytes));
        senders.removeIf(CompletableFuture::isDone);
        senders.add(write.thenCompose(ChunkWrite::finished).handle((done, failure) -> null));
        return write;
    }

    /** Completes with the last attempt, when that is durable or has failed. */
    private CompletableFuture<ChunkWrite> write(HashedChunk chunk, ByteBuffer bytes) {
        int fullBytes = node.uploadBuffers().sizeBytes();
        return withOwnership(ownership -> {
            ChunkWrite write = noteAsked(node.chunkWriter().write(chunk, bytes, fullBytes, pin, durability, ownership));
            return write.durable()
                    .thenApply(enough -> write)
                    .exceptionallyCompose(failure -> hasMoved(ownership, write.lacking(), write.isOutdated())
                            .thenCompose(moved -> moved
                                    ? write(chunk, bytes).thenApply(again -> again.replacing(write))
                                    : completedFuture(write))
                            .exceptionally(withoutView -> write));
        });
    }

    /** @param isCertain whether a node has answered from a later stage */
    private CompletableFuture<Boolean> hasMoved(Ownership used, Set<NodeId> lacking, boolean isCertain) {
        return durability == Durability.FAST
                ? completedFuture(false)
                : new LaterStages(loop, node.rpc(), node.views())
                        .follow(used, lacking, isCertain ? options.timeout() : Duration.ZERO);
    }

    /** Pins chunks that the cluster has already. Completes with those that too few of their owners hold. Thread-safe. */
    public CompletableFuture<List<ChunkRef>> pinStored(List<ChunkRef> chunks) {
        return withOwnership(ownership -> new StoredChunkPins(loop, node.rpc())
                .pin(chunks, pin, durability, ownership)
                .thenCompose(writes -> {
                    List<ChunkRef> others = noteDurable(chunks, writes);
                    if (others.isEmpty()) {
                        return completedFuture(others);
                    }
                    Set<NodeId> lacking = Objects.requireNonNull(
                                    writes.get(others.get(0).id()))
                            .lacking();
                    return hasMoved(ownership, lacking, false)
                            .thenCompose(moved -> moved ? pinStored(others) : completedFuture(others));
                }));
    }

    private List<ChunkRef> noteDurable(List<ChunkRef> chunks, Map<ChunkId, ChunkWrite> writes) {
        List<ChunkRef> others = new ArrayList<>();
        for (ChunkRef chunk : new LinkedHashSet<>(chunks)) {
            ChunkWrite write = noteAsked(Objects.requireNonNull(writes.get(chunk.id())));
            if (write.durable().isDone()) {
                note(chunk, write);
            } else {
                others.add(chunk);
            }
        }
        return others;
    }

    private ChunkWrite noteAsked(ChunkWrite write) {
        asked.addAll(write.acked());
        asked.addAll(write.lacking());
        return write;
    }

    private <T> CompletableFuture<T> withOwnership(Function<Ownership, CompletableFuture<T>> request) {
        return node.views().awaitOwnership(options.timeout()).thenComposeAsync(request, loop::execute);
    }

    /**
     * Stores all chunks at their present owners if the stage has changed since the first one. Otherwise it is done at once.
     * Thread-safe.
     */
    public CompletableFuture<Void> followOwners(Manifest manifest) {
        return isInFirstStage() ? completedFuture(null) : withOwnership(now -> storeAgain(manifest, now));
    }

    private boolean isInFirstStage() {
        return firstStage == NO_CHUNK
                || node.views()
                        .ownership()
                        .filter(now -> now.stage() == firstStage)
                        .isPresent();
    }

    /** The same after the commit, with hints. An upload that was released meanwhile belongs to a replaced version. Thread-safe. */
    CompletableFuture<Void> followOwnersAfterCommit(Manifest manifest) {
        return isInFirstStage()
                ? completedFuture(null)
                : followOwners(manifest)
                        .thenRunAsync(this::hintLacking, loop::execute)
                        .exceptionallyCompose(
                                failure -> Throwables.getRootCause(failure) instanceof UploadReleasedException
                                        ? completedFuture(null)
                                        : failedFuture(failure));
    }

    /** Stores the chunks of a fast write at a majority of their owners. Thread-safe. */
    public CompletableFuture<Void> raiseToQuorum(Manifest manifest) {
        return withOwnership(now -> {
            durability = Durability.QUORUM;
            return storeAgain(manifest, now);
        });
    }

    /** One pass is enough, however the view changes meanwhile. Repair moves every chunk whose receipts have counted. */
    private CompletableFuture<Void> storeAgain(Manifest manifest, Ownership now) {
        pending.clear();
        fewestCopies = Integer.MAX_VALUE;
        return new ChunkOffsets(
                        node.chunkReader(), manifest, pin, GetOptions.defaults().withTimeout(options.timeout()))
                .forAll(chunks -> loop.forEach(
                        Lists.partition(chunks, StoredChunkPins.MOST_CHUNKS),
                        some -> pinStored(some).thenCompose(tooFewCopies -> loop.forEach(tooFewCopies, this::copy))))
                .thenRun(() -> firstStage = now.stage())
                .exceptionallyCompose(Futures.translate(
                        CorruptFileException.class,
                        lost -> new UnavailableException(
                                "the members have changed during the upload, and a chunk was lost with them: "
                                        + lost.getMessage(),
                                lost)));
    }

    private CompletableFuture<ChunkRef> copy(ChunkRef chunk) {
        return node.uploadBuffers()
                .inTurn(
                        loop,
                        options.timeout(),
                        () -> node.chunkReader()
                                .read(chunk, pin, 0, chunk.sizeBytes(), true, options.timeout())
                                .thenApplyAsync(
                                        LentBuffer::copyAndRelease,
                                        node.workers().hashing())
                                .thenCompose(bytes -> store(chunk, bytes)));
    }

    /** Records which owners have a durable chunk. */
    void note(ChunkRef chunk, ChunkWrite write) {
        Set<NodeId> acked = write.acked();
        firstStage = Math.min(firstStage, write.stage());
        owners.addAll(acked);
        owners.addAll(write.lacking());
        fewestCopies = Math.min(fewestCopies, acked.size());
        if (!write.lacking().isEmpty()) {
            pending.add(new PendingCopy(chunk, write));
        }
        if (pending.size() >= MOST_PENDING) {
            flushPending();
        }
    }

    /**
     * Queues hints for the chunks that slow owners still lack, so that the list stays short for files of any size. Most slow
     * owners have caught up before. If the upload is abandoned later, its references are released at these owners too.
     */
    private void flushPending() {
        pending.removeIf(copy -> copy.write().lacking().isEmpty());
        if (pending.size() >= MOST_PENDING / 2) {
            queue(hintsFor(pending));
            pending.clear();
        }
    }

    private CompletableFuture<Void> queue(List<QueueRow> tasks) {
        hintsDurable = CompletableFuture.allOf(
                hintsDurable, node.disk().durableUnlessDiskHangs(node.queue().add(tasks)));
        tasks.stream().map(QueueRow::target).forEach(hintedOwners::add);
        asked.addAll(hintedOwners);
        return hintsDurable;
    }

    private List<QueueRow> hintsFor(List<PendingCopy> copies) {
        List<QueueRow> tasks = new ArrayList<>();
        for (PendingCopy copy : copies) {
            Set<NodeId> lacking = copy.write().lacking();
            int have = copy.write().acked().size();
            Priority priority = Priority.ofCopiesLeft(have, have + lacking.size());
            tasks.addAll(node.chunkHandoff().hints(copy.chunk(), pin, lacking, priority, "slow or down at upload"));
        }
        return tasks;
    }

    /** The owners that may still lack a chunk. */
    public Set<NodeId> lackingOwners() {
        Set<NodeId> lacking = new TreeSet<>(hintedOwners);
        pending.forEach(copy -> lacking.addAll(copy.write().lacking()));
        return lacking;
    }

    /**
     * Begins to queue hints for the owners that lack a chunk. An owner that is still storing it gets a hint only if it fails or
     * stays slow, and nobody waits for that hint. Nearly every put has such an owner.
     */
    void hintLacking() {
        List<PendingCopy> missed = new ArrayList<>();
        for (PendingCopy copy : pending) {
            ChunkWrite write = copy.write();
            if (write.awaited().isDone() || !write.lacking().stream().allMatch(node.rpc()::reachable)) {
                missed.add(copy);
            } else {
                write.awaited().thenRun(() -> node.queue().add(hintsFor(List.of(copy))));
            }
        }
        queue(hintsFor(missed));
    }

    /** Completes when the hints of {@link #hintLacking} are durable, and those for new owners. Thread-safe. */
    CompletableFuture<Void> awaitHints(Manifest manifest) {
        return hintNewOwners(manifest).thenComposeAsync(hinted -> hintsDurable, loop::execute);
    }

    /**
     * Completes with the hints for the transaction that stores a fast write, when all others are durable. That transaction must
     * stay short. Thread-safe.
     */
    public CompletableFuture<List<QueueRow>> hintsOfFastWrite(Manifest manifest) {
        return awaitHints(manifest)
                .thenComposeAsync(
                        durable -> {
                            List<QueueRow> last = hintsFor(pending);
                            return last.size() > ReplicationQueue.ADDED_TOGETHER
                                    ? queue(last).thenApply(queued -> List.<QueueRow>of())
                                    : completedFuture(last);
                        },
                        loop::execute);
    }

    /** If ownership has moved since the first chunk, every new owner gets a hint for every chunk. */
    private CompletableFuture<Void> hintNewOwners(Manifest manifest) {
        return node.views()
                .ownership()
                .filter(now -> firstStage != NO_CHUNK && now.stage() != firstStage)
                .map(now -> new ChunkOffsets(node.chunkReader(), manifest, pin, GetOptions.defaults())
                        .hintAll(
                                node.chunkHandoff(),
                                now,
                                Priority.MOVE,
                                "ownership moved during the upload",
                                this::queue))
                .orElseGet(() -> completedFuture(null));
    }

    public Pin pin() {
        return pin;
    }

    public PutOptions options() {
        return options;
    }

    public Set<NodeId> owners() {
        return owners;
    }

    /** Number of fsynced copies of the chunk that has the fewest. */
    public int fewestCopies() {
        return fewestCopies;
    }

    /** The upload will never be committed. Releases its references as soon as no chunk is under way any more. Thread-safe. */
    void abandon() {
        loop.execute(() ->
                loop.when(CompletableFuture.allOf(senders.toArray(CompletableFuture[]::new)), (sent, never) -> {
                    // A fast write is stored here, whether this node is an owner or not.
                    asked.add(node.rpc().self());
                    node.chunkHandoff().release(pin.upload(), asked);
                }));
    }
}
