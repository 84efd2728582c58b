package io.keplerfs.sim.plans;

import com.google.common.collect.Sets;
import io.keplerfs.backend.memory.DiskTables;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.FormerClusterRows;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.TroubledStore;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Knows from the disks which files the faults have really destroyed. Only those may be missing in the end. A disk that the operator has
 * wiped after an all-clear excuses nothing, unless a fault has struck that the report could not know of.
 *
 * <p>Each excuse cites a known limitation by its number, or a line of the fault model. {@code KnownLimitationsTest} and {@code
 * DocumentedSectionsTest} check that these exist.
 */
public final class Losses {
    private final Simulation run;
    private final World world;
    /** The registers whose newest value is on no disk. Such a file may be gone, or be an older version. */
    private final Set<String> forgotten = new TreeSet<>();
    /** The files with a chunk or a manifest of which every replica is damaged or gone. Calls may fail, but must not lie. */
    private final Set<String> unreadable = new TreeSet<>();
    /** When a replica of a chunk or a register was last damaged. */
    private final Map<Object, Long> damagedNanos = new HashMap<>();

    /** The membership in which the disk of a node was last lost or put back. */
    private final Map<WholeNode, Long> harmedMemberships = new HashMap<>();

    private final List<LostDisk> lostDisks = new ArrayList<>();
    /** For each drained node, the view that has ended its drain. Its owners are those whose replicas the drain has read. */
    private final Map<NodeId, View> endsOfDrains = new HashMap<>();

    /** Whether a fault has left a chunk only on nodes that have yet to join, such as those of the other cluster of a merge. */
    private boolean hasLastReplicaOutside;

    /**
     * A disk that was destroyed or put back.
     *
     * @param joinedEpoch the membership of its node, which ends when the cluster has noticed the loss
     * @param items the chunks and registers that it had
     */
    private record LostDisk(NodeId node, long joinedEpoch, long nanos, Set<Object> items) {
        boolean isOwnerIn(View view) {
            return view.member(node)
                    .filter(member -> !member.draining() && member.joinedEpoch() == joinedEpoch)
                    .isPresent();
        }
    }

    Losses(Simulation run) {
        this.run = run;
        this.world = run.world;
        world.mayDamage = (node, chunk) -> {
            world.nodes(any -> any.id().equals(node)).forEach(hit -> damage(hit, chunk));
            return true;
        };
    }

    /** A part, an upload and a conflict have the key of their file within their own. */
    public boolean isForgotten(String key) {
        return forgotten.stream().anyMatch(name -> name.contains(key));
    }

    public boolean isUnreadable(String key) {
        return isForgotten(key) || unreadable.stream().anyMatch(name -> name.contains(key));
    }

    /** As {@link #isUnreadable}, for a key that is so short that it also occurs inside other keys. */
    public boolean isWholeKeyUnreadable(String key) {
        return any()
                && Stream.concat(forgotten.stream(), unreadable.stream())
                        .anyMatch(Pattern.compile("(?<![\\w-])" + Pattern.quote(key) + "(?![\\w-])")
                                .asPredicate());
    }

    public boolean isBucketForgotten(String bucket) {
        return forgotten.contains(BucketRecord.BUCKETS + "/" + bucket);
    }

    /** Whether the only good replica of a chunk may be on a node that is no member at present (docs/operating/failures.md#missing-data, and a merge in docs/guarantees.md#suspending-events). */
    public boolean mayBeAway() {
        return run.invariants.hasEvicted() || hasLastReplicaOutside;
    }

    /** Whether any file or record is destroyed. */
    public boolean any() {
        return !forgotten.isEmpty() || !unreadable.isEmpty();
    }

    /** Whether any disk was lost or any replica damaged at this time or later. */
    public boolean anyHarmSince(long nanos) {
        return anyDiskLostSince(nanos) || damagedNanos.values().stream().anyMatch(damaged -> damaged >= nanos);
    }

