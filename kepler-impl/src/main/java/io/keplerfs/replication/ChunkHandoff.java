package io.keplerfs.replication;

import io.keplerfs.CorruptFileException;
import io.keplerfs.loop.CompletionFailures;
import io.keplerfs.loop.Loop;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import io.keplerfs.view.Views;
import io.keplerfs.wire.LentBuffer;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Brings chunks to owners that lack them, and has references released, by durable tasks. Thread-safe.
 *
 * <pre>
 * queue task "chunk"   id: chunk | uint size | pin   store this chunk at the target, from any good copy
 * queue task "move"    id: chunk | uint size | pin   the same, unless this node has released the reference meanwhile
 * queue task "spare"   id: chunk | uint size | pin   the same, in case the node that should send the chunk fails
 * queue task "unpin"   id: uuid upload               the target releases every reference of an upload that no version needs
 * </pre>
 */
public final class ChunkHandoff {
    public static final String CHUNK = "chunk";
    public static final String MOVE = "move";
    private static final String SPARE = "spare";
    private static final String UNPIN = "unpin";

    /** Longest time for the fetch or the put of a chunk. A chunk of the default size then moves at 35 kB per second. */
    static final Duration LONGEST_STEP = Duration.ofMinutes(2);

    private final Loop loop;
    private final Store store;
    private final ReplicationQueue queue;
    private final Views views;
    private final ChunkClient client;
    private final ReferenceClient references;
    private final Bandwidth bandwidth;
    private final ChunkFetcher fetcher;
    private final CopyRates rates = new CopyRates();

    /** @param bandwidth shared by everything that copies chunks of this node in the background */
    public ChunkHandoff(Loop loop, Rpc rpc, Store store, ReplicationQueue queue, Views views, Bandwidth bandwidth) {
        this.loop = loop;
        this.store = store;
        this.queue = queue;
        this.views = views;
        this.client = new ChunkClient(rpc);
        this.references = new ReferenceClient(loop, rpc);
        this.bandwidth = bandwidth;
        this.fetcher = new ChunkFetcher(loop, rpc, this, bandwidth);
        queue.handleWithoutTimeout(CHUNK, this::deliverChunk);
        queue.handleWithoutTimeout(MOVE, this::deliverMove);
        queue.handleWithoutTimeout(SPARE, this::deliverMove);
        queue.handle(UNPIN, task -> references.release(upload(task), task.target()));
        // Tasks of earlier versions.
        queue.handle("retire", task -> CompletableFuture.completedFuture(null));
        queue.markOptional(SPARE, UNPIN, "retire");
    }

    /** Reads chunks, and gives hints for missing copies. */
    public ChunkFetcher fetcher() {
        return fetcher;
    }

    /** Records durably that these owners lack the chunk. */
    public CompletableFuture<Void> hint(ChunkRef chunk, Pin pin, Collection<NodeId> owners, String reason) {
        return hint(chunk, pin, owners, Priority.UNDER_REPLICATED, reason);
    }

    /** As above, with a known urgency. */
    public CompletableFuture<Void> hint(
            ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, String reason) {
        return queue.add(hints(chunk, pin, owners, priority, reason));
    }

    /**
     * As {@link #hint}, but does nothing while the queue is {@linkplain ReplicationQueue#LONG_QUEUE long}. For callers that
     * look for missing copies again later.
     */
    public CompletableFuture<Void> hintUnlessQueueIsLong(
            ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, String reason) {
        return queue.isLong() ? CompletableFuture.completedFuture(null) : hint(chunk, pin, owners, priority, reason);
    }

