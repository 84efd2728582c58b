package io.keplerfs.cluster.identity;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.cluster.view.Releases;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy of a node from acting as that node. Every message between nodes and every call of the application passes it.
 * Thread-safe, except where a method says otherwise.
 *
 * <pre>
 * this node              messages                      calls     until
 * looks for a twin       wait                          refused   it has called the address
 * is a twin              none                          refused   it ends
 * has forgotten          only those that let it heal   refused   it is a new member, or a view is forced
 * else                   wait for a first comparison   served
 * </pre>
 *
 * <p>A member that may run an older release must first tell which one, see {@link Releases#mustAsk}.
 */
public final class IdentityGuard {
    private static final CompletableFuture<Void> PASS = CompletableFuture.completedFuture(null);
    private static final Set<Integer> HEALING = codes(MessageKind.RUNS, MessageKind.LEVEL_PROMISE);
    /** Requests that make a store promise something. */
    private static final Set<Integer> WORK = codes(
            MessageKind.PREPARE,
            MessageKind.ACCEPT,
            MessageKind.BULK_ACCEPT,
            MessageKind.TOMBSTONES,
            MessageKind.PIN,
            MessageKind.PIN_STORED,
            MessageKind.CHUNK_PUT,
            MessageKind.CHUNK_CHAIN);

    /** Requests whose answers count for a majority. */
    private static final Set<Integer> VOTES =
            codes(MessageKind.PREPARE, MessageKind.ACCEPT, MessageKind.QUERY, MessageKind.LIST, MessageKind.STAMPED);

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(IdentityGuard.class);

    private final Loop loop;
    private final Rpc rpc;
    private final Views views;
    private final ViewAdmin viewAdmin;
    private final HybridClock clock;
    private final TwinCheck twins;
    private final RunGossip runs;

    /** What the guard needs of the machine. */
    public record Machine(Loop loop, Store store, Transport transport, HybridClock clock, Run run) {}

    public IdentityGuard(Machine machine, Rpc rpc, Views views, ViewAdmin viewAdmin) {
        this.loop = machine.loop();
        this.rpc = rpc;
        this.views = views;
        this.viewAdmin = viewAdmin;
        this.clock = machine.clock();
        this.twins = new TwinCheck(loop, rpc.self(), machine.transport(), views);
        this.runs = new RunGossip(loop, rpc, machine.store(), views, machine.run(), this::report);
    }

    private static Set<Integer> codes(MessageKind... kinds) {
        return Stream.of(kinds).map(MessageKind::code).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Reads what earlier runs knew. Call it once, before any message arrives, and not on the loop.
     *
     * @param syncs whether the store survives a power cut
     */
    public void load(boolean syncs) {
        runs.load(syncs);
    }

    /** Looks for another process with the id of this node. Call it once, after the transport has started and before gossip does. */
    public CompletableFuture<Void> lookForTwin(String host, int transferPort) {
        CompletableFuture<Void> checked = twins.checked();
        loop.execute(() -> twins.atStart(new Peer(rpc.self(), host, transferPort)));
        return checked;
    }

    /** See {@link TwinCheck#holdForSeeds}. Call it before {@link #lookForTwin}, and {@link #awaitSeeds} once gossip runs. */
    public void holdForSeeds() {
        twins.holdForSeeds();
    }

    /** Completes when this node serves or is a twin. */
    public CompletableFuture<Void> awaitSeeds(Supplier<List<Membership.Seed>> seeds) {
        CompletableFuture<Void> held = twins.held();
        loop.execute(() -> twins.awaitSeeds(seeds, loop.nanoTime()));
        return held;
    }

    /** Is told of a node that a greeting has reached. Returns whether it has the id of this one. */
    public boolean metCopy(MemberInfo other) {
        boolean isCopy = other.id().equals(rpc.self());
        if (isCopy) {
            loop.execute(() -> twins.met(
                    new Peer(other.id(), other.address().host(), other.address().transferPort())));
        }
        return isCopy;
    }

    /** Call it on the loop, once. */
    public void start() {
        runs.start();
        loop.jobs()
                .withPause("restored-node-removal", RETRY, this::removeForgetful)
                .start();
    }

    /**
     * Completes when this node may send a request to a peer or to itself, or answer one. That is at once, except at the first
     * contact. Fails if the request must not pass.
     *
     * @param kind the code of its {@link MessageKind}
     */
    public CompletableFuture<Void> admit(NodeId peer, int kind) {
        // Read before the verdict, which is set before the check ends.
        CompletableFuture<Void> checked = twins.checked();
        boolean isChecked = checked.isDone();
        CompletableFuture<Void> held = twins.held();
        boolean isHeld = !held.isDone();
        if (twins.verdict().isPresent()) {
            return refuse(twins.verdict().get());
        } else if (kind == MessageKind.VIEW_OFFER.code()) {
            return PASS;
        } else if (!isChecked) {
            return checked.thenCompose(done -> admit(peer, kind));
        } else if (isHeld && !peer.equals(rpc.self())) {
            return held.thenCompose(done -> admit(peer, kind));
        } else if (views.releases().mustAsk(peer)) {
            return views.releases()
                    .awaitFit(peer)
                    .thenCompose(fits -> fits
                            ? admit(peer, kind)
                            : refuse(
                                    "node " + rpc.nameOf(peer) + " has not told a release that works beside this one"));
        } else if (hasForgotten(rpc.self()) || hasForgotten(peer)) {
            NodeId node = hasForgotten(peer) ? peer : rpc.self();
            return HEALING.contains(kind)
                    ? PASS
                    : refuse("node " + rpc.nameOf(node) + " was put back to an earlier state and has yet to heal");
        } else if (runs.awaitsMemberFor(peer) && VOTES.contains(kind)) {
            return runs.compareWithAny()
                    .thenCompose(hasMet -> hasMet
                            ? admit(peer, kind)
                            : refuse(
                                    "node " + rpc.nameOf(rpc.self()) + " has reached no other member since its start"));
        } else if (kind == MessageKind.RUNS.code() || peer.equals(rpc.self()) || !runs.mustCompare(peer)) {
            return PASS;
        }
        return runs.compare(peer).thenCompose(compared -> admit(peer, kind));
    }

    private static CompletableFuture<Void> refuse(String reason) {
        return CompletableFuture.failedFuture(TransportException.notDelivered(reason, null));
    }

    /** Is told that a server of this node has taken a request, and has called its store. */
    public void served(int kind) {
        if (WORK.contains(kind)) {
            runs.worked();
        }
    }

    /** Is told that a member was dead, or has another incarnation. */
    public void wasAway(NodeId member) {
        runs.compareAgain(member);
    }

    /** Whether another process with the id of this node gets an answer now, and so learns that it is the twin. */
    public boolean answersOwnId() {
        return twins.answersOwnId();
    }

    /** Whether a node, perhaps this one, has less than it had before and has not healed yet. */
    public boolean hasForgotten(NodeId node) {
        return runs.ledger().hasForgotten(node);
    }

    /** See {@link Rpc#shareRun}. */
    public CompletableFuture<Void> shareRun() {
        return runs.share();
    }

    /** See {@link Rpc#compareRuns}. */
    public CompletableFuture<Void> compareRuns() {
        return runs.compareWithAll();
    }

    /** Why this node stays out until its end. Empty if it is no twin. */
    public Optional<String> twin() {
        return twins.verdict();
    }

    /** Whether this node must not gossip, because it is a twin or may be one. */
    public boolean isSilent() {
        return !twins.checked().isDone() || twin().isPresent();
    }

    /** Why this node serves no call. Empty if it serves. */
    public Optional<String> refusal() {
        if (!twins.held().isDone() || isSilent()) {
            return twin().or(() -> Optional.of("this node checks whether another process has its id"));
        } else if (!hasForgotten(rpc.self())) {
            return Optional.empty();
        }
        return Optional.of("this node was put back to an earlier state, and serves nothing until it has healed. "
                + advice().orElseGet(this::wayToHeal));
    }

    /** The members that could advise a forced view may be the ones that are lost. */
    private String wayToHeal() {
        boolean isAlone = views.ownership().stream()
                .flatMap(known -> known.allMembers().stream())
                .noneMatch(member -> !member.equals(rpc.self()) && rpc.reachable(member));
        return "It becomes a new member as soon as a majority of the others answers"
                + (isAlone
                        ? ". Only if they have lost their disks for good, see 'kepler force-view --help'"
                                + Views.FORCE_WITHOUT_GATEWAY
                        : "");
    }

    /** What the operator must do because too many members have forgotten. Empty if they heal by themselves. */
    public Optional<String> advice() {
        if (runs.ledger().forgetful().isEmpty() || viewAdmin.canRemoveForgetful()) {
            return Optional.empty();
        }
        return views.ownership()
                .map(known -> "Too many nodes were put back to heal by themselves: "
                        + runs.ledger().forgetful().stream().map(rpc::nameOf).collect(Collectors.joining(", "))
                        + ". They may have voted since, so only a forced view ends this. If you have newer copies of their data "
                        + "directories, restart them with those first. Then go on with all that the nodes have"
                        + Views.FORCE_WITHOUT_GATEWAY + ": kepler force-view --survivors "
                        + known.allMembers().stream()
                                .flatMap(id -> known.member(id).stream())
                                .map(ViewMember::label)
                                .sorted()
                                .collect(Collectors.joining(","))
                        + " --i-accept-data-loss");
    }

    private CompletableFuture<?> removeForgetful() {
        return runs.ledger().forgetful().isEmpty() || refusal().isPresent() ? PASS : viewAdmin.removeForgetful();
    }

    private void report(RunLedger before, RunLedger now) {
        for (NodeId node : now.forgetful()) {
            if (!before.hasForgotten(node)) {
                log.warn(
                        "node {} has forgotten what it had promised: its data directory was put back to an earlier state, or a "
                                + "copy of it has run. It does not vote until it has its registers from the others again, "
                                + "and keeps its chunks",
                        rpc.nameOf(node));
            }
        }
        if (before.hasForgotten(rpc.self()) && !now.hasForgotten(rpc.self())) {
            clock.skipLostBallots();
            log.info("this node votes and serves again, after it had forgotten");
        }
        loop.execute(() -> advice().ifPresent(advice -> log.error("{}", advice)));
    }
}