    /** Whether any disk was lost, or a replica damaged that belongs to these keys or to the cluster's own records. */
    public boolean anyHarmTo(Predicate<String> keys, boolean needsAllRegisters) {
        return anyDiskLostSince(0)
                || damagedNanos.keySet().stream()
                        .anyMatch(item -> item instanceof RegisterKey register
                                ? needsAllRegisters || register.bucket().startsWith("$") || keys.test(register.key())
                                : world.nodes.stream()
                                        .flatMap(node ->
                                                node.onDisk(tables -> tables.references((ChunkId) item)).stream())
                                        .anyMatch(reference ->
                                                keys.test(reference.pin().key())));
    }

    private boolean anyDiskLostSince(long nanos) {
        return lostDisks.stream().anyMatch(disk -> disk.nanos() >= nanos);
    }

    private boolean isDamagedSince(Object item, long nanos) {
        return damagedNanos.getOrDefault(item, -1L) >= nanos;
    }

    /** Call it before this replica is damaged. Only the last good one is excused, for rows too: docs/guarantees.md#all-replicas-lost. */
    void damage(WholeNode node, ChunkId chunk) {
        damagedNanos.put(chunk, run.now());
        excuseChunk(List.of(node), chunk);
    }

    void damage(WholeNode node, RegisterRow row) {
        damagedNanos.put(row.key(), run.now());
        if (!isElsewhere(List.of(node), node, row)) {
            excuse(unreadable, nameOf(row.key()));
        }
    }

    /**
     * Excuses the damaged rows whose good replicas will be set aside: on an evicted node, on a node that was put back, or on the
     * draining members of a cluster that has ended (docs/operating/failures.md#missing-data). Call it often.
     */
    void excuseDamageBeyondRepair() {
        observeDrains();
        for (WholeNode node : run.owners()) {
            run.storeOf(node)
                    .filter(TroubledStore::isDamaged)
                    .ifPresent(store -> rowsOf(node).stream()
                            .filter(row -> store.isDamaged(row.key()))
                            .filter(row -> isSoleOwnerOfEndedCluster(node, row)
                                    || isOnlyOnRestoredNodes(node, row)
                                    || (isOnEvictedNode(node, row) && !isElsewhere(List.of(node), node, row)))
                            .forEach(row -> excuse(unreadable, nameOf(row.key()))));
        }
    }

    private void observeDrains() {
        for (WholeNode node : run.owners()) {
            run.newestAround(node).map(Ownership::newest).ifPresent(view -> {
                if (view.departed().contains(node.id())) {
                    endsOfDrains.putIfAbsent(node.id(), view);
                } else {
                    endsOfDrains.remove(node.id());
                }
            });
        }
    }

    /** The last view may have lasted only milliseconds, but the damaged row keeps its owner in the cluster that has ended. */
    private static boolean isSoleOwnerOfEndedCluster(WholeNode node, RegisterRow row) {
        return node.holdersOf(row.key())
                .filter(holders -> holders.hasEnded() && holders.ownerSets().equals(List.of(List.of(node.id()))))
                .isPresent();
    }

    private boolean isOnlyOnRestoredNodes(WholeNode member, RegisterRow row) {
        List<WholeNode> unhealed = run.owners().stream()
                .filter(other -> other != member && joinedEpochOf(other) <= harmedMemberships.getOrDefault(other, -1L))
                .toList();
        return unhealed.stream().anyMatch(other -> has(other, row)) && !isElsewhere(unhealed, member, row);
    }

    private static long joinedEpochOf(WholeNode node) {
        return node.lastOwnership()
                .flatMap(own -> own.member(node.id()))
                .map(ViewMember::joinedEpoch)
                .orElse(0L);
    }

    private boolean isOnEvictedNode(WholeNode member, RegisterRow row) {
        return run.newestAround(member).map(Ownership::newest).stream()
                .flatMap(view -> run.owners().stream()
                        .filter(other ->
                                !view.has(other.id()) && !view.departed().contains(other.id())))
                .anyMatch(evicted -> has(evicted, row));
    }

