package io.keplerfs.cluster.repair.redundancy;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.redundancy.UniqueData.Kind;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.ViewProposer.EvictionCheck;
import io.keplerfs.cluster.view.policy.Autopilot;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers which other members have the only replicas of something, because a dead member can no longer be asked for its
 * {@link UniqueData}. Confined to the loop, except where a method says otherwise.
 *
 * <p>A member is noted when it owns data in a view with one replica, survives a forced view, or joins with files of its own. If members
 * are evicted early, so is each owner that survives an eviction, so that no second one follows before the replicas are restored. This node
 * then asks until the other owners have everything. Without such a member it sends nothing. See docs/internals/protocol.md#unique-data.
 *
 * <pre>
 * request                u8 kind
 * answer                 long stage | bool brings files | bool has unique data | bool has chunks | bool lacks nothing | holders
 *                          | [ bool awaits no copy | [ survivors ] ], only if members are evicted early
 * setting "sole holders" holders | [ survivors ]
 * survivors              list of uuid: the holders that are only noted because of an eviction
 * holders                list of (uuid member | bool its own report counts)
 * </pre>
 */
public final class SoleHolders implements EvictionCheck {
    private static final String SETTING = "sole holders";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The first rounds follow quickly, because a small cluster is not redundant before they end. A large copy takes hours. */
    private static final Duration FIRST_PAUSE = Duration.ofMillis(250);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(10);

    /** A pause lasts this fraction of the time for which the stage has lasted. */
    private static final int PAUSES_PER_WAIT = 20;

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.SoleHolders");

    /** What proves that a member is no sole holder any more. */
    private enum Awaited {
        /** The member must report that it has no unique data. No other node knows which files it has brought. */
        OWN_REPORT,
        /** The other owners must have all their chunks. */
        COPIES,
        /**
         * As {@link #COPIES}, but other nodes know the references of the member. If it dies, it is therefore enough that the living owners
         * await no copy. They could never finish a comparison with it.
         */
        REFILL
    }

    /** What a member answers, in its present stage. */
    private record Answer(
            long stage,
            boolean bringsFiles,
            boolean hasUniqueData,
            boolean hasChunks,
            boolean lacksNothing,
            Map<NodeId, Awaited> holders,
            boolean awaitsNoCopy) {
        static Answer read(WireReader in) {
            Answer answer = new Answer(
                    in.int64(),
                    in.bool(),
                    in.bool(),
                    in.bool(),
                    in.bool(),
                    readHolders(in),
                    in.remaining() > 0 && in.bool());
            readSurvivors(in, answer.holders());
            return answer;
        }

        WireWriter write(WireWriter out) {
            out.int64(stage).bool(bringsFiles).bool(hasUniqueData).bool(hasChunks);
            writeHolders(out.bool(lacksNothing), holders);
            return awaitsNoCopy || holders.containsValue(Awaited.REFILL)
                    ? writeSurvivors(out.bool(awaitsNoCopy), holders)
                    : out;
        }
    }

    /** @param full those of the members that await copies and have no room for them */
    private record Round(Map<NodeId, Answer> answers, Set<NodeId> full) {}

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private final UniqueData unique;

    /** New members that have not said yet whether they bring files. */
    private final Set<NodeId> newcomers = new TreeSet<>();

    /** Is replaced, and never changed. */
    private volatile Map<NodeId, Awaited> holders = Map.of();

    private long stage;
    private long stageBeganNanos;
    private long lastEpoch;

    public SoleHolders(RepairContext node, AntiEntropy antiEntropy, UniqueData unique) {
        this.node = node;
        this.antiEntropy = antiEntropy;
        this.unique = unique;
    }

