package io.keplerfs.register;

import io.keplerfs.loop.Loop;
import io.keplerfs.register.RegisterAnswer.Accepted;
import io.keplerfs.register.RegisterAnswer.Refused;
import io.keplerfs.register.RegisterRequest.Accept;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Changes, reads and lists registers, whether this node owns them or not. All methods return at once, and the futures
 * complete on the loop. There is no queue, not even for changes of the same key: ballots decide between rivals.
 * Thread-safe.
 */
public final class Registers {
    /** How long after its id was made a write is certainly new. Clients repeat no write earlier than twice that time. */
    public static final Duration NEW = Duration.ofSeconds(1);

    /** What an owner did with an accepted value that it was offered. */
    public enum OfferResult {
        /** It has the value, or a newer one. */
        TAKEN,
        /** It has promised a newer ballot that may never be used. {@link Registers#resolve} gets past that promise. */
        REFUSED,
        /** It cannot take any value now, because its disk is full or the stage has ended. Try again later. */
        TURNED_AWAY
    }

    /** How long a round waits for an owner. A healthy owner answers within an fsync. */
    public static final Duration ROUND_TIMEOUT = Duration.ofSeconds(2);

    private static final Change KEEP = current -> new Change.Keep();

    private final Loop loop;
    private final HybridClock clock;
    private final AcceptorClient acceptors;
    private final PlantedRegisterBug plantedBug;
    private final PromiseCache promiseCache;
    private final FastestOwners fastest = new FastestOwners();

    public Registers(Loop loop, Rpc rpc, HybridClock clock, OwnerLookup ownerLookup) {
        this(loop, rpc, clock, ownerLookup, ROUND_TIMEOUT, PlantedRegisterBug.NONE);
    }

    Registers(
            Loop loop,
            Rpc rpc,
            HybridClock clock,
            OwnerLookup ownerLookup,
            Duration roundTimeout,
            PlantedRegisterBug plantedBug) {
        this.loop = loop;
        this.clock = clock;
        this.acceptors = new AcceptorClient(loop, rpc, ownerLookup, roundTimeout);
        this.plantedBug = plantedBug;
        this.promiseCache = new PromiseCache();
    }

    /**
     * Changes a register at most once. Nothing is sent if too few owners can be reached.
     *
     * @param id names this write and no other
     * @param mayHaveBeenSent whether this write may have been tried before, by a caller that got an indeterminate
     *     result or by a coordinator that crashed. If so, the call first finds out whether it happened
     * @param requireAll whether every owner must have the write on disk. If only a majority has it by the deadline, the
     *     result is indeterminate
     */
    public CompletableFuture<ChangeResult> change(
            RegisterKey key,
            VersionId id,
            boolean mayHaveBeenSent,
            Change change,
            boolean requireAll,
            Duration timeout) {
        return change(key, id, mayHaveBeenSent, change, requireAll, BallotWindow.ANY, timeout);
    }

    /**
     * Changes a register at most once, with ballots of this window only.
     *
     * @param window {@link BallotWindow#below} for a write that other nodes may declare dead. Once a node has resolved
     *     the write above the window, it can never happen
     */
    public CompletableFuture<ChangeResult> change(
            RegisterKey key,
            VersionId id,
            boolean mayHaveBeenSent,
            Change change,
            boolean requireAll,
            BallotWindow window,
            Duration timeout) {
        long deadline = acceptors.deadline(timeout);
        return onLoop(() -> propose(
                        new RegisterWrite.Task(key, id, mayHaveBeenSent, change, requireAll, false, window, deadline))
                .start());
    }

    /**
     * Repeats a write that may have been sent. If the owners cannot tell whether it has happened, the change decides by the
     * current value, which may have replaced it.
     */
    public CompletableFuture<ChangeResult> repeat(
            RegisterKey key, VersionId id, Change change, BallotWindow window, Duration timeout) {
        long deadline = acceptors.deadline(timeout);
        return onLoop(() -> propose(new RegisterWrite.Task(key, id, true, change, false, true, window, deadline))
                .start());
    }

    /** Makes an id for a new write. */
    public CompletableFuture<VersionId> newVersion() {
        return onLoop(() -> CompletableFuture.completedFuture(
                VersionId.notBefore(loop.time().millis(), loop.random().nextLong())));
    }

    /** Reads the newest value that a majority has, or a newer one. Reads are linearizable. */
    public CompletableFuture<ReadResult> read(RegisterKey key, Duration timeout) {
        long deadline = acceptors.deadline(timeout);
        var finish = new RegisterWrite.Task(key, VersionId.NONE, false, KEEP, false, false, BallotWindow.ANY, deadline);
        return onLoop(
                () -> new RegisterRead(acceptors, fastest, plantedBug, key, deadline, () -> propose(finish)).start());
    }

    /**
     * Finds out what became of a write after its coordinator has restarted, and makes that final. The current value is
     * written again under a new ballot, so that no older ballot can win any more.
     *
     * <p>Call it on the node that coordinated the write, because the clock of that node is above every ballot it ever
     * made. Any node can call it to confirm the current value. See docs/protocol.md#resolving-a-write-in-doubt.
     *
     * @param upload the write, or the id of {@link RegisterValue#NONE} to confirm the current value only
     */
    public CompletableFuture<WriteFateResult> resolve(RegisterKey key, VersionId upload, Duration timeout) {
        return resolve(key, upload, BallotWindow.ANY, timeout);
    }