    private static boolean has(WholeNode node, RegisterRow row) {
        return node.onDisk(tables -> tables.register(row.key())).accepted().compareTo(row.accepted()) >= 0;
    }

    /** Call it before these disks are destroyed or put back without an all-clear. It excuses what only they have: docs/guarantees.md#two-disks-lost. */
    void lose(List<WholeNode> nodes) {
        for (WholeNode node : nodes) {
            excuseReplicas(nodes, node, any -> true);
            harmedMemberships.put(node, joinedEpochOf(node));
            excuseUndelivered(node);
        }
        nodes.forEach(this::noteLoss);
    }

    /**
     * Call it before a view is forced on this node, and run the result when that has succeeded. The view leaves out the members that have
     * joined while the node was cut off. Their writes are lost if no survivor has a replica: docs/guarantees.md#suspending-events.
     * Chunks are not excused, because those members bring them back when they join again.
     *
     * @param listed the members that the node has reported
     */
    Runnable forceOn(WholeNode node, List<WholeNode> listed) {
        List<WholeNode> leftOut = run.newestAround(node).stream()
                .flatMap(known ->
                        run.owners().stream().filter(other -> known.newest().has(other.id())))
                .filter(other -> !listed.contains(other))
                .toList();
        return () -> leftOut.forEach(member -> excuseReplicas(leftOut, member, RegisterKey.class::isInstance));
    }

    /** As {@link #lose}, but excuses neither these fast writes nor the chunks that only they need. */
    private void loseExcept(WholeNode node, Predicate<PendingWriteRow> mustSurvive) {
        Set<VersionId> uploads = pendingOf(node).stream()
                .filter(mustSurvive)
                .flatMap(write -> Manifest.ifChunked(RegisterValue.decode(write.value())).stream())
                .map(Manifest::upload)
                .collect(Collectors.toSet());
        excuseReplicas(List.of(node), node, item -> !(item instanceof ChunkId chunk && isOnlyOf(uploads, node, chunk)));
        harmedMemberships.put(node, joinedEpochOf(node));
        pendingOf(node).stream().filter(mustSurvive.negate()).forEach(write -> excuse(forgotten, nameOf(write.key())));
        formerRowsOf(node).forEach(row -> excuse(forgotten, nameOf(row.key())));
        noteLoss(node);
    }

    private static boolean isOnlyOf(Set<VersionId> uploads, WholeNode node, ChunkId chunk) {
        var references = node.onDisk(tables -> tables.references(chunk));
        return !references.isEmpty()
                && references.stream()
                        .allMatch(reference -> uploads.contains(reference.pin().upload()));
    }

    private void noteLoss(WholeNode node) {
        Set<Object> items = new HashSet<>(node.diskContent.files.keySet());
        rowsOf(node).forEach(row -> items.add(row.key()));
        lostDisks.add(new LostDisk(node.id(), joinedEpochOf(node), run.now(), items));
    }

    /**
     * Call it before a drained node is wiped. A drain cannot know of a replica that is damaged after the drain has begun, or of an owner
     * that loses its disk in that time and is still a member when the drain ends (docs/operating/operations.md#redundancy).
     */
    void believeDrain(WholeNode node, long orderedNanos) {
        observeDrains();
        View end = endsOfDrains.get(node.id());
        List<LostDisk> unnoticed = lostDisks.stream()
                .filter(disk -> disk.nanos() >= orderedNanos && end != null && disk.isOwnerIn(end))
                .toList();
        excuseReplicas(
                List.of(node),
                node,
                item -> isDamagedSince(item, orderedNanos)
                        || unnoticed.stream().anyMatch(disk -> disk.items().contains(item)));
    }

    /** Call it before this node is asked whether the cluster is redundant. */
    RedundancyReport awaitReportOf(WholeNode node) {
        return new RedundancyReport(node);
    }

