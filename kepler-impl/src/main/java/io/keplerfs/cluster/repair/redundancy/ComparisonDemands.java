package io.keplerfs.cluster.repair.redundancy;

import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.redundancy.RedundancyMessages.Confirmation;
import io.keplerfs.cluster.repair.redundancy.RedundancyMessages.Doubt;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes owners compare after each event that could have cost them a replica, and knows which of them have yet to. Hints prove nothing
 * then, because they can end with their holder. See docs/internals/protocol.md#proof-of-redundancy. Thread-safe.
 *
 * <pre>
 * event                                                       this node doubts
 * a write of this node fails, or its hint is not stored       that owner
 * this node starts again, perhaps after a crash               all owners
 * a node that has written here is gone, and is in no view     all owners
 * </pre>
 *
 * <p>This node sends a doubted owner a demand, and repeats it until the owner confirms it. The owner does so when comparisons that began
 * after the first arrival of the demand have brought it everything. So no clocks are compared, and a healthy cluster sends nothing.
 */
public final class ComparisonDemands {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The first rounds follow quickly, because a rolling update waits for them. Copies of chunks can take hours. */
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

    /** A pause lasts this fraction of the time for which the owners have been asked. */
    private static final int PAUSES_PER_WAIT = 10;

    /** All members may ask all owners at once, so a large cluster pauses longer. */
    private static final Duration PAUSE_PER_OWNER = Duration.ofMillis(10);

    /** No owner can confirm while another one is away. For so long, this node then sends nothing. */
    private static final Duration PAUSE_WHILE_AWAY = Duration.ofSeconds(1);

    /** A demand that is forgotten only costs another comparison. */
    private static final int MOST_REMEMBERED = 10_000;

    /**
     * What keeps this node from vouching for the owners.
     *
     * @param writersOutside living nodes outside the view that have written here. Only they can tell whether they hold hints
     */
    record State(Optional<Doubt> doubt, List<NodeId> writersOutside) {}

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private final MissedWrites missed;
    private final Supplier<List<MemberInfo>> membership;

    /** The id of the demand that each owner has yet to confirm. A later event waits for that, so a failing owner is not asked ever anew. */
    @GuardedBy("this")
    private final Map<NodeId, Long> sent = new TreeMap<>();

    @GuardedBy("this")
    private boolean doubtsAll;

