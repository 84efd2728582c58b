package io.keplerfs.cluster.identity;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether another process has the id of this node. It calls that id where the view has it, and whoever gets an answer is the
 * <em>twin</em>. Every release answers that call. Confined to the loop, except where a method says otherwise. See
 * docs/internals/protocol.md#cloned-nodes.
 *
 * <p>A node does not answer its own id while it waits for such an answer itself. So it is not its own twin under another name of its
 * host, and two processes never both give way.
 *
 * <p>A call that fails at once shows that nobody is there. One that <em>stalls</em> shows nothing, because either process may have been
 * paused, so it is repeated. But the former address of a pod swallows packets for ever. So one call is enough if no member has the id
 * alive, and the call has found no listener or a member has seen the node leave.
 *
 * <p>Copies of a node that was alone have no member to tell them of each other. They meet as seeds, and then call each other in the same way. One
 * that has not served yet is <em>held</em>: it does not answer its own id, so the one that serves stays.
 */
final class TwinCheck {
    /** Enough for the first TLS handshake of a process. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** A refusal is faster. The transport gives a connection up after a second. */
    private static final Duration STALL = Duration.ofMillis(900);
    /** A call that has stalled for so long had a connection, or its caller was paused. */
    private static final Duration LONG_STALL = Duration.ofMillis(2500);
    /**
     * Stalled calls until this node goes on without an answer: 10 s at an address that swallows packets, and 26 s beside a frozen
     * process. The members declare an original dead that is silent for so long. A node that has moved must not wait for ever.
     */
    private static final int MOST_STALLS = 8;
    /** The same for the question to the members, whose machines may all be off. */
    private static final int MOST_STALLS_OF_MEMBERS = 3;
    /** Longer than the transport repeats its last failure without a new attempt. */
    private static final Duration BETWEEN_CALLS = Duration.ofMillis(250);

    private static final Duration AGAIN_AFTER = Duration.ofSeconds(1);
    /** How long silent seeds delay the start of a node that is alone in its view. */
    private static final Duration SEEDS_WITHIN = Duration.ofSeconds(3);

    private static final Duration LOOK_AT_SEEDS = Duration.ofMillis(20);

    /** How long a copy is called. Of two that are both held, the one with the lower address gives up first, and then answers the other. */
    private static final Duration CALL_HIGHER_COPY = Duration.ofSeconds(1);

    private static final Duration CALL_LOWER_COPY = Duration.ofSeconds(8);

    /** Members that a starting node asks for the newest view. One answer is enough. */
    private static final int ASKED = 5;

    private static final Logger log = LoggerFactory.getLogger(TwinCheck.class);

    private final Loop loop;
    private final NodeId self;
    private final Transport transport;
    private final Views views;
    private final Set<Peer> called = new HashSet<>();
    private final AtomicInteger waiting = new AtomicInteger();

    /** The copies that this node has met as seeds, and still calls. */
    private final Set<Peer> copies = new HashSet<>();

    /** What the members that were asked last think of this id. Empty after the start, when they would speak of this process. */
    private CompletableFuture<Set<MemberState>> opinions = CompletableFuture.completedFuture(Set.of());

    private volatile boolean awaitsSeeds;
    private volatile CompletableFuture<Void> held = CompletableFuture.completedFuture(null);
    private @Nullable Peer here;
    private volatile CompletableFuture<Void> checked = new CompletableFuture<>();
    private volatile Optional<String> verdict = Optional.empty();

    TwinCheck(Loop loop, NodeId self, Transport transport, Views views) {
        this.loop = loop;
        this.self = self;
        this.transport = transport;
        this.views = views;
    }

    /** Why this node stays out until its end. Empty if it is no twin. Thread-safe. */
    Optional<String> verdict() {
        return verdict;
    }

    /** Is not done before the start, and while this node calls an address for the first time. Never fails. Thread-safe. */
    CompletableFuture<Void> checked() {
        return checked;
    }

    /** Whether another process with the id of this node gets an answer now. Thread-safe. */
    boolean answersOwnId() {
        return checked.isDone() && held.isDone() && waiting.get() == 0 && verdict.isEmpty();
    }

    /** Is not done while this node gossips, but must not serve yet. Never fails. Thread-safe. */
    CompletableFuture<Void> held() {
        return held;
    }

