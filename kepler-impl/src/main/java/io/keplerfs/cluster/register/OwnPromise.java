package io.keplerfs.cluster.register;

import com.google.common.collect.Iterables;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.RegisterAnswer.Accepted;
import io.keplerfs.cluster.register.RegisterAnswer.Found;
import io.keplerfs.cluster.register.RegisterAnswer.Promised;
import io.keplerfs.cluster.register.RegisterAnswer.Refused;
import io.keplerfs.cluster.register.RegisterRequest.Accept;
import io.keplerfs.cluster.register.RegisterRequest.Prepare;
import io.keplerfs.cluster.register.RegisterRequest.Query;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends one attempt of a write in one round trip, from a node that is an owner itself. This node promises the ballot first. Another
 * owner that has nothing newer makes a majority with it, so it can accept at once. A sole owner is that majority, and only reads first.
 * Confined to the loop. See docs/internals/protocol.md#one-round-trip.
 */
final class OwnPromise {
    /** The other owners can do without a disk that is slower. */
    private static final Duration LONGEST_WAIT = Duration.ofMillis(100);

    private final AcceptorClient acceptors;
    private final Prepare prepare;
    private final long deadline;
    private final List<NodeId> others;
    private boolean othersWereAsked;
    /** The ballot that this node had accepted, if the write is built on its value. */
    private @Nullable Ballot base;

    /** Whether that value may hide others. */
    private boolean isExact;

    private boolean ownAcceptIsOpen = true;

    OwnPromise(AcceptorClient acceptors, OwnerSets ownerSets, Prepare prepare, long deadline) {
        this.acceptors = acceptors;
        this.prepare = prepare;
        this.deadline = deadline;
        this.others = new ArrayList<>(ownerSets.sets().get(0));
        others.remove(acceptors.self());
    }

    /** Whether this node is the sole owner, or one of three that can be reached. With one other owner, the write would wait for three disks. */
    static boolean isEnough(AcceptorClient acceptors, OwnerSets ownerSets) {
        if (ownerSets.sets().size() != 1) {
            return false;
        }
        List<NodeId> owners = ownerSets.sets().get(0);
        return (owners.size() == 1 || owners.size() == 3)
                && owners.contains(acceptors.self())
                && Iterables.all(owners, acceptors::reachable);
    }

    /** Tells whether this node has accepted a ballot above this one. A slow disk counts as no. */
    static void hasNewer(AcceptorClient acceptors, Query query, Ballot known, long deadline, Consumer<Boolean> action) {
        CompletableFuture<Boolean> newer = new CompletableFuture<>();
        Loop.Timer slow = acceptors.loop().schedule(LONGEST_WAIT, () -> newer.complete(false));
        acceptors.ask(acceptors.self(), query.encode(), deadline, (answer, failure) -> {
            slow.cancel();
            newer.complete(answer instanceof Found found && found.accepted().compareTo(known) > 0);
        });
        newer.thenAccept(action);
    }

    /**
     * Asks this node for its value.
     *
     * @param round an ordinary prepare round, which takes place unless the write builds on that value
     * @param buildsOn begins the accept if it can, and tells whether it did
     */
    void prepare(Round round, Predicate<Promised> buildsOn) {
        if (others.isEmpty() && prepare.mode() == Prepare.Mode.PROMISE) {
            Prepare look =
                    new Prepare(prepare.stage(), prepare.key(), prepare.ballot(), prepare.write(), Prepare.Mode.LOOK);
            acceptors.ask(acceptors.self(), look.encode(), deadline, (answer, failure) -> {
                if (!(answer instanceof Promised promise && builds(promise, buildsOn))) {
                    acceptors.askAll(prepare, deadline, round);
                }
            });
            return;
        } else if (others.isEmpty()) {
            Message query = new Query(prepare.stage(), prepare.key(), true).encode();
            acceptors.ask(acceptors.self(), query, deadline, (answer, failure) -> {
                // The accept is refused if the owner remembers the write or a higher token.
                if (!(answer instanceof Found found
                        && builds(
                                new Promised(found.accepted(), found.voted(), found.value(), false, 0, 0), buildsOn))) {
                    acceptors.askAll(prepare, deadline, round);
                }
            });
            return;
        }
        Loop.Timer slow = acceptors.loop().schedule(LONGEST_WAIT, () -> askOthers(round));
        acceptors.ask(acceptors.self(), prepare.encode(), deadline, (answer, failure) -> {
            slow.cancel();
            if (othersWereAsked || !(answer instanceof Promised promise && builds(promise, buildsOn))) {
                askOthers(round);
                round.add(acceptors.self(), answer, failure);
            }
        });
    }

    private boolean builds(Promised promise, Predicate<Promised> buildsOn) {
        base = promise.accepted();
        isExact = prepare.mode() == Prepare.Mode.PROMISE
                && RegisterValue.headOf(promise.value()).mayHideOthers();
        if (promise.knowsWrite() || !buildsOn.test(promise)) {
            base = null;
        }
        return base != null;
    }

    private void askOthers(Round round) {
        if (!othersWereAsked) {
            othersWereAsked = true;
            Message message = prepare.encode();
            others.forEach(owner ->
                    acceptors.ask(owner, message, deadline, (answer, failure) -> round.add(owner, answer, failure)));
        }
    }

    /** Adds the condition under which an owner takes an accept that was built on this node's promise alone. */
    Accept guarded(Accept accept) {
        return base != null && accept.ballot().equals(prepare.ballot()) ? accept.onlyOn(base, isExact) : accept;
    }

    /** Sends an accept with that condition. */
    void accept(AcceptSender sender, Round round) {
        if (others.isEmpty()) {
            sender.sendToAll(round);
            return;
        }
        others.forEach(owner -> sender.send(owner, (answer, failure) -> {
            round.add(owner, answer, failure);
            afterAnswer(sender, round, answer);
        }));
    }

    /** This node may be behind, and its own promise is no majority. So it accepts only after another owner has. */
    private void afterAnswer(AcceptSender sender, Round round, @Nullable RegisterAnswer answer) {
        NodeId self = acceptors.self();
        if (ownAcceptIsOpen && answer instanceof Accepted) {
            ownAcceptIsOpen = false;
            sender.send(self, (own, failure) -> round.add(self, own, failure));
        } else if (ownAcceptIsOpen
                && (answer instanceof Refused || round.waiting().size() == 1)) {
            ownAcceptIsOpen = false;
            round.add(self, null, TransportException.notDelivered("it waited for another owner to accept", null));
        }
    }
}
