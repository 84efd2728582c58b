package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Suspends this node while its cluster consists of replacements for lost disks, and a survivor of the earlier cluster answers.
 * The node would otherwise tell its callers that the files of that cluster do not exist. Confined to the loop.
 *
 * <p>{@link ClusterEncounter} tells a survivor from a stranger. See docs/internals/protocol.md#replacements.
 */
public final class Survivors {
    private static final Duration ASK_EVERY = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /** A survivor that is silent for so long was stopped, which is how an operator gives up its files. */
    private static final Duration SILENCE = Duration.ofSeconds(10);

    private static final String START_ANEW =
            "start the nodes of this cluster with empty directories, and restore their files with 'kepler rebuild --into URL OLD_DATA_DIR...'";

    private static final Logger log = LoggerFactory.getLogger(Survivors.class);

    private final Loop loop;
    private final Store store;
    private final Views views;
    private final Supplier<List<Membership.Seed>> seeds;
    private final Predicate<NodeId> answers;

    /** Nodes that are being asked, or will be asked again. */
    private final Set<NodeId> asked = new HashSet<>();

    private final Map<NodeId, Survivor> survivors = new HashMap<>();
    /** Clusters of which this node has seen a survivor. A forced view of such a cluster names no lost member. */
    private final Set<UUID> earlierClusters = new HashSet<>();

    private final Set<UUID> warnedOf = new HashSet<>();

    private record Survivor(ClusterEncounter encounter, long heardNanos) {}

    /**
     * @param seeds returns what the membership knows of the seeds. Thread-safe
     * @param answers whether a member of this cluster answers
     */
    public Survivors(
            Loop loop, Store store, Views views, Supplier<List<Membership.Seed>> seeds, Predicate<NodeId> answers) {
        this.loop = loop;
        this.store = store;
        this.views = views;
        this.seeds = seeds;
        this.answers = answers;
    }

    /**
     * Is told about a node of another cluster that has data.
     *
     * @param judged runs on the loop, when it is known whether the node is a survivor
     */
    void met(NodeId other, Runnable judged) {
        if (asked.add(other)) {
            ask(other, judged);
        } else if (survivors.containsKey(other)) {
            judged.run();
        }
    }

    /** Whether enough survivors answer to agree on the view after this one. */
    boolean areMajorityOf(View view) {
        return Ownership.isMajority(view.ring().voters(Ring.MAX_VOTERS), survivors::containsKey);
    }

    /** Whether this node is suspended because of that cluster. */
    boolean areOf(UUID cluster) {
        return survivors.values().stream()
                .anyMatch(survivor -> survivor.encounter().theirs().clusterId().equals(cluster));
    }

    private void ask(NodeId other, Runnable judged) {
        var answer = views.gossip().ask(other, TIMEOUT).thenCombine(store.read(Survivors::hasNoFile), Map::entry);
        loop.when(answer, (told, failure) -> {
            Survivor before = survivors.remove(other);
            if (told != null) {
                encounter(other, told.getKey(), told.getValue()).ifPresent(met -> judge(met, before != null));
            } else if (before != null && loop.nanoTime() - before.heardNanos() < SILENCE.toNanos()) {
                survivors.put(other, before);
            }
            publish();
            if (survivors.containsKey(other)) {
                loop.schedule(ASK_EVERY, () -> ask(other, () -> {}));
            } else {
                asked.remove(other);
            }
            judged.run();
        });
    }

    /** Buckets and access keys do not count, because a node creates those of its settings. Reserved names begin with $, and sort first. */
    private static boolean hasNoFile(Store.Snapshot tables) {
        return tables.registersAfter(new RegisterKey("%", 0, ""), 1).isEmpty();
    }