    /** Reads what earlier runs knew, and serves the other members. Call it once, before any message arrives, and not on the loop. */
    public void load() {
        holders = node.store()
                .read(tables -> tables.setting(SETTING)
                        .map(bytes -> new WireReader(bytes))
                        .map(in -> readSurvivors(in, readHolders(in))))
                .join()
                .orElse(Map.of());
        node.rpc().answer(MessageKind.SOLE_HOLDERS, (from, head, body) -> {
            long ownStage = node.views().ownership().map(Ownership::stage).orElse(0L);
            // Comparisons fill the queue, so they must have ended before an empty queue proves anything.
            boolean hasCompared =
                    node.settledView().filter(antiEntropy::hasComparedIn).isPresent();
            boolean hasReadReachable = node.settledView()
                    .filter(antiEntropy::hasReadReachablePeersIn)
                    .isPresent();
            return node.store()
                    .read(tables -> answer(tables, ownStage, hasCompared, hasReadReachable))
                    .thenApply(answer -> answer.write(new WireWriter()).toMessage());
        });
    }

    private Answer answer(Store.Snapshot tables, long ownStage, boolean hasCompared, boolean hasReadReachable) {
        List<Kind> held = unique.held(tables);
        boolean awaitsNoCopy = tables.copiesQueued(Set.of(node.self()), 1) == 0;
        return new Answer(
                ownStage,
                held.contains(Kind.SET_ASIDE_ROWS)
                        || node.views().former().latest().isPresent(),
                !held.isEmpty(),
                !tables.chunksAfter(null, 1).isEmpty(),
                hasCompared && awaitsNoCopy,
                holders,
                hasReadReachable
                        && awaitsNoCopy
                        && node.views().candidacy().autopilot().evictsEarly());
    }

    /** Follows the views from now on. Call it once, on the loop. */
    public void start() {
        if (node.views().ownsData()) {
            node.views().onChange(this::follow);
            node.views().ownership().ifPresent(this::follow);
        }
    }

    @Override
    public boolean hasOnlyReplicas(NodeId member) {
        return holders.containsKey(member);
    }

    @Override
    public CompletableFuture<Void> askMembers() {
        Set<NodeId> members =
                node.views().ownership().map(Ownership::allMembers).orElse(Set.of());
        return ask(members).thenAccept(answers -> {
            Map<NodeId, Awaited> next = new TreeMap<>(holders);
            answers.values()
                    .forEach(answer -> answer.holders().forEach((member, awaited) -> {
                        if (members.contains(member) && !answers.containsKey(member)) {
                            next.putIfAbsent(member, awaited);
                        }
                    }));
            if (remember(next)) {
                node.views().ownership().ifPresent(this::beginRounds);
            }
        });
    }

    @Override
    public CompletableFuture<Autopilot.Replicas> replicasAt(List<NodeId> owners, Ownership settled) {
        boolean hasDrain = settled.current().members().stream().anyMatch(ViewMember::draining);
        return ask(owners)
                .thenCompose(answers -> withFullDisks(answers, hasDrain))
                .thenApply(found -> {
                    Map<NodeId, Answer> answers = found.answers();
                    answers.values().removeIf(answer -> answer.stage() != settled.stage());
                    if (answers.size() < owners.size()) {
                        return Autopilot.Replicas.AWAITED;
                    } else if (answers.values().stream().allMatch(Answer::lacksNothing)) {
                        return Autopilot.Replicas.COMPLETE;
                    }
                    return haveWhatFits(owners, settled, found)
                            ? Autopilot.Replicas.NONE_AWAITED
                            : Autopilot.Replicas.AWAITED;
                });
    }

    private void follow(Ownership now) {
        if (now.stage() == stage) {
            return;
        }
        long knownEpoch = lastEpoch == 0 ? now.current().epoch() : lastEpoch;
        now.newest().members().stream()
                .filter(member -> member.joinedEpoch() > knownEpoch)
                .forEach(member -> newcomers.add(member.id()));
        lastEpoch = now.newest().epoch();

        Map<NodeId, Awaited> next = new TreeMap<>(holders);
        if (hasOneReplica(now.current()) || now.current().isBridge()) {
            next.replaceAll((holder, awaited) -> awaited == Awaited.REFILL ? Awaited.COPIES : awaited);
            now.current().owners().forEach(owner -> next.putIfAbsent(owner, Awaited.COPIES));
        }
        if (node.views().candidacy().autopilot().evictsEarly()
                && !now.newest().ids().containsAll(now.current().owners())) {
            now.current().owners().stream()
                    .filter(owner -> now.newest().has(owner) && node.rpc().reachable(owner))
                    .forEach(owner -> next.putIfAbsent(owner, Awaited.REFILL));
        }
        for (Set<NodeId> members : List.of(next.keySet(), newcomers)) {
            members.retainAll(now.allMembers());
            members.remove(node.self());
        }
        remember(next);
        beginRounds(now);
    }

