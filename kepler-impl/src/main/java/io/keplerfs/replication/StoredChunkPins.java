package io.keplerfs.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.Durability;
import io.keplerfs.loop.Loop;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Pin;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import io.keplerfs.view.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Pins chunks that the cluster has already under one more upload, with one request to each owner. Confined to the loop. */
public final class StoredChunkPins {
    /** Chunks in one request: 32 KB of ids, which stand for 4 GB. */
    public static final int MOST_CHUNKS = 1000;

    /** A request without chunks needs no disk. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

    private final Loop loop;
    private final Rpc rpc;
    private final Ownership ownership;
    private final boolean all;
    private final Map<ChunkId, ChunkWrite> writes = new TreeMap<>();
    private final CompletableFuture<Map<ChunkId, ChunkWrite>> result = new CompletableFuture<>();
    private int unanswered;

    public StoredChunkPins(Loop loop, Rpc rpc, Durability durability, Ownership ownership) {
        this.loop = loop;
        this.rpc = rpc;
        this.ownership = ownership;
        this.all = durability == Durability.ALL;
    }

    /**
     * Asks the owners. Called once. Never fails: a chunk whose write is not {@link ChunkWrite#durable} lacks pins or copies, and the
     * caller must send its bytes.
     */
    public CompletableFuture<Map<ChunkId, ChunkWrite>> pin(List<ChunkRef> chunks, Pin pin) {
        chunks.forEach(chunk -> writes.computeIfAbsent(
                chunk.id(),
                id -> new ChunkWrite(
                        ownerSets(id).stream().flatMap(List::stream).collect(Collectors.toSet()))));
        Map<NodeId, List<ChunkId>> byOwner = new TreeMap<>();
        writes.forEach((id, write) -> write.lacking()
                .forEach(owner -> byOwner.computeIfAbsent(owner, first -> new ArrayList<>())
                        .add(id)));
        byOwner.keySet().removeIf(owner -> !rpc.reachable(owner));
        unanswered = byOwner.size();
        byOwner.forEach((owner, ids) -> loop.when(
                new ChunkClient(rpc).pinStored(owner, ids, pin, ChunkClient.BULK_SILENCE),
                (held, failure) -> answered(owner, held == null ? List.of() : held)));
        return byOwner.isEmpty() ? completedFuture(writes) : result;
    }

    private void answered(NodeId owner, List<ChunkId> held) {
        for (ChunkId id : held) {
            ChunkWrite write = Objects.requireNonNull(writes.get(id));
            write.ack(owner);
            if (write.hasEnough(ownerSets(id), all)) {
                write.durable().complete(null);
            }
        }
        if (--unanswered == 0) {
            result.complete(writes);
        } else if (writes.values().stream().allMatch(write -> write.durable().isDone())) {
            loop.schedule(ChunkWriter.LEAST_GRACE, () -> result.complete(writes));
        }
    }

    private List<List<NodeId>> ownerSets(ChunkId chunk) {
        return ownership.ownerSets(ownership.newest().ring().partitionOf(chunk));
    }

    /** Whether the member knows these pins, and so can read joined files. Empty if it does not answer. Thread-safe. */
    public static CompletableFuture<Optional<Boolean>> areKnownTo(Rpc rpc, NodeId member) {
        return new ChunkClient(rpc)
                .pinStored(member, List.of(), new Pin(VersionId.NONE, "", ""), PROBE_TIMEOUT)
                .thenApply(none -> Optional.of(true))
                .exceptionally(failure -> String.valueOf(failure.getMessage()).contains(Rpc.UNKNOWN_KIND)
                        ? Optional.of(false)
                        : Optional.empty());
    }
}
