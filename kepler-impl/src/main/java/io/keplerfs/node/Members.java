package io.keplerfs.node;

import io.keplerfs.KeplerEvent;
import io.keplerfs.base.async.Listeners;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.identity.IdentityGuard;
import io.keplerfs.cluster.view.ClusterEntry;
import io.keplerfs.cluster.view.ClusterMerge;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the address and state of each member, as the membership reports them. Thread-safe.
 *
 * <p>Changes also go to the store and to the listeners. From the store a restarted node finds the others even without its seeds.
 */
final class Members {
    private final Store store;
    private final Views views;
    private final Listeners listeners;
    private final Map<NodeId, MemberInfo> known = new ConcurrentHashMap<>();
    /** Nodes of other clusters, which are asked for their view. */
    private final Map<NodeId, MemberInfo> strangers = new ConcurrentHashMap<>();

    private volatile Consumer<NodeId> afterChange = member -> {};

    Members(Store store, Views views, Listeners listeners) {
        this.store = store;
        this.views = views;
        this.listeners = listeners;
    }

    /** Names the one who is told of each change of a member. It must not block. */
    void onChange(Consumer<NodeId> listener) {
        afterChange = listener;
    }

    /** Finds a member in the membership, or else in the view, where its address may be older. */
    Optional<MemberInfo> find(NodeId id) {
        return met(id).or(() ->
                views.ownership().flatMap(ownership -> ownership.member(id)).map(Members::fromView));
    }

    /** Finds a node that the membership has reported since this node started. Others may have stopped long ago. */
    Optional<MemberInfo> met(NodeId id) {
        return Optional.ofNullable(strangers.getOrDefault(id, known.get(id)));
    }

    /** Whether a node calls from another cluster, and no longer answers the probes of this one. Calls still reach it. */
    boolean isInOtherCluster(NodeId id) {
        MemberInfo asMember = known.get(id);
        return strangers.containsKey(id) && (asMember == null || !isLiving(asMember));
    }

    /** Whether a node that is not in this cluster has called with the name of the member, as its replacement does. */
    boolean hasNamesakeOutside(ViewMember member) {
        return strangers.values().stream()
                .anyMatch(other -> other.ownsData()
                        && other.label().equals(member.label())
                        && !other.id().equals(member.id()));
    }

    private static MemberInfo fromView(ViewMember member) {
        return new MemberInfo(
                member.id(), member.label(), member.zone(), member.weight(), member.address(), 0, MemberState.SUSPECT);
    }

    /**
     * Records a change of a member. The eviction of a dead member does not begin here: {@link io.keplerfs.cluster.view.ViewProposer}
     * polls the list of members twice a second and proposes a view without those that have been dead for long.
     */
    private void memberChanged(MemberInfo now) {
        MemberInfo earlier = known.put(now.id(), now);
        strangers.remove(now.id());
        if (!now.ownsData()) {
            nonOwnerChanged(earlier, now);
            return;
        }
        store.write(tables -> {
            if (now.id().equals(store.nodeId())) {
                IncarnationRecord.keep(tables, now.incarnation());
            } else {
                tables.putPeer(now);
            }
            return null;
        });
        report(earlier, now);
    }

    /** Such a node has a new id at each start, so nothing is kept of it. */
    private void nonOwnerChanged(@Nullable MemberInfo earlier, MemberInfo now) {
        if (!isLiving(now)) {
            known.remove(now.id());
        }
        if (earlier != null || isLiving(now)) {
            report(earlier, now);
        }
    }

    static boolean isLiving(MemberInfo member) {
        return member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT;
    }

    /**
     * Reports the difference to the last known state. The membership forgets dead members, but for listeners they are not new.
     */
    private void report(@Nullable MemberInfo earlier, MemberInfo now) {
        if (earlier == null) {
            if (!now.id().equals(store.nodeId())) {
                listeners.tell(new KeplerEvent.MemberJoined(now.id(), now.label(), now.address(), now.state()));
            }
            return;
        }
        if (earlier.state() != now.state()) {
            listeners.tell(new KeplerEvent.MemberChanged(now.id(), now.label(), earlier.state(), now.state()));
        }
        if (!earlier.address().equals(now.address())) {
            listeners.tell(new KeplerEvent.MemberMoved(now.id(), now.label(), earlier.address(), now.address()));
        }
    }

    /** Answers the membership, and passes on what it reports. */
    record Host(
            Loop loop, DiskWatch disk, Members members, IdentityGuard guard, ClusterEntry founding, ClusterMerge merge)
            implements Membership.Host {
        @Override
        public ClusterCard card() {
            return founding.card();
        }

        @Override
        public boolean silent() {
            return disk.isDown() || guard.isSilent();
        }

        @Override
        public void memberChanged(MemberState before, MemberInfo now) {
            MemberInfo earlier = members.known.get(now.id());
            if (earlier != null && (earlier.incarnation() != now.incarnation() || before == MemberState.DEAD)) {
                guard.wasAway(now.id());
            }
            members.memberChanged(now);
            members.afterChange.accept(now.id());
        }

        @Override
        public void clusterMet(MemberInfo other, ClusterCard card) {
            if (guard.metCopy(other)) {
                return;
            }
            members.strangers.put(other.id(), other);
            loop.execute(() -> {
                founding.met(other, card);
                merge.met(other, founding.card(), card);
            });
        }
    }
}
