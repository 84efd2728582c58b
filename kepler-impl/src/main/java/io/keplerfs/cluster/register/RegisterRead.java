package io.keplerfs.cluster.register;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Alarm;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.cluster.register.RegisterAnswer.Found;
import io.keplerfs.cluster.register.RegisterRequest.Query;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.rpc.PeerLatencies;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one register so that the result is linearizable. The nearest owner sends the value, the others send only their
 * ballots. If a majority has the newest ballot, the read ends after one round trip. Otherwise the read first writes the
 * newest value back to a majority, because a reader must not show a value that may vanish. Confined to the loop, but {@link
 * QuickReads} may have sent its first queries. See
 * docs/internals/protocol.md#reads.
 */
final class RegisterRead {
    /** How long a read waits for the {@link FastestOwners}, before it asks the other owners too. Also the least wait for a late value. */
    private static final Duration HEDGE_AFTER = Duration.ofMillis(25);

    private final AcceptorClient acceptors;
    private final FastestOwners fastest;
    private final RegisterKey key;
    private final long deadline;
    private final boolean onlySummary;
    private final RegisterWrite finisher;
    private final CompletableFuture<ReadResult> result = new CompletableFuture<>();
    private int attempts;

    /** Why the last round was lost that had its full time. */
    private @Nullable String lost;

    /**
     * @param finisher a write that keeps the current value. The read has its key and deadline
     * @param onlySummary whether owners cut the value short. The finisher asks them for the whole one
     */
    RegisterRead(AcceptorClient acceptors, FastestOwners fastest, RegisterWrite finisher, boolean onlySummary) {
        this.onlySummary = onlySummary;
        this.acceptors = acceptors;
        this.fastest = fastest;
        this.key = finisher.task().key();
        this.deadline = finisher.task().deadline();
        this.finisher = finisher;
    }

    /**
     * Reads a register that this node alone owns. Its vote is the majority, so the read needs no round and no loop. Thread-safe.
     *
     * @return empty if only a round can tell the result
     */
    static CompletableFuture<Optional<ReadResult>> alone(
            AcceptorClient acceptors, OwnerSets ownerSets, RegisterKey key, boolean onlySummary, long deadline) {
        NodeId self = acceptors.self();
        if (!acceptors.reachable(self)) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return acceptors
                .call(self, new Query(ownerSets.stage(), key, true, onlySummary).encode(), deadline)
                .handle((answer, failure) -> answer instanceof Found found && found.voted()
                        ? Optional.of(new ReadResult(RegisterValue.decode(found.value()), found.accepted(), List.of()))
                        : Optional.empty());
    }

    CompletableFuture<ReadResult> start() {
        attempt();
        return result;
    }

    /** As {@link #start}, for a read whose first queries are under way or answered. */
    private CompletableFuture<ReadResult> takeOver(QuickReads.Sent sent) {
        new Queries(sent.ownerSets(), sent.sentNanos()).takeOver(sent.answers());
        return result;
    }

    private void attempt() {
        OwnerSets ownerSets = acceptors.ownersOf(key);
        String unavailable = acceptors.whyUnavailable(ownerSets, false);
        if (unavailable == null) {
            new Queries(ownerSets, acceptors.loop().nanoTime()).start();
        } else if (ownerSets.equals(OwnerSets.UNKNOWN)) {
            retryLater(unavailable);
        } else {
            acceptors.failUnlessViewIsOld(() -> fail(unavailable), () -> retryLater(unavailable));
        }
    }

    /** One round of queries: first to the fastest majority, then to the other owners if that decides nothing. */
    private final class Queries {
        private final OwnerSets ownerSets;
        private final Round round;
        private final Set<NodeId> unasked;
        private final long begunNanos;

        /** The answer of the owner that was asked for the value, or null if the call has failed. */
        private final CompletableFuture<@Nullable RegisterAnswer> value = new CompletableFuture<>();

        private Loop.Timer hedge = () -> {};

        Queries(OwnerSets ownerSets, long begunNanos) {
            this.begunNanos = begunNanos;
            this.ownerSets = ownerSets;
            this.round = new Round(acceptors::nameOf, ownerSets, Found.class, RegisterRead::isDecided, this::ended);
            this.unasked = ownerSets.owners();
        }

        void start() {
            Collection<NodeId> first = fastest.of(ownerSets, begunNanos);
            NodeId nearest = nearest(first);
            for (NodeId owner : first) {
                ask(owner, owner.equals(nearest));
            }
            hedgeAfter(HEDGE_AFTER);
        }