    /** Records the reference durably at the node, and completes with whether the node has the bytes. */
    public CompletableFuture<Boolean> pin(NodeId node, ChunkRef chunk, Pin pin) {
        return client.pin(node, chunk, pin, false)
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof NoRoomException
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure));
    }

    /** The tasks of {@link #hint}, for a caller that adds several at once. */
    public List<QueueRow> hints(ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, String reason) {
        return tasks(CHUNK, chunk, pin, owners, priority, reason);
    }

    /**
     * Tasks that bring a chunk of this disk to its new owners.
     *
     * @param delay time in which another node should do the same. Zero if this node is the one that should
     */
    public List<QueueRow> rebalanceHints(
            ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, Duration delay) {
        return tasks(delay.isZero() ? MOVE : SPARE, chunk, pin, owners, priority, "rebalance").stream()
                .map(task -> task.delayedBy(delay))
                .toList();
    }

    /**
     * Runs the tasks now that wait in case another node fails to send a chunk. That node may lack the chunk itself.
     *
     * @return false if there are none
     */
    public CompletableFuture<Boolean> hurrySpares() {
        return store.read(tables -> tables.isQueued(SPARE)).thenApply(queued -> {
            if (queued) {
                loop.execute(queue::retryNow);
            }
            return queued;
        });
    }

    /** Whether tasks of {@link #rebalanceHints} are queued. */
    public static boolean isRebalancing(Store.Snapshot tables) {
        return tables.isQueued(MOVE) || tables.isQueued(SPARE);
    }

    /** The rate at which each node has got copies from this one in the last seconds. */
    public Map<NodeId, Long> bytesPerSecond() {
        return rates.bytesPerSecond(loop.nanoTime());
    }

    private List<QueueRow> tasks(
            String kind, ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, String reason) {
        WireWriter id = new WireWriter().chunk(chunk.id()).uint(chunk.sizeBytes());
        ChunkMessages.write(id, pin);
        List<QueueRow> tasks = new ArrayList<>();
        owners.forEach(owner ->
                tasks.add(queue.task(kind, id.toBytes(), owner, epoch(), reason).copying(priority, chunk.sizeBytes())));
        return tasks;
    }

    /** The chunk of a task from {@link #hints}. */
    public static ChunkId chunkOf(QueueRow hint) {
        return new WireReader(hint.id()).chunk();
    }

    private static VersionId upload(QueueRow task) {
        return new WireReader(task.id()).version();
    }

    /**
     * Has these nodes release every reference of the upload. A node that does not answer gets a task. The upload must be certain
     * never to be committed, or to be replaced for good.
     */
    public CompletableFuture<Void> release(VersionId upload, Collection<NodeId> nodes) {
        byte[] id = new WireWriter().version(upload).toBytes();
        return CompletableFuture.allOf(nodes.stream()
                .map(node -> references
                        .release(upload, node)
                        .exceptionallyCompose(silent -> queue.add(
                                List.of(queue.task(UNPIN, id, node, epoch(), "no version needs this upload")))))
                .toArray(CompletableFuture[]::new));
    }

    /** Confirms uploads, and asks about them. */
    public ReferenceClient references() {
        return references;
    }

    private long epoch() {
        return views.ownership().map(ownership -> ownership.newest().epoch()).orElse(0L);
    }

    /** If the upload was released meanwhile, its chunk needs no new owners and may be gone everywhere. */
    private CompletableFuture<Void> deliverMove(QueueRow task) {
        WireReader id = new WireReader(task.id());
        ChunkId chunk = id.chunk();
        id.uint();
        Pin pin = ChunkMessages.readPin(id);
        return store.read(tables -> tables.pins(chunk).contains(pin))
                .thenCompose(still -> still ? deliver(task) : CompletableFuture.completedFuture(null));
    }

    /** A target that was away when the upload was released would not know, and keep the chunk. */
    private CompletableFuture<Void> deliverChunk(QueueRow task) {
        WireReader id = new WireReader(task.id());
        id.chunk();
        id.uint();
        VersionId upload = ChunkMessages.readPin(id).upload();
        return store.read(tables -> tables.hasReference(upload, Reference.State.DROPPED))
                .thenCompose(released -> released ? CompletableFuture.completedFuture(null) : deliver(task));
    }

    private CompletableFuture<Void> deliver(QueueRow task) {
        WireReader id = new WireReader(task.id());
        ChunkRef chunk = new ChunkRef(id.chunk(), id.uint());
        Pin pin = ChunkMessages.readPin(id);
        return client.pin(task.target(), chunk, pin, false)
                .thenCompose(have -> have ? CompletableFuture.<Void>completedFuture(null) : send(task, chunk, pin))
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof UploadReleasedException
                        // Only the owners were told, and this node may be none.
                        ? references.release(pin.upload(), store.nodeId())
                        : CompletableFuture.failedFuture(failure));
    }

    /**
     * Done without a copy if every other node answers that it has none. The file was probably deleted while the target was away. If a
     * copy turns up later, anti-entropy notices that the target lacks it.
     *
     * <p>The bandwidth is taken after the fetch. Otherwise a chunk whose sources are away would cost the others their turn.
     */
    private CompletableFuture<Void> send(QueueRow task, ChunkRef chunk, Pin pin) {
        return views.ownership()
                .map(ownership -> withTimeout("the fetch", fetcher.fetchForCopy(chunk, pin, task.target(), ownership)))
                .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("no view yet")))
                .thenCompose(bytes -> awaitBandwidth(task, chunk).thenApply(permitted -> bytes))
                .thenCompose(bytes -> withTimeout("the put", putAndRelease(task.target(), chunk, bytes)))
                .thenRun(() -> rates.sent(task.target(), chunk.sizeBytes(), loop.nanoTime()))
                .exceptionallyCompose(failure -> CompletionFailures.unwrap(failure) instanceof CorruptFileException
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new CopyFailedException(chunk, task.target(), failure)));
    }

    /** Returns a copy of the future, because the call still reads the buffer after a timeout has ended that copy. */
    private CompletableFuture<Void> putAndRelease(NodeId target, ChunkRef chunk, LentBuffer buffer) {
        return client.put(target, chunk.id(), buffer.bytes())
                .whenComplete((done, failure) -> buffer.release())
                .copy();
    }

    private <T> CompletableFuture<T> withTimeout(String what, CompletableFuture<T> step) {
        return loop.withTimeout(LONGEST_STEP, what, step);
    }

    private CompletableFuture<Void> awaitBandwidth(QueueRow task, ChunkRef chunk) {
        CompletableFuture<Void> permitted = new CompletableFuture<>();
        loop.execute(() -> bandwidth.take(task.priority(), chunk.sizeBytes()).thenAccept(permitted::complete));
        return permitted;
    }
}
