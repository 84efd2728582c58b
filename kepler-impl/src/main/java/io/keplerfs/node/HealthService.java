package io.keplerfs.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import io.keplerfs.NodeHealth;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.identity.IdentityGuard;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.repair.loss.MissingFilesRpc;
import io.keplerfs.cluster.repair.redundancy.RedundancyCheck;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.ApplicationCalls;
import io.keplerfs.files.context.StartupWait;
import io.keplerfs.gateway.http.call.HealthCheck;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the health of this node. Thread-safe. */
record HealthService(
        Loop loop,
        Rpc rpc,
        Store store,
        DiskWatch disk,
        HybridClock clock,
        Views views,
        RedundancyCheck redundancy,
        ClusterContact contact,
        IdentityGuard guard,
        ApplicationCalls calls,
        Provisioning provisioning,
        Supplier<String> keyProblem,
        Supplier<String> otherClusters,
        Supplier<Optional<String>> mergeAdvice,
        Supplier<Optional<String>> mergeConflicts,
        Supplier<Optional<String>> wrongHashes,
        LongSupplier ownMissingFiles)
        implements HealthCheck, Readiness.Node {
    /** A loop that stands still for so long is unlikely to go on. */
    private static final Duration LONGEST_STALL = Duration.ofMinutes(1);

    private enum Condition {
        FAILED,
        UNREADY,
        READY;

        static Condition readyIf(boolean serves) {
            return serves ? READY : UNREADY;
        }

        NodeHealth because(String reason) {
            return because(reason, 0);
        }

        NodeHealth because(String reason, double writableShare) {
            return new NodeHealth(this != FAILED, this == READY, writableShare, /* redundant= */ false, reason, "");
        }
    }

    /** Number of nodes that own data in the newest view. */
    int owners() {
        return views.ownership().map(known -> known.newest().owners().size()).orElse(0);
    }

    @Override
    public CompletableFuture<Optional<String>> unfinishedWork() {
        boolean isCandidate = views.candidacy().isCandidate();
        return health(false).thenCompose(own -> {
            if (!own.ready() || isCandidate) {
                return completedFuture(Optional.of(own.reason()));
            }
            // A rollout that went on could end one of two clusters with its disks.
            Optional<String> merge = mergeAdvice.get();
            if (merge.isPresent()) {
                return completedFuture(merge);
            }
            return views.ownsData()
                    ? calls.probe(loop, redundancy::unfinishedWork, () -> Optional.of(calls.whyCutOff()))
                    : completedFuture(Optional.empty());
        });
    }

    /** Whether the cluster would lose something with this node. A node that has failed can hand over nothing more. Waits. */
    boolean hasUniqueData() {
        return !calls.probe(loop, redundancy::ownData, () -> "").join().isEmpty();
    }

    /** Why this node serves no call of the application or of a gateway. Empty if it serves. */
    Optional<String> refusal() {
        return views.releases().refusal().or(guard::refusal).or(views::suspension);
    }

    /** Whether {@link #health} would probably be ready, or the node is stopping. Sends no message. */
    boolean seemsReady() {
        boolean isOutside = views.ownsData()
                && !views.candidacy().isCandidate()
                && views.ownership()
                        .filter(known -> known.newest().has(rpc.self()))
                        .isEmpty();
        StartupWait.Reach reach = reach();
        return redundancy.isStopping()
                || ((reach == StartupWait.Reach.SOME || reach == StartupWait.Reach.ALL)
                        && !isOutside
                        && !disk.isDown()
                        && !clock.isFailing()
                        && refusal()
                                .or(views::reasonToBeBehind)
                                .or(provisioning::obstacle)
                                .isEmpty());
    }

    @Override
    public boolean isLeaving() {
        boolean wasRemoved = !views.candidacy().isCandidate()
                && views.ownership()
                        .filter(known -> known.newest().departed().contains(rpc.self()))
                        .isPresent();
        return wasRemoved || redundancy.isStopping() || !liveness().join().live();
    }

    @Override
    public boolean waitsForStoppedMembers() {
        List<Membership.Seed> seeds = contact.membership().seeds();
        return !seeds.isEmpty()
                && seeds.stream().allMatch(seed -> seed.node().isPresent())
                && refusal().isEmpty()
                && views.ownership()
                        .filter(known -> known.lacksMajority(answering(known)))
                        .isPresent();
    }

    /** Makes this node not ready, although it goes on serving. */
    void announceStop() {
        redundancy.announceStop();
    }

    @Override
    public CompletableFuture<NodeHealth> liveness() {
        if (calls.hasFailed() || calls.stall().compareTo(LONGEST_STALL) >= 0) {
            return completedFuture(Condition.FAILED.because(calls.whyCutOff()));
        }
        return completedFuture(store.failed()
                .map(cause ->
                        Condition.FAILED.because("the disk failed: " + cause + ". Repair it and restart the node"))
                .orElseGet(() -> Condition.UNREADY.because("the node runs, and its disk has not failed")));
    }

    /** Asks the members that answer whether their disks are full. While one falls silent, this takes up to half a second. */
    @Override
    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        return calls.probe(
                loop,
                () -> check(withRedundant)
                        .thenApply(own -> withMerge(withKeys(withLosses(withReplicas(withRegistry(own)))))),
                () -> {
                    NodeHealth liveness = liveness().join();
                    return liveness.live() ? Condition.UNREADY.because(calls.whyCutOff()) : liveness;
                });
    }

    /** A node that is ready needs no seeds, so it ignores failures of their registry. It only names other clusters there. */
    private NodeHealth withRegistry(NodeHealth own) {
        String problem = own.ready() ? otherClusters.get() : contact.discovery().registryProblem();
        return problem.isEmpty()
                ? own
                : new NodeHealth(
                        own.live(),
                        own.ready(),
                        own.writableShare(),
                        own.redundant(),
                        own.reason() + "; " + problem,
                        "");
    }

    /** If stops hand data over, a cluster can have few owners without an operator who has chosen that. */
    private NodeHealth withReplicas(NodeHealth own) {
        return views.ownership()
                .map(Ownership::newest)
                .filter(view -> own.ready()
                        && views.candidacy().autopilot().handsOver()
                        && view.owners().size() < view.replication())
                .map(view -> new NodeHealth(
                        own.live(),
                        own.ready(),
                        own.writableShare(),
                        own.redundant(),
                        own.reason() + "; files have only " + view.owners().size() + " of " + view.replication()
                                + " replicas until more instances run",
                        ""))
                .orElse(own);
    }

    /** The node stays ready, because an unrelated cluster must not take this one out of service. */
    private NodeHealth withMerge(NodeHealth own) {
        return mergeAdvice
                .get()
                .map(advice -> new NodeHealth(
                        own.live(),
                        own.ready(),
                        own.writableShare(),
                        own.redundant(),
                        own.reason() + "; " + advice,
                        own.keyProblem()))
                .orElse(own);
    }

    /** The node stays ready. It serves all other files, and a rollout that brings new keys must be able to continue. */
    private NodeHealth withKeys(NodeHealth own) {
        String problem = keyProblem.get();
        return problem.isEmpty()
                ? own
                : new NodeHealth(
                        own.live(),
                        own.ready(),
                        own.writableShare(),
                        own.redundant(),
                        own.reason() + "; " + problem,
                        problem);
    }

    private CompletableFuture<NodeHealth> check(boolean withRedundant) {
        if (store.failed().isPresent()) {
            return liveness();
        }
        if (disk.isDown()) {
            return completedFuture(Condition.UNREADY.because("the disk has not answered for "
                    + DiskWatch.LIMIT.toSeconds() + " s or more. The node goes on when it does"));
        }
        Optional<String> refusal = refusal().or(views::reasonToBeBehind);
        if (refusal.isPresent()) {
            return completedFuture(Condition.UNREADY.because(refusal.get()));
        }
        Optional<Ownership> known = views.ownership();
        boolean isCandidate = views.candidacy().isCandidate();
        if (known.isEmpty()
                || (views.ownsData() && !isCandidate && !known.get().newest().has(rpc.self()))) {
            return contact.reasonToBeOutside(known).thenApply(Condition.UNREADY::because);
        }
        Set<NodeId> answering = answering(known.get());
        CompletableFuture<NodeHealth> health =
                new DiskUsageRpc(rpc).full(answering).thenApply(full -> asMember(known.get(), answering, full));
        if (isCandidate) {
            return health.thenCombine(reasonToBeCandidate(known.get()), HealthService::asCandidate);
        }
        return withRedundant ? health.thenCombine(redundancy.obstacle(), this::withRedundancy) : health;
    }

    private CompletableFuture<String> reasonToBeCandidate(Ownership known) {
        View view = known.newest();
        if (!views.candidacy().isStable() || view.departed().contains(rpc.self())) {
            return completedFuture(views.candidacy().reasonToWait());
        }
        String silent = ClusterContact.labels(view, member -> !member.draining() && !contact.answers(member.id()));
        return views.candidacy().autopilot().evictsEarly()
                        && !silent.isEmpty()
                        && !known.lacksMajority(answering(known))
                ? completedFuture("this node serves calls, and joins the owners when " + silent
                        + " has returned or is evicted, which normally takes a minute")
                : contact.reasonToBeOutside(Optional.of(known));
    }

    /** A candidate never calls the cluster redundant, because its own join is still to come. */
    private static NodeHealth asCandidate(NodeHealth own, String wait) {
        return own.ready() && own.writableShare() == 1 ? Condition.READY.because(wait + "; " + own.reason(), 1) : own;
    }

    private Set<NodeId> answering(Ownership ownership) {
        return ownership.allMembers().stream()
                .filter(member -> contact.answers(member) && !hasJoinedElsewhere(ownership, member))
                .collect(Collectors.toSet());
    }

    /** Sends no message. */
    StartupWait.Reach reach() {
        return views.ownership()
                .map(known -> known.writableShare(answering(known)))
                .map(share -> share == 0
                        ? StartupWait.Reach.NONE
                        : share < 1 ? StartupWait.Reach.SOME : StartupWait.Reach.ALL)
                .orElse(StartupWait.Reach.UNKNOWN);
    }

    /** A stop of all nodes can cut drains short. A draining member may then have the only replicas of a chunk, so reads wait for it too. */
    StartupWait.Reach reachAtStart() {
        StartupWait.Reach ofOwners = reach();
        boolean lacksDrainingMember = views.ownership()
                .filter(known -> known.current().members().stream()
                        .anyMatch(
                                member -> member.draining() && !answering(known).contains(member.id())))
                .isPresent();
        return ofOwners == StartupWait.Reach.ALL && lacksDrainingMember ? StartupWait.Reach.SOME : ofOwners;
    }

    private static String unavailable(double answeringShare) {
        return answeringShare < 1
                ? ". Until enough owners run again, " + (int) Math.ceil(100 * (1 - answeringShare))
                        + "% of the files are unavailable"
                : "";
    }

    /** The node stays ready and redundant, because no wait brings these files back. */
    private NodeHealth withLosses(NodeHealth own) {
        return Stream.of(views.forcedLoss(), mergeConflicts.get(), wrongHashes.get())
                .flatMap(Optional::stream)
                .reduce((one, other) -> one + "; " + other)
                .map(loss -> new NodeHealth(
                        own.live(), own.ready(), own.writableShare(), own.redundant(), own.reason() + "; " + loss, ""))
                .orElse(own);
    }

    /** A new node may choose another cluster before it learns that this one has let it in. */
    private boolean hasJoinedElsewhere(Ownership ownership, NodeId member) {
        return !ownership.current().has(member) && contact.members().isInOtherCluster(member);
    }

    private NodeHealth asMember(Ownership ownership, Set<NodeId> answering, Set<NodeId> full) {
        double writableShare = ownership.writableShare(Sets.difference(answering, full));
        if (redundancy.isStopping()) {
            return Condition.UNREADY.because("this node is stopping", writableShare);
        }
        double answeringShare = ownership.writableShare(answering);
        boolean serves = answeringShare > 0;
        View view = ownership.newest();
        String members = guard.advice()
                .orElse(reason(view, answering, full)
                        + (ownership.lacksMajority(answering)
                                ? wayToMajority(ownership, answering) + unavailable(answeringShare)
                                : wayOutOfMove(ownership, answering, full)));
        String reason = outage().map(own -> own + "; " + members).orElse(members);
        Optional<String> missing = provisioning.obstacle();
        if (serves && missing.isPresent()) {
            return Condition.UNREADY.because(missing.get(), writableShare);
        }
        if (clock.isFailing()) {
            // Without ballots this node writes nothing. So the others should get the requests while they can write.
            return Condition.readyIf(serves && writableShare == 0)
                    .because("this node cannot write to its disk. Make room on it; " + reason);
        }
        return Condition.readyIf(serves).because(reason, writableShare);
    }

    /** The node stays ready, because it serves small files itself, and chunks through the other owners. */
    private Optional<String> outage() {
        return store.outage().map(cause -> "on this node, " + cause);
    }

    private NodeHealth withRedundancy(NodeHealth own, Optional<String> inCluster) {
        Optional<String> obstacle = outage().map(
                        here -> inCluster.map(other -> here + "; " + other).orElse(here))
                .or(() -> inCluster);
        String reason = own.ready() ? obstacle.orElse("all members answer and have all their copies") : own.reason();
        if (own.ready() && reach() == StartupWait.Reach.SOME) {
            reason = own.reason()
                    + obstacle.map(more -> ". The cluster is not redundant: " + more)
                            .orElse("");
        }
        return new NodeHealth(own.live(), own.ready(), own.writableShare(), obstacle.isEmpty(), reason, "");
    }

    private String wayOutOfMove(Ownership ownership, Set<NodeId> answering, Set<NodeId> full) {
        if (ownership.waitsForRestored(guard::hasForgotten)) {
            return ". The move of ownership needs the nodes that were put back, and they heal only after it. If you have newer copies of their data "
                    + "directories, restart them with those first. Then run" + Views.FORCE_WITHOUT_GATEWAY
                    + ": kepler force-view --survivors "
                    + ownership.newest().members().stream()
                            .map(ViewMember::label)
                            .collect(Collectors.joining(",")) + " --i-accept-data-loss";
        }
        String silent = ClusterContact.labels(
                ownership.newest(), member -> !member.draining() && isSilent(member.id(), answering));
        return !silent.isEmpty() && ownership.waitsForSilent(answering, full)
                ? ". The move of ownership cannot end without " + silent + ClusterContact.IF_LOST
                : "";
    }

    private String wayToMajority(Ownership ownership, Set<NodeId> answering) {
        View view = ownership.newest();
        if (Sets.difference(ownership.allMembers(), answering).stream()
                .allMatch(member -> hasJoinedElsewhere(ownership, member))) {
            return ". These new nodes have joined another cluster. If this lasts for a minute, continue without them"
                    + Views.FORCE_WITHOUT_GATEWAY + ": kepler force-view --survivors "
                    + view.members().stream()
                            .filter(member -> answering.contains(member.id()))
                            .map(ViewMember::label)
                            .collect(Collectors.joining(","))
                    + " --i-accept-data-loss";
        }
        String replaced = ClusterContact.labels(
                view,
                member -> isSilent(member.id(), answering) && contact.members().hasNamesakeOutside(member));
        if (!replaced.isEmpty()) {
            return ". Nodes outside this cluster have called with the names " + replaced + ClusterContact.IF_LOST;
        }
        String silent = ClusterContact.labels(view, member -> isSilent(member.id(), answering));
        return (silent.isEmpty() ? "" : ". Start " + silent + " again with the same data") + ClusterContact.IF_LOST;
    }

    /** A member that was put back counts as unreachable even while it runs. */
    private boolean isSilent(NodeId member, Set<NodeId> answering) {
        return !answering.contains(member) && !guard.hasForgotten(member);
    }

    private String reason(View view, Set<NodeId> answering, Set<NodeId> full) {
        List<String> reasons = new ArrayList<>();
        // The node stays ready, because it serves all other files. Only the redundancy check asks the members for their
        // counts.
        if (ownMissingFiles.getAsLong() > 0) {
            reasons.add(MissingFilesRpc.warning("some files"));
        }
        String silent = ClusterContact.labels(view, member -> isSilent(member.id(), answering));
        if (!silent.isEmpty()) {
            reasons.add("no answer from " + silent);
        }
        String putBack = ClusterContact.labels(view, member -> guard.hasForgotten(member.id()));
        if (!putBack.isEmpty()) {
            reasons.add("put back to an earlier state, and not healed yet: " + putBack);
        }
        if (!full.isEmpty()) {
            reasons.add(
                    "no room for new files on " + ClusterContact.labels(view, member -> full.contains(member.id())));
        }
        if (view.owners().stream().anyMatch(full::contains)
                && view.owners().size() < view.members().size()) {
            // The same move would be cancelled again.
            String otherWay = views.isAfterCancel(view)
                    ? ""
                    : ", or keep all nodes" + Views.withoutGateway("shrink-to", "shrinkTo")
                            + " with: kepler shrink --keep "
                            + view.members().stream().map(ViewMember::label).collect(Collectors.joining(","));
            reasons.add("a drain cannot end while an owner has no room. Make room" + otherWay);
        }
        return reasons.isEmpty() ? "all members answer" : String.join("; ", reasons);
    }
}
