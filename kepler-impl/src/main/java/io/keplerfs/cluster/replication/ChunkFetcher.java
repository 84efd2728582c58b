package io.keplerfs.cluster.replication;

import com.google.common.collect.Sets;
import io.keplerfs.CorruptFileException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.cluster.rpc.PeerLatencies;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.LaterStages;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads chunks from any node with a good copy: from this node, then from the owners, slow ones last, then from former owners and all other nodes,
 * because ownership may just have moved. A read that finds none begins again if the view of this node was outdated. An owner that turns out to lack the chunk, or cannot read it, gets a hint. Confined to the loop,
 * except for {@link #fetch}.
 *
 * <p>Each answer brings a buffer of its own. So a node that answers late cannot write into bytes that the caller uses.
 */
public record ChunkFetcher(
        Loop loop, Rpc rpc, Views views, ChunkHandoff handoff, Bandwidth bandwidth, PeerLatencies latencies) {
    /**
     * Reads {@code length} checked bytes of a chunk for a client.
     *
     * @param pin the file that the chunk is read for. Missing copies are restored under this reference
     * @return a buffer that the caller releases. Fails with {@link UnavailableException} or {@link CorruptFileException}
     */
    public CompletableFuture<LentBuffer> fetch(
            ChunkRef chunk, Pin pin, int offset, int length, boolean verify, Ownership ownership) {
        return fetchForClient(chunk, pin, offset, length, verify ? Check.HASH : Check.CRC, ownership)
                .thenApply(Copy::bytes);
    }

    /** Reads a whole chunk, from a replica that matches its hash if one answers. Fails like {@link #fetch}. */
    public CompletableFuture<Copy> fetchWhole(ChunkRef chunk, Pin pin, Ownership ownership) {
        return fetchForClient(chunk, pin, 0, chunk.sizeBytes(), Check.HASH_OR_ELSE_CRC, ownership);
    }

    /** Whether a failure of {@link #fetch} says that all nodes have answered, and that the hash is wrong on all that have the chunk. */
    public static boolean isWrongHashEverywhere(@Nullable Throwable failure) {
        return CompletionFailures.unwrap(failure) instanceof CorruptFileException corrupt
                && corrupt.getCause() instanceof WrongHashException;
    }

    private CompletableFuture<Copy> fetchForClient(
            ChunkRef chunk, Pin pin, int offset, int length, Check check, Ownership ownership) {
        Fetch fetch = new Fetch(chunk, pin, offset, length, check, ownership);
        loop.execute(fetch::start);
        return fetch.result
                .thenApply(copy -> {
                    bandwidth.foreground(length);
                    return copy;
                })
                .exceptionallyCompose(failure -> new LaterStages(loop, rpc, views)
                        .follow(ownership, fetch.owners, Duration.ZERO)
                        .thenCompose(moved -> views.ownership()
                                .filter(now -> moved)
                                .map(now -> fetchForClient(chunk, pin, offset, length, check, now))
                                .orElseGet(() -> CompletableFuture.failedFuture(failure))));
    }

    /**
     * Reads a whole chunk for a target that has reported it as missing. It takes a replica with a wrong hash only if every node has
     * answered, because the copy could otherwise displace the last right one. Thread-safe.
     *
     * <p>Other nodes that lack the chunk get no hint here, because they have tasks of their own. If tasks were queued again,
     * two that fail would reset each other's pauses. Only this node gets a hint if it lacks the chunk.
     */
    CompletableFuture<Copy> fetchForCopy(ChunkRef chunk, Pin pin, NodeId target, Ownership ownership) {
        Fetch fetch = new Fetch(chunk, pin, 0, chunk.sizeBytes(), Check.HASH_OR_ELSE_CRC, ownership);
        fetch.forCopyTo(target);
        loop.execute(fetch::start);
        return fetch.result;
    }

    /**
     * @param chunk has a CRC if the bytes do not match their id, so that a store accepts them
     * @param bytes the caller releases them
     */
    public record Copy(NodeId source, HashedChunk chunk, LentBuffer bytes) {}

    /** What a replica must pass. */
    private enum Check {
        CRC,
        HASH,
        /** If no replica matches the id, the id was miscalculated, and the CRCs decide. */
        HASH_OR_ELSE_CRC
    }

    private final class Fetch {
        private final ChunkRef chunk;
        private final Pin pin;
        private final int offset;
        private final int length;
        private final Check check;
        private final Set<NodeId> owners = new LinkedHashSet<>();
        private final Ownership ownership;
        private final Queue<NodeId> candidates = new ArrayDeque<>();

        /** Nodes that are candidates, have been, or never will be. */
        private final Set<NodeId> considered = new HashSet<>();

        private final List<NodeId> missingOn = new ArrayList<>();
        private final List<NodeId> unreadableOn = new ArrayList<>();
        private final List<NodeId> wrongHashOn = new ArrayList<>();
        private final List<String> failures = new ArrayList<>();
        private final CompletableFuture<Copy> result = new CompletableFuture<>();
        private @Nullable NodeId copiedTo;
        private int asked;
        private boolean isSecondPass;
        private boolean acceptsWrongHash;

        Fetch(ChunkRef chunk, Pin pin, int offset, int length, Check check, Ownership ownership) {
            this.chunk = chunk;
            this.pin = pin;
            this.offset = offset;
            this.length = length;
            this.check = check;
            int partition = ownership.newest().ring().partitionOf(chunk.id());
            owners.addAll(ownership.newest().ring().owners(partition));
            this.ownership = ownership;
            addReachable(List.of(rpc.self()));
            addReachable(owners);
            addReachable(ownership.current().ring().owners(partition));
        }

        void forCopyTo(NodeId target) {
            copiedTo = target;
            considered.add(target);
            candidates.remove(target);
            missingOn.add(target);
        }

        private void addReachable(Collection<NodeId> nodes) {
            for (NodeId node : nodes) {
                if (rpc.reachable(node) && considered.add(node)) {
                    candidates.add(node);
                }
            }
        }

        /** Takes time in proportion to the cluster, so it waits until every reachable owner was asked. */
        private void addAllOthers() {
            Set<NodeId> members = ownership.allMembers();
            int partition = ownership.current().ring().partitionOf(chunk.id());
            List<NodeId> former = views.formerOwners(partition);
            addReachable(former.stream().filter(members::contains).toList());
            addReachable(members);
            // A coordinator of an earlier release may have stored the chunk on a node that had left.
            addReachable(ownership.newest().departed());
            for (NodeId node : Sets.union(Set.of(rpc.self()), ownership.allMembers())) {
                boolean unreachable = considered.add(node);
                if (unreachable && (ownership.owns(node, partition) || former.contains(node))) {
                    candidates.add(node);
                } else if (unreachable) {
                    failures.add(rpc.nameOf(node));
                }
            }
        }

        void start() {
            List<NodeId> ordered = latencies.fastestFirst(candidates);
            candidates.clear();
            candidates.addAll(ordered);
            askNext();
        }

        private void askNext() {
            if (candidates.isEmpty()) {
                addAllOthers();
            }
            if (candidates.isEmpty() && needsSecondPass()) {
                isSecondPass = true;
                candidates.addAll(missingOn);
                missingOn.clear();
            }
            if (candidates.isEmpty() && mayAcceptWrongHash()) {
                acceptsWrongHash = true;
                candidates.addAll(wrongHashOn);
                wrongHashOn.clear();
            }
            NodeId node = candidates.poll();
            if (node == null || result.isDone()) {
                failIfExhausted();
                return;
            }
            asked++;
            boolean verify = check != Check.CRC && !acceptsWrongHash;
            PeerLatencies.Read read = latencies.begin(node, length).whenStalled(this::askNext);
            loop.when(new ChunkClient(rpc).get(node, chunk.id(), offset, length, verify), (bytes, failure) -> {
                read.end(bytes != null);
                asked--;
                if (bytes != null) {
                    found(node, bytes);
                } else {
                    failed(node, failure);
                }
            });
        }

        /**
         * The nodes answer one after the other. A copy may have reached one after its answer, and have left its source before the
         * source answered. So a client is told of a loss only after all have said so twice. A task of the queue is repeated anyway.
         */
        private boolean needsSecondPass() {
            return !isSecondPass && copiedTo == null && asked == 0 && failures.isEmpty() && missingOn.size() > 1;
        }

        private boolean mayAcceptWrongHash() {
            return check == Check.HASH_OR_ELSE_CRC
                    && !wrongHashOn.isEmpty()
                    && asked == 0
                    && (copiedTo == null || failures.isEmpty());
        }

        private void found(NodeId source, LentBuffer bytes) {
            HashedChunk hashed = acceptsWrongHash
                    ? HashedChunk.withWrongHash(chunk.id(), bytes.bytes())
                    : HashedChunk.withoutCrc(chunk.id());
            if (result.complete(new Copy(source, hashed, bytes))) {
                List<NodeId> lacking = Stream.of(missingOn, unreadableOn, wrongHashOn)
                        .flatMap(List::stream)
                        .filter(owners::contains)
                        .toList();
                // Owners that were not asked may have a copy. The node that has just answered has one, owner or not.
                int left = Math.max(1, owners.size() - lacking.size());
                List<NodeId> hinted = lacking.stream().filter(this::mayHint).toList();
                handoff.hintUnlessQueueIsLong(
                        chunk, pin, hinted, Priority.ofCopiesLeft(left, owners.size()), "read repair");
            } else {
                bytes.release();
            }
        }

        private boolean mayHint(NodeId node) {
            return copiedTo == null || (node.equals(rpc.self()) && !node.equals(copiedTo));
        }

        private void failed(NodeId node, @Nullable Throwable failure) {
            if (failure instanceof UnreadableChunkException) {
                unreadableOn.add(node);
            }
            if (failure instanceof MissingChunkException) {
                missingOn.add(node);
            } else if (failure instanceof WrongHashException) {
                wrongHashOn.add(node);
            } else {
                String reason = failure == null ? "no answer" : String.valueOf(failure.getMessage());
                failures.add(rpc.nameOf(node) + " (" + reason.replace(node.toString(), rpc.nameOf(node)) + ")");
            }
            askNext();
        }

        private void failIfExhausted() {
            if (asked == 0 && !result.isDone()) {
                String what = "chunk " + chunk.id() + " of " + BucketNames.bucketOf(pin.bucket()) + "/" + pin.key();
                if (failures.isEmpty() && !wrongHashOn.isEmpty()) {
                    result.completeExceptionally(new CorruptFileException(
                            "no replica of " + what
                                    + " matches its SHA-256, although their CRCs do. A node has probably"
                                    + " miscalculated the hash. Get the file without verifying hashes, and put it again",
                            new WrongHashException(chunk.id())));
                    return;
                }
                if (failures.isEmpty()) {
                    handoff.reportLostChunk();
                }
                String lacking = missingOn.stream().map(rpc::nameOf).collect(Collectors.joining(", "));
                result.completeExceptionally(
                        failures.isEmpty()
                                ? new CorruptFileException(
                                        "no node has a good copy of " + what + ". It is missing or damaged on "
                                                + lacking
                                                + ". Run 'kepler repair missing', which lists such files and says how to restore them"
                                                + " (without a gateway, use the action 'missing' of /actuator/kepler/repair in Spring Boot, "
                                                + "or cluster.admin().repair().missingFiles in Java)")
                                : new UnavailableException(
                                        what + " cannot be read now: no copy came from " + String.join(", ", failures)
                                                + (lacking.isEmpty() ? "" : ", and it is missing on " + lacking)
                                                + ". Start the nodes that 'kepler status' shows as down, and keep their disks"));
            }
        }
    }
}