        void takeOver(Map<NodeId, CompletableFuture<RegisterAnswer>> sent) {
            unasked.removeAll(sent.keySet());
            sent.forEach((owner, call) -> acceptors.await(
                    owner, call, (answer, failure) -> count(owner, owner.equals(acceptors.self()), answer, failure)));
            long waitedNanos = acceptors.loop().nanoTime() - begunNanos;
            hedgeAfter(Duration.ofNanos(Math.max(0, HEDGE_AFTER.toNanos() - waitedNanos)));
        }

        private void hedgeAfter(Duration silence) {
            if (!unasked.isEmpty()) {
                hedge = acceptors.loop().schedule(silence, this::askOthers);
            }
        }

        private void ask(NodeId owner, boolean withValue) {
            unasked.remove(owner);
            Query query = new Query(ownerSets.stage(), key, withValue, withValue && onlySummary);
            PeerLatencies.Read read = acceptors.latencies().begin(owner, 0);
            acceptors.ask(owner, query.encode(), deadline, (answer, failure) -> {
                read.end(answer instanceof Found);
                count(owner, withValue, answer, failure);
            });
        }

        private void count(
                NodeId owner, boolean withValue, @Nullable RegisterAnswer answer, @Nullable Throwable failure) {
            if (withValue) {
                value.complete(answer);
            }
            round.add(owner, answer, failure);
            if (!round.isOver() && round.waiting().size() == unasked.size()) {
                askOthers();
            }
            if (owner.equals(acceptors.self())
                    && answer instanceof Found
                    && acceptors.loop().nanoTime() - begunNanos < HEDGE_AFTER.toNanos()) {
                // Its value often comes after the ballots of the others, but it costs no transfer.
                fastest.include(ownerSets, owner);
            }
        }

        private void ended(Round over) {
            hedge.cancel();
            if (unasked.isEmpty() && over.won()) {
                fastest.remember(ownerSets, over.acked());
            }
            decided(over, this);
        }

        /**
         * Waits for the value, which is longer than the ballots and so often comes after them. Asking again costs a round trip, so
         * the read waits at least as long as the ballots took.
         */
        void awaitValue(NodeId holder, Ballot ballot, List<NodeId> behind) {
            if (value.isDone()) {
                fetch(holder, ballot, behind);
                return;
            }
            Loop loop = acceptors.loop();
            long waitNanos = Math.max(HEDGE_AFTER.toNanos(), loop.nanoTime() - begunNanos);
            CompletableFuture<Boolean> inVain = new CompletableFuture<>();
            inVain.thenRun(() -> fetch(holder, ballot, behind));
            Loop.Timer timer = loop.schedule(
                    Duration.ofNanos(Math.max(0, Math.min(waitNanos, (deadline - loop.nanoTime()) / 2))),
                    () -> inVain.complete(true));
            value.thenAccept(answer -> {
                timer.cancel();
                if (answer instanceof Found late && hasValueOf(late, ballot)) {
                    complete(late, behind);
                } else {
                    inVain.complete(true);
                }
            });
        }

        private void askOthers() {
            List.copyOf(unasked).forEach(owner -> ask(owner, false));
        }
    }

    private NodeId nearest(Collection<NodeId> asked) {
        if (asked.contains(acceptors.self())) {
            return acceptors.self();
        }
        List<NodeId> owners = acceptors
                .latencies()
                .withoutSlow(asked.stream().filter(acceptors::reachable).toList());
        return owners.isEmpty()
                ? asked.iterator().next()
                : owners.get(acceptors.loop().random().nextInt(owners.size()));
    }

    /** Whether a majority agrees, or can no longer agree. */
    private static boolean isDecided(Round round) {
        if (!round.won()) {
            return false;
        }
        Map<NodeId, Found> found = round.answers(Found.class);
        Ballot newest = newest(found);
        return isAgreed(round, newest)
                || !round.ownerSets()
                        .isMajority(owner -> round.waiting().contains(owner) || votesFor(found.get(owner), newest));
    }

    private void decided(Round round, Queries queries) {
        Map<NodeId, Found> found = round.answers(Found.class);
        Ballot newest = newest(found);
        if (!round.won()) {
            // A round that the deadline has cut short tells only that its time was too short.
            if (lost == null || !acceptors.isOver(deadline)) {
                lost = round.toString();
            }
            retryLater(lost);
        } else if (!isAgreed(round, newest)) {
            finish();
        } else {
            take(found, newest, queries);
        }
    }

