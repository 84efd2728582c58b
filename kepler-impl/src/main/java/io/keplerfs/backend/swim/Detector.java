package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Detects failed members of one cluster with SWIM (Das, Gupta, Motivala 2002) and Lifeguard (Dadgar, Phillips, Currey 2018). A
 * pure state machine: a message or a tick goes in, effects come out. It has no clock, thread or socket, and is confined to one
 * thread.
 *
 * <p>All times are nanoseconds of one monotonic clock, which the caller reads. Call {@link #tick} at {@link #wakeNanos} or soon
 * after it. A caller that comes much later was paused, and probes that expired in the meantime accuse no member.
 *
 * <p>For maintainers: {@link Roster} knows the members, {@link BroadcastQueue} the claims that still have to be sent, {@link
 * Prober} the running probe. This class applies what arrives and decides when to send.
 */
final class Detector {
    /** Smaller clusters exchange full states without comparing them first. */
    private static final int MIN_MEMBERS_TO_COMPARE = 16;

    /** Members that must confirm a leave. They spread it to the others. */
    private static final int LEAVE_ACKS_WANTED = 3;
    /** A node that stops waits only half a second, so it repeats its pings sooner than a probe would. */
    private static final long LEAVE_ROUND_NANOS = Duration.ofMillis(150).toNanos();

    private final SwimTimings timings;
    private final BroadcastQueue broadcasts = new BroadcastQueue();
    private final DetectorStats stats = new DetectorStats();
    private final Outbox outbox;
    private final Roster roster;
    private final Prober prober;

    private final long intervalNanos;
    private long nextGossipNanos;
    private long nextSyncNanos;
    private long lastSyncNanos;
    private long nextRetryNanos;
    private long nextLeavePingNanos;
    private final Set<NodeId> leaveHeardBy = new HashSet<>();
    private long firstLeaveSequence;
    private int leaveRounds;
    private boolean departed;
    private long wakeNanos;

    Detector(MemberInfo self, SwimTimings timings, RandomGenerator random, long nowNanos) {
        this.timings = timings;
        List<Effect> effects = new ArrayList<>();
        roster = new Roster(self, timings, random, broadcasts, effects::add);
        outbox = new Outbox(effects, roster, broadcasts, random.nextLong());
        prober = new Prober(roster, timings, outbox, stats, random, nowNanos);
        intervalNanos = timings.probeInterval().toNanos();
        nextGossipNanos = nowNanos;
        nextSyncNanos = nowNanos + random.nextLong(timings.syncInterval().toNanos());
        lastSyncNanos = nowNanos - intervalNanos;
        nextRetryNanos = nowNanos;
        wakeNanos = nowNanos;
    }

    MemberInfo self() {
        return roster.self();
    }

    List<MemberInfo> members() {
        return roster.members();
    }

    DetectorStats stats() {
        return stats;
    }

    Roster roster() {
        return roster;
    }

    BroadcastQueue broadcasts() {
        return broadcasts;
    }

    Prober prober() {
        return prober;
    }

    boolean isLiving(NodeId id) {
        MemberRecord member = roster.find(id);
        return member != null && member.isLiving();
    }

    long wakeNanos() {
        return wakeNanos;
    }

    // ---- input

    List<Effect> tick(long nowNanos) {
        compensateForPause(nowNanos);
        prober.nackOverdueRelays(nowNanos);
        if (isLeaving()) {
            announceLeave(nowNanos);
        } else {
            prober.advance(nowNanos);
            expireSuspicions(nowNanos);
            syncWithRandomMember(nowNanos);
            removeOldAndRetryDead(nowNanos);
        }
        gossip(nowNanos);
        return drain(nowNanos);
    }

    /** Takes a packet, or the reply to an {@link Effect.Exchange}. */
    List<Effect> receive(GossipMessage message, long nowNanos) {
        compensateForPause(nowNanos);
        applyAll(message, nowNanos);
        if (message instanceof GossipMessage.Ping ping && isForUs(ping.target())) {
            outbox.send(ping.sender(), claims -> ack(ping, claims), nowNanos);
        } else if (message instanceof GossipMessage.Ack ack) {
            // Acks of earlier probes may still arrive. Their senders do not know of the leave yet.
            if (isLeaving() && ack.sequence() - firstLeaveSequence > 0) {
                leaveHeardBy.add(ack.target());
            }
            prober.acknowledged(ack, nowNanos);
        } else if (message instanceof GossipMessage.PingRequest ask && !isLeaving()) {
            prober.relay(ask, nowNanos);
        } else if (message instanceof GossipMessage.Nack nack) {
            prober.nacked(nack);
        } else if (message instanceof GossipMessage.CompareReply reply && reply.buckets() != 0 && !isLeaving()) {
            sync(GossipAddress.of(reply.sender().address()), reply.buckets(), nowNanos);
        }
        return drain(nowNanos);
    }

    /** Takes a request that arrived over TCP. The effects contain an {@link Effect.Answer} if it is for this node. */
    List<Effect> answer(GossipMessage.Request request, long nowNanos) {
        compensateForPause(nowNanos);
        applyAll(request, nowNanos);
        if (request instanceof GossipMessage.Ping ping && isForUs(ping.target())) {
            List<Claim> claims = outbox.claimsFor(ping.sender().id(), none -> ack(ping, none), nowNanos);
            outbox.add(new Effect.Answer(ack(ping, claims)));
        } else if (request instanceof GossipMessage.Sync sync) {
            stats.statesAnswered.increment();
            outbox.add(new Effect.Answer(new GossipMessage.SyncReply(self(), roster.claims(sync.buckets(), nowNanos))));
        } else if (request instanceof GossipMessage.Compare compare) {
            stats.sumsAnswered.increment();
            long differing = roster.digest().differences(compare.sums());
            outbox.add(new Effect.Answer(new GossipMessage.CompareReply(self(), differing)));
        }
        return drain(nowNanos);
    }

    /** Exchanges full states with a member of this cluster at the address. */
    List<Effect> join(GossipAddress address, long nowNanos) {
        syncWith(address, nowNanos);
        return drain(nowNanos);
    }

    /** Forgets all other members, because this node has entered another cluster. */
    List<Effect> forgetOthers(long nowNanos) {
        roster.forgetAll("this node has changed its cluster");
        prober.reset();
        return drain(nowNanos);
    }

    /** Begins to leave. {@link Effect.Departed} follows once, when enough members have confirmed it. */
    List<Effect> leave(long nowNanos) {
        if (!isLeaving()) {
            prober.reset();
            roster.updateSelf(self().withState(MemberState.LEFT), "leaving");
            nextLeavePingNanos = nowNanos;
            firstLeaveSequence = outbox.nextSequence();
            announceLeave(nowNanos);
        }
        return drain(nowNanos);
    }

    // ---- time

    private void expireSuspicions(long nowNanos) {
        for (MemberRecord suspect : roster.expiredSuspects(nowNanos)) {
            Claim death = new Claim(suspect.info.withState(MemberState.DEAD), self().id());
            stats.deaths.increment();
            roster.become(suspect, death, nowNanos, "suspected and did not refute in time");
        }
    }

    /** After a pause of this node, missing answers say nothing about the other members. */
    private void compensateForPause(long nowNanos) {
        long lateNanos = nowNanos - wakeNanos;
        if (lateNanos > intervalNanos) {
            prober.health().worse(1);
            prober.reset();
            roster.suspicions().forEach(suspicion -> suspicion.postpone(lateNanos));
            wakeNanos = nowNanos;
        }
    }

    // ---- claims of other members

    private void applyAll(GossipMessage message, long nowNanos) {
        boolean sync = message instanceof GossipMessage.Sync || message instanceof GossipMessage.SyncReply;
        applySender(message.sender(), nowNanos);
        for (Claim claim : message.claims()) {
            if (sync) {
                applyFromFullState(claim, nowNanos);
            } else {
                apply(claim, nowNanos);
            }
        }
    }

    /**
     * Applies a claim of a full state, which may be long out of date, above all after a partition. So a member that is dead
     * there becomes only suspect here and can refute. A dead member that is new here is dead at once, because a suspicion would
     * count it as living.
     */
    private void applyFromFullState(Claim claim, long nowNanos) {
        NodeId id = claim.member().id();
        boolean dead = claim.member().state() == MemberState.DEAD;
        if (dead && !isForUs(id) && roster.find(id) == null) {
            roster.addDead(claim, nowNanos);
        } else if (dead) {
            apply(new Claim(claim.member().withState(MemberState.SUSPECT), claim.by()), nowNanos);
        } else {
            apply(claim, nowNanos);
        }
    }

    private void applySender(MemberInfo sender, long nowNanos) {
        MemberRecord before = roster.find(sender.id());
        boolean wasDead = before != null && before.info.state() == MemberState.DEAD;
        apply(Claim.of(sender), nowNanos);
        MemberRecord member = before == null ? roster.find(sender.id()) : before;
        if (member != null) {
            member.contactStats().heardAt(nowNanos);
        }
        boolean isBack = wasDead && isLiving(sender.id());
        // The member may come from the other side of a partition, with claims that are new here. If many return at
        // once, one
        // exchange is enough.
        if (isBack && !isLeaving() && nowNanos - lastSyncNanos >= intervalNanos) {
            syncWith(GossipAddress.of(sender.address()), nowNanos);
        }
    }

    private void apply(Claim claim, long nowNanos) {
        if (isForUs(claim.member().id())) {
            refute(claim);
        } else {
            roster.apply(
                    claim,
                    nowNanos,
                    claim.isAccusation() ? "accused by " + roster.name(claim.by()) : "according to itself");
        }
    }

    /**
     * Refutes a claim that this node is suspect, dead or gone, or that comes from an earlier run, with a higher incarnation.
     */
    private void refute(Claim claim) {
        MemberInfo claimed = claim.member();
        MemberInfo self = self();
        boolean accused = claimed.state() != MemberState.ALIVE && claimed.incarnation() >= self.incarnation();
        // A copy of this node uses its incarnations again, at another address.
        boolean fromEarlierRun = claimed.incarnation() > self.incarnation()
                || (claimed.incarnation() == self.incarnation()
                        && !claimed.address().equals(self.address()));
        if (isLeaving() || !(accused || fromEarlierRun)) {
            return;
        }
        if (accused) {
            stats.refutes.increment();
            prober.health().worse(1);
        }
        long incarnation = Math.min(GossipCodec.MAX_INCARNATION, claimed.incarnation() + 1);
        MemberInfo renewed = new MemberInfo(
                self.id(), self.label(), self.zone(), self.weight(), self.address(), incarnation, MemberState.ALIVE);
        roster.updateSelf(renewed, "refuting: called " + claimed.state() + " by " + roster.name(claim.by()));
    }

    // ---- messages to other members

    private void gossip(long nowNanos) {
        if (nextGossipNanos - nowNanos > 0 || broadcasts.isEmpty()) {
            return;
        }
        nextGossipNanos = nowNanos + timings.gossipInterval().toNanos();
        for (MemberRecord member :
                roster.pick(timings.gossipFanout(), member -> member.isLiving() || diedRecently(member, nowNanos))) {
            outbox.send(member.info, claims -> new GossipMessage.Gossip(self(), claims), nowNanos);
        }
    }

    private boolean diedRecently(MemberRecord member, long nowNanos) {
        return member.info.state() == MemberState.DEAD
                && nowNanos - member.sinceNanos < timings.recentlyDead().toNanos();
    }

    private void syncWithRandomMember(long nowNanos) {
        if (nextSyncNanos - nowNanos > 0) {
            return;
        }
        nextSyncNanos = nowNanos + timings.syncNanos(roster.living());
        List<MemberRecord> partner = roster.pick(1, member -> member.info.state() == MemberState.ALIVE);
        partner.forEach(member -> compareWith(member.address(), nowNanos));
    }

    private void compareWith(GossipAddress address, long nowNanos) {
        // The checksums take as many bytes as a full state of ten members.
        if (roster.living() < MIN_MEMBERS_TO_COMPARE) {
            syncWith(address, nowNanos);
        } else {
            stats.sumsAsked.increment();
            outbox.add(new Effect.Exchange(
                    address, new GossipMessage.Compare(self(), roster.digest().sums())));
        }
    }

    private void syncWith(GossipAddress address, long nowNanos) {
        lastSyncNanos = nowNanos;
        sync(address, MemberDigest.ALL, nowNanos);
    }

    private void sync(GossipAddress address, long buckets, long nowNanos) {
        stats.statesAsked.increment();
        List<Claim> claims = roster.claims(buckets, nowNanos);
        outbox.add(new Effect.Exchange(address, new GossipMessage.Sync(self(), buckets, claims)));
    }

    /** Pings at most one dead member per interval, so that half a cluster that is cut off costs no more than a probe. */
    private void removeOldAndRetryDead(long nowNanos) {
        if (nextRetryNanos - nowNanos > 0) {
            return;
        }
        nextRetryNanos = nowNanos + intervalNanos;
        roster.forgetOld(nowNanos);
        roster.deadToRetry(nowNanos).ifPresent(dead -> {
            roster.retryLater(dead, nowNanos);
            outbox.ping(dead, nowNanos);
        });
    }

    /** Members that ignore two pings have probably stopped too. One confirmation is enough then, because gossip spreads it. */
    private boolean isLeaveConfirmed() {
        return leaveHeardBy.size() >= Math.min(leaveRounds > 2 ? 1 : LEAVE_ACKS_WANTED, roster.living() - 1);
    }

    private void announceLeave(long nowNanos) {
        if (!isLeaveConfirmed() && nextLeavePingNanos - nowNanos <= 0) {
            leaveRounds++;
            nextLeavePingNanos = nowNanos
                    + Math.min(LEAVE_ROUND_NANOS, timings.probeTimeout().toNanos());
            for (MemberRecord member : roster.pick(
                    2 * LEAVE_ACKS_WANTED, member -> member.isLiving() && !leaveHeardBy.contains(member.info.id()))) {
                outbox.ping(member, nowNanos);
            }
        }
    }

    private GossipMessage.Ack ack(GossipMessage.Ping ping, List<Claim> claims) {
        return new GossipMessage.Ack(self(), ping.sequence(), self().id(), claims);
    }

    private boolean isForUs(NodeId id) {
        return id.equals(self().id());
    }

    private boolean isLeaving() {
        return self().state() == MemberState.LEFT;
    }

    private List<Effect> drain(long nowNanos) {
        if (isLeaving() && !departed && isLeaveConfirmed()) {
            departed = true;
            outbox.add(new Effect.Departed());
        }
        wakeNanos = nextWake(nowNanos);
        stats.localHealth = prober.health().score();
        stats.broadcasts = broadcasts.size();
        List<Effect> drained = outbox.drain();
        drained.forEach(this::countFalseAlarm);
        return drained;
    }

    /** Counts members that this node accused and that are alive. A restarted member looks the same from here. */
    private void countFalseAlarm(Effect effect) {
        if (effect instanceof Effect.MemberChanged changed && changed.now().state() == MemberState.ALIVE) {
            MemberRecord member = roster.find(changed.now().id());
            if (member != null && member.clearAccusation()) {
                (changed.before() == MemberState.DEAD ? stats.falseDeaths : stats.falseSuspicions).increment();
            }
        }
    }

    private long nextWake(long nowNanos) {
        long wait = intervalNanos;
        if (!isLeaving()) {
            wait = prober.waitNanos(Math.min(wait, nextSyncNanos - nowNanos), nowNanos);
            for (Suspicion suspicion : roster.suspicions()) {
                wait = Math.min(wait, suspicion.deadlineNanos() - nowNanos);
            }
        } else if (!departed) {
            wait = Math.min(wait, nextLeavePingNanos - nowNanos);
        }
        if (!broadcasts.isEmpty() && roster.living() > 1) {
            wait = Math.min(wait, nextGossipNanos - nowNanos);
        }
        return nowNanos + Math.max(0, wait);
    }
}