    static boolean hasOneReplica(View view) {
        return Math.min(view.replication(), view.owners().size()) == 1;
    }

    /** Starts the rounds of a new stage. A round of an earlier stage stops when it sees that stageBeganNanos has changed. */
    private void beginRounds(Ownership now) {
        stage = now.stage();
        stageBeganNanos = Math.max(stageBeganNanos + 1, node.loop().nanoTime());
        round(now, stageBeganNanos);
    }

    private void round(Ownership now, long beganNanos) {
        boolean mayEnd = now.next().isEmpty() && !hasOneReplica(now.current()) && !holders.isEmpty();
        if (beganNanos != stageBeganNanos || (!mayEnd && newcomers.isEmpty())) {
            return;
        }
        Set<NodeId> asked = new TreeSet<>(newcomers);
        if (mayEnd) {
            asked.addAll(holders.keySet());
            boolean awaitsOwners = holders.containsValue(Awaited.COPIES) || holders.containsValue(Awaited.REFILL);
            asked.addAll(awaitsOwners ? now.current().owners() : List.of());
        }
        node.loop()
                .when(ask(asked).thenCompose(answers -> withFullDisks(answers, hasDeadSurvivor())), (found, never) -> {
                    if (found != null && beganNanos == stageBeganNanos) {
                        Map<NodeId, Answer> answers = found.answers();
                        answers.values().removeIf(answer -> answer.stage() != now.stage());
                        learn(now, found, mayEnd);
                        long pauseNanos = (node.loop().nanoTime() - beganNanos) / PAUSES_PER_WAIT;
                        Duration pause = Duration.ofNanos(
                                Math.max(FIRST_PAUSE.toNanos(), Math.min(LONGEST_PAUSE.toNanos(), pauseNanos)));
                        node.loop().schedule(pause, () -> round(now, beganNanos));
                    }
                });
    }

    private boolean hasDeadSurvivor() {
        return holders.keySet().stream()
                .anyMatch(holder ->
                        holders.get(holder) == Awaited.REFILL && !node.rpc().reachable(holder));
    }

    /** Asks for the disks only if an eviction waits for owners that await copies. */
    private CompletableFuture<Round> withFullDisks(Map<NodeId, Answer> answers, boolean evictionWaits) {
        Set<NodeId> awaiting =
                Maps.filterValues(answers, answer -> !answer.awaitsNoCopy()).keySet();
        return evictionWaits && !awaiting.isEmpty()
                ? node.loop()
                        .onLoop(new DiskUsageRpc(node.rpc()).full(awaiting))
                        .thenApply(full -> new Round(answers, full))
                : CompletableFuture.completedFuture(new Round(answers, Set.of()));
    }

    private void learn(Ownership now, Round found, boolean mayEnd) {
        Map<NodeId, Answer> answers = found.answers();
        View view = now.current();
        Map<NodeId, Awaited> next = new TreeMap<>(holders);
        if (mayEnd) {
            next.entrySet().removeIf(holder -> switch (holder.getValue()) {
                case OWN_REPORT -> false;
                case COPIES -> isCopied(holder.getKey(), view, answers);
                case REFILL ->
                    isCopied(holder.getKey(), view, answers) || isRefilledWithout(holder.getKey(), now, found);
            });
        }
        answers.forEach((member, answer) -> {
            if (newcomers.remove(member) && answer.bringsFiles()) {
                next.put(member, Awaited.OWN_REPORT);
            }
            if (!answer.hasUniqueData()) {
                next.replace(member, Awaited.OWN_REPORT, Awaited.COPIES);
            }
        });
        remember(next);
    }

