package io.keplerfs.sim.whole;

import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Replaces the failure detector. Each node learns the state of the others late, and sometimes wrongly, unless it is exact. */
public final class SimMembership {
    private static final Duration CHECK_EVERY = Duration.ofMillis(500);

    private final SimLoop world;
    private final FaultyNetwork network;
    private final SplittableRandom random;
    private final Map<NodeId, LocalMembership> memberships = new TreeMap<>();
    /** Probability that one check finds a living node silent. */
    public double mistakes;

    /** Whether processes with one id greet each other. */
    public boolean copiesAreSeeds;

    /** Whether a node is dead from its crash to its next start, whatever the network does. So a story decides alone who is evicted. */
    public boolean isExact;

    /** False while nodes start that know each other from their view, because a thousand nodes would exchange a million greetings. */
    public boolean introduces = true;

    /** What every node knows if the membership is exact. */
    private List<MemberInfo> truth = List.of();

    SimMembership(SimLoop world, FaultyNetwork network) {
        this.world = world;
        this.network = network;
        this.random = world.fork();
    }

    /** The members that this node knows. */
    public List<MemberInfo> members(NodeId node) {
        return memberships.containsKey(node) ? memberships.get(node).members() : List.of();
    }

    Membership of(SimProcess life) {
        return new LocalMembership(life);
    }

    /** Tells all nodes at once that the node on this machine has started or crashed, if the membership is exact. */
    void announce(NodeId machine, MemberState before) {
        if (isExact && memberships.containsKey(machine)) {
            truth = memberships.values().stream().map(LocalMembership::truth).toList();
            MemberInfo now = memberships.get(machine).truth();
            living().filter(other -> introduces).forEach(other -> other.host().memberChanged(before, now));
        }
    }

    private Stream<LocalMembership> living() {
        return List.copyOf(memberships.values()).stream().filter(node -> !node.life.isDead());
    }

    private static NodeId machineOf(MemberInfo node) {
        return FaultyNetwork.machineAt(node.address().host());
    }

    private static final class KnownMember {
        MemberInfo info;
        long silentSince;
        long silenceLimitNanos;

        KnownMember(MemberInfo info) {
            this.info = info;
        }
    }

    /** What one node believes about the others, from its start to its crash. */
    private final class LocalMembership implements Membership {
        private final SimProcess life;
        private final Map<NodeId, KnownMember> members = new TreeMap<>();
        private @Nullable MemberInfo self;
        private @Nullable Host host;
        private boolean left;

        LocalMembership(SimProcess life) {
            this.life = life;
        }

        @Override
        public int bind(String name, int port) {
            return 1;
        }

        @Override
        public void start(Local local, Host node) {
            self = local.self();
            host = node;
            boolean isNew = memberships.put(machineOf(local.self()), this) == null;
            if (isExact) {
                announce(machineOf(local.self()), isNew ? MemberState.ALIVE : MemberState.DEAD);
                if (introduces) {
                    // The node starts its jobs first.
                    life.schedule(Duration.ofNanos(1), this::meetAll);
                }
                return;
            }
            members.put(local.self().id(), new KnownMember(local.self()));
            node.memberChanged(MemberState.ALIVE, local.self());
            local.known().forEach(peer -> members.put(peer.id(), new KnownMember(peer.withState(MemberState.SUSPECT))));
            checkAll();
        }

        private Host host() {
            return Objects.requireNonNull(host);
        }

        private MemberInfo truth() {
            return Objects.requireNonNull(self).withState(life.isDead() ? MemberState.DEAD : MemberState.ALIVE);
        }

        private void meetAll() {
            if (host().card().clusterId().isEmpty()) {
                living().filter(other -> other.host().card().clusterId().isPresent())
                        .findFirst()
                        .ifPresent(member ->
                                host().clusterMet(member.truth(), member.host().card()));
            }
            truth.forEach(member -> host().memberChanged(member.state(), member));
        }

        private void checkAll() {
            life.schedule(CHECK_EVERY.plusMillis(random.nextInt(100)), this::checkAll);
            List.copyOf(memberships.values()).forEach(this::check);
        }

        private void check(LocalMembership other) {
            MemberInfo me = self;
            MemberInfo there = other.self;
            Host mine = host;
            Host theirs = other.host;
            if (me == null
                    || there == null
                    || mine == null
                    || theirs == null
                    || (me.id().equals(there.id()) && (!copiesAreSeeds || other == this))
                    || mine.silent()) {
                return;
            }
            boolean answers = !other.life.isDead()
                    && !other.life.isPaused()
                    && !theirs.silent()
                    && network.isOpen(machineOf(me), machineOf(there))
                    && network.isOpen(machineOf(there), machineOf(me));
            ClusterCard card = theirs.card();
            if (answers
                    && (me.id().equals(there.id())
                            || !card.clusterId().equals(mine.card().clusterId()))) {
                mine.clusterMet(there, card);
                // A node of another cluster answers no probe.
                answers = false;
            }
            KnownMember known = me.id().equals(there.id()) ? null : members.get(there.id());
            if (known == null && answers) {
                KnownMember first = new KnownMember(there);
                members.put(there.id(), first);
                mine.memberChanged(there.state(), there);
            } else if (known != null && (answers || known.info.address().equals(there.address()))) {
                judge(known, there, answers && random.nextDouble() >= mistakes, other.left, mine);
            }
        }

        private void judge(KnownMember known, MemberInfo there, boolean answers, boolean leaving, Host mine) {
            if (answers && !leaving) {
                known.silentSince = 0;
                become(known, there, MemberState.ALIVE, mine);
                return;
            } else if (leaving) {
                become(known, known.info, MemberState.LEFT, mine);
                return;
            }
            if (known.silentSince == 0) {
                known.silentSince = world.nowNanos();
                known.silenceLimitNanos = random.nextLong(2_000_000_000L, 8_000_000_000L);
            }
            long silent = world.nowNanos() - known.silentSince;
            if (silent > known.silenceLimitNanos) {
                become(known, known.info, MemberState.DEAD, mine);
            } else if (silent > 1_000_000_000L) {
                become(known, known.info, MemberState.SUSPECT, mine);
            }
        }

        private void become(KnownMember known, MemberInfo latest, MemberState state, Host mine) {
            MemberState before = known.info.state();
            MemberInfo now = latest.withState(state);
            if (!now.equals(known.info) && !(before == MemberState.DEAD && state == MemberState.SUSPECT)) {
                known.info = now;
                mine.memberChanged(before, now);
            }
        }

        @Override
        public List<MemberInfo> members() {
            return isExact
                    ? truth
                    : new ArrayList<>(
                            members.values().stream().map(known -> known.info).toList());
        }

        @Override
        public List<Seed> seeds() {
            return List.of();
        }

        @Override
        public void cardChanged() {}

        @Override
        public void use(Keyring keys) {}

        @Override
        public Report report() {
            return Report.NONE;
        }

        @Override
        public void leave(Duration timeout) {
            left = true;
        }

        @Override
        public void close() {}
    }
}