    /**
     * What a report of redundancy can know. It counts a damaged replica until a read or the scrub finds the damage. It does not cover a
     * fast write, a fault or a change of members that comes after the question (docs/operating/operations.md#redundancy).
     */
    final class RedundancyReport {
        private final WholeNode reporter;
        private final long askedNanos = run.now();
        private final Optional<Long> stageBefore;
        private final Optional<View> viewBefore;
        private final Set<VersionId> pendingBefore = run.owners().stream()
                .flatMap(owner -> pendingOf(owner).stream())
                .map(PendingWriteRow::id)
                .collect(Collectors.toSet());

        private RedundancyReport(WholeNode reporter) {
            this.reporter = reporter;
            stageBefore = stage();
            viewBefore = reporter.lastOwnership().map(Ownership::current);
        }

        private boolean hasStayedMember(WholeNode node) {
            return Stream.of(viewBefore, run.newestAround(reporter).map(Ownership::newest))
                    .allMatch(view -> view.flatMap(known -> known.member(node.id()))
                            .filter(member -> member.joinedEpoch() == joinedEpochOf(node))
                            .isPresent());
        }

        private Optional<Long> stage() {
            return run.newestAround(reporter).map(Ownership::stage);
        }

        /** Call it before this node is wiped. The cluster knows nothing of the writes that an evicted node has not delivered (docs/operating/operations.md#redundancy). */
        void believe(WholeNode node, boolean isEvicted) {
            if (anyDiskLostSince(askedNanos) || !stage().equals(stageBefore)) {
                boolean isCovered = !isEvicted && hasStayedMember(node);
                loseExcept(node, write -> isCovered && pendingBefore.contains(write.id()));
                return;
            }
            if (isEvicted) {
                excuseUndelivered(node);
            }
            excuseReplicas(List.of(node), node, item -> isDamagedSince(item, askedNanos) || isStillDamaged(node, item));
            pendingOf(node).stream()
                    .filter(write -> !pendingBefore.contains(write.id()))
                    .forEach(write -> excuse(forgotten, nameOf(write.key())));
            noteLoss(node);
        }
    }

    /** Whether another node has a damaged replica that it has neither replaced nor removed. */
    private boolean isStillDamaged(WholeNode node, Object item) {
        return damagedNanos.containsKey(item)
                && run.owners().stream()
                        .filter(other -> other != node)
                        .anyMatch(other -> item instanceof ChunkId chunk
                                ? other.diskContent.files.containsKey(chunk) && !other.diskContent.hasGood(chunk)
                                : run.storeOf(other)
                                        .filter(store -> store.isDamaged((RegisterKey) item))
                                        .isPresent());
    }

    /** Nodes that are put back together, or a sole owner, can form a majority before they meet a member that knows, and then undo their writes: docs/guarantees.md#suspending-events. */
    void undo(WholeNode node, DiskContent snapshot) {
        rowsOf(node).stream()
                .filter(row -> !snapshot.tables
                        .read(tables -> tables.register(row.key()))
                        .accepted()
                        .equals(row.accepted()))
                .forEach(row -> excuse(forgotten, nameOf(row.key())));
    }

    private void excuseReplicas(List<WholeNode> lost, WholeNode node, Predicate<Object> which) {
        node.diskContent.files.keySet().stream().filter(which).forEach(chunk -> excuseChunk(lost, chunk));
        rowsOf(node).stream()
                .filter(row -> which.test(row.key()) && !isElsewhere(lost, node, row))
                .forEach(row -> excuse(forgotten, nameOf(row.key())));
    }

    /** A fast write is on one disk: docs/guarantees.md#fast-writes. The other owners of a former cluster may have set their registers aside (docs/operating/failures.md#missing-data). */
    private void excuseUndelivered(WholeNode node) {
        undeliveredBy(node).forEach(key -> excuse(forgotten, nameOf(key)));
    }

    /** Fast writes, and the files of a former cluster. */
    public Stream<RegisterKey> undeliveredBy(WholeNode node) {
        return Stream.concat(
                pendingOf(node).stream().map(PendingWriteRow::key),
                formerRowsOf(node).map(RegisterRow::key));
    }

