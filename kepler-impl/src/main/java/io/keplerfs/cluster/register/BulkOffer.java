package io.keplerfs.cluster.register;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.register.RegisterAnswer.Each;
import io.keplerfs.cluster.register.RegisterAnswer.Held;
import io.keplerfs.cluster.register.RegisterRequest.Accept;
import io.keplerfs.cluster.register.RegisterRequest.BulkAccept;
import io.keplerfs.cluster.register.RegisterRequest.BulkQuery;
import io.keplerfs.cluster.register.Registers.OfferLimit;
import io.keplerfs.cluster.register.Registers.OfferResult;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings one owner, the target, the newest values of many registers. It is a read and a late accept of each register, in shared
 * messages and within one stage. Confined to the loop. See docs/internals/protocol.md#catching-up.
 *
 * <ol>
 *   <li>Every reachable owner tells its ballots. A value is chosen if a majority has voted for the newest one, as in {@link RegisterRead}.
 *   <li>The chosen values that the target lacks are split into portions. Each waits for the bandwidth limit.
 *   <li>An owner sends the values of a portion, and this node passes on those that still have the chosen ballot.
 * </ol>
 *
 * <p>It handles only this normal case. A write in doubt, a refusal or a failure leaves the register to the caller.
 */
final class BulkOffer {
    /** Other requests to the target wait behind a portion, in the connection and in its store. */
    static final int MAX_PORTION_BYTES = 512 << 10;

    private static final Logger log = LoggerFactory.getLogger(BulkOffer.class);

    private final AcceptorClient acceptors;
    private final NodeId target;
    private final OfferLimit limit;
    private final Map<RegisterKey, OwnerSets> owners = new LinkedHashMap<>();
    private final Map<RegisterKey, Map<NodeId, Held.Value>> told = new HashMap<>();
    private final Set<RegisterKey> done = new HashSet<>();

    /** A value that the target lacks, and an owner that has it. */
    private record Chosen(RegisterKey key, Ballot ballot, int size, NodeId holder) {}

    BulkOffer(AcceptorClient acceptors, NodeId target, OfferLimit limit) {
        this.acceptors = acceptors;
        this.target = target;
        this.limit = limit;
    }

    /** See {@link Registers#offerNewest}. */
    CompletableFuture<Set<RegisterKey>> run(List<RegisterKey> keys) {
        long stage = acceptors.ownersOf(keys.get(0)).stage();
        for (RegisterKey key : keys) {
            OwnerSets now = acceptors.ownersOf(key);
            if (!now.sets().isEmpty() && !now.owners().contains(target)) {
                done.add(key); // a former owner needs no value
            } else if (now.stage() == stage) {
                owners.put(key, now);
            }
        }
        return askForBallots(stage)
                .thenCompose(asked -> acceptors.loop().forEach(portions(lacking()), some -> send(stage, some)))
                .handle((sent, failure) -> {
                    if (failure != null) {
                        log.debug("a bulk offer to {} has ended early", acceptors.nameOf(target), failure);
                    }
                    return done;
                });
    }

    private CompletableFuture<?> askForBallots(long stage) {
        Map<NodeId, List<RegisterKey>> byOwner = new TreeMap<>();
        owners.forEach((key, sets) -> sets.owners()
                .forEach(owner -> byOwner.computeIfAbsent(owner, first -> new ArrayList<>())
                        .add(key)));
        byOwner.keySet().removeIf(owner -> !acceptors.reachable(owner));
        return Futures.all(
                byOwner.entrySet(),
                share -> query(share.getKey(), new BulkQuery(stage, share.getValue(), false))
                        .thenAccept(values ->
                                values.forEach((key, value) -> told.computeIfAbsent(key, first -> new TreeMap<>())
                                        .put(share.getKey(), value))));
    }

    /** Marks the registers as done in which the target has the chosen value, and returns the other chosen values. */
    private List<Chosen> lacking() {
        List<Chosen> lacking = new ArrayList<>();
        owners.forEach((key, sets) -> {
            Map<NodeId, Held.Value> answers = told.getOrDefault(key, Map.of());
            Held.Value ofTarget = answers.get(target);
            if (ofTarget == null) {
                return;
            }
            Held.Value newest = answers.values().stream()
                    .max(Comparator.comparing(Held.Value::accepted))
                    .orElseThrow();
            List<NodeId> voters = answers.entrySet().stream()
                    .filter(one ->
                            one.getValue().voted() && one.getValue().accepted().equals(newest.accepted()))
                    .map(Map.Entry::getKey)
                    .toList();
            if (!sets.isMajority(voters)) {
                return;
            } else if (ofTarget.accepted().equals(newest.accepted())) {
                done.add(key);
            } else {
                NodeId holder = voters.contains(acceptors.self()) ? acceptors.self() : voters.get(0);
                lacking.add(new Chosen(key, newest.accepted(), newest.size(), holder));
            }
        });
        return lacking;
    }