    private void take(Map<NodeId, Found> found, Ballot newest, Queries queries) {
        List<NodeId> holders = new ArrayList<>();
        List<NodeId> behind = new ArrayList<>();
        found.forEach((owner, answer) -> (answer.accepted().equals(newest) ? holders : behind).add(owner));
        for (NodeId holder : holders) {
            Found answer = found.get(holder);
            if (answer != null && answer.withValue()) {
                complete(answer, behind);
                return;
            }
        }
        queries.awaitValue(holders.get(0), newest, behind);
    }

    private static boolean hasValueOf(Found found, Ballot ballot) {
        return found.withValue() && found.accepted().equals(ballot);
    }

    /** Asks again for the value, because the owner that was asked for it has not answered or has an older one. */
    private void fetch(NodeId holder, Ballot ballot, List<NodeId> behind) {
        Message query = new Query(acceptors.ownersOf(key).stage(), key, true, onlySummary).encode();
        acceptors.ask(holder, query, deadline, (answer, failure) -> {
            if (result.isDone()) {
                return;
            }
            if (answer instanceof Found found && hasValueOf(found, ballot)) {
                complete(found, behind);
            } else if (answer instanceof Found) {
                finish();
            } else {
                retryLater("owner " + acceptors.nameOf(holder) + " agreed, but did not send the value: "
                        + (answer == null ? failure : answer));
            }
        });
    }

    private void finish() {
        finisher.start()
                .thenCompose(ChangeResult::requireDone)
                .thenApply(done -> result.complete(new ReadResult(done.value(), done.ballot(), done.unacked())))
                .exceptionally(result::completeExceptionally);
    }

    private void complete(Found answer, List<NodeId> behind) {
        complete(result, answer, behind);
    }

    private static void complete(CompletableFuture<ReadResult> result, Found answer, List<NodeId> behind) {
        try {
            result.complete(new ReadResult(RegisterValue.decode(answer.value()), answer.accepted(), behind));
        } catch (RuntimeException malformed) {
            result.completeExceptionally(malformed);
        }
    }

    private void retryLater(String problem) {
        if (!acceptors.pause(attempts++, deadline, this::attempt)) {
            fail(problem);
        }
    }

    private void fail(String problem) {
        result.completeExceptionally(new UnavailableException(
                "read of " + BucketNames.bucketOf(key.bucket()) + "/" + key.key() + ": " + problem));
    }

    private static Ballot newest(Map<NodeId, Found> found) {
        Ballot newest = Ballot.ZERO;
        for (Found answer : found.values()) {
            newest = answer.accepted().compareTo(newest) > 0 ? answer.accepted() : newest;
        }
        return newest;
    }

    private static boolean isAgreed(Round round, Ballot newest) {
        return isAgreed(round.ownerSets(), round.answers(Found.class), newest);
    }

    /** The rule of every read: it may return a value once a majority of each set of owners votes for its ballot. */
    private static boolean isAgreed(OwnerSets ownerSets, Map<NodeId, Found> found, Ballot ballot) {
        return ownerSets.isMajority(owner -> votesFor(found.get(owner), ballot));
    }

    private static boolean votesFor(@Nullable Found found, Ballot ballot) {
        return found != null && found.accepted().equals(ballot) && found.voted();
    }

    /**
     * Begins the reads of an owner without the loop. The caller's thread sends the first queries of a {@link RegisterRead}: to this node for
     * the value, and to the rest of the {@link FastestOwners} for their ballots. If they agree, the read is done. After any other answer, or
     * after silence, a round on the loop takes over these very queries. So a read sends the same messages on both ways. Thread-safe.
     *
     * <p>An answer arrives on a thread of the transport or of the store. That thread only compares ballots. The result completes on the loop
     * or on the thread that waits for it, so nothing that follows a read can hold up a connection.
     */
    static final class QuickReads {
        private final AcceptorClient acceptors;
        private final FastestOwners fastest;
        private final Alarm hedge = new Alarm(this::hedgeSilent);

        /** The undecided reads, oldest first. Whoever removes a read decides it. */
        @GuardedBy("this")
        private final Set<Read> undecided = new LinkedHashSet<>();

        /**
         * The queries that a read has sent before its round.
         *
         * @param answers by owner. This node was asked for the value
         */
        record Sent(OwnerSets ownerSets, Map<NodeId, CompletableFuture<RegisterAnswer>> answers, long sentNanos) {}

        QuickReads(AcceptorClient acceptors, FastestOwners fastest) {
            this.acceptors = acceptors;
            this.fastest = fastest;
        }

