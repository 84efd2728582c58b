package io.keplerfs.cluster.view;

import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Brings a node into a cluster. Confined to the loop, except where a method says otherwise. */
public interface ClusterEntry {
    /** Call it once, after {@link Views#load}. */
    void start();

    /** What this node tells other nodes about its cluster. Thread-safe. */
    ClusterCard card();

    /** Is told about a node of another cluster or of none. */
    void met(MemberInfo other, ClusterCard theirs);

    /** Tells operators what a node without a cluster waits for. Thread-safe. */
    String progress();

    /** The view whose members have yet to let this node in. Empty if there is none. Thread-safe. */
    CompletableFuture<Optional<View>> viewToJoin(Duration timeout);
}
