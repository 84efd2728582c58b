package io.keplerfs.node.backup;

import io.keplerfs.backup.cluster.OwnCluster;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.text.HostText;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Tells the backup what the views and the membership of a node say. Thread-safe. */
@NullMarked
abstract class ClusterFacts implements OwnCluster {
    /** One address that answers leads to all other members. */
    private static final int MOST_ADDRESSES = 16;

    private final NodeId self;
    private final Supplier<List<MemberInfo>> members;
    private final Views views;

    ClusterFacts(NodeId self, Supplier<List<MemberInfo>> members, Views views) {
        this.self = self;
        this.members = members;
        this.views = views;
    }

    @Override
    public Optional<UUID> id() {
        return views.ownership().map(known -> known.current().clusterId());
    }

    @Override
    public boolean hasMerged(UUID former) {
        return views.former().contains(former);
    }

    @Override
    public long forcedEpoch() {
        return views.ownership().map(known -> known.newest().lineage()).orElse(0L);
    }

    /** Only the views count, and not who seems alive. Members that disagree about that would write the lease in turns. */
    @Override
    public List<String> addresses() {
        Set<NodeId> owners = owners();
        return members.get().stream()
                .filter(member -> owners.contains(member.id()))
                .map(member -> HostText.bracketed(member.address().host()) + ":"
                        + member.address().gossipPort())
                .sorted()
                .limit(MOST_ADDRESSES)
                .toList();
    }

    /** An owner that is only silent may run behind a broken network. */
    @Override
    public boolean isLastOwner() {
        Set<NodeId> running = new HashSet<>(owners());
        members.get().stream()
                .filter(member ->
                        member.state() == MemberState.LEFT && !member.id().equals(self))
                .forEach(member -> running.remove(member.id()));
        return running.equals(Set.of(self));
    }

    @Override
    public boolean runsLastRelease() {
        return suspectsOfLastRelease().stream().anyMatch(this::hasToldRelease);
    }

    /** Whether this running member is known to have the last release. */
    boolean runsLastRelease(NodeId member) {
        return mayRunLastRelease() && suspectsOfLastRelease().contains(member) && hasToldRelease(member);
    }

    private boolean hasToldRelease(NodeId member) {
        return views.releases().of(member).isPresent();
    }

    /** It asks those members again, because one may have come back with this release. */
    @Override
    public boolean mayRunLastRelease() {
        List<NodeId> suspects = suspectsOfLastRelease();
        for (NodeId member : suspects) {
            var unused = views.releases().awaitFit(member);
        }
        return !suspects.isEmpty();
    }

    /** A dead member can keep its place for days, and no bucket may lack its backup for so long. */
    private List<NodeId> suspectsOfLastRelease() {
        if (views.level().has(FormatLevel.SEVEN)) {
            return List.of();
        }
        return members.get().stream()
                .filter(member -> member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT)
                .map(MemberInfo::id)
                .filter(id -> views.releases()
                        .of(id)
                        .filter(release -> release.knows(FormatLevel.SEVEN.number()))
                        .isEmpty())
                .toList();
    }

    private Set<NodeId> owners() {
        return views.ownership().map(Ownership::allMembers).orElse(Set.of());
    }
}
