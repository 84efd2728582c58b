package io.keplerfs.cluster.register;

import io.keplerfs.cluster.register.RegisterAnswer.Denial;
import io.keplerfs.cluster.register.RegisterAnswer.Refused;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the owners' answers to one request and decides once: when there are enough, when there cannot be enough any
 * more, or when every owner has answered. Confined to the loop.
 */
final class Round {
    /** @param excludes whether the owner has certainly not accepted this ballot and never will */
    private record Failure(String why, Predicate<Ballot> excludes) {}

    private final Function<NodeId, String> names;
    private final OwnerSets ownerSets;
    private final Class<? extends RegisterAnswer> expected;
    private final Predicate<Round> enough;
    private final Set<NodeId> waiting;
    private final Map<NodeId, RegisterAnswer> agreed = new LinkedHashMap<>();
    private final Map<NodeId, Failure> failures = new LinkedHashMap<>();
    private final CompletableFuture<List<NodeId>> missing = new CompletableFuture<>();
    private final Map<NodeId, Long> acceptedTimes = new LinkedHashMap<>();
    private final Set<NodeId> full = new LinkedHashSet<>(0);
    private final Set<NodeId> occupied = new HashSet<>(0);
    private long highestRefusedTime;
    private boolean metRepetition;

    /** Null once the round has decided. It holds the value of a write, and the round lives on until its slowest owner answers. */
    private @Nullable Consumer<Round> decided;

    /**
     * @param names of owners, for the text of an error
     * @param expected the type of answer that counts as agreement
     */
    Round(
            Function<NodeId, String> names,
            OwnerSets ownerSets,
            Class<? extends RegisterAnswer> expected,
            Predicate<Round> enough,
            Consumer<Round> decided) {
        this.names = names;
        this.ownerSets = ownerSets;
        this.expected = expected;
        this.enough = enough;
        this.decided = decided;
        this.waiting = ownerSets.owners();
    }

    OwnerSets ownerSets() {
        return ownerSets;
    }

    /** Counts the answer of an owner, or the failure of the call to it. */
    void add(NodeId owner, @Nullable RegisterAnswer answer, @Nullable Throwable failure) {
        if (!waiting.remove(owner)) {
            return;
        }
        if (answer == null) {
            boolean undelivered = failure instanceof TransportException transport && !transport.maybeDelivered();
            String detail = failure == null || failure.getMessage() == null ? "" : ": " + failure.getMessage();
            failures.put(owner, new Failure("did not answer" + detail, ballot -> undelivered));
        } else if (expected.isInstance(answer)) {
            agreed.put(owner, answer);
        } else if (answer instanceof Refused refused) {
            highestRefusedTime = Math.max(highestRefusedTime, refused.newer().time());
            if (refused.isOccupied()) {
                occupied.add(owner);
            }
            acceptedTimes.put(owner, refused.accepted().time());
            failures.put(owner, new Failure(refused.why(), ballot -> ballot.compareTo(refused.accepted()) > 0));
        } else {
            metRepetition |= answer instanceof RegisterAnswer.Repeated;
            if (answer instanceof RegisterAnswer.Full) {
                full.add(owner);
            }
            // Other refusals are not for good. The owner may accept a copy of the request that is still under way.
            String why = answer instanceof Denial denial ? denial.why() : "sent an answer of another type";
            failures.put(owner, new Failure(why, ballot -> false));
        }
        decideIfPossible();
    }

    private void decideIfPossible() {
        boolean hopeless = !failures.isEmpty() && !ownerSets.isMajority(owner -> !failures.containsKey(owner));
        Consumer<Round> next = decided;
        if (next != null && (enough.test(this) || hopeless || waiting.isEmpty())) {
            decided = null;
            next.accept(this);
        }
        if (waiting.isEmpty()) {
            missing.complete(List.copyOf(failures.keySet()));
        }
    }

    /** Whether the round has decided. */
    boolean isOver() {
        return decided == null;
    }

    /** Whether a majority of every set of owners agreed. */
    boolean won() {
        return ownerSets.isMajority(agreed.keySet());
    }

    /** Whether every owner has answered or timed out. */
    boolean isComplete() {
        return waiting.isEmpty();
    }

    /** Whether no owner has accepted this ballot and none will. Owners that answer late can still turn this to true. */
    boolean excludes(Ballot ballot) {
        return agreed.isEmpty()
                && waiting.isEmpty()
                && failures.values().stream()
                        .allMatch(failure -> failure.excludes().test(ballot));
    }

    /** Whether no majority can ever accept the first value that this round has sent under the ballot. Some owners may have it. */
    boolean rulesOutMajority(Ballot ballot) {
        return !ownerSets.isMajority(owner -> {
            Failure failure = failures.get(owner);
            return failure == null
                    || !(occupied.contains(owner) || failure.excludes().test(ballot));
        });
    }

    /** The answers of the owners that agreed. The map grows with later answers. */
    @SuppressWarnings("unchecked") // add() takes only answers of the expected type
    <A extends RegisterAnswer> Map<NodeId, A> answers(Class<A> type) {
        assert type == expected : type;
        return (Map<NodeId, A>) agreed;
    }

    List<NodeId> acked() {
        return List.copyOf(agreed.keySet());
    }

    /** The owners that have not agreed so far. */
    List<NodeId> unacked() {
        Set<NodeId> unacked = ownerSets.owners();
        unacked.removeAll(agreed.keySet());
        return List.copyOf(unacked);
    }

    Set<NodeId> waiting() {
        return waiting;
    }

    /** Completes when every owner has answered or timed out, with the owners that did not agree. */
    CompletableFuture<List<NodeId>> missing() {
        return missing;
    }

    /** The owners that have refused an accept for lack of space. */
    Set<NodeId> full() {
        return full;
    }

    /** Whether an owner has refused an accept because it remembers an earlier attempt of the write. */
    boolean metRepetition() {
        return metRepetition;
    }

    /** The highest {@link Ballot#time} because of which an owner refused, 0 if none did. */
    long highestRefusedTime() {
        return highestRefusedTime;
    }

    /**
     * For an accept: the lowest time above which the owners of some majority had accepted nothing, apart from the ballot of this round.
     * {@link Long#MAX_VALUE} while too few have answered.
     */
    long newestOfMajority() {
        return LongStream.concat(
                        LongStream.of(0), acceptedTimes.values().stream().mapToLong(time -> time))
                .filter(time -> ownerSets.isMajority(owner ->
                        agreed.containsKey(owner) || acceptedTimes.getOrDefault(owner, Long.MAX_VALUE) <= time))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** What each owner answered, for the text of an error. */
    @Override
    public String toString() {
        List<String> parts = new ArrayList<>();
        parts.add(agreed.size() + " of " + ownerSets.owners().size() + " owners agreed " + named(agreed.keySet()));
        failures.forEach((owner, failure) -> parts.add(names.apply(owner) + " " + failure.why()));
        if (!waiting.isEmpty()) {
            parts.add("no answer yet from " + named(waiting));
        }
        return String.join(", ", parts);
    }

    private List<String> named(Set<NodeId> owners) {
        return owners.stream().map(names).toList();
    }
}
