package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.cluster.register.WriteRoute.Rivals;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.commit.CommitOutcome.Failed;
import io.keplerfs.files.commit.CommitOutcome.Returned;
import io.keplerfs.files.commit.ForwardMessages.Answer;
import io.keplerfs.files.commit.ForwardMessages.Request;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Knows which keys other nodes write too, and sends their puts and deletes to the first reachable owner. A node that is no owner
 * also sends its new versions there. That owner is no leader. If it does not finish the write, this node goes on by itself. Thread-safe. See
 * docs/internals/protocol.md#many-writers-of-one-key.
 */
public final class WriteForwarder implements Rivals {
    /** How long a key counts as contended after the last sign of that. */
    private static final Duration CONTENDED_FOR = Duration.ofSeconds(1);

    /** Further keys stay with their ballots alone. */
    private static final int MOST_CONTENDED = 10_000;

    /** How long an owner may take to begin a write that any node could do. */
    private static final Duration BEGINS_WITHIN = Duration.ofMillis(400);

    /** How long an owner that was later gets no such write. */
    private static final Duration AVOIDED_FOR = Duration.ofSeconds(10);

    private final NodeContext node;
    private final Loop loop;
    private final HybridClock clock;

    private final ForwardedPatience patience;

    /** Until when, on the nanosecond clock. Only the loop changes it. */
    private final Map<RegisterKey, Long> contended = new ConcurrentHashMap<>();

    /** Only the loop changes it. */
    private final Set<NodeId> avoided = ConcurrentHashMap.newKeySet();

    public WriteForwarder(NodeContext node, HybridClock clock) {
        this.node = node;
        this.loop = node.loop();
        this.clock = clock;
        this.patience = new ForwardedPatience(loop, node.rpc(), clock);
    }

    /** Begins to commit the writes of other nodes. Called once. */
    public void start(Function<CommitRequest, CompletableFuture<CommitOutcome>> commit) {
        patience.start();
        node.rpc()
                .answer(
                        MessageKind.FORWARD,
                        (from, head, body) -> completedFuture(head)
                                .thenApply(in -> Request.read(in, ticket -> patience.of(from, ticket)))
                                .thenComposeAsync(request -> serve(request, commit), loop::execute));
    }

    private CompletableFuture<Message> serve(
            Request request, Function<CommitRequest, CompletableFuture<CommitOutcome>> commit) {
        clock.observe(request.ballotTime());
        boolean busy = node.registers().isBusy(request.write().key());
        if (busy) {
            met(request.write().key());
        }
        return commit.apply(request.write())
                .exceptionally(bug -> new Failed(new ChangeResult.Indeterminate(bug.toString())))
                .thenApply(outcome ->
                        new Answer(busy, outcome).encode(request.write()).toMessage());
    }

    /** Completes with Committed, Failed or Returned. */
    CompletableFuture<CommitOutcome> send(CommitRequest write) {
        CommitOutcome unsent = new Returned(write.terms().route(), false);
        return completedFuture(write.key())
                .thenComposeAsync(
                        key -> combinerOf(key)
                                .or(() -> holderOf(key))
                                .map(owner -> send(write, owner))
                                .orElse(completedFuture(unsent)),
                        loop::execute);
    }

    private CompletableFuture<CommitOutcome> send(CommitRequest write, NodeId owner) {
        Terms terms = write.terms();
        ForwardedPatience.Ticket ticket = patience.issue(terms.patience());
        WireWriter request = new Request(ticket.number, clock.latestTime(), write)
                .encode(node.views().level());
        Duration timeout = terms.timeout().plus(terms.timeout().dividedBy(8));
        CompletableFuture<CommitOutcome> outcome = new CompletableFuture<>();
        boolean wasContended = contended.containsKey(write.key());
        Loop.Timer late = loop.schedule(BEGINS_WITHIN, () -> {
            if (!wasContended && !contended.containsKey(write.key()) && ticket.revokeIfUnused()) {
                avoid(owner);
                outcome.complete(new Returned(terms.route(), false));
            }
        });
        loop.when(node.rpc().ask(owner, request, timeout, Answer::read), (answer, silence) -> {
            late.cancel();
            boolean wasAllowed = ticket.revoke();
            if (answer != null && answer.busy()) {
                met(write.key());
            }
            CommitOutcome told = answer == null ? new Returned(terms.route(), true) : answer.outcome();
            outcome.complete(
                    told instanceof Returned back
                            ? new Returned(terms.route(), wasAllowed && back.mayHaveBeenSent())
                            : told);
        });
        return outcome;
    }

    private void avoid(NodeId owner) {
        if (avoided.add(owner)) {
            loop.schedule(AVOIDED_FOR, () -> avoided.remove(owner));
        }
    }

    /** An owner that can add a version without fetching the older ones. Empty if this node is one, or knows none that responds. */
    Optional<NodeId> holderOf(RegisterKey key) {
        Set<NodeId> owners = node.views().ownersOf(key).owners();
        return owners.contains(node.rpc().self())
                ? Optional.empty()
                : owners.stream()
                        .filter(owner -> node.rpc().reachable(owner) && !avoided.contains(owner))
                        .findFirst();
    }

    /** Whether there has been a recent sign that another node writes the key too. */
    public boolean isContended(RegisterKey key) {
        return contended.containsKey(key);
    }

    @Override
    public boolean isBetterElsewhere(RegisterKey key) {
        return combinerOf(key).isPresent();
    }

    @Override
    public void met(RegisterKey key) {
        boolean isNew = !contended.containsKey(key);
        if (!isNew || contended.size() < MOST_CONTENDED) {
            contended.put(key, loop.nanoTime() + CONTENDED_FOR.toNanos());
            if (isNew) {
                forgetLater(key);
            }
        }
    }

    private void forgetLater(RegisterKey key) {
        long left = contended.getOrDefault(key, loop.nanoTime()) - loop.nanoTime();
        if (left > 0) {
            loop.schedule(Duration.ofNanos(left), () -> forgetLater(key));
        } else {
            contended.remove(key);
        }
    }

    /** The owner to which the writes of a contended key go, unless that is this node. */
    private Optional<NodeId> combinerOf(RegisterKey key) {
        return !contended.containsKey(key)
                ? Optional.empty()
                : node.views().ownersOf(key).owners().stream()
                        .filter(node.rpc()::reachable)
                        .findFirst()
                        .filter(owner -> !owner.equals(node.rpc().self()));
    }
}
