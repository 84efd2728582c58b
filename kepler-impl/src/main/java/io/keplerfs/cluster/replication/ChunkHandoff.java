package io.keplerfs.cluster.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.CorruptFileException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.PeerLatencies;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Brings chunks to owners that lack them, and has references released, by durable tasks. Thread-safe.
 *
 * <pre>
 * queue task "chunk"   id: chunk | uint size | pin   store this chunk at the target, from any good copy
 * queue task "move"    id: chunk | uint size         the same for a new owner, while this node knows any reference to the chunk
 * queue task "unpin"   id: uuid upload               the target releases every reference of an upload that no version needs
 * </pre>
 */
public final class ChunkHandoff {
    public static final String CHUNK = "chunk";
    public static final String MOVE = "move";

    /** Registers up to this size are repaired without regard to the bandwidth limit: tombstones, leases and short manifests. */
    public static final int UNLIMITED_VALUE_BYTES = 512;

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
    private final CopyRates sent = new CopyRates();
    private final CopyRates fetched = new CopyRates();

    private Runnable lostChunkListener = () -> {};

    /** @param bandwidth shared by everything that copies chunks of this node in the background */
    public ChunkHandoff(Loop loop, Rpc rpc, Store store, ReplicationQueue queue, Views views, Bandwidth bandwidth) {
        this.loop = loop;
        this.store = store;
        this.queue = queue;
        this.views = views;
        this.client = new ChunkClient(rpc);
        this.references = new ReferenceClient(loop, rpc);
        this.bandwidth = bandwidth;
        this.fetcher = new ChunkFetcher(loop, rpc, views, this, bandwidth, new PeerLatencies(loop, rpc, Lane.BULK));
        queue.handleWithoutTimeout(CHUNK, this::deliverChunk);
        queue.handleWithoutTimeout(MOVE, this::deliverMove);

        queue.handle(UNPIN, task -> references.release(new WireReader(task.id()).version(), task.target()));
        // Tasks of earlier versions.
        queue.handle("retire", task -> completedFuture(null));
        queue.handle("spare", task -> completedFuture(null));
        queue.markOptional("spare", UNPIN, "retire");
    }

    /** Reads chunks, and gives hints for missing copies. */
    public ChunkFetcher fetcher() {
        return fetcher;
    }

    /** Sets who hears that a chunk was found on no node. Call it on the loop, where the listener runs too. */
    public void onLostChunk(Runnable listener) {
        lostChunkListener = listener;
    }

    /** Tells the listener that every member has answered that it lacks some chunk. A file may or may not need that chunk. */
    public void reportLostChunk() {
        loop.execute(() -> lostChunkListener.run());
    }

    /** Records durably that these owners lack the chunk. */
    public CompletableFuture<Void> hint(ChunkRef chunk, Pin pin, Collection<NodeId> owners, String reason) {
        return queue.add(hints(chunk, pin, owners, Priority.UNDER_REPLICATED, reason));
    }

    /**
     * As {@link #hint}, but does nothing while the queue is {@linkplain ReplicationQueue#LONG_QUEUE long}. For callers that
     * look for missing copies again later.
     */
    public CompletableFuture<Void> hintUnlessQueueIsLong(
            ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, String reason) {
        return queue.counts().isLong() ? completedFuture(null) : queue.add(hints(chunk, pin, owners, priority, reason));
    }

    /** The tasks of {@link #hint}, for a caller that adds several at once. */
    public List<QueueRow> hints(ChunkRef chunk, Pin pin, Collection<NodeId> owners, Priority priority, String reason) {
        WireWriter out = new WireWriter().chunk(chunk.id()).uint(chunk.sizeBytes());
        byte[] id = out.pin(pin).toBytes();
        return owners.stream()
                .map(owner -> queue.task(CHUNK, id, owner, epoch(), reason).copying(priority, chunk.sizeBytes()))
                .toList();
    }

    /** The task that brings a chunk to its new owner. There is one for a chunk, however many references it has. */
    public QueueRow move(ChunkRef chunk, NodeId owner, Priority priority) {
        byte[] id = new WireWriter().chunk(chunk.id()).uint(chunk.sizeBytes()).toBytes();
        return queue.task(MOVE, id, owner, epoch(), "rebalance").copying(priority, chunk.sizeBytes());
    }

    /** The rate at which each node has got copies from this one in the last seconds. */
    public Map<NodeId, Long> bytesPerSecondTo() {
        return sent.bytesPerSecond(loop.nanoTime());
    }

    /** The rate at which this node has fetched copies for itself from each node. */
    public Map<NodeId, Long> bytesPerSecondFrom() {
        return fetched.bytesPerSecond(loop.nanoTime());
    }

    /** Completes when so many bytes of registers may come from that node. Small files share the limit with chunks. Call it on the loop. */
    public CompletableFuture<Void> turnToFetch(NodeId source, long bytes) {
        return bandwidth
                .take(Priority.UNDER_REPLICATED, bytes)
                .thenRun(() -> fetched.add(source, bytes, loop.nanoTime()));
    }

    /** As {@link #turnToFetch}, for registers that go to that node. */
    public CompletableFuture<Void> turnToSend(NodeId target, long bytes) {
        return bandwidth.take(Priority.UNDER_REPLICATED, bytes).thenRun(() -> sent.add(target, bytes, loop.nanoTime()));
    }

