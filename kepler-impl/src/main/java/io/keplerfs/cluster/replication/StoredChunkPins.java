package io.keplerfs.cluster.replication;

import io.keplerfs.Durability;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.Pin;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Pins chunks that the cluster has already under one more upload, with one request to each owner. Confined to the loop. */
public final class StoredChunkPins {
    /** Chunks in one request: 32 KB of ids, which stand for 4 GB. */
    public static final int MOST_CHUNKS = 1000;

    private final Loop loop;
    private final Rpc rpc;
    private final Map<ChunkId, ChunkWrite> writes = new TreeMap<>();
    private final CompletableFuture<Map<ChunkId, ChunkWrite>> result = new CompletableFuture<>();
    private int unanswered;

    public StoredChunkPins(Loop loop, Rpc rpc) {
        this.loop = loop;
        this.rpc = rpc;
    }

    /**
     * Asks the owners. Called once. Never fails: a chunk whose write is not {@link ChunkWrite#durable} lacks pins or copies, and the
     * caller must send its bytes.
     */
    public CompletableFuture<Map<ChunkId, ChunkWrite>> pin(
            List<ChunkRef> chunks, Pin pin, Durability durability, Ownership ownership) {
        for (ChunkRef chunk : chunks) {
            List<List<NodeId>> sets =
                    ownership.ownerSets(ownership.newest().ring().partitionOf(chunk.id()));
            writes.put(chunk.id(), new ChunkWrite(sets, sets, durability, ownership.stage()));
        }
        Map<NodeId, List<ChunkId>> byOwner = new TreeMap<>();
        writes.forEach((id, write) -> write.lacking()
                .forEach(owner -> byOwner.computeIfAbsent(owner, first -> new ArrayList<>())
                        .add(id)));
        byOwner.keySet().removeIf(owner -> !rpc.reachable(owner));
        unanswered = byOwner.size();
        byOwner.forEach((owner, ids) -> loop.when(
                new ChunkClient(rpc, ownership.stage()).pinStored(owner, ids, pin),
                (held, failure) -> answered(owner, held == null ? List.of() : held)));
        if (byOwner.isEmpty()) {
            finish();
        }
        return result;
    }

    private void finish() {
        writes.values().forEach(write -> write.awaited().complete(null));
        result.complete(writes);
    }

    private void answered(NodeId owner, List<ChunkId> held) {
        for (ChunkId id : held) {
            ChunkWrite write = Objects.requireNonNull(writes.get(id));
            write.ack(owner);
            if (write.hasEnough()) {
                write.durable().complete(null);
            }
        }
        if (--unanswered == 0) {
            finish();
        } else if (writes.values().stream().allMatch(write -> write.durable().isDone())) {
            loop.schedule(ChunkWriter.LEAST_GRACE, this::finish);
        }
    }
}
