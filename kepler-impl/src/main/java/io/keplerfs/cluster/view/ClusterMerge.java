package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.view.MergeOrders.Joiner;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes two clusters with data one, after they were founded apart and have met. The smaller one joins the larger one,
 * unless it is what {@link Survivors} have forced, or {@link MergeOrders} names the one that joins. It takes no step unless that class
 * allows it. Confined to the loop.
 *
 * <p>The members of a cluster agree on this as on any other view: the next view of the smaller cluster is the present view
 * of the larger one. That view must have a higher epoch, and the larger cluster must have agreed on it since both have met.
 * So it still has a majority. Each cluster raises its own epoch above that of the other one until this is true. Epochs only
 * rise, so clusters never join each other in a circle, even if they disagree about their sizes. See
 * docs/internals/protocol.md#merging-clusters.
 */
public final class ClusterMerge {
    private static final Duration AGREE_TIMEOUT = Duration.ofSeconds(10);
    /**
     * The time of the joined cluster would jump by the difference, and end uploads, conflicts and deleted files early.
     * Uploads may take a day.
     */
    private static final Duration MOST_AHEAD = Duration.ofHours(6);

    /** The membership greets another cluster ever more rarely, so this node repeats its comparison by itself. */
    private static final Duration COMPARE_EVERY = Duration.ofSeconds(2);

    private static final Logger log = LoggerFactory.getLogger(ClusterMerge.class);

    private final Loop loop;
    private final Views views;
    private final ViewProposer proposer;
    private final Survivors survivors;
    private final MergeOrders orders;
    /** The epochs at which this node has met other clusters. */
    private final Map<UUID, Long> epochsWhenMet = new HashMap<>();

    private final Set<UUID> warnedOf = new HashSet<>();
    /** Nodes of other clusters that are being asked. */
    private final Set<NodeId> comparing = new HashSet<>();
    /** The clusters with which this node will compare again. */
    private final Set<UUID> scheduled = new HashSet<>();

    private boolean busy;

    public ClusterMerge(Loop loop, Views views, ViewProposer proposer, Survivors survivors, MergeOrders orders) {
        this.orders = orders;
        this.loop = loop;
        this.views = views;
        this.proposer = proposer;
        this.survivors = survivors;
    }

    /** Is told about a node of another cluster, again and again while there are two. Call it on the loop. */
    public void met(MemberInfo other, ClusterCard ours, ClusterCard theirs) {
        // A survivor may own no register, and must still be named when a view is forced.
        if (ours.members() > 0 && theirs.members() > 0 && (theirs.hasData() || suspends(theirs))) {
            survivors.met(other.id(), () -> {
                if (ours.hasData() || suspends(theirs)) {
                    compareWith(other);
                }
            });
        }
    }

    private boolean suspends(ClusterCard theirs) {
        return theirs.clusterId().filter(survivors::areOf).isPresent();
    }

    private void compareWith(MemberInfo other) {
        if (!comparing.add(other.id())) {
            return;
        }
        loop.when(views.gossip().learnFrom(other.id()), (known, failure) -> {
            Ownership there = known == null ? null : known.ownership();
            UUID ours = views.clusterId().orElse(null);
            if (known == null
                    || there == null
                    || there.hasEnded()
                    || there.current().isBridge()
                    || ours == null
                    || !isApart(known.clusterId())) {
                comparing.remove(other.id());
                return;
            }
            UUID theirs = there.current().clusterId();
            loop.when(orders.allow(ours, theirs, other), (joiner, never) -> {
                comparing.remove(other.id());
                if (joiner != null
                        && joiner != Joiner.NEITHER
                        && !busy
                        && views.clusterId().equals(Optional.of(ours))) {
                    compare(there.current(), known.clusterMillis(), joiner);
                }
                compareAgain(theirs, other);
            });
        });
    }

    /** A member that was away can still call from a cluster that this node has left. It learns of the end, and needs no order. */
    private boolean isApart(UUID cluster) {
        return !views.clusterId().equals(Optional.of(cluster))
                && !views.former().contains(cluster);
    }

    private void compareAgain(UUID theirs, MemberInfo other) {
        if (orders.isInContact(theirs) && scheduled.add(theirs)) {
            loop.schedule(COMPARE_EVERY, () -> {
                scheduled.remove(theirs);
                survivors.met(other.id(), () -> compareWith(other));
                compareAgain(theirs, other);
            });
        }
    }

    private void compare(View theirs, long theirMillis, Joiner joiner) {
        View ours = views.ownership().map(Ownership::newest).orElse(theirs);
        UUID cluster = ours.clusterId();
        if (cluster.equals(theirs.clusterId())) {
            return;
        }
        if (ours.level() != theirs.level()) {
            warnOfLevels(ours, theirs);
            return;
        }
        // The cluster of the survivors keeps its id, its cursors and its buckets, and most files need not move.
        boolean wasForced = theirs.lineage() > ours.lineage() && survivors.areOf(theirs.clusterId());
        boolean weStay = !wasForced && (joiner == Joiner.EITHER ? staysBeside(ours, theirs) : joiner == Joiner.THEIRS);
        if (!weStay && loop.time().millis() - theirMillis > MOST_AHEAD.toMillis()) {
            warn(theirs);
            return;
        }
        boolean haveMajority = theirs.epoch() > epochsWhenMet.computeIfAbsent(theirs.clusterId(), id -> theirs.epoch())
                || (wasForced && survivors.areMajorityOf(theirs));
        if (weStay ? !ours.canFollow(theirs) : !haveMajority && theirs.canFollow(ours)) {
            agree(current -> current.clusterId().equals(cluster) && !current.canFollow(theirs)
                    ? current.raisedAbove(theirs)
                    : current);
        } else if (!weStay && theirs.canFollow(ours)) {
            log.info(
                    "{} of cluster {} is larger, earlier or has the files, so this cluster joins it",
                    theirs,
                    theirs.clusterId());
            agree(current -> current.clusterId().equals(cluster) && theirs.canFollow(current) ? theirs : current);
        }
    }

    private void warnOfLevels(View ours, View theirs) {
        if (warnedOf.add(theirs.clusterId())) {
            log.warn(
                    "this cluster is at format level {} and cluster {} at level {}, so they stay apart. They merge "
                            + "after 'kepler upgrade finish' in the one with the lower level"
                            + Views.FINISH_WITHOUT_GATEWAY,
                    ours.level().number(),
                    theirs.clusterId(),
                    theirs.level().number());
        }
    }

    private void warn(View theirs) {
        if (warnedOf.add(theirs.clusterId())) {
            log.warn(
                    "cluster {} would survive a merge, but this cluster does not join it: its time is more than {} hours ahead, because "
                            + "its founder had a wrong clock. Copy its files, and start its nodes with empty directories",
                    theirs.clusterId(),
                    MOST_AHEAD.toHours());
        }
    }

    /** Whether the other cluster has fewer members. The ids decide between clusters of the same size. */
    private static boolean staysBeside(View ours, View theirs) {
        int bySize = Integer.compare(ours.members().size(), theirs.members().size());
        return bySize != 0 ? bySize > 0 : ours.clusterId().compareTo(theirs.clusterId()) < 0;
    }

    private void agree(ViewProposer.ViewEdit edit) {
        busy = true;
        loop.when(proposer.request(AGREE_TIMEOUT, edit), (agreed, failure) -> {
            busy = false;
            if (failure != null) {
                log.info("two clusters have met and stay apart for now: {}", failure.getMessage());
            }
        });
    }
}
