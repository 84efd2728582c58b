package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.text.HostText;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this node founds a new cluster or joins an existing one. Confined to the loop, except where a method
 * says otherwise.
 *
 * <ul>
 *   <li>A node without seeds founds a cluster of its own. Nodes that its membership finds by itself count as seeds.
 *   <li>A node with seeds asks them, and joins the cluster of any that has one. If none has, one of the seeds founds it.
 *       {@link FoundingVote} decides which. A seed that is silent or refuses this node may have a cluster, so no time replaces
 *       the votes of the expected nodes.
 *   <li>If two clusters meet, an empty cluster of one node dissolves and its node joins the other. Clusters with data
 *       are left to {@link ClusterMerge}.
 * </ul>
 *
 * <p>See docs/internals/protocol.md#bootstrapping-a-cluster.
 */
public final class ClusterFounding implements ClusterEntry {
    /**
     * Tells when this node founds a cluster.
     *
     * @param seeds {@code host:gossip_port} of the seeds, empty if the node needs none
     * @param known returns what the membership knows of them, see {@link Membership#seeds}. Thread-safe
     * @param expectedNodes number of nodes that must have met, 0 for the default
     * @param obstacle why this node may only join a cluster, if so
     * @param registry present if each seed is a node that has entered itself into a registry
     */
    public record Rules(
            List<String> seeds,
            Supplier<List<Membership.Seed>> known,
            int expectedNodes,
            Optional<String> obstacle,
            Optional<Registry> registry) {

        public Rules(
                List<String> seeds,
                Supplier<List<Membership.Seed>> known,
                int expectedNodes,
                Optional<String> obstacle) {
            this(seeds, known, expectedNodes, obstacle, Optional.empty());
        }
    }

    /** What a registry of seeds knows besides their addresses. */
    public interface Registry {
        /** Whether the entry of this seed has expired. It is called, but nobody waits for it. */
        boolean isOutdated(String address);

        /** Why this node may only join a cluster at present, if so. */
        Optional<String> veto();

        /** Whether the registry chooses the founder, so that no number of nodes is expected. */
        default boolean choosesFounder() {
            return false;
        }

        /** Whether a new cluster would take the files of a former one from its backup. */
        default boolean restoresBackup() {
            return false;
        }

        /** Completes with whether the registry has chosen this node. It may never complete. */
        default CompletableFuture<Boolean> claim() {
            return CompletableFuture.completedFuture(true);
        }
    }

    /** The advice after a refusal by a node from a registry. It may be in production, and this one may use a copy of its database. */
    static final String KEEP_SECRETS_APART =
            "Check that each node has the secret and the database of its own environment. Two environments must never share a secret";

    /** So many nodes must meet by default. They are the usual number of replicas. */
    private static final int USUAL_NODES = 3;

    private static final Duration LOOK_EVERY = Duration.ofMillis(500);
    /** Members let a new node into their view within seconds. */
    private static final Duration VIEW_WITHIN = Duration.ofSeconds(30);