    /** The bandwidth limit. Thread-safe. */
    public long limitBytesPerSecond() {
        return bandwidth.bytesPerSecond();
    }

    /** The chunk of a task from {@link #hints}. */
    public static ChunkId chunkOf(QueueRow hint) {
        return new WireReader(hint.id()).chunk();
    }

    /**
     * Has these nodes release every reference of the upload. A node that does not answer gets a task. The upload must be certain
     * never to be committed, or to be replaced for good.
     */
    public CompletableFuture<Void> release(VersionId upload, Collection<NodeId> nodes) {
        byte[] id = new WireWriter().version(upload).toBytes();
        return Futures.all(nodes, node -> {
            QueueRow task = queue.task(UNPIN, id, node, epoch(), "no version needs this upload");
            return references.release(upload, node).exceptionallyCompose(silent -> queue.add(List.of(task)));
        });
    }

    /** Confirms uploads, and asks about them. */
    public ReferenceClient references() {
        return references;
    }

    private long epoch() {
        return views.ownership().map(ownership -> ownership.newest().epoch()).orElse(0L);
    }

    /** Meanwhile the chunk may have been released and be gone everywhere, or ownership may have moved on. */
    private CompletableFuture<Void> deliverMove(QueueRow task) {
        WireReader id = new WireReader(task.id());
        ChunkRef chunk = new ChunkRef(id.chunk(), id.uint());
        boolean owns = views.ownership()
                .map(now -> now.current().ring())
                .map(ring -> ring.owners(ring.partitionOf(chunk.id())).contains(task.target()))
                .orElse(true);
        return store.read(tables -> tables.references(chunk.id(), 1))
                .thenCompose(first -> owns && !first.isEmpty() && first.get(0).isLive()
                        ? deliver(task, chunk, first.get(0).pin())
                        : completedFuture(null));
    }

    /** A target that was away when the upload was released would not know, and keep the chunk. */
    private CompletableFuture<Void> deliverChunk(QueueRow task) {
        WireReader id = new WireReader(task.id());
        ChunkRef chunk = new ChunkRef(id.chunk(), id.uint());
        Pin pin = id.pin();
        // A full disk could never finish this task, and so never its drain. A node that owns data again compares anew.
        if (task.target().equals(store.nodeId())
                && views.ownership()
                        .filter(now -> now.next().isEmpty() && now.current().isDraining(task.target()))
                        .isPresent()) {
            return completedFuture(null);
        }
        // A task for this node stands for all references of its chunk, and others may be left.
        return store.read(tables -> tables.hasReference(pin.upload(), Reference.State.DROPPED))
                .thenCompose(released -> !released
                        ? deliver(task, chunk, pin)
                        : task.target().equals(store.nodeId()) ? deliverMove(task) : completedFuture(null));
    }

    private CompletableFuture<Void> deliver(QueueRow task, ChunkRef chunk, Pin pin) {
        return client.pin(task.target(), chunk, pin, false)
                .thenCompose(have -> have ? CompletableFuture.<Void>completedFuture(null) : send(task, chunk, pin))
                .exceptionallyCompose(Futures.fallback(UploadReleasedException.class, null));
    }

    /**
     * Done without a copy if every other node answers that it has none. A retry would not help, and would hold up drains. The
     * fetcher has {@linkplain #reportLostChunk reported} the chunk, so the members search for files that still need it. If a copy turns
     * up later, anti-entropy notices that the target lacks it.
     *
     * <p>The bandwidth is taken after the fetch. Otherwise a chunk whose sources are away would cost the others their turn.
     */
    private CompletableFuture<Void> send(QueueRow task, ChunkRef chunk, Pin pin) {
        Ownership ownership = views.ownership().orElseThrow(() -> new IllegalStateException("no view yet"));
        return loop.withTimeout(LONGEST_STEP, "the fetch", fetcher.fetchForCopy(chunk, pin, task.target(), ownership))
                .thenComposeAsync(
                        copy -> bandwidth
                                .take(task.priority(), chunk.sizeBytes())
                                .thenCompose(permitted -> putAndRelease(task.target(), chunk, copy)),
                        loop::execute)
                .exceptionallyCompose(Futures.fallback(CorruptFileException.class, null))
                // A retry costs as much as this try. So the failure gets a type after which the queue's pauses grow.
                .exceptionallyCompose(failure -> failedFuture(new IllegalStateException(
                        "chunk " + chunk.id() + " could not be copied to " + task.target() + ": " + failure, failure)));
    }

    /** The timeout ends only a later stage, because the call still reads the buffer after it. */
    private CompletableFuture<Void> putAndRelease(NodeId target, ChunkRef chunk, ChunkFetcher.Copy copy) {
        LentBuffer buffer = copy.bytes();
        CompletableFuture<Void> put =
                client.putCopy(target, copy.chunk(), buffer.bytes()).whenComplete((done, failure) -> buffer.release());
        return loop.withTimeout(LONGEST_STEP, "the put", put.thenRun(() -> count(copy.source(), target, chunk)));
    }

    private void count(NodeId source, NodeId target, ChunkRef chunk) {
        if (target.equals(store.nodeId())) {
            fetched.add(source, chunk.sizeBytes(), loop.nanoTime());
        } else {
            sent.add(target, chunk.sizeBytes(), loop.nanoTime());
        }
    }
}
