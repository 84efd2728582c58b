package io.keplerfs.sim.pool;

import io.keplerfs.BucketSettings;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** What a {@link Pool} needs to know of the plan in which it runs. */
public interface Surroundings {
    /** The kinds of change that the plan has. */
    List<Kind> kinds();

    /** A choice that depends on the seed and the purpose alone. */
    boolean choice(String purpose);

    /** Whether a file system may lie on a wrapper that changes the keys. Nodes wait for its moves, and cannot complete them. */
    default boolean allowsWrappedPaths() {
        return true;
    }

    /** Whether queued tasks begin late, so that a caller can overtake the delivery of its fast write. */
    default boolean hasLateTasks() {
        return false;
    }

    /** Whether some requests arrive again after more writers than the ledger of their file holds, and on many new files. */
    default boolean repeatsOldWrites() {
        return false;
    }

    /** The longest pause between two of those new files. */
    default long newFilesMillis() {
        return 0;
    }

    /** Whether this node serves at a format level whose values keep the outcomes of writes, and takes the requests of a gateway. */
    default boolean hasLedger(WholeNode node) {
        return false;
    }

    /** Whether the files of a cluster that has joined another one may still be on their way. */
    default boolean isMerging() {
        return false;
    }

    /** The running nodes of the cluster to which this node belongs now. */
    default List<WholeNode> nodesBeside(WholeNode node) {
        return List.of(node);
    }

    /** If the plan has appends, one of so many meetings is a crowd of appenders on one log. */
    int meetingsPerCrowd();

    /** For the bucket that only the pool uses. */
    BucketSettings settings();

    /** The buckets that the pool shares with other workloads, as far as they exist. */
    List<String> sharedBuckets();

    /** The clusters that have not agreed to join another one. */
    List<UUID> clusters();

    /** The running nodes of a cluster. Empty once it has agreed to join another one. */
    List<WholeNode> nodesOf(UUID cluster);

    /** Whether the length of the plan has passed. */
    boolean isOver();

    /** Whether the newest value of such a key, or its bucket, is on no disk. */
    boolean isForgotten(String bucket, String partOfKey);

    /** Whether such a key is forgotten, or every replica of a part of it is damaged or gone. */
    boolean isUnreadable(String bucket, String partOfKey);

    /**
     * Whether no disk and no replica of these keys was ever lost, and the nodes have had time to notice the end of the last fault.
     *
     * @param lists whether the call may also read the registers of other keys
     */
    boolean isUnharmed(Predicate<String> keys, boolean lists);

    /** Whether the only replica of any file may be on a node that is no member at present. */
    boolean mayBeAway();

    /** Whether a fast write waits for its delivery on this node's disk. */
    boolean isPending(WholeNode node, VersionId write);

    /** Whether a write that began at this time and has just ended must have seen that versioning is on. */
    boolean mustKeepVersion(String bucket, WholeNode through, long calledNanos);

    /** Bytes whose chunks other files have too. */
    byte[] commonBytes();

    /** Is told of each change when it begins. */
    void began(Kind kind, CompletableFuture<?> end);

    /** Is told of each acknowledged change at once. */
    void acknowledged(WholeNode by);

    /** Requires that the cluster is not called redundant if this file exists and cannot be read. It lets time pass. */
    void checkDestroyed(String bucket, String key);

    /** Removes a file that faults may have destroyed, as the manual advises. It lets time pass. */
    void erase(String bucket, String key);
}