    /**
     * Finds out what became of a write, with ballots of this window only. Any node can call it. The window
     * {@link BallotWindow#from} the end of the coordinator's window makes even a live coordinator fail from then on.
     */
    public CompletableFuture<WriteFateResult> resolve(
            RegisterKey key, VersionId upload, BallotWindow window, Duration timeout) {
        long deadline = acceptors.deadline(timeout);
        return onLoop(() -> {
            RegisterWrite proposal =
                    propose(new RegisterWrite.Task(key, upload, true, KEEP, false, true, window, deadline));
            return proposal.start().thenApply(result -> fateOf(result, proposal.fate()));
        });
    }

    private static WriteFateResult fateOf(ChangeResult result, WriteFateResult.Fate fate) {
        if (result instanceof ChangeResult.Done done) {
            return new WriteFateResult.Resolved(fate, done.value());
        } else if (result instanceof ChangeResult.Indeterminate indeterminate) {
            return new WriteFateResult.Unavailable(indeterminate.reason());
        }
        throw new IllegalStateException("resolving a write ended as " + result);
    }

    /**
     * Offers an accepted value to an owner that lacks it, as a late accept. This is always safe, because an owner that
     * has promised or accepted anything newer refuses.
     *
     * @return whether the owner has this value or a newer one. False if it has promised a newer ballot that may never
     *     be used: {@link #resolve} gets past that promise. Fails if the owner did not answer or cannot take any value
     *     now
     */
    public CompletableFuture<Boolean> offer(
            RegisterKey key, Ballot ballot, RegisterValue value, NodeId to, Duration timeout) {
        return onLoop(() -> {
                    OwnerSets now = acceptors.ownersOf(key);
                    // A former owner needs no value, and may be setting its registers aside.
                    return now.sets().isEmpty() || now.owners().contains(to)
                            ? offerIn(now.stage(), key, ballot, value, to, timeout)
                            : CompletableFuture.completedFuture(OfferResult.TAKEN);
                })
                .thenApply(offered -> {
                    if (offered == OfferResult.TURNED_AWAY) {
                        throw new IllegalStateException("node " + to + " cannot take the value of " + key
                                + " now, because its disk is full or ownership moves. Try later");
                    }
                    return offered == OfferResult.TAKEN;
                });
    }

    /**
     * Offers an accepted value to an owner as long as this stage lasts. A value that was read from another owner in
     * this stage must not arrive in a later one, because it may have been deleted and forgotten by then.
     *
     * @return what the owner did with it, {@link OfferResult#TURNED_AWAY} if the stage has ended. Fails if the owner
     *     did not answer
     */
    public CompletableFuture<OfferResult> offerIn(
            long stage, RegisterKey key, Ballot ballot, RegisterValue value, NodeId to, Duration timeout) {
        long deadline = acceptors.deadline(timeout);
        return onLoop(() -> {
            CompletableFuture<OfferResult> offered = new CompletableFuture<>();
            Accept accept = new Accept(stage, key, ballot, value.encode(), Ballot.ZERO);
            acceptors.ask(to, accept.encode(), deadline, (answer, failure) -> {
                if (failure != null) {
                    offered.completeExceptionally(failure);
                } else {
                    offered.complete(offered(answer, ballot));
                }
            });
            return offered;
        });
    }

    private static OfferResult offered(@Nullable RegisterAnswer answer, Ballot ballot) {
        if (answer instanceof Refused refused) {
            return refused.accepted().compareTo(ballot) >= 0 ? OfferResult.TAKEN : OfferResult.REFUSED;
        }
        return answer instanceof Accepted ? OfferResult.TAKEN : OfferResult.TURNED_AWAY;
    }

    /**
     * Lists one page of a bucket's keys that have a value. The page has every key that was written before the call
     * began. It is not a snapshot.
     *
     * @param shardCount number of shards of the bucket
     * @param fold a folder is one entry, which has one of its keys and nothing else
     * @param after only keys above it in byte order, empty from the start
     * @param limit most entries of the page
     * @param withPayload whether the entries carry their whole payloads, or each only its {@link Summary}
     */
    public CompletableFuture<ListResult> list(
            String bucket, int shardCount, Fold fold, String after, int limit, boolean withPayload, Duration timeout) {
        if (shardCount < 1 || limit < 1) {
            throw new IllegalArgumentException("a listing of " + shardCount + " shards and " + limit + " entries");
        }
        long deadline = acceptors.deadline(timeout);
        Listing.Task task = new Listing.Task(bucket, shardCount, fold, limit, withPayload, deadline);
        return onLoop(() -> new Listing(acceptors, task, after).start());
    }

    private RegisterWrite propose(RegisterWrite.Task task) {
        return new RegisterWrite(acceptors, clock, promiseCache, plantedBug, task);
    }

    private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        loop.execute(() -> {
            try {
                work.get().whenComplete((value, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else {
                        result.complete(value);
                    }
                });
            } catch (RuntimeException failure) {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }
}
