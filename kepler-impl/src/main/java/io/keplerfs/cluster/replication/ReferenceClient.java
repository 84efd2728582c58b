package io.keplerfs.cluster.replication;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Confirms and releases the references of uploads at the owners of their chunks. No client waits for that. So a request waits a
 * moment for others of its kind to the same node, and they share one message and one fsync. Thread-safe.
 */
public final class ReferenceClient {
    /** Uploads in one message. Other writes of the receiver may wait while it changes their references. */
    private static final int MOST_UPLOADS = 64;

    /** Also lets the pin of a slow owner arrive before its confirmation. */
    private static final Duration CONFIRM_DELAY = Duration.ofMillis(100);

    /** The other requests come from tasks of the queue, which run many at a time. */
    private static final Duration DELAY = Duration.ofMillis(2);

    private final Loop loop;
    private final Rpc rpc;
    /** Confined to the loop. */
    private final Map<Destination, List<Request>> waiting = new HashMap<>();

    private record Destination(NodeId node, MessageKind kind) {}

    private record Request(VersionId upload, CompletableFuture<Integer> code) {}

    ReferenceClient(Loop loop, Rpc rpc) {
        this.loop = loop;
        this.rpc = rpc;
    }

    /**
     * Tells these nodes that the upload was committed, which renews its references. Never fails, and is not repeated: an owner
     * that misses it asks the register when its references are old.
     */
    public CompletableFuture<Void> confirm(VersionId upload, Collection<NodeId> nodes) {
        return Futures.all(nodes, node -> ask(node, MessageKind.CONFIRM, upload).exceptionally(missed -> 0));
    }

    /** Asks these nodes what they know about the upload. Never fails. */
    public CompletableFuture<Map<NodeId, UploadState>> states(VersionId upload, Collection<NodeId> nodes) {
        Map<NodeId, CompletableFuture<UploadState>> answers = new TreeMap<>();
        nodes.forEach(node -> answers.put(
                node,
                ask(node, MessageKind.UPLOAD_STATE, upload)
                        .thenApply(UploadState.BY_CODE::get)
                        .exceptionally(silent -> UploadState.UNKNOWN)));
        return CompletableFuture.allOf(answers.values().toArray(CompletableFuture[]::new))
                .thenApply(all -> Maps.transformValues(answers, CompletableFuture::join));
    }

    /** Asks until the node has released all references of the upload. */
    public CompletableFuture<Void> release(VersionId upload, NodeId node) {
        return ask(node, MessageKind.UNPIN, upload)
                .thenCompose(code -> code == ChunkMessages.MORE_LEFT
                        ? release(upload, node)
                        : CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Integer> ask(NodeId node, MessageKind kind, VersionId upload) {
        if (!rpc.reachable(node)) {
            return CompletableFuture.failedFuture(TransportException.notDelivered(node + " cannot be reached", null));
        }
        Request request = new Request(upload, new CompletableFuture<>());
        loop.execute(() -> waiting.computeIfAbsent(new Destination(node, kind), this::sendSoon)
                .add(request));
        return request.code();
    }

    private List<Request> sendSoon(Destination to) {
        List<Request> requests = new ArrayList<>();
        loop.schedule(to.kind() == MessageKind.CONFIRM ? CONFIRM_DELAY : DELAY, () -> {
            waiting.remove(to);
            Lists.partition(requests, MOST_UPLOADS).forEach(some -> send(to, some));
        });
        return requests;
    }

    private void send(Destination to, List<Request> requests) {
        WireWriter head = to.kind().request().list(requests, (out, request) -> out.version(request.upload()));
        rpc.call(to.node(), Lane.CONTROL, head.toMessage(), ChunkClient.PIN_TIMEOUT)
                .thenApply(answer -> new WireReader(answer.head()))
                .thenAccept(codes -> requests.forEach(request -> request.code().complete(codes.u8())))
                .exceptionally(failure -> {
                    requests.forEach(request -> request.code().completeExceptionally(failure));
                    return null;
                });
    }
}