    /** Empty unless both nodes have a view, each of a cluster of its own. */
    private Optional<ClusterEncounter> encounter(NodeId other, ViewGossip.Offer told, boolean hasNoFile) {
        Ownership here = views.ownership().orElse(null);
        Ownership there = told.ownership();
        if (here == null || there == null || there.hasEnded()) {
            return Optional.empty();
        }
        View ours = here.newest();
        View theirs = there.newest();
        boolean ownsAll = here.next().isEmpty()
                && ours.owners().contains(store.nodeId())
                && ours.owners().size() <= ours.replication();
        boolean isKnown = earlierClusters.contains(theirs.clusterId())
                || seeds.get().stream().anyMatch(seed -> seed.node().equals(Optional.of(other)));
        return theirs.member(other)
                .filter(caller -> !theirs.clusterId().equals(ours.clusterId()))
                .map(caller -> new ClusterEncounter(ours, ownsAll && hasNoFile, theirs, caller, isKnown));
    }

    private void judge(ClusterEncounter met, boolean wasSurvivor) {
        UUID cluster = met.theirs().clusterId();
        if (met.isWithSurvivor(loop.time().millis(), wasSurvivor)) {
            survivors.put(met.caller().id(), new Survivor(met, loop.nanoTime()));
            earlierClusters.add(cluster);
        } else if (met.hasReplacements() && met.isWithEarlierCluster(loop.time().millis()) && warnedOf.add(cluster)) {
            log.warn(
                    "node {} of cluster {} calls, whose members have names or addresses of this one. This cluster has files of its "
                            + "own and stays in service. If the two do not merge, stop that node. 'kepler rebuild --into URL DATA_DIR' "
                            + "restores its files",
                    met.caller().label(),
                    cluster);
        }
    }

    private void publish() {
        Optional<String> reason =
                survivors.values().stream().map(Survivor::encounter).findFirst().map(this::advice);
        if (!reason.equals(views.suspension())) {
            views.suspend(reason);
            reason.ifPresentOrElse(
                    why -> log.warn("this node serves no calls: {}", why),
                    () -> log.info("no node of an earlier cluster keeps this node from serving"));
        }
    }

    private String advice(ClusterEncounter met) {
        View theirs = met.theirs();
        String answering = labels(theirs, survivors::containsKey);
        String silent = labels(theirs, id -> !survivors.containsKey(id));
        return "the files are in the earlier cluster " + theirs.clusterId() + ", of which " + answering
                + " still runs. This cluster was founded without them. Both can merge if a majority of that one runs"
                + (silent.isEmpty()
                        ? ""
                        : ". Otherwise that one needs a forced view" + Views.FORCE_WITHOUT_GATEWAY
                                + ". If the disks of " + silent + " are lost for good, run on "
                                + answering.split(",")[0] + ": kepler force-view --survivors " + answering
                                + " --i-accept-data-loss")
                + (areMajorityOf(theirs) ? adviceOnOwnMajority(met.ours()) : "")
                + adviceOnLevels(met);
    }

    /** This cluster must agree on the merge too. A forced view here could make it the cluster whose id and settings stay. */
    private String adviceOnOwnMajority(View ours) {
        return Ownership.isMajority(ours.ring().voters(Ring.MAX_VOTERS), answers)
                ? ""
                : ". This cluster needs a majority too, so start its other nodes. Only if the disks of "
                        + labels(ours, answers.negate())
                        + " are lost for good, " + START_ANEW;
    }

    /** Survivors cannot rise while they have a silent member, and three members cannot evict one. */
    private static String adviceOnLevels(ClusterEncounter met) {
        if (met.ours().level() == met.theirs().level()) {
            return "";
        }
        return met.theirs().level().has(met.ours().level())
                ? ". They need the same format level, so also run here: kepler upgrade finish"
                : ". They need the same format level, so also run there: kepler upgrade finish. If that is refused, "
                        + START_ANEW;
    }

    private static String labels(View view, Predicate<NodeId> which) {
        return view.members().stream()
                .filter(member -> which.test(member.id()))
                .map(ViewMember::label)
                .sorted()
                .collect(Collectors.joining(","));
    }
}
