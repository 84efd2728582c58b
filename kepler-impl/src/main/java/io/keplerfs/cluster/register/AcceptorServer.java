package io.keplerfs.cluster.register;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.cluster.register.RegisterAnswer.Accepted;
import io.keplerfs.cluster.register.RegisterAnswer.Behind;
import io.keplerfs.cluster.register.RegisterAnswer.Each;
import io.keplerfs.cluster.register.RegisterAnswer.Found;
import io.keplerfs.cluster.register.RegisterAnswer.Held;
import io.keplerfs.cluster.register.RegisterAnswer.Promised;
import io.keplerfs.cluster.register.RegisterAnswer.Recalled;
import io.keplerfs.cluster.register.RegisterAnswer.Stale;
import io.keplerfs.cluster.register.RegisterAnswer.Stamped;
import io.keplerfs.cluster.register.RegisterAnswer.Unfit;
import io.keplerfs.cluster.register.RegisterRequest.Accept;
import io.keplerfs.cluster.register.RegisterRequest.BulkAccept;
import io.keplerfs.cluster.register.RegisterRequest.BulkQuery;
import io.keplerfs.cluster.register.RegisterRequest.ListKeys;
import io.keplerfs.cluster.register.RegisterRequest.Prepare;
import io.keplerfs.cluster.register.RegisterRequest.Query;
import io.keplerfs.cluster.register.RegisterRequest.Recall;
import io.keplerfs.cluster.register.RegisterRequest.StampedAfter;
import io.keplerfs.cluster.register.level6.OlderWrites;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.run.Run;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers register requests of other nodes from this node's store. Every request is one transaction, which also checks
 * the ownership stage. The answer is sent after the transaction is durable. Requests that arrive together share the
 * group commit of the store. Thread-safe.
 *
 * @param listener is told of every write that this owner replaces by another
 * @param hides whether listings of what is visible may pass over this value. Its payload ends with the summary
 * @param feeds empty if this node serves no change feed
 */
