package io.keplerfs.admin;

import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Shows a view of two members, one of which is draining, and records all calls. */
public class FakeViews implements ClusterViews {
    public static final NodeId ONE = new NodeId(new UUID(0, 1));
    public static final NodeId TWO = new NodeId(new UUID(2, 2));
    public static final NodeId GONE = new NodeId(new UUID(0, 3));

    private final List<String> asked = new ArrayList<>();
    public String obstacle = "no answer from node-b";

    /** Whether the draining member is evicted before it has finished. */
    public boolean evictsInstead;

    /** Whether there is also a dead owner, which a shrink evicts. */
    public boolean hasDeadOwner;

    /** The nodes that were drained before the test. */
    public final List<NodeId> drained = new ArrayList<>(List.of(GONE));

    private boolean isShrinking;

    /** After a shrink has begun, so many more views still show the draining member. */
    private int viewsUntilShrunk = Integer.MAX_VALUE;

    public boolean hasJoined = true;

    public final Map<NodeId, String> former = new HashMap<>(Map.of(GONE, "node-gone"));

    @Override
    public CompletableFuture<Map<NodeId, String>> formerMembersAsync() {
        return CompletableFuture.completedFuture(former);
    }

    public List<String> asked() {
        return asked;
    }

    @Override
    public CompletableFuture<ViewStatus> statusAsync() {
        if (!hasJoined) {
            return CompletableFuture.completedFuture(new ViewStatus(0, false, 0, 0, List.of(), List.of(), obstacle));
        }
        boolean hasShrunk = viewsUntilShrunk-- <= 0;
        List<ViewStatus.Member> members = new ArrayList<>();
        members.add(new ViewStatus.Member(ONE, "node-a", "", 1, ViewStatus.State.ACTIVE, -1));
        List<NodeId> departed = new ArrayList<>(drained);
        if (!hasShrunk) {
            members.add(new ViewStatus.Member(TWO, "node-b", "east", 2, ViewStatus.State.DRAINING, 12));
        } else if (!evictsInstead) {
            departed.add(TWO);
        }
        if (hasDeadOwner && !isShrinking) {
            members.add(
                    new ViewStatus.Member(new NodeId(new UUID(0, 4)), "node-c", "", 1, ViewStatus.State.ACTIVE, -1));
        }
        return CompletableFuture.completedFuture(
                new ViewStatus(hasDeadOwner && isShrinking ? 8 : 7, true, 3, 0, members, departed, obstacle));
    }

    @Override
    public CompletableFuture<Void> drainAsync(NodeId node) {
        return note("drain " + node);
    }

    @Override
    public CompletableFuture<Void> drainAllButAsync(List<NodeId> nodes) {
        viewsUntilShrunk = 2;
        isShrinking = true;
        return note("keep " + nodes);
    }

    @Override
    public CompletableFuture<Void> cancelDrainAsync(NodeId node) {
        return note("cancel " + node);
    }

    @Override
    public CompletableFuture<Void> evictAsync(NodeId node) {
        return note("evict " + node);
    }

    @Override
    public CompletableFuture<Void> mergeAsync(UUID cluster) {
        return note("merge " + cluster);
    }

    @Override
    public CompletableFuture<Void> forceAsync(List<NodeId> survivors) {
        return note("force " + survivors);
    }

    private CompletableFuture<Void> note(String what) {
        asked.add(what);
        return CompletableFuture.completedFuture(null);
    }
}
