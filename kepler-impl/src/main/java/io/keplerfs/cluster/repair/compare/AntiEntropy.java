package io.keplerfs.cluster.repair.compare;

import com.google.common.collect.Maps;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.repair.compare.DigestComparison.Topic;
import io.keplerfs.cluster.repair.context.PausableJob;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this node's partitions with their owners, and knows since when they are equal. New owners, the {@link
 * io.keplerfs.cluster.repair.space.GarbageCollector}, the {@link io.keplerfs.cluster.repair.space.Handover} and the {@link io.keplerfs.cluster.repair.ownership.Drain} all rely on it (docs/internals/protocol.md#comparing-owners).
 * Confined to the loop.
 *
 * <ul>
 *   <li>It takes the registers and references that the other owners have, about every {@link #PERIOD} and soon after an owner
 *       becomes reachable again or a {@linkplain #demandProof proof} is demanded. So a lost hint does no lasting harm.
 *   <li>It takes the references of partitions that this node has gained from their earlier owners. Then this node is informed.
 *   <li>It gives the references of partitions that this node does not own to their owners. A draining node also gives registers.
 * </ul>
 *
 * <p>It runs one {@link DigestComparison} at a time, and none while ownership is moving. Registers are not compared with a node to which
 * many {@linkplain io.keplerfs.cluster.replication.CatchUpPace#hintsFlowTo hints flow}.
 */
public final class AntiEntropy implements PausableJob {
    static final Duration PERIOD = Duration.ofMinutes(10);

    /** The setting with the last view in which this node was informed. */
    private static final String INFORMED_VIEW = "references";

    private static final Duration CHECK_EVERY = Duration.ofSeconds(1);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Logger log = LoggerFactory.getLogger(AntiEntropy.class);

    public final ReferenceRepair references;

    private final RepairContext node;
    private final Loop loop;
    private final RegisterRepair registers;

    private final Table<Topic, NodeId, Pairing> pairings = TreeBasedTable.create();

    /** Nodes whose references this node has taken in this view. */
    private final Set<NodeId> read = new HashSet<>();

    private @Nullable OwnedPartitions owned;

    /** The same, until the chunks that this node has gained are queued. */
    private volatile @Nullable OwnedPartitions gaining;

    private volatile @Nullable View informedView;
    private volatile long informedEpoch;
    private volatile long comparedEpoch;
    private volatile long lastComparedEpoch;
    private volatile long reachableReadEpoch;

    /** Whether this node has looked for partitions of others on its disk in this view. */
    private boolean searched;

    /** The number of the latest proof that was demanded. */
    private long proofs;

    private long searchDueNanos;
    private boolean started;
    private boolean paused;
    private @Nullable DigestComparison running;
    private long roundBytes;
    private long roundMissing;
    private Optional<Instant> lastFinished = Optional.empty();

    public AntiEntropy(RepairContext node, Registers registers) {
        this(node, registers, node.loop().thresholds().longQueue(ReplicationQueue.LONG_QUEUE));
    }

    AntiEntropy(RepairContext node, Registers registers, long maxQueued) {
        this.node = node;
        this.loop = node.loop();
        this.registers = new RegisterRepair(loop, node.store(), registers, node.views());
        this.references = new ReferenceRepair(node, this::priorityOf, this::followsEviction, maxQueued);
        DigestServer server = new DigestServer(
                node.store(),
                node.views(),
                references,
                this::lastInformed,
                node.queue().pace(),
                loop.thresholds());
        node.rpc().answer(MessageKind.COMPARE, server);
    }

    /** Starts the comparisons. Call once, on the loop. */
    public void start() {
        loop.when(
                node.store().read(tables -> tables.setting(INFORMED_VIEW).map(View::fromBytes)), (stored, failure) -> {
                    // A node that cannot read the view asks every member.
                    informedView = stored == null ? null : stored.orElse(null);
                    started = true;
                    loop.jobs()
                            .every("anti-entropy-dispatch", CHECK_EVERY, this::advance)
                            .start();
                });
    }

    /** Epoch of the view in which this node knows the references of the owners before it, else 0. Thread-safe. */
    public long informedEpoch() {
        return informedEpoch;
    }

    /** Epoch of the last view in which this node was informed, which may be an earlier one. Thread-safe. */
    private long lastInformed() {
        return Optional.ofNullable(informedView).map(View::epoch).orElse(0L);
    }

    /**
     * Epoch of the view in which this node has compared with every peer, since it started and since the peer became reachable. All
     * that it lacks is queued then, and the owners have all that it holds for them. Else 0. Up to a second old. Thread-safe.
     */
    public long comparedEpoch() {
        return comparedEpoch;
    }

    /** Whether {@link #comparedEpoch} has been that of the view, even if a peer has become unreachable since. Thread-safe. */
    public boolean hasComparedIn(View view) {
        return lastComparedEpoch == view.epoch();
    }

    /** Whether this node has queued all chunks that it lacks in the view, as far as its reachable peers have them. Thread-safe. */
    public boolean hasReadReachablePeersIn(View view) {
        return reachableReadEpoch == view.epoch();
    }

    /**
     * Demands a proof that this node lacks nothing: a comparison of registers and of references with every other owner, which begins after
     * this call and leaves nothing out. Many demands share their comparisons.
     *
     * @return the number for {@link #provedEpoch}
     */
    public long demandProof() {
        proofs++;
        advance();
        return proofs;
    }

    /** Epoch of the settled view if this proof is given in it, else 0. All chunks that this node lacks are queued then. */
    public long provedEpoch(long proof) {
        boolean given = owned != null
                && node.settledView().equals(Optional.of(owned.view()))
                && pairings.values().stream().allMatch(pairing -> pairing.topic.gives || pairing.proved >= proof);
        return given ? informedEpoch : 0;
    }

    /** The proof that this pairing must give. A full disk cannot take what it lacks, so its proofs wait until it has room. */
    private long proofOf(Pairing pairing) {
        return pairing.topic.gives
                        || pairing.proved >= proofs
                        || node.store().usage().isFull()
                ? 0
                : proofs;
    }

    /** See {@link Pairing#equalSince}. */
    public long equalSince(Topic topic, int partition, NodeId peer) {
        Pairing pairing = pairings.get(topic, peer);
        return pairing == null ? Pairing.NEVER : pairing.equalSince(partition);
    }

    /** The partitions of other nodes in which this node has references. */
    public BitSet heldForOthers() {
        BitSet held = new BitSet();
        pairings.row(Topic.GIVE_REFERENCES).values().forEach(pairing -> held.or(pairing.partitions));
        return held;
    }

    /** Number of this node's chunks and registers that their owners lack. All chunks count until each owner has answered. */
    public long lackingAtOwners() {
        long lacking = 0;
        for (Pairing pairing : pairings.values()) {
            if (pairing.lacking == null) {
                return Math.max(1, node.store().usage().chunks());
            }
            lacking += pairing.lacking.size();
        }
        return searched ? lacking : Math.max(1, node.store().usage().chunks());
    }

    /** Whether all owners of the settled view have what this node holds for them, except for some of these dead ones. */
    public boolean hasGivenAllButTo(Set<NodeId> dead) {
        return !dead.isEmpty()
                && searched
                && owned != null
                && node.settledView().equals(Optional.of(owned.view()))
                && pairings.values().stream().allMatch(pairing -> pairing.compared || dead.contains(pairing.peer));
    }

    /** Has an owner read these registers of one bucket from its disk. Fails if one is damaged, or the stage has ended. */
    public CompletableFuture<?> readAt(NodeId owner, long stage, List<RegisterKey> keys) {
        return registers.registers().acceptedAt(owner, stage, keys, READ_TIMEOUT);
    }

    /** Takes the references of the other owners now, unless that began within this time. */
    public void refresh(Duration age) {
        pairings.row(Topic.TAKE_REFERENCES).values().forEach(pairing -> pairing.demand(age));
        advance();
    }

    /** Compares with every peer again, because files of this node were lost. */
    public void compareAgain() {
        // A comparison that is running may have passed the lost files. Its pairing is no longer in the table.
        owned = null;
        advance();
    }

    /** Follows the current view, and begins the comparison that has been due for longest. */
    public void advance() {
        Ownership now = node.views().ownership().orElse(null);
        if (now == null || !started) {
            return;
        }
        OwnedPartitions mine = owned != null && owned.view().equals(now.current()) ? owned : enter(now.current());
        if (now.next().isPresent()) {
            return;
        }
        if (loop.nanoTime() - searchDueNanos >= 0) {
            searchForeign(mine);
        }
        pairings.values().forEach(pairing -> pairing.noteReachable(node.rpc().reachable(pairing.peer)));
        pairings.values().forEach(pairing -> pairing.planProof(proofOf(pairing)));
        comparedEpoch =
                searched && pairings.values().stream().allMatch(pairing -> pairing.compared) ? informedEpoch : 0;
        boolean hasReadReachable = pairings.row(Topic.TAKE_REFERENCES).values().stream()
                .allMatch(pairing -> pairing.compared || pairing.readUninformed || !pairing.reachable);
        reachableReadEpoch = hasReadReachable ? mine.view().epoch() : 0;
        if (comparedEpoch > 0) {
            lastComparedEpoch = comparedEpoch;
            gaining = null;
        }
        if (running == null) {
            long nanos = loop.nanoTime();
            pairings.values().stream()
                    .filter(pairing -> pairing.reachable && pairing.dueNanos - nanos <= 0 && mayRun(pairing))
                    .min(Comparator.comparingLong(pairing -> pairing.dueNanos - nanos))
                    .ifPresent(pairing -> pairing.awaited()
                            .ifPresentOrElse(
                                    chunk -> askAbout(chunk, now.stage(), pairing),
                                    () -> compare(mine, now.stage(), pairing)));
        }
    }

    /** A pause must not stop the healing of the cluster, a proof, a drain or the collector. */
    private boolean mayRun(Pairing pairing) {
        if (pairing.topic.kind == DigestKind.REGISTERS && node.queue().pace().hintsFlowTo(pairing.peer)) {
            return false;
        }
        return !paused
                || proofOf(pairing) > 0
                || (pairing.topic != Topic.TAKE_REGISTERS && (!pairing.compared || pairing.demanded));
    }

    private OwnedPartitions enter(View view) {
        // The hints of an evicted node are lost with it, so any owner may lack something then.
        boolean nobodyLost = owned != null
                && view.epoch() == owned.view().epoch() + 1
                && !OwnedPartitions.hasEvicted(owned.view(), view);
        OwnedPartitions mine = new OwnedPartitions(node, view, informedView);
        Map<NodeId, BitSet> wanted = mine.sources();
        Set<NodeId> sources = Set.copyOf(wanted.keySet());
        pairings.values().removeIf(pairing -> !nobodyLost || pairing.topic.gives || sources.contains(pairing.peer));
        pairings.values().forEach(Pairing::viewChanged);
        Map<NodeId, BitSet> shared = mine.shared();
        shared.forEach((peer, partitions) ->
                wanted.computeIfAbsent(peer, first -> new BitSet()).or(partitions));
        pair(Topic.TAKE_REFERENCES, wanted, sources::contains);
        pair(Topic.TAKE_REGISTERS, shared, peer -> false);
        owned = mine;
        gaining = mine;
        informedEpoch = 0;
        comparedEpoch = 0;
        searched = false;
        searchDueNanos = loop.nanoTime();
        read.clear();
        noteInformed(mine);
        return mine;
    }

    /** Sets the peers of a topic. Only those with a partition that is new to them are compared out of turn. */
    private void pair(Topic topic, Map<NodeId, BitSet> wanted, Predicate<NodeId> urgent) {
        pairings.row(topic).keySet().retainAll(wanted.keySet());
        wanted.forEach((peer, partitions) -> {
            Pairing known = pairings.get(topic, peer);
            if (known != null && partitions.stream().allMatch(known.partitions::get)) {
                known.partitions = partitions;
                known.partitionCount = partitions.cardinality();
            } else {
                pairings.put(topic, peer, new Pairing(node, peer, topic, partitions, urgent.test(peer)));
            }
        });
    }

    private void noteInformed(OwnedPartitions mine) {
        if (informedEpoch > 0 || !mine.areEnough(read)) {
            return;
        }
        informedView = mine.view();
        informedEpoch = mine.view().epoch();
        pair(Topic.TAKE_REFERENCES, mine.shared(), peer -> false);
        // If this write fails, the node only asks again after its next start.
        node.store().write(tables -> {
            // The setting outlasts an empty cluster that this node gives up for one of a lower level.
            tables.putSetting(INFORMED_VIEW, mine.view().at(FormatLevel.OLDEST).toBytes());
            return true;
        });
    }

    private boolean followsEviction() {
        return Optional.ofNullable(gaining)
                .filter(OwnedPartitions::followsEviction)
                .isPresent();
    }

    private Optional<Priority> priorityOf(ChunkId chunk) {
        return Optional.ofNullable(gaining).flatMap(mine -> mine.priorityOf(chunk));
    }

    /** Finds the partitions of others on this disk by their roots: lost ones, and those that fast writes have left here. */
    private void searchForeign(OwnedPartitions mine) {
        Duration pause = Times.min(PERIOD, node.retention().surplusCopy());
        searchDueNanos = loop.nanoTime() + Math.max(pause.toNanos(), CHECK_EVERY.toNanos());
        List<Topic> topics = mine.view().isDraining(node.self())
                ? List.of(Topic.GIVE_REFERENCES, Topic.GIVE_REGISTERS)
                : List.of(Topic.GIVE_REFERENCES);
        loop.when(
                node.store().read(tables -> Maps.toMap(topics, topic -> held(tables, topic, mine))),
                (held, failure) -> {
                    if (held == null) {
                        searchDueNanos = loop.nanoTime() + CHECK_EVERY.toNanos();
                    } else if (mine.equals(owned)) {
                        held.forEach((topic, partitions) ->
                                pair(topic, node.byOwner(mine.view(), partitions), peer -> true));
                        searched = true;
                        advance();
                    }
                });
    }

    private static BitSet held(Store.Snapshot tables, Topic topic, OwnedPartitions mine) {
        BitSet held = new BitSet();
        DigestServer.roots(tables, topic.kind, mine.foreign()).keySet().forEach(held::set);
        return held;
    }

    /** The answer decides only when the next comparison begins. In doubt it begins at once. */
    private void askAbout(ChunkId awaited, long stage, Pairing pairing) {
        DigestClient client = new DigestClient(node.rpc(), pairing.peer, stage);
        pairing.beginAsking();
        loop.when(
                node.store()
                        .read(tables -> tables.chunk(awaited).stream().toList())
                        .thenCompose(rows -> client.verify(rows, false)),
                (lacking, failure) -> {
                    if (lacking != null && lacking.chunks().contains(awaited)) {
                        pairing.stillAwaited();
                    } else {
                        pairing.compareNow();
                    }
                    advance();
                });
    }

    private void compare(OwnedPartitions mine, long stage, Pairing pairing) {
        DigestClient client = new DigestClient(node.rpc(), pairing.peer, stage);
        long proof = proofOf(pairing);
        DigestComparison comparison = new DigestComparison(
                node,
                client,
                proof > 0 ? registers.insisting() : registers,
                references,
                pairing.topic,
                () -> node.isIn(stage) && mayRun(pairing));
        boolean informs = pairing.topic == Topic.TAKE_REFERENCES;
        running = comparison;
        pairing.begin(proof);
        loop.when(comparison.run(pairing.partitions), (done, failure) -> {
            running = null;
            if (failure != null) {
                log.debug("comparison with {} ended early and will be repeated: {}", pairing.peer, failure.toString());
                pairing.failed();
            } else if (informs && informedEpoch == 0 && !mine.mayRelyOn(client.lowestInformedEpoch())) {
                pairing.readUninformed = comparison.imported().retry() == 0;
                pairing.failed();
            } else if (mine.equals(owned)) {
                pairing.succeeded(comparison, client.wasInformed());
                if (informs && read.add(pairing.peer)) {
                    noteInformed(mine);
                }
            }
            countInRound(pairing.peer, comparison);
            advance();
        });
    }

    private void countInRound(NodeId peer, DigestComparison comparison) {
        int taken = comparison.imported().taken();
        if (taken > 0) {
            log.info("imported {} registers and references from {} that this node lacked", taken, peer);
        }
        roundBytes += comparison.bytes();
        roundMissing += comparison.missing();
        if (pairings.values().stream().allMatch(pairing -> !pairing.reachable || pairing.doneInRound)) {
            if (pairings.values().stream().allMatch(pairing -> pairing.doneInRound)) {
                lastFinished = Optional.of(Instant.ofEpochMilli(loop.wallMillis()));
            }
            pairings.values().forEach(pairing -> pairing.doneInRound = false);
            roundBytes = 0;
            roundMissing = 0;
        }
    }

    /** Counts partitions, once for each peer and topic, and the bytes of requests and answers. */
    @Override
    public JobProgress progress() {
        long total = 0;
        long done = 0;
        for (Pairing pairing : pairings.values()) {
            total += pairing.partitionCount;
            done += pairing.doneInRound ? pairing.partitionCount : 0;
        }
        long bytes = roundBytes + (running == null ? 0 : running.bytes());
        long found = roundMissing + (running == null ? 0 : running.missing());
        JobProgress.State active = running == null ? JobProgress.State.WAITING : JobProgress.State.RUNNING;
        JobProgress.State state = paused ? JobProgress.State.PAUSED : active;
        return new JobProgress(RepairJob.ANTI_ENTROPY, state, done, total, bytes, bytes, 0, found, lastFinished);
    }

    @Override
    public void startNow() {
        searchDueNanos = loop.nanoTime();
        pairings.values().forEach(Pairing::compareNow);
        resume();
    }

    @Override
    public void pause() {
        paused = true;
    }

    @Override
    public void resume() {
        paused = false;
        advance();
    }
}