public record AcceptorServer(
        Rpc rpc,
        Store store,
        OwnershipStageGate gate,
        ReplacedValueListener listener,
        BiPredicate<RegisterKey, RegisterValue> hides,
        Optional<Feeds> feeds,
        OlderWrites olderWrites) {
    /** Begins with an empty memory of older writes. */
    public AcceptorServer(
            Rpc rpc,
            Store store,
            OwnershipStageGate gate,
            ReplacedValueListener listener,
            BiPredicate<RegisterKey, RegisterValue> hides,
            Optional<Feeds> feeds) {
        this(rpc, store, gate, listener, hides, feeds, new OlderWrites());
    }

    /** What an owner needs to serve change feeds. */
    public record Feeds(Run run, FeedWakeups wakeups) {}

    /** A value without new content may grow by so much on a full disk. That is enough for tombstones, leases and manifests of small uploads. */
    private static final int SMALL_BYTES = 512;

    /** The values of a bulk query end with the one that reaches this size. They may have grown since the sender asked for their sizes. */
    private static final int MAX_BULK_VALUE_BYTES = 2 * BulkOffer.MAX_PORTION_BYTES;

    /** Starts to answer. Call it once, before any message can arrive. */
    public void start() {
        for (MessageKind kind : List.of(
                MessageKind.PREPARE,
                MessageKind.ACCEPT,
                MessageKind.QUERY,
                MessageKind.RECALL,
                MessageKind.LIST,
                MessageKind.STAMPED,
                MessageKind.BULK_QUERY,
                MessageKind.BULK_ACCEPT)) {
            rpc.answer(kind, (from, head, body) -> handle(from, kind, head));
        }
        feeds.ifPresent(served -> served.wakeups().start());
    }

    private CompletableFuture<Message> handle(NodeId from, MessageKind kind, WireReader head) {
        try {
            RegisterRequest request = RegisterRequest.read(kind, head);
            return answerIfOfThisCluster(from, request).thenApply(answer -> {
                if (answer instanceof Behind) {
                    gate.peerIsAhead(from, request.stage());
                }
                return from.equals(rpc.self()) ? answer.encodeForSelf() : answer.encode();
            });
        } catch (MalformedMessageException malformed) {
            return CompletableFuture.completedFuture(
                    new Unfit("malformed " + kind + ": " + malformed.getMessage()).encode());
        }
    }

    /** The refusal makes both nodes exchange their views, so a peer of this cluster is answered when it repeats its request. */
    private CompletableFuture<RegisterAnswer> answerIfOfThisCluster(NodeId from, RegisterRequest request) {
        return gate.mayBeOfAnotherCluster(from, isVote(request))
                ? store.read(tables -> new Behind(gate.stage(tables)))
                : answer(from, request);
    }

    private static boolean isVote(RegisterRequest request) {
        return (request instanceof Prepare prepare && isOfView(prepare.key()))
                || (request instanceof Accept accept && isOfView(accept.key()))
                || (request instanceof Query query && isOfView(query.key()));
    }

    private static boolean isOfView(RegisterKey key) {
        return key.bucket().equals(OwnerLookup.VIEW_BUCKET);
    }

    private CompletableFuture<RegisterAnswer> answer(NodeId from, RegisterRequest request) {
        if (request instanceof Prepare prepare) {
            // The node's own value costs no transfer, and completes the cut ones of the same ballot.
            OptionalInt most = from.equals(rpc.self()) ? OptionalInt.empty() : prepare.mostContentBytes();
            return change(request, prepare.key(), (row, floor) -> promise(row, prepare, floor))
                    .thenApply(answer ->
                            answer instanceof Promised whole && most.isPresent() ? whole.cut(most.getAsInt()) : answer);
        } else if (request instanceof Recall recall) {
            // A read could find a row that is older than the memory.
            return change(request, recall.key(), (row, floor) -> Acceptor.Step.none(row, recalled(row, recall)));
        } else if (request instanceof Accept accept && accept.deltaOf().isPresent()) {
            return change(request, accept.key(), (row, floor) -> acceptDelta(row, accept, floor));
        } else if (request instanceof Accept accept) {
            RegisterValue value = RegisterValue.decodeListed(accept.value());
            return change(request, accept.key(), (row, floor) -> acceptIfRoom(row, accept, value, floor));
        } else if (request instanceof Query query && query.onlySummary()) {
            RegisterKey key = query.key();
            return store.readSummary(
                    key, inStage(request, key.bucket(), tables -> Acceptor.querySummary(tables.register(key))));
        } else if (request instanceof Query query) {
            RegisterKey key = query.key();
            return store.readRegister(
                    key,
                    query.withValue(),
                    inStage(request, key.bucket(), tables -> Acceptor.query(tables.register(key), query.withValue())));
        } else if (request instanceof StampedAfter asked) {
            return stamped(from, asked)
                    .thenCompose(answer -> answer instanceof Stamped page
                                    && asked.marks().isPresent()
                                    && feeds.isPresent()
                            ? marked(page, asked.marks().get(), feeds.get().run())
                            : completedFuture(answer));
        } else if (request instanceof BulkQuery bulk) {
            return look(request, bulk.keys().get(0).bucket(), tables -> held(tables, bulk));
        } else if (request instanceof BulkAccept bulk) {
            return acceptEach(bulk);
        }
        ListKeys page = (ListKeys) request;
        return look(request, page.bucket(), snapshot -> LocalListing.page(snapshot, page));
    }

    private CompletableFuture<RegisterAnswer> stamped(NodeId from, StampedAfter asked) {
        if (asked.filter().isEmpty()) {
            return look(asked, asked.bucket(), tables -> new Stamped(asked.rows(tables)));
        }
        FeedFilter filter = asked.filter().get();
        boolean wakes = filter.waits()
                && feeds.isPresent()
                && feeds.get().wakeups().remember(from, asked.bucket(), filter.prefixes());
        return look(asked, asked.bucket(), tables -> filter.scan(tables, asked.bucket(), asked.stamp(), wakes));
    }

    private static Held held(Store.Snapshot tables, BulkQuery bulk) {
        List<Held.Value> values = new ArrayList<>();
        int bytes = 0;
        for (int i = 0; i < bulk.keys().size() && bytes < MAX_BULK_VALUE_BYTES; i++) {
            RegisterRow row = tables.register(bulk.keys().get(i));
            Found found = Acceptor.query(row, bulk.withValues());
            values.add(new Held.Value(found.accepted(), found.voted(), row.value().length, found.value()));
            bytes += found.value().length;
        }
        return new Held(values);
    }

    /** Each accept follows the rules of a single one. They only share the message and the transaction. */
    private CompletableFuture<RegisterAnswer> acceptEach(BulkAccept bulk) {
        List<Accept> accepts = bulk.accepts();
        String bucket = accepts.get(0).key().bucket();
        List<RegisterValue> values = accepts.stream()
                .map(one -> RegisterValue.decodeListed(one.value()))
                .toList();
        CompletableFuture<RegisterAnswer> stored = store.write(transaction -> {
            RegisterAnswer denial = denied(transaction, bulk, bucket);
            if (denial != null) {
                return denial;
            }
            List<RegisterAnswer> answers = new ArrayList<>();
            for (int i = 0; i < accepts.size(); i++) {
                Accept accept = accepts.get(i);
                RegisterValue value = values.get(i);
                answers.add(apply(transaction, accept.key(), (row, floor) -> acceptIfRoom(row, accept, value, floor))
                        .answer());
            }
            return new Each(answers);
        });
        return stored.thenApply(answer -> {
            if (answer instanceof Each each) {
                for (int i = 0; i < accepts.size(); i++) {
                    wakeFeeds(accepts.get(i).key(), each.answers().get(i));
                }
            }
            return answer;
        });
    }

    private RegisterAnswer wakeFeeds(RegisterKey key, RegisterAnswer durable) {
        if (durable instanceof Accepted && feeds.isPresent()) {
            feeds.get().wakeups().changed(key);
        }
        return durable;
    }

    /**
     * New rows take a step of the run, so that a copy of the store from before them lacks the mark. A full disk stops no feed. Another
     * member hears the mark before a cursor gets it. Otherwise a restore of this node alone would look like one of the cluster.
     */
    private CompletableFuture<RegisterAnswer> marked(Stamped page, List<Run.Mark> known, Run run) {
        boolean isRestored = !known.stream().allMatch(run::hasPassed);
        CompletableFuture<Run.Mark> mark =
                page.movesCursor() ? run.advance().exceptionally(unwritten -> run.mark()) : completedFuture(run.mark());
        return mark.thenCompose(reached -> (isRestored ? rpc.compareRuns() : rpc.shareRun()).thenApply(heard -> {
            if (rpc.hasForgotten(rpc.self())) {
                throw new CompletionException(
                        new UnavailableException("this node was put back to an earlier state and has yet to heal"));
            }
            return new Stamped(page.rows(), Optional.of(reached), isRestored, page.scanned());
        }));
    }

    private Recalled recalled(RegisterRow row, Recall recall) {
        return new Recalled(
                olderWrites.mayHaveAccepted(row, recall.write()), olderWrites.remembers(row, recall.write()));
    }

    private Acceptor.Step promise(RegisterRow row, Prepare prepare, LongSupplier floor) {
        if (prepare.mode() == Prepare.Mode.PROMISE) {
            Acceptor.Step step = Acceptor.promise(row, prepare.ballot(), floor);
            return step.answer() instanceof Promised promised
                    ? Acceptor.Step.to(step.row(), promised.afterMerge(gate.mergedMillis()))
                    : step;
        } else if (prepare.mode() == Prepare.Mode.LOOK) {
            return Acceptor.Step.none(row, Acceptor.look(row, floor));
        }
        Acceptor.Step step = Acceptor.prepare(row, prepare.ballot(), prepare.write());
        return step.answer() instanceof Promised promised && olderWrites.hasDropped(row.key(), prepare.write())
                ? Acceptor.Step.to(step.row(), promised.knowingWrite())
                : step;
    }

    private Acceptor.Step acceptDelta(RegisterRow row, Accept delta, LongSupplier floor) {
        Optional<byte[]> whole = Acceptor.expand(row, delta.deltaOf().orElseThrow(), delta.value());
        try {
            return whole.map(value -> acceptIfRoom(row, delta.asWhole(value), RegisterValue.decodeListed(value), floor))
                    .orElseGet(() -> Acceptor.lackBase(row, delta.ballot(), delta.base()));
        } catch (MalformedMessageException malformed) {
            return Acceptor.Step.none(row, new Unfit("malformed value of a delta: " + malformed.getMessage()));
        }
    }

    private Acceptor.Step acceptIfRoom(RegisterRow row, Accept accept, RegisterValue value, LongSupplier floor) {
        Ballot base = accept.base().orElse(null);
        if (base != null
                && !(Acceptor.addsNothing(row, accept.ballot(), base, value)
                        && (!accept.isExact()
                                || Acceptor.hasNothingHidden(row, accept.ballot(), base, value, floor)))) {
            return Acceptor.refuse(row);
        }
        Optional<Acceptor.Step> occupied =
                value.isFirstValue() ? Acceptor.refuseIfOccupied(row, accept.ballot(), value, floor) : Optional.empty();
        if (occupied.isPresent()) {
            return occupied.get();
        }
        if (!value.hasLedger() && olderWrites.isUnaskedRepetition(row, accept.ballot(), base != null, value)) {
            // With this promise, a late accept gets an ordinary refusal.
            Ballot above =
                    new Ballot(accept.ballot().time() + 1, accept.ballot().node());
            return Acceptor.Step.to(Acceptor.promising(row, above), new RegisterAnswer.Repeated());
        }
        if (hasRoom(row, accept)) {
            byte[] stored = hides.test(accept.key(), value) ? RegisterValue.hide(accept.value()) : accept.value();
            Acceptor.Step step = Acceptor.accept(row, accept.ballot(), accept.next(), value, stored);
            if (step.changed() && !value.hasLedger()) {
                olderWrites.accepted(row, step.row(), value);
            }
            return step;
        }
        if (accept.use() != SpaceUse.COPY) {
            return Acceptor.Step.none(row, new RegisterAnswer.Full());
        }
        Store.Usage usage = store.usage();
        String room = usage.freeBytes() + " bytes free, " + usage.reserveBytes() + " reserved for deletes";
        return Acceptor.Step.none(row, new Unfit("disk full: " + room));
    }

    /** Deletes give space back, and leases must go on. An accept that arrives twice must get the same answer twice. */
    private boolean hasRoom(RegisterRow row, Accept accept) {
        int bytes = accept.value().length;
        if (accept.key().bucket().equals(OwnerLookup.VIEW_BUCKET)
                || accept.ballot().compareTo(row.accepted()) <= 0) {
            return true;
        }
        return switch (accept.use()) {
            case DELETE -> true;
            case NEW_CONTENT -> store.usage().hasRoomForNew(bytes);
            case COPY, CHANGE ->
                bytes - row.value().length <= SMALL_BYTES || store.usage().hasRoomForCopy(bytes);
        };
    }

    /** Refusals are written like promises, because what they report must be durable too. */
    private CompletableFuture<RegisterAnswer> change(RegisterRequest request, RegisterKey key, Rule step) {
        CompletableFuture<Applied> stored = store.write(transaction -> {
            RegisterAnswer denial = denied(transaction, request, key.bucket());
            if (denial != null) {
                return new Applied(denial, false);
            }
            if (isDecidedView(transaction, key)) {
                return new Applied(new Stale(gate.stage(transaction)), false);
            }
            return apply(transaction, key, step);
        });
        return stored.thenApply(
                applied -> applied.keepsVersion() ? applied.answer() : wakeFeeds(key, applied.answer()));
    }

    /** One of the rules of {@link Acceptor}. Most rows do not need the horizon of the floor, so it is read on demand. */
    private interface Rule {
        Acceptor.Step apply(RegisterRow row, LongSupplier floorMillis);
    }

    /** @param keepsVersion whether only the ballot and the ledger of the value have changed */
    private record Applied(RegisterAnswer answer, boolean keepsVersion) {}

    private Applied apply(Store.Transaction transaction, RegisterKey key, Rule step) {
        RegisterRow row = BallotFloor.register(transaction, key);
        Acceptor.Step next = step.apply(row, () -> BallotFloor.horizonMillis(transaction, key));
        boolean keepsVersion = keepsVersion(row, next.row());
        if (keepsVersion) {
            // A change feed has nothing to report.
            long stamp = transaction.stampOf(key);
            transaction.putRegister(next.row());
            transaction.restamp(key, stamp);
        } else if (next.changed()) {
            transaction.putRegister(next.row());
            noteReplaced(transaction, row, next.row());
        }
        return new Applied(next.answer(), keepsVersion);
    }

    private static boolean keepsVersion(RegisterRow row, RegisterRow next) {
        if (row.accepted().equals(next.accepted()) || (row.value().length == 0 && next.live())) {
            return false;
        }
        RegisterValue after = RegisterValue.headOf(next.value());
        return after.hasLedger() && after.asPastWrite().equals(RegisterValue.writeOf(row.value()));
    }

    /** Continues in {@code files.ReplacedVersionCleanup}, by way of the replication queue. */
    private void noteReplaced(Store.Transaction transaction, RegisterRow row, RegisterRow next) {
        if (row.value().length > 0 && !row.accepted().equals(next.accepted())) {
            RegisterValue before = RegisterValue.decode(row.value());
            RegisterValue after = RegisterValue.decode(next.value());
            if (!before.isNone() && !before.id().equals(after.id())) {
                listener.replaced(transaction, row.key(), before, after);
            }
        }
    }

    private CompletableFuture<RegisterAnswer> look(
            RegisterRequest request, String bucket, Function<Store.Snapshot, RegisterAnswer> query) {
        return store.read(inStage(request, bucket, query));
    }

    private Function<Store.Snapshot, RegisterAnswer> inStage(
            RegisterRequest request, String bucket, Function<Store.Snapshot, RegisterAnswer> query) {
        return snapshot -> {
            RegisterAnswer denial = denied(snapshot, request, bucket);
            return denial != null ? denial : query.apply(snapshot);
        };
    }

    /**
     * Votes on a view count in any stage. But a node without a view must not vote. It may give up the cluster that it waits for,
     * and could join no other one with a vote in its store.
     */
    private @Nullable RegisterAnswer denied(Store.Snapshot snapshot, RegisterRequest request, String bucket) {
        long own = gate.stage(snapshot);
        boolean isVote = bucket.equals(OwnerLookup.VIEW_BUCKET);
        if (isVote ? own > 0 : request.stage() == own) {
            return null;
        }
        return request.stage() < own ? new Stale(own) : new Behind(own);
    }

    /**
     * Whether the register decides a view before the present one. A node votes no more on such a view. It may have come
     * from another cluster, and has then forgotten its votes there.
     */
    private boolean isDecidedView(Store.Snapshot snapshot, RegisterKey key) {
        return isOfView(key) && 2 * Long.parseLong(key.key()) <= gate.stage(snapshot);
    }
}