    /** The registry keeps a claim three times as long. */
    private static final Duration CLAIM_COUNTS = Duration.ofSeconds(10);

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);

    /** How long an elected node waits for others to tell their releases. */
    private static final Duration RELEASES_WITHIN = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(ClusterFounding.class);

    private final Loop loop;
    private final Store store;
    private final Views views;
    private final ViewMember self;
    private final int replication;
    private final Rules rules;
    private final Runnable cardChanged;
    private final Consumer<Set<NodeId>> founded;
    private final FoundingVote vote;
    /** The last question for its release to each node that this one has met while it had no cluster. */
    private final Map<NodeId, CompletableFuture<Optional<Release>>> releasesMet = new HashMap<>();

    /** Nodes without data that have greeted this one while it had no cluster. They have no vote, also as seeds. */
    private final Set<NodeId> nonOwnersMet = new HashSet<>();

    /** Members of clusters that this node would join, and that it asks for their release first. */
    private final Set<NodeId> askedToJoin = new HashSet<>();
    /** Why this node has not joined the last cluster that it met, if that is too old. */
    private Optional<String> olderCluster = Optional.empty();

    /** When a member of a cluster that this node would join last failed to tell its release. */
    private OptionalLong unansweredNanos = OptionalLong.empty();

    private volatile boolean hasData;
    private volatile String progress = "";
    /** The member at which this node has met its cluster. Null if it founded the cluster, or has restarted since. */
    private volatile @Nullable NodeId metAt;
    /** Whether the cluster that this node has met there cannot dissolve. That is assumed of the choice of an earlier run. */
    private boolean isChoiceLasting = true;
    /** When this node last began to wait for the view of a cluster. */
    private long waitingSinceNanos;
    /** Since when this node has been elected without a break. */
    private OptionalLong electedSinceNanos = OptionalLong.empty();

    /** The last claim at a registry that chooses the founder, and when it was made. */
    private CompletableFuture<Boolean> claim = CompletableFuture.completedFuture(false);

    private long claimedNanos;

    /**
     * @param cardChanged runs when the result of {@link #card} changes. Must not block
     * @param founded is told on the loop which nodes will join the cluster that this node has founded. The set is empty if more may come
     */
    public ClusterFounding(
            Loop loop,
            Store store,
            Views views,
            ViewMember self,
            int replication,
            Rules rules,
            Runnable cardChanged,
            Consumer<Set<NodeId>> founded) {
        this.founded = founded;
        this.loop = loop;
        this.store = store;
        this.views = views;
        this.self = self;
        this.replication = replication;
        this.rules = rules;
        this.cardChanged = cardChanged;
        this.vote = new FoundingVote(loop, self.id());
    }

    /** Starts to found or to look for a cluster. Call it on the loop, once, after {@link Views#load}. */
    @Override
    public void start() {
        views.onChange(ownership -> cardChanged.run());
        watchForData();
        waitingSinceNanos = loop.nanoTime();
        loop.jobs().every("bootstrap", LOOK_EVERY, this::look).start();
    }

    private void look() {
        if (views.isChangingCluster() || views.newest().isPresent()) {
            return;
        }
        Optional<UUID> joining = views.clusterId();
        if (joining.isEmpty() && olderCluster.isPresent()) {
            abstain(olderCluster.get());
        } else if (joining.isEmpty() && awaitsAnswer()) {
            abstain("waiting for the cluster that this node has met to tell its release. "
                    + "Check that this node can reach the TRANSFER_PORT of its members");
        } else if (joining.isEmpty()) {
            if (askedToJoin.isEmpty()) {
                elect();
            }
        } else if (hasWaited(VIEW_WITHIN)) {
            waitingSinceNanos = loop.nanoTime();
            loop.when(viewToJoin(ANSWER_WITHIN), (view, failure) -> {
                if (view == null || view.isEmpty()) {
                    giveUp(joining.get());
                }
            });
        }
    }

    /** The next greeting repeats the question. Without one, that cluster is gone. */
    private boolean awaitsAnswer() {
        return unansweredNanos.stream().anyMatch(since -> loop.nanoTime() - since < VIEW_WITHIN.toNanos());
    }

    /** Looks for another cluster. As long as a member confirms this one, other new nodes must not found a second one. */
    private void giveUp(UUID joining) {
        if (views.newest().isEmpty() && views.clusterId().equals(Optional.of(joining)) && !views.isChangingCluster()) {
            log.warn("no view of cluster {} within {}, so this node looks for another one", joining, VIEW_WITHIN);
            change(Optional.empty(), () -> {});
        }
    }

    /**
     * Asks the member at which this node has met its cluster for the view. Empty if the member does not answer or is in
     * another cluster, and if this node has met none. Thread-safe.
     */
    @Override
    public CompletableFuture<Optional<View>> viewToJoin(Duration timeout) {
        UUID joining = views.clusterId().orElse(null);
        NodeId member = metAt;
        if (joining == null || member == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return views.gossip()
                .ask(member, timeout)
                .thenApply(told -> Optional.ofNullable(told.ownership())
                        .map(Ownership::newest)
                        .filter(view -> view.clusterId().equals(joining)))
                .exceptionally(silent -> Optional.empty());
    }

    private boolean hasWaited(Duration time) {
        return loop.nanoTime() - waitingSinceNanos >= time.toNanos();
    }

    private void elect() {
        if (rules.obstacle().isPresent()) {
            progress = "waiting for a seed with a cluster and the same secret. This node founds none, because "
                    + rules.obstacle().get();
            return;
        }
        List<Membership.Seed> seeds = rules.known().get().stream()
                .filter(seed -> seed.node().filter(nonOwnersMet::contains).isEmpty())
                .filter(seed -> seed.node().isPresent() || !isOutdated(seed))
                .toList();
        Optional<String> restore = vote.others().stream()
                .sorted()
                .flatMap(node -> views.releases().restoreOf(node).stream())
                .findFirst();
        Optional<String> veto = rules.registry().flatMap(Registry::veto);
        if (veto.isPresent()) {
            abstain(restore.orElse(veto.get()));
            return;
        }
        if (rules.seeds().isEmpty()
                && rules.expectedNodes() <= 1
                && seeds.stream().allMatch(this::isSelf)) {
            if (!waitsForReleases()) {
                found(Set.of());
            }
            return;
        }
        boolean mayFound =
                restore.isEmpty() && (rules.seeds().isEmpty() || seeds.stream().anyMatch(this::isSelf));
        if (vote.revise(mayFound)) {
            cardChanged.run();
        }
        String refusing = addresses(seeds, Membership.Seed::refuses);
        String silent = addresses(seeds, seed -> seed.node().isEmpty());
        // The vote of this node alone would elect it, although the only owner may just be restarting.
        // A cluster of 0.1.0-M8 has no lease at its backup, so only its entries tell that it runs.
        boolean awaitsOwner = !silent.isEmpty()
                && rules.registry()
                        .filter(registry -> rules.expectedNodes() == 1 || registry.restoresBackup())
                        .isPresent();
        if (!refusing.isEmpty()) {
            progress = refusal(refusing);
        } else if (restore.isPresent()) {
            progress = restore.get();
        } else if (awaitsOwner) {
            progress = "waiting for " + silent + ", which may have the data, until it answers or its entry expires";
        } else {
            progress = (mayFound ? progress(seeds) : "not a member of a cluster yet: waiting for the seeds")
                    + (silent.isEmpty() ? "" : ". No answer from " + silent);
        }
        if (awaitsOwner || !vote.isCandidate() || !isElected(seeds)) {
            electedSinceNanos = OptionalLong.empty();
        } else if (!waitsForReleases() && !waitsForClaim()) {
            found(haveAllMet(seeds) ? vote.others() : Set.of());
        }
    }

    /** Claims again if the registry has refused, or its answer is old. */
    private boolean waitsForClaim() {
        Registry registry = rules.registry().filter(Registry::choosesFounder).orElse(null);
        boolean counts = loop.nanoTime() - claimedNanos < CLAIM_COUNTS.toNanos();
        if (registry == null || (counts && claim.getNow(false))) {
            return false;
        } else if (!counts || claim.isDone()) {
            claim = registry.claim();
            claimedNanos = loop.nanoTime();
        }
        progress =
                "waiting until discovery lets this node found the cluster. The claim of another node ends after 30 s";
        return true;
    }

    private boolean isOutdated(Membership.Seed seed) {
        return rules.registry()
                .filter(registry -> registry.isOutdated(seed.address()))
                .isPresent();
    }

    /** This node does not vote either, because a candidate may have a release or settings that ignore the veto. */
    private void abstain(String veto) {
        String refusing = addresses(rules.known().get(), Membership.Seed::refuses);
        progress = refusing.isEmpty() ? veto : refusal(refusing) + "; " + veto;
        electedSinceNanos = OptionalLong.empty();
        if (vote.withdraw()) {
            cardChanged.run();
        }
    }

    private String refusal(String addresses) {
        return "refused by " + addresses + ", because the cluster secret or the version there is another one. "
                + (rules.registry().isPresent() ? KEEP_SECRETS_APART : "Set the same CLUSTER_SECRET on all nodes");
    }

    /** A silent seed may be starting, or may have a cluster. But a registry also lists dead nodes, which must delay nothing. */
    private boolean haveAllMet(List<Membership.Seed> seeds) {
        boolean allAnswer = seeds.stream().allMatch(seed -> seed.node().isPresent());
        return (allAnswer || rules.registry().isPresent())
                && (rules.expectedNodes() > 1 || vote.voters() >= replication);
    }

    /** The first level must be one that each of the nodes knows, so their answers are worth some time. */
    private boolean waitsForReleases() {
        long since = electedSinceNanos.orElse(loop.nanoTime());
        electedSinceNanos = OptionalLong.of(since);
        if (ofUnknownRelease().isEmpty() || loop.nanoTime() - since >= RELEASES_WITHIN.toNanos()) {
            return false;
        }
        progress = "waiting for the nodes " + ofUnknownRelease()
                + " to tell their releases. Check that this node can reach their TRANSFER_PORT";
        return true;
    }

    /** The nodes that wait for this cluster, and have not told their releases. */
    private List<NodeId> ofUnknownRelease() {
        return vote.others().stream()
                .filter(node -> views.releases().of(node).isEmpty())
                .sorted()
                .toList();
    }

    private static String addresses(List<Membership.Seed> seeds, Predicate<Membership.Seed> which) {
        return seeds.stream().filter(which).map(Membership.Seed::address).collect(Collectors.joining(", "));
    }

    private boolean isSelf(Membership.Seed seed) {
        return seed.node().equals(Optional.of(self.id()));
    }

    /** A name may get the addresses of other nodes later, and so may a seed provider. A node without seeds expects nobody. */
    private long expectedNodes(List<Membership.Seed> seeds) {
        if (rules.expectedNodes() > 0) {
            return rules.expectedNodes();
        } else if (!rules.seeds().stream().allMatch(HostText::isAddress)) {
            return USUAL_NODES;
        }
        long nodes = seeds.stream()
                .map(seed -> seed.node().map(NodeId::toString).orElse(seed.address()))
                .distinct()
                .count();
        return rules.seeds().isEmpty() ? 1 : Math.min(USUAL_NODES, nodes);
    }

    private boolean isElected(List<Membership.Seed> seeds) {
        return vote.votes() >= expectedNodes(seeds) && (!needsMajority(seeds) || vote.hasMajorityOf(seeds));
    }

    /** Among many seeds, the usual number could meet twice, or consist of nodes that are no seeds. A registry also lists dead nodes. */
    private boolean needsMajority(List<Membership.Seed> seeds) {
        return (rules.expectedNodes() == 0 || (rules.expectedNodes() >= USUAL_NODES && !seeds.isEmpty()))
                && rules.registry().isEmpty();
    }

    private String progress(List<Membership.Seed> seeds) {
        long all = expectedNodes(seeds);
        long answering = seeds.stream().filter(seed -> seed.node().isPresent()).count();
        if (vote.voters() < all) {
            return "waiting for " + (all - vote.voters()) + " of " + all + " nodes to found the cluster"
                    + (rules.expectedNodes() == 0 && answering == seeds.size()
                            ? ". If you run fewer, set EXPECTED_NODES (expectedNodes)"
                            : "");
        }
        return needsMajority(seeds) && 2 * answering <= seeds.size()
                ? "waiting for a majority of the " + seeds.size() + " seeds to found the cluster"
                : "all " + all + " nodes have met, and one of them is about to found the cluster";
    }

    /** Tells operators what a node without a cluster waits for. Empty before it looks for one. Thread-safe. */
    @Override
    public String progress() {
        return views.clusterId().isEmpty() ? progress : "";
    }

    private void found(Set<NodeId> firstMembers) {
        UUID id = ClusterEncounter.newClusterId(
                loop.random().nextLong(), loop.random().nextLong(), loop.wallMillis());
        log.info("founding cluster {} with replication factor {}", id, replication);
        views.found(id, self, replication, firstLevel());
        founded.accept(firstMembers);
        releasesMet.clear();
        electedSinceNanos = OptionalLong.empty();
        waitingSinceNanos = loop.nanoTime();
        cardChanged.run();
    }

    /**
     * A new cluster has the highest level that all nodes know that wait for it and have told their releases. A silent node does not
     * lower it, because the cluster would then lack formats for a day although all its nodes have them.
     */
    private FormatLevel firstLevel() {
        Release own = views.releases().own();
        int common = releasesMet.keySet().stream()
                .flatMap(node -> views.releases().of(node).stream())
                .filter(release -> !release.isTooOldFor(own))
                .mapToInt(Release::newestLevel)
                .reduce(own.newestLevel(), Math::min);
        if (!ofUnknownRelease().isEmpty()) {
            log.warn(
                    "the nodes {} have not told their releases. They can join only with one that knows format level {}",
                    ofUnknownRelease(),
                    common);
        }
        return FormatLevel.of(common);
    }

    /** Returns what this node tells other nodes about its cluster. Thread-safe. */
    @Override
    public ClusterCard card() {
        return views.ownership()
                .map(ownership -> new ClusterCard(
                        views.clusterId(),
                        ownership.newest().members().size(),
                        hasData,
                        ownership.current().replication(),
                        Optional.empty()))
                .orElseGet(() -> new ClusterCard(views.clusterId(), 0, hasData, replication, vote.choice()));
    }

    /** Is told about a node of another cluster or of none. Call it on the loop. */
    @Override
    public void met(MemberInfo other, ClusterCard theirs) {
        UUID theirId = theirs.clusterId().orElse(null);
        UUID myId = views.clusterId().orElse(null);
        if (myId == null && !other.ownsData()) {
            nonOwnersMet.add(other.id());
        } else if (myId == null) {
            vote.hear(other.id(), theirs);
            askForRelease(other.id());
        }
        if (theirId != null && wouldJoin(theirId, other, theirs) && askedToJoin.add(other.id())) {
            loop.when(currentRelease(other.id()), (release, failure) -> {
                askedToJoin.remove(other.id());
                Optional<String> older = views.releases().behind(other.id()).map(LevelLift::withWays);
                if (older.isPresent()) {
                    stayOut(older.get());
                } else if (release == null || release.isEmpty()) {
                    unansweredNanos = OptionalLong.of(loop.nanoTime());
                } else if (wouldJoin(theirId, other, theirs)
                        && views.releases().restoreOf(other.id()).isEmpty()) {
                    join(theirId, other, theirs);
                }
            });
        }
    }

    /** A cluster at level 1 would let this node in without asking for its release. To found a second one would hide the files. */
    private void stayOut(String reason) {
        if (olderCluster.isEmpty()) {
            log.error("this node does not join the cluster that it has met, because {}", reason);
        }
        olderCluster = Optional.of(reason);
    }

    private boolean wouldJoin(UUID theirId, MemberInfo other, ClusterCard theirs) {
        UUID myId = views.clusterId().orElse(null);
        if (theirId.equals(myId) || views.isChangingCluster()) {
            return false;
        }
        // A view that is not stored yet counts. Otherwise two new clusters could dissolve into each other.
        Set<NodeId> members = views.newest().map(Ownership::allMembers).orElse(Set.of());
        // Members that this node knows may have let it in already, and wait for it.
        boolean iAmEmpty = !hasData && Set.of(self.id()).containsAll(members);
        // The chosen cluster may be letting this node in, and could not finish that move without it.
        boolean isBound = isChoiceLasting
                && members.isEmpty()
                && myId != null
                && !other.id().equals(metAt);
        return iAmEmpty
                && !isBound
                && theirs.members() > 0
                && (members.isEmpty() || !isEmpty(theirs) || isBelow(theirId, myId));
    }

    /** Only such a cluster dissolves when it meets another one. */
    private static boolean isEmpty(ClusterCard cluster) {
        return !cluster.hasData() && cluster.members() <= 1;
    }

    /** Asks again at each greeting until the node has told it. */
    private void askForRelease(NodeId node) {
        CompletableFuture<Optional<Release>> asked = releasesMet.get(node);
        if (asked == null || (asked.isDone() && views.releases().of(node).isEmpty())) {
            releasesMet.put(node, views.releases().ask(node));
        }
    }

    /** Shares the question that is under way. An earlier answer may be from before an update. */
    private CompletableFuture<Optional<Release>> currentRelease(NodeId node) {
        CompletableFuture<Optional<Release>> asked = releasesMet.get(node);
        return asked == null || asked.isDone() ? views.releases().ask(node) : asked;
    }

    private static boolean isBelow(UUID theirId, @Nullable UUID myId) {
        return myId == null || theirId.compareTo(myId) < 0;
    }

    private void join(UUID theirId, MemberInfo other, ClusterCard theirs) {
        if (theirs.replicationFactor() != replication) {
            log.warn(
                    "cluster {} keeps {} copies, so the replication factor {} configured here is ignored",
                    theirId,
                    theirs.replicationFactor(),
                    replication);
        }
        change(Optional.of(theirId), () -> {
            metAt = other.id();
            olderCluster = Optional.empty();
            unansweredNanos = OptionalLong.empty();
            // A node without data does not tell whether its cluster has any.
            isChoiceLasting = !isEmpty(theirs) || !other.ownsData();
            log.info("joining cluster {}, met at {}", theirId, other.label());
        });
    }

    private void change(Optional<UUID> cluster, Runnable whenDone) {
        views.changeCluster(cluster, done -> {
            if (done) {
                waitingSinceNanos = loop.nanoTime();
                whenDone.run();
                cardChanged.run();
            }
        });
    }

    /** Only informs other nodes. A transaction decides whether this node may dissolve its cluster. */
    private void watchForData() {
        loop.when(store.read(tables -> !tables.hasNoRegisters()), (data, failure) -> {
            hasData = Boolean.TRUE.equals(data);
            if (!hasData) {
                loop.schedule(Duration.ofSeconds(1), this::watchForData);
            }
        });
    }
}
