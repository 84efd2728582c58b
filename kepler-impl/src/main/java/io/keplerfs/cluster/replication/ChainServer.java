package io.keplerfs.cluster.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/**
 * Stores a chunk that comes along a {@link Chain}, passes it on at the same time, and sends the receipt to the coordinator. Thread-safe.
 *
 * <p>A chunk that is passed on keeps its place in the transport until the next owner answers. Nodes that had given all places to such
 * chunks would wait for each other. So these get half of the places, and the chain of any further chunk ends here.
 */
public final class ChainServer {
    /** Half of the bulk requests that the transport reads from one peer before it waits for answers. */
    public static final int MOST_PASSING_CHUNKS = 16;

    /** The chunk keeps its place meanwhile. A coordinator that misses a receipt asks for it with a pin. */
    private static final Duration RECEIPT_TIMEOUT = Duration.ofSeconds(2);

    private final Rpc rpc;
    private final ChunkServer chunks;
    private final Semaphore passingBytes;
    private final int leastBytesPerChunk;

    /** @param receiveBudgetBytes the memory of the transport for the bodies of all requests */
    public ChainServer(Rpc rpc, ChunkServer chunks, long receiveBudgetBytes) {
        int half = Math.toIntExact(receiveBudgetBytes / 2);
        this.rpc = rpc;
        this.chunks = chunks;
        this.passingBytes = new Semaphore(half);
        this.leastBytesPerChunk = half / MOST_PASSING_CHUNKS;
    }

    /** Starts to answer. Call it once, before any message can arrive. */
    public void start() {
        rpc.answer(MessageKind.CHUNK_CHAIN, this::receive);
    }

    /**
     * Answers when neither the store nor the transport reads the bytes, and all receipts from here on were sent. The answer tells no
     * result. The coordinator asks each owner whose receipt it lacks.
     */
    private CompletableFuture<Message> receive(NodeId from, WireReader head, ByteBuffer bytes) {
        ChainRequest request = ChainRequest.read(head);
        if (request.behind().contains(rpc.self())) {
            throw new MalformedMessageException(
                    "the chain of chunk " + request.chunk().id() + " leads back to this node");
        }
        CompletableFuture<?> passed = passOn(request, bytes);
        CompletableFuture<?> stored = completedFuture(bytes.duplicate())
                .thenCompose(own -> chunks.storeNew(request.coordinator(), request.chunk(), request.pin(), own))
                .thenCompose(receipt -> sendReceipt(request, receipt));
        return CompletableFuture.allOf(passed, stored).handle((both, failure) -> new WireWriter().toMessage());
    }

    private CompletableFuture<?> passOn(ChainRequest request, ByteBuffer bytes) {
        int counted = Math.max(leastBytesPerChunk, bytes.remaining());
        if (request.behind().isEmpty() || !passingBytes.tryAcquire(counted)) {
            return completedFuture(null);
        }
        return request.passOn(rpc, bytes).whenComplete((answer, failure) -> passingBytes.release(counted));
    }

    private CompletableFuture<Message> sendReceipt(ChainRequest request, Message receipt) {
        WireWriter head = MessageKind.CHUNK_RECEIPT.request();
        request.ticket().write(head);
        WireReader fields = new WireReader(receipt.head());
        head.raw(fields.raw(fields.remaining()));
        return rpc.call(request.coordinator(), Lane.CONTROL, head.toMessage(), RECEIPT_TIMEOUT);
    }
}
