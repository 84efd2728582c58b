package io.keplerfs.cluster.autopilot;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.view.ClusterEntry;
import io.keplerfs.cluster.view.ClusterFounding;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.cluster.view.policy.Candidacy;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a {@linkplain Candidacy candidate} follow the views of the cluster that {@link ClusterFounding} has chosen, so that it serves calls
 * before it joins. Confined to the loop, except where {@link ClusterEntry} says otherwise.
 */
public final class CandidateEntry implements ClusterEntry {
    /** Startup code waits for the first view. */
    private static final Duration LOOK_EVERY = Duration.ofMillis(200);
    /** Looks without a living member, after which another cluster will do. A time would also pass while this process is paused. */
    private static final int LOOKS_UNTIL_ORPHANED = 150;

    private static final Logger log = LoggerFactory.getLogger(CandidateEntry.class);

    private final Loop loop;
    private final NodeId self;
    private final Views views;
    private final Membership membership;
    private final ClusterEntry founding;
    /** Nodes that had no cluster when this one had none. If one of them founds the cluster, this node was among its voters. */
    private final Set<NodeId> fellowVoters = new HashSet<>();

    private boolean looking;
    private int looksWithoutMember;

    public CandidateEntry(Loop loop, NodeId self, Views views, Membership membership, ClusterEntry founding) {
        this.loop = loop;
        this.self = self;
        this.views = views;
        this.membership = membership;
        this.founding = founding;
    }

    @Override
    public void start() {
        founding.start();
        views.candidacy().start();
        views.onChange(this::joinIfVoter);
        lookSoon();
    }

    /** A new cluster must not run on its founder alone. */
    private void joinIfVoter(Ownership now) {
        if (now.newest().members().stream()
                .anyMatch(member -> member.joinedEpoch() == View.FIRST_EPOCH && fellowVoters.contains(member.id()))) {
            views.candidacy().joinWithin(Duration.ZERO);
        }
    }

    private void lookSoon() {
        if (!looking) {
            looking = true;
            loop.schedule(LOOK_EVERY, () -> {
                looking = false;
                if (views.candidacy().isCandidate() || views.isChangingCluster()) {
                    look();
                    lookSoon();
                }
            });
        }
    }

    /** The gossip of views asks only the members of a known view, which may all have been replaced. */
    private void look() {
        List<NodeId> living = membership.members().stream()
                .filter(node -> node.ownsData() && node.state() == MemberState.ALIVE)
                .map(MemberInfo::id)
                .filter(id -> !id.equals(self))
                .toList();
        Set<NodeId> members = views.ownership().map(Ownership::allMembers).orElse(Set.of());
        if (views.clusterId().isEmpty()
                || views.isChangingCluster()
                || living.stream().anyMatch(members::contains)) {
            looksWithoutMember = 0;
        } else if (++looksWithoutMember >= LOOKS_UNTIL_ORPHANED && isNew()) {
            giveUp("no member of cluster " + views.clusterId().get() + " answers", () -> {});
        } else if (!living.isEmpty()) {
            views.exchangeWith(living.get(looksWithoutMember % living.size()));
        }
    }

    private void giveUp(String reason, Runnable next) {
        log.warn("{}, so this node looks for another one", reason);
        views.changeCluster(Optional.empty(), done -> {
            membership.cardChanged();
            next.run();
        });
    }

    /**
     * An empty cluster of one node dissolves when it meets another. Its node still answers, and tells only its new cluster. Until it
     * names members there, this node could not join that cluster, and might found one of its own.
     */
    private boolean hasDissolved(NodeId other, ClusterCard theirs) {
        return theirs.clusterId().isPresent()
                && theirs.members() > 0
                && !theirs.clusterId().equals(views.clusterId())
                && views.ownership().map(Ownership::allMembers).equals(Optional.of(Set.of(other)));
    }

    /** Whether this node knows the views of a cluster in which it has never been. */
    private boolean isNew() {
        return views.isOutside() && !views.candidacy().wasMember();
    }

    /** A new node names no member, so that other new nodes do not wait for a cluster of which only candidates are left. */
    @Override
    public ClusterCard card() {
        ClusterCard card = founding.card();
        return isNew() ? new ClusterCard(card.clusterId(), 0, false, card.replicationFactor(), Optional.empty()) : card;
    }

    @Override
    public void met(MemberInfo other, ClusterCard theirs) {
        if (views.clusterId().isEmpty() && theirs.clusterId().isEmpty()) {
            fellowVoters.add(other.id());
        }
        if (isNew() && !views.isChangingCluster() && hasDissolved(other.id(), theirs)) {
            giveUp(
                    "the only member of this cluster, " + other.label() + ", has left it",
                    () -> founding.met(other, theirs));
        }
        founding.met(other, theirs);
        // The founder of an empty cluster may have given it up, and is a candidate again.
        lookSoon();
    }

    @Override
    public String progress() {
        return founding.progress();
    }

    @Override
    public CompletableFuture<Optional<View>> viewToJoin(Duration timeout) {
        return founding.viewToJoin(timeout);
    }
}
