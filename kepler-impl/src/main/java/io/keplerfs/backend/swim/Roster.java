package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds all members that this node knows, itself included. Only {@link #become} changes the state of a member.
 *
 * <pre>
 * from \ to   ALIVE    SUSPECT  DEAD     LEFT      =  at the same incarnation, &gt; only at a higher one
 * ALIVE       &gt;        =        =        =
 * SUSPECT     &gt;        &gt;        =        =
 * DEAD        &gt;        &gt;        &gt;        =
 * LEFT        &gt;        &gt;        &gt;        &gt;
 * </pre>
 */
final class Roster {
    /** Ten times the largest expected cluster. Each member takes about 500 bytes. Further members are ignored. */
    static final int MAX_MEMBERS = 16_384;

    /** Further accusers that shorten a suspicion to the minimum (Lifeguard's K). */
    private static final int CONFIRMATIONS = 3;

    private final SwimTimings timings;
    private final RandomGenerator random;
    private final Consumer<Effect> effects;
    private final BroadcastQueue broadcasts;
    private final MemberIndex others;

    /** The other members that are dead or have left. */
    private final Map<NodeId, MemberRecord> deadOrLeft = new LinkedHashMap<>();

    private final Map<NodeId, Suspicion> suspicions = new LinkedHashMap<>();

    /** Shuffled anew for each round. */
    private final List<MemberRecord> probeOrder = new ArrayList<>();

    private MemberInfo self;
    private int nextToProbeIndex;
    private int living = 1;

    Roster(
            MemberInfo self,
            SwimTimings timings,
            RandomGenerator random,
            BroadcastQueue broadcasts,
            Consumer<Effect> effects) {
        this.self = self;
        this.timings = timings;
        this.random = random;
        this.broadcasts = broadcasts;
        this.effects = effects;
        others = new MemberIndex(random);
    }

    MemberInfo self() {
        return self;
    }

    /** Number of members that are alive or suspect, this node included. */
    int living() {
        return living;
    }

    @Nullable
    MemberRecord find(NodeId id) {
        return others.find(id);
    }

    Collection<MemberRecord> others() {
        return others.all();
    }

    List<MemberInfo> members() {
        List<MemberInfo> members = new ArrayList<>(others.size() + 1);
        members.add(self);
        others.all().forEach(member -> members.add(member.info));
        return List.copyOf(members);
    }

    /** Returns the label for the log, or the id if the label is unknown. */
    String name(NodeId id) {
        MemberRecord member = id.equals(self.id()) ? null : others.find(id);
        return member == null ? id.equals(self.id()) ? self.label() : id.toString() : member.info.label();
    }

    /** Lets other threads call {@link MemberRecord#contact}. */
    Map<NodeId, MemberRecord> index() {
        Map<NodeId, MemberRecord> index = new HashMap<>();
        others.all().forEach(member -> index.put(member.info.id(), member));
        return index;
    }

    /** Changes what this node says about itself. */
    void updateSelf(MemberInfo newSelf, String reason) {
        MemberState before = self.state();
        self = newSelf;
        broadcasts.tell(Claim.of(newSelf));
        effects.accept(new Effect.MemberChanged(before, newSelf, reason));
    }

    /** Applies a claim about another member if it is stronger than what is known. */
    void apply(Claim claim, long nowNanos, String reason) {
        MemberRecord member = others.find(claim.member().id());
        MemberState state = claim.member().state();
        if (member == null) {
            // Gossip about the dead is for nodes that knew them. New nodes learn of them from a full state.
            if (state == MemberState.ALIVE || state == MemberState.SUSPECT) {
                addNew(claim, nowNanos);
            }
        } else if (claim.overrides(member.info)) {
            become(member, claim, nowNanos, reason);
        } else if (state == MemberState.SUSPECT && claim.member().equals(member.info)) {
            confirm(claim);
        }
    }

    /** Adds a member that is new here and alive or suspect. Ignored when the roster is full. */
    private void addNew(Claim claim, long nowNanos) {
        if (others.size() >= MAX_MEMBERS) {
            return;
        }
        MemberInfo info = claim.member();
        MemberRecord member = new MemberRecord(info, claim.by(), nowNanos);
        others.add(member);
        // At a random position, so that each node probes a new member after half a round on average.
        probeOrder.add(nextToProbeIndex + random.nextInt(probeOrder.size() - nextToProbeIndex + 1), member);
        living++;
        if (info.state() == MemberState.SUSPECT) {
            suspect(info.id(), claim.by(), nowNanos);
        }
        broadcasts.tell(claim);
        effects.accept(new Effect.MemberChanged(info.state(), info, "new"));
    }

    /**
     * Adds a member that is new here and dead for the sender. Its age is taken over, because otherwise nodes would pass it on
     * for ever. It is not broadcast, because the other members know it.
     */
    void addDead(Claim claim, long nowNanos) {
        long ageNanos = TimeUnit.MINUTES.toNanos(claim.ageMinutes());
        if (others.size() >= MAX_MEMBERS
                || !claim.member().ownsData()
                || ageNanos >= timings.deadMemory().toNanos()) {
            return;
        }
        MemberRecord member = new MemberRecord(claim.member(), claim.by(), nowNanos - ageNanos);
        others.add(member);
        probeOrder.add(member);
        deadOrLeft.put(claim.member().id(), member);
        retryLater(member, nowNanos);
        effects.accept(
                new Effect.MemberChanged(MemberState.DEAD, member.info, "already dead, according to a full state"));
    }

    /** Adds living members without events, because a simulation need not wait until 10,000 nodes have met. */
    void addLongKnown(Collection<MemberInfo> everybody, long nowNanos) {
        for (MemberInfo info : everybody) {
            if (!info.id().equals(self.id())) {
                MemberRecord member = new MemberRecord(info, info.id(), nowNanos);
                others.add(member);
                probeOrder.add(member);
                living++;
            }
        }
        shuffleProbeOrder();
    }

    /** Changes the state of a member. The only method that does. The claim must override what is known. */
    void become(MemberRecord member, Claim claim, long nowNanos, String reason) {
        MemberInfo before = member.info;
        if (!claim.overrides(before)) {
            throw new IllegalStateException("illegal change from " + before + " to " + claim);
        }
        boolean wasLiving = member.isLiving();
        member.apply(claim, nowNanos);
        living += (member.isLiving() ? 1 : 0) - (wasLiving ? 1 : 0);
        if (member.isLiving()) {
            deadOrLeft.remove(before.id());
        } else {
            deadOrLeft.put(before.id(), member);
        }
        suspicions.remove(before.id());
        if (claim.member().state() == MemberState.SUSPECT) {
            suspect(before.id(), claim.by(), nowNanos);
        }
        retryLater(member, nowNanos);
        broadcasts.tell(member.claim(nowNanos));
        effects.accept(new Effect.MemberChanged(before.state(), member.info, reason));
    }

    void retryLater(MemberRecord member, long nowNanos) {
        member.retryNanos = nowNanos + timings.deadRetry().toNanos();
    }

    private void suspect(NodeId id, NodeId by, long nowNanos) {
        int possibleConfirmations = Math.max(0, living - 2);
        suspicions.put(
                id,
                new Suspicion(
                        by,
                        nowNanos,
                        timings.shortestSuspicionNanos(living),
                        timings.longestSuspicionNanos(living),
                        Math.min(CONFIRMATIONS, possibleConfirmations)));
    }

    /** Counts a further accuser of a suspect, and broadcasts it if it is new. */
    private void confirm(Claim claim) {
        Suspicion suspicion = suspicions.get(claim.member().id());
        if (suspicion != null && suspicion.confirm(claim.by())) {
            broadcasts.tell(claim);
        }
    }

    List<MemberRecord> expiredSuspects(long nowNanos) {
        if (suspicions.isEmpty()) {
            return List.of();
        }
        return suspicions.entrySet().stream()
                .filter(entry -> entry.getValue().deadlineNanos() - nowNanos <= 0)
                .map(entry -> Objects.requireNonNull(others.find(entry.getKey()), "a suspect is known"))
                .toList();
    }

    Collection<Suspicion> suspicions() {
        return suspicions.values();
    }

    /** Returns the next member to probe. Each is probed once per round, in an unpredictable order (SWIM, section 4.3). */
    @Nullable
    MemberRecord nextToProbe() {
        for (int tried = 0; tried <= probeOrder.size(); tried++) {
            if (nextToProbeIndex >= probeOrder.size()) {
                shuffleProbeOrder();
            }
            if (probeOrder.isEmpty()) {
                return null;
            }
            MemberRecord candidate = probeOrder.get(nextToProbeIndex++);
            if (candidate.isLiving()) {
                return candidate;
            }
        }
        return null;
    }

    private void shuffleProbeOrder() {
        nextToProbeIndex = 0;
        for (int i = probeOrder.size() - 1; i > 0; i--) {
            Collections.swap(probeOrder, i, random.nextInt(i + 1));
        }
    }

    /** Returns at most {@code most} different random members. */
    List<MemberRecord> pick(int most, Predicate<MemberRecord> predicate) {
        return others.pick(most, predicate);
    }

    /** Returns a random dead member that was not pinged for a while. */
    Optional<MemberRecord> deadToRetry(long nowNanos) {
        List<MemberRecord> due = deadOrLeft.values().stream()
                .filter(member -> member.info.state() == MemberState.DEAD && member.retryNanos - nowNanos <= 0)
                .toList();
        return due.isEmpty() ? Optional.empty() : Optional.of(due.get(random.nextInt(due.size())));
    }

    /** Returns all claims about other members in these buckets of a {@link MemberDigest}. */
    List<Claim> claims(long buckets, long nowNanos) {
        return others.all().stream()
                .filter(member -> MemberDigest.contains(buckets, member.info.id()))
                .map(member -> member.claim(nowNanos))
                .toList();
    }

    MemberDigest digest() {
        MemberDigest digest = new MemberDigest();
        digest.add(self);
        others.all().forEach(member -> digest.add(member.info));
        return digest;
    }

    /** Forgets members that have been dead for a day or have left a minute ago. The host gets no event. */
    void forgetOld(long nowNanos) {
        Set<MemberRecord> forgotten = new HashSet<>();
        for (MemberRecord member : deadOrLeft.values()) {
            // A node without data has a new id at each start, so thousands of dead ones would pile up.
            boolean left = member.info.state() == MemberState.LEFT || !member.info.ownsData();
            long memoryNanos = (left ? timings.leftMemory() : timings.deadMemory()).toNanos();
            if (nowNanos - member.sinceNanos >= memoryNanos) {
                forgotten.add(member);
            }
        }
        if (!forgotten.isEmpty()) {
            forget(forgotten::contains);
        }
    }

    /** Forgets all other members. The host is told that they have left. */
    void forgetAll(String reason) {
        others.all().stream()
                .filter(member -> member.info.state() != MemberState.LEFT)
                .forEach(member -> effects.accept(new Effect.MemberChanged(
                        member.info.state(), member.info.withState(MemberState.LEFT), reason)));
        suspicions.clear();
        broadcasts.clear();
        living = 1;
        forget(member -> true);
    }

    private void forget(Predicate<MemberRecord> predicate) {
        others.removeIf(predicate);
        deadOrLeft.values().removeIf(predicate);
        // Members that were probed in this round must stay before those that were not.
        int kept = 0;
        for (MemberRecord had : probeOrder.subList(0, nextToProbeIndex)) {
            kept += predicate.test(had) ? 0 : 1;
        }
        probeOrder.removeIf(predicate);
        nextToProbeIndex = kept;
    }
}
