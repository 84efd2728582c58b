package io.keplerfs.cluster.repair.redundancy;

import com.google.common.collect.ImmutableList;
import io.keplerfs.cluster.view.SetAsideFiles;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Answers what only this node has, so that the cluster would lose it with this node's disk. Thread-safe.
 *
 * <p>Each part that can hold the only copy of something {@linkplain #register registers} here. {@code Drain}, {@link RedundancyCheck}
 * and {@link SoleHolders} ask, and every report that a node can be stopped comes from one of these three. A kind that no part has
 * registered counts as held, because nothing proves the opposite.
 *
 * <p>Data moves from one kind to the next: a row of a former cluster becomes a pending write, and that becomes a register with hints.
 * All kinds are read in one snapshot, so no such step can hide anything.
 */
public final class UniqueData {
    /** What a node can be the only one to have. The kinds that an operator must act on come first. */
    public enum Kind {
        SET_ASIDE_ROWS(
                "has set aside files that the cluster may lack, and its log names some. " + SetAsideFiles.ADVICE,
                "files_aside"),
        FORMER_CLUSTER_ROWS("hands over the files of its former cluster", "settings"),
        PENDING_WRITES("has files that another node lacks", "intents"),
        HINTS("has files that another node lacks", "replication_queue"),
        CHUNKS("has chunks that the owners have yet to copy or verify", "chunks", "chunk_refs"),
        REGISTERS("has files that the owners have yet to copy or verify", "files");

        private final String activity;
        private final ImmutableList<String> tables;

        Kind(String activity, String... tables) {
            this.activity = activity;
            this.tables = ImmutableList.copyOf(tables);
        }

        /** Follows the name of the node in a report. */
        public String activity() {
            return activity;
        }

        /** The tables of the store on disk that hold this kind. */
        public List<String> tables() {
            return tables;
        }
    }

    private final Store store;
    private final Map<Kind, Predicate<Store.Snapshot>> parts = new ConcurrentHashMap<>();

    public UniqueData(Store store) {
        this.store = store;
    }

    /**
     * Names the part that knows about one kind.
     *
     * @param mayBeOnlyHere false only if other nodes certainly have all of this kind. It runs on a thread of the store, and is cheap
     */
    public void register(Kind kind, Predicate<Store.Snapshot> mayBeOnlyHere) {
        if (parts.putIfAbsent(kind, mayBeOnlyHere) != null) {
            throw new IllegalStateException(kind + " is registered already");
        }
    }

    /** The kinds of which this node may have the only copy, in the order of {@link Kind}. Fails if the store cannot be read. */
    public CompletableFuture<List<Kind>> held() {
        return store.read(this::held);
    }

    /** Whether writes wait for their delivery, or chunks for one of these nodes. The manifest of a fast put arrives before its chunks. */
    public CompletableFuture<Boolean> hasUndeliveredWrites(Set<NodeId> receivers) {
        return store.read(tables -> {
            List<Kind> kinds = held(tables);
            return kinds.contains(Kind.PENDING_WRITES)
                    || kinds.contains(Kind.FORMER_CLUSTER_ROWS)
                    || (!receivers.isEmpty() && tables.copiesQueued(receivers, 1) > 0);
        });
    }

    List<Kind> held(Store.Snapshot tables) {
        return Arrays.stream(Kind.values())
                .filter(kind -> parts.getOrDefault(kind, unknown -> true).test(tables))
                .toList();
    }
}