    /** Values of the same holder stay together, so that a portion needs few requests. */
    private List<List<Chosen>> portions(List<Chosen> lacking) {
        long mostBytes = Math.min(MAX_PORTION_BYTES, limit.portionBytes());
        List<List<Chosen>> portions = new ArrayList<>();
        long bytes = 0;
        for (Chosen one :
                lacking.stream().sorted(Comparator.comparing(Chosen::holder)).toList()) {
            long more = (long) one.size() + one.key().key().length() + RegisterAnswer.Row.OVERHEAD_BYTES;
            if (portions.isEmpty() || bytes + more > mostBytes) {
                portions.add(new ArrayList<>());
                bytes = 0;
            }
            portions.get(portions.size() - 1).add(one);
            bytes += more;
        }
        return portions;
    }

    /** Fails if the target does not answer in this stage, because the later portions would fare no better. */
    private CompletableFuture<Void> send(long stage, List<Chosen> portion) {
        return limit.turn()
                .apply(portion.stream().map(Chosen::size).toList())
                .thenCompose(turn -> fetch(stage, portion))
                .thenCompose(
                        accepts -> accepts.isEmpty() ? completedFuture(null) : offer(new BulkAccept(stage, accepts)));
    }

    private CompletableFuture<List<Accept>> fetch(long stage, List<Chosen> portion) {
        Map<NodeId, List<RegisterKey>> byHolder = new TreeMap<>();
        portion.forEach(one -> byHolder.computeIfAbsent(one.holder(), first -> new ArrayList<>())
                .add(one.key()));
        Map<RegisterKey, Held.Value> values = new HashMap<>();
        return Futures.all(
                        byHolder.entrySet(),
                        share -> query(share.getKey(), new BulkQuery(stage, share.getValue(), true))
                                .thenAccept(values::putAll))
                .thenApply(all -> portion.stream()
                        .flatMap(one -> Optional.ofNullable(values.get(one.key()))
                                .filter(value -> value.accepted().equals(one.ballot()))
                                .map(value ->
                                        RegisterValue.decode(value.bytes()).encode())
                                .map(value -> new Accept(stage, one.key(), one.ballot(), value, Ballot.ZERO))
                                .stream())
                        .toList());
    }

    private CompletableFuture<Void> offer(BulkAccept bulk) {
        return ask(target, bulk).thenAccept(answer -> {
            if (!(answer.orElse(null) instanceof Each each)
                    || each.answers().size() != bulk.accepts().size()) {
                throw new IllegalStateException("the answer to its accepts was " + answer);
            }
            for (int i = 0; i < each.answers().size(); i++) {
                Accept accept = bulk.accepts().get(i);
                if (Registers.offered(each.answers().get(i), accept.ballot()) == OfferResult.TAKEN) {
                    done.add(accept.key());
                }
            }
        });
    }

    /** Completes with what the owner has told, which may be nothing. */
    private CompletableFuture<Map<RegisterKey, Held.Value>> query(NodeId owner, BulkQuery query) {
        return ask(owner, query).thenApply(answer -> {
            List<Held.Value> values = answer.orElse(null) instanceof Held held ? held.values() : List.of();
            Map<RegisterKey, Held.Value> byKey = new LinkedHashMap<>();
            for (int i = 0; i < Math.min(values.size(), query.keys().size()); i++) {
                byKey.put(query.keys().get(i), values.get(i));
            }
            return byKey;
        });
    }

    /** Completes on the loop, and is empty if the owner has not answered. */
    private CompletableFuture<Optional<RegisterAnswer>> ask(NodeId owner, RegisterRequest request) {
        CompletableFuture<Optional<RegisterAnswer>> answered = new CompletableFuture<>();
        acceptors.ask(
                owner,
                request.encode(),
                acceptors.deadline(acceptors.roundTimeout()),
                (answer, failure) -> answered.complete(Optional.ofNullable(answer)));
        return answered;
    }
}
