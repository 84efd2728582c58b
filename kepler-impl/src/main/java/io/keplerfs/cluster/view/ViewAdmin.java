package io.keplerfs.cluster.view;

import com.google.common.collect.Sets;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes the view on request of an operator: drains, evicts or forces. Thread-safe. */
public record ViewAdmin(
        Loop loop,
        Rpc rpc,
        Views views,
        ViewProposer proposer,
        Supplier<List<MemberInfo>> membership,
        ViewPolicy policy) {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(ViewAdmin.class);

    /**
     * Gives an order, and makes sure that it holds in the newest view. A node that was paused or cut off may find nothing to change in
     * the view that it knows. It then asks the voters, reads their votes, and repeats the order if there is a later view.
     */
    public CompletableFuture<View> inNewestView(Supplier<CompletableFuture<View>> order) {
        long knownEpoch = knownEpoch();
        return order.get()
                .thenComposeAsync(
                        view -> hasAgreedSince(knownEpoch, view)
                                ? CompletableFuture.completedFuture(view)
                                : confirm(view, order),
                        loop::execute);
    }

    /**
     * As {@link #inNewestView}, for an order that calls drains off. It has a view agreed even if it finds nothing to change. A minority
     * of the voters may have accepted a drain as the next view. A read can miss it, and any later proposal could complete it.
     *
     * @param callsOff whether the order is such a cancel, judged by the view in which it holds
     */
    public CompletableFuture<View> inAgreedView(Supplier<CompletableFuture<View>> order, Predicate<View> callsOff) {
        long knownEpoch = knownEpoch();
        return inNewestView(order)
                .thenComposeAsync(
                        view -> hasAgreedSince(knownEpoch, view) || !callsOff.test(view)
                                ? CompletableFuture.completedFuture(view)
                                : proposer.requestViewAfter(TIMEOUT, view).thenCompose(next -> order.get()),
                        loop::execute);
    }

    private long knownEpoch() {
        return views.ownership().map(known -> known.newest().epoch()).orElse(0L);
    }

    private boolean hasAgreedSince(long knownEpoch, View view) {
        return view.epoch() > knownEpoch && proposer.hasProposed(view);
    }

    private CompletableFuture<View> confirm(View view, Supplier<CompletableFuture<View>> order) {
        List<NodeId> voters = view.ring().voters(Ring.MAX_VOTERS);
        Set<NodeId> answered = new HashSet<>(Set.of(rpc.self()));
        Predicate<Ownership> isLater = known -> known.newest().epoch() > view.epoch();
        BooleanSupplier isMajority = () -> Ownership.isMajority(voters, answered::contains);
        CompletableFuture<Boolean> asked = Futures.anyTrue(
                voters.stream().filter(voter -> !answered.contains(voter)).toList(),
                voter -> views.gossip()
                        .learnFrom(voter)
                        .thenApply(told -> answered.add(voter) && isMajority.getAsBoolean())
                        .exceptionally(silent -> false));
        CompletableFuture<Boolean> read = loop.onLoop(asked)
                .thenCompose(enough -> isMajority.getAsBoolean()
                                && views.newest().filter(isLater).isEmpty()
                        ? proposer.learnViewAfter(view).handle((learnt, failure) -> failure == null)
                        : CompletableFuture.completedFuture(false));
        return loop.onLoop(read).thenCompose(isRead -> {
            if (views.newest().filter(isLater).isPresent()) {
                return views.await(isLater, TIMEOUT)
                        .thenCompose(later -> later.isPresent() ? inNewestView(order) : unconfirmed(view));
            }
            return isRead ? CompletableFuture.completedFuture(view) : unconfirmed(view);
        });
    }

    private static CompletableFuture<View> unconfirmed(View view) {
        return CompletableFuture.failedFuture(
                new UnavailableException(
                        "there is nothing to change in " + view
                                + ", but this node cannot make sure that it is the newest one. Repeat the order, or give it to another node"));
    }

    /**
     * Makes a member give up its ownership, so that it can be removed once the other owners have all its data.
     * Completes when the view is agreed. Refused if too few owners would remain.
     */
    public CompletableFuture<View> drain(NodeId node) {
        Objects.requireNonNull(node, "node");
        return proposer.request(TIMEOUT, current -> {
            if (current.departed().contains(node) && !current.has(node)) {
                return current;
            }
            ViewMember member = required(current, node);
            if (!policy.allowsDrain(node, current)) {
                throw tooFewWithout(member, current, "drained");
            }
            return current.successor(draining(current, node, true));
        });
    }

    /** The members that leave enough owners if they are drained, or evicted in case they are dead. */
    public Set<NodeId> removable(View view) {
        return view.ids().stream()
                .filter(id -> policy.allowsWithout(id, view) || (policy.allowsDrain(id, view) && !isDead(id)))
                .collect(Collectors.toSet());
    }

    /**
     * Drains this node if the autopilot allows that, and otherwise changes nothing. The owners are counted in the edit, because nodes that
     * stop together would all find enough others before it.
     *
     * @param alsoStopping other owners that want to be drained in the same view, as far as enough remain
     * @param silent owners that may be dead. Nothing changes while the next majority would depend on them
     */
    public CompletableFuture<View> drainForStop(
            List<NodeId> alsoStopping, Set<NodeId> silent, BooleanSupplier isStillWanted) {
        return requestEvicting(
                Set.of(),
                current -> isStillWanted.getAsBoolean() && leavesEnoughOwners(current, /* withNewNodes= */ false)
                        ? afterStop(current, alsoStopping, silent)
                        : current);
    }

    private View afterStop(View current, List<NodeId> alsoStopping, Set<NodeId> silent) {
        View next = withoutDeadInTheWay(current);
        Set<NodeId> absent = Sets.union(deadAmong(next.ids()), silent);
        if (!policy.allowsDrainForStop(rpc.self(), next, absent, 0, insists())) {
            return current;
        }
        next = current.successor(draining(next, rpc.self(), true));
        for (NodeId other : alsoStopping) {
            if (policy.allowsDrainForStop(other, next, absent, 0, insists())) {
                next = current.successor(draining(next, other, true));
            }
        }
        return next;
    }

    /**
     * A final stop evicts the dead owners if those that remain would be no majority beside them. The living owners have every
     * acknowledged write, because they are still a majority.
     */
    private View withoutDeadInTheWay(View view) {
        if (!policy.isStopFinal(view)
                || policy.allowsDrainForStop(rpc.self(), view, deadAmong(view.ids()), 0, insists())) {
            return view;
        }
        Set<NodeId> evicted = evictableForShrink(view);
        return view.successor(view.members().stream()
                .filter(member -> !evicted.contains(member.id()))
                .toList());
    }

    /** Whether the floor of the autopilot holds without this node. A new node with the label of a member adds no owner. */
    public boolean leavesEnoughOwners(View view, boolean withNewNodes) {
        long newNodes = membership.get().stream()
                .filter(node -> withNewNodes && node.ownsData() && !NextView.isDead(node))
                .filter(node -> !view.has(node.id()) && !view.departed().contains(node.id()))
                .filter(node -> !policy.replaceSameLabel()
                        || view.members().stream()
                                .noneMatch(member -> member.label().equals(node.label())))
                .count();
        View rest = withoutDeadInTheWay(view);
        return policy.allowsDrainForStop(rpc.self(), rest, deadAmong(rest.ids()), (int) newNodes, insists());
    }

    private boolean insists() {
        return views.candidacy().autopilot().insistsOnDrain();
    }

    /** Whether every partition and the voters have a living majority. */
    public boolean hasLivingMajorities(Ownership ownership) {
        return ViewPolicy.hasMajorities(ownership, deadAmong(ownership.allMembers()));
    }

    /** Those of the nodes that have died or stopped. */
    public Set<NodeId> deadAmong(Collection<NodeId> nodes) {
        return nodes.stream().filter(id -> !id.equals(rpc.self()) && isDead(id)).collect(Collectors.toSet());
    }

    /**
     * Drains all other members in one view, however few remain. If members are evicted early, that view also evicts the dead owners. Completes when
     * the view is agreed.
     */
    public CompletableFuture<View> drainAllBut(List<NodeId> nodes) {
        Set<NodeId> kept = new LinkedHashSet<>(nodes);
        return requestEvicting(Set.of(), current -> {
            if (kept.isEmpty()) {
                throw new PreconditionFailedException("name at least one node that keeps the data");
            }
            for (NodeId node : kept) {
                if (!current.has(node) && current.departed().contains(node)) {
                    throw hasLeft(node, current);
                }
                required(current, node);
            }
            Set<NodeId> evicted = Sets.difference(evictableForShrink(current), kept);
            List<ViewMember> next = current.members().stream()
                    .filter(member -> !evicted.contains(member.id()))
                    .map(member -> member.withDraining(!kept.contains(member.id())))
                    .toList();
            if (!next.equals(current.members())) {
                requireAllAnswer(next);
            }
            return current.successor(next);
        });
    }

    /**
     * Requests an edit that may evict dead owners. This node may have joined after one of them became the sole holder of something, so
     * it first asks the members, and then applies the edit again.
     *
     * @param asked the dead owners that it has asked about
     */
    private CompletableFuture<View> requestEvicting(Set<NodeId> asked, ViewProposer.ViewEdit edit) {
        Set<NodeId> evicted = Sets.newConcurrentHashSet(asked);
        return proposer.request(TIMEOUT, current -> {
                    View next = edit.apply(current);
                    current.ids().stream().filter(id -> !next.has(id)).forEach(evicted::add);
                    return asked.containsAll(evicted) ? next : current;
                })
                .thenCompose(agreed -> asked.containsAll(evicted)
                        ? CompletableFuture.completedFuture(agreed)
                        : proposer.askForSoleHolders().thenCompose(known -> requestEvicting(evicted, edit)));
    }

    private Set<NodeId> evictableForShrink(View current) {
        return policy.autopilot().evictsEarly() && hasLivingMajorities(Ownership.settled(current))
                ? Sets.filter(deadAmong(current.owners()), id -> !proposer.hasOnlyReplicas(id))
                : Set.of();
    }

    /** The operator probably wants to cancel a shrink, and must learn that it continues. */
    private PreconditionFailedException hasLeft(NodeId node, View current) {
        String remaining = current.members().stream().map(ViewMember::label).collect(Collectors.joining(","));
        boolean shrinks = current.members().stream().anyMatch(ViewMember::draining);
        return new PreconditionFailedException("node " + rpc.nameOf(node)
                + " has left the cluster, so nothing has changed. "
                + (shrinks
                        ? "The running shrink continues until you run 'kepler shrink --keep " + remaining + "'. "
                        : "")
                + "To take the node back, restart it, or run 'kepler drain " + node + " --cancel'"
                + Views.withoutGateway("cancel-drain", "cancelDrain"));
    }

    /** With an absent member, a drain would never end, or leave the files without a majority. */
    private void requireAllAnswer(List<ViewMember> members) throws PreconditionFailedException {
        for (ViewMember member : members) {
            if (!rpc.reachable(member.id())) {
                throw new PreconditionFailedException("the cluster cannot shrink while node " + member.label()
                        + " is unreachable. Start it again, with an empty directory if its disk is lost");
            }
        }
    }

    /**
     * Lets this node join again if it was drained and removed before it was stopped. Starting it again is the request. Call it
     * on the loop, once.
     */
    public void rejoin() {
        boolean removed = views.ownership()
                .filter(known -> known.newest().departed().contains(rpc.self()))
                .isPresent();
        if (removed) {
            loop.when(cancelDrain(rpc.self()), (agreed, failure) -> {
                if (failure != null) {
                    log.debug("not a member again yet: {}", failure.toString());
                    rejoin();
                }
            });
        }
    }

    /** Makes a draining member an owner again, or lets a removed member join again. Completes when the view is agreed. */
    public CompletableFuture<View> cancelDrain(NodeId node) {
        return cancelDrain(node, () -> true);
    }

    /** As {@link #cancelDrain(NodeId)}, but changes nothing once it is no longer wanted. */
    public CompletableFuture<View> cancelDrain(NodeId node, BooleanSupplier isStillWanted) {
        Objects.requireNonNull(node, "node");
        return proposer.request(TIMEOUT, current -> {
            if (!isStillWanted.getAsBoolean()) {
                return current;
            }
            List<NodeId> departed = new ArrayList<>(current.departed());
            departed.removeIf(node::equals);
            return current.successor(draining(current, node, false), departed);
        });
    }

    /**
     * Removes a drained member after it has handed over everything to the owners of the view. The member itself calls
     * this. Completes when the view is agreed. Also completes if there is another view by now, whose owners the member
     * must ask again.
     */
    public CompletableFuture<View> removeDrained(NodeId node, View verified) {
        return proposer.request(TIMEOUT, current -> {
            if (!current.isDraining(node) || current.epoch() != verified.epoch()) {
                return current;
            }
            List<NodeId> departed = new ArrayList<>(current.departed());
            departed.add(node);
            return current.successor(without(current, node), departed);
        });
    }

    /**
     * Removes a dead member now instead of later. Completes when the view is agreed. Refused if the member is alive or
     * suspected, or if too few owners would remain.
     */
    public CompletableFuture<View> evict(NodeId node) {
        Objects.requireNonNull(node, "node");
        return proposer.request(TIMEOUT, current -> current.has(node) ? evicted(current, node) : current);
    }

    private View evicted(View current, NodeId node) throws PreconditionFailedException {
        ViewMember member = required(current, node);
        if (node.equals(rpc.self()) || !isDead(node)) {
            throw new PreconditionFailedException("node " + member.label() + " (" + node + ") is not dead"
                    + (hasReplaced(member, current)
                            ? ". It has taken the place of the dead node of that name, which needs no eviction"
                            : ". Drain it to remove a live node, or stop it and wait until it counts as dead"));
        }
        if (!policy.allowsWithout(node, current)) {
            throw tooFewWithout(member, current, "evicted");
        }
        return current.successor(without(current, node));
    }

    /**
     * Removes the live members that {@linkplain Rpc#hasForgotten have forgotten}, if the others have every write. The next view then
     * adds them as new members. Completes when the view is agreed, or there is nothing to do.
     */
    public CompletableFuture<View> removeForgetful() {
        return proposer.request(
                TIMEOUT, current -> canRemoveForgetful() ? current.successor(withoutForgetful(current)) : current);
    }

    /** A draining member would return as an owner. It owns nothing, so its new membership can begin at once. */
    private List<ViewMember> withoutForgetful(View current) {
        List<ViewMember> next = new ArrayList<>();
        for (ViewMember member : current.members()) {
            if (!rpc.hasForgotten(member.id()) || isDead(member.id())) {
                next.add(member);
            } else if (member.draining()) {
                next.add(member.joinedAt(current.epoch() + 1));
            }
        }
        return next;
    }

    /** Whether the members that have not forgotten are a majority everywhere. If not, only a forced view helps. */
    public boolean canRemoveForgetful() {
        return views.ownership()
                .filter(known -> !known.lacksMajority(remembering(known.allMembers())))
                .isPresent();
    }

    private Set<NodeId> remembering(Set<NodeId> nodes) {
        return nodes.stream().filter(node -> !rpc.hasForgotten(node)).collect(Collectors.toSet());
    }

    private boolean hasReplaced(ViewMember member, View current) {
        return membership.get().stream()
                .anyMatch(other -> other.ownsData()
                        && other.label().equals(member.label())
                        && !current.has(other.id())
                        && NextView.isDead(other));
    }

    private PreconditionFailedException tooFewWithout(ViewMember member, View current, String change) {
        String reason = current.owners().size() == 1
                ? "it is the only node that owns data"
                : (current.owners().size() - 1) + " owners would remain for " + current.replication() + " copies";
        return new PreconditionFailedException(
                "node " + member.label() + " cannot be " + change + ": " + reason + ". " + adviceForTooFew(current));
    }

    private String adviceForTooFew(View current) {
        if (!Ownership.isMajority(current.ring().voters(Ring.MAX_VOTERS), id -> id.equals(rpc.self()) || !isDead(id))) {
            return "The running nodes are no majority, so no node can join either. Start the other nodes again. "
                    + "If their disks are lost, see 'kepler force-view' in docs/operating/recovery.md"
                    + Views.FORCE_WITHOUT_GATEWAY;
        }
        return current.owners().size() == 1
                ? "Add a node first"
                : "Add a node first, or allow fewer copies with MINIMUM_OWNERS (minimumOwners). "
                        + "To continue with fewer nodes on purpose, use 'kepler shrink' (shrinkTo) while all nodes run";
    }

    /**
     * Continues without a majority that is lost for good, with a new view of the survivors. No other node has to agree.
     * Everything that only the lost nodes had is lost, acknowledged writes included. Completes when this node has
     * entered the new view.
     *
     * <p>Refused unless all survivors answer, this node is one of them, and every live member is one of them. Also
     * refused if the survivors still have a majority of the voters and of every owner set, without those that have forgotten.
     */
    public CompletableFuture<View> force(List<NodeId> survivors) {
        return force(survivors, Set.of());
    }

    /**
     * As {@link #force(List)}. It is also allowed if a move can only end with a dead member, because others have no room for it.
     *
     * @param full the survivors whose disks are full
     */
    public CompletableFuture<View> force(List<NodeId> survivors, Set<NodeId> full) {
        Set<NodeId> named = new LinkedHashSet<>(survivors);
        List<NodeId> others =
                named.stream().filter(id -> !id.equals(rpc.self())).toList();
        return Futures.all(others, this::learnFromSurvivor)
                .thenComposeAsync(learnt -> forceNow(named, full), loop::execute);
    }

    /** Asks the node for its view. Also completes if it does not answer. */
    public CompletableFuture<Void> tryToLearnFrom(NodeId node) {
        return views.gossip().learnFrom(node).handle((learnt, silent) -> true).thenAccept(asked -> {});
    }

    private CompletableFuture<ViewGossip.Offer> learnFromSurvivor(NodeId survivor) {
        return views.gossip()
                .learnFrom(survivor)
                .exceptionallyCompose(Futures.translate(
                        Exception.class,
                        silent -> new PreconditionFailedException(
                                "not every survivor answers: " + rpc.nameOf(survivor) + " does not ("
                                        + silent.getMessage() + "). Name only nodes that run with their old disks")));
    }

    private CompletableFuture<View> forceNow(Set<NodeId> named, Set<NodeId> full) {
        try {
            if (views.newest().filter(Ownership::hasEnded).isPresent()) {
                throw new PreconditionFailedException(
                        "A forced view is not needed: this cluster is joining another one. If too few "
                                + "of its nodes answer, the others continue after a minute with the files that they have");
            }
            Ownership known = views.newest()
                    .orElseThrow(() ->
                            new PreconditionFailedException("this node knows no view yet, so it cannot force one"));
            checkForce(known, named, full);
            List<ViewMember> survivors = named.stream()
                    .map(known::member)
                    .flatMap(Optional::stream)
                    .map(member -> member.withDraining(false))
                    .toList();
            log.warn(
                    "forcing a view of {} to replace {}",
                    survivors.stream().map(ViewMember::label).toList(),
                    known.newest());
            views.force(survivors);
            return views.await(now -> now.lineage() > known.lineage(), TIMEOUT)
                    .thenCompose(entered -> entered.isPresent()
                            ? CompletableFuture.completedFuture(entered.get().newest())
                            : CompletableFuture.failedFuture(new UnavailableException(
                                    "the forced view could not be stored. Check the disk of this node")));
        } catch (PreconditionFailedException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    private void checkForce(Ownership known, Set<NodeId> named, Set<NodeId> full) throws PreconditionFailedException {
        if (!named.contains(rpc.self())) {
            throw new PreconditionFailedException(
                    "a view can only be forced on one of its survivors, but this node is not named");
        }
        for (NodeId id : named) {
            if (known.member(id).isEmpty()) {
                throw new PreconditionFailedException("node " + rpc.nameOf(id) + " is not a member of " + known.newest()
                        + ", so leave it out. If it has left the cluster and still has files, stop it, and restore them after the "
                        + "forced view with 'kepler rebuild --into URL DATA_DIR'");
            }
        }
        for (NodeId id : known.allMembers()) {
            if (!named.contains(id) && !isDead(id)) {
                throw new PreconditionFailedException(
                        "node " + known.member(id).orElseThrow().label()
                                + " is not dead and not named. Name it, or stop it if its data may be lost");
            }
        }
        if (!known.lacksMajority(remembering(named))
                && !known.waitsForSilent(named, full)
                && !known.waitsForRestored(rpc::hasForgotten)) {
            throw new PreconditionFailedException(views.suspension()
                    .map(why -> "Run the command on the survivor, not on this replacement: " + why)
                    .orElse(
                            "A forced view is not needed: the survivors still form a majority. Start the dead nodes again, "
                                    + "with an empty directory if a disk is lost" + evictionAdvice(known.newest())));
        }
    }

    /** Empty if no member may be evicted, as in a cluster of three. */
    private String evictionAdvice(View current) {
        for (ViewMember member : current.members()) {
            try {
                evicted(current, member.id());
                return ". Or go on without " + member.label() + Views.withoutGateway("evict", "evict")
                        + ": kepler evict " + member.id();
            } catch (PreconditionFailedException aliveOrNeeded) {
                // Another member may qualify.
            }
        }
        return "";
    }

    private boolean isDead(NodeId node) {
        return membership.get().stream().filter(info -> info.id().equals(node)).allMatch(NextView::isDead);
    }

    private ViewMember required(View view, NodeId node) throws PreconditionFailedException {
        return view.member(node)
                .orElseThrow(() ->
                        new PreconditionFailedException("node " + rpc.nameOf(node) + " is not a member of " + view));
    }

    private static List<ViewMember> without(View view, NodeId node) {
        return view.members().stream()
                .filter(member -> !member.id().equals(node))
                .toList();
    }

    private static List<ViewMember> draining(View view, NodeId node, boolean drains) {
        return view.members().stream()
                .map(member -> member.id().equals(node) ? member.withDraining(drains) : member)
                .toList();
    }
}
