package io.keplerfs.cluster.register;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.async.Alarm;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.RegisterAnswer.Found;
import io.keplerfs.cluster.register.RegisterRequest.Query;
import io.keplerfs.cluster.register.value.ReadResult;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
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
 * Begins the reads of an owner without the loop. The caller's thread sends the first queries of a {@link RegisterRead}: to this node for
 * the value, and to the rest of the {@link FastestOwners} for their ballots. If they agree, the read is done. After any other answer, or
 * after silence, a round on the loop takes over these very queries. So a read sends the same messages on both ways. Thread-safe.
 *
 * <p>An answer arrives on a thread of the transport or of the store. That thread only compares ballots. The result completes on the loop
 * or on the thread that waits for it, so nothing that follows a read can hold up a connection.
 */
final class QuickReads {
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
            return sent.sentNanos + RegisterRead.HEDGE_AFTER.toNanos();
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
            } else if (own != null && RegisterRead.isAgreed(sent.ownerSets, found, own.accepted()) && claim(this)) {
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
            acceptors.loop().execute(() -> round.get().takeOver(sent).whenComplete((read, failure) -> {
                if (failure == null) {
                    result.complete(read);
                } else {
                    result.completeExceptionally(failure);
                }
            }));
        }
    }

    private static @Nullable Found voteIn(CompletableFuture<RegisterAnswer> done) {
        return !done.isCompletedExceptionally() && done.join() instanceof Found found && found.voted() ? found : null;
    }

    /** An owner that is behind needs read repair, even if the others are a majority. The round reports it. */
    private static boolean allVoteFor(Map<NodeId, Found> found, Found own) {
        for (Found other : found.values()) {
            if (!RegisterRead.votesFor(other, own.accepted())) {
                return false;
            }
        }
        return true;
    }
}
