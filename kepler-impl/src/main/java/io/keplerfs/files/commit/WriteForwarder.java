package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.WriteRoute;
import io.keplerfs.cluster.register.WriteRoute.Rivals;
import io.keplerfs.cluster.register.value.ChangeResult.Done;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.commit.ForwardMessages.Answer;
import io.keplerfs.files.commit.ForwardMessages.Committed;
import io.keplerfs.files.commit.ForwardMessages.Outcome;
import io.keplerfs.files.commit.ForwardMessages.Refused;
import io.keplerfs.files.commit.ForwardMessages.Request;
import io.keplerfs.files.commit.ForwardMessages.Unfinished;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.files.context.ManifestCommitter.Terms;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.files.lookup.BucketCatalog;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Commits a put or a delete: on this node, or at the first reachable owner while other nodes write its key too. That owner is no
 * leader. If it does not finish the write, this node goes on by itself. Thread-safe. See
 * docs/internals/protocol.md#many-writers-of-one-key.
 */
public final class WriteForwarder {
    /** How long a key counts as contended after the last sign of that. */
    private static final Duration CONTENDED_FOR = Duration.ofSeconds(1);

    /** Further keys stay with their ballots alone. */
    private static final int MOST_CONTENDED = 10_000;

    private final NodeContext node;
    private final Loop loop;
    private final HybridClock clock;
    private final BucketCatalog buckets;
    private final HistoryWriter history;
    private final ForwardedPatience patience;

    /** Until when, on the nanosecond clock. Only the loop changes it. */
    private final Map<RegisterKey, Long> contended = new ConcurrentHashMap<>();

    public WriteForwarder(NodeContext node, HybridClock clock, BucketCatalog buckets, HistoryWriter history) {
        this.node = node;
        this.loop = node.loop();
        this.clock = clock;
        this.buckets = buckets;
        this.history = history;
        this.patience = new ForwardedPatience(loop, node.rpc(), clock);
    }

    /** Begins to commit the writes of other nodes. Called once. */
    public void start() {
        patience.start();
        node.rpc()
                .answer(
                        MessageKind.FORWARD,
                        (from, head, body) -> completedFuture(head)
                                .thenApply(Request::read)
                                .thenComposeAsync(request -> serve(from, request), loop::execute));
    }

    /** Fails with the public exception type of the outcome. */
    public CompletableFuture<Done> commit(NewVersion edit, Terms terms) {
        if (!node.views().level().has(FormatLevel.TWO)) {
            return commitHere(edit, terms);
        }
        Write write = new Write(edit, terms);
        return write.isBetterElsewhere()
                ? write.forward()
                : commitHere(edit, terms.then(false, write.route, terms.timeout()))
                        .exceptionallyCompose(Futures.recover(
                                UnavailableException.class,
                                unsent -> write.gaveWay && write.left().toNanos() > 0
                                        ? write.forward()
                                        : failedFuture(unsent)));
    }

    private CompletableFuture<Done> commitHere(NewVersion edit, Terms terms) {
        return buckets.requireForCommit(edit.key.bucket(), terms.timeout())
                .thenCompose(record -> record.keepsVersions()
                        ? history.add(edit, terms)
                        : history.commit(edit.key, edit.id, edit, terms))
                .thenApply(done -> {
                    edit.committedHere(done.value());
                    return done;
                });
    }

    private CompletableFuture<Message> serve(NodeId sender, Request request) {
        clock.observe(request.ballotTime());
        boolean busy = node.registers().isBusy(request.key());
        NewVersion edit = new NewVersion(
                buckets, loop, request.key(), request.version(), request.manifest(), request.condition());
        WriteRoute route = new WriteRoute(patience.of(sender, request.ticket()), Rivals.IGNORED, request.withdrawn());
        return commitHere(
                        edit, request.terms().then(false, route, request.terms().timeout()))
                .handle((done, failure) ->
                        done != null ? Outcome.of(edit, done) : Outcome.of(CompletionFailures.unwrap(failure)))
                .thenApply(outcome -> new Answer(busy, outcome).encode().toMessage());
    }