    /** Holds a node that would serve all by itself, until its seeds have answered. Call it before the start, on any thread. */
    void holdForSeeds() {
        if (views.ownership().isPresent() && knowsNoOtherMember()) {
            awaitsSeeds = true;
            held = new CompletableFuture<>();
        }
    }

    private boolean knowsNoOtherMember() {
        return views.ownership().stream()
                .flatMap(known -> known.allMembers().stream())
                .allMatch(self::equals);
    }

    void awaitSeeds(Supplier<List<Membership.Seed>> seeds, long beganNanos) {
        if (!awaitsSeeds) {
            return;
        }
        List<Membership.Seed> known = seeds.get();
        boolean haveAnswered =
                !known.isEmpty() && known.stream().allMatch(seed -> seed.node().isPresent());
        boolean isOver = haveAnswered || loop.nanoTime() - beganNanos >= SEEDS_WITHIN.toNanos();
        // Also at the end, because the news of a copy among these seeds may still be on its way to the loop.
        loop.schedule(LOOK_AT_SEEDS, () -> {
            awaitsSeeds = !isOver;
            awaitSeeds(seeds, beganNanos);
            releaseIfDecided();
        });
    }

    /** Is told that a seed has the id of this node. Where a view has other members, its address decides instead. */
    void met(Peer copy) {
        if (verdict.isPresent() || !knowsNoOtherMember() || !copies.add(copy)) {
            return;
        } else if (views.ownership().isEmpty() && held.isDone()) {
            held = new CompletableFuture<>();
        }
        Comparator<Peer> byAddress = Comparator.comparing(Peer::host).thenComparingInt(Peer::transferPort);
        boolean isLower = here != null && byAddress.compare(copy, here) < 0;
        callCopy(copy, loop.nanoTime() + (isLower ? CALL_LOWER_COPY : CALL_HIGHER_COPY).toNanos());
    }

    /** The pauses differ, because two that call each other at the same moment both get no answer. */
    private void callCopy(Peer copy, long untilNanos) {
        loop.when(call(copy), (ended, failure) -> {
            if (verdict.isEmpty() && loop.nanoTime() - untilNanos < 0) {
                loop.schedule(BETWEEN_CALLS.plusMillis(loop.random().nextInt(100)), () -> callCopy(copy, untilNanos));
            } else {
                copies.remove(copy);
                releaseIfDecided();
            }
        });
    }

    private void releaseIfDecided() {
        if (verdict.isPresent() || (!awaitsSeeds && copies.isEmpty())) {
            held.complete(null);
        }
    }

