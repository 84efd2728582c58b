package io.keplerfs.cluster.repair.compare;

import com.google.common.collect.Multiset;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.compare.DigestComparison.Topic;
import io.keplerfs.cluster.repair.compare.RegisterRepair.ImportResult;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.BitSet;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Knows when this node compares one topic with one peer, and what the last comparison found. Confined to the loop. */
public final class Pairing {
    public static final long NEVER = Long.MIN_VALUE;

    /** Random delay after a change, so that the owners do not all compare at once. */
    private static final Duration SPREAD = Duration.ofSeconds(3);

    /** After a comparison that found differences. More may have been on their way. */
    private static final Duration SOON = Duration.ofMinutes(1);

    /** A comparison rests this many times as long as it took, however urgent the next one is. */
    private static final int REST = 3;

    /** For so long, an owner that is fetching chunks is only asked whether the last one has arrived. */
    private static final Duration AWAIT_COPIES = Duration.ofSeconds(10);

    final NodeId peer;
    final Topic topic;
    BitSet partitions;
    int partitionCount;
    long dueNanos;
    boolean reachable;

    /** Whether a comparison has left nothing undone since the peer became reachable. */
    boolean compared;

    /** Whether a comparison has taken all references of a peer that may not know all of its own yet. */
    boolean readUninformed;

    /** Whether the collector waits for the next comparison. */
    boolean demanded;

    boolean doneInRound;

    /** The latest {@linkplain AntiEntropy#demandProof proof} that a comparison has given. */
    long proved;

    /** See {@link DigestComparison#lacking}. Null before the first comparison. */
    @Nullable
    Multiset<Integer> lacking;

    private final Loop loop;
    private long equalSinceMillis = NEVER;
    private long beganMillis;
    private long beganNanos;
    private long restedNanos;

    /** Comparisons in a row that left something undone. */
    private int attempts;

    /** Whether the last pause was a short one. */
    private boolean hurried;

    /** The latest proof that was demanded before the last comparison began. */
    private long proving;

    private boolean proofIsPlanned;

    /** Comparisons in a row that were to give a proof, and had to leave a register out. */
    private int failedProofs;

    private @Nullable ChunkId awaited;
    private long awaitedUntilNanos;

    Pairing(RepairContext node, NodeId peer, Topic topic, BitSet partitions, boolean urgent) {
        this.loop = node.loop();
        this.peer = peer;
        this.topic = topic;
        this.partitions = partitions;
        this.partitionCount = partitions.cardinality();
        this.reachable = node.rpc().reachable(peer);
        this.beganNanos = loop.nanoTime();
        this.restedNanos = beganNanos;
        this.dueNanos = beganNanos + (urgent ? 0 : loop.random().nextLong(SPREAD.toNanos()));
    }

    /** The cluster time at which a comparison began that left the receiving side lacking nothing, or {@link #NEVER}. */
    long equalSince(int partition) {
        return partitions.get(partition) && lacking != null && !lacking.contains(partition) ? equalSinceMillis : NEVER;
    }

    /** What was equal counts only in the view in which it was found. */
    void viewChanged() {
        readUninformed = false;
        equalSinceMillis = NEVER;
    }

    void noteReachable(boolean now) {
        if (now && !reachable) {
            dueNanos = loop.nanoTime() + loop.random().nextLong(SPREAD.toNanos());
            attempts = 0;
        }
        compared &= now;
        reachable = now;
    }

    /** Makes the next comparison due if the last one began longer ago than this. */
    void demand(Duration age) {
        if (loop.nanoTime() - beganNanos >= age.toNanos()) {
            demanded = true;
            dueNanos -= Math.max(0, dueNanos - restedNanos);
        }
    }

    /** Makes a comparison due soon, unless one has given this proof. */
    void planProof(long proof) {
        if (proved < proof && !proofIsPlanned) {
            proofIsPlanned = true;
            long now = loop.nanoTime();
            long atNanos = now
                    + Math.max(0, restedNanos - now)
                    + loop.random().nextLong(SPREAD.toNanos())
                    + Math.min(SOON.toNanos(), failedProofs * SPREAD.toNanos());
            dueNanos -= Math.max(0, dueNanos - atNanos);
        }
    }

    /** A chunk that the peer is still fetching. Another comparison before its arrival would read the same rows again. */
    Optional<ChunkId> awaited() {
        return Optional.ofNullable(awaited).filter(chunk -> loop.nanoTime() - awaitedUntilNanos < 0);
    }

    /** Keeps this pairing from being due while the peer is asked about the awaited chunk. */
    void beginAsking() {
        dueNanos = loop.nanoTime() + SOON.toNanos();
    }

    /** Asks again after a pause. */
    void stillAwaited() {
        restedNanos = loop.nanoTime();
        retry();
    }

    /** Makes a whole comparison due. */
    void compareNow() {
        awaited = null;
        dueNanos = loop.nanoTime();
    }

    /** @param proof the latest one that is demanded */
    void begin(long proof) {
        proving = proof;
        awaited = null;
        beganNanos = loop.nanoTime();
        beganMillis = loop.time().millis();
    }

    void succeeded(DigestComparison comparison, boolean peerWasInformed) {
        ImportResult imported = comparison.imported();
        lacking = comparison.lacking();
        equalSinceMillis = topic.gives || peerWasInformed ? beganMillis : NEVER;
        demanded = false;
        doneInRound = true;
        compared = lacking.isEmpty() && (topic == Topic.TAKE_REGISTERS || imported.retry() == 0);
        restedNanos = loop.nanoTime() + REST * (loop.nanoTime() - beganNanos);
        if (!compared) {
            awaited = comparison.lastLacking();
            awaitedUntilNanos = loop.nanoTime() + AWAIT_COPIES.toNanos();
            retry();
            return;
        }
        attempts = 0;
        proofIsPlanned = false;
        proved = imported.retry() == 0 ? Math.max(proved, proving) : proved;
        failedProofs = proved < proving ? failedProofs + 1 : 0;
        hurried = hurried ? imported.retry() > 0 && imported.taken() > 0 : imported.retry() + imported.taken() > 0;
        long period = AntiEntropy.PERIOD.toNanos();
        dueNanos = loop.nanoTime()
                + (hurried ? SOON.toNanos() : period * 9 / 10 + loop.random().nextLong(period / 5));
    }

    void failed() {
        restedNanos = loop.nanoTime() + Math.min(SOON.toNanos(), loop.nanoTime() - beganNanos);
        retry();
    }

    /** Each attempt waits a little longer, because a full disk may hold things up for weeks. */
    private void retry() {
        dueNanos = restedNanos + Math.min(SOON.toNanos(), Duration.ofMillis(100).toNanos() * ++attempts);
    }
}