    private void noteContended(RegisterKey key) {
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

    /** One write of this node's callers. It is forwarded once at most. */
    private final class Write implements Rivals {
        private final NewVersion edit;
        private final Terms terms;
        private final long begunNanos = loop.nanoTime();
        private final WriteRoute route;
        private volatile boolean gaveWay;

        Write(NewVersion edit, Terms terms) {
            this.edit = edit;
            this.terms = terms;
            this.route = new WriteRoute(terms.patience(), this, false);
        }

        @Override
        public void met() {
            noteContended(edit.key);
        }

        @Override
        public boolean isBetterElsewhere() {
            boolean better = combinerOf(edit.key).isPresent();
            if (better) {
                gaveWay = true;
            }
            return better;
        }

        Duration left() {
            return terms.timeout().minusNanos(loop.nanoTime() - begunNanos);
        }

        CompletableFuture<Done> forward() {
            return completedFuture(edit.key)
                    .thenComposeAsync(
                            key -> combinerOf(key).map(this::send).orElseGet(() -> goOnHere(false)), loop::execute);
        }

        /** The owner gets half of the time, so that some is left if it hangs. */
        private CompletableFuture<Done> send(NodeId owner) {
            ForwardedPatience.Ticket ticket = patience.issue(terms.patience());
            Duration share = Times.max(left().dividedBy(2), Duration.ofMillis(1));
            Request request = new Request(
                    ticket.number,
                    clock.latestTime(),
                    edit.key,
                    edit.id,
                    edit.manifest,
                    edit.condition,
                    terms.then(false, route, share),
                    route.isWithdrawn());
            return loop.onLoop(node.rpc().ask(owner, request.encode(), share.plus(share.dividedBy(8)), Answer::read))
                    .handle((answer, silence) -> {
                        boolean mayHaveBeenSent = ticket.revoke();
                        return answer == null ? goOnHere(mayHaveBeenSent) : conclude(answer, mayHaveBeenSent);
                    })
                    .thenCompose(outcome -> outcome);
        }

        private CompletableFuture<Done> conclude(Answer answer, boolean mayHaveBeenSent) {
            if (answer.busy()) {
                met();
            }
            if (answer.outcome() instanceof Committed committed) {
                edit.committedElsewhere(committed.versioned(), committed.existed());
                return completedFuture(committed.done());
            } else if (answer.outcome() instanceof Refused refused) {
                return failedFuture(refused.refusal());
            }
            return goOnHere(mayHaveBeenSent && ((Unfinished) answer.outcome()).mayHaveHappened());
        }

        private CompletableFuture<Done> goOnHere(boolean mayHaveBeenSent) {
            WriteRoute here = new WriteRoute(terms.patience(), Rivals.IGNORED, route.isWithdrawn());
            Duration rest = Times.max(left(), Duration.ofMillis(1));
            if (!mayHaveBeenSent) {
                return commitHere(edit, terms.then(false, here, rest));
            }
            edit.committedElsewhere(edit.isVersioned(), Optional.empty());
            // A failure on the way to the register says nothing about the attempt of the owner.
            return commitHere(edit, terms.then(true, here, rest))
                    .exceptionallyCompose(Futures.translate(
                            UnavailableException.class, failure -> untold("It may still appear", failure)))
                    .thenCompose(done -> !terms.isRetry()
                                    && edit.isDelete()
                                    && edit.existed().isEmpty()
                            ? failedFuture(untold("It has happened, but the file may have been missing before", null))
                            : completedFuture(done));
        }

        private IndeterminateException untold(String known, @Nullable Throwable cause) {
            return new IndeterminateException(
                    "version " + edit.id + " of " + ManifestCommitter.name(edit.key)
                            + " went to another node, which has not told its outcome. " + known
                            + ". A retry under the same id is safe",
                    edit.id,
                    cause);
        }
    }
}