    public Stream<RegisterRow> formerRowsOf(WholeNode node) {
        List<RegisterRow> rows = new ArrayList<>();
        if (Simulation.clusterOf(node).filter(run.invariants::hasEnded).isPresent()) {
            rows.addAll(rowsOf(node));
        }
        node.diskContent
                .tables
                .copy()
                .change(
                        tables -> {
                            for (var page = FormerClusterRows.first(tables);
                                    page.isPresent();
                                    page = FormerClusterRows.first(tables)) {
                                rows.addAll(page.get().rows());
                                FormerClusterRows.removeFirst(tables);
                            }
                            return true;
                        },
                        new DiskTables.Changes(0));
        return rows.stream();
    }

    /** A replica that no file references is garbage, which its node may collect. It does not save the files that still need the chunk (docs/operating/failures.md#missing-data). */
    private void excuseChunk(List<WholeNode> lost, ChunkId chunk) {
        List<WholeNode> holders = run.owners().stream()
                .filter(other -> !lost.contains(other)
                        && other.diskContent.hasGood(chunk)
                        && run.newestAround(other)
                                .filter(known -> known.newest().departed().contains(other.id()))
                                .isEmpty()
                        && run.sideOf(other) == run.sideOf(lost.get(0)))
                .toList();
        if (holders.stream()
                .allMatch(holder -> holder.onDisk(tables -> tables.pins(chunk)).isEmpty())) {
            Set<VersionId> dropped = holders.stream()
                    .flatMap(holder -> holder.onDisk(tables -> tables.references(chunk)).stream())
                    .map(reference -> reference.pin().upload())
                    .collect(Collectors.toSet());
            world.nodes.stream()
                    .flatMap(node -> node.onDisk(tables -> tables.references(chunk)).stream())
                    .filter(reference -> holders.isEmpty()
                            || (reference.isLive()
                                    && !dropped.contains(reference.pin().upload())))
                    .forEach(reference -> excuse(unreadable, reference.pin().key()));
        } else if (holders.stream().noneMatch(holder -> isKnownTo(lost.get(0), holder))) {
            hasLastReplicaOutside = true;
        }
    }

    private static boolean isKnownTo(WholeNode reader, WholeNode holder) {
        return reader.lastOwnership().flatMap(own -> own.member(holder.id())).isPresent();
    }

    /** Whether another member has this value or a later one, undamaged. The registers of other nodes are set aside when they join. */
    private boolean isElsewhere(List<WholeNode> lost, WholeNode node, RegisterRow row) {
        Set<NodeId> members = run.newestAround(node)
                .<Set<NodeId>>map(known -> Sets.difference(
                        known.allMembers(), Set.copyOf(known.newest().departed())))
                .orElse(Set.of());
        return row.accepted().equals(Ballot.ZERO)
                || run.owners().stream()
                        .filter(other -> !lost.contains(other) && members.contains(other.id()))
                        .filter(other -> Simulation.clusterOf(other).equals(Simulation.clusterOf(node)))
                        .filter(other -> run.storeOf(other)
                                .filter(store -> store.isDamaged(row.key()))
                                .isEmpty())
                        .anyMatch(other -> has(other, row) && !hasYetToJoin(other));
    }

    /** The newest view lists the node, but its own does not. So its registers are those of an earlier membership. */
    private static boolean hasYetToJoin(WholeNode node) {
        return node.lastOwnership()
                .filter(own -> own.member(node.id()).isEmpty())
                .isPresent();
    }

    private void excuse(Set<String> as, String name) {
        if (!name.startsWith(OwnerLookup.VIEW_BUCKET) && as.add(name)) {
            world.note(as == forgotten ? "forgotten" : "unreadable", name);
        }
    }

    private static String nameOf(RegisterKey key) {
        return key.bucket() + "/" + key.key();
    }

    public static List<RegisterRow> rowsOf(WholeNode node) {
        return node.onDisk(tables -> tables.registersAfter(null, Integer.MAX_VALUE));
    }

    public static List<PendingWriteRow> pendingOf(WholeNode node) {
        return node.onDisk(tables -> tables.pendingWrites((String) null));
    }
}