    /** In a settled view with several replicas, each new chunk goes to two owners or more. */
    private static boolean isCopied(NodeId holder, View view, Map<NodeId, Answer> answers) {
        Answer own = answers.get(holder);
        return (own != null && !own.hasChunks())
                || view.owners().stream()
                        .filter(owner -> !owner.equals(holder))
                        .map(answers::get)
                        .allMatch(answer -> answer != null && answer.lacksNothing());
    }

    private boolean isRefilledWithout(NodeId holder, Ownership settled, Round found) {
        Set<NodeId> living = new TreeSet<>(settled.allMembers());
        living.removeIf(member -> !node.rpc().reachable(member));
        return !living.contains(holder)
                && !settled.lacksMajority(living)
                && haveWhatFits(
                        settled.current().owners().stream()
                                .filter(living::contains)
                                .toList(),
                        settled,
                        found);
    }

    /** A full owner never gets its copies, and only the eviction lets a larger disk in. Another owner of its files must have them. */
    private static boolean haveWhatFits(List<NodeId> owners, Ownership settled, Round found) {
        Set<NodeId> refilled =
                Maps.filterValues(found.answers(), Answer::awaitsNoCopy).keySet();
        return refilled.containsAll(owners)
                || (settled.isCoveredBy(refilled)
                        && Sets.union(refilled, found.full()).containsAll(owners));
    }

    private CompletableFuture<Map<NodeId, Answer>> ask(Collection<NodeId> members) {
        return node.loop()
                .onLoop(node.askEach(
                        members,
                        member -> node.rpc().ask(member, MessageKind.SOLE_HOLDERS.request(), TIMEOUT, Answer::read)));
    }

    /** Returns whether that is a change. */
    private boolean remember(Map<NodeId, Awaited> next) {
        if (next.equals(holders)) {
            return false;
        }
        holders = next;
        byte[] record =
                writeSurvivors(writeHolders(new WireWriter(), next), next).toBytes();
        CompletableFuture<Boolean> stored = node.store().write(tables -> {
            tables.putSetting(SETTING, record);
            return true;
        });
        node.loop().when(stored, (done, failure) -> {
            if (failure != null) {
                log.debug("after a restart, only other members will know the sole holders: {}", failure.toString());
            }
        });
        return true;
    }

    private static WireWriter writeHolders(WireWriter out, Map<NodeId, Awaited> holders) {
        return out.list(
                List.copyOf(holders.entrySet()),
                (writer, holder) -> writer.node(holder.getKey()).bool(holder.getValue() == Awaited.OWN_REPORT));
    }

    private static Map<NodeId, Awaited> readHolders(WireReader in) {
        Map<NodeId, Awaited> holders = new TreeMap<>();
        in.list(reader -> Map.entry(reader.node(), reader.bool() ? Awaited.OWN_REPORT : Awaited.COPIES))
                .forEach(holder -> holders.put(holder.getKey(), holder.getValue()));
        return holders;
    }

    private static WireWriter writeSurvivors(WireWriter out, Map<NodeId, Awaited> holders) {
        List<NodeId> survivors = holders.keySet().stream()
                .filter(holder -> holders.get(holder) == Awaited.REFILL)
                .toList();
        return survivors.isEmpty() ? out : out.list(survivors, WireWriter::node);
    }

    /** Marks the survivors among these holders, and returns the same map. */
    private static Map<NodeId, Awaited> readSurvivors(WireReader in, Map<NodeId, Awaited> holders) {
        if (in.remaining() > 0) {
            in.list(WireReader::node).forEach(survivor -> holders.replace(survivor, Awaited.REFILL));
        }
        return holders;
    }

    /** The members that this node knows to have the only replicas of something, by id. Thread-safe. */
    List<NodeId> known() {
        return List.copyOf(holders.keySet());
    }
}