        /**
         * @param waiter completes the result if the owners agree. If it refuses, the loop does
         * @param round makes the read that takes over. Runs on the loop
         * @return empty if nothing was sent, because this node is not among the fastest owners, or all owners are due to be asked
         */
        Optional<CompletableFuture<ReadResult>> start(
                OwnerSets ownerSets,
                RegisterKey key,
                boolean onlySummary,
                long deadline,
                Executor waiter,
                Supplier<RegisterRead> round) {
            long nowNanos = acceptors.loop().nanoTime();
            List<NodeId> owners = fastest.known(ownerSets, nowNanos);
            if (!owners.contains(acceptors.self()) || !canReach(owners)) {
                return Optional.empty();
            }
            Map<NodeId, CompletableFuture<RegisterAnswer>> answers = new LinkedHashMap<>();
            for (NodeId owner : owners) {
                boolean withValue = owner.equals(acceptors.self());
                Query query = new Query(ownerSets.stage(), key, withValue, withValue && onlySummary);
                answers.put(owner, acceptors.call(owner, query.encode(), deadline));
            }
            Read read = new Read(new Sent(ownerSets, answers, nowNanos), waiter, round);
            synchronized (this) {
                undecided.add(read);
            }
            hedge.ringBy(acceptors.loop(), read.hedgeNanos());
            for (CompletableFuture<RegisterAnswer> answer : answers.values()) {
                answer.whenComplete((told, failure) -> read.compare());
            }
            return Optional.of(read.result);
        }

        private boolean canReach(List<NodeId> owners) {
            for (NodeId owner : owners) {
                if (!acceptors.reachable(owner)) {
                    return false;
                }
            }
            return true;
        }

        private synchronized boolean claim(Read read) {
            return undecided.remove(read);
        }

        private void hedgeSilent(Loop loop) {
            List<Read> reads;
            synchronized (this) {
                reads = new ArrayList<>(undecided);
            }
            for (Read read : reads) {
                if (read.hedgeNanos() - loop.nanoTime() > 0) {
                    hedge.ringBy(loop, read.hedgeNanos());
                } else if (claim(read)) {
                    read.handOver();
                }
            }
        }

        private final class Read {
            private final Sent sent;
            private final Executor waiter;
            private final Supplier<RegisterRead> round;
            private final CompletableFuture<ReadResult> result = new CompletableFuture<>();

            Read(Sent sent, Executor waiter, Supplier<RegisterRead> round) {
                this.sent = sent;
                this.waiter = waiter;
                this.round = round;
            }

            long hedgeNanos() {
                return sent.sentNanos + HEDGE_AFTER.toNanos();
            }

            /** Runs after each answer, on its thread. Of two answers that arrive at once, at least one thread sees both. */
            void compare() {
                Map<NodeId, Found> found = new LinkedHashMap<>();
                boolean allVote = true;
                for (var query : sent.answers.entrySet()) {
                    if (query.getValue().isDone()) {
                        Found vote = voteIn(query.getValue());
                        allVote &= vote != null;
                        if (vote != null) {
                            found.put(query.getKey(), vote);
                        }
                    }
                }
                Found own = found.get(acceptors.self());
                if (!allVote || (own != null && !allVoteFor(found, own))) {
                    if (claim(this)) {
                        handOver();
                    }
                } else if (own != null && isAgreed(sent.ownerSets, found, own.accepted()) && claim(this)) {
                    complete(own);
                }
            }

            private void complete(Found own) {
                Runnable last = () -> RegisterRead.complete(result, own, List.of());
                try {
                    waiter.execute(last);
                } catch (RejectedExecutionException callerHasLeft) {
                    acceptors.loop().execute(last);
                }
            }

            void handOver() {
                acceptors
                        .loop()
                        .execute(() -> round.get().takeOver(sent).whenComplete((read, failure) -> {
                            if (failure == null) {
                                result.complete(read);
                            } else {
                                result.completeExceptionally(failure);
                            }
                        }));
            }
        }

        private static @Nullable Found voteIn(CompletableFuture<RegisterAnswer> done) {
            return !done.isCompletedExceptionally() && done.join() instanceof Found found && found.voted()
                    ? found
                    : null;
        }

        /** An owner that is behind needs read repair, even if the others are a majority. The round reports it. */
        private static boolean allVoteFor(Map<NodeId, Found> found, Found own) {
            for (Found other : found.values()) {
                if (!votesFor(other, own.accepted())) {
                    return false;
                }
            }
            return true;
        }
    }
}