    /** The {@linkplain AntiEntropy#demandProof proof} that each demand of a member awaits, by its id. Confined to the loop, like the rest. */
    private final Map<Long, Long> received = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MOST_REMEMBERED)
            .<Long, Long>build()
            .asMap();

    private boolean started;
    private boolean asking;
    private Loop.@Nullable Timer nextRound;
    private long askingSinceNanos;

    /** Call it when the stored view is loaded. A node without one has never coordinated a write. */
    public ComparisonDemands(
            RepairContext node, AntiEntropy antiEntropy, MissedWrites missed, Supplier<List<MemberInfo>> membership) {
        this.node = node;
        this.antiEntropy = antiEntropy;
        this.missed = missed;
        this.membership = membership;
        this.doubtsAll = node.views().ownership().isPresent();
    }

    /** Sends demands from now on. Call it once, on the loop. */
    public void start() {
        started = true;
        missed.onNews(this::wakeUp);
        node.views().onChange(ownership -> wakeUp());
        wakeUp();
    }

    /** Looks at once whether a demand is due, because a member or the view has changed. */
    public void wakeUp() {
        node.loop().execute(() -> {
            askingSinceNanos = node.loop().nanoTime();
            round();
        });
    }

    /**
     * Reads no disk and sends nothing.
     *
     * @param settled empty while ownership moves. Only a node outside the view can still see a move when the members have settled
     */
    State state(Optional<View> settled) {
        // An accept that fails is noted as missed before it stops being overdue, so the order of these two reads
        // matters.
        Optional<NodeId> overdue = missed.overdueOwner();
        return state(settled, overdue);
    }

    private synchronized State state(Optional<View> settled, Optional<NodeId> overdue) {
        List<NodeId> writersOutside = settled.isPresent() ? followMembers(settled.get()) : List.of();
        // The owner that is away is the one that all others wait for.
        Optional<Doubt> doubt = Stream.concat(sent.keySet().stream(), missed.owners.stream())
                .min(Comparator.comparing(node.rpc()::reachable))
                .map(owner -> new Doubt(Doubt.Awaited.COMPARISON, owner))
                .or(() -> overdue.map(owner -> new Doubt(Doubt.Awaited.ANSWER, owner)));
        return new State(doubt, writersOutside);
    }

    /** Doubts all owners if a writer is gone, and forgets nodes that own nothing. Returns the writers that live outside the view. */
    @GuardedBy("this")
    private List<NodeId> followMembers(View view) {
        List<NodeId> outside =
                missed.writers.stream().filter(writer -> !view.has(writer)).toList();
        Set<NodeId> living = outside.isEmpty() ? Set.of() : livingMembers();
        for (NodeId writer : outside) {
            doubtsAll |= !living.contains(writer) && missed.writers.remove(writer);
        }
        if (doubtsAll) {
            doubtsAll = false;
            missed.owners.addAll(view.owners());
            wakeUp();
        }
        // The nodes that have taken over from a former owner compare because of the new view.
        for (Set<NodeId> doubted : List.of(missed.owners, sent.keySet())) {
            doubted.removeIf(owner -> !view.has(owner) || view.isDraining(owner));
        }
        return outside.stream().filter(living::contains).toList();
    }

    /** Leaves out the nodes that may run for long without delivering a hint. */
    private Set<NodeId> livingMembers() {
        return membership.get().stream()
                .filter(member -> member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT)
                .map(MemberInfo::id)
                .filter(id ->
                        !node.rpc().hasForgotten(id) && !node.views().releases().refuses(id))
                .collect(Collectors.toSet());
    }

    private void round() {
        Optional<View> settled = node.settledView();
        if (!started || asking || settled.isEmpty()) {
            return;
        }
        View view = settled.get();
        if (nextRound != null) {
            nextRound.cancel();
            nextRound = null;
        }
        if (state(settled).doubt().isEmpty()) {
            return;
        } else if (!view.owners().stream().allMatch(node.rpc()::reachable)) {
            nextRound = node.loop().schedule(PAUSE_WHILE_AWAY, this::wakeUp);
            return;
        }
        Map<NodeId, Long> demands = demands();
        asking = true;
        node.loop().when(node.askEach(demands.keySet(), owner -> ask(owner, demands)), (answers, never) -> {
            asking = false;
            if (answers != null) {
                answers.forEach((owner, answer) -> learn(owner, answer, view));
            }
            nextRound = node.loop().schedule(pause(demands.size()), this::round);
        });
    }

    /** Makes a demand of each doubted owner that has none, and returns all that are open. */
    private synchronized Map<NodeId, Long> demands() {
        for (NodeId owner : List.copyOf(missed.owners)) {
            if (!sent.containsKey(owner)) {
                missed.owners.remove(owner);
                sent.put(owner, node.loop().random().nextLong());
            }
        }
        return new TreeMap<>(sent);
    }

    private CompletableFuture<Confirmation> ask(NodeId owner, Map<NodeId, Long> demands) {
        long id = Objects.requireNonNull(demands.get(owner));
        return node.rpc().ask(owner, RedundancyMessages.demand(id), TIMEOUT, Confirmation::read);
    }

    private synchronized void learn(NodeId owner, Confirmation answer, View view) {
        if (answer.confirmed() && answer.epoch() == view.epoch()) {
            sent.remove(owner);
        }
    }

    private Duration pause(int owners) {
        long nanos = (node.loop().nanoTime() - askingSinceNanos) / PAUSES_PER_WAIT;
        return Duration.ofNanos(Math.max(FIRST_PAUSE.toNanos(), Math.min(LONGEST_PAUSE.toNanos(), nanos)))
                .plus(PAUSE_PER_OWNER.multipliedBy(owners));
    }

    /** Answers the demand of a member. The comparisons fill the queue, so the queue is read after they have ended. */
    CompletableFuture<Confirmation> answer(long id) {
        return CompletableFuture.supplyAsync(
                        () -> antiEntropy.provedEpoch(received.computeIfAbsent(id, first -> antiEntropy.demandProof())),
                        node.loop()::execute)
                .thenCompose(epoch -> epoch == 0
                        ? CompletableFuture.completedFuture(new Confirmation(0, false))
                        : node.store()
                                .read(tables ->
                                        new Confirmation(epoch, tables.copiesQueued(Set.of(node.self()), 1) == 0)));
    }
}
