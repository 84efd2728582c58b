package io.keplerfs.files;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerListener;
import io.keplerfs.Member;
import io.keplerfs.Subscription;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Tells what this node knows about the members of its cluster. Implemented where the membership is known. Thread-safe. */
public interface ClusterStatusSource {
    CompletableFuture<ClusterStatus> status();

    /** The members of these owner sets in their order, without duplicates. */
    CompletableFuture<List<Member>> members(List<List<NodeId>> ownerSets);

    /** The members that are alive or suspect, also those that are in no view. */
    Set<NodeId> peers();

    Subscription onEvent(KeplerListener listener);

    /** Tells the listeners about an event, on threads of their own. */
    void emit(KeplerEvent event);
}