    /**
     * Looks for the original at the start. The stored view may be old, so it asks for a newer one. It also calls the address that it
     * advertises, because a copy on another machine may have the same settings.
     */
    void atStart(Peer advertised) {
        here = advertised;
        views.onChange(this::follow);
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        views.ownership().ifPresent(stored -> {
            calls.add(callOnce(advertised));
            calls.add(callOnce(stored));
            calls.add(newest(stored, 1).thenCompose(this::callOnce));
        });
        CompletableFuture<Void> first = checked;
        loop.when(CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)), (done, failure) -> {
            opinions = CompletableFuture.completedFuture(Set.of());
            first.complete(null);
            views.ownership().ifPresent(this::follow);
            loop.jobs().withPause("clone-check", AGAIN_AFTER, this::watch).start();
        });
    }

    /** The ownership of the first member that answers. Completes on the loop. */
    private CompletableFuture<Ownership> newest(Ownership stored, int attempt) {
        long beganNanos = loop.nanoTime();
        return askMembers(stored)
                .thenCompose(told ->
                        told.isEmpty() && hasLasted(LONG_STALL, beganNanos) && attempt < MOST_STALLS_OF_MEMBERS
                                ? loop.elapsed(BETWEEN_CALLS).thenCompose(later -> newest(stored, attempt + 1))
                                : CompletableFuture.completedFuture(told.orElse(stored)));
    }

    private boolean hasLasted(Duration time, long beganNanos) {
        return loop.nanoTime() - beganNanos >= time.toNanos();
    }

    /** Empty if none answers. */
    private CompletableFuture<Optional<Ownership>> askMembers(Ownership stored) {
        List<NodeId> asked = stored.newest().ids().stream()
                .filter(node -> !node.equals(self))
                .limit(ASKED)
                .toList();
        CompletableFuture<Optional<Ownership>> told = new CompletableFuture<>();
        Set<MemberState> states = EnumSet.noneOf(MemberState.class);
        opinions = Futures.all(
                        asked,
                        node -> views.newsAt(node, TIMEOUT)
                                .thenApply(news -> {
                                    states.add(news.ownState());
                                    return told.complete(
                                            Optional.of(news.newer().orElse(stored)));
                                })
                                .exceptionally(silent -> false))
                .whenComplete((all, failure) -> told.complete(Optional.empty()))
                .thenApply(all -> states);
        return loop.onLoop(told);
    }

    /** Stops this node at once if a new view has it at an address that it has not called yet. */
    private void follow(Ownership ownership) {
        Optional<Peer> named = elsewhere(ownership);
        if (!checked.isDone()) {
            return;
        } else if (named.isEmpty()) {
            called.clear();
        } else if (!called.contains(named.get())) {
            CompletableFuture<Void> next = new CompletableFuture<>();
            checked = next;
            loop.when(callOnce(ownership), (done, failure) -> {
                next.complete(null);
                views.ownership().ifPresent(this::follow);
            });
        }
    }

    /** The other process may have been cut off. A node that has only moved is soon in the view with its new address. */
    private CompletableFuture<Void> watch() {
        return views.ownership()
                .filter(known -> verdict.isEmpty())
                .flatMap(this::elsewhere)
                .map(this::call)
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private Optional<Peer> elsewhere(Ownership ownership) {
        return ownership
                .member(self)
                .map(member ->
                        new Peer(self, member.address().host(), member.address().transferPort()))
                .filter(named -> !named.equals(here));
    }

    private CompletableFuture<Void> callOnce(Ownership ownership) {
        return elsewhere(ownership).map(this::callOnce).orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> callOnce(Peer there) {
        return called.add(there) ? insist(there, 0, false) : CompletableFuture.completedFuture(null);
    }

    /** @param followsStall whether the last call has stalled. Its connection may still be failing, so one refusal is not enough */
    private CompletableFuture<Void> insist(Peer there, int stallsBefore, boolean followsStall) {
        long beganNanos = loop.nanoTime();
        return call(there).thenCompose(ended -> {
            boolean stalled = hasLasted(STALL, beganNanos);
            boolean mayBeFrozen = hasLasted(LONG_STALL, beganNanos);
            if (verdict.isPresent() || (!stalled && !followsStall)) {
                return CompletableFuture.completedFuture(null);
            } else if (!stalled) {
                return callAgain(there, stallsBefore, false);
            }
            return (opinions.isDone() ? opinions : loop.onLoop(opinions)).thenCompose(states -> {
                boolean isAlive = states.contains(MemberState.ALIVE);
                if (isAlive && !mayBeFrozen) {
                    // The members need a few seconds to miss a process that was killed.
                    var unused = views.ownership().map(this::askMembers);
                }
                return isAlive || (mayBeFrozen && !states.contains(MemberState.LEFT))
                        ? callAgain(there, stallsBefore + 1, true)
                        : CompletableFuture.completedFuture(null);
            });
        });
    }

    private CompletableFuture<Void> callAgain(Peer there, int stalls, boolean followsStall) {
        if (stalls < MOST_STALLS) {
            return loop.elapsed(BETWEEN_CALLS).thenCompose(later -> insist(there, stalls, followsStall));
        }
        log.warn(
                "this node cannot tell whether another process has its id: {} calls to {}:{} were neither answered nor "
                        + "refused. It goes on as a node that has moved. If the original still runs there, stop one of the two",
                stalls,
                there.host(),
                there.transferPort());
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> call(Peer there) {
        if (verdict.isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        waiting.incrementAndGet();
        return loop.onLoop(transport.call(
                        there, Lane.CONTROL, MessageKind.STATUS.request().toMessage(), TIMEOUT))
                .handle((answer, silent) -> {
                    if (answer != null && verdict.isEmpty()) {
                        stayOut(there);
                    }
                    waiting.decrementAndGet();
                    return null;
                });
    }

    private void stayOut(Peer original) {
        verdict = Optional.of("this node stays out, because a node with the same node id " + self + " is alive at "
                + original.host() + ":" + original.transferPort()
                + ". One data directory is a copy of the other. Stop this node. "
                + "To try a restore, use 'kepler rebuild --drill NEW_DIR COPIED_DIR' with the copies of all nodes. To replace the other node, stop that and restart this one"
                + (copies.contains(original)
                        ? ". To add this node as a member, start it with an empty data directory"
                        : ""));
        log.error("{}", verdict.get());
    }
}
